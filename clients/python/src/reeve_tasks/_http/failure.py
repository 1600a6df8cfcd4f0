"""Decides what a failed request means."""

from __future__ import annotations

import email.utils
import json
import ssl
import time
from collections.abc import Mapping
from typing import Any, Literal, cast

from .._errors import ReeveError

# The codes of the HTTP API that the SDK lacks. They become the `reason` of `refused`.
_HTTP_CODES = (
    *("no_key", "not_allowed", "other_origin", "host_refused", "not_found", "method_not_allowed"),
    *("unsupported_media_type", "too_many_requests", "internal_error"),
)
# The console has lost its coordinator or is stopping.
_INTERRUPTED_CODES = ("unreachable", "closed", "aborted", "deadline_exceeded")


class Failure(Exception):
    """One try has failed. It never reaches the application, which gets `error`."""

    def __init__(
        self,
        error: ReeveError,
        kind: Literal["final", "transient", "foreign", "untrusted"],
        *,
        may_have_run: bool = False,
        http_status: int = 0,
        problem: Mapping[str, Any] | None = None,
    ) -> None:
        super().__init__(error.message)
        self.error = error
        self.kind = kind
        """`foreign`: the response is not Reeve's. `untrusted`: the certificate of this console is invalid."""
        self.may_have_run = may_have_run
        self.http_status = http_status
        """0 without a response."""
        self.problem = problem or {}


def to_network_failure(cause: OSError, url: str, *, is_sent: bool = True) -> Failure:
    error = ReeveError("unreachable", f"Cannot reach {url}: {str(cause) or type(cause).__name__}.")
    error.__cause__ = cause
    if isinstance(cause, ssl.SSLCertVerificationError):
        error.advice = _advise_on_certificate(cause.verify_code)
        return Failure(error, "untrusted")
    return Failure(error, "transient", may_have_run=is_sent)


def _advise_on_certificate(code: int) -> str:
    """The codes are X509_V_ERR_* of OpenSSL's x509_vfy.h."""
    if code in (9, 10):
        return "Renew the console's certificate, or correct the clock of this machine."
    if code in (62, 64):
        return "Use a host name or address that the console's certificate lists."
    if 78 <= code <= 94:
        return (
            "Python 3.13 and newer require certificates that follow RFC 5280. Reissue the CA and its certificates; "
            'for those of "reeve init", start with "reeve rotate authority".'
        )
    return "Set REEVE_TLS_CA, or pass as `tls`, the PEM file of the CA that has issued the console's certificate."


def to_response_failure(status: int, headers: Mapping[str, str], body: bytes, url: str) -> Failure:
    """Describes a response that is an error, or is not of the expected type."""
    if status == 413:
        advice = "A value can have 32 MiB. A proxy in front of the console may have a lower limit."
        error = ReeveError(
            "invalid_argument", f"The request is too large for {url}.", reason="too_large", advice=advice
        )
        return Failure(error, "final", http_status=status)
    retry_after = parse_retry_after(headers.get("retry-after", ""))
    problem = read_object(body) or {}
    code = problem.get("code")
    if isinstance(code, str) and ("problem+json" in headers.get("content-type", "") or code == "invalid_argument"):
        return _from_problem(status, problem, retry_after)
    is_transient = status >= 500 or status in (408, 425, 429)
    error = ReeveError(
        "refused",
        f"{url} has responded with status {status}, and not as Reeve does.",
        reason=f"http_{status}",
        retry_after=retry_after,
        advice=None if is_transient else "Check the address, and the proxy in front of it. Redirects are not followed.",
    )
    kind = "transient" if is_transient else "final" if status in (401, 403) else "foreign"
    return Failure(error, kind, may_have_run=status >= 500, http_status=status)


def read_object(text: bytes) -> dict[str, Any] | None:
    try:
        value = json.loads(text)
    except ValueError:
        return None
    return cast("dict[str, Any]", value) if isinstance(value, dict) else None


def _from_problem(status: int, problem: dict[str, Any], retry_after: float | None) -> Failure:
    code = problem["code"]
    error = ReeveError(
        "refused" if code in _HTTP_CODES else code,
        problem.get("detail") or problem.get("message") or code,
        reason=code if code in _HTTP_CODES else problem.get("reason"),
        advice=problem.get("advice"),
        task_id=problem.get("taskId"),
        index=problem.get("index"),
        encryption_key_id=problem.get("encryptionKeyId"),
        in_place=problem.get("inPlace"),
        retry_after=retry_after,
    )
    is_interrupted = code in _INTERRUPTED_CODES
    kind = "transient" if is_interrupted or code == "too_many_requests" else "final"
    return Failure(
        error, kind, may_have_run=is_interrupted or code == "internal_error", http_status=status, problem=problem
    )


def parse_retry_after(text: str) -> float | None:
    """Returns seconds."""
    if text.isdecimal():
        return float(text)
    date = email.utils.parsedate_tz(text)
    return None if date is None else max(0.0, email.utils.mktime_tz(date) - time.time())
