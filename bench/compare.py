#!/usr/bin/env python3
"""Compares silos with Apache ZooKeeper under the same loads, on simulated disks and links. See bench/README.md."""
import argparse
import itertools
import json
import pathlib
import shutil
import signal
import sys
import tempfile

from comparison.loads import CLIENT, DEFAULT_LOADS, Series, group_by_servers, parse_loads
from comparison.machine import PROFILES, ROOT, Failure, Machine, compile_tools
from comparison.report import WITHOUT_VALUE_FILES, ZOOKEEPER, Result, print_report
from comparison.servers import (JARS, SERVER_COUNTS, SILO, Silos, ZooKeepers, can_use_value_files, find_other_zookeeper,
                                find_postgres, knows_value_files)


def list_of(choices):
    def parse(text):
        if not set(text.split(",")) <= set(choices):
            raise argparse.ArgumentTypeError(f"choose from {','.join(choices)}")
        return text.split(",")
    return {"type": parse, "default": [*choices], "metavar": ",".join(choices)}


def positive(text):
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def other_zookeeper(folder):
    if not (found := find_other_zookeeper(folder)):
        raise argparse.ArgumentTypeError(f"{folder} has no zookeeper-VERSION.jar")
    return f"{ZOOKEEPER} {found[0]}", found[1]


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--modes", **list_of(SERVER_COUNTS), help="default: all")
    parser.add_argument("--profiles", **list_of(PROFILES), help="default: all")
    parser.add_argument("--loads", type=parse_loads, default=DEFAULT_LOADS, help="default: %(default)s")
    parser.add_argument("--runs", type=positive, default=3, help="default: 3")
    parser.add_argument("--seconds", type=positive, default=4, help="the measured time of a load; default: 4")
    parser.add_argument("--quick", action="store_true", help="one run of 2 s, one round of warm-up, and no wait for idle servers")
    parser.add_argument("--silo", action="append", metavar="CHECKOUT", help="a built checkout instead of this one; can be repeated")
    parser.add_argument("--value-files", choices=("true", "false", "both"), default="true",
                        help="for the modes and checkouts that have this option; default: true")
    parser.add_argument("--zookeeper", type=other_zookeeper, action="append", default=[], metavar="FOLDER",
                        help="the libraries of a further ZooKeeper; ratios refer to the fastest")
    parser.add_argument("--no-zookeeper", action="store_true", help="ratios then refer to the first --silo")
    parser.add_argument("--record", type=argparse.FileType("a"), metavar="FILE", help="appends each measurement as a line of JSON")
    if parser.parse_args().quick:
        parser.set_defaults(runs=1, seconds=2)
    options = parser.parse_args()
    options.silos = {name: pathlib.Path(name, SILO).resolve() for name in options.silo or ()} or {"silos": ROOT / SILO}
    options.zookeepers = {} if options.no_zookeeper else {ZOOKEEPER: JARS, **dict(options.zookeeper)}
    return options


def check_prerequisites(options):
    builds = [*options.silos.values(), *([CLIENT] if any(load.is_orleans for load in options.loads) else [])]
    for assembly in builds:
        if not assembly.exists():
            sys.exit(f"{assembly} is missing: run dotnet build -c Release")
    for is_present, what in ((shutil.which("gcc"), "gcc"),
                             (options.no_zookeeper or shutil.which("java"), "default-jre-headless"),
                             (options.no_zookeeper or JARS[0].exists(), "libzookeeper-java"),
                             ("postgres" not in options.modes or find_postgres(), "postgresql")):
        if not is_present:
            sys.exit(f"A package is missing: run apt-get install {what}")


def record(options, line):
    if options.record:
        print(json.dumps(line), file=options.record, flush=True)


def silos_of(options, mode):
    """Returns the assembly and the value of --value-files for each name in the report."""
    silos = {}
    for name, assembly in options.silos.items():
        has_option = can_use_value_files(mode, assembly)
        if options.value_files != "false" or not has_option:
            silos[name] = assembly, has_option
        if options.value_files != "true" and has_option:
            silos[name + WITHOUT_VALUE_FILES] = assembly, False
    return silos


def measure_series(options, tools, mode, profile, name, loads):
    """Starts new servers, and yields the row, the transport and the figures of each measurement. None stands for a failure."""
    remaining = [*loads]
    while remaining:
        with Machine(tools, PROFILES[profile]) as machine:
            is_measuring = False
            try:
                servers = (ZooKeepers(machine, mode, loads[0].znodes, options.zookeepers[name]) if name in options.zookeepers
                           else Silos(machine, mode, *silos_of(options, mode)[name]))
                servers.start()
                servers.wait_for_log_grain()
                series = Series(servers, options)
                rates = series.warm_up(remaining)
                record(options, {"mode": mode, "profile": profile, "servers": name, "warm-up": rates})
                is_measuring = True
                while remaining:
                    yield from series.measure(remaining[0])
                    del remaining[0]
            except Failure as failure:
                # The other loads get new servers, since the sessions of the failed one are still open.
                failed = remaining[:1] if is_measuring else remaining[:]
                print(f"{name} failed under {remaining[0].name if is_measuring else 'the warm-up'}: {failure}", file=sys.stderr)
                yield from ((load.name, "", None) for load in failed)
                del remaining[:len(failed)]


def plan_run(options, group):
    """Returns the mode and the name of the servers to start, each with the modes in whose tables they appear."""
    plan = {}
    for mode in options.modes:
        for name in () if group[0].is_orleans else options.zookeepers:
            plan.setdefault(("ensemble" if mode == "postgres" else mode, name), []).append(mode)
        for name in silos_of(options, mode):
            plan[mode, name] = [mode]
    return [*plan.items()]


def compare(options, tools, profile):
    """Prints the tables of a profile, and returns whether all measurements have succeeded."""
    results = {mode: [] for mode in options.modes}
    for run, group in itertools.product(range(1, options.runs + 1), group_by_servers(options.loads)):
        plan = plan_run(options, group)
        # Alternates, so that no side always follows the other.
        for (mode, name), tables in plan if run % 2 else reversed(plan):
            print(f"{mode}, {profile}, run {run}: {name}", file=sys.stderr)
            loads = [load for load in group if not (load.is_at_leader and mode == "standalone")]
            for row, transport, figures in measure_series(options, tools, mode, profile, name, loads):
                result = Result(row, f"{name}, {transport}" if transport else name, run, figures)
                for table in tables:
                    results[table].append(result)
                    record(options, {"mode": table, "profile": profile, **result._asdict()})
    flush, round_trip = (microseconds / 1000 for microseconds in PROFILES[profile])
    title = f"{profile} (flush +{flush:g} ms, round trip +{round_trip:g} ms), "
    title += f"median of {options.runs} runs" if options.runs > 1 else "one run"
    for mode, of_mode in results.items():
        print_report(f"{mode}, {title}{', quick' if options.quick else ''}", of_mode, options.runs)
    return all(result.figures for of_mode in results.values() for result in of_mode)


def main():
    options = parse_options()
    check_prerequisites(options)
    for name, assembly in options.silos.items():
        if not knows_value_files(assembly):
            print(f"{name}: this build has no --value-files", file=sys.stderr)
    # An exception stops the servers and removes their data.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    with tempfile.TemporaryDirectory(prefix="coordination-bench-") as folder:
        compile_tools(pathlib.Path(folder))
        successes = [compare(options, pathlib.Path(folder), profile) for profile in options.profiles]
    sys.exit(0 if all(successes) else 1)


if __name__ == "__main__":
    main()
