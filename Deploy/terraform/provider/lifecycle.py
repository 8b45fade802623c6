"""The steps that all resources share."""

from contextlib import contextmanager

from tf import iface
from tf.schema import Schema

from client import Failure, path
from fields import given, is_known


def body(fields, values):
    return {field.key: values[field.name] for field in fields if field.key and field.name in values}


def values(fields, document):
    return {field.name: document.get(field.key) for field in fields if field.key}


def difference(noun, present, wanted):
    """The part of a request that turns one set into another."""
    return {f"add{noun}": sorted({*wanted} - {*present}), f"remove{noun}": sorted({*present} - {*wanted})}


class PoolObject(iface.Resource):
    """A resource with a NAME and FIELDS, whose objects are in the COLLECTION of the API. Each call of Terraform has its own instance."""

    def __init__(self, provider):
        self._provider = provider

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

    def make(self, wanted):
        """Creates the object with one write. Returns the attributes that identify it."""
        self.api.write("POST", self.COLLECTION, body(self.FIELDS, wanted))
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

    def plan(self, ctx, current, planned):
        planned |= {field.name: current[field.name] for field in self.FIELDS if field.computed and planned[field.name] is None}
        if planned != current:
            with self._call(ctx, current):
                self.review(current, planned)
        return planned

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
            wanted = {name: value for name, value in given(planned).items() if value != current[name]}
            self.converge(current, wanted, planned)
            return self._result(current | wanted, planned)
        return current

    def delete(self, ctx, current):
        with self._call(ctx, current):
            if document := self.fetch(current):
                self.remove(document, current)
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

    def converge(self, state, wanted, planned):
        """Compares with the pool and not with the state, because the change of another resource can have changed this object."""
        document = self.existing(state)
        present = self.describe(document, state)
        fields = [field for field in self.FIELDS if field.name in wanted and field.name in present]
        new = {field.name: wanted[field.name] for field in fields if not field.is_same(wanted[field.name], present[field.name])}
        self.change(document, new, planned)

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
            yield
        except Failure as failure:
            ctx.diagnostics.add_error(subject, str(failure))
        finally:
            if self._client:
                self._client.close()
