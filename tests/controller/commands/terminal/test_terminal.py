"""Tests for the coloured output and the progress line that commands show on a terminal."""

import io

import pytest

from controller.commands.terminal import colour
from controller.commands.terminal.progress import Progress
from tests.support.clock import FakeClock


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.mark.parametrize(
    ("stream", "environ", "said"),
    [
        (Terminal(), {}, "\x1b[31m- bob\x1b[0m\n\x1b[33mwarning:\x1b[0m - x\n1 to delete"),
        (Terminal(), {"NO_COLOR": "1"}, None),
        (Terminal(), {"TERM": "dumb"}, None),
        (io.StringIO(), {}, None),
    ],
)
def test_output_is_coloured_only_on_terminal_that_allows_colour(stream, environ, said):
    text, lines = "- bob\nwarning: - x\n1 to delete", []
    colour.coloured(lines.append, colour.PLAN, stream, environ)(text)
    assert lines == [said or text]


def test_progress_line_appears_after_two_seconds_and_is_erased_before_output():
    terminal, clock = Terminal(), FakeClock()
    progress = Progress("plan", terminal, clock)
    progress.request(method="GET")
    progress.observe_login("ok")
    progress.observe_call("users", "ok", 0.1)
    clock.advance(1.9)
    progress.step()
    assert terminal.getvalue() == ""
    clock.advance(1.1)
    progress.step()
    line = "plan: working for 3 s, 1 request to the cluster, 2 requests to lldap"
    assert line in terminal.getvalue()
    with progress.hidden():
        terminal.write("output\n")
    progress.step()
    assert terminal.getvalue().endswith("\r\x1b[Koutput\n")
