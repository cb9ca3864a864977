"""Tests how Gitea, Postfix and Dovecot react when an account is changed, disabled or deleted.

The applications are set up as docs/guides/application-recipes.md describes. Run these tests with
`make applications-test`.
"""

import imaplib

import pytest

from tests.e2e.linux import gitea
from tests.e2e.linux.bed import NEWEST_RELEASE, AccountLifecycleBed
from tests.e2e.linux.mail import MAILBOXES, MailServer, subjects
from tests.e2e.linux.manual import RECIPES, paste

FIRST, SECOND = "carol@example.org", "c@example.org"
EVERYTHING = {"session", "token", "key"}


@pytest.fixture
def admin(stack, tmp_path):
    return AccountLifecycleBed(stack, tmp_path, NEWEST_RELEASE)


@pytest.fixture
def password(admin):
    """Create the user carol in the groups `family` and `lldap_admin`, and return her password."""
    return admin.create_user("carol", FIRST, "family,lldap_admin")


def create_diary(*login):
    gitea.api("POST", "/user/repos", login, name="diary", private=True, auto_init=True)


class TestGitea:
    @pytest.fixture(autouse=True)
    def _started(self, machine, admin):
        gitea.start(machine, admin.create_application("gitea"))

    @pytest.fixture
    def laptop(self, machine, password):
        create_diary("carol", password)
        laptop = gitea.Device(machine, "laptop", "carol", password)
        assert laptop.access() == EVERYTHING
        return laptop

    def test_new_user_with_reused_email_cannot_log_in_to_previous_owners_gitea_account(
        self, admin, password
    ):
        first_login = gitea.account_of(FIRST, password)
        assert gitea.account_of("carol", password) == "carol"
        assert gitea.account_of(FIRST, password) == "carol"

        admin.edit("carol", email=SECOND)
        gitea.sync()
        cleos = admin.create_user("cleo", FIRST)
        assert gitea.account_of("carol", cleos) is None, "the newcomer logs in as carol"
        assert gitea.account_of("cleo", cleos) == gitea.account_of(FIRST, cleos) == "cleo"
        assert gitea.account_of("carol", password) == gitea.account_of(SECOND, password) == "carol"
        assert first_login is None

    def test_gitea_account_created_by_email_login_works_after_login_name_is_corrected(
        self, machine, password
    ):
        update = "gitea admin auth update-ldap --id 1"
        gitea.run(machine, f"{update} --user-filter '(|(uid=%[1]s)(mail=%[1]s))'")
        assert gitea.account_of(FIRST, password) == "carol"

        lines = paste(RECIPES, "gitea admin auth add-ldap").split("\\\n")
        gitea.run(machine, update + next(each for each in lines if "--user-filter" in each))
        gitea.sync()
        assert gitea.account_of("carol", password) is None
        gitea.api("PATCH", "/admin/users/carol", source_id=1, login_name="carol")
        assert gitea.account_of("carol", password) == "carol"

    def test_disabled_user_loses_gitea_session_token_and_key_only_after_user_sync(
        self, admin, machine, password, laptop
    ):
        """Gitea's user sync also applies the loss of admin rights and a move to the recycle bin.

        Until the sync, a locked-out user's session, token and SSH key keep working. They work again
        after the user has been enabled or restored and Gitea has synced.
        """
        tasks = {each["name"]: each["schedule"] for each in gitea.api("GET", "/admin/cron")}
        assert tasks["sync_external_users"] == "@every 10m"

        admin.edit("carol", groups=["family"])
        assert laptop.get_with_token("/admin/users").status_code == 200
        gitea.sync()
        assert laptop.get_with_token("/admin/users").status_code == 403

        for leave, come_back in ((admin.disable, admin.enable), (admin.move_to_bin, admin.restore)):
            leave("carol")
            assert gitea.account_of("carol", password) is None
            assert laptop.access() == EVERYTHING
            gitea.sync()
            assert not laptop.access()

            password = come_back("carol")
            assert gitea.account_of("carol", password) is None
            gitea.sync()
            assert gitea.account_of("carol", password) == "carol"
            assert laptop.access() == EVERYTHING

        laptop.delete_token_and_key()
        assert laptop.access() == {"session"}
        assert gitea.Device(machine, "desktop", "carol", password).access() == EVERYTHING

    @pytest.mark.parametrize(("user", "address"), [("carol", SECOND), ("cleo", FIRST)])
    def test_reusing_username_or_email_revives_leavers_access_until_gitea_account_is_deleted(
        self, admin, machine, laptop, user, address
    ):
        admin.disable("carol")
        gitea.sync()
        assert not laptop.access()
        admin.purge("carol")
        login = user, admin.create_user(user, address)
        gitea.sync()
        assert laptop.access() == EVERYTHING

        gitea.api("POST", "/repos/carol/diary/transfer", new_owner="alice")
        gitea.run(machine, paste(RECIPES, "gitea admin user delete"))
        gitea.sync()
        assert gitea.account_of(*login) == user
        assert gitea.api("GET", "/user/repos", login) == []
        create_diary(*login)
        assert not laptop.access()
        assert laptop.get_with_token("/user").status_code == 401

    def test_disabled_user_keeps_access_until_gitea_gets_rotated_bind_password(
        self, admin, machine, laptop
    ):
        rotated = admin.rotate("gitea")
        admin.disable("carol")
        gitea.sync()
        assert laptop.access() == EVERYTHING

        gitea.run(machine, paste(RECIPES, "gitea admin auth update-ldap", rotated))
        gitea.sync()
        assert not laptop.access()
        assert gitea.account_of("cleo", admin.create_user("cleo", SECOND)) == "cleo"


