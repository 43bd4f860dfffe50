import asyncio
import inspect
from collections.abc import AsyncGenerator, Awaitable, Callable, Sequence
from contextlib import aclosing, asynccontextmanager, suppress
from typing import Self, TypeVar, Unpack
from urllib.parse import urlencode

from ._config import Config, Options
from ._errors import Closed, Conflict, Refused
from ._locks import AsyncLock, Locks
from ._model import (
    Batch, Compare, Entry, Get, Json, Operation, TransactionResult,
    decode_entry, decode_transaction, encode_compare, encode_operation, encode_value,
)
from ._registration import AsyncRegistration
from ._transport import Transport, backoff, parameter
from ._views import AsyncView, Instances, Settings
from ._watch import watch

T = TypeVar("T")
V = TypeVar("V", bound=str | bytes)


class AsyncClient:
    """A client for asyncio. It connects when it is first used, and serves one event loop."""

    def __init__(self, endpoints: str | Sequence[str] | None = None, **options: Unpack[Options]) -> None:
        self._transport = Transport(Config(endpoints, options))
        self._registrations: set[AsyncRegistration] = set()
        self._locks = Locks(self._transport)

    async def get(self, key: str) -> Entry | None:
        """Returns None if the key does not exist."""
        try:
            return decode_entry(await self._transport.read(f"/key?{parameter('key', key)}"))
        except Refused as refusal:
            if refusal.code != "key_not_found":
                raise
            return None

    async def put(self, key: str, value: str | bytes, *, ttl: int | None = None, if_revision: int | None = None) -> int:
        """Returns the new revision. Raises Conflict if the key does not have `if_revision`, where 0 stands for a missing key."""
        return await self._put(key, value, "" if ttl is None else f"&ttl={check_ttl(ttl, 1)}", if_revision)

    async def delete(self, key: str, *, if_revision: int | None = None) -> bool:
        """Returns whether the key existed."""
        return bool((await self._transport.write("DELETE", f"/key?{parameter('key', key)}", None, _condition(if_revision)))["deleted"])

    async def delete_prefix(self, prefix: str) -> int:
        """Returns the number of deleted keys."""
        return int((await self._transport.write("DELETE", f"/keys?{parameter('prefix', prefix)}"))["deleted"])

    async def list(self, prefix: str, *, page_size: int = 500) -> AsyncGenerator[Entry]:
        """Yields the keys with a prefix in order, all as of one revision."""
        async for page in self._pages(prefix, page_size):
            for entry in page:
                yield entry

    async def transaction(
        self, compare: Sequence[Compare] = (), then: Sequence[Operation] = (), otherwise: Sequence[Operation] = ()
    ) -> TransactionResult:
        """Atomically runs `then` if every compare holds, and else `otherwise`."""
        body = {
            "compare": [encode_compare(each) for each in compare],
            "then": [encode_operation(each) for each in then],
            "else": [encode_operation(each) for each in otherwise],
        }
        only_reads = all(isinstance(each, Get) for each in (*then, *otherwise))
        return decode_transaction(await (self._transport.read("/txn", body) if only_reads else self._transport.write("POST", "/txn", body)))

    async def update(self, key: str, change: Callable[[str | None], V | Awaitable[V]]) -> V:
        """Replaces the value by `change(value)` and returns that. After a conflict, `change` is called again. A time to live stays."""
        conflicts = 0
        while True:
            entry = await self.get(key)
            result = change(entry.value if entry else None)
            value = await result if inspect.isawaitable(result) else result
            if await self._replace(key, entry, value, conflicts):
                return value
            conflicts += 1

    async def watch(self, prefix: str, *, after: int | None = None, exact: bool = False) -> AsyncGenerator[Batch]:
        """Yields the present keys as a reset, or begins `after` a revision, and then every change once. `exact` watches one key."""
        if self._transport.is_closed:
            raise Closed("The client is closed.")
        batches = watch(self._transport, prefix, exact=exact, after=after, outages=self._transport.reporter(), must_start=True)
        with suppress(Closed):
            async with aclosing(batches):
                async for batch in batches:
                    yield batch

    async def settings(self, prefix: str, parse: Callable[[Json], T | Awaitable[T]], *, typed: bool = False) -> AsyncView[T]:
        """Follows a prefix as a document, and keeps the last version for which `parse` did not raise. The first must be good."""

        async def parse_here(document: Json) -> T:
            result = parse(document)
            return await result if inspect.isawaitable(result) else result

        return await Settings(self._transport, prefix, parse_here, typed)._open()

    async def instances(self, prefix: str) -> AsyncView[dict[str, str]]:
        """Follows the registrations under a prefix, as a dictionary from the rest of each key to its value."""
        return await Instances(self._transport, prefix)._open()

    async def register(self, key: str, value: str, *, ttl: int = 10) -> AsyncRegistration:
        """Writes the key, and keeps it there until the registration or the client is closed."""
        return await AsyncRegistration(self._transport, key, value, check_ttl(ttl, 2), self._registrations)._open()

    @asynccontextmanager
    async def lock(self, name: str, *, ttl: int = 30, wait: float | None = None, value: str | None = None) -> AsyncGenerator[AsyncLock]:
        """Holds a lock during `async with`. Raises LockBusy after `wait` seconds. A loss cancels the block, and raises LockLost."""
        claim = await self._locks.acquire(name, check_ttl(ttl, 2), wait, value)
        lock = AsyncLock(claim)
        scope = asyncio.timeout(None)
        try:
            async with scope:
                claim.on_lost = lambda: scope.reschedule(0)
                yield lock
            lock.check()
        except TimeoutError:
            if scope.expired() and claim.loss:
                raise claim.loss from claim.loss.__cause__
            raise
        finally:
            claim.on_lost = None
            if claim.is_to_release:
                await claim.release()

    async def aclose(self) -> None:
        """Removes the registrations, and ends all else. A lock that is still held signals its loss, and expires."""
        try:
            await asyncio.gather(self._locks.leave_queues(), *[registration.aclose() for registration in self._registrations])
        finally:
            await self._transport.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.aclose()

    async def _put(self, key: str, value: str | bytes, query: str, if_revision: int | None) -> int:
        reply = await self._transport.write("PUT", f"/key?{parameter('key', key)}{query}", encode_value(value), _condition(if_revision))
        return int(reply["revision"])

    async def _replace(self, key: str, entry: Entry | None, value: str | bytes, conflicts: int) -> bool:
        """Returns False, after a pause, if the key has changed since it was read."""
        try:
            await self._put(key, value, "&ignore_lease" if entry else "", entry.revision if entry else 0)
            return True
        except Conflict:
            await asyncio.sleep(backoff(conflicts) / 5)
            return False

    async def _pages(self, prefix: str, size: int) -> AsyncGenerator[Sequence[Entry]]:
        path = f"/keys?{parameter('prefix', prefix)}&limit={size:d}"
        page = await self._transport.read(path)
        revision = page["revision"]
        while True:
            yield [decode_entry(kv) for kv in page["keys"]]
            if not page["more"]:
                return
            after = {"after_base64": page["next_base64"]} if "next_base64" in page else {"after": page["next"]}
            page = await self._transport.read(f"{path}&revision={revision}&{urlencode(after)}")


def check_ttl(ttl: int, least: int) -> int:
    if not isinstance(ttl, int) or ttl < least:
        raise ValueError(f"ttl must be a whole number of seconds, and at least {least}.")
    return ttl


def _condition(revision: int | None) -> dict[str, str]:
    if revision is None:
        return {}
    return {"If-Match": f'"{revision:d}"'} if revision else {"If-None-Match": "*"}
