#!/usr/bin/env python3
"""Compares silos with Apache ZooKeeper under the same loads, on simulated disks and links. See bench/README.md."""
import argparse
import contextlib
import json
import pathlib
import shutil
import signal
import sys
import tempfile

from comparison.client import CLIENT
from comparison.contest import Contest, Method, Side
from comparison.loads import DEFAULT_LOADS, group_by_servers, parse_loads
from comparison.machine import PROFILES, ROOT, Failure, compile_tools
from comparison.report import ZOOKEEPER, Result, print_report
from comparison.servers import JARS, SERVER_COUNTS, SILO, WITH_DATABASE, find_other_zookeeper, find_postgres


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
    parser.add_argument("--rounds", type=positive, default=Method().rounds, help="the turns of each side; default: %(default)s")
    parser.add_argument("--seconds", type=positive, default=Method().seconds, help="the length of a turn; default: %(default)s")
    parser.add_argument("--starts", type=positive, default=1, help="repeats the loads on new silos, in separate rows; default: 1")
    parser.add_argument("--quick", action="store_true", help="a short warm-up, which does not wait for the compilers")
    parser.add_argument("--silo", action="append", metavar="CHECKOUT", help="takes the silo from a built checkout; can be repeated")
    parser.add_argument("--zookeeper", type=other_zookeeper, action="append", default=[], metavar="FOLDER",
                        help="the libraries of a further ZooKeeper; ratios refer to the fastest")
    parser.add_argument("--no-zookeeper", action="store_true", help="ratios then refer to the first --silo")
    parser.add_argument("--record", type=argparse.FileType("a"), metavar="FILE",
                        help="appends each turn and warm-up as a line of JSON")
    options = parser.parse_args()
    options.checkouts = {name: pathlib.Path(name).resolve() for name in options.silo or ()} or {"silos": ROOT}
    options.zookeepers = {} if options.no_zookeeper else {ZOOKEEPER: JARS, **dict(options.zookeeper)}
    return options


def check_prerequisites(options):
    clients = [CLIENT] if any(load.is_orleans for load in options.loads) else []
    for assembly in (*(checkout / SILO for checkout in options.checkouts.values()), *clients):
        if not assembly.exists():
            sys.exit(f"{assembly} is missing: run dotnet build -c Release")
    for is_present, what in ((shutil.which("gcc"), "gcc"),
                             (options.no_zookeeper or shutil.which("java"), "default-jre-headless"),
                             (options.no_zookeeper or JARS[0].exists(), "libzookeeper-java"),
                             (set(WITH_DATABASE).isdisjoint(options.modes) or find_postgres(), "postgresql")):
        if not is_present:
            sys.exit(f"A package is missing: run apt-get install {what}")


def record(options, line):
    if options.record:
        print(json.dumps(line), file=options.record, flush=True)


def sides_of(options, mode, profile, load):
    zookeepers = {} if load.is_orleans else options.zookeepers
    zookeeper_mode = "ensemble" if mode in WITH_DATABASE else mode
    sides = [Side(name, zookeeper_mode, profile, tuple(jars)) for name, jars in zookeepers.items()]
    sides += [Side(name, mode, profile, checkout=checkout) for name, checkout in options.checkouts.items()]
    return sides


def measure_load(options, contest, mode, profile, load, start):
    suffix = f", start {start}" if options.starts > 1 else ""
    print(f"{mode}, {profile}: {load.name}{suffix}", file=sys.stderr)
    place = {"mode": mode, "profile": profile, "start": start}
    method = Method(options.rounds, options.seconds, options.quick)
    try:
        turns = contest.measure(sides_of(options, mode, profile, load), load, method)
    except Failure as failure:
        print(failure, file=sys.stderr)
        record(options, {**place, "row": load.name, "figures": None})
        yield Result(load.name + suffix, "", None)
        return
    finally:
        for line in contest.take_warm_ups():
            record(options, line)
    for turn in turns:
        servers = f"{turn.side.name}, {turn.transport}" if turn.transport else turn.side.name
        record(options, {**place, "row": turn.row, "servers": servers, "round": turn.round, "figures": turn.figures})
        yield Result(turn.row + suffix, servers, turn.figures)


def compare(options, contest, mode, profile):
    """Prints the tables of a mode in a profile, and returns whether all measurements have succeeded."""
    results = []
    for loads in group_by_servers([load for load in options.loads if not (load.is_at_leader and mode == "standalone")]):
        # ZooKeeper's long warm-up serves all starts, unless creates would give it a larger tree than the new silos.
        grows_tree = any(load.kind == "create" for load in loads)
        kept = [side for side in sides_of(options, mode, profile, loads[0]) if side.jars and not grows_tree]
        for start in range(1, options.starts + 1):
            for load in loads:
                results += measure_load(options, contest, mode, profile, load, start)
            contest.close(keep=kept)
        contest.close()
    flush, round_trip = (microseconds / 1000 for microseconds in PROFILES[profile])
    title = f"{mode}, {profile} (flush +{flush:g} ms, round trip +{round_trip:g} ms), "
    title += f"median of {options.rounds} rounds" if options.rounds > 1 else "one round"
    print_report(f"{title}{', quick' if options.quick else ''}", results)
    return all(result.figures for result in results)


def main():
    options = parse_options()
    check_prerequisites(options)
    # An exception stops the servers and removes their data.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    with tempfile.TemporaryDirectory(prefix="coordination-bench-") as folder:
        compile_tools(pathlib.Path(folder))
        with contextlib.closing(Contest(pathlib.Path(folder))) as contest:
            successes = [compare(options, contest, mode, profile) for profile in options.profiles for mode in options.modes]
    sys.exit(0 if all(successes) else 1)


if __name__ == "__main__":
    main()
