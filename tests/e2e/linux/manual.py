"""The settings and commands of the manual, with what the reader fills in."""

import re

from tests.e2e.reallldap.ldap import BASE
from tests.support.docpages import DOCS, blocks, prose

LINUX_GUIDE = DOCS / "guides/posix.md"
RECIPES = DOCS / "guides/application-recipes.md"


def paste(page, start, password=""):
    """Return the page's one block, or command within a sentence, that starts like this."""
    texts = [each.text for each in blocks(page)] + re.findall("`([^`]+)`", prose(page))
    (text,) = (each for each in texts if each.startswith(start))
    return text.replace("dc=example,dc=org", BASE).replace("PASSWORD", password)
