"""kazoo's client process for the mixed-library tests: mixed_client.py host:port session-seconds.

It reads requests as JSON lines, such as {"id": 1, "handle": "a", "what": "acquire"}, and answers each with
{"id": 1, "answer": ...} or {"id": 1, "error": ...}. Each handle runs its requests in order on one thread.
"""

import json
import os
import queue
import sys
import threading
import uuid

from kazoo.client import KazooClient
from kazoo.recipe.lock import Lock, ReadLock, WriteLock

WAIT_S = 60
saying = threading.Lock()


class CuratorsLock(Lock):
    """A lock that uses Curator's znode names, so that Curator sees its contenders."""

    _NODE_NAME = "-lock-"
    _EXCLUDE_NAMES = ["-lock-"]


class CriticalSection:
    """A directory guarded by a lock of several programs: see CriticalSection.java."""

    def __init__(self, request):
        self.path = request["section"]
        self.kind = request["as"]
        self.shares_max = request.get("limit", sys.maxsize)

    def visit(self):
        own = os.path.join(self.path, f"{self.kind}-{uuid.uuid4()}")
        open(own, "x").close()
        self.look()
        if self.kind == "exclusive":
            self.count()
        self.look()
        os.unlink(own)

    def look(self):
        inside = os.listdir(self.path)
        alone = sum(name.startswith("exclusive-") for name in inside)
        shared = sum(name.startswith("shared-") for name in inside)
        if not (shared <= self.shares_max if alone == 0 else alone == 1 and shared == 0):
            met = f"met-{self.kind}-{alone}-{shared}-{uuid.uuid4()}"
            open(os.path.join(self.path, met), "x").close()

    def count(self):
        path = os.path.join(self.path, "count")
        with open(path) as file:
            before = int(file.read())
        with open(path, "w") as file:
            file.write(str(before + 1))


class Held:
    """A handle that can acquire, release, and contend in a loop."""

    def __init__(self, make):
        self.make = make
        self.held = []

    def acquire(self, request=None):
        one = self.make()
        one.acquire()
        self.held.append(one)

    def release(self, request=None):
        self.held.pop(0).release()

    def rounds(self, request):
        section = CriticalSection(request)
        for _ in range(request["rounds"]):
            self.acquire()
            section.visit()
            self.release()

    def contenders(self, request):
        return self.make().contenders()


class Party:
    def __init__(self, party):
        self.party = party

    def join(self, request):
        self.party.join()

    def members(self, request):
        return sorted(self.party)

    def leave(self, request):
        self.party.leave()


class Counter:
    def __init__(self, counter):
        self.counter = counter

    def get(self, request):
        return self.counter.value

    def increments(self, request):
        for _ in range(request["rounds"]):
            self.counter += 1


class Queue:
    def __init__(self, entries):
        self.entries = entries

    def put(self, request):
        self.entries.put(request["data"].encode(), priority=request.get("priority", 100))

    def take(self, request):
        value = self.entries.get(timeout=request.get("seconds", WAIT_S))
        return None if value is None else value.decode()

    def done(self, request):
        return self.entries.consume()

    def give_back(self, request):
        return self.entries.release()

    def drain(self, request):
        taken = []
        while True:
            value = self.entries.get(timeout=request["seconds"])
            if value is None:
                return taken
            if self.entries.consume():
                taken.append(value.decode())


class Barrier:
    def __init__(self, barrier):
        self.barrier = barrier

    def close(self, request):
        self.barrier.create()

    def open_up(self, request):
        self.barrier.remove()

    def wait(self, request):
        return self.barrier.wait(WAIT_S)


class DoubleBarrier:
    def __init__(self, barrier):
        self.barrier = barrier

    def enter(self, request):
        self.barrier.enter()
        return self.barrier.participating

    def leave(self, request):
        self.barrier.leave()
        return True


def opened(client, request):
    path = request["path"]
    patterns = request.get("patterns", [])
    kinds = {
        "mutex": lambda: Held(lambda: Lock(client, path, "kazoo", extra_lock_patterns=patterns)),
        "curators_mutex": lambda: Held(lambda: CuratorsLock(client, path, "kazoo")),
        "readers": lambda: Held(lambda: ReadLock(client, path, "kazoo", extra_lock_patterns=patterns)),
        "writers": lambda: Held(lambda: WriteLock(client, path, "kazoo", extra_lock_patterns=patterns)),
        "semaphore": lambda: Held(lambda: client.Semaphore(path, "kazoo", max_leases=request["limit"])),
        "group": lambda: Party(client.Party(path, request["name"])),
        "counter": lambda: Counter(client.Counter(path)),
        "queue": lambda: Queue(client.LockingQueue(path)),
        "barrier": lambda: Barrier(client.Barrier(path)),
        "double_barrier": lambda: DoubleBarrier(client.DoubleBarrier(path, request["size"])),
    }
    return kinds[request["kind"]]()


def say(**line):
    with saying:
        sys.stdout.write(json.dumps(line) + "\n")
        sys.stdout.flush()


def serve(client, requests):
    handle = None
    while True:
        request = requests.get()
        try:
            answer = None
            if request["what"] == "open":
                handle = opened(client, request)
            else:
                answer = getattr(handle, request["what"])(request)
            say(id=request["id"], answer=answer)
        except Exception as error:
            say(id=request["id"], error=repr(error))


def main():
    client = KazooClient(hosts=sys.argv[1], timeout=float(sys.argv[2]))
    client.start()
    say(ready=True)
    handles = {}
    for line in sys.stdin:
        request = json.loads(line)
        if request["handle"] not in handles:
            handles[request["handle"]] = queue.Queue()
            threading.Thread(target=serve, args=(client, handles[request["handle"]]), daemon=True).start()
        handles[request["handle"]].put(request)


main()
