#!/usr/bin/env python3
"""Measures what the console costs a silo, after dotnet build -c Release:   bench/console.py [OTHER/Coordination.Silo.dll]

Prints the medians of nine starts. The silo of another build takes turns with this one.
"""
import pathlib
import re
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

ROUNDS = 9
THIS = pathlib.Path(__file__).resolve().parent.parent / "src/Silo/bin/Release/net10.0/Coordination.Silo.dll"


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def exchange(connection, request):
    connection.sendall(struct.pack(">i", len(request)) + request)
    (length,) = struct.unpack(">i", connection.recv(4, socket.MSG_WAITALL))
    return connection.recv(length, socket.MSG_WAITALL)


def create_first_znode(port):
    for _ in range(10_000):
        try:
            connection = socket.create_connection(("127.0.0.1", port))
            break
        except ConnectionRefusedError:
            time.sleep(0.003)
    else:
        sys.exit("the silo does not start")
    with connection:
        exchange(connection, struct.pack(">iqiqi16s", 0, 0, 10_000, 0, 16, b""))
        create = struct.pack(">iii2siiii5si6si", 1, 1, 2, b"/a", 0, 1, 31, 5, b"world", 6, b"anyone", 0)
        if exchange(connection, create)[12:16] != bytes(4):
            sys.exit("the create has failed")


def load_page(port):
    get = urllib.request.build_opener(urllib.request.ProxyHandler({})).open
    page = get(f"http://127.0.0.1:{port}/").read().decode()
    for asset in set(re.findall(r'"(/assets/[^"]+)"', page)):
        get(f"http://127.0.0.1:{port}{asset}").read()


def measure(assembly):
    client, http = free_port(), free_port()
    with tempfile.TemporaryDirectory() as folder:
        started = time.monotonic()
        command = ["dotnet", assembly, "--client-port", str(client), "--http-port", str(http)]
        silo = subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True)
        try:
            create_first_znode(client)
            figures = {"first create, ms": 1000 * (time.monotonic() - started)}
            next(line for line in silo.stdout if "Started version" in line)
            time.sleep(1)
            status = pathlib.Path(f"/proc/{silo.pid}/status")
            figures["resident, MiB"] = int(re.search(r"VmRSS:\s+(\d+)", status.read_text())[1]) / 1024
            started = time.monotonic()
            try:
                load_page(http)
            except urllib.error.HTTPError:
                return figures  # a build without the console
            figures["first page, ms"] = 1000 * (time.monotonic() - started)
            figures["resident after it, MiB"] = int(re.search(r"VmRSS:\s+(\d+)", status.read_text())[1]) / 1024
            return figures
        finally:
            silo.kill()
            silo.wait()


assemblies = [THIS, *(pathlib.Path(argument).resolve() for argument in sys.argv[1:])]
rounds = [[measure(assembly) for assembly in assemblies] for _ in range(ROUNDS)]
for assembly, results in zip(assemblies, zip(*rounds)):
    print(assembly)
    for name in results[0]:
        print(f"  {name}: {statistics.median(result[name] for result in results):.1f}")
