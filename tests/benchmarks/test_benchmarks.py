"""The benchmarks do the whole job, and count what is there. None of these measures time."""

from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from benchmarks import __main__ as cli
from benchmarks import growth, page, results, throughput
from benchmarks.bed import bed
from benchmarks.lldap_server import LLDAP_URL
from benchmarks.plan import Contest
from benchmarks.results import Kept, Run


def test_runs_of_one_contestant_become_the_median_of_each_value():
    runs = [Run("s", "operator", 10, {"a": value}) for value in (3.0, 1.0, 2.0)]
    other = Run("s", "floor", 10, {"a": 9.0, "b": 1.0})
    assert results.medians([*runs, other]) == [Run("s", "operator", 10, {"a": 2.0}), other]


def test_the_page_gets_figures_and_ratios_and_keeps_its_words(tmp_path):
    file = tmp_path / "page.md"
    file.write_text(f"before\n{page.BEGIN}\nold\n{page.END}\nafter\n")
    runs = [
        Run("new users", "operator", 1000, {"objects per second": 120, "CPU s": 4}),
        Run("new users", "kopf", 1000, {"objects per second": 100, "CPU s": 5}),
        Run(growth.EXACT_MEMBERS, "operator", 1000, {"CPU s": 26}),
        Run(growth.EXACT_MEMBERS, "operator", 100, {"CPU s": 2}),
        Run(growth.RESTART, "operator", 10_000, {"seconds to idle": 5}),
    ]
    page.write_page(file, Kept({"cores": 2}, runs))
    text = file.read_text()
    assert text.startswith(f"before\n{page.BEGIN}")
    assert text.endswith(f"{page.END}\nafter\n")
    assert "old" not in text
    assert "| operator | 1,000 | 1 | 120 | 4 |" in text
    assert "| new users | memory against kopf | not measured | at most 1.3 | |" in text
    assert [line for line in text.splitlines() if line.endswith(("yes |", "no** |"))] == [
        "| new users | CPU against kopf | 0.8 | at most 0.9 | yes |",
        "| removals by exactMembers | CPU, 1,000 against 100 | 13 | at most 12 | **no** |",
    ]


def test_a_plan_with_a_section_of_its_own_leaves_the_others_alone(tmp_path):
    file, other = tmp_path / "page.md", f"{page.BEGIN}\nother\n{page.END}\n"
    file.write_text(other + other.replace("results", "costs"))
    runs = [
        Run("deleted users", "operator", 300, {"reconciles per object": 1}),
        Run("deleted users", "version 0.3", 300, {"reconciles per object": 2}),
    ]
    page.write_page(file, Kept({}, runs), "costs")
    assert file.read_text().startswith(other)
    assert "| deleted users | reconciles per user | 1 | at most 1.2 | yes |" in file.read_text()


def test_the_page_for_users_gets_only_the_operators_time_and_memory(tmp_path):
    file = tmp_path / "page.md"
    file.write_text(f"{page.BEGIN}{page.END}")
    runs = [
        Run("new users", "operator", 1000, {"seconds": 10, "peak MiB": 70}),
        Run("new users", "kopf", 1000, {"seconds": 11, "peak MiB": 60}),
        Run(growth.EXACT_MEMBERS, "operator", 1000, {"CPU s": 26}),
        Run(growth.RESTART, "operator", 10_000, {"seconds to idle": 5, "peak MiB": 130}),
    ]
    page.write_summary(file, Kept({}, runs))
    assert file.read_text().splitlines()[4:-2] == [
        "| new users | 1,000 | 10 | 70 |",
        "| large restart | 10,000 | 5 | 130 |",
    ]


def test_a_failed_or_repeated_step_loses_no_other_result(monkeypatch, tmp_path):
    monkeypatch.setattr(cli, "bed", lambda: nullcontext(SimpleNamespace(versions=dict)))
    monkeypatch.setattr(results, "machine", dict)
    file = tmp_path / "kept.json"

    def contest(name, size):
        def step(_bed, size):
            if not size:
                raise TimeoutError
            yield Run(name, "operator", size)

        return Contest({name: step}, size)

    assert cli.measure([contest(name, 1) for name in "abc"], file) == []
    assert cli.measure([contest("a", 0), contest("b", 2)], file) == ["a with 0"]
    kept = [(run.scenario, run.size) for run in Kept.read(file).runs]
    assert kept == [("a", 1), ("b", 2), ("c", 1)]


@pytest.mark.slow
@pytest.mark.envtest
def test_the_operator_finds_nothing_to_write_for_seeded_users(monkeypatch):
    monkeypatch.delenv(LLDAP_URL, raising=False)
    with bed() as servers:
        runs = list(growth.restart(servers, 20))
    assert [(run.size, run.values["API updates"]) for run in runs] == [(4, 0), (20, 0)]


@pytest.mark.slow
@pytest.mark.envtest
@pytest.mark.parametrize("contestant", ["operator", "bare calls"])
def test_a_contestant_brings_about_all_objects(monkeypatch, contestant):
    monkeypatch.delenv(LLDAP_URL, raising=False)
    with bed() as servers:
        run = throughput.run(servers, throughput.MIXED, contestant, 20)
        assert {"seconds", "CPU s", "peak MiB"} <= set(run.values)
        assert run.values["API server and etcd CPU s"] > 0
    if contestant == "operator":
        # 10 users, 2 groups, two attributes for the records, and 8 grants, each recorded first.
        assert 20 <= round(run.values["lldap writes per object"] * 20) <= 10 + 2 + 2 + 8 * 2
        # Reads depend on which pass comes first, and those of a start are in it.
        assert run.values["lldap calls per object"] < 4
        assert run.values["API calls per object"] < 8
