"""Tests with random input and injected faults; see README.md."""
