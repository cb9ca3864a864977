"""Prepares the folder in which the tests and the benchmarks start a real lldap."""

from pathlib import Path

CONFIG_FILE = "lldap_config.toml"


def write_start_files(folder: Path) -> None:
    """Write an empty configuration file and an empty web UI, without which lldap does not start."""
    for name in ("static", "pkg"):
        (folder / name).mkdir()
    (folder / CONFIG_FILE).touch()
    (folder / "index.html").write_text("<html></html>")
