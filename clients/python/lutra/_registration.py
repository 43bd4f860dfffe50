import asyncio
from typing import Self

from ._errors import Closed, LutraError, Refused
from ._model import encode_value
from ._transport import Transport, parameter

LEAVE_SECONDS = 3


class AsyncRegistration:
    """A key that exists until this is closed, or for its time to live after the program has died."""

    def __init__(self, transport: Transport, key: str, value: str, ttl: int, registry: set["AsyncRegistration"]) -> None:
        self._transport = transport
        self._key = key
        self._put = {"key": key, **encode_value(value)}
        self._ttl = ttl
        self._registry = registry
        self._failure = transport.reporter()
        # 0 while there is none.
        self._lease = 0

    @property
    def error(self) -> Exception | None:
        """Why the last renewal has failed."""
        return self._failure.error

    async def aclose(self) -> None:
        """Removes the key, unless a successor has taken it over. If that fails, the error is reported and the key expires."""
        if self not in self._registry:
            return
        self._registry.remove(self)
        self._task.cancel()
        await asyncio.wait([self._task])
        await self._revoke()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.aclose()

    async def _open(self) -> Self:
        try:
            await self._write(only_if_missing=False)
        except BaseException:
            await self._revoke()
            raise
        self._task = self._transport.spawn(self._keep())
        self._registry.add(self)
        return self

    async def _keep(self) -> None:
        while True:
            await asyncio.sleep(self._ttl / 5)
            try:
                await self._renew()
                self._failure.clear()
            except Closed:
                return
            except LutraError as error:
                error.add_note(f"the registration {self._key} was not renewed")
                self._failure.report(error)

    async def _renew(self) -> None:
        try:
            if self._lease:
                await self._transport.renew(self._lease, self._ttl)
        except Refused as refusal:
            if refusal.code != "lease_not_found":
                raise
            self._lease = 0
        # A key that a successor has taken over is left to it.
        if (await self._transport.read(f"/keys?count_only&{parameter('key', self._key)}"))["count"] == 0:
            await self._write(only_if_missing=True)

    async def _write(self, only_if_missing: bool) -> None:
        self._lease = self._lease or (await self._transport.write("POST", "/leases", {"ttl": self._ttl}))["lease"]
        compare = [{"key": self._key, "version": 0}] if only_if_missing else []
        await self._transport.write("POST", "/txn", {"compare": compare, "then": [{"put": {**self._put, "lease": self._lease}}]})

    async def _revoke(self) -> None:
        try:
            if self._lease:
                await self._transport.revoke(self._lease, LEAVE_SECONDS)
        except LutraError as error:
            error.add_note(f"the registration {self._key} stays until it expires")
            self._failure.report(error)
