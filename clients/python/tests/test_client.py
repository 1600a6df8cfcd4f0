"""Both clients against scripted consoles."""

from __future__ import annotations

import asyncio
import inspect
import os
import pickle
import ssl
import subprocess
import sys
from collections.abc import AsyncIterable, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from pathlib import Path
from types import SimpleNamespace
from typing import Any, TypeAlias

import pytest

from reeve_tasks import (
    AsyncReeve,
    AsyncSchedules,
    AsyncTask,
    Chunk,
    Finished,
    Published,
    Reeve,
    ReeveError,
    Schedules,
    Signal,
    State,
    Task,
    TaskRequest,
    handler,
    new_task_id,
)
from reeve_tasks._http import io, limited, transport
from reeve_tasks._http.deadline import Deadline

from .support.fake_console import SILENCE, Cut, FakeConsole, Received, accept, cut_events, problem, respond

Serve: TypeAlias = Callable[..., FakeConsole]
Connect: TypeAlias = Callable[..., Any]
TASK_ID = new_task_id()


@pytest.fixture(autouse=True)
def short_backoff(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(transport, "BACKOFF_SECONDS", 0.001)


@pytest.fixture
def serve() -> Iterator[Serve]:
    consoles: list[FakeConsole] = []

    def start(*replies: Any, tls: ssl.SSLContext | None = None) -> FakeConsole:
        consoles.append(FakeConsole(*replies, tls=tls))
        return consoles[-1]

    yield start
    for console in consoles:
        console.close()


@pytest.fixture(params=[Reeve, AsyncReeve])
def connect(request: pytest.FixtureRequest) -> Connect:
    def create(*consoles: FakeConsole, **options: Any) -> Any:
        return request.param([console.url for console in consoles], api_key="secret", **options)

    return create


def run(value: Any) -> Any:
    """Completes a call of either client, each time on a new event loop. Collects what an iterator yields."""

    async def collect(items: AsyncIterable[Any]) -> list[Any]:
        return [item async for item in items]

    if inspect.iscoroutine(value):
        return asyncio.run(value)
    return (
        asyncio.run(collect(value))
        if inspect.isasyncgen(value)
        else list(value)
        if inspect.isgenerator(value)
        else value
    )


def fail(call: Callable[[], Any]) -> ReeveError:
    with pytest.raises(ReeveError) as raised:
        run(call())
    return raised.value


def chunk(position: int) -> dict[str, Any]:
    return {"type": "chunk", "id": f"1-{position}", "stream": "answer", "value": position}


FINISHED = {"type": "finished", "id": "1-9-end", "outcome": "succeeded", "result": 5}


@pytest.mark.parametrize(("blocking", "other"), [(Reeve, AsyncReeve), (Task, AsyncTask), (Schedules, AsyncSchedules)])
def test_both_clients_have_the_same_methods_and_parameters(blocking: type, other: type) -> None:
    def describe(cls: type) -> dict[str, Any]:
        methods = inspect.getmembers(cls, inspect.isfunction)
        return {name: inspect.signature(one).parameters for name, one in methods if not name.startswith("_")}

    assert describe(blocking) == describe(other)


@pytest.mark.parametrize("address", ["{}/#key=secret", '\ufeff "{}/api/v1/#key=secret"\r\n', " {0} , {0}#key=secret"])
def test_the_address_is_read_as_people_save_it(address: str, serve: Serve, monkeypatch: pytest.MonkeyPatch) -> None:
    console = serve(accept)
    monkeypatch.setenv("REEVE_CONSOLE", address.format(f"{console.url}/prefix"))
    task = Reeve().submit("add")
    assert console.requests[0].path == f"/prefix/api/v1/tasks/{task.id}"
    assert console.requests[0].headers["authorization"] == "Bearer secret"


@pytest.mark.parametrize(
    "address", ["", "localhost:1#key=secret", "http://localhost:1", "http://localhost:x/#key=secret"]
)
def test_an_invalid_address_is_refused_without_quoting_the_key(address: str) -> None:
    error = fail(lambda: Reeve(address))
    assert error.code == "invalid_argument"
    assert "secret" not in str(error)


def test_a_header_cannot_contain_a_line_break(serve: Serve, connect: Connect) -> None:
    assert fail(lambda: connect(serve(accept), headers={"X-A": "1\r\nX-B: 2"})).code == "invalid_argument"


@pytest.mark.parametrize(
    "failure",
    [
        Cut(),
        Cut(respond(201, {"taskId": TASK_ID})[:-3]),
        respond(502, "", "text/html"),
        problem(503, "unreachable"),
        Cut(b"SSH\r\n\r\n"),
    ],
)
def test_submit_repeats_the_same_request_at_the_next_console(failure: Any, serve: Serve, connect: Connect) -> None:
    first, second = serve(failure), serve(accept)
    reeve = connect(first, second)
    run(reeve.submit("add", [1, 2]))
    run(reeve.submit("add"))
    assert [(one.path, one.body) for one in first.requests] == [(second.requests[0].path, second.requests[0].body)]
    assert second.requests[0].client_port == second.requests[1].client_port


def test_a_silent_console_leaves_the_outcome_unknown_and_is_avoided(serve: Serve, connect: Connect) -> None:
    silent, working = serve(SILENCE), serve(accept)
    reeve = connect(silent, working, timeout="300ms")
    error = pickle.loads(pickle.dumps(fail(lambda: reeve.submit("add"))))
    assert (error.code, error.outcome_unknown) == ("deadline_exceeded", True)
    assert run(reeve.submit("add", id=error.task_id)).id == error.task_id
    assert len(silent.requests) <= 1


def test_a_refused_connection_leaves_the_outcome_known(serve: Serve, connect: Connect) -> None:
    console = serve()
    console.close()
    error = fail(lambda: connect(console, timeout=0.1).submit("add"))
    assert (error.code, error.outcome_unknown) == ("deadline_exceeded", False)


@pytest.mark.parametrize(
    ("reply", "expected"),
    [
        (problem(429, "queue_full", "Retry-After: 7\r\n"), ("queue_full", None, 7)),
        (problem(401, "no_key"), ("refused", "no_key", None)),
        (problem(400, "invalid_argument"), ("invalid_task", None, None)),
        (respond(413, "", "text/html"), ("invalid_task", "too_large", None)),
        (respond(302, "", "text/html"), ("refused", "http_302", None)),
        (respond(200, "", "text/html"), ("refused", "http_200", None)),
    ],
)
def test_a_final_error_is_not_repeated(reply: bytes, expected: object, serve: Serve, connect: Connect) -> None:
    console = serve(reply)
    error = fail(lambda: connect(console).submit("add"))
    assert (error.code, error.reason, error.retry_after) == expected
    assert len(console.requests) == 1


def test_retry_after_holds_back_the_next_try(serve: Serve, connect: Connect) -> None:
    console = serve(problem(429, "too_many_requests", "Retry-After: 60\r\n"))
    assert fail(lambda: connect(console, timeout=0.2).submit("add")).code == "deadline_exceeded"
    assert len(console.requests) <= 1


def test_a_chunked_response_keeps_the_connection(serve: Serve, connect: Connect) -> None:
    head = b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n"
    head += b"content-type: application/json\r\ntransfer-encoding: chunked\r\n\r\n"
    console = serve(head + b'5;x=y\r\n{"a":\r\n2\r\n1}\r\n0\r\nTrailer: 1\r\n\r\n')
    task = connect(console).task(TASK_ID)
    assert [run(task.describe()), run(task.describe())] == [{"a": 1}] * 2
    assert len({request.client_port for request in console.requests}) == 1


def test_a_joined_submit_returns_the_existing_task(serve: Serve, connect: Connect) -> None:
    task = run(connect(serve(respond(200, {"taskId": TASK_ID, "joined": True}))).submit("add", unique="a"))
    assert (task.id, task.joined) == (TASK_ID, True)


def test_a_signal_needs_a_durable_handler(serve: Serve, connect: Connect) -> None:
    plain = handler(name="plain")(lambda: None)
    assert fail(lambda: connect(serve(accept)).submit(plain, signal=Signal("go"))).code == "invalid_task"


def test_writes_whose_response_was_lost_count_as_their_own(serve: Serve, connect: Connect) -> None:
    run(connect(serve(Cut(), problem(409, "task_finished", outcome="cancelled"))).task(TASK_ID).cancel())
    run(connect(serve(Cut(), problem(404, "schedule_unknown"))).schedules.delete("nightly"))
    console = serve(Cut(), respond(200, {"duplicate": True}))
    assert run(connect(console).task(TASK_ID).send_signal("approve")) is True
    assert console.requests[0].body == console.requests[1].body


def test_a_backfill_that_reruns_is_not_sent_twice(serve: Serve, connect: Connect) -> None:
    console = serve(Cut())
    assert fail(
        lambda: connect(console).schedules.backfill("a", "2030-01-01", "2030-01-02", rerun="all")
    ).outcome_unknown
    assert len(console.requests) == 1


def test_a_schedule_converts_its_options(serve: Serve, connect: Connect) -> None:
    console = serve(respond(200, {}))
    report = handler(name="report", delay="5s", queue="slow")(lambda: None)
    start = datetime(2030, 1, 1, tzinfo=timezone.utc)
    run(
        connect(console).schedules.put(
            "a/b", report, every=timedelta(hours=1), from_=start, except_=[start.date()], retries=2
        )
    )
    assert console.requests[0].path == "/api/v1/schedules/a%2Fb"
    assert console.requests[0].body == {
        "every": 3_600_000,
        "from": "2030-01-01T00:00:00.000+00:00",
        "except": ["2030-01-01"],
        "task": {"handler": "report", "payload": None, "queue": "slow", "retries": 2},
    }


def test_submit_all_checks_later_batches_first(serve: Serve, connect: Connect) -> None:
    console = serve(accept)
    tasks = run(connect(console).submit_all([TaskRequest("add", "x" * 400_000) for _ in range(5)]))
    batches = [(request.body["dryRun"], len(request.body["tasks"])) for request in console.requests]
    assert batches == [(True, 2), (True, 1), (False, 2), (False, 2), (False, 1)]
    assert [task.id for task in tasks] == sorted({task.id for task in tasks})
    refusing = serve(problem(400, "invalid_task", index=1))
    assert fail(lambda: connect(refusing).submit_all([TaskRequest("add")] * 4, batch_max=2)).index == 3


def test_result_waits_for_a_task_that_is_yet_to_be_submitted(serve: Serve, connect: Connect) -> None:
    status = {"outcome": "failed", "error": {"code": "handler_failed", "message": "no stock"}}
    console = serve(problem(404, "task_unknown"), respond(200, {"state": "running"}), respond(200, {"status": status}))
    error = fail(lambda: connect(console).task(TASK_ID).result())
    assert (error.code, error.status, error.task_id) == ("task_failed", status, TASK_ID)


def test_a_redacted_result_is_not_mistaken_for_none(serve: Serve, connect: Connect) -> None:
    console = serve(respond(200, {"status": {"outcome": "succeeded"}, "omitted": ["result"]}))
    assert fail(lambda: connect(console).task(TASK_ID).result()).reason == "not_allowed"


def test_events_resume_without_a_gap_or_a_repeat(serve: Serve, connect: Connect) -> None:
    published, state = (
        {"type": "published", "id": "1-1", "value": "a"},
        {"type": "state", "id": "1-2", "state": "running"},
    )
    first = serve(cut_events(chunk(1), published, rest=b'data: {"type":"chu'), respond(404, "", "text/html"))
    second = serve(cut_events(published, chunk(2), state), cut_events({"type": "new", "id": "1-2"}, state, FINISHED))
    assert run(connect(first, second).task(TASK_ID).events(state=True)) == [
        Chunk("1-1", "answer", 1),
        Published("1-1", "a"),
        Chunk("1-2", "answer", 2),
        State("1-2", "running"),
        Published("1-2", None),
        Finished("1-9-end", "succeeded", 5),
    ]
    assert ["lastEventId=1-1" in second.requests[0].path, "lastEventId=1-2" in second.requests[1].path] == [True, True]


def test_an_expired_stream_raises(serve: Serve, connect: Connect) -> None:
    console = serve(cut_events(chunk(1), {"type": "unavailable", "id": "unavailable", "code": "stream_expired"}))
    assert fail(lambda: connect(console).task(TASK_ID).stream("answer")).code == "stream_expired"


def test_stream_response_continues_where_the_browser_has_left_off(serve: Serve, connect: Connect) -> None:
    console = serve(cut_events(chunk(2), FINISHED))
    task = connect(console).task(TASK_ID)
    response = task.stream_response(SimpleNamespace(headers={"Last-Event-ID": "1-1"}, GET={"lastEventId": "0"}))
    assert (response.status, console.requests) == (200, [])
    assert b'id: 1-2\ndata: {"type":"chunk"' in b"".join(run(response.body))
    assert console.requests[0].path.endswith("lastEventId=1-1&maskPaths=true")
    positions = ["1-9-end", "nonsense"]
    responses = [
        task.stream_response(SimpleNamespace(headers={}, query_params={"lastEventId": at})) for at in positions
    ]
    assert [one.status for one in responses] == [204, 400]


def test_tls_needs_the_private_ca(
    serve: Serve, connect: Connect, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    key, certificate = tmp_path / "key.pem", tmp_path / "ca.pem"
    create = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test"
    names = ["-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate]
    subprocess.run([*create.split(), *names], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)

    def echo(request: Received) -> bytes:
        return respond(
            200, {"taskId": TASK_ID, "status": {"outcome": "succeeded", "result": console.requests[0].body["payload"]}}
        )

    console = serve(echo, tls=context)
    error = fail(lambda: connect(console).submit("add"))
    assert (error.code, error.outcome_unknown, console.requests) == ("unreachable", False, [])
    payload = "é" * 300_000
    assert run(run(connect(console, tls=certificate).submit("add", payload)).result()) == payload
    assert console.requests[0].client_port == console.requests[1].client_port
    monkeypatch.setenv("REEVE_TLS_CA", str(certificate))
    assert run(connect(console).submit("add")).id == TASK_ID


@pytest.mark.parametrize(
    ("names", "advice"),
    [
        ("subjectAltName=DNS:elsewhere", "host name or address"),
        pytest.param(
            "subjectAltName=IP:127.0.0.1\nauthorityKeyIdentifier=none",
            "reeve rotate authority",
            marks=pytest.mark.skipif(sys.version_info < (3, 13), reason="verifies strictly from Python 3.13"),
        ),
    ],
)
def test_the_advice_on_a_certificate_of_the_trusted_ca_names_its_fault(
    serve: Serve, tmp_path: Path, names: str, advice: str
) -> None:
    (tmp_path / "names").write_text(names)
    request = "openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    commands = [
        f"{request} -x509 -subj /CN=ca -addext keyUsage=keyCertSign -keyout ca.key -out ca.pem",
        f"{request} -subj /CN=host -keyout host.key -out host.csr",
        "openssl x509 -req -in host.csr -CA ca.pem -CAkey ca.key -extfile names -out host.pem",
    ]
    for command in commands:
        subprocess.run(command.split(), cwd=tmp_path, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "host.pem", tmp_path / "host.key")
    reeve = Reeve(serve(accept, tls=context).url, api_key="secret", tls=tmp_path / "ca.pem")
    assert advice in str(fail(lambda: reeve.submit("add")).advice)


def test_threads_share_a_client(serve: Serve) -> None:
    console = serve(accept)
    reeve, ids = Reeve(console.url, api_key="secret"), [new_task_id() for _ in range(200)]

    def submit(task_id: str) -> str:
        return reeve.submit("add", id=task_id).id

    with ThreadPoolExecutor(8) as pool:
        assert list(pool.map(submit, ids)) == ids
    assert len({request.client_port for request in console.requests}) <= 8


@pytest.mark.filterwarnings("ignore:.*multi-threaded.*")
def test_a_forked_process_leaves_the_connection_to_its_parent(serve: Serve, connect: Connect) -> None:
    console = serve(accept)
    reeve = connect(console)
    run(reeve.submit("parent"))
    if (pid := os.fork()) == 0:
        try:
            run(reeve.submit("child"))
        finally:
            os._exit(0)
    os.waitpid(pid, 0)
    run(reeve.submit("parent"))
    before, child, after = console.requests
    assert before.client_port == after.client_port != child.client_port


def test_gather_opens_a_bounded_number_of_connections(serve: Serve) -> None:
    console = serve(accept)
    reeve = AsyncReeve(console.url, api_key="secret")

    async def submit_many() -> int:
        return len({task.id for task in await asyncio.gather(*(reeve.submit("add") for _ in range(200)))})

    assert [asyncio.run(submit_many()), asyncio.run(submit_many())] == [200, 200]
    assert len({request.client_port for request in console.requests}) <= limited.REQUESTS_MAX


def submit_together(reeve: AsyncReeve, ids: list[str]) -> list[Any]:
    async def submit_many() -> list[Any]:
        return await asyncio.gather(*(reeve.submit("add", id=one) for one in ids), return_exceptions=True)

    return asyncio.run(submit_many())


def test_concurrent_submits_share_a_request(serve: Serve) -> None:
    console, ids = serve(accept), [new_task_id() for _ in range(50)]
    assert [task.id for task in submit_together(AsyncReeve(console.url, api_key="secret"), ids)] == ids
    assert sorted(request.method for request in console.requests) == ["POST", "PUT", "PUT"]


@pytest.mark.parametrize(("status", "code", "is_unknown"), [(409, "task_exists", False), (503, "unreachable", True)])
def test_each_submit_of_a_failed_group_has_its_own_outcome(
    serve: Serve, status: int, code: str, is_unknown: bool
) -> None:
    ids = [new_task_id() for _ in range(10)]

    def reply(request: Received) -> bytes:
        if request.method == "POST":
            return problem(status, code)
        return problem(409, "task_exists") if request.path.endswith(ids[-1]) else accept(request)

    *tasks, error = submit_together(AsyncReeve(serve(reply).url, api_key="secret"), ids)
    assert [task.id for task in tasks] == ids[:-1]
    assert (error.code, error.outcome_unknown) == ("task_exists", is_unknown)


def test_a_group_survives_the_cancellation_of_its_first_caller(serve: Serve) -> None:
    console, ids = serve(accept), [new_task_id() for _ in range(6)]
    reeve = AsyncReeve(console.url, api_key="secret")

    async def submit_many() -> list[str]:
        calls = [asyncio.ensure_future(reeve.submit("add", id=one)) for one in ids]
        await asyncio.sleep(0)
        calls.pop(2).cancel()
        return [task.id for task in await asyncio.gather(*calls)]

    assert asyncio.run(submit_many()) == ids[:2] + ids[3:]


def test_slow_tasks_do_not_hold_back_a_result(serve: Serve, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(limited, "LONG_POLLS_MAX", 2)
    done = respond(200, {"status": {"outcome": "succeeded", "result": 5}})

    def answer(request: Received) -> bytes:
        return done if TASK_ID in request.path else SILENCE

    reeve = AsyncReeve(serve(answer).url, api_key="secret")

    async def main() -> None:
        slow = [asyncio.ensure_future(reeve.task(new_task_id()).result()) for _ in range(2)]
        await asyncio.sleep(0)
        assert await reeve.task(TASK_ID).result(timeout=10) == 5
        for waiting in slow:
            waiting.cancel()
        await asyncio.wait(slow)
        assert all(waiting.cancelled() for waiting in slow)

    asyncio.run(main())


def test_a_wait_is_cancelled_even_as_its_operation_ends() -> None:
    async def main() -> None:
        operation = asyncio.Future[int]()
        waiting = asyncio.ensure_future(io.wait_for(operation, 60))
        await asyncio.sleep(0)
        operation.set_result(1)
        waiting.cancel()
        await asyncio.wait([waiting])
        assert waiting.cancelled()
        with pytest.raises(TimeoutError):
            await io.wait_for(asyncio.Event().wait(), 0)

    asyncio.run(main())


def test_a_gate_keeps_its_places_through_timeouts_and_cancellations() -> None:
    async def main() -> None:
        gate = limited.Gate(1)
        await gate.enter(Deadline())
        with pytest.raises(ReeveError):
            await gate.enter(Deadline(0))
        waiting, admitted = (asyncio.ensure_future(gate.enter(Deadline())) for _ in range(2))
        await asyncio.sleep(0)
        waiting.cancel()
        gate.leave()
        admitted.cancel()
        await asyncio.wait([waiting, admitted])
        assert gate.free == 1

    asyncio.run(main())


def test_async_calls_take_their_arguments_when_they_are_made(serve: Serve) -> None:
    names = ["ada", "bob", "cy"]
    payload = {"to": ""}
    console = serve(respond(200, {"taskId": TASK_ID, "duplicate": False}))
    reeve = AsyncReeve(console.url, api_key="key")

    async def send() -> None:
        calls: list[Any] = []
        for name in names:
            payload["to"] = name
            calls.append(reeve.submit("mail", payload))
            calls.append(reeve.task(TASK_ID).send_signal("go", payload))
            calls.append(reeve.schedules.put("daily", "mail", payload, every="1d"))
        for call in calls:
            await call

    asyncio.run(send())
    sent = [request.body.get("task", request.body)["payload"]["to"] for request in console.requests]
    assert sent == [name for name in names for _ in range(3)]


def test_async_submit_raises_when_it_is_awaited() -> None:
    options: dict[str, Any] = {"retrys": 1}
    submitting = AsyncReeve("http://127.0.0.1:1", api_key="key").submit("mail", **options)
    with pytest.raises(ReeveError, match="retrys"):
        asyncio.run(submitting)


def test_events_takes_its_streams_when_it_is_called(serve: Serve, connect: Connect) -> None:
    console, streams = serve(cut_events(FINISHED)), ["answer"]
    events = connect(console).task(TASK_ID).events(streams=streams)
    streams[0] = "other"
    run(events)
    assert "answer" in repr(console.requests[0])
