"""Registers a worker and keeps its lease. It runs no handler code, so a handler that blocks cannot stop it."""

from __future__ import annotations

import contextlib
import functools
import math
import random
import time
from collections import deque
from concurrent.futures import Future

from .._encryption.keyring import Keyring
from .._errors import ReeveError
from .._json import dumps
from .._running.link import Executor, Json
from .._running.outcome import to_stopped
from .._running.task_log import log
from .._running.threads import Threads
from .attempt import STOP_SECONDS, Attempt
from .attempts import Attempts, Poll
from .bundle import Bundle
from .consoles import Consoles, RequestError
from .lease import Lease
from .part import Part, to_members
from .shutdown import Shutdown
from .transfers import Transfers, has_downloads

PROTOCOL = 2
"""The number that the worker shares with its consoles."""
REGISTER_SECONDS, LEAVE_SECONDS = 10.0, 3.0
POLLS_MAX = 4
"""In flight, including those that a newer one has superseded."""
LINGER_SECONDS, LINGER_SECONDS_EACH, LINGER_SECONDS_MAX = 0.002, 0.0001, 0.01
HAND_BACK_SECONDS = STOP_SECONDS + 0.5

_random = random.SystemRandom()


class Poller:
    def __init__(
        self, *, consoles: Consoles, executor: Executor, registration: Json, shutdown: Shutdown, keyring: Keyring
    ) -> None:
        self._consoles, self._executor, self._registration, self._shutdown = consoles, executor, registration, shutdown
        self._news, self._keyring = shutdown.news, keyring
        self._threads = Threads("reeve-request")
        self._transfers = Transfers(consoles, self._news.announce)
        self._attempts = Attempts(slots=registration["slots"], blocked_max=executor.blocked_max, upload=self._upload)
        self._lease: Lease
        self._in_flight: list[Future[Json]] = []
        self._downloaded = deque[tuple[Attempt, Json]]()
        self._bundles: list[Bundle] = []
        """Those that wait for downloads or keys."""
        self._leave_at = math.inf
        self._is_finishing_once = False
        self._blocked_since: dict[Attempt, float] = {}

    def run(self) -> None:
        """Returns when the worker has drained. Raises `ReeveError` if a console refuses the worker."""
        while (lease := self._register()) is not None:
            self._lease, self._in_flight = lease, []
            log.info("worker %s is registered", lease.worker_id)
            try:
                is_drained = self._poll_until_over()
            finally:  # Without waiting for the polls in flight.
                self._executor.end_lease()
                for attempt in self._attempts.list_all():
                    attempt.abandon()
                    attempt.failure = None
            if is_drained:
                self._leave()
                return
            log.warning("worker %s has lost its lease; its tasks are stopped, and will be reassigned", lease.worker_id)

    def _register(self) -> Lease | None:
        body, pause, untrusted = dumps({"protocol": PROTOCOL, **self._registration}), 0.1, 0
        while not self._shutdown.draining.is_set():
            sent = time.monotonic()
            try:
                return Lease(self._consoles.send("POST", "/workers", body, REGISTER_SECONDS), sent)
            except RequestError as error:
                untrusted = untrusted + 1 if error.is_untrusted else 0
                if error.is_permanent or untrusted == self._consoles.count:
                    raise _explain_refusal(error) from None
                log.warning("cannot register, retrying in %.1f s: %s", pause, error)
            self._shutdown.draining.wait(pause)
            pause = min(5.0, pause * 1.5)
        return None

    def _poll_until_over(self) -> bool:
        """Returns whether the worker has drained. Otherwise its lease has expired."""
        lease, failures = self._lease, 0
        while time.monotonic() < lease.until:
            self._news.clear()
            while self._downloaded:
                self._start(*self._downloaded.popleft())
            self._start_bundles()
            if self._is_drained():
                return True
            sent = time.monotonic()
            left = max(0.1, lease.until - sent)
            # After a failure, send a poll without values to renew the lease. Choose at random, or behind a round-robin
            # load balancer the polls with values could always reach the same dead console.
            is_bare = failures > 0 and (left < lease.seconds / 2 or _random.random() < 0.5)
            poll = self._attempts.build_poll(is_bare=is_bare, inline_bytes_max=lease.inline_bytes_max)
            self._in_flight = [call for call in self._in_flight if not call.done()]
            # The lease has to survive a failover to the next console.
            poll.wait_ms = min(poll.wait_ms, round(left * 1000 / 3))
            if len(self._in_flight) >= POLLS_MAX - 1 or failures > 0:
                poll.wait_ms = 0
            call = self._send(self._format(poll), left / 2)
            if not self._await(call, poll):
                continue
            try:
                answer = call.result()
            except RequestError as error:
                if error.code == "worker_gone":
                    return False
                failures += 1
                self._on_failure(poll, error, failures)
            else:
                failures = 0
                lease.renew(answer, sent)
                # A process that was paused may read an answer whose lease has already expired.
                if time.monotonic() >= lease.until:
                    break
                self._attempts.acknowledge(poll, answer.get("unstored", []))
                self._attempts.acknowledge_output(poll, lease.output_id)
                self._executor.hold_until(lease.until)
                self._linger(self._apply(poll, answer))
        return False

    def _format(self, poll: Poll) -> bytes:
        fields: Json = {"lease": self._lease.text, "downloads": True}
        if self._shutdown.draining.is_set():
            poll.wait_ms = min(1000, poll.wait_ms)
            fields.update(phase="draining", free=0)
        else:
            fields["free"] = self._executor.offer(poll.free, poll.unstarted)
        members = to_members({**fields, "waitMs": poll.wait_ms})
        return b'{%b,"running":[%b],"finished":[%b]}' % (members, b",".join(poll.running), b",".join(poll.finished))

    def _send(self, body: bytes, seconds: float) -> Future[Json]:
        call, path = Future[Json](), f"{self._lease.path}/turn"
        console_id = self._lease.console_id

        def is_latest() -> bool:
            return call in self._in_flight[-1:]

        def send() -> None:
            try:
                call.set_result(self._consoles.poll(path, body, seconds, console_id, is_latest))
            except Exception as error:
                call.set_exception(error)
            self._news.interrupt()

        self._in_flight.append(call)
        self._threads.start(send)
        return call

    def _await(self, call: Future[Json], poll: Poll) -> bool:
        """Returns whether the poll has ended. A long poll is superseded when there is news to report."""
        is_long = poll.wait_ms > 0

        def find_end() -> float:
            if self._leave_at < math.inf:
                return min(self._lease.until, self._leave_at)
            shutdown = self._shutdown
            return min(self._lease.until, shutdown.once_deadline if self._is_finishing_once else shutdown.deadline)

        self._news.wait(lambda: call.done() or (is_long and self._news.is_pending), find_end, on_news=is_long)
        return call.done()

    def _on_failure(self, poll: Poll, error: RequestError, failures: int) -> None:
        if error.code is not None and error.is_permanent and not ((poll.carried or poll.output) and error.is_refusal):
            raise error.error from None
        if error.code == "other_console" or error.is_console_down:
            self._lease.console_id = None
        # One failure is routine, as when a console hands the worker over to another.
        if failures == 2 or failures % 25 == 0:
            log.warning("poll failed %d times, retrying: %s", failures, error)
        self._attempts.isolate(poll, error, self._lease.renewals)
        time.sleep(0.01 if error.is_refusal else 0.2)

    def _apply(self, poll: Poll, answer: Json) -> list[Attempt]:
        """Returns the attempts whose handlers have something new to do."""
        answers = {(one["taskId"], one["fence"]): one for one in answer.get("exchanges", ())}
        for attempt, report in poll.calls.items():
            attempt.answer_calls(report, answers.get((attempt.id, attempt.fence)))
        for stop in answer["stop"]:
            if (attempt := self._attempts.find(stop["taskId"])) is None:
                continue
            if stop["why"] == "taken":
                attempt.abandon()
            else:
                attempt.stop(stop["why"])
        resumed = [one for one in poll.calls if (one.id, one.fence) in answers and not one.is_over]
        bundles: dict[str, Bundle] = {}
        accepted = [self._accept(task, bundles) for task in answer["tasks"]]
        self._start_bundles()
        self._attempts.resume_while_free()
        return resumed + accepted

    def _start_bundles(self) -> None:
        self._bundles = [one for one in self._bundles if not one.start_if_ready(self._executor)]

    def _accept(self, task: Json, bundles: dict[str, Bundle]) -> Attempt:
        task["workerId"] = self._lease.worker_id
        attempt = Attempt(task, self._news.announce, self._keyring)
        self._attempts.add(attempt)
        if "bundle" in task:
            if task["bundle"] not in bundles:
                self._bundles.append(bundles.setdefault(task["bundle"], Bundle()))
            bundles[task["bundle"]].add(attempt)
        if self._leave_at < math.inf:
            # The task comes from a poll whose response was lost. Its handler has not run, so even an at-most-once task
            # can be returned.
            attempt.finish({"returned": True})
        elif has_downloads(task) or attempt.cipher.needs_lookup:
            self._threads.start(functools.partial(self._download, self._lease, attempt, task))
        else:
            self._start(attempt, task)
        return attempt

    def _start(self, attempt: Attempt, task: Json) -> None:
        try:
            attempt.cipher.load()
            attempt.cipher.decrypt_inputs(task)
        except ReeveError as error:  # Also a wrong key under the right id, which is a mistake of this worker.
            attempt.await_key(error)
        else:
            if not any(one.mark_ready(attempt, task) for one in self._bundles):
                attempt.start(lambda: self._executor.start(task, attempt))

    def _download(self, lease: Lease, attempt: Attempt, task: Json) -> None:
        try:
            attempt.cipher.load()
            self._transfers.download(lease, attempt, task)
        except ReeveError as error:
            attempt.await_key(error)
            return
        except BaseException:
            attempt.finish(to_stopped())
            raise
        self._downloaded.append((attempt, task))
        self._news.announce()

    def _upload(self, attempt: Attempt, part: Part) -> None:
        self._threads.start(functools.partial(self._transfers.upload, self._lease, attempt, part))

    def _linger(self, attempts: list[Attempt]) -> None:
        """Gives short handlers a moment, so that one poll reports them all, and no poll is superseded at once."""
        if not attempts:
            return
        end = time.monotonic() + min(LINGER_SECONDS_MAX, LINGER_SECONDS + LINGER_SECONDS_EACH * len(attempts))

        def have_all_news() -> bool:
            while attempts and attempts[-1].has_news:
                attempts.pop()
            return not attempts

        self._news.wait(have_all_news, lambda: end, on_news=True)

    def _is_drained(self) -> bool:
        """At the end of the grace period, stops the handlers, and reports them for a moment more."""
        if not self._shutdown.draining.is_set():
            return False
        now, attempts = time.monotonic(), self._attempts.list_all()
        blocked = [one for one in attempts if one.is_blocked and not one.is_resuming]
        self._blocked_since = {one: self._blocked_since.get(one, now) for one in blocked}
        if attempts and now >= self._shutdown.deadline and self._leave_at == math.inf:
            due = [one for one in attempts if not self._is_spared(one, now)]
            if running := [one for one in due if one.stop_reason is None and one.end is None]:
                log.warning("stopping %d unfinished tasks, and handing them back", len(running))
            for attempt in running:
                attempt.stop("draining")
            self._is_finishing_once = len(due) < len(attempts)
            if not self._is_finishing_once:
                self._leave_at = now + HAND_BACK_SECONDS
        if self._leave_at == math.inf:
            return not attempts
        return now >= self._leave_at or all(_has_nothing_to_report(one) for one in attempts)

    def _is_spared(self, attempt: Attempt, now: float) -> bool:
        """An at-most-once task may finish, unless it waits too long for another task, which may never run."""
        if not attempt.is_once or attempt.is_left_to_primary or now >= self._shutdown.once_deadline:
            return False
        since = self._blocked_since.get(attempt)
        return since is None or now - since < self._shutdown.wait_seconds_max

    def _leave(self) -> None:
        """If no console answers, the tasks are reassigned when the lease expires."""
        body, end = dumps({"lease": self._lease.text}), time.monotonic() + LEAVE_SECONDS
        for tries_left in range(self._consoles.count + 1, 0, -1):
            with contextlib.suppress(RequestError):
                self._consoles.send("DELETE", self._lease.path, body, (end - time.monotonic()) / min(2, tries_left))
                return
        log.warning("cannot unregister worker %s; its lease will expire", self._lease.worker_id)


def _has_nothing_to_report(attempt: Attempt) -> bool:
    return (attempt.is_over or attempt.end is not None) and not attempt.list_unsent()


def _explain_refusal(error: RequestError) -> ReeveError:
    cause = error.error
    return ReeveError(
        cause.code, f"Cannot register the worker: {cause.message}", advice=cause.advice, reason=cause.reason
    )
