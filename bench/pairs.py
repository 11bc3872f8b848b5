#!/usr/bin/env python3
"""Compares the throughput and the CPU time of two builds of the silo in ten pairs of runs for each load.

    bench/pairs.py OLD/Coordination.Silo.dll NEW/Coordination.Silo.dll [LOAD ...]

The speed of a shared machine drifts within seconds. So the two runs of a pair take turns every 50 ms: while one silo and its load
generator run, the others are stopped. The first turn is an advantage under some loads, so each build has it in one half of a pair.
The environment variable ZKLOAD names another build of the load generator, and NEW_OPTIONS has further options for the new silo.
"""
import contextlib
import json
import os
import pathlib
import shlex
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time

# The measured seconds of half a pair. Loads with checkpoints and garbage collections need more, to contain several of them.
LOADS = {
    "get-50-16": 2, "set-50-16": 4, "create-50-16": 4, "mix-50-16": 3, "get-50-1": 2, "set-50-1": 2, "get-1-1": 2, "set-1-1": 2,
    "fanout-1000-1": None,
}
PAIRS = 10
TURN_SECONDS = 0.05
FANOUT_TURNS = 6
FANOUT_ROUNDS = 25
TIMEOUT_SECONDS = 60


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


@contextlib.contextmanager
def start(arguments, output):
    process = subprocess.Popen(arguments, stdout=output)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def start_silo(assembly, options=""):
    """Returns a stopped silo and its port."""
    port = free_port()
    with tempfile.TemporaryDirectory() as data, tempfile.NamedTemporaryFile() as log:
        arguments = ["--client-port", str(port), "--http-port", "0", "--gateway-port", "0", "--data-dir", data]
        with start(["dotnet", assembly, *arguments, *shlex.split(options)], log) as process:
            deadline = time.monotonic() + TIMEOUT_SECONDS
            while b"  connect  " not in pathlib.Path(log.name).read_bytes():
                if process.poll() is not None or time.monotonic() > deadline:
                    sys.exit(f"{assembly} does not start")
                time.sleep(0.1)
            process.send_signal(signal.SIGSTOP)
            yield process, port


@contextlib.contextmanager
def turn(*processes):
    for process in processes:
        process.send_signal(signal.SIGCONT)
    yield
    for process in reversed(processes):
        process.send_signal(signal.SIGSTOP)


def command(zkload, silo, load, root):
    process, port = silo
    operation, sessions, depth = load.split("-")
    return [zkload, "-h", f"127.0.0.1:{port}", "-p", str(process.pid), "-o", operation, "-c", sessions, "-d", depth, "-R", root]


def measure_throughput(zkload, silos, load, root, warm_up):
    """Returns the operations of each silo per second of its turns, and its CPU time per operation."""
    with contextlib.ExitStack() as stack:
        generators = []
        for silo in silos:
            arguments = [*command(zkload, silo, load, root), "-w", str(warm_up), "-t", str(LOADS[load])]
            generators.append(stack.enter_context(start(arguments, subprocess.PIPE)))
            generators[-1].send_signal(signal.SIGSTOP)
        # Both get equal turns until both have ended, so that neither runs alone.
        began = time.monotonic()
        turns = 0
        while any(generator.poll() is None for generator in generators):
            if time.monotonic() > began + TIMEOUT_SECONDS:
                sys.exit(f"{load} does not end")
            with turn(silos[turns % 2][0], generators[turns % 2]):
                turns += 1
                time.sleep(max(0, began + turns * TURN_SECONDS - time.monotonic()))
        if any(generator.returncode for generator in generators):
            sys.exit(f"{load} has failed")
        results = [json.loads(generator.stdout.read().splitlines()[-1]) for generator in generators]
    return [(2 * result["ops"] / LOADS[load], result["server_cpu_us_per_op"]) for result in results]


def measure_fanout(zkload, silos, load, root):
    """Returns the rounds of each silo per second, and its CPU time per event.

    A stop would count as latency, so each turn is a short run of its own.
    """
    milliseconds, cpu = [0, 0], [0, 0]
    for number in range(2 * FANOUT_TURNS):
        silo = silos[number % 2]
        arguments = [*command(zkload, silo, load, f"{root}-{number}"), "-n", str(FANOUT_ROUNDS)]
        with turn(silo[0]):
            result = json.loads(subprocess.check_output(arguments, timeout=TIMEOUT_SECONDS).splitlines()[-1])
        milliseconds[number % 2] += result["mean_ms"]
        cpu[number % 2] += result["server_cpu_us_per_event"] / FANOUT_TURNS
    return [(1000 * FANOUT_TURNS / total, per_event) for total, per_event in zip(milliseconds, cpu)]


def measure_ratios(zkload, assemblies, load, halves, warm_up):
    """Starts two silos, and returns the ratios of throughput and of CPU time for each half of a pair."""
    with start_silo(assemblies[0]) as old, start_silo(assemblies[1], os.environ.get("NEW_OPTIONS", "")) as new:
        ratios = []
        for half in halves:
            silos = (old, new) if half % 2 else (new, old)
            if LOADS[load]:
                measured = measure_throughput(zkload, silos, load, f"half{half}", warm_up)
            else:
                measured = measure_fanout(zkload, silos, load, f"half{half}")
            figures = dict(zip(silos, measured))
            ratios.append([after / before for before, after in zip(figures[old], figures[new])])
        return ratios


def compare(zkload, assemblies, load):
    if load.startswith("create"):
        # New silos for each half. In trees that keep growing, a full garbage collection takes seconds, and hits only one run.
        halves = [measure_ratios(zkload, assemblies, load, [half], warm_up=3)[0] for half in range(2 * PAIRS)]
    else:
        # The first pair warms up.
        halves = measure_ratios(zkload, assemblies, load, range(2 * PAIRS + 2), warm_up=1)[2:]
    for name, figure in zip(("throughput", "CPU time"), zip(*halves)):
        ratios = [statistics.geometric_mean(pair) for pair in zip(figure[::2], figure[1::2])]
        # Of ten values, the second and the ninth enclose the median with a probability above 95 %.
        ordered = sorted(ratios)
        median = f"{statistics.median(ordered):.3f} ({ordered[1]:.3f} to {ordered[-2]:.3f})"
        print(f"{load:<14} {name:<11} {median}   pairs: {' '.join(f'{ratio:.2f}' for ratio in ratios)}", flush=True)


def main():
    if len(sys.argv) < 3 or not set(sys.argv[3:]) <= set(LOADS):
        sys.exit(f"{__doc__}\nLoads: {' '.join(LOADS)}")
    with tempfile.TemporaryDirectory() as folder:
        zkload = os.environ.get("ZKLOAD")
        if not zkload:
            zkload = f"{folder}/zkload"
            subprocess.check_call(["gcc", "-O2", "-o", zkload, pathlib.Path(__file__).with_name("zkload.c")])
        for load in sys.argv[3:] or LOADS:
            compare(zkload, sys.argv[1:3], load)


if __name__ == "__main__":
    main()
