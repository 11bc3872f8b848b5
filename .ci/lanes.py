#!/usr/bin/python3
"""Runs built tests in several processes at a time.

Tests are chosen as PROJECT:FILTER, such as Cluster:Length=long. A filter can use traits and FullyQualifiedName. The tests are
divided into jobs, each with some classes of one project. A job runs its tests one after another. Tests of Cluster and WebConsole
with the trait Runs=alone run first, with no job beside them.
"""
import argparse
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import xml.etree.ElementTree as ElementTree
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
RESULTS = ROOT / "TestResults"
SETTINGS = ROOT / "tests" / "all.runsettings"

# The most test methods of one job. A job should take a few minutes: a shorter one wastes CPU time on starting its processes, and a
# longer one leaves lanes empty at the end. Other projects are one job.
MAX_METHODS = {"Cluster": 10, "Client": 250, "Compatibility": 60, "Gateway": 250, "Tool": 150, "WebConsole": 100}


@dataclass
class Job:
    project: str
    filter: str
    methods: set[str]
    name: str = ""
    runs_alone: bool = False


class Lanes:
    def __init__(self) -> None:
        self.running: set[subprocess.Popen[bytes]] = set()
        self.has_failed = False

    def run(self, jobs: list[Job], lanes: int) -> None:
        pool = ThreadPoolExecutor(lanes)
        try:
            for ended in as_completed([pool.submit(self.run_job, job) for job in jobs]):
                print(ended.result(), flush=True)
        finally:
            pool.shutdown(wait=False, cancel_futures=True)
            for process in list(self.running):
                os.killpg(process.pid, signal.SIGTERM)

    def run_job(self, job: Job) -> str:
        folder = RESULTS / job.name
        servers = folder / "servers"
        shutil.rmtree(folder, ignore_errors=True)
        servers.mkdir(parents=True)
        began = time.monotonic()
        with open(folder / "output.txt", "wb") as output:
            # Linux divides the processors evenly among sessions, so the many threads of one job cannot starve another job.
            process = subprocess.Popen(
                command_of(job, folder), stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT, start_new_session=True,
                env={**os.environ, "COORDINATION_SERVER_OUTPUT": str(servers)})
        self.running.add(process)
        exit_code = process.wait()
        self.running.remove(process)

        lines = [f"--> {job.name}: {time.monotonic() - began:.0f} s", (folder / "output.txt").read_text(errors="replace").strip()]
        missing = job.methods - {method for method, _ in read_times(folder / "results.trx")}
        lines += [f"Did not run: {method}" for method in sorted(missing)]
        if exit_code != 0 or missing:
            self.has_failed = True
            lines.append(f"{job.name} has failed. The output of its servers is in {servers.relative_to(ROOT)}.")
        else:
            shutil.rmtree(servers)
        return "\n".join(lines)


def assembly_of(project: str) -> str:
    [assembly] = (ROOT / "tests" / f"{project}.Tests").glob(f"bin/Release/*/*{project}.Tests.dll")
    return str(assembly)


def command_of(job: Job, folder: Path) -> list[str]:
    # Chromium aborts its requests when an interface of its network changes, and the tests of clusters create interfaces.
    # A job that runs alone keeps the machine's network: the build of the site downloads packages.
    is_isolated = job.project == "WebConsole" and not job.runs_alone
    network = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"] if is_isolated else []
    return [
        *network, "dotnet", "test", assembly_of(job.project), "--settings", str(SETTINGS),
        "--filter", job.filter, "--results-directory", str(folder), "--logger", "trx;LogFileName=results.trx",
        "--", "xUnit.ParallelizeTestCollections=false",
    ]


def list_methods(project: str, test_filter: str) -> list[str]:
    with tempfile.NamedTemporaryFile("r") as listing:
        subprocess.run(
            ["dotnet", "vstest", assembly_of(project), "--ListFullyQualifiedTests", f"--ListTestsTargetPath:{listing.name}",
             f"--TestCaseFilter:{test_filter}"],
            check=True, stdout=subprocess.DEVNULL)
        return sorted(set(listing.read().split()))


def class_of(method: str) -> str:
    return method.rpartition(".")[0]


