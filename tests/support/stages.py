"""`pytest --stage NAME` runs one stage of CI. A test's folder and marks decide its stage."""

STAGES = ("quick", "servers", "manual", "random")


def stage_of(item):
    needs_api_server = item.get_closest_marker("envtest")
    if not (needs_api_server or item.get_closest_marker("slow")):
        return "quick"
    if item.nodeid.startswith("tests/docs/") and not item.nodeid.startswith("tests/docs/advice/"):
        return "manual"
    folders = ("tests/fuzz/sequences/", "tests/fuzz/faults/", "tests/compat/upgrade/")
    if item.nodeid.startswith(folders) and not needs_api_server:
        return "random"
    return "servers"


def pytest_addoption(parser):
    parser.addoption("--stage", choices=STAGES, help="run only the tests of this stage of CI")


def pytest_collection_modifyitems(config, items):
    if stage := config.getoption("stage"):
        config.hook.pytest_deselected(items=[each for each in items if stage_of(each) != stage])
        items[:] = [each for each in items if stage_of(each) == stage]
