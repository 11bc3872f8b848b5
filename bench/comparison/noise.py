"""Applications that misbehave. Each runs in a process of its own until it is killed, and reports when it has begun."""
import contextlib
import itertools
import os
import selectors
import socket
import subprocess
from collections.abc import Callable, Iterator
from itertools import repeat
from typing import NamedTuple, cast

from . import wire
from .client import CLIENT

LARGE = os.urandom(500_000)
LONG_PATH = "/noisy/" + "p" * 200
ITEMS = [f"/noisy/list/item-{number:010}" for number in range(20_000)]
SETUP = [*map(wire.create, ["/quiet", "/noisy", "/noisy/small", "/noisy/other", "/noisy/list", LONG_PATH, *ITEMS]),
         wire.create("/noisy/large", LARGE)]


class Target(NamedTuple):
    port: int
    gateway_port: int
    other_port: int
    report_start: Callable[[], None]


def flood(target: Target, count: int, chunks: Iterator[bytes], watchers: int = 0, reads: bool = True,
          address: str = "127.0.0.1", sends_elsewhere: bool = False) -> None:
    """Each session sends as fast as the server takes it. Without reads, the watchers do not read, or else the senders."""
    selector, scratch = selectors.DefaultSelector(), bytearray(1 << 20)
    ports = [target.port] * watchers + [target.other_port if sends_elsewhere else target.port] * count
    sessions = [wire.Session(port, address=address) for port in ports]
    for number, session in enumerate(sessions):
        sends = number >= watchers
        if not sends:
            session.call(wire.watch_tree("/noisy"))
        session.socket.setblocking(False)
        if events := selectors.EVENT_READ * bool(reads or (watchers and sends)) | selectors.EVENT_WRITE * sends:
            selector.register(session.socket, events, [b""])
    target.report_start()
    while True:
        for key, events in selector.select(1):
            connection = cast(socket.socket, key.fileobj)
            try:
                if events & selectors.EVENT_READ and not connection.recv_into(scratch, len(scratch), socket.MSG_TRUNC):
                    raise ConnectionError
                if events & selectors.EVENT_WRITE:
                    key.data[0] = key.data[0] or memoryview(next(chunks))
                    key.data[0] = key.data[0][connection.send(key.data[0]):]
            except BlockingIOError:
                pass
            except OSError:
                selector.unregister(key.fileobj)


def leaked_watches() -> Iterator[bytes]:
    chunk = b"".join(wire.watch_missing(f"/noisy/requests/########/{number:04}/{'x' * 60}") for number in range(1000))
    return (chunk.replace(b"########", b"%08d" % number) for number in itertools.count())


def abandon_sessions(target: Target) -> None:
    target.report_start()
    while True:
        connections = [socket.create_connection(("127.0.0.1", target.port)) for _ in range(200)]
        for connection in connections:
            connection.sendall(wire.hello(4000))
        for connection in connections:
            with connection, contextlib.suppress(OSError):
                connection.recv(100)


def through_orleans(target: Target, operation: str) -> None:
    command = ["dotnet", str(CLIENT), f"orleans:127.0.0.1:{target.gateway_port}", operation, "8x500", "3600"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as program:
        try:
            # It needs some seconds to connect.
            program.wait(5)
        except subprocess.TimeoutExpired:
            target.report_start()
            program.wait()


CASES: dict[str, Callable[[Target], None]] = {
    "none": lambda target: flood(target, 0, repeat(b"")),
    "small-reads": lambda target: flood(target, 20, repeat(wire.get("/noisy/small") * 1000)),
    "small-writes": lambda target: flood(target, 20, repeat(wire.put("/noisy/small", LARGE[:100]) * 500)),
    "large-reads": lambda target: flood(target, 20, repeat(wire.get("/noisy/large") * 100)),
    "large-writes": lambda target: flood(target, 4, repeat(wire.put("/noisy/large", LARGE))),
    "long-lists": lambda target: flood(target, 50, repeat(wire.children("/noisy/list") * 100)),
    "large-multis": lambda target: flood(target, 4, repeat(wire.multi([wire.put(path, b"1") for path in ITEMS[:5000]]))),
    "many-watchers": lambda target: flood(target, 2, repeat(wire.put("/noisy/small", b"1") * 500), watchers=500),
    "far-watchers": lambda target: flood(target, 2, repeat(wire.put("/noisy/small", b"1") * 500), 500, sends_elsewhere=True),
    "stuck-watchers": lambda target: flood(target, 2, repeat(wire.put(LONG_PATH, b"1") * 500), watchers=200, reads=False),
    "stuck-readers": lambda target: flood(
        target, 500, repeat((wire.put("/noisy/small", b"1") + wire.get("/noisy/large")) * 50), reads=False),
    "leaked-watches": lambda target: flood(target, 2, leaked_watches()),
    "leaked-znodes": lambda target: flood(
        target, 2, repeat(wire.create("/noisy/leak-", LARGE[:20_000], wire.PERSISTENT_SEQUENTIAL) * 10)),
    "leaked-acls": lambda target: flood(target, 2, (
        wire.set_acl(path, [b"%s%d" % (path.encode() * 30, number) for number in range(500)]) for path in itertools.cycle(ITEMS))),
    "syncs": lambda target: flood(target, 200, repeat(wire.sync("/") * 100)),
    "counts": lambda target: flood(target, 50, repeat(wire.count_descendants("/noisy") * 100)),
    "failing-writes": lambda target: flood(target, 20, repeat(wire.create("/noisy/large", LARGE[:10_000]) * 10)),
    "abandoned-sessions": abandon_sessions,
    "orleans-reads": lambda target: through_orleans(target, "get"),
    "orleans-writes": lambda target: through_orleans(target, "set"),
}
