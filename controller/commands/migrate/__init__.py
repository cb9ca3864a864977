"""The commands `adopt`, `export` and `import-bootstrap`, which make manifests of what exists."""
