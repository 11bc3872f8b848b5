#!/usr/bin/env python3
"""Writes the tables and the chart of the page about performance from bench/published.json. With --check, it only compares."""
import json
import re
import statistics
import sys
from collections.abc import Iterator

from comparison.chart import draw_ratios
from comparison.machine import ROOT
from comparison.report import RATE, ZOOKEEPER, find_baseline, format_number, format_ratio

RECORD = ROOT / "bench/published.json"
PAGE = ROOT / "docs/reference/performance.md"
CHART = ROOT / "docs/pictures/throughput.svg"
MODES = {"standalone": "standalone", "ensemble": "ensemble", "postgres": "PostgreSQL"}
# A table follows a comment that names its profile and its figure.
TABLE = re.compile(r"(<!-- bench/publish.py: (\w+), (.+) -->\n\n)(\|.*\n)+")

Runs = list[dict[str, float]]
# By the load, the mode and the servers.
Results = dict[str, dict[str, dict[str, Runs]]]


def read_results(profile: str) -> Results:
    results: Results = {}
    for line in json.loads(RECORD.read_text()):
        if "row" not in line or line["profile"] != profile:
            continue
        if line["figures"] is None:
            sys.exit(f"{RECORD.name} has a failed measurement: {line}")
        series = results.setdefault(line["row"], {}).setdefault(line["mode"], {})
        series.setdefault(line["servers"], []).append(line["figures"])
    return results


def ratio_of(series: dict[str, Runs], figure: str) -> str:
    if len(set(map(len, series.values()))) > 1 or ZOOKEEPER not in series:
        sys.exit(f"{RECORD.name} has an incomplete run")
    return str(format_ratio(series["silos"], find_baseline(series), figure))


def cell_of(series: dict[str, Runs], figure: str) -> str:
    if figure not in series["silos"][0]:
        return ""
    median = statistics.median(run[figure] for run in series["silos"])
    return f"{format_number(float(f'{median:.3g}'))} ({ratio_of(series, figure)})"


def rows_of(results: Results, figure: str) -> Iterator[str]:
    cells = {(load, mode): cell_of(series, figure) for load, modes in results.items() for mode, series in modes.items()}
    columns = [mode for mode in MODES if any(cells.get((load, mode)) for load in results)]
    yield f"| load | {' | '.join(MODES[mode] for mode in columns)} |\n"
    yield "|---" * (1 + len(columns)) + "|\n"
    for load in results:
        row = [cells.get((load, mode), "") for mode in columns]
        if any(row):
            yield f"| {load} | {' | '.join(row)} |\n"


def main() -> None:
    if sys.argv[1:] not in ([], ["--check"]):
        sys.exit("usage: bench/publish.py [--check]")
    ratios = {
        load: {MODES[mode]: float(ratio_of(series, RATE)) for mode, series in modes.items() if RATE in series["silos"][0]}
        for load, modes in read_results("zones").items()}
    page = TABLE.sub(lambda table: table[1] + "".join(rows_of(read_results(table[2]), table[3])), PAGE.read_text())
    chart = draw_ratios({load: bars for load, bars in ratios.items() if bars}, [*MODES.values()])
    for file, text in ((PAGE, page), (CHART, chart)):
        if "--check" not in sys.argv:
            file.write_text(text)
        elif file.read_text() != text:
            sys.exit(f"{file.relative_to(ROOT)} differs from {RECORD.name}: run bench/publish.py")


if __name__ == "__main__":
    main()
