"""Tools for developers, which are neither tests nor part of the product.

`tools` fetches the programs that some tests need, `mutants` measures how many small bugs the tests
catch, and `traces` compares the operator's behaviour before and after a refactoring. README.md in
this folder lists every tool and the command that runs it.
"""
