"""The loads, and how each is measured on running servers."""
import argparse
import collections
import itertools
import json
import re
import subprocess
import threading
import time

from .client import MAX_EXTRA_SECONDS, Client
from .machine import Failure
from .report import BUSIEST, IDLE_AFTER, MEAN, RATE
from .warming import ROUND_SECONDS, measure_without_compilers, warm

# Creates are last, because a large tree makes ZooKeeper's snapshots more expensive under every later load.
DEFAULT_LOADS = """idle 20, get 1x1, get 50x1, get 50x16, set 1x1, set 1x1 leader, set 3x1, set 50x1, set 50x16, mix 50x1,
    mix 50x16, locks 1x50, handoff 50x1, queue 10x1, register 8x1, register 50x1, multi 50x1, missing 50x1, duplicate 50x1,
    independent 30, independent 300, independent 3000,
    fanout 1000, set 50x4 10kB, set 1x1 100kB, set 10x2 100kB, set 4x1 900kB, get 10x2 100kB, create 50x16, create 50x4 10kB,
    orleans-get 3x1, orleans-get 3x50, orleans-set 3x1, orleans-set 3x50, restart 1000000, kill 10x2 100kB"""
NUMBER = "[1-9][0-9]*"
FORMS = (
    rf"(get|exists|children|set|mix|create|delete|missing|duplicate|multi|locks|queue) ({NUMBER})x({NUMBER})( leader)?",
    rf"(get|set|create|kill) ({NUMBER})x({NUMBER})() ({NUMBER})kB(?: json)?",
    rf"(handoff|register) ({NUMBER})x(1)( leader)?",
    rf"(orleans-get|orleans-set|orleans-lock) ({NUMBER})x({NUMBER})()",
    rf"(independent|fanout|idle|restart|crash) ({NUMBER})()()",
)
# Lets all workers get into their rhythm before the measured seconds.
RAMP_SECONDS = 0.25
# A turn ends after this time without background work.
IDLE_WINDOW_SECONDS = 0.25
# Loads with their own size of values have longer turns, so that a turn can contain checkpoints and garbage collections.
VALUES_TIME_FACTOR = 2
# A silo counts as idle 10 s after its last write.
QUIET_SECONDS = 11
FANOUT_ROUNDS = 200
# One lock would need more than a minute for the operations of a warm-up.
WARM_UP_LOCKS = 10
INDEPENDENT_SESSIONS = 30
# For each session. Further writes wait in the load generator, and that time counts.
MAX_INDEPENDENT_IN_FLIGHT = 200
# Their turns are longer, because a mean of few writes says little.
INDEPENDENT_TIME_FACTOR = 2
MIN_INDEPENDENT_WRITES = 120
MIN_CREATES_PER_SECOND = 1000
# Of loads with their own size of values: the data of all znodes that are read or set, and of those that a turn creates.
VALUES_BYTES = 10_000_000
CREATED_BYTES = 100_000_000


