"""load.py CLIENT get|put CALLERS [ETCD-PORT]: prints the calls per second, after a warm-up."""

import asyncio
import importlib
import sys
from concurrent.futures import ThreadPoolExecutor
from time import monotonic

kind, operation, callers = sys.argv[1], sys.argv[2], int(sys.argv[3])
arguments = ["key"] if operation == "get" else ["key", "x" * 256]
WARM_UP, SECONDS = 0.5, 1.5


def in_threads(client: object) -> int:
    call, begin = getattr(client, operation), monotonic() + WARM_UP

    def caller(_: int) -> int:
        count = 0
        while monotonic() < begin + SECONDS:
            call(*arguments)
            count += monotonic() > begin
        return count

    with ThreadPoolExecutor(callers) as pool:
        return sum(pool.map(caller, range(callers)))


async def in_tasks() -> int:
    async with importlib.import_module("lutra").AsyncClient() as client:
        call, begin = getattr(client, operation), monotonic() + WARM_UP

        async def caller() -> int:
            count = 0
            while monotonic() < begin + SECONDS:
                await call(*arguments)
                count += monotonic() > begin
            return count

        return sum(await asyncio.gather(*[caller() for _ in range(callers)]))


if kind == "asyncio":
    calls = asyncio.run(in_tasks())
elif kind == "threads":
    calls = in_threads(importlib.import_module("lutra").Client())
else:
    calls = in_threads(importlib.import_module("etcd3").client("127.0.0.1", int(sys.argv[4])))
print(round(calls / SECONDS))
