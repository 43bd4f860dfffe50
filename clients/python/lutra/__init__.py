"""The client of Lutra. Use `Client` in threads and forked workers, and `AsyncClient` under asyncio."""

from ._async_client import AsyncClient
from ._client import Client, Registration, View
from ._config import Options
from ._errors import Closed, Conflict, LockBusy, LockLost, LutraError, Refused, Unavailable, UnknownOutcome
from ._locks import AsyncLock, Lock
from ._model import Batch, Change, Compare, Delete, Entry, Get, Operation, OperationResult, Put, TransactionResult
from ._registration import AsyncRegistration
from ._views import AsyncView

__all__ = [
    "AsyncClient", "AsyncLock", "AsyncRegistration", "AsyncView", "Batch", "Change", "Client", "Closed", "Compare", "Conflict", "Delete",
    "Entry", "Get", "Lock", "LockBusy", "LockLost", "LutraError", "Operation", "OperationResult", "Options", "Put", "Refused",
    "Registration", "TransactionResult", "Unavailable", "UnknownOutcome", "View",
]
