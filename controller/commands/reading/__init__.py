"""Reads manifests as people save them, from files, folders and Kustomize."""
