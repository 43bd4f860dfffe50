"""What the two Python drivers share. See ../driver.ts."""

import json
import sys
import threading
import time
from typing import Any

import lutra

_output = threading.Lock()


def send(**message: object) -> None:
    with _output:
        sys.stdout.write(json.dumps(message) + "\n")
        sys.stdout.flush()


def describe(error: Exception) -> object:
    return {"kind": type(error).__name__, "code": getattr(error, "code", None), "message": str(error)}


def on_error(error: Exception) -> None:
    send(event="error", value=describe(error))


def now() -> float:
    return time.time() * 1000


def show_batch(batch: lutra.Batch) -> object:
    return [batch.reset, {change.key: change.entry and change.entry.value for change in batch.changes}]


def show_move(result: lutra.TransactionResult) -> object:
    return [result.succeeded, result.results[0].deleted, [entry.value for entry in result.results[0].entries]]


def move(source: str, target: str, value: str) -> tuple[list[lutra.Compare], list[lutra.Operation], list[lutra.Operation]]:
    compare = [lutra.Compare(source, value=value), lutra.Compare(target, version=0)]
    return compare, [lutra.Delete(source), lutra.Put(target, value)], [lutra.Get(target)]


def parse_pool(document: dict[str, Any]) -> int:
    return int(document["Db"]["Pool"])


def plus_one(value: str | None) -> str:
    return str(int(value or 0) + 1)
