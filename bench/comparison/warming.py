"""Decides when servers are warm. The rule is the same for all systems."""
import contextlib
import os
import pathlib
import statistics
from collections.abc import Callable

from .machine import Failure
from .servers import Servers

ROUND_SECONDS = 2
# A silo optimizes a method after 1,000 calls. Before that, its rate is steady and its compiler idle, although it is cold.
MIN_OPERATIONS_PER_SERVER = 3000
COMPARED_ROUNDS = 2
MAX_GROWTH = 1.05
# The noise of a shared machine can hide a rate that still grows. It does not hide a busy compiler.
MAX_COMPILER_SHARE = 0.05
MAX_ROUNDS = 150
# Linux shortens the names of threads to 15 characters.
COMPILER_THREADS = ("C1 CompilerThre", "C2 CompilerThre", ".NET Tiered Com")


def read_compiler_seconds(servers: Servers) -> dict[str, float]:
    """Returns the CPU time of each thread that compiles."""
    seconds = {}
    for process in servers.processes:
        for thread in pathlib.Path(f"/proc/{process.pid}/task").iterdir():
            with contextlib.suppress(OSError):
                name, _, fields = (thread / "stat").read_text().rpartition(")")
                if name.endswith(COMPILER_THREADS):
                    seconds[thread.name] = sum(map(int, fields.split()[11:13])) / os.sysconf("SC_CLK_TCK")
    return seconds


def has_stopped_growing(rates: list[float]) -> bool:
    earlier, last = rates[-2 * COMPARED_ROUNDS:-COMPARED_ROUNDS], rates[-COMPARED_ROUNDS:]
    return len(earlier) == COMPARED_ROUNDS and statistics.mean(last) <= MAX_GROWTH * statistics.mean(earlier)


def warm(servers: Servers, loaded: int, run_round: Callable[[], tuple[float, int]], is_quick: bool) -> list[float]:
    """Repeats a round of a load on `loaded` servers, which returns its rate and its operations. Returns the rates of all rounds."""
    rates: list[float] = []
    missing = MIN_OPERATIONS_PER_SERVER * loaded
    while len(rates) < MAX_ROUNDS:
        cpu_before = servers.cpu_seconds()
        before = read_compiler_seconds(servers)
        rate, operations = run_round()
        rates.append(rate)
        missing -= operations
        compiling = sum(seconds - before.get(thread, 0) for thread, seconds in read_compiler_seconds(servers).items())
        is_steady = has_stopped_growing(rates) and compiling <= MAX_COMPILER_SHARE * (servers.cpu_seconds() - cpu_before)
        if missing <= 0 and (is_quick or is_steady):
            return rates
    raise Failure(f"the servers are not warm after {MAX_ROUNDS} rounds: {rates}")
