"""Carries out what controller.login decides about passwords and lock-outs."""
