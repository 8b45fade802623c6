"""The steps that all resources share."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from tf import iface
from tf.schema import Schema

from client import DryClient, Failure, path
from fields import given, is_known
from run import Thing

# The attributes of a resource, or a document of the API.
Values = dict[str, Any]


def body(fields, values):
    return {field.key: field.clean(values[field.name]) for field in fields if field.key and field.name in values}


def values(fields, document):
    return {field.name: document.get(field.key) for field in fields if field.key}


def difference(noun, present, wanted):
    """The part of a request that turns one set into another."""
    return {f"add{noun}": sorted({*wanted} - {*present}), f"remove{noun}": sorted({*present} - {*wanted})}


def depends_on_state(problem: Values) -> bool:
    """The other refusals are about the values of a request alone."""
    return "refusal" in problem or problem["status"] in (404, 409)


def listed(things: list[Thing]) -> str:
    return ", ".join(thing.name for thing in things[:5]) + (f" and {len(things) - 5} more" if len(things) > 5 else "")


class PoolObject(iface.Resource):
    """A resource with a NAME and FIELDS, whose objects are in the COLLECTION of the API. Each call of Terraform has its own instance."""

    # The plan of a creation can lack values. Without an essential one it has no dry run. Without an auxiliary one, that is still exact.
    ESSENTIAL: set[str] = set()
    AUXILIARY: set[str] = set()

    def __init__(self, provider):
        self._provider = provider
        self.run = provider.run

    @classmethod
    def get_name(cls):
        return cls.NAME

    @classmethod
    def get_schema(cls):
        return Schema(cls.FIELDS, version=1)

    # The steps in which resources differ

    def target(self, document):
        return path(self.COLLECTION, document["name"])

    def fetch(self, state):
        """Returns the document of the object, or None."""
        return self.api.find(self.target(state))

    def describe(self, document, state):
        """Returns the present values of the attributes that the pool knows."""
        return values(self.FIELDS, document)

    def review(self, current, planned):
        """Refuses a change while it is planned, and marks the outputs that it can affect."""

    def needs(self, planned: Values, config: Values) -> set[Thing]:
        """The objects that this one refers to after the run. Both arguments have only known values."""
        return set()

    def announce_omitted(self, current: Values, config: Values) -> None:
        """Tells the run about a reference that the object keeps, although the file omits it."""

    def claims(self, planned: Values) -> set[Thing]:
        """The addresses that no other resource may have."""
        return set()

    def is_deleted(self, state: Values) -> bool:
        """Whether the object leaves the pool with its resource."""
        return True

    def users(self, document: Values) -> list[str]:
        """The names of the machines that prevent the deletion."""
        return []

    def check_removal(self, document: Values, state: Values) -> None:
        """Refuses a deletion for another cause."""

    def rehearse_creation(self, wanted: Values, is_exact: bool, former: Values | None) -> None:
        """`is_exact` is false if Terraform does not know all values yet. `former` is the document of an object that is deleted before."""
        with self.dry(is_exact and not former and not self.needs_pending(wanted)):
            self.api.write("POST", self.COLLECTION, self.creation(wanted))

    def rehearse_change(self, document: Values, new: Values, planned: Values) -> None:
        with self.dry(not self.needs_pending(new)):
            self.change(document, new, planned)

    def creation(self, wanted: Values) -> Values:
        """The body of the request that creates the object."""
        return body(self.FIELDS, wanted)

    def make(self, wanted):
        """Creates the object with one write. Returns the attributes that identify it."""
        self.api.write("POST", self.COLLECTION, self.creation(wanted))
        return {}

    def complete(self, state):
        """Continues after `make`. The object is in the state even if this fails."""

    def change(self, document, new, planned):
        """`new` has the values that must change."""
        if new:
            self.api.write("PATCH", self.target(document), body(self.FIELDS, new))

    def remove(self, document, state):
        self.api.write("DELETE", self.target(document))

    # The calls of Terraform. After a failure, each one continues below its `with`.

    def validate(self, diags, type_name, config):
        for name, value in config.items():
            if isinstance(value, (list, dict)) and None in (value.values() if isinstance(value, dict) else value):
                diags.add_error(f"`{name}` has an element that is null", "Remove that element.", path=[name])

    def plan_creation(self, ctx: Any, caller: str, former: str | None, planned: Values, config: Values) -> Values:
        """`caller` identifies the resource within the run. `former` is the name of the object that the new one replaces."""
        planned |= {field.name: field.default for field in self.FIELDS if field.computed and planned[field.name] is None}
        wanted = given(planned)
        if "name" not in wanted or self.run.is_destroying:
            return planned
        with self._call(ctx, planned):
            thing = self.thing(wanted["name"])
            self._announce(thing, caller, planned, config)
            self.run.note_pending(thing, wanted)
            # Terraform does not say that it replaces a tainted object.
            state = self.run.state(self.thing(former or thing.name))
            freed = self._deleted_first(state, planned) if state else None
            unknown = {name for name, value in config.items() if not is_known(value)}
            if not unknown & self.ESSENTIAL.union(field.name for field in self.FIELDS if field.required):
                self.rehearse_creation(wanted, not unknown - self.AUXILIARY, freed)
        return planned

    def plan_change(self, ctx: Any, caller: str, current: Values, planned: Values, config: Values) -> Values:
        planned |= {field.name: current[field.name] for field in self.FIELDS if field.computed and planned[field.name] is None}
        if self.run.is_destroying:
            self.run.note_needs(self.thing(current["name"]), set())
            return planned
        with self._call(ctx, current):
            self.run.note_managed(self.thing(current["name"]), current)
            self._announce(self.thing(current["name"]), caller, planned, config)
            self.announce_omitted(current, config)
            if planned != current and not self.replacing(current, planned):
                self.review(current, planned)
                if is_known(planned["name"]):
                    self.run.note_pending(self.thing(planned["name"]), given(planned))
                # The pool deletes a rule with its last machine, which an earlier step of the run may have replaced.
                if document := self.fetch(current):
                    self.rehearse_change(document, self._new(document, current, self._wanted(current, planned)), planned)
        return planned

    def replacing(self, current: Values, planned: Values) -> list[str]:
        return [field.name for field in self.FIELDS if field.requires_replace and planned[field.name] != current[field.name]]

    def plan_deletion(self, ctx: Any, caller: str, current: Values) -> None:
        with self._call(ctx, current):
            thing = self.thing(current["name"])
            document = self.fetch(current) if self.is_deleted(current) else None
            if document:
                self.run.claim(thing, caller)
                self.run.note_deleted(thing)
            self.run.note_needs(thing, set())
            if document:
                self.check_removal(document, current)
                self._warn_of_users(document)

    def create(self, ctx, planned):
        state = None
        with self._call(ctx, planned):
            state = dict.fromkeys(planned) | given(planned) | self.make(given(planned))
            self.complete(state)
            return self._result(state, planned)
        return state

    def read(self, ctx, current):
        with self._call(ctx, current):
            document = self.fetch(current)
            return document and self._observed(document, current)
        return current

    def update(self, ctx, current, planned):
        with self._call(ctx, current):
            wanted = self._wanted(current, planned)
            self.converge(current, wanted, planned)
            return self._result(current | wanted, planned)
        return current

    def delete(self, ctx, current):
        with self._call(ctx, current):
            if users := self._remove_unless_used(current):
                # Terraform deletes an object before it changes the machines that leave it.
                self.run.defer(self.thing(current["name"]), lambda: self._retry_removal(current))
                self._warn(
                    f"It is deleted when these machines have left it: {listed(users)}. "
                    f"If one stays, or if the run fails before, it remains in the pool: `ovm {self.NAME} show {current['name']}`.")
            return None
        return current

    def import_(self, ctx, name):
        state = {field.name: None for field in self.FIELDS} | {"name": name}
        with self._call(ctx, state):
            return self._observed(self.existing(state), state)
        return None

    # Helpers

    @property
    def api(self):
        if self._client is None:
            self._client = self._provider.connect(self._warn)
        return self._client

    def existing(self, state):
        if document := self.fetch(state):
            return document
        raise Failure(f"The pool has no {state['name']}, or your account does not see it. Check the name, then plan again.")

    @classmethod
    def thing(cls, name: str) -> Thing:
        return Thing(cls.NAME, name)

    def needs_pending(self, wanted: Values) -> bool:
        return any(self.run.pending(thing) is not None for thing in self.needs(wanted, wanted))

    @contextmanager
    def dry(self, is_exact: bool, excuses: Callable[[Values], bool] = lambda problem: False) -> Iterator[None]:
        """Turns the writes of `api` into dry runs. `excuses` finds the refusals that do not count, even for an exact one."""
        real = self._client
        self._client = self._provider.connect(lambda text: None, DryClient)
        self._client.excuses = excuses if is_exact else depends_on_state
        try:
            yield
        finally:
            self._client.close()
            self._client = real

    def converge(self, state, wanted, planned):
        document = self.existing(state)
        self.change(document, self._new(document, state, wanted), planned)

    @staticmethod
    def _wanted(current: Values, planned: Values) -> Values:
        return {name: value for name, value in given(planned).items() if value != current[name]}

    def _new(self, document: Values, state: Values, wanted: Values) -> Values:
        """Compares with the pool and not with the state, because the change of another resource can have changed this object."""
        present = self.describe(document, state)
        fields = [field for field in self.FIELDS if field.name in wanted and field.name in present]
        return {field.name: wanted[field.name] for field in fields if not field.is_same(wanted[field.name], present[field.name])}

    def _announce(self, thing: Thing, caller: str, planned: Values, config: Values) -> None:
        """`thing` has the present name of the object."""
        known = given(planned)
        self.run.note_needs(thing, self.needs(known, given(config)))
        for each in sorted({thing, self.thing(known.get("name", thing.name)), *self.claims(known)}):
            self.run.claim(each, caller)

    def _deleted_first(self, state: Values, planned: Values) -> Values | None:
        """The document of the object that a new one replaces, if it will be gone before the creation."""
        document = self.fetch(state) if self.is_deleted(state) else None
        if not document:
            return None
        self.check_removal(document, state)
        users = self._users(document)
        if document["name"] != planned["name"]:
            self.run.note_deleted(self.thing(document["name"]))
            self._warn_of_users(document)
            return None if users else document
        if remaining := self.run.remaining(users):
            raise Failure(
                f"It cannot be replaced under its name while these machines use it: {listed(remaining)}. "
                "Give the new one another name, or take it from the machines in a run of its own.")
        return document

    def _warn_of_users(self, document: Values) -> None:
        """This cannot be a refusal: with `count` or `for_each`, Terraform plans the machines only after this call has returned."""
        if users := self.run.unplanned(self._users(document)):
            self._warn(f"The {self.thing(document['name'])} stays in the pool, unless this run takes it from: {listed(users)}.")

    def _users(self, document: Values) -> list[Thing]:
        return [Thing("vm", name) for name in sorted(set(self.users(document)))]

    def _remove_unless_used(self, state: Values) -> list[Thing]:
        """Returns the machines that prevent the deletion."""
        document = self.fetch(state)
        users = self._users(document) if document and self.is_deleted(state) else []
        if document and not users:
            self.check_removal(document, state)
            self.remove(document, state)
        return users

    def _retry_removal(self, state: Values) -> bool:
        try:
            return not self._remove_unless_used(state)
        finally:
            self.api.close()

    def _observed(self, document, state):
        """A value keeps the spelling of the state. An attribute that is not computed stays null."""
        present = self.describe(document, state)
        fields = [field for field in self.FIELDS if field.name in present and (field.is_always_read or field.name in given(state))]
        return state | {field.name: present[field.name] for field in fields if not field.is_same(state[field.name], present[field.name])}

    def _result(self, state, planned):
        """Terraform demands each known value of its plan. The next plan reads them from the pool."""
        return self._observed(self.existing(state), state) | {name: value for name, value in planned.items() if is_known(value)}

    @contextmanager
    def _call(self, ctx, state):
        subject = f"{ctx.type_name} {state['name']}"
        # Terraform shows only one of the warnings that have the same summary.
        self._warn = lambda text: ctx.diagnostics.add_warning(f"{subject}: {text}")
        self._client = None
        try:
            with self.run.call():
                yield
        except Failure as failure:
            ctx.diagnostics.add_error(subject, str(failure))
        finally:
            if self._client:
                self._client.close()
