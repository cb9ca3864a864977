"""A Hypothesis state machine that creates, uses and deletes LldapAttributeSchemas.

lldap can create and delete an attribute, but cannot edit it, so the steps mostly create and delete
objects. Each write of the operator is checked as it happens. At the end, each object's Ready
condition must agree with lldap.
"""

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, precondition, rule

from informers import StatusError
from tests.fuzz.faults.bed import FaultBed
from tests.fuzz.faults.stores import deleting
from tests.fuzz.faults.truth import untruths
from tests.fuzz.sequences.objects import POLICIES

KIND = "LldapAttributeSchema"
ATTRIBUTES = st.sampled_from(("room", "ROOM", "size"))
OBJECTS = st.sampled_from(("one", "two", "three"))
NAMESPACES = st.sampled_from(("team-a", "team-b"))
_ANY = st.fixed_dictionaries(
    {
        "attributeName": ATTRIBUTES,
        "attributeType": st.sampled_from(("String", "String", "Integer", "DateTime", "JpegPhoto")),
        "target": st.sampled_from(("User", "User", "Group")),
    },
    optional={
        "isList": st.booleans(),
        "isVisible": st.booleans(),
        "isEditable": st.booleans(),
        "deletionPolicy": st.sampled_from(("Delete", "Delete", "Retain")),
    },
)
ROOM = {
    "attributeName": "room",
    "attributeType": "String",
    "target": "User",
    "deletionPolicy": "Delete",
}
# Draw `ROOM` often, so that several objects compete for the same attribute.
SPECS = st.one_of(st.just(ROOM), _ANY)
# Whether the operator gets to reconcile before the next step.
AT_ONCE = st.sampled_from((True, True, False))
# Fields that the API server rejects: reserved, malformed or missing names, and invalid values.
BAD = st.sampled_from(
    (
        {"attributeName": "mail"},
        {"attributeName": "Kubernetes-Owner"},
        {"attributeName": "a b"},
        {"attributeName": ""},
        {"attributeName": None},
        {"attributeType": "Text"},
        {"target": "Users"},
        {"isList": "yes"},
        {"deletionPolicy": "Maybe"},
    )
)
# A real API server also responds with 500 when a value of the wrong type is applied.
REFUSED = {422, 500}
READY = "True"


