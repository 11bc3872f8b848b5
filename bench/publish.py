#!/usr/bin/env python3
"""Writes the figures of the page about performance and of the READMEs from bench/published.json. With --check, it only compares."""
import json
import re
import statistics
import sys
import textwrap
from collections.abc import Collection

from comparison.chart import draw_ratios
from comparison.machine import ROOT
from comparison.report import MEAN, RATE, ZOOKEEPER, find_baseline, format_number, format_ratio
from comparison.steps import IDLE, ROUNDS, ZNODES, Line

RECORD = ROOT / "bench/published.json"
PAGE = ROOT / "docs/reference/performance.md"
CHART = ROOT / "docs/pictures/throughput.svg"
READMES = (ROOT / "README.md", ROOT / "README.zh-CN.md")
MODES = {"standalone": "standalone", "ensemble": "ensemble", "postgres": "PostgreSQL"}
BLOCK = re.compile(r"(<!-- bench/publish.py: ([^\n]+) -->\n\n)(.*?)(\n\n<!-- end -->)", re.DOTALL)
BOLD_NUMBER = re.compile(r"\*\*[\d,.]+\*\*")
LINE_LENGTH = 132
# The tables that compare no modes, each with the heading of its first column and its caption.
TABLES = {
    "regions": ("servers", "The median time in ms, after a short warm-up. The client uses a follower or the observer, unless the "
                "load names the leader. With an observer, the three voters are close to each other."),
    "failover": ("fault", "Disks and links have no added delay."),
    "orleans": ("load", f"Operations per second, as the median of {ROUNDS} measurements:"),
    "scaling": ("ensemble", f"The CPU time of the busiest silo for each write in µs, as the median of {ROUNDS} measurements:"),
    "tree": ("server", "One run without a warm-up. Memory is the maximum resident size, and ZooKeeper has a heap of 2 GB."),
    "neighbours": ("the neighbour sends", "The p99 in ms, as the median of the rounds:"),
    "queues": ("queue", "One run without a warm-up:"),
    "backup": ("command", f"One run, directly after the creation of {ZNODES:,} znodes:"),
    "migration": ("step of `migrate`", f"One run with {ZNODES:,} znodes:"),
}

Runs = list[dict[str, float]]
# By the load, the mode and the servers.
Results = dict[str, dict[str, dict[str, Runs]]]


def read_results(record: list[Line], profile: str, modes: Collection[str] = MODES.keys()) -> Results:
    results: Results = {}
    for line in record:
        if "row" in line and line.get("profile") == profile and line["mode"] in modes:
            series = results.setdefault(line["row"], {}).setdefault(line["mode"], {})
            series.setdefault(line["servers"], []).append(line["figures"])
    return results


def rounded(number: float) -> str:
    return str(format_number(float(f"{number:.3g}")))


def median_of(runs: Runs, figure: str) -> str:
    return rounded(statistics.median(run[figure] for run in runs))


def ratio_of(series: dict[str, Runs], figure: str, with_range: bool = False) -> str:
    if len(set(map(len, series.values()))) > 1 or ZOOKEEPER not in series:
        sys.exit(f"{RECORD.name} has an incomplete run")
    return str(format_ratio(series["silos"], find_baseline(series), figure, with_range))


def select(results: Results, figure: str) -> Results:
    """Returns the loads that have a figure."""
    return {load: modes for load, modes in results.items() if all(figure in series["silos"][0] for series in modes.values())}


def read_ratios(record: list[Line], figure: str) -> dict[str, dict[str, float]]:
    return {load: {MODES[mode]: float(ratio_of(series, figure)) for mode, series in modes.items()}
            for load, modes in select(read_results(record, "zones"), figure).items()}


def format_table(heading: str, rows: dict[str, dict[str, str]]) -> str:
    columns = [*dict.fromkeys(column for cells in rows.values() for column in cells)]
    lines = [f"| {name} | {' | '.join(cells.get(column, '') for column in columns)} |" for name, cells in rows.items() if cells]
    return "\n".join([f"| {heading} | {' | '.join(columns)} |", "|---" * (1 + len(columns)) + "|", *lines]) if lines else ""


def format_modes(results: Results, figure: str) -> str:
    return format_table("load", {
        load: {MODES[mode]: f"{median_of(series['silos'], figure)} ({ratio_of(series, figure, with_range=True)})"
               for mode, series in modes.items()}
        for load, modes in select(results, figure).items()})


def read_mode(record: list[Line], mode: str) -> dict[str, float]:
    """Returns the speed of a mode in three zones, as a multiple of ZooKeeper's."""
    rates = {load: ratios[mode] for load, ratios in read_ratios(record, RATE).items() if mode in ratios}
    return rates | {load: 1 / ratios[mode] for load, ratios in read_ratios(record, MEAN).items() if mode in ratios}


def find_losses(ratios: dict[str, float]) -> list[str]:
    return [load for load, ratio in ratios.items() if ratio < 1]


