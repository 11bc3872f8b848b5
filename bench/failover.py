#!/usr/bin/env python3
"""Measures how long the clients of the other silos wait when one of three silos fails.

    bench/failover.py [ROUNDS] [FAULT...]

The silos are an ensemble. That needs root: each server has a network namespace of its own. If the variable DATABASE has a
connection string, they use PostgreSQL instead, run on 127.0.0.1, and cannot be disconnected. Their leader is then the silo of
the log grain.

The tree has 100,000 znodes. During each fault, 20 sessions with 4 sets in flight load the other two silos, and one more client of
each sends one set after the other. The result of a round is the longest time without a response to these two. On PostgreSQL, 10
such sessions also load the silo that fails. A term that ends soon delays the next, so a round can take a minute.
"""
import contextlib
import os
import pathlib
import re
import signal
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
SILO = ROOT / "src/Silo/bin/Release/net10.0/Coordination.Silo.dll"
NAME = f"fo{os.getpid() % 100000}"
# The range for benchmarks of networks, RFC 2544.
NETWORK = "198.18.77"
SERVERS = (1, 2, 3)
FAULTS = ("follower-killed", "leader-killed", "leader-frozen", "leader-disconnected")
DATABASE = os.environ.get("DATABASE")
if DATABASE:
    FAULTS = FAULTS[:3]
CLUSTER = f"benchmark_{int(time.time())}"


def address_of(server):
    return ("127.0.0.1", 22910 + server) if DATABASE else (f"{NETWORK}.{server}", 2181)


def hosts_of(servers):
    return ",".join("%s:%d" % address_of(server) for server in servers)


def ip(command, check=True):
    subprocess.run(["ip", *command.split()], check=check)


@contextlib.contextmanager
def networks():
    try:
        ip(f"link add {NAME} type bridge")
        ip(f"address add {NETWORK}.254/24 dev {NAME}")
        ip(f"link set {NAME} up")
        for server in SERVERS:
            name = f"{NAME}s{server}"
            ip(f"netns add {name}")
            ip(f"link add {name} type veth peer name wire netns {name}")
            ip(f"link set {name} master {NAME} up")
            ip(f"-n {name} address add {NETWORK}.{server}/24 dev wire")
            ip(f"-n {name} link set wire up")
            ip(f"-n {name} link set lo up")
        yield
    finally:
        for server in SERVERS:
            ip(f"netns delete {NAME}s{server}", check=False)
        ip(f"link delete {NAME}", check=False)


def check_ports():
    """Otherwise the load would go to the server that has the port."""
    for server in SERVERS:
        try:
            socket.create_server(address_of(server)).close()
        except OSError:
            sys.exit(f"Port {address_of(server)[1]} is in use")


def start(work, server):
    host, port = address_of(server)
    command = ["dotnet", SILO, "--http-port", "0", "--client-address", host, "--client-port", str(port)]
    if DATABASE:
        command += ["--database", DATABASE, "--cluster", CLUSTER, "--forward-writes", "true"]
    else:
        ensemble = ",".join(f"{each}={NETWORK}.{each}:2888" for each in SERVERS)
        command = ["ip", "netns", "exec", f"{NAME}s{server}", *command, "--data-dir", work / str(server), "--ensemble", ensemble,
                   "--server-id", str(server), "--ensemble-secret-file", work / "secret"]
    with open(work / f"{server}.log", "w") as log:
        return subprocess.Popen(command, stdout=log, stderr=log)


def start_load(work, servers):
    return subprocess.Popen([work / "zkload", "-h", hosts_of(servers), *f"-o set -c {10 * len(servers)} -d 4 -t 60 -w 0".split()],
                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL if len(servers) == 1 else None)


def mode_of(server):
    try:
        with socket.create_connection(address_of(server), timeout=2) as connection:
            connection.sendall(b"srvr")
            return connection.makefile().read().partition("Mode: ")[2].partition("\n")[0]
    except OSError:
        return ""


def wait_for_leader():
    for _ in range(600):
        modes = [mode_of(server) for server in SERVERS]
        if sorted(modes) == ["follower", "follower", "leader"]:
            return SERVERS[modes.index("leader")]
        time.sleep(0.1)
    sys.exit(f"The silos do not serve: {modes}")


