"""Benchmarks that measure the operator and compare it with other programs.

A contestant is a measured process, such as the operator, a kopf operator, or the floor (a program
that makes only the necessary calls). A bed is the real API server and the lldap that contestants
use. For example, the scenario "new users" creates LldapUsers, starts a contestant, and stops the
clock when a watch shows that all of them are Ready.

Read plan.py first, which lists the scenarios. This package is not part of the product.
"""
