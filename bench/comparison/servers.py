"""Starts ZooKeeper servers or silos, and observes them."""
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import time

from .machine import Failure, children_of, usage_of

SERVER_COUNTS = {"standalone": 1, "postgres": 3, "standby": 3, "ensemble": 3, "observer": 4, "five": 5}
WITH_DATABASE = ("postgres", "standby")
# In the mode `observer`, all further servers are observers.
VOTERS = 3
# Further servers start one after the other, because a silo that gets too little CPU time loses its lease.
MAX_CONCURRENT_STARTS = 5
SILO = "src/Silo/bin/Release/net11.0/Coordination.Silo.dll"
JARS = [pathlib.Path(f"/usr/share/java/{name}.jar") for name in """zookeeper zookeeper-jute slf4j-api slf4j-simple netty-handler
    netty-transport netty-common netty-buffer netty-codec netty-resolver snappy-java metrics-core commons-cli""".split()]
# A variable, because builds without the log grain would reject the option.
FORWARDS = os.environ.get("COORDINATION_FORWARD_WRITES", "true")
FORWARDING = ["env", f"COORDINATION_FORWARD_WRITES={FORWARDS}"]
MAX_START_SECONDS = 600
MAX_BUSY_SECONDS = 1800
# A silo begins its checkpoint up to 1.25 s after the last write.
CHECKPOINT_DELAY_SECONDS = 1.25
# Per second, for each server. The bytes reveal a checkpoint that gets little CPU time because it waits for the disk.
MAX_IDLE_CPU_SECONDS = 0.15
MAX_IDLE_WRITTEN_BYTES = 1 << 20


def find_other_zookeeper(folder):
    """Returns the version and the class path of the ZooKeeper in a folder of libraries, or None if it has none."""
    own = [jar for name in ("zookeeper", "commons-io") for jar in sorted(pathlib.Path(folder).resolve().glob(f"{name}-*.jar"))]
    versions = [match[1] for jar in own if (match := re.fullmatch(r"zookeeper-([0-9.]+)", jar.stem))]
    return (versions[0], own + [jar for jar in JARS if not jar.name.startswith("zookeeper")]) if versions else None


def find_postgres():
    """Returns the folder of PostgreSQL's programs, or None."""
    debian = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda path: float(path.parts[-3]))
    program = debian[-1] if debian else shutil.which("initdb")
    return program and pathlib.Path(program).resolve().parent


def status_of(port):
    """Returns the lines of srvr as a dictionary, which has no Mode unless the server serves clients."""
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=5) as connection:
            connection.sendall(b"srvr")
            return dict(line.strip().partition(": ")[::2] for line in connection.makefile())
    except OSError:
        return {}


