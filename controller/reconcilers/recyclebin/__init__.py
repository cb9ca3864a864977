"""Keeps deleted users and groups for a time, restores them, and deletes them at the end."""
