"""Builds the LldapAttributeSchema reconciler."""

from controller.reconcilers.attributeschema.reconciler import AttributeSchemaReconciler
from controller.reconcilers.common.parts import SharedParts


def build_attribute_schema_reconciler(parts: SharedParts) -> AttributeSchemaReconciler:
    """Build the reconciler of LldapAttributeSchema objects."""
    return AttributeSchemaReconciler(
        cache=parts.cache,
        directory=parts.directory,
        pending=parts.pending,
        rate_limiter=parts.rate_limiter,
        publisher=parts.publisher,
    )