class Load(collections.namedtuple("Load", "name kind size depth is_at_leader value_bytes")):
    """size: the sessions, the rate of independent, the seconds of idle, or the znodes of restart and crash.
    value_bytes: 0 for the default."""

    @property
    def is_orleans(self):
        return self.kind.startswith("orleans-")

    @property
    def transports(self):
        return ("TCP", "Orleans") if self.is_orleans else ("",)

    @property
    def warm_up_kinds(self):
        """`delete` runs the code of creates without growing the tree."""
        small = {"create": "delete", "restart": "delete", "crash": "delete", "idle": "set", "kill": "set",
                 "independent": "set"}.get(self.kind, self.kind)
        large = ["large get" if self.kind == "get" else "large set"] if self.value_bytes else []
        return ["set", small, *large]

    @property
    def znodes(self):
        return self.size if self.kind in ("restart", "crash") else 0

    @property
    def restarts(self):
        return self.kind in ("restart", "crash", "kill")

    @property
    def keys(self):
        """The znodes of each session, if the load has its own size of values."""
        return max(1, min(100, VALUES_BYTES // (self.size * self.value_bytes)))


def parse_loads(text):
    loads = []
    for name in dict.fromkeys(" ".join(part.split()) for part in text.split(",")):
        match = next(filter(None, (re.fullmatch(form, name) for form in FORMS)), None)
        if not match:
            raise argparse.ArgumentTypeError(f"unknown load '{name}': bench/README.md lists the loads")
        value_bytes = 1000 * int(match[5]) if match.re.groups > 4 else 0
        loads.append(Load(name, match[1], int(match[2]), int(match[3] or 1), bool(match[4]), value_bytes))
    return loads


def group_by_servers(loads):
    """Returns lists of loads that run on the same servers."""
    shared = [load for load in loads if not load.is_orleans and not load.restarts]
    return [*filter(None, [shared, [load for load in loads if load.is_orleans]]), *([load] for load in loads if load.restarts)]


class Series:
    """Measures loads on one set of servers, one after the other. Each measurement ends when the servers are idle."""

    def __init__(self, servers, loaded):
        self.servers = servers
        # The .NET clients of the current load, by their transport.
        self.clients = {}
        self.loaded = loaded or len(servers.ports)
        self.warm_kinds = set()
        self.roots = set()
        self.quiet_since = time.monotonic()
        self.create_numbers = itertools.count()

    def warm_up(self, load, is_quick):
        """Lets both runtimes compile the code of a load. Yields each kind of request that was cold, and the rates of its rounds."""
        while self.clients:
            self.clients.popitem()[1].close()
        if load.is_orleans:
            for transport in load.transports:
                yield f"{load.kind}, {transport}", self.start_warm_client(load, transport, is_quick)
            return
        for kind in load.warm_up_kinds:
            if kind not in self.warm_kinds:
                rates = warm(self.servers, self.loaded, lambda: self.run_warm_up_round(kind), is_quick)
                self.warm_kinds.add(kind)
                self.servers.wait_until_idle(IDLE_WINDOW_SECONDS)
                yield kind, rates

    def start_warm_client(self, load, transport, is_quick):
        """Returns the rates of the rounds, which warm the servers too."""
        gateways = ",".join(f"127.0.0.1:{port}" for port in self.servers.gateway_ports)
        target = self.servers.hosts() if transport == "TCP" else f"orleans:{gateways}"
        client = Client(self.servers.machine, target, load.kind.removeprefix("orleans-"), f"{load.size}x{load.depth}")
        self.clients[transport] = client

        def run_round():
            result = client.run(ROUND_SECONDS)
            return result["ops_per_s"], result["all_ops"]
        rates = warm(self.servers, self.loaded, run_round, is_quick, [client.process.pid])
        self.servers.wait_until_idle(IDLE_WINDOW_SECONDS)
        return rates

    def run_warm_up_round(self, kind):
        """Returns the rate and the number of operations."""
        root, sessions = f"warm-up-{kind}", 50
        if kind == "fanout":
            result, _ = self.run(self.zkload(kind, sessions, 1, root, "-n", FANOUT_ROUNDS))
            return 1000 / result["mean_ms"], sessions * FANOUT_ROUNDS
        values = ("-s", 10_000, "-k", 2) if kind.startswith("large ") else ()
        command = self.zkload(kind.removeprefix("large "), sessions, 4, root, "-w", 0, "-t", ROUND_SECONDS,
                              "-l", WARM_UP_LOCKS, *values)
        result, _ = self.run(command)
        return result["ops_per_s"], result["all_ops"]

    def measure(self, load, seconds, transport=""):
        """Yields the name of each row, and its figures."""
        if load.is_orleans:
            before = self.servers.usages()
            yield load.name, self.figures_of(self.clients[transport].run(seconds), before, IDLE_WINDOW_SECONDS)
        elif load.znodes:
            yield from self.measure_restart(load)
        elif load.kind == "kill":
            yield load.name, self.measure_kill(load, VALUES_TIME_FACTOR * seconds)
        elif load.kind == "idle":
            yield load.name, self.measure_idle(load.size)
        elif load.kind == "independent":
            yield load.name, self.measure_independent(load.size, seconds)
        elif load.kind == "fanout":
            yield load.name, self.measure_fanout(load.size)
        elif load.value_bytes:
            yield load.name, self.measure_values(load, VALUES_TIME_FACTOR * seconds)
        else:
            command = self.zkload(load.kind, load.size, load.depth, load.name, "-w", RAMP_SECONDS, "-t", seconds,
                                  leader_only=load.is_at_leader)
            yield load.name, self.measure_operations(command, seconds)

    def zkload(self, kind, sessions, depth, root, *options, leader_only=False):
        """Returns a command. Only the first command for a root creates its keys, so the caller must run each."""
        if kind == "create":
            root += f"-{next(self.create_numbers)}"
        keys_exist = ["-e"] if root in self.roots else []
        self.roots.add(root)
        return [self.servers.machine.tools / "zkload", "-h", self.servers.hosts(leader_only, self.loaded), "-o", kind,
                "-c", sessions, "-d", depth, "-R", root.replace(" ", "-"), *keys_exist, *options]

    def run(self, command, seconds=0):
        """Returns the result of a load generator, and the usages of the servers when its load began."""
        process = self.servers.machine.start(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        timeout = threading.Timer(seconds + MAX_EXTRA_SECONDS, process.kill)
        timeout.start()
        try:
            lines, usages = [], None
            for line in process.stdout:
                if line == "running\n":
                    usages = self.servers.usages()
                else:
                    lines.append(line)
            if process.wait():
                raise Failure(f"the load ended with {process.returncode}: {''.join(lines).strip()}")
            return json.loads(lines[-1]), usages
        finally:
            timeout.cancel()
            self.quiet_since = time.monotonic()

    def measure_operations(self, command, seconds, window=IDLE_WINDOW_SECONDS):
        return self.figures_of(*self.run(command, seconds), window)

    def figures_of(self, result, before, window):
        busy_seconds = self.servers.wait_until_idle(window)
        costs = [1e6 * (new.cpu_seconds - old.cpu_seconds) / result["all_ops"] for old, new in zip(before, self.servers.usages())]
        return {RATE: result["ops_per_s"], "p50 ms": result["p50_ms"], "p99 ms": result["p99_ms"], "CPU us/op": sum(costs),
                BUSIEST: max(costs[:len(self.servers.ports)]), IDLE_AFTER: busy_seconds}

    def measure_independent(self, rate, seconds):
        seconds = max(INDEPENDENT_TIME_FACTOR * seconds, MIN_INDEPENDENT_WRITES / rate)
        command = self.zkload("set", INDEPENDENT_SESSIONS, MAX_INDEPENDENT_IN_FLIGHT, "independent", "-r", rate,
                              "-w", RAMP_SECONDS, "-t", seconds)
        result, usages = self.run(command, seconds)
        figures = self.figures_of(result, usages, IDLE_WINDOW_SECONDS)
        # The load sets the rate, so the latency is the result.
        del figures[RATE]
        return {MEAN: result["mean_ms"], **figures}

    def zkload_of_values(self, kind, load, *extent):
        return self.zkload(kind, load.size, load.depth, load.name, "-s", load.value_bytes, "-k", load.keys,
                           *extent, *(["-j"] if load.name.endswith(" json") else []))

    def measure_values(self, load, seconds):
        is_create = load.kind == "create"
        new_keys = 0 if is_create or load.name in self.roots else load.size * load.keys
        extent = ("-n", max(1, CREATED_BYTES // load.value_bytes)) if is_create else ("-w", 0, "-t", seconds)
        command = self.zkload_of_values(load.kind, load, *extent)
        before = self.servers.usages()
        result, usages = self.run(command, seconds)
        figures = self.figures_of(result, usages, IDLE_WINDOW_SECONDS)
        if load.kind == "get":
            return figures
        written = max(new.written_bytes - old.written_bytes for old, new in zip(before, self.servers.usages()))
        return {**figures, "disk B/B": written / ((result["all_ops"] + new_keys) * load.value_bytes)}

    def measure_fanout(self, sessions):
        # zkload measures the CPU time, because closing the sessions can take more of it than the events.
        processes = ",".join(map(str, self.servers.process_ids()))
        result, _ = self.run(self.zkload("fanout", sessions, 1, f"fanout-{sessions}", "-p", processes))
        self.servers.wait_until_idle(IDLE_WINDOW_SECONDS)
        return {"last event ms": result["mean_ms"], "CPU us/event": result["server_cpu_us_per_event"]}

    def measure_idle(self, seconds):
        time.sleep(max(0, self.quiet_since + QUIET_SECONDS - time.monotonic()))
        percents = measure_without_compilers(self.servers, seconds)
        return {"% of a core, busiest": max(percents[:len(self.servers.ports)]), "% of a core, all": sum(percents)}

    def measure_restart(self, load):
        expected = max(self.servers.znode_counts()) + load.znodes
        fill = self.zkload("create", 50, 16, "tree", "-n", load.znodes)
        seconds = load.znodes / MIN_CREATES_PER_SECOND
        if load.kind == "restart":
            # The checkpoint of a large tree can wait for the disk for longer than the usual window.
            yield f"create {load.znodes}", self.measure_operations(fill, seconds, window=1)
        else:
            self.run(fill, seconds)
        yield load.name, self.kill_and_restart(expected)

    def measure_kill(self, load, seconds):
        expected = max(self.servers.znode_counts()) + load.size * load.keys
        command = self.zkload_of_values("set", load, "-w", 0, "-t", seconds + MAX_EXTRA_SECONDS)
        # It ends by itself when it loses its connections.
        writer = self.servers.machine.start(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        first_line = writer.stdout.readline()
        time.sleep(seconds)
        if writer.poll() is not None:
            raise Failure(f"the load ended before the kill: {first_line}{writer.stdout.read()}".strip())
        return self.kill_and_restart(expected)

    def kill_and_restart(self, expected):
        self.servers.kill()
        began = time.monotonic()
        self.servers.start()
        # Each server opens a session and commits a write.
        self.run(self.zkload("create", len(self.servers.ports), 1, "restarted", "-n", len(self.servers.ports)))
        seconds = time.monotonic() - began
        if min(self.servers.znode_counts()) < expected:
            raise Failure(f"the servers have {self.servers.znode_counts()} znodes after the restart, instead of {expected}")
        return {"serves after s": seconds}
