"""A pytest plugin that prints each failure as soon as it happens.

pytest names the failed tests only at the end of a run. If CI kills a run at its time limit, the
output would otherwise have nothing but an F for each failure.
"""


class _FailurePrinter:
    def __init__(self, config):
        self._config = config

    def pytest_runtest_logreport(self, report):
        if report.failed:
            crash = getattr(report.longrepr, "reprcrash", None)
            reason = str(crash.message if crash else report.longrepr).partition("\n")[0]
            terminal = self._config.get_terminal_writer()
            terminal.line(f"\n{report.nodeid} failed during {report.when}: {reason}")
            terminal.flush()


def pytest_configure(config):
    config.pluginmanager.register(_FailurePrinter(config))
