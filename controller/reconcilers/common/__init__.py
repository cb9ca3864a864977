"""Holds what the reconcilers of all four kinds use."""
