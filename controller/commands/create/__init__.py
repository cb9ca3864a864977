"""`create` writes the manifests that the guides recommend."""
