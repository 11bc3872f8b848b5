"""The simulated hardware, and the processes that run on it."""
import collections
import contextlib
import os
import pathlib
import random
import signal
import socket
import subprocess
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
Profile = collections.namedtuple("Profile", "flush_us round_trip_us")
PROFILES = {"local": Profile(0, 0), "zones": Profile(2000, 1000), "regions": Profile(2000, 30000)}
Usage = collections.namedtuple("Usage", "cpu_seconds written_bytes")


class Failure(Exception):
    """A measurement has no valid result."""


def compile_tools(folder):
    for name, source, *options in (("zkload", "bench/zkload.c"), ("delay", "bench/comparison/delay.c", "-pthread"),
                                   ("slow.so", "tests/Testing/slow.c", "-shared", "-fPIC", "-ldl")):
        subprocess.run(["gcc", "-O2", "-o", folder / name, ROOT / source, *options], check=True)
        # PostgreSQL can run as another user.
        (folder / name).chmod(0o755)
    folder.chmod(0o755)


def children_of(process):
    return [*map(int, pathlib.Path(f"/proc/{process}/task/{process}/children").read_text().split())]


def usage_of(process):
    """Returns what a process has used since its start, with its children, or None if it has ended."""
    folder = pathlib.Path(f"/proc/{process}")
    try:
        # The CPU clock of the process, as clock_getcpuclockid computes it. The ticks in /proc are too coarse for idle servers.
        cpu = time.clock_gettime(~process << 3 | 2)
        ticks_of_ended_children = sum(map(int, (folder / "stat").read_text().rpartition(")")[2].split()[13:15]))
        # Unlike wchar, this excludes sockets, to which Java writes with the same system call as to files.
        written = int((folder / "io").read_text().partition("\nwrite_bytes:")[2].split()[0])
        children = children_of(process)
    except OSError:
        return None
    own = Usage(cpu + ticks_of_ended_children / os.sysconf("SC_CLK_TCK"), written)
    return Usage(*map(sum, zip(own, *filter(None, map(usage_of, children)))))


class Machine(contextlib.ExitStack):
    """A temporary folder, ports and processes, with the disks and links of a profile. Leaving it removes them all."""

    def __init__(self, tools, profile):
        super().__init__()
        self.tools = tools
        self.profile = profile
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir=tools)))
        self.links = self.folder / "links"
        self.observer_links = self.folder / "observer-links"
        for folder in (self.folder, self.links, self.observer_links):
            folder.mkdir(exist_ok=True)
            folder.chmod(0o755)
        # Below the ports of outgoing connections, which could take one before its server starts.
        self.candidate_ports = iter(random.sample(range(20000, 32000), 1000))

    def take_ports(self, count):
        ports = []
        for port in self.candidate_ports:
            with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
                ports.append(port)
            if len(ports) == count:
                return ports
        raise Failure("there are no free ports")

    def take_delayed_ports(self, count, for_observer=False):
        """Returns ports that the observer, or all other servers, reach with the round trip of the profile."""
        ports = self.take_ports(count)
        if self.profile.round_trip_us:
            relay = self.start([self.tools / "delay", self.profile.round_trip_us // 2, *ports], stdout=subprocess.PIPE, text=True)
            relay_ports = relay.stdout.readline().split()
            if len(relay_ports) != count:
                raise Failure("the relay does not start")
            for port, relay_port in zip(ports, relay_ports):
                ((self.observer_links if for_observer else self.links) / str(port)).symlink_to(relay_port)
        return ports

    def start(self, command, stop_signal=signal.SIGKILL, **options):
        process = self.enter_context(subprocess.Popen([*map(str, command)], cwd=self.folder, **options))
        self.callback(process.send_signal, stop_signal)
        return process

    def start_server(self, name, command, is_observer=False, **options):
        environment = dict(os.environ)
        if any(self.profile):
            environment.update(LD_PRELOAD=str(self.tools / "slow.so"), SLOW_FLUSH_MICROSECONDS=str(self.profile.flush_us),
                               SLOW_LINKS=str(self.observer_links if is_observer else self.links))
        with open(self.folder / f"{name}.log", "a") as log:
            return self.start(command, env=environment, stdout=log, stderr=log, **options)

    def end_of_logs(self):
        return "".join(f"\n  {log.stem}: {line}" for log in sorted(self.folder.glob("*.log"))
                       for line in log.read_text(errors="replace").splitlines()[-5:])
