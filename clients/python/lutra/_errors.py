import logging
from collections.abc import Callable

log = logging.getLogger("lutra")


class LutraError(Exception):
    """The base of all errors of this package."""

    code = "error"


class Refused(LutraError):
    """The request was refused, and nothing was changed. `code` is that of the REST API, such as `denied`."""

    def __init__(self, message: str, code: str = "refused", status: int = 0) -> None:
        super().__init__(message)
        self.code = code
        self.status = status


class Conflict(Refused):
    """The key did not have the revision that the write required."""


class Unavailable(LutraError):
    """No node could serve the request within the timeout, and nothing was changed."""

    code = "unavailable"


class UnknownOutcome(LutraError):
    """The write may have been applied, or may still be."""

    code = "outcome_unknown"


class LockBusy(LutraError):
    """Somebody else held the lock at the end of the wait."""

    code = "lock_busy"


class LockLost(LutraError):
    """The lock is no longer held, or is about to expire."""

    code = "lock_lost"


class Closed(LutraError):
    """The client was closed."""

    code = "closed"


class Reporter:
    """The present error of some work in the background. An error that lasts is reported once."""

    def __init__(self, on_error: Callable[[Exception], object] | None) -> None:
        self._on_error = on_error
        self.error: Exception | None = None

    def clear(self) -> None:
        self.error = None

    def report(self, error: Exception) -> None:
        previous, self.error = self.error, error
        if isinstance(previous, LutraError) and isinstance(error, LutraError) and previous.code == error.code:
            return
        if self._on_error is None:
            log.error("Lutra: %s", "; ".join([str(error), *getattr(error, "__notes__", [])]))
            return
        try:
            self._on_error(error)
        except Exception:
            log.exception("Lutra: on_error has failed")
