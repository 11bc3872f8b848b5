"""Starts the processes of an application, and asks the test for faults of the service."""
import contextlib
import json
import os
import signal
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, TypeVar

T = TypeVar("T")

SERVERS = sys.argv[1]
FOLDER = Path(sys.argv[2])
PORTS = [int(port) for port in sys.argv[3:]]

# These settings only save CPU time.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]


class Process:
    """A process with a supervisor, as in production. An application may end its leader when that loses its connection."""

    all: list["Process"] = []

    def __init__(self, name: str, command: list[str], environment: dict[str, str] | None = None) -> None:
        self.command = command
        self.environment = {**os.environ, **(environment or {})}
        self.log = FOLDER / f"{name}.log"
        self.is_supervised = True
        self.process = self.launch()
        Process.all.append(self)

    def launch(self) -> subprocess.Popen[bytes]:
        with open(self.log, "ab") as log:
            return subprocess.Popen(
                self.command, env=self.environment, cwd=FOLDER, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT,
                start_new_session=True)

    def supervise(self) -> None:
        if self.is_supervised and self.process.poll() is not None:
            print(f"{self.log.stem} has exited with {self.process.returncode}, and starts again", flush=True)
            self.process = self.launch()

    def kill(self) -> None:
        self.is_supervised = False
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


@contextlib.contextmanager
def application() -> Iterator[None]:
    """Ends all processes afterwards, and shows the end of their logs after a failure."""
    try:
        yield
        print("holds", flush=True)
    except BaseException:
        for process in Process.all:
            print(f"--- {process.log.name}", *process.log.read_text(errors="replace").splitlines()[-40:], sep="\n", flush=True)
        raise
    finally:
        for process in Process.all:
            process.kill()


def ask(command: str) -> None:
    """The commands are "kill" for the leader of the ensemble, and "move" for the migration from ZooKeeper."""
    print(command, flush=True)
    assert sys.stdin.readline().strip() == "done", f"the test has not carried out {command}"


def until(description: str, condition: Callable[[], T | None], seconds: int = 300) -> T:
    began = time.monotonic()
    while not (result := condition()):
        assert time.monotonic() - began < seconds, f"timeout while waiting for: {description}"
        for process in Process.all:
            process.supervise()
        time.sleep(0.5)
    print(f"{description}: after {time.monotonic() - began:.0f} s", flush=True)
    return result


def get(port: int, path: str) -> Any:
    """Returns the JSON of a page, or an empty object if the page is not available."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{port}{path}", timeout=5) as page:
            return json.load(page)
    except (OSError, ValueError):
        return {}
