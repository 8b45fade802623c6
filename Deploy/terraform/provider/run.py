"""The knowledge that resources share. Terraform starts one process for each plan, and another one to apply it."""

import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from client import Failure

# Terraform plans resources side by side, and does not announce its last one. So a pause of this length counts as the end.
QUIET_SECONDS = 10


def is_destroying() -> bool:
    """`destroy` begins with a usual plan that it never applies. The protocol does not tell the two apart, so the command line must."""
    try:
        arguments = Path(f"/proc/{os.getppid()}/cmdline").read_bytes().split(b"\0")[1:]
    except OSError:
        return False
    return b"-destroy" in arguments or next((word for word in arguments if not word.startswith(b"-")), None) == b"destroy"


class Thing(NamedTuple):
    kind: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.name}"


class Run:
    """Finds the contradictions between resources. Terraform plans them in any order, so the second one gets the refusal."""

    def __init__(self) -> None:
        self.is_destroying = is_destroying()
        self._lock = threading.Condition()
        self._managed: dict[Thing, dict[str, Any]] = {}
        self._claims: dict[Thing, str] = {}
        self._pending: dict[Thing, dict[str, Any]] = {}
        self._needs: dict[Thing, set[Thing]] = {}
        self._deleted: set[Thing] = set()
        self._followers: dict[Thing, tuple[Thing, set[Thing]]] = {}
        self._deferred: dict[Thing, Callable[[], bool]] = {}
        self._deleting = threading.Lock()
        self._calls = 0
        self._active_at = time.monotonic()

    @contextmanager
    def call(self, step: int = 1) -> Iterator[None]:
        """Counts a call of Terraform that is at work. A call that waits for others takes itself out with the step -1."""
        self._count(step)
        try:
            yield
        finally:
            self._count(-step)

    def _count(self, step: int) -> None:
        with self._lock:
            self._calls += step
            self._active_at = time.monotonic()

    def note_managed(self, thing: Thing, state: dict[str, Any]) -> None:
        with self._lock:
            self._managed[thing] = state

    def state(self, thing: Thing) -> dict[str, Any] | None:
        with self._lock:
            return self._managed.get(thing)

    def claim(self, thing: Thing, resource: str) -> None:
        """Terraform would change two resources with one name or address at the same time, even if one of them gives it up."""
        with self._lock:
            if self._claims.setdefault(thing, resource) != resource:
                raise Failure(
                    f"Another resource has the {thing} too, or gives it up in this run. Choose another one, or free it in a run of "
                    "its own. If you have renamed a resource in the file, add a `moved` block.")

    def note_pending(self, thing: Thing, planned: dict[str, Any]) -> None:
        with self._lock:
            self._pending[thing] = planned

    def pending(self, thing: Thing) -> dict[str, Any] | None:
        """The planned values of an object that this run creates or changes. The pool cannot check a use of it yet."""
        with self._lock:
            return self._pending.get(thing)

    def has_pending(self, kind: str) -> bool:
        with self._lock:
            return any(thing.kind == kind for thing in self._pending)

    def note_needs(self, user: Thing, needs: set[Thing]) -> None:
        with self._lock:
            self._needs[user] = needs
            self._lock.notify_all()
            for thing in sorted(needs & self._deleted):
                raise self._still_needed(thing, user)

    def note_deleted(self, thing: Thing) -> None:
        with self._lock:
            self._deleted.add(thing)
            for user in sorted(user for user, needs in self._needs.items() if thing in needs):
                raise self._still_needed(thing, user)
            self._check_followers()

    def note_follower(self, disk: Thing, group: Thing, machines: set[Thing]) -> None:
        """A disk without a `group` in the file leaves its group only with one of its machines."""
        with self._lock:
            self._followers[disk] = (group, machines)
            self._check_followers()

    def _check_followers(self) -> None:
        for disk, (group, machines) in sorted(self._followers.items()):
            if {group, *machines} <= self._deleted:
                del self._followers[disk]
                raise Failure(f"This run deletes {group}, but {disk} would stay in it. Keep the group, or set `group` for the disk.")

    @staticmethod
    def _still_needed(thing: Thing, user: Thing) -> Failure:
        return Failure(f"This run deletes {thing}, but {user} still needs it. Keep it, or change {user} too.")

    def unplanned(self, users: list[Thing]) -> list[Thing]:
        with self._lock:
            return [user for user in users if user not in self._needs]

    def remaining(self, users: list[Thing]) -> list[Thing]:
        """Waits for the plans of these users. Returns those that this run does not delete."""
        with self.call(-1), self._lock:
            while self.unplanned(users):
                if self._calls == 0 and time.monotonic() > self._active_at + QUIET_SECONDS:
                    break
                self._lock.wait(1)
            return [user for user in users if user not in self._deleted]

    def defer(self, thing: Thing, delete: Callable[[], bool]) -> None:
        """`delete` returns False while the object is in use."""
        with self._deleting:
            self._deferred[thing] = delete

    def delete_unused(self, warn: Callable[[str], object]) -> None:
        with self._deleting:
            for thing, delete in list(self._deferred.items()):
                try:
                    if not delete():
                        continue
                except Failure as failure:
                    warn(f"The {thing} stays in the pool, and is no longer in the state. {failure}")
                del self._deferred[thing]