class TestMail:
    @pytest.fixture
    def mail(self, machine, admin, password):
        mail = MailServer(machine, admin.create_application("mail"))
        assert mail.send(FIRST, "welcome") == 250
        assert mail.inbox(FIRST, password) == mail.inbox("carol", password) == {"welcome"}
        return mail

    def test_user_keeps_mailbox_after_email_change_reenabling_and_restore(
        self, admin, machine, mail, password
    ):
        """While the user is locked out, new mail and new logins are refused.

        An IMAP session that is already open keeps working until `doveadm kick` ends it.
        """
        admin.edit("carol", email=SECOND, groups=["family"])
        assert (mail.send(FIRST), mail.send(SECOND, "moved")) == (550, 250)
        assert mail.inbox(FIRST, password) is None

        for leave, come_back in ((admin.disable, admin.enable), (admin.move_to_bin, admin.restore)):
            with mail.session("carol", password) as session:
                leave("carol")
                assert (mail.send(SECOND), mail.inbox("carol", password)) == (550, None)
                assert subjects(session) == {"welcome", "moved"}
                machine.run(paste(RECIPES, "doveadm kick"))
                with pytest.raises((imaplib.IMAP4.abort, ConnectionError)):
                    subjects(session)
            password = come_back("carol")
            assert mail.send(SECOND, "welcome") == 250
            assert mail.inbox(SECOND, password) == {"welcome", "moved"}

    def test_postfix_alias_forwards_mail_of_disabled_user(self, admin, machine, mail):
        cleos = admin.create_user("cleo", SECOND)
        machine.run(f"postconf virtual_alias_maps=inline:{{{FIRST}={SECOND}}}")
        mail.reload()
        admin.disable("carol")
        assert mail.send(FIRST, "forwarded") == 250
        assert mail.inbox("cleo", cleos) == {"forwarded"}

    def test_new_user_inherits_old_mailbox_by_reusing_username_but_not_email(
        self, admin, machine, mail
    ):
        admin.disable("carol")
        admin.purge("carol")
        cleos = admin.create_user("cleo", FIRST)
        assert mail.send(FIRST, "hello") == 250
        assert mail.inbox(FIRST, cleos) == {"hello"}

        namesakes = admin.create_user("carol", SECOND)
        assert mail.inbox("carol", namesakes) == {"welcome"}
        machine.run(f"mv {MAILBOXES}/carol /root/former-carol")
        assert mail.inbox("carol", namesakes) == set()

    def test_mail_is_deferred_until_mail_server_gets_rotated_bind_password(
        self, admin, mail, password
    ):
        rotated = admin.rotate("mail")
        # Force new LDAP connections, because an open connection survives a password change.
        mail.reload()
        assert (mail.send(FIRST), mail.inbox("carol", password)) == (451, None)

        mail.write_settings(rotated)
        mail.reload()
        assert mail.send(FIRST, "again") == 250
        assert mail.inbox("carol", password) == {"welcome", "again"}
