"""Builds the LldapAttributeSchema reconciler."""

from controller.reconcilers.attributeschema.deletion import AttributeSchemaDeletion
from controller.reconcilers.attributeschema.reconciler import AttributeSchemaReconciler
from controller.reconcilers.common.dependencies import SharedDependencies
from controller.reconcilers.massdeletion.recentdeletions import RecentDeletions
from controller.reconcilers.recyclebin.recyclebin import RecycleBin


def build_attribute_schema_reconciler(
    deps: SharedDependencies, recycle_bin: RecycleBin, recent: RecentDeletions
) -> tuple[AttributeSchemaReconciler, AttributeSchemaDeletion]:
    """Build the reconciler of LldapAttributeSchema objects, and the logic for their deletion."""
    reconciler = AttributeSchemaReconciler(
        cache=deps.cache, directory=deps.directory, pending=deps.pending, telemetry=deps.telemetry
    )
    deletion = AttributeSchemaDeletion(
        cache=deps.cache,
        directory=deps.directory,
        bin=recycle_bin,
        recent=recent,
        queues=deps.queues,
        pending=deps.pending,
        rate_limiter=deps.rate_limiter,
        telemetry=deps.telemetry,
    )
    return reconciler, deletion
