"""Tests that the benchmarks run and report their results correctly. No test checks speed."""

import re
import shutil
import time
from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from benchmarks import __main__ as cli
from benchmarks import (
    bare,
    bootstrap,
    deletions,
    growth,
    guest,
    limits,
    lockouts,
    memory,
    objects,
    page,
    results,
    throughput,
    watch,
)
from benchmarks.bed import bed
from benchmarks.lldap_server import LLDAP_SERVERS, LLDAP_URL, ROOT, VERSION, start_lldap
from benchmarks.plan import Contest
from benchmarks.results import Kept, Run
from tests.e2e.reallldap.servers import FOLDER, VERSIONS, answers
from tests.support.system import needs_linux


def test_medians_merges_repeated_benchmark_runs_into_their_median():
    runs = [Run("s", "operator", 10, {"a": value}) for value in (3.0, 1.0, 2.0)]
    other = Run("s", "floor", 10, {"a": 9.0, "b": 1.0})
    assert results.medians([*runs, other]) == [Run("s", "operator", 10, {"a": 2.0}), other]


RUNS = [
    Run("new users", "operator", 1000, {"seconds": 10, "CPU s": 4}),
    Run("new users", "kopf", 1000, {"seconds": 11, "CPU s": 5}),
    Run(guest.REFUSED, "operator", 1, {guest.LOGINS: 35_000}),
    Run(growth.EXACT_MEMBERS, "operator", 1000, {"CPU s": 26}),
    Run(growth.EXACT_MEMBERS, "operator", 100, {"CPU s": 2}),
]


def test_target_table_shows_whether_each_performance_target_is_met():
    lines = list(page.target_table(RUNS))
    assert "| new users | memory against kopf | not measured | at most 1.3 | |" in lines
    assert [line for line in lines if line.endswith(("yes |", "no** |"))] == [
        f"| {guest.REFUSED} | {guest.LOGINS} | 35,000 | at most 1500 | **no** |",
        "| new users | CPU against kopf | 0.8 | at most 1 | yes |",
        "| removals by exactMembers | CPU, 1,000 against 100 | 13 | at most 12 | **no** |",
    ]


def test_target_table_is_left_out_if_the_runs_measure_no_target():
    runs = [Run(growth.INCLUDING, "operator", 300, {"join CPU s": 3})]
    assert list(page.target_table(runs)) == []


def test_write_pages_puts_each_result_on_a_single_page_and_removes_old_results(tmp_path):
    files = [tmp_path / name for name in ("performance.md", "benchmarks.md")]
    for each in files:
        shutil.copy(ROOT / "docs" / each.name, each)

    def written(runs):
        page.write_pages(tmp_path, Kept({}, runs))
        return [set(each.read_text().splitlines()) for each in files]

    full, empty = written(RUNS), written([])
    assert "## Polling" in empty[0]
    assert page.NOT_MEASURED in empty[0] & empty[1]
    header = {"| work | users | seconds | CPU s | peak MiB |", "|---|---:|---:|---:|---:|"}
    assert full[0] - empty[0] - header == {"| new users | 1,000 | 10 | 4 |  |"}
    assert full[1] - empty[1] - header == {
        "| new users: kopf | 1,000 | 11 | 5 |  |",
        f"| {guest.REFUSED} | {guest.LOGINS} | 35,000 |",
    }


def test_write_pages_replaces_every_table_of_measurements(tmp_path):
    """Only the planning estimates for memory stand in a table of numbers that no run writes."""
    for name in ("performance.md", "benchmarks.md"):
        shutil.copy(ROOT / "docs" / name, tmp_path)
    page.write_pages(tmp_path, Kept({}, []))
    text = "".join(each.read_text() for each in tmp_path.iterdir())
    assert re.findall(r"^\| (.*) \| [\d,.]+(?: MiB)? \|$", text, re.MULTILINE) == [
        "the process",
        "each 1,000 users",
        "each 1,000 names in `spec.groups`",
        "setting passwords, while it lasts",
    ]


