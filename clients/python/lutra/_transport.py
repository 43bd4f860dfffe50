import asyncio
import ctypes
import json
import os
import random
import subprocess
from base64 import urlsafe_b64encode
from collections.abc import AsyncGenerator, Coroutine, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from time import monotonic
from typing import Any, TypeVar
from weakref import WeakSet

import aiohttp
from yarl import URL

from ._config import Config
from ._errors import Closed, Conflict, LutraError, Refused, Reporter, Unavailable, UnknownOutcome
from ._model import Json

T = TypeVar("T")

ATTEMPT_SECONDS = 2.0
CONCURRENT_CALLS = 64
LOGINS_PER_CALL = 2
TOKEN_COMMAND_SECONDS = 60

# Whether the attempt of this task has had a connection. aiohttp's errors do not tell, because it repeats some requests by itself.
_connected = ContextVar("connected", default=False)


class NodeFailure(Exception):
    """One node could not serve a request, and another may."""

    def __init__(self, message: str, *, may_have_applied: bool = False, is_untrusted: bool = False) -> None:
        super().__init__(message)
        self.may_have_applied = may_have_applied
        self.is_untrusted = is_untrusted


class _Connector(aiohttp.TCPConnector):
    async def connect(self, *args: Any, **kwargs: Any) -> aiohttp.connector.Connection:
        connection = await super().connect(*args, **kwargs)
        _connected.set(True)
        return connection


class _Pool:
    """All that belongs to one event loop in one process."""

    def __init__(self, config: Config) -> None:
        self.pid = os.getpid()
        self.loop = asyncio.get_running_loop()
        self.session = aiohttp.ClientSession(
            connector=_Connector(limit=0, ssl=config.tls) if config.tls else _Connector(limit=0),
            timeout=aiohttp.ClientTimeout(),
            cookie_jar=aiohttp.DummyCookieJar(),
        )
        self.slots = asyncio.Semaphore(CONCURRENT_CALLS)
        self.tasks: set[asyncio.Task[Any]] = set()
        self.login: asyncio.Task[str] | None = None
        _pools.add(self)


_pools: WeakSet[_Pool] = WeakSet()


def _keep_inherited_pools() -> None:
    # Finalizing a pool, even at exit, would shut down connections that the parent still uses. A reference without an owner prevents it.
    for pool in _pools:
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(pool))


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_keep_inherited_pools)


