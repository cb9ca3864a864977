"""Mutation testing, which measures how many small bugs in the product the tests catch.

A mutant is the product with one small edit. A mutant is killed if a test fails or hangs because of
the edit, and survives if the tests that run the edited line still pass. An equivalent mutant cannot
change any behaviour, so it does not count against the tests.

For example, `candidates.py` turns `if count >= limit:` into `if count > limit:`. `covering.py`
measures which tests run this line, and `order.py` puts the likeliest killers first. `trial.py` runs
those tests in a forked process, in which `running.py` has replaced the function's code. If no test
checks the case `count == limit`, the mutant survives and `report.py` lists it.

Read `__main__.py` first. `subject.py` lists the files to mutate and the equivalent mutants.
"""
