"""Measures a load on several sides in short turns, so that a slow phase of the machine slows all of them."""
import os
import random
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple, TypeVar

from .loads import Load, Series
from .machine import PROFILES, ROOT, Failure, Machine
from .report import OTHER_SIDES
from .servers import SILO, Silos, ZooKeepers

T = TypeVar("T")


class Side(NamedTuple):
    """ZooKeeper servers if it has a class path, and otherwise silos."""
    name: str
    mode: str
    profile: str
    jars: tuple[Path, ...] = ()
    checkout: Path = ROOT
    # The number of silos, if it differs from that of the mode.
    size: int | None = None
    # The number of servers that get sessions, if not all of them do.
    loaded: int | None = None


class Method(NamedTuple):
    rounds: int = 5
    seconds: int = 1
    # A short warm-up does not wait until the compilers have finished.
    is_quick: bool = False


class Turn(NamedTuple):
    side: Side
    # Empty unless the load compares TCP with Orleans.
    transport: str
    round: int
    row: str
    figures: dict[str, float]


def shuffle_rounds(entrants: Sequence[T], rounds: int, seed: str) -> Iterator[tuple[int, T]]:
    """Yields each entrant once in each round. The seed fixes the order before any result exists."""
    generator = random.Random(seed)
    for number in range(1, rounds + 1):
        yield from ((number, entrant) for entrant in generator.sample(entrants, len(entrants)))


class Contest:
    """Keeps the servers of a side running, and warm, for as long as consecutive loads use that side."""

    def __init__(self, tools: Path) -> None:
        self.tools = tools
        self.machines: dict[Side, Machine] = {}
        self.running: dict[Side, Series] = {}
        self.warm_ups: list[dict[str, object]] = []

    def close(self, keep: Sequence[Side] = ()) -> None:
        for side in [side for side in self.machines if side not in keep]:
            self.running.pop(side, None)
            self.machines.pop(side).close()

    def start(self, side: Side, znodes: int = 0) -> Series:
        machine = self.machines[side] = Machine(self.tools, PROFILES[side.profile])
        servers = (ZooKeepers(machine, side.mode, znodes, side.jars) if side.jars
                   else Silos(machine, side.mode, side.checkout / SILO, size=side.size))
        servers.start()
        servers.wait_for_log_grain()
        self.running[side] = Series(servers, side.loaded)
        return self.running[side]

    def measure(self, sides: Sequence[Side], load: Load, method: Method) -> list[Turn]:
        """Returns the turns in the order of the sides, and then of the rounds. A failure stops all sides."""
        entrants = [(side, transport) for side in sides for transport in load.transports]
        turns: list[Turn] = []
        try:
            self.close(keep=() if load.restarts else sides)
            for side in () if load.restarts else sides:
                self.prepare(side, load, method)
            for number, (side, transport) in shuffle_rounds(entrants, method.rounds, load.name):
                # These loads need new servers for each turn.
                if load.restarts:
                    self.prepare(side, load, method)
                turns += [Turn(side, transport, number, *result) for result in self.take_turn(side, transport, load, method)]
                if load.restarts:
                    self.close()
        except Failure as failure:
            # The sessions of the failed load are still open.
            self.close()
            raise Failure(f"{load.name} has failed in the turn of {side.name} ({side.mode}): {failure}") from failure
        return sorted(turns, key=lambda turn: entrants.index((turn.side, turn.transport)))

    def prepare(self, side: Side, load: Load, method: Method) -> None:
        series = self.running.get(side) or self.start(side, load.znodes)
        for kind, rates in series.warm_up(load, method.is_quick):
            self.warm_ups.append({"mode": side.mode, "profile": side.profile, "servers": side.name, "warm-up": {kind: rates}})
        os.sync()

    def take_warm_ups(self) -> list[dict[str, object]]:
        """Returns the rates of the warm-ups since the last call, as lines of a record."""
        lines, self.warm_ups = self.warm_ups, []
        return lines

    def take_turn(self, side: Side, transport: str, load: Load, method: Method) -> list[tuple[str, dict[str, float]]]:
        def cpu_of_others() -> float:
            return float(sum(series.servers.cpu_seconds() for other, series in self.running.items() if other != side))
        began, before = time.monotonic(), cpu_of_others()
        results = [*self.running[side].measure(load, method.seconds, transport)]
        percent = 100 * (cpu_of_others() - before) / (time.monotonic() - began)
        # Otherwise the kernel would write this side's dirty pages during the next turn.
        os.sync()
        return [(row, {**figures, OTHER_SIDES: percent}) for row, figures in results]
