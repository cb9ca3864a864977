"""Tests that `create` writes valid manifests and preserves existing files and memberships."""

import pytest
import yaml

from tests.support.directory import Directory
from tests.support.manifestfiles import validate
from tests.support.oneadmin import command, wait

READERS = "people/groups/default--lldap-strict-readonly.yaml"


def files(admin):
    return {path: path.read_bytes() for path in admin.folder.rglob("*.yaml")}


def readers(admin):
    return set(Directory(admin.bed).members("lldap_strict_readonly"))


def test_create_writes_user_and_group_manifests_that_validate_and_apply(admin):
    assert admin.create("group Büro").code == 0
    assert admin.create("user no --email c@example.org --group büro --display-name 007").code == 0
    assert not admin.bed.exists("LldapUser", "no", "people")
    assert validate(paths=[admin.folder])[1][-1] == "5 objects, 0 mistakes, 0 warnings"
    admin.apply()
    assert admin.logs_in("no", admin.run("password no").out)
    assert set(Directory(admin.bed).members("Büro")) == {"no"}
    assert 'the nearest is "family"' in admin.create("user d --email d@b --group famly").err


def test_create_prints_single_manifest_without_cluster_access(admin):
    out = admin.run("create user carol --email carol@${DOMAIN}", cluster=False).out
    assert yaml.safe_load(out)["spec"] == {
        "username": "carol",
        "email": "carol@${DOMAIN}",
        "displayName": "carol",
        "passwordPolicy": "GenerateOnce",
        "profilePolicy": "InitialOnly",
        "deletionPolicy": "Delete",
    }
    _, out, err = admin.run("create application wiki -n apps --lldap-instance b", cluster=False)
    assert list(yaml.safe_load(out)["metadata"]["labels"].values()) == ["b"]
    assert "add apps to spec.allowedNamespaces of the LldapGroup b--lldap-strict-readonly" in err
    assert validate(out)[0] == 0, validate(out)


def test_applications_keep_readonly_group_after_more_are_added_or_namespace_is_deleted(admin):
    bed = admin.bed
    admin.create("application gate -n auth")
    admin.apply()
    text = (admin.folder / "auth/users/svc-gate.yaml").read_text()
    (admin.folder / "z.yaml").write_text(text.replace("gate", "copy").replace("auth", "apps"))
    admin.apply()
    bed.run(90, step=10)
    assert readers(admin) == {"svc-gate"}
    group = admin.folder / READERS
    group.write_bytes(before := b"# mine\r\n" + group.read_bytes().replace(b"\n", b"\r\n"))
    admin.create("application wiki -n apps", cluster=False)
    admin.create("application chat -n apps", cluster=False)
    assert group.read_bytes() == before + b"    - apps\r\n"
    assert validate(paths=[admin.folder])[0] == 0
    admin.apply()
    everybody = {"svc-gate", "svc-copy", "svc-wiki", "svc-chat"}
    assert readers(admin) == everybody
    bed.delete_namespace("people")
    bed.run(700, step=50)
    assert readers(admin) == everybody


def test_application_keeps_password_and_group_after_lldapuser_is_deleted(admin):
    admin.create("application gate -n auth")
    admin.apply()
    password = admin.run("password svc-gate").out
    admin.bed.delete("LldapUser", "svc-gate", "auth")
    admin.bed.run(700, step=50)
    assert readers(admin) == {"svc-gate"}
    assert admin.logs_in("svc-gate", password)
    assert admin.bed.exists("Secret", "svc-gate-password", "auth")


@pytest.mark.parametrize("cluster", [True, False])
def test_create_application_writes_no_group_manifest_when_another_may_exist_elsewhere(
    admin, cluster
):
    admin.create("application gate -n auth")
    admin.apply()
    (admin.folder / READERS).unlink()
    assert "to do: add apps" in admin.create("application wiki -n apps", cluster=cluster).err
    assert not (admin.folder / READERS).exists()


def test_create_changes_no_file_when_given_duplicate_or_invalid_arguments(admin):
    (admin.folder / "people/users/bob.yaml").rename(admin.folder / "people/users/carol.yaml")
    before = files(admin)
    for line in ("BOB --email b@b -n apps", "carol --email c@b", "d --email Bob@by-hand.example"):
        code, _, err = admin.create(f"user {line}")
        assert (code, "carol.yaml" in err) == (1, True)
    for line, blamed in {
        "user ../a --email a@b": "NAME",
        "user a\udce9 --email a@b": "LANG",
        "user a": "--email",
        "group lldap_admin": "NAME",
        "group a --group b": "--group",
        "application a": "--namespace",
    }.items():
        code, _, err = admin.create(line)
        assert (code, f"{blamed}: " in err) == (2, True), err
    assert files(admin) == before


