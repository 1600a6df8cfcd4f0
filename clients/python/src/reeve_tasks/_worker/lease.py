"""One registration of a worker."""

from __future__ import annotations

from .._running.link import Json


class Lease:
    def __init__(self, registered: Json, sent: float) -> None:
        self.worker_id: str = registered["workerId"]
        self.path = f"/workers/{self.worker_id}"
        self.seconds: float = registered["leaseMs"] / 1000
        self.renewals = 0
        self.renew(registered, sent)

    def renew(self, answer: Json, sent: float) -> None:
        """Takes over the lease of a response. It counts from when the request was sent."""
        self.text: str = answer["lease"]
        self.until: float = sent + answer["leaseMs"] / 1000
        self.inline_bytes_max: float = answer["inlineBytesMax"]
        """A larger value gets its own request."""
        self.output_id: str | None = answer.get("outputId")
        """Names the console that keeps the output of running tasks, if the latest one does."""
        self.console_id: str | None = answer.get("consoleId")
        """The console that holds the worker's session. Without one, any console may take it over."""
        self.renewals += 1
