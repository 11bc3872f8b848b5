#!/usr/bin/env python3
"""Measures what a quiet client sees while another application misbehaves. See bench/README.md."""
import argparse
import contextlib
import itertools
import multiprocessing
import os
import pathlib
import signal
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from comparison import noise, wire
from comparison.machine import PROFILES, ROOT, Failure, Machine, Profile, compile_tools
from comparison.servers import SILO, Servers, Silos, ZooKeepers, status_of

INTERVAL_SECONDS = 0.01
QUIET_TIMEOUT_MS = 6000
SHARES = ("shares", "silo-shares")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"default: all of {', '.join([*noise.CASES, *SHARES])}")
    parser.add_argument("--mode", choices=("standalone", "postgres", "ensemble"), default="ensemble")
    parser.add_argument("--at-leader", action="store_true", help="all clients use the leader instead of a follower")
    parser.add_argument("--zookeeper", action="store_true", help="measure ZooKeeper instead of silos")
    parser.add_argument("--seconds", type=float, default=8, help="default: 8")
    parser.add_argument("--heap", type=int, default=2048, metavar="MB", help="the heap of each silo; default: 2048")
    options = parser.parse_args()
    known = [case for case in [*noise.CASES, *SHARES] if not (options.zookeeper and case.startswith("orleans-"))]
    if unknown := set(options.cases) - set(known):
        parser.error(f"unknown cases: {', '.join(unknown)}")
    options.cases = options.cases or known
    return options


@contextlib.contextmanager
def running(load: Callable[[noise.Target], None], servers: Servers, port: int, idle: Callable[[], object]) -> Iterator[None]:
    started = multiprocessing.Event()
    gateway = servers.gateway_ports[servers.ports.index(port)] if isinstance(servers, Silos) else 0

    def run() -> None:
        os.setpgrp()
        load(noise.Target(port, gateway, servers.ports[servers.ports.index(port) - 1], started.set))
    process = multiprocessing.get_context("fork").Process(target=run)
    process.start()
    assert process.pid
    try:
        while not started.wait(0.2):
            idle()
            if not process.is_alive():
                raise Failure("the noisy client did not start")
        yield
        if not process.is_alive():
            raise Failure("the noisy client has ended")
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.join()


def measure_quiet(session: wire.Session, request: bytes, seconds: float) -> tuple[float, float, str]:
    """Returns p50 and p99 in ms, and the harm. A delay counts from the time at which the request was due."""
    delays: list[float] = []
    harm, began = "", time.monotonic()
    while not harm and (due := began + len(delays) * INTERVAL_SECONDS) < began + seconds:
        time.sleep(max(0, due - time.monotonic()))
        try:
            harm = f"error {code}" if (code := session.call(request)) else ""
        except OSError:
            harm = "connection lost"
        now = time.monotonic()
        delays += [now - due - missed * INTERVAL_SECONDS for missed in range(int((now - due) / INTERVAL_SECONDS) + 1)]
    delays.sort()
    return delays[len(delays) // 2] * 1000, delays[len(delays) * 99 // 100] * 1000, harm


def epoch_of(port: int) -> int:
    return int(status_of(port).get("Zxid", "0"), 16) >> 32


def measure_case(options: argparse.Namespace, servers: Servers, port: int, case: str) -> bool:
    """Prints a row, and returns whether the quiet clients were unharmed."""
    reader, writer = wire.Session(port, QUIET_TIMEOUT_MS), wire.Session(port, QUIET_TIMEOUT_MS)
    epoch = epoch_of(port)
    with running(noise.CASES[case], servers, port, lambda: [one.call(wire.get("/quiet")) for one in (reader, writer)]):
        with ThreadPoolExecutor() as pool:
            gets, sets = pool.map(
                measure_quiet, (reader, writer), (wire.get("/quiet"), wire.put("/quiet", b"1")), itertools.repeat(options.seconds))
        try:
            lock = wire.create("/quiet/lock-", b"worker", wire.EPHEMERAL_SEQUENTIAL)
            is_locked = not wire.Session(port, QUIET_TIMEOUT_MS).call(lock)
        except OSError:
            is_locked = False
    harm = {gets[2], sets[2], "no lock for a new session" * (not is_locked),
            "a server has ended" * any(process.poll() is not None for process in servers.processes),
            "an election" * (options.mode == "ensemble" and epoch_of(port) != epoch)} - {""}
    print(f"{case:<20}{gets[0]:>8.1f}{gets[1]:>7.0f}{sets[0]:>9.1f}{sets[1]:>7.0f}{servers.peak_megabytes():>9}  "
          f"{'HARM: ' * bool(harm)}{', '.join(sorted(harm))}", flush=True)
    return not harm


def measure_shares(options: argparse.Namespace, servers: Servers, port: int, case: str) -> bool:
    """Two equally greedy applications with 2 and 200 sessions, on one server or on two."""
    def greedy(sessions: int, path: str, address: str) -> contextlib.AbstractContextManager[None]:
        chunks = itertools.repeat(wire.put(path, bytes(100)) * 500)
        is_far = case == "silo-shares" and sessions > 2
        return running(
            lambda target: noise.flood(target, sessions, chunks, address=address, sends_elsewhere=is_far),
            servers, port, lambda: None)
    paths, observer = ("/noisy/small", "/noisy/other"), wire.Session(port)
    with greedy(200, paths[1], "127.0.0.3"), greedy(2, paths[0], "127.0.0.2"):
        before = [*map(observer.version_of, paths)]
        time.sleep(options.seconds)
        few, many = ((observer.version_of(path) - first) / options.seconds for path, first in zip(paths, before))
    print(f"{case:<20}2 sessions: {few:,.0f} writes/s; 200 sessions: {many:,.0f} writes/s", flush=True)
    return True


def run_case(options: argparse.Namespace, tools: pathlib.Path, case: str) -> bool:
    with Machine(tools, Profile(PROFILES["zones"].flush_us, 0)) as machine:
        servers = ZooKeepers(machine, options.mode, 0) if options.zookeeper else Silos(machine, options.mode, ROOT / SILO)
        try:
            servers.start()
            servers.wait_for_log_grain()
            port = int(servers.hosts(options.at_leader).split(",")[0].partition(":")[2])
            if wire.Session(port).call(*noise.SETUP, *[wire.get("/quiet")] * 20_000):
                raise Failure("the znodes cannot be created")
            servers.wait_until_idle()
            return (measure_shares if case in SHARES else measure_case)(options, servers, port, case)
        except (Failure, OSError) as failure:
            print(f"{case:<20}failed: {failure}", flush=True)
    return False


def main() -> None:
    options = parse_options()
    os.environ["DOTNET_GCHeapHardLimit"] = hex(options.heap << 20)
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    print(f"{'case':<20}{'get p50':>8}{'p99':>7}{'set p50':>9}{'p99':>7}{'peak MB':>9}  (times in ms)", flush=True)
    with tempfile.TemporaryDirectory(prefix="coordination-bench-") as folder:
        compile_tools(pathlib.Path(folder))
        successes = [run_case(options, pathlib.Path(folder), case) for case in options.cases]
    sys.exit(0 if all(successes) else 1)


if __name__ == "__main__":
    main()
