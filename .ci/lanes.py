#!/usr/bin/python3
"""Runs built tests in several processes at a time.

Tests are chosen as PROJECT:FILTER, such as Cluster:Length=long. A filter can use traits and FullyQualifiedName. The tests are
divided into jobs, each with some classes of one project. A job runs its tests one after another. Tests of Cluster and WebConsole
with the trait Runs=alone run first, with no job beside them.
"""
import argparse
import json
import math
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import xml.etree.ElementTree as ElementTree
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
RESULTS = ROOT / "TestResults"
SETTINGS = ROOT / "tests" / "all.runsettings"
CORES = len(os.sched_getaffinity(0))

# About the most test methods of one job. A job should take a few minutes: a shorter one wastes CPU time on starting its processes,
# and a longer one leaves lanes empty at the end, and loses more in a crash. Other projects are one job.
MAX_METHODS = {"Cluster": 25, "Client": 120, "Compatibility": 60, "ZooKeeperFrontend": 160, "Tool": 70, "WebConsole": 60}


@dataclass
class Job:
    project: str
    filter: str
    methods: set[str]
    folder: Path = RESULTS
    runs_alone: bool = False
    failures: set[str] = field(default_factory=set)

    @property
    def name(self) -> str:
        return str(self.folder.relative_to(RESULTS))

    @property
    def usage(self) -> Path:
        """The file of supervise.py. It exists when the job has ended without an interruption."""
        return self.folder / "usage.json"

    def start(self) -> subprocess.Popen[bytes]:
        servers = self.folder / "servers"
        servers.mkdir(parents=True, exist_ok=True)
        output = self.folder / "output.txt"
        if output.exists():
            output.rename(self.folder / f"interrupted-{time.time_ns()}.txt")
        with open(output, "wb") as file:
            return subprocess.Popen(
                [sys.executable, str(ROOT / ".ci" / "supervise.py"), str(self.usage), *command_of(self)],
                stdin=subprocess.DEVNULL, stdout=file, stderr=subprocess.STDOUT,
                env={**os.environ, "COORDINATION_SERVER_OUTPUT": str(servers)})

    def read_output(self) -> str:
        return (self.folder / "output.txt").read_text(errors="replace").strip()

    def report_failure(self, text: str) -> None:
        if text in self.failures:
            return
        self.failures.add(text)
        print(f"FAILED in {self.name}: {text}", flush=True)
        with open(self.folder.parent / "failures.txt", "a") as file:
            print(f"{self.name}: {text}", file=file)

    def report_failed_tests(self) -> None:
        for test in re.findall(r"^\[xUnit\.net [^]]*\] +(.*) \[FAIL\]$", self.read_output(), re.MULTILINE):
            self.report_failure(test)

    def report_end(self) -> None:
        if not self.usage.exists():
            self.report_failure(f"supervise.py has failed: {self.read_output()[-500:]}")
            return
        usage = json.loads(self.usage.read_text())
        print(f"--> {self.name}: {usage['seconds']} s, {usage['cpu_seconds']} s of CPU time, {usage['processes']} processes")
        print(self.read_output(), flush=True)
        missing = self.methods - {method for method, _ in read_times(self.folder / "results.trx")}
        for method in sorted(missing):
            print(f"Did not run: {method}")
        if usage["exit_code"] != 0 or missing:
            self.report_failure(f"exit code {usage['exit_code']}, and {len(missing)} test methods did not run")
        elif not any(self.folder.glob("interrupted-*")):
            shutil.rmtree(self.folder / "servers", ignore_errors=True)


def run(jobs: list[Job], lanes: int) -> None:
    """Runs the jobs that have not ended in an earlier run, and reports all. If this process ends, supervise.py ends its job."""
    waiting = []
    for job in jobs:
        if job.usage.exists():
            job.report_end()
        else:
            waiting.append(job)
    running: dict[subprocess.Popen[bytes], Job] = {}
    while waiting or running:
        while waiting and len(running) < lanes:
            # The tests of a project either mostly wait or mostly compute, so a mixture uses the cores best.
            projects = Counter(each.project for each in running.values())
            job = next((each for each in waiting if projects[each.project] < CORES), waiting[0])
            waiting.remove(job)
            running[job.start()] = job
        time.sleep(0.2)
        for process, job in list(running.items()):
            has_ended = process.poll() is not None
            job.report_failed_tests()
            if has_ended:
                del running[process]
                job.report_end()


def assembly_of(project: str) -> str:
    [assembly] = (ROOT / "tests" / f"{project}.Tests").glob(f"bin/Release/*/*{project}.Tests.dll")
    return str(assembly)


def command_of(job: Job) -> list[str]:
    # Chromium aborts its requests when an interface of its network changes, and the tests of clusters create interfaces.
    # A job that runs alone keeps the machine's network: the build of the site downloads packages.
    # Without root, no test can create an interface.
    is_isolated = job.project == "WebConsole" and not job.runs_alone and os.geteuid() == 0
    network = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"] if is_isolated else []
    return [
        *network, "dotnet", "test", assembly_of(job.project), "--settings", str(SETTINGS),
        "--filter", job.filter, "--results-directory", str(job.folder), "--logger", "trx;LogFileName=results.trx",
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
    listed = list_methods(project, test_filter)
    size = len(listed) / max(1, math.ceil(len(listed) / max_methods))
    for method in listed:
        if not groups or (len(groups[-1]) >= size and class_of(method) != class_of(groups[-1][-1])):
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
        for method, duration in read_times(job.folder / "results.trx"):
            seconds[class_of(method)] += round(duration * 1000)
    print(f"The slowest classes. The time of each test is in {RESULTS.name}/*/*/results.trx.")
    for name, milliseconds in seconds.most_common(30):
        print(f"{milliseconds / 1000:6.0f} s  {name}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    default_lanes = os.environ.get("COORDINATION_LANES", CORES)
    parser.add_argument("--lanes", type=int, default=default_lanes, help="jobs at a time; by default one per core")
    parser.add_argument("--alone", action="append", default=[], metavar="PROJECT:FILTER", help="must match a test; runs alone")
    parser.add_argument("--step", help="for .ci/run: a folder in TestResults, whose completed jobs do not run again")
    parser.add_argument("--allow-none", action="store_true", help="succeed if no test matches")
    parser.add_argument("tests", nargs="*", metavar="PROJECT:FILTER", help="in the order of their start")
    arguments = parser.parse_args()
    if arguments.lanes < 1:
        parser.error(f"the number of lanes is {arguments.lanes}, but must be at least 1")
    results = RESULTS / (arguments.step or "lanes")
    if not arguments.step:
        shutil.rmtree(results, ignore_errors=True)
    # These variables also halve the CPU time of the test runner's own processes.
    for variable in ElementTree.parse(SETTINGS).iterfind("*/EnvironmentVariables/*"):
        os.environ[variable.tag] = variable.text or ""

    with ThreadPoolExecutor(arguments.lanes) as pool:
        plans = list(pool.map(plan, arguments.tests))
        selections = list(pool.map(select, arguments.alone))
    together = [job for jobs, _ in plans for job in jobs]
    alone = [job for _, jobs in plans for job in jobs] + selections
    if not together + alone:
        print("No test matches.")
        return 0 if arguments.allow_none else 1
    for job in alone:
        job.runs_alone = True
    for number, job in enumerate(alone + together, 1):
        job.folder = results / f"{number:02}-{job.project}"

    run(alone, 1)
    run(together, arguments.lanes)
    print_slowest(together + alone)
    return 1 if any(job.failures for job in alone + together) else 0


if __name__ == "__main__":
    sys.exit(main())
