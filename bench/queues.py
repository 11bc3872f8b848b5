#!/usr/bin/env python3
"""Measures consumers that empty a queue: ours on silos, or Curator's on ZooKeeper. See bench/README.md."""
import argparse
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

from comparison import wire
from comparison.client import CLIENT
from comparison.machine import PROFILES, ROOT, Failure, Machine, compile_tools
from comparison.servers import JARS, SILO, Servers, Silos, ZooKeepers, status_of

CURATOR = [f"/usr/share/java/{name}.jar" for name in ("curator-client", "curator-framework", "curator-recipes", "guava")]
# Curator's frame around 16 bytes.
ELEMENT = bytes([0, 1, 0, 1, 1, 0, 0, 0, 16, *range(16), 2])
PER_MULTI = 1000
MAX_TAKEN = 10_000
MAX_SECONDS = 20


def count_requests(servers: Servers) -> int:
    return sum(int(status_of(port)["Received"]) for port in servers.ports)


def count_bytes(process: int) -> int:
    """The bytes in both directions on the connections of a process."""
    sockets = subprocess.run(["ss", "-HtinpO"], capture_output=True, text=True, check=True).stdout.splitlines()
    own = " ".join(line for line in sockets if f"pid={process}," in line)
    return sum(map(int, re.findall(r"bytes_(?:acked|received):(\d+)", own)))


def measure(options: argparse.Namespace, servers: Servers) -> None:
    servers.start()
    session = wire.Session(servers.ports[0])
    batch = wire.multi([wire.create("/queue/queue-", ELEMENT, wire.PERSISTENT_SEQUENTIAL)] * PER_MULTI)
    for request in [wire.create("/queue"), wire.create("/claims"), *[batch] * (options.waiting // PER_MULTI)]:
        if session.call(request):
            raise Failure("the queue cannot be filled")
    servers.wait_until_idle()
    before = count_requests(servers)
    jars = ":".join(map(str, [*JARS, *CURATOR]))
    program = ["java", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", jars, f"{ROOT}/bench/Client/QueueLoad.java"]
    arguments = [servers.hosts(False), "queue", f"{options.consumers}x{min(options.waiting, MAX_TAKEN)}", str(MAX_SECONDS)]
    command = program if options.zookeeper else ["dotnet", str(CLIENT)]
    with subprocess.Popen(command + arguments, stdout=subprocess.PIPE) as load:
        try:
            if not load.stdout or not (words := load.stdout.readline().split()) or not (done := int(words[0])):
                raise Failure("the consumers have completed no element")
            print(f"{done / float(words[1]):,.0f} elements/s; for each, {(count_requests(servers) - before) / done:.1f} requests "
                  f"and {count_bytes(load.pid) / done:,.0f} bytes")
        finally:
            load.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--zookeeper", action="store_true", help="measure Curator and ZooKeeper")
    parser.add_argument("--consumers", type=int, default=50, help="default: 50")
    parser.add_argument("--waiting", type=int, default=10_000, help="the elements in the queue; default: 10000")
    options = parser.parse_args()
    if options.waiting < PER_MULTI or options.waiting % PER_MULTI or not 0 < options.consumers <= PER_MULTI:
        parser.error(f"--waiting needs a multiple of {PER_MULTI}, and --consumers a number from 1 to {PER_MULTI}")
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    with tempfile.TemporaryDirectory(prefix="coordination-bench-") as folder:
        compile_tools(pathlib.Path(folder))
        with Machine(pathlib.Path(folder), PROFILES["zones"]) as machine:
            servers = ZooKeepers(machine, "ensemble", 0) if options.zookeeper else Silos(machine, "ensemble", ROOT / SILO)
            try:
                measure(options, servers)
            except (Failure, OSError) as failure:
                sys.exit(f"failed: {failure}")


if __name__ == "__main__":
    main()
