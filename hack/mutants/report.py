"""Prints the verdicts, and decides whether the tests have caught enough mutants."""

from collections import Counter

from hack.mutants.subject import is_equivalent

WANTED = 0.95


def describe(verdict):
    """Return one line about a verdict."""
    if verdict.killed:
        result = f"by {verdict.noticed_by}"
    else:
        result = f"passed {verdict.passed} of {verdict.covering} tests"
    effort = f"ran {verdict.ran} in {verdict.seconds:.0f} s"
    return f"{verdict.word:11} {verdict.mutant.name} [{result}; {effort}]"


def summarise(verdicts, drawn, command):
    """Print each mutant that was not caught, and the share that was. Return the exit code.

    `drawn` is the size of the sample, and `command` repeats the run.
    """
    left = [each for each in verdicts if not each.killed and not is_equivalent(each.mutant)]
    for verdict in sorted(left, key=lambda each: (each.mutant.file, each.mutant.edit)):
        mutant = verdict.mutant
        print(f"\n{describe(verdict)}\n    {mutant.code}\n    {command} --only {mutant.id}")
    counted = Counter(verdict.word for verdict in verdicts)
    print("\n" + ", ".join(f"{count} {word}" for word, count in sorted(counted.items())))
    if len(verdicts) < drawn:
        print(f"the time ended before {drawn - len(verdicts)} of {drawn} mutants were tried")
    if counted["cut short"]:
        print(
            "the budget cut some mutants short: repeat the run without it to try their other tests"
        )
    killed = sum(verdict.killed for verdict in verdicts)
    counting = killed + len(left)
    share = killed / max(1, counting)
    equivalent = len(verdicts) - counting
    print(f"caught {killed} of {counting} ({share:.1%}), not counting {equivalent} equivalent")
    return 0 if share >= WANTED else 1
