"""Tests of the manual's settings for Linux programs that authenticate against lldap.

logins.py (`make linux-test`) tests SSH logins with SSSD and nslcd. applications.py (`make
applications-test`) tests Gitea, Postfix and Dovecot. Their settings are read from the manual's
pages, so a mistake on a page fails a test.

The `machine` fixture is a Debian chroot in which the programs run. The `admin` fixture changes
accounts in a real lldap through the operator. For example, a test calls `admin.disable("carol")`,
and then checks that sshd on the machine refuses carol's key.

The tests need root and their own Linux namespaces, so pytest does not collect them by default. Read
`__main__.py` first, which sets up the namespaces.
"""
