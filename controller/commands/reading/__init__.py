"""Manifests as people save them: files, YAML and JSON, and what templates leave in them."""
