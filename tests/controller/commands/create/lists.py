"""Helpers for the tests that import and update lists of people in the folder `accounts`."""

from pathlib import Path

import yaml

CREATE = "create user --from-csv people.csv --output accounts"
UPDATE = f"{CREATE} --update"
HEADER = "user,mail,First name,Groups,End date,Active"
ERIN = "erin,erin@b.example,Erin,family,2040-06-29,yes"
FINN = "finn,finn@b.example,Finn,family,,yes"


def save(*lines):
    Path("people.csv").write_text("\r\n".join(lines), encoding="utf-8-sig")


def files(admin):
    return {path: path.read_bytes() for path in admin.folder.rglob("*") if path.is_file()}


def spec_of(admin, name):
    return yaml.safe_load(admin.file(name).read_text())["spec"]


def edit(admin, name, old, new=""):
    """Replace text in a person's file, as an admin would by hand."""
    text = admin.file(name).read_text()
    assert old in text, text
    admin.file(name).write_text(text.replace(old, new))


def import_people(admin, *lines):
    """Write files for the people of a list, and apply them."""
    save(*lines)
    admin.must(CREATE)
    admin.apply()


def refusal(admin, line=f"{UPDATE} --yes", code=1, **options):
    """Run a command that must fail without changing a file, and return its messages."""
    before = files(admin)
    ran = admin.run(line, **options)
    assert (ran.code, files(admin)) == (code, before), ran.said
    return ran.err
