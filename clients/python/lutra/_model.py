from base64 import b64decode, b64encode
from dataclasses import KW_ONLY, dataclass
from typing import Any, Literal

Json = dict[str, Any]


@dataclass(frozen=True, slots=True)
class Entry:
    """A key with its value."""

    key: str
    data: bytes
    revision: int
    """The revision that last wrote the key."""
    create_revision: int
    version: int

    @property
    def value(self) -> str:
        """The value as text. Raises UnicodeDecodeError if it is not UTF-8."""
        return self.data.decode()


@dataclass(frozen=True, slots=True)
class Change:
    key: str
    entry: Entry | None
    """None if the key was deleted."""


@dataclass(frozen=True, slots=True)
class Batch:
    """The changes of one revision, or with `reset` all present keys."""

    revision: int
    reset: bool
    """The watch begins, or had to begin again. Replace all that you know with these keys."""
    changes: list[Change]


@dataclass(frozen=True, slots=True)
class Compare:
    """A condition on one field of a key. A missing key has 0 for every number."""

    key: str
    relation: Literal["=", "!=", "<", ">"] = "="
    _: KW_ONLY
    value: str | bytes | None = None
    revision: int | None = None
    create_revision: int | None = None
    version: int | None = None


@dataclass(frozen=True, slots=True)
class Put:
    key: str
    value: str | bytes


@dataclass(frozen=True, slots=True)
class Get:
    key: str
    _: KW_ONLY
    prefix: bool = False


@dataclass(frozen=True, slots=True)
class Delete:
    key: str
    _: KW_ONLY
    prefix: bool = False


Operation = Put | Get | Delete


@dataclass(frozen=True, slots=True)
class OperationResult:
    entries: list[Entry]
    """What a `Get` has found."""
    deleted: int
    """How many keys a `Delete` has removed."""


@dataclass(frozen=True, slots=True)
class TransactionResult:
    succeeded: bool
    revision: int
    results: list[OperationResult]


def encode_value(value: str | bytes) -> Json:
    if isinstance(value, str):
        return {"value": value}
    if isinstance(value, bytes | bytearray | memoryview):
        return {"value_base64": b64encode(value).decode()}
    raise TypeError(f"A value must be str or bytes, not {type(value).__name__}.")


def encode_compare(compare: Compare) -> Json:
    numbers = {"revision": compare.revision, "create_revision": compare.create_revision, "version": compare.version}
    fields = {name: number for name, number in numbers.items() if number is not None}
    return {"key": compare.key, "is": compare.relation, **fields, **({} if compare.value is None else encode_value(compare.value))}


def encode_operation(operation: Operation) -> Json:
    match operation:
        case Put():
            return {"put": {"key": operation.key, **encode_value(operation.value)}}
        case Get():
            return {"get": {"prefix" if operation.prefix else "key": operation.key, "limit": 0}}
        case Delete(key="", prefix=True):
            raise ValueError("The prefix of a deletion must not be empty.")
        case Delete():
            return {"delete": {"prefix" if operation.prefix else "key": operation.key}}
    raise TypeError(f"An operation must be a Put, Get or Delete, not {type(operation).__name__}.")


def decode_entry(kv: Json) -> Entry:
    data = b64decode(kv["value_base64"]) if "value_base64" in kv else kv.get("value", "").encode()
    return Entry(_decode_key(kv), data, kv["revision"], kv["create_revision"], kv["version"])


def decode_change(event: Json) -> Change:
    return Change(_decode_key(event["kv"]), decode_entry(event["kv"]) if event["type"] == "put" else None)


def decode_transaction(reply: Json) -> TransactionResult:
    results = [
        OperationResult([decode_entry(kv) for kv in result.get("get", {}).get("keys", [])], result.get("delete", {}).get("deleted", 0))
        for result in reply["results"]
    ]
    return TransactionResult(reply["succeeded"], reply["revision"], results)


def _decode_key(kv: Json) -> str:
    return b64decode(kv["key_base64"]).decode(errors="replace") if "key_base64" in kv else str(kv["key"])
