"""The loads, and how each is measured on running servers."""
import argparse
import collections
import json
import re
import subprocess
import threading
import time

from .machine import ROOT, Failure
from .warming import ROUND_SECONDS, warm_until_steady

CLIENT = ROOT / "bench/Client/bin/Release/net10.0/Coordination.Client.Benchmark.dll"
# Creates are last, because a large tree makes ZooKeeper's snapshots more expensive under every later load.
DEFAULT_LOADS = """idle 20, get 1x1, get 50x1, get 50x16, set 1x1, set 1x1 leader, set 3x1, set 50x1, set 50x16, mix 50x1,
    mix 50x16, locks 1x50, handoff 50x1, queue 10x1, register 8x1, register 50x1, multi 50x1, missing 50x1, duplicate 50x1,
    fanout 1000, set 50x4 10kB, set 1x1 100kB, set 10x2 100kB, set 4x1 900kB, get 10x2 100kB, create 50x16, create 50x4 10kB,
    orleans-get 3x1, orleans-get 3x50, orleans-set 3x1, orleans-set 3x50, restart 1000000, kill 10x2 100kB"""
NUMBER = "[1-9][0-9]*"
FORMS = (
    rf"(get|exists|children|set|mix|create|delete|missing|duplicate|multi|locks|queue) ({NUMBER})x({NUMBER})( leader)?",
    rf"(get|set|create|kill) ({NUMBER})x({NUMBER})() ({NUMBER})kB(?: json)?",
    rf"(handoff|register) ({NUMBER})x(1)( leader)?",
    rf"(orleans-get|orleans-set|orleans-lock) ({NUMBER})x({NUMBER})()",
    rf"(fanout|idle|restart|crash) ({NUMBER})()()",
)
# Lets all workers get into their rhythm before the measured seconds.
RAMP_SECONDS = 0.5
FANOUT_ROUNDS = 200
# In addition to the length of a load.
MAX_EXTRA_SECONDS = 180
MIN_CREATES_PER_SECOND = 1000
# Of loads with their own size of values: the data of all znodes that are read or set, and of those that are created.
VALUES_BYTES = 10_000_000
CREATED_BYTES = 300_000_000


