"""The project's tests. README.md explains the folders."""