class Servers:
    # The longest time from the last write until the work that it causes has begun.
    background_delay_seconds = 0.0

    def __init__(self, machine, mode, size=None):
        self.machine = machine
        self.ports = machine.take_ports(size or SERVER_COUNTS[mode])
        self.observer_ids = range(VOTERS + 1, len(self.ports) + 1) if mode == "observer" else ()
        self.commands = []
        self.processes = []
        self.databases = []

    def start(self):
        self.processes = []
        for id, command in enumerate(self.commands, 1):
            if id > MAX_CONCURRENT_STARTS:
                self.wait_until(lambda: all("Mode" in status_of(port) for port in self.ports[:len(self.processes)]))
            self.processes.append(self.machine.start_server(f"server{id}", command, is_observer=id in self.observer_ids))
        self.wait_until(self.roles)

    def wait_for_log_grain(self):
        """Waits until the next write can begin a term, if the servers have a log grain."""

    def take_peer_ports(self):
        """Returns a port for each server. If there are observers, only their links are delayed."""
        if not self.observer_ids:
            return self.machine.take_delayed_ports(len(self.ports))
        return self.machine.take_delayed_ports(VOTERS, for_observer=True) + self.machine.take_delayed_ports(len(self.observer_ids))

    def role_of(self, id):
        return ":observer" if id in self.observer_ids else ""

    def kill(self):
        for process in self.processes:
            process.kill()
        for process in self.processes:
            process.wait()

    def wait_until(self, condition):
        deadline = time.monotonic() + MAX_START_SECONDS
        while not (result := condition()):
            self.verify_running()
            if time.monotonic() > deadline:
                raise Failure(f"the servers do not serve after {MAX_START_SECONDS} s{self.machine.end_of_logs()}")
            time.sleep(0.02)
        return result

    def verify_running(self):
        if any(process.poll() is not None for process in self.databases + self.processes):
            raise Failure(f"a server has ended{self.machine.end_of_logs()}")

    def roles(self):
        """Returns the role of each port, or None unless all servers serve and one of them leads."""
        roles = {port: status_of(port).get("Mode") for port in self.ports}
        return roles if all(roles.values()) and (len(roles) == 1 or [*roles.values()].count("leader") == 1) else None

    def hosts(self, leader_only=False, count=None):
        """An observer is first and the leader last, so that a single session has the same role in each run."""
        roles = self.wait_until(self.roles)
        leaders = self.log_grain_ports() or [port for port in self.ports if roles[port] == "leader"]
        ports = sorted(self.ports[:count], key=lambda port: (port in leaders, roles[port] != "observer"))
        return ",".join(f"127.0.0.1:{port}" for port in (ports[-1:] if leader_only else ports))

    def log_grain_ports(self) -> list[int]:
        """Returns the port of the silo that has last run the log grain, if any. The leader of srvr can be another silo."""
        if not self.databases:
            return []
        places = [re.findall("log grain on (this|another) silo", log)[-1:] for log in self.read_logs()]
        return [port for port, place in zip(self.ports, places) if place == ["this"]]

    def read_logs(self) -> list[str]:
        """Returns the output of the started servers, in the order of their ports."""
        return [self.log_of(index).read_text(errors="replace") for index in range(len(self.processes))]

    def log_of(self, index: int) -> pathlib.Path:
        return pathlib.Path(self.machine.folder, f"server{index + 1}.log")

    def znode_counts(self):
        return [int(status_of(port).get("Node count", 0)) for port in self.ports]

    def process_ids(self):
        ids = [process.pid for process in self.processes + self.databases]
        return ids + [child for id in ids for child in children_of(id)]

    def usages(self):
        """Returns the usage of each server, and then that of the database."""
        usages = [usage_of(process.pid) for process in self.processes + self.databases]
        self.verify_running()
        if not all(usages):
            raise Failure("cannot read the servers' files stat, io and children in /proc")
        return usages

    def peak_megabytes(self):
        texts = (pathlib.Path(f"/proc/{process.pid}/status").read_text() for process in self.processes if process.poll() is None)
        return max((int(text.partition("VmHWM:")[2].split()[0]) >> 10 for text in texts), default=0)

    def cpu_seconds(self):
        return sum(usage.cpu_seconds for usage in self.usages())

    def wait_until_idle(self, window=1.0):
        """Returns the time until the first idle window began. Its length is in seconds."""
        began = time.monotonic()
        time.sleep(self.background_delay_seconds)
        while (waited := time.monotonic() - began) < MAX_BUSY_SECONDS:
            before = self.usages()
            time.sleep(window)
            if all(new.cpu_seconds - old.cpu_seconds < window * MAX_IDLE_CPU_SECONDS
                   and new.written_bytes - old.written_bytes < window * MAX_IDLE_WRITTEN_BYTES
                   for old, new in zip(before, self.usages())):
                return waited
        raise Failure(f"the servers are not idle after {MAX_BUSY_SECONDS} s")


