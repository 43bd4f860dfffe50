import asyncio
import math
import os
import socket
import threading
from collections.abc import Callable
from time import monotonic
from urllib.parse import quote

from ._errors import Closed, LockBusy, LockLost, LutraError, Refused, Reporter, Unavailable, UnknownOutcome
from ._model import Compare, encode_value
from ._transport import Transport
from ._watch import until_deleted

# The parts of the time to live after which a lock is renewed, and given up. The rest is the holder's time to stop.
RENEW_AFTER = 0.1
LOST_AFTER = 0.75
RELEASE_SECONDS = 5


class Claim:
    """A key in the queue of a lock, with a lease that renews itself. The oldest such key holds the lock."""

    def __init__(self, transport: Transport, name: str, lease: int, ttl: int, asked_at: float) -> None:
        self.key = f"{name}/{lease:x}"
        self.token = 0
        self.on_lost: Callable[[], object] | None = None
        self._transport = transport
        self._name = name
        self._lease = lease
        self._ttl = ttl
        self._pid = os.getpid()
        # When the last successful renewal was sent, which is before the leader began to count.
        self._renewed_at = asked_at
        # Once set, it stays.
        self._loss: LockLost | None = None
        self._tasks = [transport.spawn(self._renew())]

    @property
    def loss(self) -> LockLost | None:
        """It consults the clock, so it is right even if the process was paused or the loop is blocked."""
        if self._loss is None and self.is_inherited:
            self._loss = LockLost(f"The lock {self._name} belongs to the parent process.")
        if self._loss is None and self._seconds_left() <= 0:
            self._loss = LockLost(f"The lock {self._name} was not renewed in time.")
        return self._loss

    @property
    def is_inherited(self) -> bool:
        return self._pid != os.getpid()

    @property
    def is_to_release(self) -> bool:
        """A lock whose renewals have failed is left to expire, so that its holder learns of the loss at once and has time to stop."""
        return not self.is_inherited and self._seconds_left() > 0

    async def hold(self, value: str, deadline: float, outages: Reporter) -> None:
        """Joins the queue, and waits until this claim is the first."""
        put = {"put": {"key": self.key, "lease": self._lease, **encode_value(value)}}
        self.token = (await self._transport.write("POST", "/txn", {"then": [put]}))["revision"]
        while True:
            # Only the node tells the entries from other keys under the name.
            lock = await self._transport.read(f"/locks/{quote(self._name, safe='')}")
            queue = [entry["key"] for entry in [lock["holder"], *lock["waiters"]] if entry]
            if self.loss or self.key not in queue:
                raise self.loss or LockLost(f"The key {self.key} was deleted.")
            outages.clear()
            if queue[0] == self.key:
                self._tasks.append(self._transport.spawn(self._watch()))
                return
            if monotonic() >= deadline:
                raise LockBusy(f"The lock {self._name} is held by {lock['holder'].get('value')!r}.")
            gone = self._transport.spawn(until_deleted(self._transport, queue[queue.index(self.key) - 1], self.token, outages))
            try:
                timeout = None if deadline == math.inf else deadline - monotonic()
                await asyncio.wait([gone, *self._tasks], timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
                if gone.done() and not gone.cancelled():
                    gone.result()
            finally:
                gone.cancel()

    async def release(self) -> None:
        self._lose("was released")
        try:
            await self._transport.revoke(self._lease, RELEASE_SECONDS)
        except Closed:
            pass
        except LutraError as error:
            error.add_note(f"the key {self.key} stays until it expires")
            self._transport.reporter().report(error)

    def _seconds_left(self) -> float:
        return self._renewed_at + self._ttl * LOST_AFTER - monotonic()

    def _lose(self, reason: str, cause: Exception | None = None) -> None:
        if self.loss is None:
            self._loss = LockLost(f"The lock {self._name} {reason}. {cause or ''}".strip())
            self._loss.__cause__ = cause
        for task in self._tasks:
            task.cancel()
        on_lost, self.on_lost = self.on_lost, None
        if on_lost:
            on_lost()

    async def _renew(self) -> None:
        try:
            while True:
                await asyncio.sleep(self._renewed_at + self._ttl * RENEW_AFTER - monotonic())
                sent_at = monotonic()
                async with asyncio.timeout(self._seconds_left()):
                    await self._transport.renew(self._lease, self._ttl)
                if self.loss:
                    return
                self._renewed_at = sent_at
        except TimeoutError:
            self._lose("was not renewed in time")
        except LutraError as error:
            self._lose("could not be renewed", error)
        finally:
            self._lose("is no longer renewed, because the client is closed")

    async def _watch(self) -> None:
        try:
            await until_deleted(self._transport, self.key, self.token, self._transport.reporter())
            self._lose("was taken away")
        except LutraError as error:
            self._lose("can no longer be watched", error)


class Locks:
    """Takes the locks of one client, and knows its claims that still wait."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._waiting: set[Claim] = set()
        self._is_closed = False

    async def acquire(self, name: str, ttl: int, wait: float | None, value: str | None) -> Claim:
        """Waits for the lock, also through outages. A claim that is lost meanwhile joins the queue again."""
        if not name:
            raise ValueError("The name of a lock must not be empty.")
        deadline = math.inf if wait is None else monotonic() + wait
        outages = self._transport.reporter()
        while True:
            try:
                return await self._claim(name, ttl, f"{socket.gethostname()}:{os.getpid()}" if value is None else value, deadline, outages)
            except (Unavailable, UnknownOutcome, LockLost, Refused) as error:
                self._require_open()
                if isinstance(error, Refused) and error.code != "lease_not_found":
                    raise
                outage = Unavailable(f"Cannot take the lock {name}. {error}")
                if monotonic() >= deadline:
                    raise outage from error
                outages.report(outage)

    async def leave_queues(self) -> None:
        """A claim that stayed behind would block its lock until it expired."""
        self._is_closed = True
        await asyncio.gather(*[claim.release() for claim in self._waiting if not claim.is_inherited])

    async def _claim(self, name: str, ttl: int, value: str, deadline: float, outages: Reporter) -> Claim:
        asked_at = monotonic()
        lease = (await self._transport.write("POST", "/leases", {"ttl": ttl}))["lease"]
        self._require_open()
        claim = Claim(self._transport, name, lease, ttl, asked_at)
        self._waiting.add(claim)
        try:
            await claim.hold(value, deadline, outages)
            self._require_open()
            return claim
        except BaseException:
            await claim.release()
            raise
        finally:
            self._waiting.discard(claim)

    def _require_open(self) -> None:
        if self._is_closed:
            raise Closed("The client is closed.")


class _Held:
    def __init__(self, claim: Claim) -> None:
        self._claim = claim
        self.token = claim.token
        """The fencing token, which grows with every holder."""
        self.guard = Compare(claim.key, create_revision=claim.token)
        """Makes a transaction succeed only while the lock is held."""

    @property
    def held(self) -> bool:
        return self._claim.loss is None

    def check(self) -> None:
        """Raises LockLost unless the lock is held."""
        if loss := self._claim.loss:
            raise loss


class AsyncLock(_Held):
    """A lock that is held. Its loss cancels the block of `async with`, which then raises LockLost."""


class Lock(_Held):
    """A lock that is held. A thread cannot be interrupted, so call `check` before each step, or wait for `lost`."""

    def __init__(self, claim: Claim) -> None:
        super().__init__(claim)
        self._lost = threading.Event()
        claim.on_lost = self._lost.set

    @property
    def lost(self) -> threading.Event:
        """Is set a quarter of the time to live before the lock can expire, or when it is taken away or released."""
        if not self.held:
            self._lost.set()
        return self._lost
