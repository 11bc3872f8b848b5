#!/usr/bin/env python3
"""Measures all figures of the page about performance, and publishes them. After an interruption, the same command continues."""
import argparse
import contextlib
import hashlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from compare import other_zookeeper
from comparison.client import CLIENT
from comparison.contest import Contest
from comparison.machine import ROOT, Failure, compile_tools
from comparison.report import ZOOKEEPER
from comparison.servers import JARS, SILO, find_postgres
from comparison.steps import Line, Step, plan_steps
from publish import RECORD, publish
from queues import CURATOR

PROGRAMS = (ROOT / SILO, CLIENT, ROOT / "src/Tool/bin/Release/net11.0/coordination")


def check_prerequisites() -> None:
    packages = {
        "gcc": shutil.which("gcc"), "default-jdk-headless": shutil.which("javac"), "libzookeeper-java": JARS[0].exists(),
        "libcurator-recipes-java": all(map(os.path.exists, CURATOR)), "postgresql": find_postgres(),
        "iproute2": shutil.which("ss"), "time": shutil.which("time")}
    if missing := [package for package, found in packages.items() if not found]:
        sys.exit(f"Packages are missing: run apt-get install {' '.join(missing)}")
    if not all(program.exists() for program in PROGRAMS):
        sys.exit("The build is missing: run dotnet build -c Release")


def version_of(*command: str | Path, after: str = "") -> str:
    return str(re.findall(after + r"(\d+(?:\.\d+)+)", subprocess.check_output(command, stderr=subprocess.STDOUT, text=True))[0])


def describe_run(zookeepers: dict[str, list[Path]]) -> Line:
    """Returns what must be equal for all steps."""
    build = hashlib.sha256()
    for file in sorted(file for program in PROGRAMS for file in program.parent.glob("[Cc]oordination*") if file.is_file()):
        build.update(file.read_bytes())
    models = re.findall(r"model name\s*: (.+)", Path("/proc/cpuinfo").read_text())
    return {
        "processor": models[0] if models else os.uname().machine,
        "cores": len(os.sched_getaffinity(0)),
        "version": version_of("dotnet", ROOT / SILO, "--version", after="-coordination-"),
        "build": build.hexdigest(),
        "PostgreSQL": version_of(find_postgres() / "postgres", "--version"),
        ZOOKEEPER: [version_of("java", "-cp", ":".join(map(str, jars)), "org.apache.zookeeper.Version")
                    for jars in zookeepers.values()]}


def save(file: Path, lines: list[Line]) -> None:
    """An interruption leaves no partial file."""
    unfinished = file.with_suffix(".tmp")
    unfinished.write_text(json.dumps(lines, indent=2) + "\n")
    unfinished.replace(file)


def begin_or_continue(folder: Path, run: Line) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    file = folder / "run.json"
    if not file.exists():
        save(file, [run])
    [earlier] = json.loads(file.read_text())
    for key, value in run.items():
        if earlier.get(key) != value:
            sys.exit(f"{folder} has a run with the {key} {earlier.get(key)} instead of {value}: use a new folder")


def run_step(file: Path, step: Step, contest: Contest) -> bool:
    print(f"{time.strftime('%H:%M:%S')} {file.stem}", flush=True)
    try:
        save(file, [*step(contest), *contest.take_warm_ups()])
    except (Failure, OSError, subprocess.SubprocessError) as failure:
        contest.close()
        message = f"{file.stem} has failed: {failure}"
        print(message, file=sys.stderr)
        with open(file.with_name("failures.txt"), "a") as failures:
            print(message, file=failures)
    return file.exists()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="keeps a file for each completed step")
    parser.add_argument("--zookeeper", type=other_zookeeper, action="append", default=[], metavar="FOLDER",
                        help="the libraries of a further ZooKeeper; ratios refer to the fastest")
    parser.add_argument("--only", default="", metavar="TEXT", help="runs only the steps with this text in their names")
    options = parser.parse_args()
    check_prerequisites()
    zookeepers = {ZOOKEEPER: JARS, **dict(options.zookeeper)}
    # An exception stops the servers and removes their data.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    with tempfile.TemporaryDirectory(prefix="coordination-bench-") as tools, contextlib.closing(Contest(Path(tools))) as contest:
        steps = {options.folder / f"{name}.json": step for name, step in plan_steps(zookeepers).items()}
        chosen = [file for file in steps if options.only in file.stem]
        if not chosen:
            parser.error(f"no step has '{options.only}' in its name: {', '.join(file.stem for file in steps)}")
        run = describe_run(zookeepers)
        begin_or_continue(options.folder, run)
        compile_tools(Path(tools))
        successes = [run_step(file, steps[file], contest) for file in chosen if not file.exists()]
    if remaining := [file.stem for file in steps if not file.exists()]:
        print(f"Nothing is published until these steps have run: {', '.join(remaining)}")
        sys.exit(0 if all(successes) else 1)
    save(RECORD, [run, *(line for file in steps for line in json.loads(file.read_text()))])
    publish(only_check=False)
    print("Published. Check the text around the figures, as bench/README.md says.")


if __name__ == "__main__":
    main()
