import asyncio
import atexit
import os
import threading
from collections.abc import Awaitable, Callable, Generator, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from typing import Any, Generic, Self, TypeVar, Unpack

from ._async_client import AsyncClient, check_ttl
from ._config import Options
from ._errors import Closed
from ._locks import Lock
from ._loop import LoopThread
from ._model import Batch, Compare, Entry, Json, Operation, TransactionResult
from ._registration import AsyncRegistration
from ._views import AsyncView, Settings

T = TypeVar("T")
V = TypeVar("V", bound=str | bytes)

# The clients that have been used and not closed.
_open: set["Client"] = set()


class Client:
    """A client for any number of threads. After a fork, its views go on in the child; locks and registrations stay with the parent."""

    def __init__(self, endpoints: str | Sequence[str] | None = None, **options: Unpack[Options]) -> None:
        self._client = AsyncClient(endpoints, **options)
        self._views: set[AsyncView[Any]] = set()
        # Guards the start of the thread, and `_is_closed`. It is reentrant, because a signal's handler may close the client.
        self._gate = threading.RLock()
        self._thread: LoopThread | None = None
        self._is_closed = False

    def get(self, key: str) -> Entry | None:
        """Returns None if the key does not exist."""
        return self._run(lambda: self._client.get(key))

    def put(self, key: str, value: str | bytes, *, ttl: int | None = None, if_revision: int | None = None) -> int:
        """Returns the new revision. Raises Conflict if the key does not have `if_revision`, where 0 stands for a missing key."""
        return self._run(lambda: self._client.put(key, value, ttl=ttl, if_revision=if_revision))

    def delete(self, key: str, *, if_revision: int | None = None) -> bool:
        """Returns whether the key existed."""
        return self._run(lambda: self._client.delete(key, if_revision=if_revision))

    def delete_prefix(self, prefix: str) -> int:
        """Returns the number of deleted keys."""
        return self._run(lambda: self._client.delete_prefix(prefix))

    def list(self, prefix: str, *, page_size: int = 500) -> Generator[Entry]:
        """Yields the keys with a prefix in order, all as of one revision."""
        for page in self._loop().iterate(self._client._pages(prefix, page_size)):
            yield from page

    def transaction(
        self, compare: Sequence[Compare] = (), then: Sequence[Operation] = (), otherwise: Sequence[Operation] = ()
    ) -> TransactionResult:
        """Atomically runs `then` if every compare holds, and else `otherwise`."""
        return self._run(lambda: self._client.transaction(compare, then, otherwise))

    def update(self, key: str, change: Callable[[str | None], V]) -> V:
        """Replaces the value by `change(value)` and returns that. After a conflict, `change` is called again. A time to live stays."""
        conflicts = 0
        while True:
            entry = self.get(key)
            value = change(entry.value if entry else None)
            if self._run(partial(self._client._replace, key, entry, value, conflicts)):
                return value
            conflicts += 1

    def watch(self, prefix: str, *, after: int | None = None, exact: bool = False) -> Generator[Batch]:
        """Yields the present keys as a reset, or begins `after` a revision, and then every change once. `exact` watches one key."""
        loop = self._loop()
        with suppress(Closed):
            yield from loop.iterate(self._client.watch(prefix, after=after, exact=exact))

    def settings(self, prefix: str, parse: Callable[[Json], T], *, typed: bool = False) -> "View[T]":
        """Follows a prefix as a document, and keeps the last version for which `parse` did not raise. The first must be good."""
        # In the loop's thread, a slow parser would delay the renewal of locks.
        settings = Settings(self._client._transport, prefix, lambda document: asyncio.to_thread(_parse, parse, document), typed)
        return View(self, self._run(settings._open))

    def instances(self, prefix: str) -> "View[dict[str, str]]":
        """Follows the registrations under a prefix, as a dictionary from the rest of each key to its value."""
        return View(self, self._run(lambda: self._client.instances(prefix)))

    def register(self, key: str, value: str, *, ttl: int = 10) -> "Registration":
        """Writes the key, and keeps it there until the registration or the client is closed, or the program exits."""
        return Registration(self, self._run(lambda: self._client.register(key, value, ttl=ttl)))

    @contextmanager
    def lock(self, name: str, *, ttl: int = 30, wait: float | None = None, value: str | None = None) -> Generator[Lock]:
        """Holds a lock during `with`. Raises LockBusy after `wait` seconds, and at the end of the block LockLost if it was lost."""
        claim = self._run(lambda: self._client._locks.acquire(name, check_ttl(ttl, 2), wait, value))
        try:
            lock = Lock(claim)
            yield lock
            lock.check()
        finally:
            if claim.is_to_release:
                with suppress(Closed):
                    self._run(claim.release)

    def close(self) -> None:
        """Removes the registrations, and ends all else. A lock that is still held signals its loss, and expires."""
        with self._gate:
            self._is_closed = True
            thread, self._thread = self._thread, None
        _open.discard(self)
        if thread:
            thread.run(self._client.aclose)
            thread.stop()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _run(self, work: Callable[[], Awaitable[T]]) -> T:
        return self._loop().run(work)

    def _loop(self) -> LoopThread:
        with self._gate:
            if self._is_closed:
                raise Closed("The client is closed.")
            if self._thread is None:
                self._thread = LoopThread()
                _open.add(self)
            return self._thread

    def _continue_in_child(self) -> None:
        self._gate = threading.RLock()
        self._thread = None
        self._client._registrations.clear()
        for view in self._views:
            self._loop().post(view._start)


class View(Generic[T]):
    """A value that follows the keys under a prefix. `for` yields it now, and the newest one after each change."""

    def __init__(self, client: Client, view: AsyncView[T]) -> None:
        self._client = client
        self._view = view
        client._views.add(view)

    @property
    def current(self) -> T:
        """The last good value. Reading it makes no request."""
        return self._view.current

    @property
    def error(self) -> Exception | None:
        """Why `current` may be out of date: an outage, a refusal, or the parser's error."""
        return self._view.error

    def __iter__(self) -> Generator[T]:
        with suppress(Closed):
            yield from self._client._loop().iterate(self._view.__aiter__())

    def close(self) -> None:
        self._client._views.discard(self._view)
        with suppress(Closed):
            self._client._run(self._view.aclose)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class Registration:
    """A key that exists until this is closed, or for its time to live after the program has died."""

    def __init__(self, client: Client, registration: AsyncRegistration) -> None:
        self._client = client
        self._registration = registration

    @property
    def error(self) -> Exception | None:
        """Why the last renewal has failed."""
        return self._registration.error

    def close(self) -> None:
        """Removes the key, unless a successor has taken it over. If that fails, the error is reported and the key expires."""
        with suppress(Closed):
            self._client._run(self._registration.aclose)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


def _parse(parse: Callable[[Json], T], document: Json) -> T:
    try:
        return parse(document)
    except SystemExit as request:  # It would end the client's thread, and leave the program running.
        raise ValueError(f"The parser has tried to exit: {request}") from request


def _after_fork() -> None:
    for client in [*_open]:
        client._continue_in_child()


@atexit.register
def _close_all() -> None:
    for client in [*_open]:
        client.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
