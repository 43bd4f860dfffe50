"""Exits while it holds a lock, many times, because asyncio cancels the remaining tasks in no fixed order."""

import asyncio
import sys
from contextlib import suppress

import lutra


async def hold(name: str) -> None:
    async with lutra.AsyncClient() as client, client.lock(name, ttl=300):
        asyncio.get_running_loop().call_soon(sys.exit)
        await asyncio.Event().wait()


for number in range(12):
    with suppress(SystemExit):
        asyncio.run(hold(f"{sys.argv[1]}{number}"))
