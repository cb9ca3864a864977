"""Adds to the folder of an export, and takes nothing out of it."""

from collections import Counter
from pathlib import Path

from controller.access.specs import ALLOWED_NAMESPACES
from controller.api import LLDAP_GROUP, LLDAP_USER, PasswordPolicy
from controller.commands.migrate.editing import edit_document
from controller.commands.migrate.existing import FOLDERS, Existing, Written
from controller.commands.migrate.manifest import Manifest
from controller.commands.migrate.output import write_file
from controller.commands.migrate.report import Report
from controller.commands.people.users import RefusedError
from controller.commands.reading.files import is_encrypted
from controller.commands.validate.kustomizations import describe_unlisted
from lldap.names import group_key


class ExportFolder:
    """The manifests of one instance below a path. Raises OSError and RefusedError."""

    def __init__(self, path: Path, instance: str, report: Report) -> None:
        self._path = path
        self._instance = instance
        self._report = report
        self._existing = Existing(path, instance)
        for file in self._existing.files.values():
            if file.error:
                report.note(f"{file.path} was not searched for a namesake: {file.error}")

    def usual_namespace(self) -> str | None:
        """Return the namespace of most people and groups."""
        counts = Counter(
            each.namespace
            for each in (*self._objects(LLDAP_USER.kind), *self._objects(LLDAP_GROUP.kind))
            if each.namespace and each.body["spec"].get("passwordPolicy") != PasswordPolicy.GENERATE
        )
        return max(sorted(counts), key=counts.__getitem__, default=None)

    def groups(self) -> dict[str, Written]:
        """Return the groups by their names in lower case."""
        found = self._objects(LLDAP_GROUP.kind)
        return {group_key(str(each.body["spec"].get("displayName"))): each for each in found}

    def add(self, manifest: Manifest) -> None:
        """Write a new file."""
        self._refuse_namesake(manifest)
        path = self._path / manifest.namespace / FOLDERS[manifest.kind] / f"{manifest.name}.yaml"
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("x", encoding="utf-8") as file:
            file.write(manifest.text())
        self._report.say(f"wrote {path}")
        for sentence in describe_unlisted([path]):
            self._report.note(sentence)

    def allow(self, group: Written, namespace: str) -> bool:
        """Add one entry to a group's allowedNamespaces. Return whether the file permits that."""
        file, spec = group.file, group.body["spec"]
        listed = spec.get(ALLOWED_NAMESPACES) or []
        document = next((each for each in file.documents if each.value is group.body), None)
        if not document or file.error or is_encrypted(group.body) or not isinstance(listed, list):
            return False
        wanted = {**group.body, "spec": {**spec, ALLOWED_NAMESPACES: [*listed, namespace]}}
        if (text := edit_document(document, wanted)) is None:
            return False
        whole = "".join(text if each is document else each.text for each in file.documents)
        write_file(file.path, file.encode(whole), is_secret=False)
        self._existing = Existing(self._path, self._instance)  # The file may have another group.
        self._report.say(f"added {namespace} to allowedNamespaces in {file.path}")
        return True

    def _refuse_namesake(self, manifest: Manifest) -> None:
        same = self._existing.find(manifest.body, manifest.namespace)
        address = manifest.body["spec"].get("email", "").lower()
        for each in self._objects(manifest.kind):
            is_here = each.namespace in {manifest.namespace, ""}
            if each is same or (is_here and each.body["metadata"].get("name") == manifest.name):
                raise RefusedError(f"{each.file.path} has that name already. Edit that file")
            if address and str(each.body["spec"].get("email")).lower() == address:
                raise RefusedError(f"{each.file.path} has that address already. Choose another")

    def _objects(self, kind: str) -> list[Written]:
        found = (each for each in self._existing.objects() if each.body["kind"] == kind)
        return sorted(found, key=lambda each: each.file.path)