class Load(collections.namedtuple("Load", "name kind size depth is_at_leader value_bytes")):
    """size: the sessions, the seconds of idle, or the znodes of restart and crash. value_bytes: 0 for the default."""

    @property
    def is_orleans(self):
        return self.kind.startswith("orleans-")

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
    """Measures loads on one set of servers, one after the other."""

    def __init__(self, servers, options):
        self.servers = servers
        self.options = options
        self.loads_with_keys = set()

    def warm_up(self, loads):
        """Lets both runtimes compile the code of the loads. Returns the rates of the rounds of each kind."""
        # `delete` runs the code of creates without growing the tree.
        kinds = {"delete" if load.kind == "create" or load.znodes else load.kind for load in loads if not load.is_orleans}
        rates = {kind: self.warm_with(kind, 50, 4) for kind in ("set", *sorted(kinds - {"set", "idle", "kill"}))}
        for kind in sorted({"get" if load.kind == "get" else "set" for load in loads if load.value_bytes}):
            rates[f"large {kind}"] = self.warm_with(kind, 10, 2, "-s", 100_000, "-k", 1)
        if not self.options.quick:
            self.servers.wait_until_idle()
        return rates

    def warm_with(self, kind, sessions, depth, *options):
        rounds = ("-n", FANOUT_ROUNDS) if kind == "fanout" else ("-w", 0, "-t", ROUND_SECONDS)
        command = self.zkload(kind, sessions, depth, f"warm-up-{kind}-{sessions}", *rounds, *options)

        def run_round():
            result, _ = self.run(command)
            return 1000 / result["mean_ms"] if kind == "fanout" else result["ops_per_s"]
        return [run_round()] if self.options.quick else warm_until_steady(self.servers, run_round)

    def measure(self, load):
        """Yields the name of a row, the transport if the load compares two, and the figures."""
        if load.is_orleans:
            gateways = ",".join(f"127.0.0.1:{port}" for port in self.servers.gateway_ports)
            for transport, target in (("TCP", self.servers.hosts()), ("Orleans", f"orleans:{gateways}")):
                command = ["dotnet", CLIENT, target, load.kind.partition("-")[2], f"{load.size}x{load.depth}", self.options.seconds]
                yield load.name, transport, self.measure_operations([*command, "json"])
        elif load.znodes:
            yield from self.measure_restart(load)
        elif load.kind == "kill":
            yield load.name, "", self.measure_kill(load)
        elif load.kind == "idle":
            yield load.name, "", self.measure_idle(load.size)
        elif load.kind == "fanout":
            yield load.name, "", self.measure_fanout(load.size)
        elif load.value_bytes:
            yield load.name, "", self.measure_values(load)
        else:
            command = self.zkload(load.kind, load.size, load.depth, load.name.replace(" ", "-"), "-w", RAMP_SECONDS,
                                  "-t", self.options.seconds, leader_only=load.is_at_leader)
            yield load.name, "", self.measure_operations(command)

    def zkload(self, kind, sessions, depth, root, *options, leader_only=False):
        hosts = self.servers.hosts(leader_only)
        return [self.servers.machine.tools / "zkload", "-h", hosts, "-o", kind, "-c", sessions, "-d", depth, "-R", root, *options]

    def run(self, command, extra_seconds=0):
        """Returns the result of a load generator, and the CPU time that the servers had used when its load began."""
        process = self.servers.machine.start(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        timeout = threading.Timer(self.options.seconds + MAX_EXTRA_SECONDS + extra_seconds, process.kill)
        timeout.start()
        try:
            lines, cpu = [], None
            for line in process.stdout:
                if line == "running\n":
                    cpu = self.servers.cpu_seconds()
                else:
                    lines.append(line)
            if process.wait():
                raise Failure(f"the load ended with {process.returncode}: {''.join(lines).strip()}")
            return json.loads(lines[-1]), cpu
        finally:
            timeout.cancel()

    def measure_operations(self, command, extra_seconds=0, waits=False):
        return self.figures_of(*self.run(command, extra_seconds), waits)

    def figures_of(self, result, cpu, waits):
        figures = {"per second": result["ops_per_s"], "p50 ms": result["p50_ms"], "p99 ms": result["p99_ms"]}
        busy = {"idle after s": self.servers.wait_until_idle()} if waits or not self.options.quick else {}
        return {**figures, "CPU us/op": 1e6 * (self.servers.cpu_seconds() - cpu) / result["all_ops"], **busy}

    def zkload_of_values(self, kind, load, *extent):
        return self.zkload(kind, load.size, load.depth, load.name.replace(" ", "-"), "-s", load.value_bytes, "-k", load.keys,
                           *extent, *(["-j"] if load.name.endswith(" json") else []))

    def measure_values(self, load):
        is_create = load.kind == "create"
        extent = ("-n", max(1, CREATED_BYTES // load.value_bytes)) if is_create else ("-w", 0, "-t", self.options.seconds)
        command = self.zkload_of_values(load.kind, load, *extent)
        before = self.servers.usages()
        result, cpu = self.run(command)
        figures = self.figures_of(result, cpu, waits=True)
        if load.kind == "get":
            return figures
        written = max(new.written_bytes - old.written_bytes for old, new in zip(before, self.servers.usages()))
        values = result["all_ops"] + (0 if is_create or load in self.loads_with_keys else load.size * load.keys)
        self.loads_with_keys.add(load)
        return {**figures, "disk B/B": written / (values * load.value_bytes)}

    def measure_fanout(self, sessions):
        # zkload measures the CPU time, because closing the sessions can take more of it than the events.
        processes = ",".join(map(str, self.servers.process_ids()))
        result, _ = self.run(self.zkload("fanout", sessions, 1, f"fanout-{sessions}", "-p", processes))
        if not self.options.quick:
            self.servers.wait_until_idle()
        return {"last event ms": result["mean_ms"], "CPU us/event": result["server_cpu_us_per_event"]}

    def measure_idle(self, seconds):
        self.servers.wait_until_idle()
        began, before = time.monotonic(), self.servers.usages()
        time.sleep(seconds)
        percents = [100 * (new.cpu_seconds - old.cpu_seconds) / (time.monotonic() - began)
                    for old, new in zip(before, self.servers.usages())]
        return {"% of a core, busiest": max(percents[:len(self.servers.ports)]), "% of a core, all": sum(percents)}

    def measure_restart(self, load):
        expected = max(self.servers.znode_counts()) + load.znodes
        fill = self.zkload("create", 50, 16, "tree", "-n", load.znodes)
        extra_seconds = load.znodes / MIN_CREATES_PER_SECOND
        if load.kind == "restart":
            yield f"create {load.znodes}", "", self.measure_operations(fill, extra_seconds, waits=True)
        else:
            self.run(fill, extra_seconds)
        yield load.name, "", self.kill_and_restart(expected)

    def measure_kill(self, load):
        expected = max(self.servers.znode_counts()) + load.size * load.keys
        command = self.zkload_of_values("set", load, "-w", 0, "-t", self.options.seconds + MAX_EXTRA_SECONDS)
        # It ends by itself when it loses its connections.
        writer = self.servers.machine.start(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        first_line = writer.stdout.readline()
        time.sleep(self.options.seconds)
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
