"""Where requests go, and with which credentials."""

from __future__ import annotations

import os
import re
import ssl
import urllib.parse
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from .._errors import invalid_argument, quote

API_PATH = "/api/v1"
_OWN_HEADERS = ("accept", "authorization", "content-length", "content-type", "host", "transfer-encoding")


@dataclass(frozen=True)
class Console:
    url: str
    host: str
    port: int
    authority: str
    base_path: str
    is_secure: bool


@dataclass(frozen=True)
class Target:
    consoles: tuple[Console, ...]
    headers: str = field(repr=False)
    """The header lines of every request, including the API key."""
    tls: ssl.SSLContext | None


def parse_target(
    console: str | Sequence[str] | None = None,
    *,
    api_key: str | None = None,
    tls: ssl.SSLContext | str | os.PathLike[str] | None = None,
    headers: Mapping[str, str] | None = None,
) -> Target:
    """`console` defaults to REEVE_CONSOLE, and `tls`, a context or a file of CA certificates, to REEVE_TLS_CA."""
    given = os.environ.get("REEVE_CONSOLE", "") if console is None else console
    texts = [_unquote(one) for text in ([given] if isinstance(given, str) else given) for one in text.split(",")]
    consoles = tuple(_parse_console(text) for text in texts if text)
    if not consoles:
        advice = 'Set REEVE_CONSOLE to "https://HOST:7338/#key=API_KEY", or pass that address.'
        raise invalid_argument("The address of the console is missing.", advice)
    keys = [match[1] for text in texts if (match := re.search("[#&]key=([^&]+)", text))]
    key = _unquote(api_key or (keys[0] if keys else ""))
    if not re.fullmatch("[!-~]+", key):
        advice = 'Create one with "reeve token create", and pass it as `api_key`, or end the address in #key=API_KEY.'
        raise invalid_argument("The API key is missing or malformed.", advice)
    for name in headers or {}:
        if name.lower() in _OWN_HEADERS:
            raise invalid_argument(f"The client sets the header {quote(name)} itself.", "Remove it from `headers`.")
    lines = format_headers({"Authorization": f"Bearer {key}", **(headers or {})})
    return Target(consoles, lines, _load_tls(tls) if any(one.is_secure for one in consoles) else None)


def format_headers(headers: Mapping[str, str]) -> str:
    for name, value in headers.items():
        if not re.fullmatch(r"[\w!#$%&'*+.^`|~-]+", name, re.ASCII) or not re.fullmatch("[\t -~]*", value):
            raise invalid_argument(f"The header {quote(name)} has an invalid name or value.", "Use printable ASCII.")
    return "".join(f"{name}: {value}\r\n" for name, value in headers.items())


def _unquote(text: str) -> str:
    """Removes what a value from an environment file may have around it."""
    return text.strip("\ufeff \t\r\n\"'")


def _parse_console(text: str) -> Console:
    try:
        url = urllib.parse.urlsplit(text)
        if url.scheme in ("http", "https") and url.hostname and "@" not in url.netloc and not url.query:
            is_secure = url.scheme == "https"
            prefix = urllib.parse.quote(url.path.rstrip("/").removesuffix(API_PATH), safe="/%")
            authority = url.netloc.encode("idna").decode()
            port = url.port or (443 if is_secure else 80)
            return Console(
                f"{url.scheme}://{authority}{prefix}", url.hostname, port, authority, prefix + API_PATH, is_secure
            )
    except ValueError:
        pass
    # The text may contain a key, so the message does not quote it.
    advice = "Use an http or https URL without a user or a query, such as https://reeve.example.com."
    raise invalid_argument("Invalid address of the console.", advice)


def _load_tls(tls: ssl.SSLContext | str | os.PathLike[str] | None) -> ssl.SSLContext:
    if isinstance(tls, ssl.SSLContext):
        return tls
    context = ssl.create_default_context()
    path = _unquote(os.environ.get("REEVE_TLS_CA", "")) if tls is None else os.fspath(tls)
    if path:
        try:
            context.load_verify_locations(path)
        except OSError as error:
            message = f"Cannot load the CA certificates in {quote(path)}: {error}."
            raise invalid_argument(message, "Use a PEM file.") from error
    return context
