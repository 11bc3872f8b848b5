#!/usr/bin/env python3
"""Measures how a fleet starts at once on the leader, and returns after the leader was killed. See bench/README.md."""
import argparse
import asyncio
import gc
import pathlib
import random
import resource
import signal
import sys
import tempfile
import time
from typing import NamedTuple

from comparison import wire
from comparison.machine import PROFILES, ROOT, Failure, Machine, Profile, compile_tools
from comparison.servers import SILO, Servers, Silos, ZooKeepers

PATHS = [f"/settings/{number}" for number in range(20)]
TIMEOUT_MS = 30_000
MAX_STAGE_SECONDS = 120
MAX_REMINDER_SECONDS = 600
REMINDERS = "/zookeeper/orleans/reminders"
PING = wire.frame(11)
PING_SECONDS = 8


class Worker(NamedTuple):
    reader: asyncio.StreamReader
    connection: asyncio.StreamWriter
    session: tuple[int, bytes]


async def receive(reader: asyncio.StreamReader) -> bytes:
    return await reader.readexactly(int.from_bytes(await reader.readexactly(4), "big"))


async def join(port: int, before: Worker | None) -> Worker | None:
    """Opens or attaches a session, and sets its watches. A new one registers itself. Returns None if the session is lost."""
    requests = [wire.renew_watches(PATHS)] + [wire.create("/workers/w-", b"host", wire.EPHEMERAL_SEQUENTIAL)] * (not before)
    deadline = time.monotonic() + MAX_STAGE_SECONDS
    while time.monotonic() < deadline:
        connection = None
        try:
            async with asyncio.timeout(TIMEOUT_MS / 3000):
                reader, connection = await asyncio.open_connection("127.0.0.1", port)
                connection.write(wire.hello(TIMEOUT_MS, *before.session) if before else wire.hello(TIMEOUT_MS))
                response = await receive(reader)
                if not any(response[4:8]):
                    return None
                connection.write(b"".join(requests))
                for _ in requests:
                    await receive(reader)
                return Worker(reader, connection, (int.from_bytes(response[8:16], "big", signed=True), response[20:36]))
        except (OSError, EOFError):
            if connection:
                connection.transport.abort()
            await asyncio.sleep(random.uniform(0.2, 1.2))
    return None


async def run_stage(name: str, servers: Servers, ports: list[int], fleet: list[Worker | None]) -> list[Worker]:
    began, cpu = time.monotonic(), servers.cpu_seconds()
    workers = await asyncio.gather(*(join(ports[number % len(ports)], worker) for number, worker in enumerate(fleet)))
    print(f"{name}: {time.monotonic() - began:.1f} s, {servers.cpu_seconds() - cpu:.1f} s of the servers' CPU, "
          f"{workers.count(None)} sessions lost", flush=True)
    return [worker for worker in workers if worker]


async def call(worker: Worker, request: bytes) -> bytes:
    worker.connection.write(request)
    return await receive(worker.reader)


async def count_reminders(worker: Worker) -> int:
    # A response with an error has no number: the first reminder creates the znode.
    return int.from_bytes((await call(worker, wire.count_descendants(REMINDERS)))[16:], "big")


async def await_reminders(fleet: list[Worker]) -> bool:
    """Keeps the sessions alive until each has its reminder."""
    began, reminders = time.monotonic(), 0
    try:
        async with asyncio.timeout(MAX_REMINDER_SECONDS):
            while reminders < len(fleet):
                await asyncio.gather(asyncio.sleep(PING_SECONDS), *(call(worker, PING) for worker in fleet))
                reminders = await count_reminders(fleet[0])
    except TimeoutError:
        print(f"the reminders are incomplete after {MAX_REMINDER_SECONDS} s", file=sys.stderr)
    except (OSError, EOFError) as error:
        print(f"a session has lost its connection: {error!r}", file=sys.stderr)
    print(f"reminders: {time.monotonic() - began:.0f} s, {reminders} for {len(fleet)} sessions", flush=True)
    return reminders == len(fleet)


async def measure(servers: Servers, count: int, reminders_after: str | None) -> bool:
    leader = int(servers.hosts(leader_only=True).partition(":")[2])
    # The session is closed, so that each reminder belongs to a worker.
    if wire.Session(leader).call(*map(wire.create, ["/settings", "/workers", *PATHS]), wire.close_session()):
        raise Failure("the znodes cannot be created")
    servers.wait_until_idle()
    fleet = await run_stage("start", servers, [leader], [None] * count)
    if reminders_after == "start":
        return len(fleet) == count and await await_reminders(fleet)
    killed = servers.processes.pop(servers.ports.index(leader))
    killed.kill()
    killed.wait()
    for worker in fleet:
        worker.connection.transport.abort()
    await asyncio.sleep(0)
    fleet = await run_stage("failover", servers, [port for port in servers.ports if port != leader], [*fleet])
    return len(fleet) == count and (not reminders_after or await await_reminders(fleet))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sessions", nargs="?", type=int, default=15_000, help="default: 15000")
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--zookeeper", action="store_true", help="measure ZooKeeper instead of silos")
    choice.add_argument("--reminders", choices=["start", "failover"],
                        help="end after this stage, and fail unless each session gets its reminder within ten minutes")
    options = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    # Collections took a fifth of this program's time, in which its own attempts timed out.
    gc.disable()
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    with tempfile.TemporaryDirectory(prefix="coordination-bench-") as folder:
        compile_tools(pathlib.Path(folder))
        with Machine(pathlib.Path(folder), Profile(PROFILES["zones"].flush_us, 0)) as machine:
            servers = ZooKeepers(machine, "ensemble", 0) if options.zookeeper else Silos(machine, "ensemble", ROOT / SILO)
            if not options.zookeeper:
                # The whole fleet has one address.
                servers.commands = [[*command, "--max-client-connections", 0] for command in servers.commands]
            servers.start()
            sys.exit(0 if asyncio.run(measure(servers, options.sessions, options.reminders)) else 1)


if __name__ == "__main__":
    main()
