"""Runs the commands of the scenarios with `Client`, each in a thread. It leaves closing the client to the exit."""

import json
import sys
import threading
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import Any

import lutra
from protocol import describe, move, now, on_error, parse_pool, plus_one, send, show_batch, show_move

client: lutra.Client
views: dict[str, lutra.View[int]] = {}
locks: dict[str, tuple[lutra.Lock, ExitStack]] = {}
registrations: dict[str, lutra.Registration] = {}


def start(work: Callable[..., object], *arguments: object) -> None:
    threading.Thread(target=work, args=arguments, daemon=True).start()


def follow(event: str, items: Iterable[object]) -> None:
    try:
        for item in items:
            send(event=event, value=item)
    except lutra.LutraError as error:
        send(event="ended", value=describe(error))


def connect() -> None:
    global client
    client = lutra.Client(on_error=on_error)


def increment(key: str, callers: int) -> list[int]:
    with ThreadPoolExecutor(callers) as pool:
        return list(pool.map(lambda _: int(client.update(key, plus_one)), range(callers)))


def settings(prefix: str) -> None:
    views[prefix] = client.settings(prefix, parse_pool)
    start(follow, "pool", views[prefix])


def lock(name: str, ttl: int, wait: float | None = None) -> object:
    block = ExitStack()
    held = block.enter_context(client.lock(name, ttl=ttl, wait=wait))
    locks[name] = held, block
    start(report_loss, name, held)
    return [held.token, now()]


def report_loss(name: str, held: lutra.Lock) -> None:
    if held.lost.wait() and name in locks:
        send(event="lost", value=now())


def unlock(name: str) -> bool:
    try:
        locks.pop(name)[1].close()
        return True
    except lutra.LockLost:
        return False


commands: dict[str, Callable[..., object]] = {
    "connect": connect,
    "put": lambda key, data, ttl=None, revision=None: client.put(key, bytes.fromhex(data), ttl=ttl, if_revision=revision),
    "get": lambda key: (entry := client.get(key)) and entry.data.hex(),
    "text": lambda key: (entry := client.get(key)) and entry.value,
    "delete": lambda key: client.delete(key),
    "deletePrefix": lambda prefix: client.delete_prefix(prefix),
    "list": lambda prefix: [entry.key for entry in client.list(prefix, page_size=2)],
    "move": lambda *arguments: show_move(client.transaction(*move(*arguments))),
    "increment": increment,
    "watch": lambda prefix, after=None: start(follow, "batch", map(show_batch, client.watch(prefix, after=after))),
    "settings": settings,
    "instances": lambda prefix: start(follow, "instances", client.instances(prefix)),
    "view": lambda prefix: [views[prefix].current, views[prefix].error is not None],
    "register": lambda key, value, ttl: registrations.update({key: client.register(key, value, ttl=ttl)}),
    "unregister": lambda key: registrations[key].close(),
    "lock": lock,
    "held": lambda name: locks[name][0].held,
    "guardedPut": lambda name, key: client.transaction([locks[name][0].guard], [lutra.Put(key, "guarded")]).succeeded,
    "unlock": unlock,
}


def run(number: int, name: str, *arguments: Any) -> None:
    try:
        send(id=number, result=commands[name](*arguments))
    except Exception as error:
        send(id=number, error=describe(error))


for line in sys.stdin:
    start(run, *json.loads(line))
