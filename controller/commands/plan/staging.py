"""Reads the cluster into its copy, and applies the files to that copy."""

from collections import defaultdict
from collections.abc import Iterator

from controller.api import LLDAP_USER, InvalidSpec
from controller.commands.connections import listed
from controller.commands.plan.applying import Applied, apply_manifest, refused_changes
from controller.commands.plan.managers import is_left_alone_by_flux
from controller.commands.plan.pruning import Pruning, Scope
from controller.commands.plan.secrets import StagedSecrets
from controller.commands.plan.substitution import is_identified, may_stand_for, without_variables
from controller.commands.validate.findings import FileObject, Findings
from controller.commands.validate.loading import KINDS_BY_NAME, Loaded
from controller.configuration.rules import Rules
from controller.harness import Object, Resource
from controller.kubernetes.cache import stub_foreign
from controller.kubernetes.resource import instance_of
from controller.process.clock import Clock
from controller.reconcilers.common.publisher import list_names
from informers import RestClient

ObjectId = tuple[str, str]  # The kind, and namespace/name.


class Staging:
    """The cluster before and after the files are applied. Raises what the REST client raises."""

    def __init__(self, rest: RestClient, rules: Rules, clock: Clock, findings: Findings) -> None:
        self.secrets = StagedSecrets(rest, clock)
        self.cluster = self.secrets.cluster
        self.before: dict[ObjectId, Object] = {}
        self.declared: dict[ObjectId, Object] = {}
        self.pruned: set[ObjectId] = set()
        self.left_out: list[FileObject] = []
        """The manifests that cannot be applied without the values of their variables."""
        self.warnings: set[str] = set()
        self._rest = rest
        self._rules = rules
        self._findings = findings
        self._notes: set[str] = set()
        self._variables: dict[tuple[str, str], list[str]] = defaultdict(list)

    def stage(self, loaded: Loaded, scope: Scope) -> None:
        """Fill the copy. What the API server would refuse becomes a finding."""
        live = dict(self._load())
        files = [each for each in loaded.objects if scope.applies(each.resource.raw)]
        if skipped := sorted(map(str, set(loaded.objects).difference(files))):
            self.warnings.add(f"--selector does not match {list_names(skipped)}: not applied")
        if not loaded.objects and scope.prune:
            self.warnings.add("the files have no lldap object, so all that is selected is pruned")
        declared = []
        for file in files:
            found = live.pop((file.resource.kind, file.resource.key), None)
            declared += [found.raw] if found else []
            self._apply(file, found.raw if found else None)
        served = {each.resource.namespace for each in files if self._serves(each.resource)}
        pruning = Pruning(scope, served, declared)
        self._prune(live, pruning)
        users = map(Resource, self.cluster.objects[LLDAP_USER.kind].values())
        for key in self.secrets.apply(users, loaded, scope, pruning.prunes_secret):
            self.warnings.add(f"Secret {key} is pruned: it was applied, and the files lack it")

    def is_changed(self, object_id: ObjectId) -> bool:
        """Return whether the files create, change or prune an object."""
        old, new = self.before.get(object_id), self.declared.get(object_id)
        differs = new is not None and (old is None or old["spec"] != new["spec"])
        return differs or object_id in self.pruned

    def unknowns(self) -> Iterator[str]:
        """Yield what the files and the cluster do not tell."""
        yield from sorted(self._notes)
        for (path, variables), names in sorted(self._variables.items()):
            yield f"whether {path} of {list_names(names)} changes: it has the variable {variables}"

    def _load(self) -> Iterator[tuple[ObjectId, Resource]]:
        for namespace in sorted(self._rules.namespaces or [""]):
            self.secrets.load(namespace)
            for kind, live in listed(self._rest, namespace or None):
                live.raw["kind"] = kind.kind
                stored = self.before[kind.kind, live.key] = _slim(live.raw)
                self.cluster.load(stored)
                yield (kind.kind, live.key), live

    def _prune(self, others: dict[ObjectId, Resource], pruning: Pruning) -> None:
        for object_id, live in sorted(others.items()):
            is_declared = any(may_stand_for(file, live) for file in self.left_out)
            if self._serves(live) and not is_declared and pruning.prunes(live):
                self.pruned.add(object_id)
                self.cluster.delete(self.before[object_id])
        self._notes.update(pruning.unknowns())

    def _serves(self, resource: Resource) -> bool:
        is_ours = instance_of(resource.raw) == self._rules.instance
        return is_ours and self._rules.watches(resource.namespace)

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
                why = f"with what the cluster has, {error.reason}"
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
        self.declared[kind.kind, new.key] = self.cluster.put(_slim(new.raw))

    def _leave_out(self, file: FileObject) -> None:
        self.left_out.append(file)
        variables = ", ".join(dict.fromkeys(file.unknown.values()))
        self._notes.add(f"all that {file} does: it cannot be planned without {variables}")

    def _note_doubts(self, file: FileObject, applied: Applied) -> None:
        new = Resource(applied.object)
        for path, variables in file.unknown.items():
            self._variables[path.partition("[")[0], variables].append(str(file))
            if path.startswith(("spec.passwordSecretRef", "spec.passwordPolicy")):
                self.secrets.hide(new, "its Secret or policy has a variable")
        if applied.uncertain:
            self._notes.add(
                f"whether applying changes {', '.join(applied.uncertain)} of {file}: that depends "
                "on the tool and on its last manifest, which managedFields does not tell. Look "
                "with the tool's own diff, and remove what stays with kubectl edit"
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
        if new.deleting:
            self._notes.add(f"whether {file}, which is being deleted, is applied again afterwards")


def _slim(obj: Object) -> Object:
    """Return the object as the operator of its instance caches it."""
    return stub_foreign(instance_of(obj))(dict(obj))
