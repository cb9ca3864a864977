"""Runs the plugin's example and draws its output for the README (`make picture`).

The example uses the real kubectl, kubectl plugin and operator, with the sandbox's API server and
lldap.
"""

import io
import re
import tempfile
from pathlib import Path

from rich.console import Console
from rich.text import Text

from tests.docs.sections import TRY_THE_PLUGIN
from tests.support.docpages import DOCS
from tests.support.docwalk import walk

PICTURE = DOCS / "terminal.svg"
# With this many columns, the letters are 11 pixels high on a phone. WIDTH, in pixels, keeps a
# desktop browser from enlarging the picture further.
COLUMNS = 50
WIDTH = 460
ADOPT, *SHOWN, _ENABLE = TRY_THE_PLUGIN.splitlines()


def main():
    console = Console(record=True, width=COLUMNS, file=io.StringIO())
    with (
        tempfile.TemporaryDirectory() as folder,
        walk(Path(folder), setup="one admin") as reader,
    ):
        for command in (ADOPT, *SHOWN):
            code, said = reader.shell.run(command, reader._meanwhile)
            assert code == 0, said
            reader.bed.run(3)
            if command != ADOPT:
                console.print(Text.assemble(("$ ", "bold green"), (command, "bold bright_white")))
                # kubectl's line for each applied object would fill a quarter of the picture.
                said = re.sub(r"(.* serverside-applied\r?\n?)+", "…\n", said)
                unwrapped = re.sub(r"\r?\n +", " ", said.rstrip())
                console.print(Text.from_ansi(unwrapped), end="\n\n")
    svg = console.export_svg(title="erik joins and leaves", unique_id="terminal")
    svg = svg.replace("<svg ", f'<svg width="{WIDTH}" ', 1)
    # Remove the @font-face rules, which would load fonts from an external host.
    PICTURE.write_text(re.sub(r"\s*@font-face \{[^}]*\}", "", svg))


if __name__ == "__main__":
    main()
