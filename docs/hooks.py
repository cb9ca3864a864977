"""Puts CHANGELOG.md on the site, joins the runbooks into one page, and ranks pages for the search.

The changelog stays at the top of the repository, where people look. Each runbook stays a file,
because installed alerts link to its path in the repository.
"""

import json
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

RUNBOOKS = "run/runbooks"
ALERT_LINK = re.compile(r"\]\((LldapOperator\w+)\.md\)")
SOURCE_LINK = re.compile(r"\[(`[\w.]+`)\]\(\.\./([\w/]+\.py)\)")
# A search for a reason or a setting should find its definition first. Without a weight, the long
# tables of the reference rank below any short section that has the same word.
SEARCH_WEIGHTS = {
    "reference/reasons.html#reasons-of-ready": 10,
    "reference/configuration.html": 10,
    "changelog.html": 0.2,
    "design-differences.html": 0.2,
}


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Add the page, with its links as they are seen from docs/."""
    text = (Path(config.docs_dir).parent / "CHANGELOG.md").read_text(encoding="utf-8")
    files.append(File.generated(config, "changelog.md", content=text.replace("](docs/", "](")))
    return files


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, **_: Files) -> str:
    """Put all runbooks below their table, and send the page of each to its anchor there."""
    if page.file.src_uri == "reconcilers.md":
        # The site has no source files, so it shows the path in place of each link to one.
        return SOURCE_LINK.sub(r"\1 in `\2`", markdown)
    folder, _slash, name = page.file.src_uri.rpartition("/")
    if folder != RUNBOOKS:
        return markdown
    if name != "README.md":
        anchor = page.file.name.lower()
        return (
            f'<meta http-equiv="refresh" content="0; url=index.html#{anchor}">\n\n'
            f"See [Runbooks](README.md#{anchor})."
        )
    runbooks = Path(config.docs_dir, RUNBOOKS)
    sections = [_section(runbooks / f"{alert}.md") for alert in ALERT_LINK.findall(markdown)]
    joined = "\n".join([markdown, *sections])
    return ALERT_LINK.sub(lambda link: f"](#{link[1].lower()})", joined)


def on_post_build(config: MkDocsConfig) -> None:
    """Write the weights into the search index, because front matter cannot weight one section."""
    path = Path(config.site_dir, "search/search_index.json")
    index = json.loads(path.read_text(encoding="utf-8"))
    for address, weight in SEARCH_WEIGHTS.items():
        entries = [each for each in index["docs"] if each["location"].startswith(address)]
        if not entries:
            raise PluginError(f"the site has no {address}. Correct SEARCH_WEIGHTS in docs/hooks.py")
        for entry in entries:
            entry["boost"] = weight
    path.write_text(json.dumps(index), encoding="utf-8")


def _section(runbook: Path) -> str:
    """Return a runbook one level down. Its parts get no anchors, as their headings repeat."""
    text = runbook.read_text(encoding="utf-8")
    return "#" + re.sub(r"^## (.*)", r"**\1**", text, flags=re.MULTILINE)
