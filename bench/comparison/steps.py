"""The steps of the published run. Each yields lines of the record."""
import os
import re
import signal
import statistics
import subprocess
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

from .contest import Contest, Method, Side, Turn
from .loads import Load, parse_loads
from .machine import ROOT, Failure
from .report import BUSIEST, RATE, ZOOKEEPER, format_ratio

BASIC_LOADS = "get 50x16, set 1x1, set 3x1, set 50x1, set 50x16"
SMALL_LOADS = "locks 1x50, handoff 50x1, register 8x1, register 50x1, set 50x1 1kB"
LARGE_SETS = "set 50x4 10kB, set 1x1 100kB, set 4x1 900kB"
INDEPENDENT = "independent 30, independent 300, independent 3000"
IDLE = "idle 10"
# Each further round makes the run six minutes longer.
ROUNDS = 3
ORLEANS_SILOS = (1, 3, 5)
SCALING_SILOS = (3, 7, 13)
ZNODES = 1_000_000
FAILOVER_ROUNDS = {"ensemble": 5, "postgres": 3}
NOISE = ("small-reads", "small-writes", "large-writes")
NOISE_ROUNDS = 5
MAX_PROGRAM_SECONDS = 1800

Line = dict[str, Any]
Step = Callable[[Contest], Iterator[Line]]


def figures_of(turns: list[Turn], side: Side, transport: str = "") -> list[dict[str, float]]:
    return [turn.figures for turn in turns if (turn.side, turn.transport) == (side, transport)]


def measure_load(sides: list[Side], load: Load, rounds: int, contest: Contest) -> Iterator[Line]:
    for side, _, number, row, figures in contest.measure(sides, load, Method(rounds)):
        for mode in ("ensemble", "postgres") if side.jars and side.mode == "ensemble" else (side.mode,):
            yield {"mode": mode, "profile": side.profile, "row": row, "servers": side.name, "round": number, "figures": figures}


def measure_regions(side: Side, contest: Contest) -> Iterator[Line]:
    """The simulated links determine these times, so one turn is enough."""
    figures = {turn.row: turn.figures["p50 ms"] for load in parse_loads("get 1x1, set 1x1, set 1x1 leader")
               for turn in contest.measure([side], load, Method(rounds=1, is_quick=True))}
    yield {"table": "regions", "row": f"{side.mode}: {side.name}", "figures": figures}


def measure_orleans(sides: list[Side], load: Load, contest: Contest) -> Iterator[Line]:
    turns = contest.measure(sides, load, Method(ROUNDS))
    for side in sides:
        rounds = {transport: figures_of(turns, side, transport) for transport in load.transports}
        rates = {transport: statistics.median(figures[RATE] for figures in rounds[transport]) for transport in rounds}
        yield {"table": "orleans", "row": f"{side.name}: {load.name.removeprefix('orleans-')}", "rounds": rounds,
               "figures": {**rates, "ratio": format_ratio(rounds["Orleans"], rounds["TCP"], RATE, with_range=True)}}


def measure_scaling(side: Side, contest: Contest) -> Iterator[Line]:
    """The sizes run one after the other, because the idle silos of the other sizes would take a quarter of two cores."""
    rounds = {load.name: figures_of(contest.measure([side], load, Method(ROUNDS, seconds=2)), side)
              for load in parse_loads("set 50x16, set 50x1")}
    yield {"table": "scaling", "row": side.name, "rounds": rounds,
           "figures": {load: statistics.median(figures[BUSIEST] for figures in rounds[load]) for load in rounds}}


def measure_tree(side: Side, contest: Contest) -> Iterator[Line]:
    contest.close()
    series = contest.start(side)
    series.servers.wait_until_idle()
    figures = {"empty, MB": series.servers.peak_megabytes()}
    rows = series.measure_restart(*parse_loads(f"restart {ZNODES}"))
    _, creates = next(rows)
    figures["filled, MB"] = series.servers.peak_megabytes()
    _, restart = next(rows)
    figures["idle after the last create, s"] = creates["idle after s"]
    figures["restart, s"] = restart["serves after s"]
    yield {"table": "tree", "row": side.name, "figures": figures}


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


def summarize_neighbours(runs: list[tuple[str, str]]) -> str | float:
    """Takes the p99 and the harm of each run. Harm in a single run must not vanish in a median."""
    harms = [harm for _, harm in runs if harm]
    if harms:
        return f"{statistics.mode(harms)} (harm in {len(harms)} of {len(runs)} rounds)"
    return statistics.median(int(p99) for p99, _ in runs)


