"""The steps of the published run. Each starts its own servers, and yields lines of the record."""
import contextlib
import os
import re
import signal
import statistics
import subprocess
from argparse import Namespace
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from .loads import Series, parse_loads
from .machine import PROFILES, ROOT, Failure, Machine
from .report import RATE, WITHOUT_VALUE_FILES, ZOOKEEPER
from .servers import SILO, Servers, Silos, ZooKeepers

SMALL_SETS = "set 3x1, set 50x1, set 50x16"
LARGE_SETS = "set 50x4 10kB, set 1x1 100kB, set 10x2 100kB, set 4x1 900kB"
ALL_LOADS = f"get 50x16, set 1x1, {SMALL_SETS}, locks 1x50, handoff 50x1, register 8x1, register 50x1, set 50x1 1kB, {LARGE_SETS}"
CREATES = "create 50x4 10kB"
IDLE = "idle 10"
PASSES = 3
SMALL_SECONDS = 2
LARGE_SECONDS = 3
ZNODES = 1_000_000
FAILOVER_ROUNDS = {"ensemble": 5, "postgres": 3}
NOISE = ("small-reads", "small-writes", "large-writes")
MAX_PROGRAM_SECONDS = 1800

Line = dict[str, Any]
Step = Callable[[], Iterator[Line]]


class Setup(NamedTuple):
    tools: Path
    # The class path of each version, by its name in the record.
    zookeepers: dict[str, list[Path]]


@contextlib.contextmanager
def started(setup: Setup, mode: str, profile: str, name: str) -> Iterator[Servers]:
    with Machine(setup.tools, PROFILES[profile]) as machine:
        servers = (ZooKeepers(machine, mode, 0, setup.zookeepers[name]) if name in setup.zookeepers
                   else Silos(machine, mode, ROOT / SILO, not name.endswith(WITHOUT_VALUE_FILES)))
        servers.start()
        servers.wait_for_log_grain()
        yield servers


def series_of(servers: Servers, seconds: int = SMALL_SECONDS, quick: bool = True) -> Series:
    return Series(servers, Namespace(seconds=seconds, quick=quick))


def measure_loads(setup: Setup, mode: str, profile: str, name: str, names: str) -> Iterator[Line]:
    """A warm-up takes longer than all loads, so the passes share one. Creates run once and last, because they grow the tree."""
    loads = parse_loads(names)
    tables = ("ensemble", "postgres") if mode == "ensemble" and name in setup.zookeepers else (mode,)
    with started(setup, mode, profile, name) as servers:
        yield {"mode": mode, "profile": profile, "servers": name, "warm-up": series_of(servers, quick=False).warm_up(loads)}
        small = series_of(servers)
        large = series_of(servers, LARGE_SECONDS)
        is_idle = True
        for run in range(1, PASSES + 1):
            for load in (load for load in loads if run == PASSES or load.name not in (CREATES, IDLE)):
                # Otherwise the checkpoint of the small loads would count in the bytes of a large one.
                if load.value_bytes and not is_idle:
                    servers.wait_until_idle()
                [(row, _, figures)] = (large if load.value_bytes else small).measure(load)
                is_idle = bool(load.value_bytes)
                for table in tables:
                    yield {"mode": table, "profile": profile, "row": row, "servers": name, "run": run, "figures": figures}


def measure_regions(setup: Setup, mode: str, name: str) -> Iterator[Line]:
    loads = parse_loads("get 1x1, set 1x1, set 1x1 leader")
    with started(setup, mode, "regions", name) as servers:
        series = series_of(servers)
        series.warm_up(loads)
        figures = {row: figures["p50 ms"] for load in loads for row, _, figures in series.measure(load)}
        yield {"table": "regions", "row": f"{mode}: {name}", "figures": figures}


def measure_orleans(setup: Setup, mode: str) -> Iterator[Line]:
    with started(setup, mode, "local", "silos") as servers:
        series = series_of(servers)
        series.warm_up([])
        for load in parse_loads("orleans-get 3x50, orleans-set 3x50"):
            passes = [{transport: figures[RATE] for _, transport, figures in series.measure(load)} for _ in range(PASSES)]
            rates = {transport: statistics.median(one[transport] for one in passes) for transport in passes[0]}
            yield {"table": "orleans", "row": f"{mode}: {load.name.removeprefix('orleans-')}", "passes": passes,
                   "figures": {**rates, "ratio": rates["Orleans"] / rates["TCP"]}}


def measure_tree(setup: Setup, name: str) -> Iterator[Line]:
    with started(setup, "standalone", "local", name) as servers:
        servers.wait_until_idle()
        figures = {"empty, MB": servers.peak_megabytes()}
        rows = series_of(servers).measure(*parse_loads(f"restart {ZNODES}"))
        _, _, creates = next(rows)
        figures["filled, MB"] = servers.peak_megabytes()
        _, _, restart = next(rows)
        figures["idle after the last create, s"] = creates["idle after s"]
        figures["restart, s"] = restart["serves after s"]
        yield {"table": "tree", "row": name, "figures": figures}


