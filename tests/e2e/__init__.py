"""End-to-end tests, which run the operator with real software; see README.md."""
