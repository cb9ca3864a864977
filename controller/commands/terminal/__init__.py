"""Prints: streams, colour, progress, names and tables."""
