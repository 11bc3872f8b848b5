"""Prints the medians of the runs, and their ratios."""
import collections
import itertools
import statistics

# figures is None if the measurement has failed.
Result = collections.namedtuple("Result", "row servers run figures")
# It includes a fixed wait.
WITHOUT_RATIO = "idle after s"
ZOOKEEPER = "ZooKeeper"
WITHOUT_VALUE_FILES = " without value files"
RATE = "per second"


def format_number(number):
    return f"{number:,.0f}" if number >= 100 else f"{number:.3g}" if number >= 0.001 else "0"


def format_ratio(runs, baseline_runs, figure):
    """The median of the ratios within each run, since the speed of a machine drifts between runs."""
    if runs is baseline_runs or figure == WITHOUT_RATIO or not baseline_runs or not all(run[figure] for run in baseline_runs):
        return ""
    return f"{statistics.median(run[figure] / baseline[figure] for run, baseline in zip(runs, baseline_runs)):.2f}"


def find_baseline(series):
    """Returns the runs of the fastest ZooKeeper by the first figure, which is a rate or a cost. Without one, the first runs."""
    def cost_of(runs):
        figure = next(iter(runs[0]))
        return statistics.median(run[figure] for run in runs) * (-1 if figure == RATE else 1)
    zookeepers = [runs for servers, runs in series.items() if servers.startswith(ZOOKEEPER) and runs]
    return min(zookeepers, key=cost_of) if zookeepers else next(iter(series.values()))


def lines_of_row(row, results, run_count):
    """Returns the heading and the lines of a row."""
    series = {}
    for result in results:
        series.setdefault(result.servers, []).append(result.figures)
    # A median of only the successful runs would hide a failure.
    series = {servers: runs if len(runs) == run_count and all(runs) else None for servers, runs in series.items()}
    baseline = find_baseline(series)
    figures = next((runs[0] for runs in series.values() if runs), {})
    heading = ["load", "servers", *(cell for figure in figures for cell in (figure, "" if figure == WITHOUT_RATIO else "ratio"))]
    lines = []
    for servers, runs in series.items():
        cells = [] if runs else ["failed"]
        for figure in figures if runs else ():
            cells += [format_number(statistics.median(run[figure] for run in runs)), format_ratio(runs, baseline, figure)]
        lines.append(["" if lines else row, servers, *cells])
    return tuple(heading), lines


def print_report(title, results, run_count):
    tables = {}
    for row in dict.fromkeys(result.row for result in results):
        heading, lines = lines_of_row(row, [result for result in results if result.row == row], run_count)
        tables.setdefault(heading, [heading]).extend(lines)
    print(f"\n{title}")
    for table in tables.values():
        widths = [max(map(len, column)) for column in itertools.zip_longest(*table, fillvalue="")]
        print()
        for line in table:
            cells = (cell.ljust(width) if i < 2 else cell.rjust(width) for i, (cell, width) in enumerate(zip(line, widths)))
            print("  ".join(cells).rstrip(), flush=True)