def test_whole_run_of_targets_writes_no_figure_of_an_earlier_run(monkeypatch, tmp_path):
    file = tmp_path / "kept.json"
    Kept({}, RUNS).write(file)
    written = []
    monkeypatch.setattr(cli, "measure", lambda *_: [])
    monkeypatch.setattr(cli.compileall, "compile_dir", lambda *_, **__: None)
    monkeypatch.setattr(page, "write_pages", lambda _docs, kept, _only: written.append(kept.runs))
    for words in (["page"], ["targets", "--only=photos"], ["targets"]):
        monkeypatch.setattr("sys.argv", ["benchmarks", *words, f"--results={file}"])
        cli.main()
    assert written == [RUNS, []]


def test_comparison_with_bootstrap_script_is_left_out_without_its_path(monkeypatch, capsys):
    monkeypatch.delenv(bootstrap.SCRIPT, raising=False)
    assert list(bootstrap.run(None, 20)) == []
    assert "left out: '' is not a file: set BOOTSTRAP=" in capsys.readouterr().err


def test_comparison_with_bootstrap_script_fills_its_table(monkeypatch, tmp_path):
    for name in ("performance.md", "benchmarks.md"):
        shutil.copy(ROOT / "docs" / name, tmp_path)
    for variable in (bootstrap.SCRIPT, bootstrap.SET_PASSWORD):
        monkeypatch.setenv(variable, str(tmp_path))
    monkeypatch.setattr(bootstrap, "find_problem", str)
    monkeypatch.setattr(
        bootstrap, "measure", lambda tool, _: [8, 2] if tool is bootstrap.use_operator else [80, 60]
    )
    page.write_pages(tmp_path, Kept({}, list(bootstrap.run(None, 20))))
    rows = "| create all people | 20 | 80 | 8 | 10 |\n| change one person | 20 | 60 | 2 | 30 |"
    assert rows in (tmp_path / "benchmarks.md").read_text()


def test_write_pages_leaves_the_other_tables_if_one_table_is_named(tmp_path):
    for name in ("performance.md", "benchmarks.md"):
        shutil.copy(ROOT / "docs" / name, tmp_path)
    page.write_pages(tmp_path, Kept({}, RUNS), ["speed"])
    assert "| new users | 1,000 | 10 | 4 |  |" in (tmp_path / "performance.md").read_text()
    assert (tmp_path / "benchmarks.md").read_text() == (ROOT / "docs/benchmarks.md").read_text()


def test_lock_out_targets_are_measured_in_the_time_of_a_login():
    values = {lockouts.LOGIN: 2, lockouts.SECONDS: 120, lockouts.WAIT: 3}
    lines = list(page.target_table([Run(lockouts.DISABLED, "operator", 30, values)]))
    assert [line for line in lines if line.endswith(("yes |", "no** |"))] == [
        "| 0.1 CPU, disabled | logins' time for each person | 2 | at most 1.5 | **no** |",
        "| 0.1 CPU, disabled | longest wait, in logins | 1.5 | at most 2 | yes |",
    ]


def test_lock_outs_with_cpu_limit_are_left_out_if_no_cgroup_can_be_created(
    monkeypatch, tmp_path, capsys
):
    monkeypatch.setattr(limits, "_CGROUPS", tmp_path / "missing")
    servers = SimpleNamespace(server=SimpleNamespace(pid=1, ldap_port=3890))
    assert list(lockouts.with_cpu_limit(lockouts.DISABLED, servers, 30)) == []
    assert "left out, because this process cannot create a cgroup" in capsys.readouterr().err


def test_write_pages_gives_the_range_of_a_time_that_was_measured_several_times(tmp_path):
    for name in ("performance.md", "benchmarks.md"):
        shutil.copy(ROOT / "docs" / name, tmp_path)
    runs = [
        Run("new users", "operator", 1000, {"seconds": seconds, "peak MiB": 80 + seconds})
        for seconds in (12, 10, 17)
    ]
    page.write_pages(tmp_path, Kept({}, runs))
    row = "| new users | 1,000 | 12 (10 to 17) |  | 92 |"
    assert row in (tmp_path / "performance.md").read_text().splitlines()


def test_measure_keeps_other_results_when_a_benchmark_fails_or_is_repeated(monkeypatch, tmp_path):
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
@needs_linux  # The benchmark reads /proc.
def test_restart_benchmark_makes_no_api_updates_for_seeded_users(monkeypatch):
    monkeypatch.delenv(LLDAP_URL, raising=False)
    with bed() as servers:
        runs = list(growth.restart(servers, 20))
    assert [(run.size, run.values["API updates"]) for run in runs] == [(4, 0), (20, 0)]


