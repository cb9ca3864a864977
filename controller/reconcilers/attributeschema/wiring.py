"""Builds the LldapAttributeSchema reconciler."""

from controller.reconcilers.attributeschema.reconciler import AttributeSchemaReconciler
from controller.reconcilers.common.parts import SharedParts
from controller.reconcilers.recyclebin.recyclebin import RecycleBin


def build_attribute_schema_reconciler(
    parts: SharedParts, recycle_bin: RecycleBin
) -> AttributeSchemaReconciler:
    """Build the reconciler of LldapAttributeSchema objects."""
    return AttributeSchemaReconciler(
        cache=parts.cache,
        directory=parts.directory,
        bin=recycle_bin,
        queues=parts.queues,
        pending=parts.pending,
        rate_limiter=parts.rate_limiter,
        publisher=parts.publisher,
    )
