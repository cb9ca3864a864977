"""`make picture` runs the README's example, and draws what it printed as docs/terminal.svg.

kubectl, the plugin and the operator are the real ones, on the sandbox's two servers.
"""

import io
import re
import tempfile
from pathlib import Path

from rich.console import Console
from rich.text import Text

from tests.support.docpages import DOCS, ROOT, blocks
from tests.support.docwalk import walk

PICTURE = DOCS / "terminal.svg"
# A phone shows these columns in letters of 11 pixels. A desktop does not enlarge them beyond WIDTH.
COLUMNS, WIDTH = 50, 460
(_EXAMPLE,) = (each.text for each in blocks(ROOT / "README.md") if "lldap adopt" in each.text)
ADOPT, *SHOWN, _ENABLE = _EXAMPLE.splitlines()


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
                unwrapped = re.sub(r"\r?\n +", " ", said.rstrip())
                console.print(Text.from_ansi(unwrapped), end="\n\n")
    svg = console.export_svg(title="erik joins and leaves", unique_id="terminal")
    svg = svg.replace("<svg ", f'<svg width="{WIDTH}" ', 1)
    # The fonts would come from another host.
    PICTURE.write_text(re.sub(r"\s*@font-face \{[^}]*\}", "", svg))


if __name__ == "__main__":
    main()
