"""Finds out which tool applies an object, and what that tool has applied."""
