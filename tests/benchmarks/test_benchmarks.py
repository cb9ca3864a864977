"""The benchmarks do the whole job, and count what is there. None of these measures time."""

import pytest

from benchmarks import results, throughput
from benchmarks.bed import bed
from benchmarks.lldap_server import LLDAP_URL
from benchmarks.results import Run


def test_runs_of_one_contestant_become_the_median_of_each_value():
    runs = [Run("s", "operator", 10, {"a": value}) for value in (3.0, 1.0, 2.0)]
    other = Run("s", "floor", 10, {"a": 9.0, "b": 1.0})
    assert results.medians([*runs, other]) == [Run("s", "operator", 10, {"a": 2.0}), other]


def test_the_page_gets_the_figures_and_keeps_its_words(tmp_path):
    page = tmp_path / "page.md"
    page.write_text(f"before\n{results.BEGIN}\nold\n{results.END}\nafter\n")
    values = {"objects a second": 79.0, "CPU ms an object": 2.0}
    about = {"plan": "quick", "for ratios": False}
    results.write_page(page, [about], [Run("new users", "operator", 1000, values)])
    text = page.read_text()
    assert text.startswith(f"before\n{results.BEGIN}")
    assert text.endswith(f"{results.END}\nafter\n")
    assert "old" not in text
    assert "| operator | 1,000 | 79 | 2 |" in text


@pytest.mark.slow
@pytest.mark.envtest
@pytest.mark.parametrize("contestant", ["operator", "bare calls"])
def test_a_contestant_brings_about_all_objects(monkeypatch, contestant):
    monkeypatch.delenv(LLDAP_URL, raising=False)
    with bed() as servers:
        run = throughput.run(servers, throughput.MIXED, contestant, 20)
        assert {"seconds", "CPU s", "peak MiB"} <= set(run.values)
    if contestant == "operator":
        # 10 users, 2 groups, the attribute of grants, and 8 grants, each recorded first.
        assert 20 <= round(run.values["lldap writes an object"] * 20) <= 10 + 2 + 1 + 8 * 2
        # Reads depend on which pass comes first, and those of a start are in it.
        assert run.values["lldap calls an object"] < 4
        assert run.values["API calls an object"] < 8
