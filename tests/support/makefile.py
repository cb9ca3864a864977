"""Reads the Makefile of a source tree together with the files that it includes."""

import re


def makefile_text(root):
    text = (root / "Makefile").read_text()
    included = re.findall(r"(?m)^include (\S+)$", text)
    return text + "".join((root / path).read_text() for path in included)