def read_program(command: str, pattern: str, count: int, may_fail: bool = False) -> list[tuple[str, ...]]:
    """Runs a program of bench, and returns the groups of the lines that match, of which it must print `count`."""
    with subprocess.Popen(command.split(), cwd=ROOT, env={**os.environ, "ZNODES": str(ZNODES)}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True) as program:
        try:
            output, _ = program.communicate(timeout=MAX_PROGRAM_SECONDS)
        finally:
            if program.poll() is None:
                os.killpg(program.pid, signal.SIGTERM)
    rows = [match.groups("") for match in re.finditer(f"^{pattern}$", output, re.MULTILINE)]
    if len(rows) != count or (program.returncode and not may_fail):
        raise Failure(f"{command} has ended with {program.returncode}, and with {len(rows)} of {count} results:\n{output}")
    return rows


def measure_failover(mode: str) -> Iterator[Line]:
    rounds = FAILOVER_ROUNDS[mode]
    rows = read_program(f"bench/failover.py --mode {mode} {rounds}", r"(\S+): median (\d+) ms, maximum (\d+) ms", 3)
    for fault, median, maximum in rows:
        yield {"table": "failover", "row": f"{mode}: {fault.replace('-', ' ')}",
               "figures": {"median, ms": int(median), "maximum, ms": int(maximum), "rounds": rounds}}


def measure_neighbours(name: str) -> Iterator[Line]:
    command = f"bench/neighbours.py {' '.join(NOISE)}{' --zookeeper' * (name == ZOOKEEPER)}"
    # Harm to the quiet client sets the exit code, and is a result.
    rows = read_program(command, r"(\S+) +[\d.]+ +(\d+) +[\d.]+ +(\d+) +\d+  (?:HARM: (.+))?", len(NOISE), may_fail=True)
    for case, get, put, harm in rows:
        yield {"table": "neighbours", "row": case.replace("-", " "),
               "figures": {f"{name}: get": harm or int(get), f"{name}: set": harm or int(put)}}


def measure_queue(name: str, waiting: int) -> Iterator[Line]:
    command = f"bench/queues.py --waiting {waiting}{' --zookeeper' * (name == ZOOKEEPER)}"
    [row] = read_program(command, r"(\S+) elements/s; for each, (\S+) requests and (\S+) bytes", 1)
    columns = ("elements per second", "requests for each", "bytes for each")
    yield {"table": "queues", "row": f"{name}, {waiting:,} waiting",
           "figures": {column: float(text.replace(",", "")) for column, text in zip(columns, row)}}


def measure_tool(table: str, part: str, count: int) -> Iterator[Line]:
    for row, seconds, kilobytes in read_program(f"bench/tool.sh {part}", r"([a-z ]+): ([\d.]+) s(?:, (\d+) kB)?", count):
        memory = {"memory, MB": int(kilobytes) / 1024} if kilobytes else {}
        yield {"table": table, "row": row, "figures": {"time, s": float(seconds), **memory}}


def plan_steps(setup: Setup) -> dict[str, Step]:
    steps: dict[str, Step] = {}

    def add(name: str, measure: Callable[..., Iterator[Line]], *arguments: object) -> None:
        steps[name.lower().replace(" ", "-")] = partial(measure, *arguments)

    def add_loads(mode: str, profile: str, names: list[str], loads: str) -> None:
        for name in names:
            add(f"{profile} {mode} {name}", measure_loads, setup, mode, profile, name, loads)

    # The speed of a machine drifts, so the silos run between the ZooKeepers with which they are compared.
    first, *others = setup.zookeepers
    for mode, last in (("standalone", CREATES), ("ensemble", IDLE)):
        add_loads(mode, "zones", [first, "silos"], f"{ALL_LOADS}, {last}")
        add_loads(mode, "zones", ["silos" + WITHOUT_VALUE_FILES], f"{LARGE_SETS}, {CREATES}" if last == CREATES else LARGE_SETS)
        add_loads(mode, "zones", others, f"{ALL_LOADS}, {last}")
    add_loads("postgres", "zones", ["silos"], f"{ALL_LOADS}, {IDLE}")
    add_loads("standalone", "local", [first, "silos", *others], SMALL_SETS)
    for mode in FAILOVER_ROUNDS:
        add(f"failover {mode}", measure_failover, mode)
    for mode in ("standalone", "ensemble"):
        add(f"orleans {mode}", measure_orleans, setup, mode)
    for mode, name in (("ensemble", "silos"), ("ensemble", ZOOKEEPER), ("observer", "silos")):
        add(f"regions {mode} {name}", measure_regions, setup, mode, name)
    for name in ("silos", ZOOKEEPER):
        add(f"tree {name}", measure_tree, setup, name)
    for name in ("silos", ZOOKEEPER):
        add(f"neighbours {name}", measure_neighbours, name)
    for name, waiting in (("silos", 10_000), ("silos", ZNODES), (ZOOKEEPER, 10_000)):
        add(f"queue {name} {waiting}", measure_queue, name, waiting)
    add("backup", measure_tool, "backup", "verify", 2)
    add("migration", measure_tool, "migration", "migration", 5)
    return steps
