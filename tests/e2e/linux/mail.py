"""Starts Postfix and Dovecot with the settings from the manual, and sends and reads mail."""

import imaplib
import re
import smtplib
from contextlib import contextmanager

from tests.e2e.linux.machine import SECONDS
from tests.e2e.linux.manual import RECIPES, paste
from tests.support.envtest import wait_until

MAILBOXES = "/home/vmail"
POSTFIX_WITHOUT_LLDAP = f"""\
compatibility_level = 3.6
myhostname = mail.example.org
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
alias_maps =
virtual_mailbox_domains = example.org
virtual_mailbox_base = {MAILBOXES}
virtual_uid_maps = static:2000
virtual_gid_maps = static:2000
"""
DOVECOT_WITHOUT_LLDAP = f"""\
protocols = imap
listen = 127.0.0.1
ssl = no
log_path = /dev/stderr
login_trusted_networks = 127.0.0.1
mail_location = maildir:{MAILBOXES}/%u
userdb {{
  driver = static
  args = uid=vmail gid=vmail
}}
!include_try local.conf
"""


class MailServer:
    def __init__(self, machine, password):
        self._machine = machine
        machine.run("useradd --create-home --uid 2000 vmail")
        main = "/etc/postfix/main.cf"
        machine.write(main, POSTFIX_WITHOUT_LLDAP + paste(RECIPES, f"# {main}"))
        machine.write("/etc/dovecot/dovecot.conf", DOVECOT_WITHOUT_LLDAP)
        self.write_settings(password)
        machine.restart("dovecot -F", port=143)
        # Debian's unit for systemd runs the same script before it starts Postfix.
        machine.run("/usr/lib/postfix/configure-instance.sh && postfix start")
        machine.stack.callback(machine.run, "postfix stop")

    def write_settings(self, password):
        for name in ("postfix/lldap.cf", "dovecot/local.conf", "dovecot/lldap.conf.ext"):
            self._machine.write(f"/etc/{name}", paste(RECIPES, f"# /etc/{name}", password), 0o640)
        self._machine.run("chgrp postfix /etc/postfix/lldap.cf")

    def reload(self):
        self._machine.run("postfix stop && postfix start && doveadm reload")

    def send(self, address, subject="refused"):
        """Send a message to `address`, and return Postfix's SMTP status code for the recipient.

        If Postfix accepts the message, wait until it has been delivered.
        """
        with smtplib.SMTP("127.0.0.1", local_hostname="localhost", timeout=SECONDS) as client:
            try:
                client.sendmail("", address, f"Subject: {subject}\n\n")
            except smtplib.SMTPRecipientsRefused as error:
                return error.recipients[address][0]
        wait_until(lambda: not self._machine.run("postqueue -j"), "it is delivered", SECONDS)
        return 250

    @contextmanager
    def session(self, name, password):
        client = imaplib.IMAP4("127.0.0.1", timeout=SECONDS)
        try:
            client.login(name, password)
            yield client
        finally:
            client.shutdown()

    def inbox(self, name, password):
        """Log in over IMAP, and return the subjects in the inbox, or None if the login fails."""
        try:
            with self.session(name, password) as client:
                return subjects(client)
        except imaplib.IMAP4.error:
            return None


def subjects(client):
    client.select()
    return set(re.findall(r"Subject: (\w+)", str(client.uid("FETCH", "1:*", "(RFC822.HEADER)"))))