def wait_for_log_grain(work):
    """Returns the silo that writes for all. A term begins after a write."""
    for _ in range(120):
        Probe(1).longest_wait(0, after=0.5)
        states = [re.findall("log grain on (this|another) silo|Taking turns", (work / f"{server}.log").read_text())[-1:]
                  for server in SERVERS]
        if sorted(states) == [["another"], ["another"], ["this"]]:
            return SERVERS[states.index(["this"])]
        time.sleep(0.5)
    sys.exit(f"The silos do not forward: {states}")


class Probe(threading.Thread):
    """Sets the data of the root, and records when each response arrives."""

    def __init__(self, server):
        super().__init__(daemon=True)
        self.connection = socket.create_connection(address_of(server), timeout=10)
        self.responses = self.connection.makefile("rb")
        self.call(struct.pack(">iqiqi16s", 0, 0, 10000, 0, 16, b""))
        self.times = []
        self.is_stopping = self.is_complete = False
        self.start()

    def call(self, request):
        self.connection.sendall(struct.pack(">i", len(request)) + request)
        return self.responses.read(struct.unpack(">i", self.responses.read(4))[0])

    def run(self):
        while not self.is_stopping:
            error = struct.unpack_from(">iqi", self.call(struct.pack(">iii1sii", 1, 5, 1, b"/", 0, -1)))[2]
            assert error == 0, f"a set failed with {error}"
            self.times.append(time.monotonic())
        self.call(struct.pack(">ii", 2, -11))
        self.is_complete = True

    def longest_wait(self, since, after=0.0):
        time.sleep(after)
        self.is_stopping = True
        self.join()
        if not self.is_complete:
            sys.exit("A client of a silo that did not fail has lost its connection or a write")
        return max(end - begin for begin, end in zip(self.times, self.times[1:]) if end > since)


def measure(work, processes, fault):
    leader = wait_for_leader()
    if DATABASE:
        leader = wait_for_log_grain(work)
    victim = leader % 3 + 1 if fault == "follower-killed" else leader
    others = [server for server in SERVERS if server != victim]
    loads = [start_load(work, servers) for servers in ([others, [victim]] if DATABASE else [others])]
    try:
        probes = [Probe(server) for server in others]
        time.sleep(1.5)
        since = time.monotonic()
        if fault == "leader-disconnected":
            ip(f"link set {NAME}s{victim} down")
        else:
            processes[victim].send_signal(signal.SIGSTOP if fault == "leader-frozen" else signal.SIGKILL)
        time.sleep(1.5)
        result = max(probe.longest_wait(since) for probe in probes)
    finally:
        for load in loads:
            load.kill()
            load.wait()
    if fault.endswith("killed"):
        processes[victim].wait()
        processes[victim] = start(work, victim)
    elif fault == "leader-frozen":
        processes[victim].send_signal(signal.SIGCONT)
    else:
        ip(f"link set {NAME}s{victim} up")
    return 1000 * result


def main(rounds="10", *faults):
    if not set(faults) <= set(FAULTS):
        sys.exit(f"The faults are {', '.join(FAULTS)}")
    if DATABASE:
        check_ports()
    with tempfile.TemporaryDirectory() as folder, contextlib.nullcontext() if DATABASE else networks():
        work = pathlib.Path(folder)
        (work / "secret").write_text(os.urandom(16).hex())
        subprocess.run(["gcc", "-O2", "-o", work / "zkload", ROOT / "bench/zkload.c"], check=True)
        processes = {server: start(work, server) for server in SERVERS}
        try:
            leader = wait_for_leader()
            subprocess.run([work / "zkload", "-h", hosts_of([leader]), *"-o create -n 100000 -R tree".split()],
                           check=True, stdout=subprocess.DEVNULL)
            for fault in faults or FAULTS:
                waits = [measure(work, processes, fault) for _ in range(int(rounds))]
                print(f"{fault:<20} median {statistics.median(waits):5.0f} ms   all:", *(f"{wait:.0f}" for wait in waits), flush=True)
        finally:
            for process in processes.values():
                process.kill()
                process.wait()


main(*sys.argv[1:])
