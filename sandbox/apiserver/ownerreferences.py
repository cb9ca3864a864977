"""The admission plugin OwnerReferencesPermissionEnforcement, which OpenShift enables."""

from __future__ import annotations

from sandbox.apiserver import errors
from sandbox.apiserver.admission import Admission
from sandbox.apiserver.authorization import MASTERS, Attributes, Authorizer
from sandbox.apiserver.objects import Object, owners
from sandbox.apiserver.resources import ServedResources

# These messages end in ": , <nil>" because kube-apiserver appends the authorizer's reason and
# error, which are both empty with RBAC.
CANNOT_DELETE = "cannot set an ownerRef on a resource you can't delete: , <nil>"
CANNOT_FINALIZE = (
    "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set "
    "finalizers on: , <nil>"
)


class OwnerReferencesPermissionEnforcement:
    """Requires permission to delete an object in order to change its owners. Thread-safe.

    Changing the owners can make the garbage collector delete the object. Setting
    `blockOwnerDeletion` also requires permission to update the owner's finalizers.
    """

    def __init__(self, authorizer: Authorizer, served: ServedResources) -> None:
        self._authorizer = authorizer
        self._served = served

    def admit(self, admission: Admission) -> None:
        """Raise StatusError 403 if the user may not make this change to the owner references."""
        before = owners(admission.old) if admission.old else []
        after = owners(admission.new) if admission.new else before
        if after == before or MASTERS in admission.user.groups:
            return
        if admission.old is not None and not self._may_delete(admission):
            raise errors.forbidden(admission.resource, admission.name, CANNOT_DELETE)
        blocked = {each["uid"] for each in before if each.get("blockOwnerDeletion")}
        for reference in after:
            blocks = reference.get("blockOwnerDeletion") and reference["uid"] not in blocked
            if blocks and not self._may_finalize(admission, reference):
                raise errors.forbidden(admission.resource, admission.name, CANNOT_FINALIZE)

    def _may_delete(self, admission: Admission) -> bool:
        wanted = Attributes(
            verb="delete",
            group=admission.resource.group,
            resource=admission.resource.plural,
            namespace=admission.namespace,
            name=admission.name,
        )
        return self._authorizer.allows(admission.user, wanted)

    def _may_finalize(self, admission: Admission, reference: Object) -> bool:
        owner = self._served.of_kind(reference["apiVersion"], reference["kind"])
        if owner is None:
            return False
        wanted = Attributes(
            verb="update",
            group=owner.group,
            resource=owner.plural,
            subresource="finalizers",
            namespace=admission.namespace if owner.namespaced else "",
            name=reference["name"],
        )
        return self._authorizer.allows(admission.user, wanted)
