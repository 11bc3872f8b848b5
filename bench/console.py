#!/usr/bin/env python3
"""Measures what the console costs a silo, after dotnet build -c Release:   bench/console.py [OTHER/Coordination.Silo.dll]

Prints the medians of nine starts. The silo of another build takes turns with this one.
"""
import pathlib
import re
import statistics
import sys
import tempfile
import time
import urllib.request

from comparison import wire
from comparison.machine import PROFILES, ROOT, Machine
from comparison.servers import SILO, Silos

ROUNDS = 9


def load_page(port):
    get = urllib.request.build_opener(urllib.request.ProxyHandler({})).open
    page = get(f"http://127.0.0.1:{port}/").read().decode()
    for asset in set(re.findall(r'"(/assets/[^"]+)"', page)):
        get(f"http://127.0.0.1:{port}{asset}").read()


def measure(assembly):
    with Machine(tempfile.gettempdir(), PROFILES["local"]) as machine:
        [http] = machine.take_ports(1)
        silos = Silos(machine, "standalone", assembly, http_port=http)
        started = time.monotonic()
        silos.start()
        if wire.Session(silos.ports[0]).call(wire.create("/a")):
            sys.exit("the create has failed")
        figures = {"first create, ms": 1000 * (time.monotonic() - started)}
        silos.wait_until(lambda: "Started version" in silos.read_logs()[0])
        time.sleep(1)
        figures["peak memory, MiB"] = silos.peak_megabytes()
        started = time.monotonic()
        load_page(http)
        figures["first page, ms"] = 1000 * (time.monotonic() - started)
        figures["peak memory after it, MiB"] = silos.peak_megabytes()
        return figures


assemblies = [ROOT / SILO, *(pathlib.Path(argument).resolve() for argument in sys.argv[1:])]
rounds = [[measure(assembly) for assembly in assemblies] for _ in range(ROUNDS)]
for assembly, results in zip(assemblies, zip(*rounds)):
    print(assembly)
    for name in results[0]:
        print(f"  {name}: {statistics.median(result[name] for result in results):.1f}")
