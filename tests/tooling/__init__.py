"""Tests of the project's own tools: CI stages, pytest plugins, benchmarks and hack/."""
