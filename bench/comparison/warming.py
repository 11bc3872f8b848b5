"""Decides when servers and clients are warm. The rule is the same for all systems."""
import contextlib
import pathlib
import statistics
import time
from collections.abc import Callable, Sequence

from .machine import Failure, usage_of
from .servers import Servers

ROUND_SECONDS = 2
# A silo optimizes a method after 1,000 calls. Before that, its rate is steady and its compiler idle, although it is cold.
MIN_OPERATIONS_PER_SERVER = 3000
COMPARED_ROUNDS = 2
MAX_GROWTH = 1.05
# The noise of a shared machine can hide a rate that still grows. It does not hide a busy compiler.
MAX_COMPILER_SHARE = 0.05
MAX_ROUNDS = 150
MAX_IDLE_COMPILING_SECONDS = 600
# Linux shortens the names of threads to 15 characters.
COMPILER_THREADS = ("C1 CompilerThre", "C2 CompilerThre", ".NET Tiered Com")


class Compilers:
    """Counts the CPU time that the compilers of some processes use from now on."""

    def __init__(self, process_ids: Sequence[int]) -> None:
        self.process_ids = process_ids
        self.first = self.read_threads()
        self.last = dict(self.first)

    def read_threads(self) -> dict[str, float]:
        seconds = {}
        for thread in (thread for id in self.process_ids for thread in pathlib.Path(f"/proc/{id}/task").glob("*")):
            with contextlib.suppress(OSError):
                if (thread / "comm").read_text().strip() in COMPILER_THREADS:
                    seconds[thread.name] = int((thread / "schedstat").read_text().split()[0]) / 1e9
        return seconds

    def read_seconds(self) -> float:
        """Call it at least every ROUND_SECONDS, because .NET's compiler thread ends after 4 s without work."""
        self.last.update(self.read_threads())
        return sum(seconds - self.first.get(thread, 0) for thread, seconds in self.last.items())


def has_stopped_growing(rates: list[float]) -> bool:
    earlier, last = rates[-2 * COMPARED_ROUNDS:-COMPARED_ROUNDS], rates[-COMPARED_ROUNDS:]
    return len(earlier) == COMPARED_ROUNDS and statistics.mean(last) <= MAX_GROWTH * statistics.mean(earlier)


def warm(servers: Servers, loaded: int, run_round: Callable[[], tuple[float, int]], is_quick: bool,
         client_ids: Sequence[int] = ()) -> list[float]:
    """Repeats a round of a load on `loaded` servers, which returns its rate and its operations. Returns the rates of all rounds."""
    def read_cpu_seconds() -> float:
        return float(servers.cpu_seconds() + sum(usage.cpu_seconds for usage in map(usage_of, client_ids) if usage))
    rates: list[float] = []
    missing = MIN_OPERATIONS_PER_SERVER * loaded
    while len(rates) < MAX_ROUNDS:
        cpu_before = read_cpu_seconds()
        compilers = Compilers([*(process.pid for process in servers.processes), *client_ids])
        rate, operations = run_round()
        rates.append(rate)
        missing -= operations
        compiling = compilers.read_seconds()
        is_steady = has_stopped_growing(rates) and compiling <= MAX_COMPILER_SHARE * (read_cpu_seconds() - cpu_before)
        if missing <= 0 and (is_quick or is_steady):
            return rates
    raise Failure(f"the servers are not warm after {MAX_ROUNDS} rounds: {rates}")


def measure_without_compilers(servers: Servers, seconds: int) -> list[float]:
    """Returns the percent of a core that each server and then the database use, in the first period in which the compilers rest.
    The code that runs without clients is called rarely, so a silo optimizes it minutes after the code of a load."""
    deadline = time.monotonic() + MAX_IDLE_COMPILING_SECONDS
    while (began := time.monotonic()) < deadline:
        before = servers.usages()
        compilers = Compilers([process.pid for process in servers.processes])
        for _ in range(seconds):
            time.sleep(1)
            compiling = compilers.read_seconds()
        used = [new.cpu_seconds - old.cpu_seconds for old, new in zip(before, servers.usages())]
        if compiling <= MAX_COMPILER_SHARE * sum(used[:len(servers.processes)]):
            return [100 * cpu_seconds / (time.monotonic() - began) for cpu_seconds in used]
    raise Failure(f"the idle servers still compile after {MAX_IDLE_COMPILING_SECONDS} s")