def divide(project: str, test_filter: str, max_methods: int) -> list[Job]:
    """Returns jobs with consecutive classes. Classes of one folder often share their servers."""
    groups: list[list[str]] = []
    for method in list_methods(project, test_filter):
        if not groups or (len(groups[-1]) >= max_methods and class_of(method) != class_of(groups[-1][-1])):
            groups.append([])
        groups[-1].append(method)
    jobs = []
    for methods in groups:
        classes = "|".join(f"FullyQualifiedName~{each}." for each in sorted(set(map(class_of, methods))))
        jobs.append(Job(project, f"({test_filter})&({classes})", set(methods)))
    return jobs


def plan(tests: str) -> tuple[list[Job], list[Job]]:
    """Returns the jobs that run beside others, and those that run alone."""
    project, _, test_filter = tests.partition(":")
    max_methods = MAX_METHODS.get(project, sys.maxsize)
    if project not in ("Cluster", "WebConsole"):
        return divide(project, test_filter, max_methods), []
    together = divide(project, f"({test_filter})&Runs!=alone", max_methods)
    return together, divide(project, f"({test_filter})&Runs=alone", sys.maxsize)


def select(tests: str) -> Job:
    project, _, test_filter = tests.partition(":")
    jobs = divide(project, test_filter, sys.maxsize)
    if not jobs:
        sys.exit(f"No test matches {tests}.")
    return jobs[0]


def read_times(trx: Path) -> list[tuple[str, float]]:
    """Returns the method and the seconds of each test. A process that has crashed may leave no file."""
    if not trx.exists():
        return []
    run = ElementTree.parse(trx)
    methods = {
        test.attrib["id"]: f"{method.attrib['className']}.{method.attrib['name']}"
        for test in run.iterfind(".//{*}UnitTest") for method in test.iterfind("{*}TestMethod")}
    times = []
    for result in run.iterfind(".//{*}UnitTestResult"):
        hours, minutes, seconds = map(float, result.get("duration", "0:0:0").split(":"))
        times.append((methods[result.attrib["testId"]], hours * 3600 + minutes * 60 + seconds))
    return times


def print_slowest(jobs: list[Job]) -> None:
    seconds: Counter[str] = Counter()
    for job in jobs:
        for method, duration in read_times(RESULTS / job.name / "results.trx"):
            seconds[class_of(method)] += round(duration * 1000)
    print(f"The slowest classes. The time of each test is in {RESULTS.name}/*/results.trx.")
    for name, milliseconds in seconds.most_common(30):
        print(f"{milliseconds / 1000:6.0f} s  {name}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    # A test of a cluster needs about one slow core, mostly to start its silos. With less, they lose their leases while they start.
    default_lanes = os.environ.get("COORDINATION_LANES", len(os.sched_getaffinity(0)))
    parser.add_argument("--lanes", type=int, default=default_lanes, help="jobs at a time; by default one per core")
    parser.add_argument("--alone", action="append", default=[], metavar="PROJECT:FILTER", help="must match a test; runs alone")
    parser.add_argument("tests", nargs="*", metavar="PROJECT:FILTER", help="in the order of their start")
    arguments = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    # These variables also halve the CPU time of the test runner's own processes.
    for variable in ElementTree.parse(SETTINGS).iterfind("*/EnvironmentVariables/*"):
        os.environ[variable.tag] = variable.text or ""

    with ThreadPoolExecutor(arguments.lanes) as pool:
        plans = list(pool.map(plan, arguments.tests))
        selections = list(pool.map(select, arguments.alone))
    together = [job for jobs, _ in plans for job in jobs]
    alone = [job for _, jobs in plans for job in jobs] + selections
    if not together + alone:
        sys.exit("No test matches.")
    for job in alone:
        job.runs_alone = True
    for number, job in enumerate(alone + together, 1):
        job.name = f"{number:02}-{job.project}"

    lanes = Lanes()
    lanes.run(alone, 1)
    lanes.run(together, arguments.lanes)
    print_slowest(together + alone)
    return 1 if lanes.has_failed else 0


if __name__ == "__main__":
    sys.exit(main())
