"""Tests of docs/guides/gitops.md with real Argo CD and Flux controllers (`make gitops-test`).

A GitOps tool prunes objects and undoes manual edits, which could delete an account or end a
lock-out. These tests commit changes to a local Git repository, wait for the tool to sync, and check
the accounts in a real lldap. The tools and the operator run as local processes.

A case (cases.py) is an independent scenario for Argo CD, with its own namespace and repository. For
example, `revert_within_the_delay` removes bob's manifest, lets Argo CD prune the LldapUser, reverts
the commit, and checks that bob keeps his uuid and password. The steps in startpage.py run in order,
once with each tool. All of these use the setup for one admin. The cases in pruning.py run with each
tool too, but under the operator's default settings.

Read `__main__.py` first. test_flux.py is an ordinary pytest file, which needs neither tool.
"""
