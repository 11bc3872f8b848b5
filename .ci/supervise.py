#!/usr/bin/python3
"""Runs a command in a new session, ends the processes that it leaves there, and writes what they all used into a JSON file.

usage: supervise.py FILE COMMAND...
"""
import ctypes
import json
import os
import resource
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
POLL_SECONDS = 0.2
GRACE_SECONDS = 3


class Session:
    def __init__(self, command: list[str]) -> None:
        # Linux divides the processors evenly among sessions, so the many threads of one job cannot starve another job.
        self.leader = subprocess.Popen(command, start_new_session=True)
        self.id = self.leader.pid
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
        self.exit_code: int | None = None
        self.processes = {self.id}

    def poll(self) -> None:
        # Tests check that orphans have ended, so a child is reaped at once.
        signal.sigtimedwait([signal.SIGCHLD], POLL_SECONDS)
        self.processes |= self.members()
        with suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if ended[0] == self.id:
                    self.exit_code = os.waitstatus_to_exitcode(ended[1])

    def members(self) -> set[int]:
        members = set()
        for process in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with suppress(ProcessLookupError):
                if os.getsid(process) == self.id:
                    members.add(process)
        return members

    def end(self) -> None:
        """The silos of a test process that has crashed would otherwise slow down all later jobs."""
        for number in (signal.SIGTERM, signal.SIGKILL):
            for process in self.members():
                with suppress(ProcessLookupError):
                    os.kill(process, number)
            deadline = time.monotonic() + GRACE_SECONDS
            while self.members() and time.monotonic() < deadline:
                self.poll()


def main(file: str, *command: str) -> int:
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda received, _: sys.exit(128 + received))
    libc = ctypes.CDLL(None)
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM)
    # Orphans, such as idle silos, become children of this process, so their CPU time counts.
    libc.prctl(PR_SET_CHILD_SUBREAPER, 1)
    began = time.monotonic()
    session = Session(list(command))
    try:
        while session.exit_code is None:
            session.poll()
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        session.end()
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    # The file appears completely or not at all, because it also records that the command has ended.
    unfinished = Path(f"{file}.new")
    unfinished.write_text(json.dumps({
        "exit_code": session.exit_code, "seconds": round(time.monotonic() - began),
        "cpu_seconds": round(used.ru_utime + used.ru_stime), "processes": len(session.processes)}))
    unfinished.rename(file)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
