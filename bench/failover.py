#!/usr/bin/env python3
"""Measures how long the clients of the other silos wait when one of three silos fails. See bench/README.md."""
import argparse
import pathlib
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from comparison import wire
from comparison.machine import PROFILES, ROOT, Failure, Machine, compile_tools
from comparison.servers import SILO, Silos

FAULTS = ("follower-killed", "leader-killed", "leader-frozen")
ZNODES = 100_000
# Before the fault, and after it.
LOAD_SECONDS = 1.5
# A term of the log grain that fails soon delays the next one by up to a minute.
MAX_TERM_WAIT_SECONDS = 120
MAX_ATTEMPTS = 5


def start_load(silos: Silos, ports: list[int], options: str) -> subprocess.Popen[bytes]:
    command = [silos.machine.tools / "zkload", "-h", ",".join(f"127.0.0.1:{port}" for port in ports), *options.split()]
    load: subprocess.Popen[bytes] = silos.machine.start(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return load


def probe(port: int, seconds: float) -> list[float]:
    """Sends one set after the other, and returns the times of the start and of each response."""
    times = [time.monotonic()]
    session = wire.Session(port)
    while times[-1] < times[0] + seconds:
        if code := session.call(wire.put("/", b"")):
            raise Failure(f"a set at a silo that did not fail has returned {code}")
        times.append(time.monotonic())
    session.call(wire.close_session())
    return times


def current_writer(silos: Silos) -> int | None:
    """Returns the index of the leader, or on PostgreSQL that of the log grain's silo. None unless both others follow it."""
    if not silos.databases:
        roles = silos.roles()
        return [*roles.values()].index("leader") if roles else None
    states = [re.findall("log grain on (this|another) silo|Taking turns", log)[-1:] for log in silos.read_logs()]
    return states.index(["this"]) if sorted(states) == [["another"], ["another"], ["this"]] else None


def wait_for_writer(silos: Silos) -> int:
    silos.wait_until(silos.roles)
    deadline = time.monotonic() + MAX_TERM_WAIT_SECONDS
    while (writer := current_writer(silos)) is None:
        if time.monotonic() > deadline:
            raise Failure(f"the silos have no single writer after {MAX_TERM_WAIT_SECONDS} s{silos.machine.end_of_logs()}")
        # A term needs writes of several silos.
        for port in silos.ports:
            probe(port, 0.05)
        time.sleep(0.5)
    return writer


def measure_round(silos: Silos, fault: str) -> float:
    for _ in range(MAX_ATTEMPTS):
        if (wait := try_round(silos, fault)) is not None:
            return wait
        print(f"The writer has changed before the fault {fault}; repeating the round", file=sys.stderr)
    raise Failure(f"the writer has changed before the fault in {MAX_ATTEMPTS} rounds{silos.machine.end_of_logs()}")


def try_round(silos: Silos, fault: str) -> float | None:
    """Returns the longest wait in ms. Causes no fault and returns None if the victim has lost its role under the load."""
    writer = wait_for_writer(silos)
    victim = (writer + 1) % len(silos.ports) if fault == "follower-killed" else writer
    process = silos.processes[victim]
    others = [port for port in silos.ports if port != silos.ports[victim]]
    loaded = [others, [silos.ports[victim]]] if silos.databases else [others]
    loads = [start_load(silos, ports, f"-o set -c {10 * len(ports)} -d 4 -t 60 -w 0") for ports in loaded]
    with ThreadPoolExecutor() as pool:
        probes = [pool.submit(probe, port, 2 * LOAD_SECONDS) for port in others]
        time.sleep(LOAD_SECONDS)
        has_same_writer = current_writer(silos) == writer
        failed = time.monotonic()
        if has_same_writer:
            process.send_signal(signal.SIGSTOP if fault == "leader-frozen" else signal.SIGKILL)
    responses = [one.result() for one in probes]
    if loads[0].poll() is not None:
        raise Failure("the load on the silos that did not fail has ended")
    for load in loads:
        load.kill()
    if not has_same_writer:
        return None
    if fault == "leader-frozen":
        process.send_signal(signal.SIGCONT)
    else:
        process.wait()
        silos.log_of(victim).unlink()
        silos.processes[victim] = silos.machine.start_server(f"server{victim + 1}", silos.commands[victim])
    return 1000 * max(end - begin for times in responses for begin, end in zip(times, times[1:]) if end > failed)


def measure(options: argparse.Namespace, silos: Silos) -> None:
    silos.start()
    silos.wait_for_log_grain()
    if start_load(silos, silos.ports, f"-o create -c 50 -n {ZNODES} -R tree").wait():
        raise Failure("the znodes cannot be created")
    for fault in options.faults or FAULTS:
        waits = [measure_round(silos, fault) for _ in range(options.rounds)]
        print(f"{fault}: median {statistics.median(waits):.0f} ms, maximum {max(waits):.0f} ms", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rounds", nargs="?", type=int, default=10, help="default: 10")
    parser.add_argument("faults", nargs="*", metavar="FAULT", help=f"default: all of {', '.join(FAULTS)}")
    parser.add_argument("--mode", choices=("ensemble", "postgres"), default="ensemble")
    options = parser.parse_args()
    if options.rounds < 1 or not set(options.faults) <= set(FAULTS):
        parser.error(f"it needs at least one round, and the faults are {', '.join(FAULTS)}")
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    with tempfile.TemporaryDirectory(prefix="coordination-bench-") as folder:
        compile_tools(pathlib.Path(folder))
        with Machine(pathlib.Path(folder), PROFILES["local"]) as machine:
            try:
                measure(options, Silos(machine, options.mode, ROOT / SILO))
            except (Failure, OSError) as failure:
                sys.exit(f"failed: {failure}")


if __name__ == "__main__":
    main()
