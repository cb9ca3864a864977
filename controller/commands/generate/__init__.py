"""Generates CRDs, manifests and reference pages. It is no command for users."""

from controller.commands.generate.files import generated, main

__all__ = ["generated", "main"]
