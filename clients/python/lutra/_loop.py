import asyncio
import os
import selectors
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator
from concurrent.futures import Future, ThreadPoolExecutor
from queue import SimpleQueue
from typing import Any, TypeVar

from ._errors import Closed

T = TypeVar("T")


class _DaemonExecutor(ThreadPoolExecutor):
    """The standard executor refuses work, such as resolving a name, once the main thread has ended. Other threads may run on."""

    def submit(self, function: Callable[..., T], /, *args: Any, **kwargs: Any) -> Future[T]:
        future: Future[T] = Future()

        def run() -> None:
            if future.set_running_or_notify_cancel():
                try:
                    future.set_result(function(*args, **kwargs))
                except BaseException as error:
                    future.set_exception(error)

        threading.Thread(target=run, name="lutra-worker", daemon=True).start()
        return future


class LoopThread:
    """An event loop in a thread of its own, which runs coroutines for other threads."""

    def __init__(self) -> None:
        # A forked child would share an epoll instance, and could take its parent's sockets out of it.
        self._loop = asyncio.SelectorEventLoop(getattr(selectors, "PollSelector", selectors.SelectSelector)())
        self._loop.set_default_executor(_DaemonExecutor())
        # Guards `_is_stopping`, after which nothing more is handed to the loop.
        self._gate = threading.RLock()
        self._is_stopping = False
        self._pid = os.getpid()
        self._thread = threading.Thread(target=self._serve, name="lutra", daemon=True)
        self._thread.start()

    def run(self, work: Callable[[], Awaitable[T]]) -> T:
        if threading.current_thread() is self._thread:
            raise RuntimeError("on_error must not call the client.")
        if self._pid != os.getpid():
            raise RuntimeError("An iterator cannot go on after a fork. Begin a new one.")
        finished: SimpleQueue[asyncio.Future[T]] = SimpleQueue()
        tasks: list[asyncio.Future[T]] = []

        def start() -> None:
            tasks.append(asyncio.ensure_future(work()))
            tasks[0].add_done_callback(finished.put)

        if not self.post(start):
            raise Closed("The client is closed.")
        try:
            task = finished.get()
        except BaseException:  # such as KeyboardInterrupt
            self.post(lambda: tasks[0].cancel())
            raise
        if task.cancelled():
            raise Closed("The client is closed.")
        return task.result()

    def iterate(self, items: AsyncGenerator[T]) -> Generator[T]:
        # A generator that is dropped is closed by the loop's own hook.
        while True:
            try:
                yield self.run(items.__anext__)
            except StopAsyncIteration:
                return

    def post(self, action: Callable[[], object]) -> bool:
        with self._gate:
            if not self._is_stopping:
                self._loop.call_soon_threadsafe(action)
            return not self._is_stopping

    def stop(self) -> None:
        with self._gate:
            self._is_stopping = True
            self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()

    def _serve(self) -> None:
        self._loop.run_forever()
        self._loop.run_until_complete(self._finish())
        self._loop.close()

    async def _finish(self) -> None:
        # The client is closed, so every call ends by itself, and a write can say that its outcome is unknown.
        if tasks := asyncio.all_tasks() - {asyncio.current_task()}:
            for late in (await asyncio.wait(tasks, timeout=1))[1]:
                late.cancel()
            await asyncio.wait(tasks)
        await self._loop.shutdown_asyncgens()