def create_with_lldap(admin, line):
    return command(admin.bed, "create", *line.split(), "--output", admin.folder)


def test_create_rejects_name_or_email_that_already_exists_in_lldap(admin):
    Directory(admin.bed).make_user("sam", "lldap_admin")
    admin.bed.group("chess", "people")
    wait(admin.bed)
    admin.bed.delete("LldapGroup", "chess", "people")
    wait(admin.bed, 400)
    before = files(admin)
    for line, why in {
        "user Sam --email new@example.org": f"`kubectl lldap adopt sam --output {admin.folder}`",
        "user sam2 --email SAM@by-hand.example": (
            'cannot create the user sam2: lldap\'s user "sam" already uses SAM@by-hand.example'
        ),
        "group Chess": "recycle bin",
    }.items():
        code, said = create_with_lldap(admin, line)
        assert (code, why in said, files(admin)) == (1, True, before)
    code, _, err = admin.create("user sam --email new@example.org", cluster=False)
    assert (code, err.count("could not check")) == (0, 2)


def test_create_application_keeps_existing_members_when_recreating_readonly_group_file(admin):
    bed = admin.bed
    admin.create("application gate -n auth")
    admin.apply()
    bed.user("waiting", "team-b", groups=["lldap_strict_readonly"])
    (admin.folder / READERS).unlink()
    bed.delete("LldapGroup", "default--lldap-strict-readonly", "people")
    wait(bed)
    assert "to do: add apps" in admin.create("application chat -n apps").err
    create_with_lldap(admin, "application wiki -n apps")
    admin.apply()
    wait(bed, 200)
    assert readers(admin) == {"svc-gate", "svc-chat", "svc-wiki"}


def test_create_application_does_not_duplicate_built_in_group_file_in_second_folder(admin):
    admin.run("create application gate -n auth --output apps/gate")
    err = admin.run("create application wiki -n apps --output apps/wiki").err
    assert f"seems to be apps/gate/{READERS}" in err
    assert len(list(admin.folder.parent.rglob("default--*"))) == 1


def test_create_accepts_kubectl_style_list_output_and_dry_run_flags(admin):
    admin.create("group a,b")
    before = files(admin)
    for flags, groups in {
        "--group family,media --group x --dry-run=client -o yaml": ["family", "media", "x"],
        "--group A,b --dry-run=server -o json": ["A,b"],
        """--group '"c,d",e,' --dry-run -oyaml""": ["c,d", "e"],
    }.items():
        _, out, err = admin.create(f"user c --email c@example.org {flags}")
        assert yaml.safe_load(out)["spec"]["groups"] == groups
        assert ("could not check" in err) == ("client" not in flags)
    assert admin.run("create group g --output", admin.folder / "g.yaml").code == 2
    assert files(admin) == before


def test_create_and_validate_warn_of_undeliverable_email_address(admin):
    wrong = ("c@", "c", "@a.org", "c@mail.", "c@.org", "c@gmail", "c@a,org", "c@a.org,d@a.org")
    for address in (*wrong, "o'c+1@bücher.example", "c@localhost", "c@${DOMAIN}"):
        code, out, err = admin.run("create user c --dry-run=client --email", address)
        assert code == validate(out)[0] == 0
        for said in (err, str(validate(out))):
            assert ("cannot receive mail" in said) == (address in wrong), address


def test_application_created_offline_gets_readonly_group_after_create_is_repeated(admin):
    said = admin.create("application gate -n auth", cluster=False).err
    assert "remove it, and repeat this command" in said
    (admin.folder / "auth/users/svc-gate.yaml").unlink()
    admin.create("application gate -n auth")
    admin.apply()
    assert readers(admin) == {"svc-gate"}


def test_adopt_advises_original_namespace_and_password_policy_for_retained_service_account(admin):
    admin.create("application gate -n auth")
    admin.apply()
    password = admin.run("password svc-gate").out
    (admin.folder / "auth/users/svc-gate.yaml").unlink()
    admin.bed.delete("LldapUser", "svc-gate", "auth")
    wait(admin.bed)
    said = command(admin.bed, "adopt", "svc-gate", "--output", str(admin.folder))[1]
    assert "remove the new file and repeat this command with -n auth" in said
    admin.file("svc-gate").unlink()
    said = command(admin.bed, "adopt", "svc-gate", "-n", "auth", "--output", str(admin.folder))[1]
    assert "To keep its Secret, write passwordPolicy: Generate into the new file" in said
    (file,) = admin.folder.rglob("svc-gate.yaml")
    text = file.read_text()
    assert "all logins to the application depend on it" in text
    file.write_text(text.replace("GenerateOnce", "Generate"))
    admin.apply()
    assert (admin.run("password svc-gate").out, readers(admin)) == (password, {"svc-gate"})
