"""Reconciles LldapAttributeSchema objects."""
