"""Texts that stay out of the state. The state has a digest instead, by which a plan finds a change."""

import hashlib
import os
from typing import Any

from tf.types import Unknown

from fields import TEXT, Field, is_known, saved_text

# The field `write_only` (11) of an attribute, with the value true. The library has an older version of the protocol.
WRITE_ONLY = bytes([11 << 3, 1])


def digest(text: str, salt: str | None = None) -> str:
    """The text can be a known file with a short password, so each guess must be slow."""
    salt = salt or os.urandom(16).hex()
    data = text.encode()
    return f"{len(data)}:{salt}:{hashlib.scrypt(data, salt=bytes.fromhex(salt), n=1 << 14, r=8, p=1, dklen=32).hex()}"


class Secret(Field):
    def __init__(self, name: str, key: str) -> None:
        super().__init__(name, TEXT, key, clean=saved_text, computed=False, sensitive=True)
        self.digest = Field(f"{name}_digest", optional=False, sensitive=True, default=None)

    def to_pb(self) -> Any:
        attribute = super().to_pb()
        attribute.MergeFromString(WRITE_ONLY)
        return attribute

    def upgraded(self, state: dict[str, Any]) -> dict[str, Any]:
        """A state of release 0.1.0 has only the text."""
        text = state[self.name]
        return state | {self.digest.name: state[self.digest.name] or (None if text is None else digest(text))}

    def restored(self, state: dict[str, Any], config: dict[str, Any]) -> dict[str, Any]:
        """Gives a state the text of the configuration, if that has its digest."""
        text = config[self.name]
        known = state[self.digest.name]
        # Release 0.1.0 has sent the text with its CRLF.
        forms = {text, self.clean(text)} if known and isinstance(text, str) else set()
        return state | {self.name: text if any(digest(form, known.split(":")[1]) == known for form in forms) else None}

    def planned(self, proposed: dict[str, Any], current: dict[str, Any] | None, config: dict[str, Any]) -> dict[str, Any]:
        """`current` is a restored state. An omitted text stays in the pool."""
        text = config[self.name]
        former = current or dict.fromkeys(proposed)
        return proposed | {self.name: text, self.digest.name: former[self.digest.name] if text == former[self.name] else Unknown}

    def applied(self, planned: dict[str, Any], config: dict[str, Any]) -> dict[str, Any]:
        text = config[self.name]
        known = planned[self.digest.name]
        return planned | {self.name: text, self.digest.name: known if is_known(known) else text if text is None else self._digest(text)}

    def _digest(self, text: str) -> str:
        return digest(self.clean(text))

    def described(self, state: dict[str, Any], size: int) -> dict[str, Any]:
        """The pool shows only the size of a text."""
        known = state[self.digest.name]
        if known and known.startswith(f"{size}:"):
            return {self.name: state[self.name], self.digest.name: known}
        return {self.name: None if size else "", self.digest.name: None}