class Schemas(RuleBasedStateMachine):
    """Random changes to LldapAttributeSchemas and attribute values, with restarts in between."""

    def __init__(self):
        super().__init__()
        self.bed = FaultBed()
        # For each attribute, the uid of the object that owned it at the last check.
        self.held = {}
        self.bed.directory.make_user("stranger")
        self.bed.schema("room", deletionPolicy="Delete")
        self.bed.schema("size", target="Group", deletionPolicy="Delete")
        self.bed.user("alice", attributes=[{"name": "room", "value": ["7"]}])
        self.bed.group("staff")
        self.bed.settle()

    def _all(self):
        return self.bed.safety.stores.objects(KIND)

    @rule()
    def restart(self):
        self.bed.start()

    @rule(seconds=st.sampled_from((0, 12, 700)))
    def wait(self, seconds):
        self.bed.run(seconds, step=max(1.0, seconds / 20))

    # --- what people do ------------------------------------------------------------------

    @rule(key=OBJECTS, namespace=NAMESPACES, spec=SPECS, at_once=AT_ONCE)
    def declare(self, key, namespace, spec, at_once):
        """Apply an LldapAttributeSchema. The API server rejects changes to immutable fields."""
        # Creation timestamps have whole seconds. Advance the clock, so that the older of two
        # objects can be identified.
        self.bed.clock.advance(1.0)
        self._apply(key, spec, namespace)
        self._work(at_once)

    @rule(key=OBJECTS, wrong=BAD)
    def declare_nonsense(self, key, wrong):
        good = {"attributeName": "room", "attributeType": "String", "target": "User"}
        before = self._all()
        assert not self._apply(key, {**good, **wrong}, "team-a")
        assert self._all() == before

    def _apply(self, key, spec, namespace):
        found = self.bed.safety.stores.object(KIND, f"{namespace}/{key}")
        if found is not None and deleting(found):
            return False
        try:
            self.bed.apply(KIND, key, spec, namespace)
        except StatusError as error:
            if error.code not in REFUSED:
                raise
            return False
        return True

    @precondition(lambda self: self._all())
    @rule(data=st.data())
    def change_policy(self, data):
        obj = self.chosen(data)
        spec = {k: v for k, v in obj["spec"].items() if k != "deletionPolicy"}
        metadata = obj["metadata"]
        self._apply(metadata["name"], {**spec, **data.draw(POLICIES)}, metadata["namespace"])

    @precondition(lambda self: self._all())
    @rule(data=st.data(), used=st.booleans(), at_once=AT_ONCE)
    def delete(self, data, used, at_once):
        """Delete an LldapAttributeSchema.

        With `used`, first set a value directly in lldap, which the operator has not seen yet.
        """
        if used:
            self.set_by_hand("room")
        metadata = self.chosen(data)["metadata"]
        self.bed.delete(KIND, metadata["name"], metadata["namespace"])
        self._work(at_once)

    def _work(self, at_once):
        if at_once:
            self.bed.settle()
            self._stays_with_its_holder()

    def _stays_with_its_holder(self):
        """Assert that each attribute's owner keeps the attribute until that object is deleted."""
        living = {obj["metadata"]["uid"] for obj in self._all() if not deleting(obj)}
        for key, uids in self._holders().items():
            before = self.held.get(key)
            assert before not in living or before in uids, (key, before)
        self.held = {key: uids[0] for key, uids in self._holders().items()}

    def _holders(self):
        """Return the uids of the Ready objects, keyed by target and attribute name."""
        found = {}
        for obj in self._all():
            spec = obj["spec"]
            if self.state(obj)[0] == READY:
                key = (spec["target"], spec["attributeName"].lower())
                found.setdefault(key, []).append(obj["metadata"]["uid"])
        return found

    def chosen(self, data):
        found = sorted(self._all(), key=lambda each: str(each["metadata"]["uid"]))
        return found[data.draw(st.integers(0, len(found) - 1))]

    @rule(
        kind=st.sampled_from(("LldapUser", "LldapGroup")),
        names=st.lists(ATTRIBUTES, max_size=2, unique_by=str.lower),
        at_once=AT_ONCE,
    )
    def use(self, kind, names, at_once):
        """Set attributes in an LldapUser or LldapGroup, whether or not they exist in lldap."""
        values = [{"name": name, "value": ["7"]} for name in names]
        make = self.bed.user if kind == "LldapUser" else self.bed.group
        make("alice" if kind == "LldapUser" else "staff", attributes=values)
        self._work(at_once)

    # --- changes made directly in lldap --------------------------------------------------------

    @rule(name=st.sampled_from(("room", "size")))
    def set_by_hand(self, name):
        with self.bed.lldap.database() as store:
            attribute = store.state.users.stored.get(name)
        if attribute is not None and attribute.kind == "STRING":
            self.bed.directory.set_attribute("stranger", name, "by hand")

    @rule()
    def clear_by_hand(self):
        with self.bed.lldap.database() as store:
            names = list(store.state.users.rows["stranger"].attributes)
            store.update(store.state.users, "stranger", columns={}, remove=names, insert={})

    # --- final checks --------------------------------------------------------------------------

    def teardown(self):
        self.bed.run(30)
        self.bed.run(1500, step=30.0)
        self.bed.clear_logs()
        self.bed.run(700, step=35.0)
        assert self.bed.mutations() == []
        assert self.bed.api_writes() == []
        assert self.bed.safety.violations == []
        self.ready_is_true()
        self.each_attribute_has_one_holder_at_most()

    def ready_is_true(self):
        """Assert that an object is Ready exactly when lldap matches its spec.

        An object that reports Conflict or is being deleted need not be Ready.
        """
        for obj in self._all():
            status, reason = self.state(obj)
            wrong = untruths(self.bed.safety.stores, {**obj, "kind": KIND})
            if status == READY:
                assert not wrong, (obj, wrong)
            elif not deleting(obj):
                assert wrong or reason == "Conflict", (obj, reason)

    def each_attribute_has_one_holder_at_most(self):
        assert all(len(uids) == 1 for uids in self._holders().values()), self._holders()

    def state(self, obj):
        metadata = obj["metadata"]
        return self.bed.ready(KIND, metadata["name"], metadata["namespace"])
