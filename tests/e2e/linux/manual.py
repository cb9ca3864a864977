"""Reads settings and commands from the manual's pages, and fills in their placeholders."""

import re

from tests.e2e.reallldap.ldap import BASE
from tests.support.docpages import DOCS, blocks, prose

LINUX_GUIDE = DOCS / "guides/posix.md"
RECIPES = DOCS / "guides/application-recipes.md"


def paste(page, start, password=""):
    """Return the page's code block or inline command that begins with `start`.

    The example base DN is replaced with the test's base DN, and PASSWORD with `password`.
    """
    texts = [each.text for each in blocks(page)] + re.findall("`([^`]+)`", prose(page))
    (text,) = (each for each in texts if each.startswith(start))
    return text.replace("dc=example,dc=org", BASE).replace("PASSWORD", password)
