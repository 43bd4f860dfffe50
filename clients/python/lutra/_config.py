import ipaddress
import os
import re
import ssl
from collections.abc import Callable, Sequence
from typing import TypedDict
from urllib.parse import urlsplit

_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}


class Options(TypedDict, total=False):
    """The keyword arguments of a client. One that is left out comes from the command line's variable, such as LUTRA_CACERT."""

    cacert: str | os.PathLike[str]
    cert: str | os.PathLike[str]
    key: str | os.PathLike[str]
    user: str
    """NAME:PASSWORD."""
    token_file: str | os.PathLike[str]
    token_command: str
    timeout: float
    """The seconds that a call may take with all its attempts. The default is 10."""
    on_error: Callable[[Exception], object]
    """Gets the errors of work in the background, instead of the logger `lutra`. It must not block."""


class Config:
    """The options and variables of a client, validated."""

    def __init__(self, endpoints: str | Sequence[str] | None, options: Options) -> None:
        if unknown := options.keys() - Options.__optional_keys__:
            raise TypeError(f"Unknown option: {', '.join(sorted(unknown))}")
        self.on_error = options.get("on_error")
        self.timeout = options["timeout"] if "timeout" in options else _duration(_variable("TIMEOUT") or "10")
        if not 0.001 <= self.timeout <= 86400:
            raise ValueError("The timeout must be from 1 ms to 24 hours.")

        self.cacert = options.get("cacert") or _variable("CACERT")
        self.cert = options.get("cert") or _variable("CERT")
        self.key = options.get("key") or _variable("KEY")
        if bool(self.cert) != bool(self.key):
            raise ValueError("cert (LUTRA_CERT) and key (LUTRA_KEY) must be given together.")

        # One option overrides all three variables.
        self.user, self.token_file, self.token_command = options.get("user"), options.get("token_file"), options.get("token_command")
        if not (self.user or self.token_file or self.token_command):
            self.user, self.token_file, self.token_command = _variable("USER"), _variable("TOKEN_FILE"), _variable("TOKEN_COMMAND")
        if sum(map(bool, (self.user, self.token_file, self.token_command))) > 1:
            raise ValueError("Specify either user (LUTRA_USER), token_file (LUTRA_TOKEN_FILE) or token_command (LUTRA_TOKEN_COMMAND).")
        if self.user and ":" not in self.user:
            raise ValueError("user (LUTRA_USER) must be NAME:PASSWORD.")

        if endpoints is None:
            endpoints = _variable("ENDPOINTS") or "localhost:2379"
        addresses = endpoints.split(",") if isinstance(endpoints, str) else endpoints
        scheme = "https" if self.cacert or self.cert else "http"
        self.endpoints = [_endpoint(address.strip(), scheme) for address in addresses if address.strip()]
        if not self.endpoints:
            raise ValueError("The list of endpoints is empty.")
        self.tls = self._load_tls() if any(url.startswith("https:") for url in self.endpoints) else None

    def _load_tls(self) -> ssl.SSLContext:
        try:
            context = ssl.create_default_context(cafile=self.cacert)
            if self.cert:
                context.load_cert_chain(self.cert, self.key)
            return context
        except OSError as error:
            error.add_note(f"Reading {', '.join(str(path) for path in (self.cacert, self.cert, self.key) if path)}")
            raise


def _variable(name: str) -> str | None:
    return os.environ.get(f"LUTRA_{name}", "").rstrip("\r\n") or None


def _duration(text: str) -> float:
    if re.fullmatch(r"\d+(\.\d+)?", text):
        return float(text)
    if not re.fullmatch(r"(\d+(\.\d+)?(ms|s|m|h))+", text):
        raise ValueError(f"LUTRA_TIMEOUT is {text!r}, but must be a duration such as 30s or 10m.")
    return sum(float(number) * _SECONDS[unit] for number, unit in re.findall(r"([\d.]+)(ms|s|m|h)", text))


def _endpoint(address: str, scheme: str) -> str:
    try:
        url = urlsplit(address if "://" in address else f"{scheme}://{_with_host_and_port(address)}")
        if url.scheme in ("http", "https") and url.hostname and url.port != 0 and not (url.query or url.fragment or "@" in url.netloc):
            return url.geturl().rstrip("/")
    except ValueError:
        pass
    # The address is not quoted, because it may contain a password.
    raise ValueError("An endpoint must be host:port, or a URL with http or https and without a user.")


def _with_host_and_port(address: str) -> str:
    if address.count(":") > 1 and not address.startswith("["):
        return f"[{ipaddress.IPv6Address(address)}]:2379"
    if address.startswith(":"):
        return f"localhost{address}"
    return address if "/" in address or ":" in address.rpartition("]")[2] else f"{address}:2379"
