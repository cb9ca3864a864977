"""Tests of compatibility with earlier releases; see README.md."""
