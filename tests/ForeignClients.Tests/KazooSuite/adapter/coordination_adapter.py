"""A pytest plugin that runs kazoo's own tests against a server that is already running.

kazoo's harness starts ZooKeeper servers itself, from their jars. Here it gets running servers from these variables:

    COORDINATION_SERVER    their hosts and ports, separated by commas
    COORDINATION_CONTROL   the port that answers the lines "stop ADDRESS" and "run ADDRESS" with "done"
    COORDINATION_LEFT_OUT  files with the tests that are not run, separated by colons; a line has a test and its reason

A test that skips itself fails. If a whole module skips itself or has no test left, pytest exits with 5.
"""
import os
import socket
import time

import pytest
from kazoo.protocol.connection import ConnectionHandler
from kazoo.testing import harness

from secured import secure_all_clients


class RunningServer:
    """What kazoo's tests know of a server, of one that somebody else runs."""

    def __init__(self, address, control_port):
        self.address = address
        self.running = True
        self._control_port = control_port

    @property
    def client_port(self):
        return int(self.address.rpartition(":")[2])

    def run(self):
        if not self.running:
            self._ask("run")
            self.running = True

    def stop(self):
        if self.running:
            self._ask("stop")
            self.running = False

    def _ask(self, what):
        with socket.create_connection(("127.0.0.1", self._control_port), timeout=60) as control:
            control.sendall(("%s %s\n" % (what, self.address)).encode("ascii"))
            answer = control.makefile("r", encoding="ascii").readline()
        if answer != "done\n":
            raise RuntimeError("the server did not %s: %s" % (what, answer))


class RunningCluster(list):
    """A cluster that is there before its tests and after them."""

    def start(self):
        for server in self:
            server.run()

    def terminate(self):
        """Leaves the server to whoever runs it."""


def _read_names(path):
    names = set()
    with open(path, encoding="utf-8") as lines:
        for line in lines:
            name = line.partition("#")[0].strip()
            if name:
                names.add(name)
    return names


def _name(item):
    return item.path.name + "::" + item.nodeid.partition("::")[2]


class Suite:
    """Which tests are run, and that those are."""

    def __init__(self, left_out):
        self._left_out = left_out

    def pytest_collection_modifyitems(self, config, items):
        collected = {_name(item) for item in items}
        modules = {name.partition("::")[0] for name in collected}
        unknown = sorted(
            name for name in self._left_out
            if name.partition("::")[0] in modules and name not in collected)
        if unknown:
            raise pytest.UsageError("kazoo has no such tests: %s" % ", ".join(unknown))
        not_run = [item for item in items if _name(item) in self._left_out]
        items[:] = [item for item in items if _name(item) not in self._left_out]
        config.hook.pytest_deselected(items=not_run)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(self):
        report = (yield).get_result()
        if report.skipped:
            report.outcome = "failed"
            report.longrepr = "it skips itself: %s" % (report.longrepr,)


@pytest.fixture(autouse=True)
def login_after_start(request, monkeypatch):
    """kazoo reports the connection before its SASL login. If the server rejects the login before start() has noticed the
    connection, start() raises a timeout instead of AuthFailedError. So the login waits for the first request of start()."""
    if request.node.name != "test_invalid_sasl_auth":
        return
    log_in = ConnectionHandler._authenticate_with_sasl

    def log_in_later(connection, host, timeout):
        deadline = time.monotonic() + 5
        while not connection.client._queue and time.monotonic() < deadline:
            time.sleep(0.001)
        log_in(connection, host, timeout)

    monkeypatch.setattr(ConnectionHandler, "_authenticate_with_sasl", log_in_later)


def pytest_configure(config):
    secure_all_clients()
    control = int(os.environ["COORDINATION_CONTROL"])
    cluster = RunningCluster(RunningServer(address, control) for address in os.environ["COORDINATION_SERVER"].split(","))
    harness.get_global_cluster = lambda: cluster
    left_out = {name for path in os.environ["COORDINATION_LEFT_OUT"].split(":") for name in _read_names(path)}
    config.pluginmanager.register(Suite(left_out))
