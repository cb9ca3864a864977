"""Copies the cluster's objects into memory, and applies the manifests to that copy.

This is the first step of a plan. The simulated operator then runs on the resulting objects.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from urllib.parse import quote

from controller.api import LLDAP_USER, InvalidSpec
from controller.commands.appliers.applied import how_to_settle
from controller.commands.appliers.managers import is_left_alone_by_flux
from controller.commands.cluster.connections import listed
from controller.commands.plan.applying import Applied, apply_manifest, refused_changes
from controller.commands.plan.namespaces import AssumedNamespace
from controller.commands.plan.pruning import Pruning, Scope, is_from_a_manifest
from controller.commands.plan.secrets import StagedSecrets
from controller.commands.plan.substitution import is_identified, may_stand_for, without_variables
from controller.commands.reading.findings import NAME_THE_NAMESPACE, FileObject, ManifestFindings
from controller.commands.reading.loading import KINDS_BY_NAME, Loaded
from controller.configuration.settings import Settings
from controller.harness import Object, Resource
from controller.kubernetes.cache import stub_foreign
from controller.kubernetes.resource import instance_of
from controller.ownership.entries import lldap_name_of
from controller.process.clock import Clock
from controller.reconcilers.common.telemetry import list_names
from informers import RestClient, StatusError, StatusKind

# An object is identified by its kind and its `namespace/name` key.
ObjectId = tuple[str, str]


class Staging:
    """The cluster's objects before and after the manifests are applied to an in-memory copy.

    `before` holds the live objects, without unneeded metadata, and `declared` holds the objects
    that result from the manifests. `cluster` is the copy, which the simulated operator goes on to
    change. Methods that read the real cluster can raise ApiFailure.
    """

    def __init__(
        self, rest: RestClient, settings: Settings, clock: Clock, findings: ManifestFindings
    ) -> None:
        self.secrets = StagedSecrets(rest, clock)
        self.cluster = self.secrets.cluster
        self.before: dict[ObjectId, Object] = {}
        self.declared: dict[ObjectId, Object] = {}
        self.with_kept_entries: dict[ObjectId, Applied] = {}
        """The results for the objects that keep list entries which their manifests lack."""
        self.with_unknown_groups: set[ObjectId] = set()
        """The LldapUsers whose manifest has a variable in spec.groups."""
        self.pruned: set[ObjectId] = set()
        self.left_out: list[FileObject] = []
        """The manifests that the plan skips because a value, such as the namespace, is unknown."""
        self.may_be_deleted: dict[str, str] = {}
        """The objects that the plan keeps but that a real apply may prune, with an explanation."""
        self.assumed = AssumedNamespace([], {})
        self.warnings: set[str] = set()
        self._rest = rest
        self._settings = settings
        self._findings = findings
        self._versions: dict[ObjectId, str] = {}
        self._notes: set[str] = set()
        self._variables: dict[tuple[str, str], list[str]] = defaultdict(list)

    def stage(self, loaded: Loaded, scope: Scope) -> None:
        """Copy the cluster's objects into memory, then apply the manifests and prune in that copy.

        A change that the API server would refuse is added to the findings as a mistake.
        """
        live = dict(self._load())
        served = {object_id: each for object_id, each in live.items() if self._serves(each)}
        files = self._select(loaded.objects, scope, served.values())
        self.assumed = AssumedNamespace(files, served)
        declared = []
        for file in files:
            object_id = file.resource.kind, file.resource.key
            if doubt := self.assumed.doubt(file):
                self._leave_out(file, f"{doubt}. {NAME_THE_NAMESPACE}")
                continue
            served.pop(object_id, None)
            found = live.get(object_id)
            declared += [found.raw] if found else []
            self._apply(file, found.raw if found else None)
        namespaces = {each.resource.namespace for each in files if self._serves(each.resource)}
        pruning = Pruning(scope, namespaces, declared)
        for file in (each for each in files if each.file in loaded.unapplied):
            if found := live.get((file.resource.kind, file.resource.key)):
                pruning.doubt(found, file.file, loaded.unapplied[file.file])
        self._prune(served, pruning)
        if scope.has_folder and not (scope.prune or self.left_out):
            self._warn_of_unpruned(
                served, Pruning(replace(scope, prune=True), namespaces, declared)
            )
        self._warn_of_missing_namespaces()
        if scope.prune and scope.selector:
            unselected = Pruning(replace(scope, selector=None), namespaces, declared)
            self._doubt_selector(scope, declared, served.values(), unselected)
        users = map(Resource, self.cluster.objects[LLDAP_USER.kind].values())
        for key in self.secrets.apply(users, loaded, scope, pruning.prunes_secret):
            self.warnings.add(f"Secret {key} is pruned: it was applied, and the files lack it")

    def is_changed(self, object_id: ObjectId) -> bool:
        """Return whether applying the manifests creates or prunes the object, or edits its spec."""
        old, new = self.before.get(object_id), self.declared.get(object_id)
        differs = new is not None and (old is None or old["spec"] != new["spec"])
        return differs or object_id in self.pruned

    def is_outdated(self) -> bool:
        """Return whether an lldap object was created, changed or deleted since the copy was made.

        This lists the objects from the real API server again.
        """
        return self._versions != {
            (kind.kind, live.key): live.metadata["resourceVersion"]
            for namespace in self._settings.namespaces or [""]
            for kind, live in listed(self._rest, namespace or None)
        }

    def unknowns(self) -> Iterator[str]:
        """Yield lines of text about what `stage` could not predict, apart from passwords."""
        yield from self.assumed.unknowns()
        yield from sorted(self._notes)
        for (path, variables), names in sorted(self._variables.items()):
            yield f"whether {path} of {list_names(names)} changes: it has the variable {variables}"

    def _load(self) -> Iterator[tuple[ObjectId, Resource]]:
        for namespace in sorted(self._settings.namespaces or [""]):
            self.secrets.load(namespace)
            for kind, live in listed(self._rest, namespace or None):
                live.raw["kind"] = kind.kind
                self._versions[kind.kind, live.key] = live.metadata["resourceVersion"]
                stored = self.before[kind.kind, live.key] = _slim(live.raw)
                self.cluster.load(stored)
                yield (kind.kind, live.key), live

    def _select(
        self, objects: Sequence[FileObject], scope: Scope, live: Iterable[Resource]
    ) -> list[FileObject]:
        """Return the manifests that match --selector, and warn about the other manifests."""
        files = [each for each in objects if scope.applies(each.resource.raw)]
        # A selector that matches no manifest is a mistake, unless it selects objects to prune. The
        # last manifest of one application may have been removed from a repository that has others.
        if objects and not files and not (scope.prune and any(scope.selects(e.raw) for e in live)):
            why = "--selector matches no manifest: correct it, or give the manifests its labels"
            self._findings.add(objects[0].file, 0, why)
        if skipped := sorted(map(str, set(objects).difference(files))):
            self.warnings.add(f"--selector does not match {list_names(skipped)}: not applied")
        if not objects and scope.prune:
            self.warnings.add("the files have no lldap object, so every selected object is pruned")
        return files

    def _prune(self, others: dict[ObjectId, Resource], pruning: Pruning) -> None:
        meant = {(e.kind, e.key): f for f in self.left_out for e in self.assumed.namesakes(f)}
        unnamed = [each for each in self.left_out if not is_identified(each)]
        meant |= {(each.resource.kind, each.resource.key): each for each in self.left_out}
        for object_id, live in sorted(others.items()):
            if not pruning.prunes(live):
                continue
            matching = (each for each in unnamed if may_stand_for(each, live))
            if file := meant.get(object_id) or next(matching, None):
                why = f"it stays only if {file}, which cannot be planned, is its manifest"
                self.may_be_deleted[" ".join(object_id)] = why
            else:
                self.pruned.add(object_id)
                self.cluster.delete(self.before[object_id])
        self.may_be_deleted |= pruning.possible
        self._notes.update(pruning.unknowns())

    def _warn_of_unpruned(self, others: dict[ObjectId, Resource], pruning: Pruning) -> None:
        if names := [" ".join(key) for key, each in sorted(others.items()) if pruning.prunes(each)]:
            self.warnings.add(
                f"the files lack {list_names(names)}. Add --prune to see what deleting them does"
            )

    def _warn_of_missing_namespaces(self) -> None:
        wanted, known = (
            {key.partition("/")[0] for _, key in each} for each in (self.declared, self.before)
        )
        for name in wanted - known:
            try:
                self._rest.get(f"/api/v1/namespaces/{quote(name, safe='')}")
            except StatusError as error:
                # Ignore errors other than NotFound, because the RBAC roles of earlier releases do
                # not allow reading a Namespace.
                if error.kind is StatusKind.NOT_FOUND:
                    self.warnings.add(
                        f"namespace {name} does not exist, so applying fails unless your files "
                        f"create it. Correct the name, or run `kubectl create namespace {name}`"
                    )

    def _doubt_selector(
        self,
        scope: Scope,
        declared: Sequence[Object],
        others: Collection[Resource],
        unselected: Pruning,
    ) -> None:
        """Warn if --selector looks wrong, and list the objects that would be pruned without it.

        The selector looks wrong if it matches none of the live objects that the manifests describe.
        If the manifests describe no live object, it is compared with the other applied objects.
        """
        expected = declared or [each.raw for each in others if is_from_a_manifest(each)]
        if not expected or any(map(scope.selects, expected)):
            return
        which = "none of the files' objects" if declared else "no object"
        why = f"--selector matches {which} in the cluster"
        self.warnings.add(f"{why}: compare it with `kubectl get lldapusers -A --show-labels`")
        for each in others:
            if (each.kind, each.key) not in self.pruned and unselected.prunes(each):
                self.may_be_deleted[f"{each.kind} {each.key}"] = f"the files lack it, and {why}"

    def _serves(self, resource: Resource) -> bool:
        is_ours = instance_of(resource.raw) == self._settings.instance
        return is_ours and self._settings.watches(resource.namespace)

    def _apply(self, file: FileObject, live: Object | None) -> None:
        kind = KINDS_BY_NAME[file.resource.kind]
        if not is_identified(file):
            self._leave_out(file)
            return
        if live is None and is_left_alone_by_flux(file.resource.raw):
            self._notes.add(f"whether {file} is created: its manifest tells Flux not to apply it")
            return
        try:
            applied = apply_manifest(kind, without_variables(file, live), live)
        except InvalidSpec as error:
            if file.unknown:
                self._leave_out(file)
            else:
                why = f"after merging with the object in the cluster, {error.reason}"
                self._findings.mistake(file, error.field, why)
            return
        new = Resource(applied.object)
        for path, why in refused_changes(kind, live, new.raw) if live else ():
            self._findings.mistake(file, path, why)
        if not self._serves(new):
            where = f"instance {instance_of(new.raw)} in namespace {new.namespace}"
            self._notes.add(f"what objects of {where} do: this operator does not serve them")
            return
        self._note_doubts(file, applied)
        if applied.kept:
            self.with_kept_entries[kind.kind, new.key] = applied
        self.declared[kind.kind, new.key] = self.cluster.put(_slim(new.raw))

    def _leave_out(self, file: FileObject, why: str = "") -> None:
        self.left_out.append(file)
        why = (
            why or f"it cannot be planned without {', '.join(dict.fromkeys(file.unknown.values()))}"
        )
        self._notes.add(f"all effects of {file}: {why}")

    def _note_doubts(self, file: FileObject, applied: Applied) -> None:
        new = Resource(applied.object)
        for path, variables in file.unknown.items():
            self._variables[path.partition("[")[0], variables].append(str(file))
            if path.startswith("spec.groups"):
                self.with_unknown_groups.add((new.kind, new.key))
            if path.startswith(("spec.passwordSecretRef", "spec.passwordPolicy")):
                self.secrets.hide(new, "its Secret or policy has a variable")
        if applied.uncertain:
            self._notes.add(
                f"whether applying changes {', '.join(applied.uncertain)} of {file}: that depends "
                "on the tool and on its last manifest, which managedFields does not tell. Look "
                "with the tool's own diff, and remove from the object what stays"
            )
        if applied.conflicts:
            self._notes.add(
                f"whether {file} can be applied: another field manager has set "
                f"{', '.join(applied.conflicts)}. The plan assumes --force-conflicts"
            )
        if applied.undone:
            self.warnings.add(
                f"Flux undoes what kubectl set in {', '.join(applied.undone)} of {file}: commit "
                "the change to keep it"
            )
        if (
            new.spec.get("disabled")
            and file.resource.spec.get("disabled") is None
            and not applied.uncertain
            and "spec.disabled" not in file.unknown
        ):
            self.warnings.add(
                f"{file} stays disabled by a command, but its file does not say so. "
                + how_to_settle(lldap_name_of(new), instance=self._settings.instance)
            )
        if new.deleting:
            self._notes.add(f"whether {file}, which is being deleted, is applied again afterwards")


def _slim(obj: Object) -> Object:
    """Return the object without the metadata that informer caches drop, such as managedFields."""
    return stub_foreign(instance_of(obj))(dict(obj))