def format_losses(record: list[Line]) -> str:
    rows = {}
    for mode in MODES.values():
        ratios = read_mode(record, mode)
        losses = find_losses(ratios)
        rows[mode] = {"ZooKeeper is faster in": f"{len(losses)} of {len(ratios)} loads",
                      "these loads": ", ".join(losses) or "none"}
    return format_table("mode", rows)


def format_idle(record: list[Line]) -> str:
    modes = read_results(record, "zones")[IDLE]
    servers = {**{MODES[mode]: series["silos"] for mode, series in modes.items()}, ZOOKEEPER: find_baseline(modes["ensemble"])}
    return format_table(
        "three servers", {name: {"% of a core": median_of(runs, "% of a core, busiest")} for name, runs in servers.items()})


def format_standby(record: list[Line]) -> str:
    rows = {}
    for load, modes in read_results(record, "zones", ("postgres", "standby")).items():
        if "standby" in modes:
            runs = modes["standby"]["silos"]
            rows[load] = {"per second": median_of(runs, RATE),
                          "ratio": format_ratio(runs, modes["postgres"]["silos"], RATE, with_range=True)}
    return format_table("load", rows)


def format_run(run: Line) -> str:
    return textwrap.fill(
        f"Unless a section says otherwise, the figures are from [one run](../../bench/published.json), on {run['cores']} cores of "
        f"this processor: {run['processor']}. "
        f"It used PostgreSQL {run['PostgreSQL']} and ZooKeeper {' and '.join(run[ZOOKEEPER])}. The silos have their default "
        f"settings. In the comparison of all modes, the sides alternate for {ROUNDS} "
        "rounds. A cell has the median of the rounds, and in brackets the median, the lowest and the highest of their ratios. "
        f"Later sections compare with ZooKeeper {run[ZOOKEEPER][0]}.",
        LINE_LENGTH, break_on_hyphens=False)


def format_figures(record: list[Line], table: str) -> str:
    rows: dict[str, dict[str, str]] = {}
    for line in record:
        if line.get("table") == table:
            cells = {column: value if isinstance(value, str) else rounded(value) for column, value in line["figures"].items()}
            rows.setdefault(line["row"], {}).update(cells)
    # The lines of each side have this column, so it would stand between the sides.
    for cells in rows.values():
        if "rounds" in cells:
            cells["rounds"] = cells.pop("rounds")
    heading, caption = TABLES[table]
    return f"{textwrap.fill(caption, LINE_LENGTH)}\n\n{format_table(heading, rows)}" if rows else ""


def format_content(record: list[Line], name: str) -> str:
    if name == "run":
        return format_run(record[0])
    if name == "losses":
        return format_losses(record)
    if name == "idle":
        return format_idle(record)
    if name == "standby":
        return format_standby(record)
    if name == "independent":
        return format_modes(read_results(record, "zones"), MEAN)
    if name in TABLES:
        return format_figures(record, name)
    profile, _, figure = name.partition(", ")
    return format_modes(select(read_results(record, profile), RATE), figure)


def format_block(record: list[Line], name: str) -> str:
    text = format_content(record, name)
    if not text:
        sys.exit(f"{RECORD.name} has no figures for '{name}'")
    return text


def format_readme(record: list[Line], text: str) -> str:
    """Its bold numbers are the table of the modes. A row has the rate and the ratio of many reads in flight, the same for writes,
    the number of loads in which ZooKeeper is faster, and the number of all loads."""
    results = read_results(record, "zones")
    numbers: list[str] = []
    for mode in ("ensemble", "standalone", "postgres"):
        for load in ("get 50x16", "set 50x16"):
            series = results[load][mode]
            numbers += [median_of(series["silos"], RATE), f"{float(ratio_of(series, RATE)):.1f}"]
        ratios = read_mode(record, MODES[mode])
        numbers += [str(len(find_losses(ratios))), str(len(ratios))]
    if len(BOLD_NUMBER.findall(text)) != len(numbers):
        sys.exit(f"A README has the bold numbers {BOLD_NUMBER.findall(text)}, but needs {len(numbers)}")
    return BOLD_NUMBER.sub(lambda _: f"**{numbers.pop(0)}**", text)


def publish(only_check: bool) -> None:
    record = json.loads(RECORD.read_text())
    if failed := [line for line in record if "row" in line and line["figures"] is None]:
        sys.exit(f"{RECORD.name} has a failed measurement: {failed[0]}")
    texts = {
        PAGE: BLOCK.sub(lambda block: block[1] + format_block(record, block[2]) + block[4], PAGE.read_text("utf-8")),
        CHART: draw_ratios(read_ratios(record, RATE), [*MODES.values()]),
        **{readme: format_readme(record, readme.read_text("utf-8")) for readme in READMES}}
    for file, text in texts.items():
        if not only_check:
            file.write_text(text, "utf-8")
        elif file.read_text("utf-8") != text:
            sys.exit(f"{file.relative_to(ROOT)} differs from {RECORD.name}: run bench/publish.py")


if __name__ == "__main__":
    if sys.argv[1:] not in ([], ["--check"]):
        sys.exit("usage: bench/publish.py [--check]")
    publish(only_check="--check" in sys.argv)
