"""Runs the commands of the scenarios with `AsyncClient`, each in a task."""

import asyncio
import json
import sys
from collections.abc import AsyncIterable, Coroutine
from typing import Any

import lutra
from protocol import describe, move, now, on_error, parse_pool, plus_one, send, show_batch, show_move

tasks: set[asyncio.Task[Any]] = set()


def start(work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
    tasks.add(task := asyncio.create_task(work))
    return task


async def follow(event: str, items: AsyncIterable[object]) -> None:
    try:
        async for item in items:
            send(event=event, value=item)
    except lutra.LutraError as error:
        send(event="ended", value=describe(error))


class Commands:
    def __init__(self) -> None:
        self.views: dict[str, lutra.AsyncView[int]] = {}
        self.locks: dict[str, tuple[lutra.AsyncLock, asyncio.Event, asyncio.Task[bool]]] = {}
        self.registrations: dict[str, lutra.AsyncRegistration] = {}

    async def connect(self) -> None:
        self.client = lutra.AsyncClient(on_error=on_error)

    async def put(self, key: str, data: str, ttl: int | None = None, revision: int | None = None) -> object:
        return await self.client.put(key, bytes.fromhex(data), ttl=ttl, if_revision=revision)

    async def get(self, key: str) -> object:
        return (entry := await self.client.get(key)) and entry.data.hex()

    async def text(self, key: str) -> object:
        return (entry := await self.client.get(key)) and entry.value

    async def delete(self, key: str) -> object:
        return await self.client.delete(key)

    async def deletePrefix(self, prefix: str) -> object:
        return await self.client.delete_prefix(prefix)

    async def list(self, prefix: str) -> object:
        return [entry.key async for entry in self.client.list(prefix, page_size=2)]

    async def move(self, source: str, target: str, value: str) -> object:
        return show_move(await self.client.transaction(*move(source, target, value)))

    async def increment(self, key: str, callers: int) -> object:
        return [int(value) for value in await asyncio.gather(*[self.client.update(key, plus_one) for _ in range(callers)])]

    async def watch(self, prefix: str, after: int | None = None) -> None:
        start(follow("batch", (show_batch(batch) async for batch in self.client.watch(prefix, after=after))))

    async def settings(self, prefix: str) -> None:
        self.views[prefix] = await self.client.settings(prefix, parse_pool)
        start(follow("pool", self.views[prefix]))

    async def instances(self, prefix: str) -> None:
        start(follow("instances", await self.client.instances(prefix)))

    async def view(self, prefix: str) -> object:
        return [self.views[prefix].current, self.views[prefix].error is not None]

    async def register(self, key: str, value: str, ttl: int) -> None:
        self.registrations[key] = await self.client.register(key, value, ttl=ttl)

    async def unregister(self, key: str) -> None:
        await self.registrations[key].aclose()

    async def lock(self, name: str, ttl: int, wait: float | None = None) -> object:
        taken: asyncio.Future[lutra.AsyncLock] = asyncio.Future()
        done = asyncio.Event()

        async def hold() -> bool:
            try:
                async with self.client.lock(name, ttl=ttl, wait=wait) as held:
                    taken.set_result(held)
                    try:
                        return await done.wait()
                    except asyncio.CancelledError:
                        send(event="lost", value=now())
                        raise
            except lutra.LockLost:
                return False
            except lutra.LutraError as error:
                taken.set_exception(error)
                return False

        holder = start(hold())
        self.locks[name] = await taken, done, holder
        return [taken.result().token, now()]

    async def held(self, name: str) -> object:
        return self.locks[name][0].held

    async def guardedPut(self, name: str, key: str) -> object:
        return (await self.client.transaction([self.locks[name][0].guard], [lutra.Put(key, "guarded")])).succeeded

    async def unlock(self, name: str) -> object:
        _, done, holder = self.locks.pop(name)
        done.set()
        return await holder


async def main() -> None:
    commands = Commands()

    async def run(number: int, name: str, *arguments: object) -> None:
        try:
            send(id=number, result=await getattr(commands, name)(*arguments))
        except Exception as error:
            send(id=number, error=describe(error))

    while line := await asyncio.to_thread(sys.stdin.readline):
        start(run(*json.loads(line)))
    await commands.client.aclose()


asyncio.run(main())