def measure_neighbours(name: str) -> Iterator[Line]:
    command = f"bench/neighbours.py {' '.join(NOISE)}{' --zookeeper' * (name == ZOOKEEPER)}"
    pattern = r"(\S+) +[\d.]+ +(\d+) +[\d.]+ +(\d+) +\d+  (?:HARM: (.+))?"
    # Harm to the quiet client sets the exit code, and is a result.
    rows = [row for _ in range(NOISE_ROUNDS) for row in read_program(command, pattern, len(NOISE), may_fail=True)]
    for case in NOISE:
        runs = [row[1:] for row in rows if row[0] == case]
        yield {"table": "neighbours", "row": case.replace("-", " "), "rounds": runs,
               "figures": {f"{name}: get": summarize_neighbours([(get, harm) for get, _, harm in runs]),
                           f"{name}: set": summarize_neighbours([(put, harm) for _, put, harm in runs]), "rounds": len(runs)}}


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


def measure_alone(measure: Callable[[], Iterator[Line]], contest: Contest) -> Iterator[Line]:
    contest.close()
    return measure()


def plan_steps(jars: dict[str, list[Path]]) -> dict[str, Step]:
    """Takes the class path of each ZooKeeper by its name in the record. Consecutive steps share the servers of equal sides."""
    steps: dict[str, Step] = {}

    def add(name: str, measure: Callable[..., Iterator[Line]], *arguments: object) -> None:
        steps[name.lower().replace(" ", "-")] = partial(measure, *arguments)

    def add_program(name: str, measure: Callable[..., Iterator[Line]], *arguments: object) -> None:
        add(name, measure_alone, partial(measure, *arguments))

    def add_loads(group: str, sides: list[Side], names: str, rounds: int = ROUNDS) -> None:
        for load in parse_loads(names):
            add(f"{group} {load.name}", measure_load, sides, load, rounds)

    def sides_of(mode: str, profile: str) -> list[Side]:
        return [Side("silos", mode, profile), *(Side(name, mode, profile, tuple(jars[name])) for name in jars)]

    # Creates are last, because they grow the tree.
    add_loads("zones one", sides_of("standalone", "zones"), f"{BASIC_LOADS}, {SMALL_LOADS}, {LARGE_SETS}, create 50x4 10kB")
    three = [*sides_of("ensemble", "zones"), Side("silos", "postgres", "zones")]
    add_loads("zones three", [*three, Side("silos", "standby", "zones")], BASIC_LOADS)
    add_loads("zones three", three, f"{SMALL_LOADS}, {INDEPENDENT}, {LARGE_SETS}")
    add_loads("zones three", three, IDLE, rounds=1)
    add_loads("local", sides_of("standalone", "local"), "set 3x1, set 50x16")
    for mode in FAILOVER_ROUNDS:
        add_program(f"failover {mode}", measure_failover, mode)
    on_postgres = [Side(f"PostgreSQL, {size} silo{'s' * (size > 1)}", "postgres", "local", size=size) for size in ORLEANS_SILOS]
    # 15 sessions can be spread evenly over each number of silos.
    for sides, shape in (([Side("standalone", "standalone", "local")], "3x50"), ([Side("ensemble", "ensemble", "local")], "3x50"),
                         (on_postgres, "15x10")):
        for operation in ("get", "set"):
            add(f"orleans {sides[0].mode} {operation}", measure_orleans, sides, *parse_loads(f"orleans-{operation} {shape}"))
    for size in SCALING_SILOS:
        add(f"scaling {size}", measure_scaling, Side(f"{size} silos", "observer", "local", size=size, loaded=3))
    for side in (*sides_of("ensemble", "regions")[:2], Side("silos", "observer", "regions")):
        add(f"regions {side.mode} {side.name}", measure_regions, side)
    for side in sides_of("standalone", "local")[:2]:
        add(f"tree {side.name}", measure_tree, side)
    for name in ("silos", ZOOKEEPER):
        add_program(f"neighbours {name}", measure_neighbours, name)
    for name, waiting in (("silos", 10_000), ("silos", ZNODES), (ZOOKEEPER, 10_000)):
        add_program(f"queue {name} {waiting}", measure_queue, name, waiting)
    add_program("backup", measure_tool, "backup", "verify", 2)
    add_program("migration", measure_tool, "migration", "migration", 5)
    return steps
