import asyncio
import json
from abc import ABC, abstractmethod
from collections.abc import AsyncGenerator, Awaitable, Callable
from contextlib import aclosing, suppress
from typing import Generic, Self, TypeVar
from urllib.parse import quote

from ._errors import Closed, LutraError, Refused
from ._model import Batch, Json
from ._transport import Transport
from ._watch import watch

T = TypeVar("T")

RETRY_SECONDS = 5


class AsyncView(ABC, Generic[T]):
    """A value that follows the keys under a prefix. `async for` yields it now, and the newest one after each change."""

    current: T
    """The last good value. Reading it makes no request."""

    def __init__(self, transport: Transport, prefix: str) -> None:
        if not prefix:
            raise ValueError("The prefix must not be empty.")
        self._transport = transport
        self._prefix = prefix if prefix.endswith("/") else f"{prefix}/"
        self._failure = transport.reporter()
        self._rejection = transport.reporter()
        # How many values there have been. Until the first, an error ends the view.
        self._count = 0

    @property
    def error(self) -> Exception | None:
        """Why `current` may be out of date: an outage, a refusal, or the parser's error."""
        return self._failure.error or self._rejection.error

    async def __aiter__(self) -> AsyncGenerator[T]:
        seen = 0
        while not self._task.done():
            if seen == self._count:
                await self._changed.wait()
            else:
                seen = self._count
                yield self.current

    async def aclose(self) -> None:
        self._task.cancel()
        await asyncio.wait([self._task])

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.aclose()

    async def _open(self) -> Self:
        self._start()
        try:
            await self._changed.wait()
        except BaseException:
            self._task.cancel()
            raise
        if self._count == 0:
            if self._task.cancelled():
                raise Closed("The client is closed.")
            self._task.result()
        return self

    def _start(self) -> None:
        self._changed = asyncio.Event()
        self._task = self._transport.spawn(self._follow())
        self._task.add_done_callback(lambda _: self._changed.set())

    async def _follow(self) -> None:
        while True:
            try:
                batches = watch(self._transport, self._prefix, exact=False, after=None, outages=self._failure, must_start=self._count == 0)
                async with aclosing(batches):
                    async for batch in batches:
                        await self._apply(batch)
            except LutraError as error:
                if self._count == 0 or isinstance(error, Closed):
                    raise
                error.add_note(f"{self._prefix} keeps its last value")
                self._failure.report(error)
                await asyncio.sleep(RETRY_SECONDS)

    @abstractmethod
    async def _apply(self, batch: Batch) -> None: ...

    def _publish(self, value: T) -> None:
        self.current = value
        self._count += 1
        changed, self._changed = self._changed, asyncio.Event()
        changed.set()


class Instances(AsyncView[dict[str, str]]):
    async def _apply(self, batch: Batch) -> None:
        instances = {} if batch.reset else dict(self.current)
        for change in batch.changes:
            name = change.key.removeprefix(self._prefix)
            if change.entry and name:
                instances[name] = change.entry.data.decode(errors="replace")
            else:
                instances.pop(name, None)
        if self._count == 0 or instances != self.current:
            self._publish(instances)


class Settings(AsyncView[T]):
    """The node maps the keys to a document, so that all languages get the same one. The watch only says when to read it."""

    def __init__(self, transport: Transport, prefix: str, parse: Callable[[Json], Awaitable[T]], typed: bool) -> None:
        super().__init__(transport, prefix)
        self._parse = parse
        self._path = f"/config/?prefix={quote(self._prefix, safe='')}&typed={typed}"
        # The newest document that was read, in JSON, and the store's revision then.
        self._newest = ""
        self._read_at = 0
        # The document of `current`, in JSON.
        self._accepted = ""

    async def _apply(self, batch: Batch) -> None:
        if batch.reset or batch.revision > self._read_at:
            await self._read_newest()
        if self._rejection.error and not batch.reset and batch.revision < self._read_at:
            # The read has skipped this version, which may be the last good one.
            try:
                document = await self._transport.read(f"{self._path}&revision={batch.revision}")
            except Refused:
                return
            with suppress(Exception):
                await self._offer(document)

    async def _read_newest(self) -> None:
        document, headers = await self._transport.read_with_headers(self._path)
        self._read_at = int(headers["Lutra-Revision"])
        if (text := json.dumps(document)) == self._newest:
            return
        try:
            await self._offer(document)
            self._rejection.clear()
        except Exception as error:
            if self._count == 0:
                raise
            error.add_note(f"the parser has rejected the settings under {self._prefix}, so the last good ones stay")
            self._rejection.report(error)
        self._newest = text

    async def _offer(self, document: Json) -> None:
        if (text := json.dumps(document)) != self._accepted:
            self._publish(await self._parse(document))
            self._accepted = text