class Transport:
    """Sends requests, logs in, and fails over."""

    def __init__(self, config: Config) -> None:
        self.config = config
        self.is_closed = False
        self._node = 0
        self._pool: _Pool | None = None
        # None: a login is due. Empty: requests need no token.
        self._token: str | None = None
        self._has_credentials = bool(config.user or config.token_file or config.token_command)

    def reporter(self) -> Reporter:
        return Reporter(self.config.on_error)

    def spawn(self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        """Starts a task that ends with the client."""
        try:
            pool = self._current_pool()
        except Closed:
            work.close()
            raise
        task = pool.loop.create_task(work)
        pool.tasks.add(task)
        task.add_done_callback(pool.tasks.discard)
        # Whoever needs the error awaits the task, but may have been cancelled.
        task.add_done_callback(lambda done: done.cancelled() or done.exception())
        return task

    async def close(self) -> None:
        self.is_closed = True
        if (pool := self._pool) and pool.loop is asyncio.get_running_loop():
            for task in pool.tasks:
                task.cancel()
            await asyncio.gather(*pool.tasks, return_exceptions=True)
            await pool.session.close()

    async def read(self, path: str, body: Json | None = None) -> Json:
        return (await self.read_with_headers(path, body))[0]

    async def read_with_headers(self, path: str, body: Json | None = None) -> tuple[Json, Mapping[str, str]]:
        deadline = monotonic() + self.config.timeout
        async with self._current_pool().slots:
            return await self._call("GET" if body is None else "POST", path, body, {}, deadline)

    async def write(self, method: str, path: str, body: Json | None = None, headers: Mapping[str, str] | None = None) -> Json:
        """Applies the request at most once."""
        deadline = monotonic() + self.config.timeout
        async with self._current_pool().slots:
            return (await self._call(method, path, body, {"Idempotency-Key": os.urandom(16).hex(), **(headers or {})}, deadline))[0]

    async def renew(self, lease: int, ttl: float) -> None:
        """Does not queue behind other calls, and leaves a silent node in time to try the others."""
        await self._call("POST", f"/leases/{lease}/keepalive", None, {}, monotonic() + ttl, min(ATTEMPT_SECONDS, ttl / 5))

    async def revoke(self, lease: int, timeout: float) -> None:
        try:
            await self._call("DELETE", f"/leases/{lease}", None, {}, monotonic() + min(timeout, self.config.timeout))
        except Refused as refusal:
            if refusal.code != "lease_not_found":
                raise

    async def stream(self, path: str, silence: float) -> AsyncGenerator[Json]:
        """Yields the Server-Sent Events of the current node. It ends only with NodeFailure or a LutraError."""
        node = self._node
        try:
            async with asyncio.timeout(silence):
                response = await self._send(node, "GET", path, None, {}, self._token)
            with _aborting(response):
                if response.status != 200:
                    async with asyncio.timeout(silence):
                        raise _error_of(response.status, await response.read())
                partial: list[bytes] = []
                is_error = False
                while True:
                    async with asyncio.timeout(silence):
                        chunk = await response.content.readany()
                    if not chunk:
                        raise NodeFailure("the stream has ended")
                    *ends, rest = chunk.split(b"\n")
                    for end in ends:
                        line, partial = b"".join([*partial, end]), []
                        is_error |= line == b"event: error"
                        if line.startswith(b"data:"):
                            message = json.loads(line[5:])
                            if is_error:
                                raise _error_of(message["status"], line[5:])
                            yield message
                    partial.append(rest)
        except (NodeFailure, aiohttp.ClientError, OSError, json.JSONDecodeError) as failure:
            self._leave(node)
            raise NodeFailure(f"{self.config.endpoints[node]}: {_describe(failure)}") from failure

    async def _call(
        self, method: str, path: str, body: Json | None, headers: Mapping[str, str], deadline: float,
        attempt_seconds: float = ATTEMPT_SECONDS, *, is_login: bool = False,
    ) -> tuple[Json, Mapping[str, str]]:
        data = None if body is None else json.dumps(body, ensure_ascii=False).encode()
        nodes = self.config.endpoints
        failures: dict[str, NodeFailure] = {}
        attempts = logins = 0
        may_have_applied = False
        try:
            while monotonic() < deadline:
                token = None if is_login or not self._has_credentials else await self._log_in(deadline)
                node, rounds = self._node, attempts // len(nodes)
                try:
                    # Every round allows twice the time, so that a slow cluster is not taken for a frozen one.
                    seconds = min(deadline - monotonic(), attempt_seconds * 2 ** min(rounds, 16))
                    return await self._attempt(node, method, path, data, headers, token, seconds)
                except Refused as refusal:
                    if refusal.status != 401 or token is None:
                        raise
                    if self._token == token:
                        self._token = None
                    if (logins := logins + 1) > LOGINS_PER_CALL:
                        raise
                except NodeFailure as failure:
                    failures[nodes[node]] = failure
                    may_have_applied |= failure.may_have_applied
                    self._leave(node)
                    if all(url in failures and failures[url].is_untrusted for url in nodes):
                        raise Refused(f"No node has a trusted certificate. {_summary(failures)}", "untrusted_certificate") from failure
                    if (attempts := attempts + 1) % len(nodes) == 0:
                        await asyncio.sleep(min(backoff(rounds), deadline - monotonic()))
            raise Unavailable(f"No node has served the request in time. {_summary(failures)}".strip())
        except LutraError as error:
            # Even a refusal says nothing about an earlier attempt.
            if may_have_applied and "Idempotency-Key" in headers and not isinstance(error, Conflict):
                raise UnknownOutcome(f"The write may or may not have been applied. {error}") from error
            raise

    async def _attempt(
        self, node: int, method: str, path: str, data: bytes | None, headers: Mapping[str, str], token: str | None, seconds: float
    ) -> tuple[Json, Mapping[str, str]]:
        _connected.set(False)
        try:
            async with asyncio.timeout(seconds), await self._send(node, method, path, data, headers, token) as response:
                content = await response.read()
            if "Lutra-Degraded" in response.headers:
                self._leave(node)
            if response.status >= 300:
                raise _error_of(response.status, content)
            return json.loads(content.decode()), response.headers
        except (aiohttp.ClientError, OSError, json.JSONDecodeError, UnicodeDecodeError) as error:
            is_untrusted = isinstance(error, aiohttp.ClientConnectorCertificateError)
            raise NodeFailure(_describe(error), may_have_applied=_connected.get(), is_untrusted=is_untrusted) from error

    async def _send(
        self, node: int, method: str, path: str, data: bytes | None, headers: Mapping[str, str], token: str | None
    ) -> aiohttp.ClientResponse:
        headers = {"Lutra-Require-Leader": "true", "Content-Type": "application/json", **headers}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        url = URL(self.config.endpoints[node] + path, encoded=True)
        return await self._current_pool().session.request(method, url, data=data, headers=headers, allow_redirects=False)

    async def _log_in(self, deadline: float) -> str:
        if self._token is not None:
            return self._token
        pool = self._current_pool()
        if pool.login is None or pool.login.done():
            pool.login = self.spawn(self._fetch_token(deadline))
        login = pool.login
        # The margin lets the login end first, because its error names the nodes.
        await asyncio.wait([login], timeout=deadline - monotonic() + 0.1)
        if not login.done():
            raise Unavailable("The login has not finished in time.")
        if login.cancelled():
            raise Closed("The client is closed.")
        if isinstance(login.exception(), Unavailable) and monotonic() < deadline:
            return await self._log_in(deadline)  # It was begun by a call with an earlier deadline.
        return login.result()

    async def _fetch_token(self, deadline: float) -> str:
        if self.config.user:
            name, _, password = self.config.user.partition(":")
            try:
                reply, _headers = await self._call("POST", "/auth/login", {"name": name, "password": password}, {}, deadline, is_login=True)
                self._token = str(reply["token"])
            except Refused as refusal:
                if refusal.code != "auth_not_enabled":
                    raise
                self._token = ""
        else:
            self._token = await asyncio.to_thread(_read_token, self.config)
        return self._token

    def _leave(self, node: int) -> None:
        if self._node == node:
            self._node = (node + 1) % len(self.config.endpoints)

    def _current_pool(self) -> _Pool:
        if self.is_closed:
            raise Closed("The client is closed.")
        if self._pool is None or self._pool.loop is not asyncio.get_running_loop():
            if self._pool and self._pool.pid == os.getpid() and self._pool.loop.is_running():
                raise RuntimeError("This AsyncClient is in use on another event loop. Create one for each loop, or use Client.")
            self._pool = _Pool(self.config)
        return self._pool


def parameter(name: str, text: str) -> str:
    """A query parameter that no library or proxy will normalize."""
    return f"{name}_base64={urlsafe_b64encode(text.encode()).decode().rstrip('=')}"


def backoff(failures: int) -> float:
    return random.uniform(0.5, 1) * min(0.5, 0.05 * (1 << min(failures, 4)))


@contextmanager
def _aborting(response: aiohttp.ClientResponse) -> Iterator[None]:
    """An orderly end of TLS would wait for the node, and outlast the client."""
    try:
        yield
    finally:
        if response.connection and response.connection.transport:
            response.connection.transport.abort()
        response.close()


def _read_token(config: Config) -> str:
    try:
        if config.token_command:
            token = subprocess.run(
                config.token_command, shell=True, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                timeout=TOKEN_COMMAND_SECONDS, env={**os.environ, "LUTRA_TOKEN_COMMAND": ""},
            ).stdout.strip()
        else:
            token = Path(config.token_file or "").read_text().strip()
    except subprocess.SubprocessError:
        raise Refused("The token command has failed.", "no_token") from None  # The command may contain a secret.
    except (OSError, UnicodeDecodeError) as error:
        raise Refused(f"Cannot read the token: {error}", "no_token") from error
    if not (token and token.isascii() and token.isprintable()):
        raise Refused("The token must be one line of ASCII text.", "no_token")
    return token


def _error_of(status: int, content: bytes) -> Exception:
    try:
        problem = json.loads(content)
        code, message = problem["code"], problem.get("detail") or problem["title"]
    except (ValueError, TypeError, KeyError):
        code, message = "http_error", f"HTTP status {status}"  # The response is from a proxy, or another kind of server.
    if status in (500, 502, 503, 504):
        return NodeFailure(message, may_have_applied=status != 503 or code == "http_error")
    return (Conflict if code == "compare_failed" else Refused)(message, code, status)


def _describe(error: Exception) -> str:
    return "no response" if isinstance(error, TimeoutError) else str(error) or type(error).__name__


def _summary(failures: dict[str, NodeFailure]) -> str:
    return "; ".join(f"{url}: {failure}" for url, failure in failures.items())
