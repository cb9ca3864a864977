"""Builds manifests, and writes or edits their files."""