@pytest.mark.slow
@pytest.mark.envtest
@pytest.mark.parametrize("contestant", ["operator", "bare calls"])
@needs_linux  # The benchmark reads /proc.
def test_throughput_benchmark_completes_and_reports_plausible_measurements(monkeypatch, contestant):
    monkeypatch.delenv(LLDAP_URL, raising=False)
    with bed() as servers:
        run = throughput.run(servers, throughput.MIXED, contestant, 20)
        assert {"seconds", "CPU s", "peak MiB"} <= set(run.values)
        assert run.values[throughput.SWITCHES] >= run.values[throughput.VOLUNTARY] > 0
        assert run.values["API server and etcd CPU s"] > 0
    if contestant == "operator":
        # The upper limit is 10 accounts, 2 groups, 2 attribute schemas for the operator's own data
        # and 8 memberships. A membership takes two writes, because its grant is recorded first.
        assert 20 <= round(run.values["lldap writes per object"] * 20) <= 10 + 2 + 2 + 8 * 2
        # These limits are loose, because the number of reads depends on the order of reconciles
        # and includes the reads at startup.
        assert run.values["lldap calls per object"] < 4
        assert run.values["API calls per object"] < 8


@pytest.mark.slow
@pytest.mark.envtest
@needs_linux  # The benchmark reads /proc.
def test_memory_benchmark_shows_that_password_changes_raise_the_peak(monkeypatch):
    monkeypatch.delenv(LLDAP_URL, raising=False)
    monkeypatch.setattr(memory, "WITH_PASSWORDS", 2)
    with bed() as servers:
        peaks = {run.contestant: run.values["peak MiB"] for run in memory.run(servers, 5)}
    assert list(peaks) == ["creation", "restart", "password changes"]
    assert peaks["password changes"] > peaks["restart"] > 0


@pytest.mark.slow
@pytest.mark.envtest
@needs_linux  # The benchmark reads /proc.
def test_deletion_benchmark_finds_a_mass_deletion_in_the_recycle_bin(monkeypatch):
    monkeypatch.delenv(LLDAP_URL, raising=False)
    with bed() as servers:
        run = next(deletions.batch(deletions.MASS, servers, 30))
    assert run.size == 3
    assert min(run.values[deletions.LLDAP_CALLS], run.values[deletions.API_CALLS]) >= 1


@pytest.mark.slow
@pytest.mark.envtest
@needs_linux  # The benchmark reads /proc.
def test_idle_benchmark_disables_existing_accounts_and_times_their_repair(monkeypatch):
    monkeypatch.delenv(LLDAP_URL, raising=False)
    monkeypatch.setattr(guest, "SAMPLE_SECONDS", 90)
    with bed() as servers:
        (run,) = guest.disabled_people(servers, 2)
    assert 0 < run.values[guest.UNDONE] <= 60


@pytest.mark.slow
@pytest.mark.envtest
@needs_linux  # The benchmark reads /proc.
def test_watch_sees_an_object_after_a_silence_longer_than_its_connections_timeout(monkeypatch):
    monkeypatch.delenv(LLDAP_URL, raising=False)
    monkeypatch.setattr(watch, "WATCH_SECONDS", 1)
    with bed() as servers:
        namespace = servers.namespace()
        monkeypatch.setattr(bare, "CALL_SECONDS", 10)
        with watch.Watch(servers.api, namespace, "Secret", done=lambda *_: True) as seen:
            time.sleep(bare.CALL_SECONDS + 1)  # A socket's timeout follows no injected clock.
            servers.create(namespace, objects.secrets(["late"]))
            seen.wait(30, count=1)
            assert list(seen.done) == ["secret-late"]


@pytest.mark.slow
@needs_linux
@pytest.mark.skipif(VERSION not in VERSIONS, reason="needs the pinned lldap (LLDAP_SERVERS)")
def test_benchmarks_need_only_the_program_that_make_lldap_server_downloads(tmp_path, monkeypatch):
    (tmp_path / f"lldap-{VERSION}").symlink_to(FOLDER / f"lldap-{VERSION}")
    monkeypatch.setenv(LLDAP_SERVERS, str(tmp_path))
    monkeypatch.delenv(LLDAP_URL, raising=False)
    with start_lldap(tmp_path) as server:
        with server.stopped():
            assert not answers(server.url)
        assert answers(server.url)
