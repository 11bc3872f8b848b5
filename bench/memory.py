#!/usr/bin/env python3
"""Measures the bytes of a znode, a session and a watch in the heaps of three silos. Prints the medians of three runs."""
import argparse
import pathlib
import resource
import signal
import socket
import statistics
import sys
import tempfile
from collections.abc import Iterator

from comparison import wire
from comparison.machine import PROFILES, ROOT, Failure, Machine
from comparison.servers import SILO, Silos

# No request makes a silo collect its garbage, so the tests' HeapProbe runs in its process.
PROBE = ROOT / "tests/Testing/bin/Release/net11.0/Coordination.TestSupport.dll"
RUNS = 3
ZNODES = 500_000
VALUE = bytes(128)
SESSIONS = 5_000
WATCHERS = 100
WATCHES_EACH = 2_000
# The sessions send no pings, so their timeout has to outlast a run.
TIMEOUT_MS = 900_000


def call(session: wire.Session, *frames: bytes) -> None:
    if code := session.call(*frames):
        raise Failure(f"a request has failed with the error {code}")


def fill(machine: Machine, port: int) -> Iterator[tuple[str, int]]:
    """Adds one kind of item after the other, and yields its name and its count."""
    def connect() -> wire.Session:
        session = wire.Session(port, TIMEOUT_MS)
        machine.enter_context(session.socket)
        machine.enter_context(session.file)
        return session

    paths = [f"/tasks/task-{number:010}" for number in range(ZNODES)]
    call(connect(), wire.create("/tasks"), *(wire.create(path, VALUE) for path in paths))
    yield f"znode with {len(VALUE)} bytes", ZNODES

    sessions = [connect() for _ in range(SESSIONS)]
    for session in sessions:
        call(session, wire.get(paths[0]))
    yield "session", SESSIONS

    for number, session in enumerate(sessions[:WATCHERS]):
        call(session, wire.renew_watches(paths[number * WATCHES_EACH:(number + 1) * WATCHES_EACH]))
    yield "watch", WATCHERS * WATCHES_EACH


def read_heap(pipe: pathlib.Path) -> int:
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(60)
        connection.connect(str(pipe))
        return int(connection.makefile().readline())


def measure() -> dict[str, float]:
    figures = {}
    with Machine(tempfile.gettempdir(), PROFILES["local"]) as machine:
        silos = Silos(machine, "ensemble", ROOT / SILO)
        pipes = [machine.folder / f"heap{port}" for port in silos.ports]
        silos.commands = [
            ["env", f"DOTNET_STARTUP_HOOKS={PROBE}", f"HEAP_PROBE_PIPE={pipe}", *command, "--max-session-timeout", TIMEOUT_MS]
            for pipe, command in zip(pipes, silos.commands)]
        silos.start()
        silos.wait_until(lambda: all("Started version" in log for log in silos.read_logs()))
        before = [*map(read_heap, pipes)]
        for item, count in fill(machine, silos.ports[0]):
            silos.wait_until_idle()
            after = [*map(read_heap, pipes)]
            own, *others = ((new - old) / count for old, new in zip(before, after))
            figures[f"{item}, on the client's silo"] = own
            figures[f"{item}, on another silo"] = max(others)
            before = after
    return figures


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    if not PROBE.exists():
        sys.exit(f"{PROBE.name} is missing: run dotnet build -c Release")
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    runs = [measure() for _ in range(RUNS)]
    for name in runs[0]:
        figures = [round(run[name]) for run in runs]
        print(f"{name}: {statistics.median(figures):,} bytes, from {min(figures):,} to {max(figures):,}")


if __name__ == "__main__":
    main()