class ZooKeepers(Servers):
    def __init__(self, machine, mode, znodes, jars=JARS):
        super().__init__(machine, mode)
        # Followers need up to five minutes to load ten million znodes. But servers also wait this long after a split election.
        init_limit = max(5, znodes * 150 // 10_000_000)
        settings = ["tickTime=2000", f"initLimit={init_limit}", "syncLimit=5", "maxClientCnxns=0", "admin.enableServer=false",
                    "clientPortListenBacklog=4096"]
        if mode != "standalone":
            settings += [f"server.{id}=127.0.0.1:{quorum}:{election}{self.role_of(id)}"
                         for id, (quorum, election) in enumerate(zip(self.take_peer_ports(), self.take_peer_ports()), 1)]
        for id, port in enumerate(self.ports, 1):
            folder = machine.folder / f"data{id}"
            folder.mkdir()
            (folder / "myid").write_text(str(id))
            own = [f"dataDir={folder}", f"clientPort={port}", "clientPortAddress=127.0.0.1"]
            (folder / "zoo.cfg").write_text("\n".join(settings + own))
            self.commands.append([
                "java", f"-Xmx{max(2048, znodes // 1000)}m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                "-cp", ":".join(map(str, jars)), "org.apache.zookeeper.server.quorum.QuorumPeerMain", folder / "zoo.cfg"])


class Silos(Servers):
    background_delay_seconds = CHECKPOINT_DELAY_SECONDS

    def __init__(self, machine, mode, assembly, http_port=0, size=None):
        super().__init__(machine, mode, size)
        self.gateway_ports = machine.take_ports(len(self.ports))
        silo_ports = [0] if mode == "standalone" else self.take_peer_ports()
        is_ensemble = mode in ("ensemble", "observer", "five")
        shared = ["--http-port", http_port, *(["--console-anonymous-read", "true"] if http_port else [])]
        if mode in WITH_DATABASE:
            shared += ["--database", self.start_database(has_standby=mode == "standby")]
            machine.callback(self.report_terms)
        if is_ensemble:
            lines = [f"{id}=127.0.0.1:{port}{self.role_of(id)}" for id, port in enumerate(self.take_peer_ports(), 1)]
            shared += ["--ensemble", ",".join(lines)]
        for id, (port, gateway_port, silo_port) in enumerate(zip(self.ports, self.gateway_ports, silo_ports), 1):
            own = ["--client-port", port, "--gateway-port", gateway_port, "--silo-port", silo_port]
            if mode not in WITH_DATABASE:
                own += ["--data-dir", machine.folder / f"data{id}"]
            if is_ensemble:
                own += ["--server-id", id]
            self.commands.append([*(FORWARDING if mode in WITH_DATABASE else []), "dotnet", assembly, *shared, *own])

    def wait_for_log_grain(self):
        # Silos serve clients before Orleans has started, and take turns until then. Under load, that can fill a warm-up.
        if self.databases and FORWARDS == "true":
            self.wait_until(lambda: all("Started version" in log for log in self.read_logs()))

    def report_terms(self):
        """Silos that take turns instead of forwarding have other figures."""
        for line in sorted(line for log in self.read_logs() for line in log.splitlines()):
            if "log grain on this" in line or ("Taking turns" in line and "its log says why" not in line):
                print(f"  {line[:24]} {line.partition('] ')[2]}", file=sys.stderr)

    def start_database(self, has_standby):
        """Returns the connection string."""
        [port] = self.machine.take_delayed_ports(1)
        settings = ["-c", "synchronous_standby_names=*"] if has_standby else []
        initialize = ["initdb", "-U", "coordination", "-A", "trust", "-E", "UTF8", "--locale=C"]
        self.start_postgres("postgres", initialize, port, settings)
        if has_standby:
            copy = ["pg_basebackup", "-h", "127.0.0.1", "-p", port, "-U", "coordination", "-c", "fast", "-R"]
            self.start_postgres("standby", copy, self.machine.take_ports(1)[0], settings=[])
        return f"Host=127.0.0.1;Port={port};Username=coordination;Database=postgres"

    def start_postgres(self, name, creation, port, settings):
        """Starts a server, after the command `creation` has filled its folder."""
        programs, data = find_postgres(), self.machine.folder / name
        data.mkdir(mode=0o700)
        # PostgreSQL does not run as root.
        user = "nobody" if os.geteuid() == 0 else None
        if user:
            shutil.chown(data, user)
        program, *arguments = creation
        if self.machine.start_server(program, [programs / program, "-D", data, "--no-sync", *arguments], user=user).wait():
            raise Failure(f"{program} has failed{self.machine.end_of_logs()}")
        command = [programs / "postgres", "-D", data, "-p", port, "-h", "127.0.0.1", "-k", "", "-c", "max_connections=150"]
        # Unlike SIGKILL, this signal also ends the processes of the connections.
        self.databases.append(self.machine.start_server(name, command + settings, user=user, stop_signal=signal.SIGQUIT))
        self.wait_until(lambda: subprocess.call([programs / "pg_isready", "-q", "-h", "127.0.0.1", "-p", str(port)]) == 0)
