import asyncio
from collections.abc import AsyncGenerator
from contextlib import aclosing

from ._errors import Refused, Reporter, Unavailable
from ._model import Batch, decode_change
from ._transport import NodeFailure, Transport, backoff, parameter

# A node reports progress every second, so one that is silent for this long is taken for frozen.
SILENCE_SECONDS = 3


async def watch(
    transport: Transport, key: str, *, exact: bool, after: int | None, outages: Reporter, must_start: bool = False
) -> AsyncGenerator[Batch]:
    """Yields every change once. It outlasts outages, except with `must_start` one at its start, and ends with a refusal."""
    keys = parameter("key" if exact else "prefix", key)
    probe = "/keys?count_only&" + parameter("key", key or "\0")
    failures = 0
    while True:
        try:
            # The read finds a node with a majority, and renews the login.
            revision = (await transport.read(probe))["revision"]
            must_start = False
            if after is not None and revision < after:
                after = None  # The cluster was restored from a backup.
            start = "initial" if after is None else f"revision={after + 1}"
            silence = SILENCE_SECONDS * min(1 + failures, 10)
            async with aclosing(transport.stream(f"/watch?{keys}&{start}&progress_seconds=1", silence)) as messages:
                async for message in messages:
                    failures = 0
                    outages.clear()
                    after = max(after or 0, message["revision"])
                    if (reset := message.get("initial", False)) or message["events"]:
                        yield Batch(message["revision"], reset, [decode_change(event) for event in message["events"]])
        except Unavailable as outage:
            if must_start:
                raise
            outages.report(outage)
            continue
        except NodeFailure as failure:
            if failures >= len(transport.config.endpoints):
                outages.report(Unavailable(f"The watch of {key!r} keeps failing. {failure}"))
        except Refused as refusal:
            if refusal.code == "compacted":
                after = None
            elif refusal.status != 401 or refusal.code == "login_failed" or failures > 0:
                raise
        await asyncio.sleep(backoff(failures))
        failures += 1


async def until_deleted(transport: Transport, key: str, after: int, outages: Reporter) -> None:
    """Returns when the key, which existed at that revision, has been deleted."""
    async with aclosing(watch(transport, key, exact=True, after=after, outages=outages)) as batches:
        async for batch in batches:
            if not batch.changes or any(change.entry is None or change.entry.create_revision > after for change in batch.changes):
                return
