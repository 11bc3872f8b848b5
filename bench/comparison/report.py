"""Prints the medians of the rounds, and their ratios."""
import collections
import itertools
import statistics

# figures is None if the measurement has failed.
Result = collections.namedtuple("Result", "row servers figures")
ZOOKEEPER = "ZooKeeper"
RATE = "per second"
MEAN = "mean ms"
BUSIEST = "CPU us/op, busiest"
IDLE_AFTER = "idle after s"
OTHER_SIDES = "other sides, % of a core"
# The first includes a fixed wait, and the second describes the machine.
WITHOUT_RATIO = (IDLE_AFTER, OTHER_SIDES)


def format_number(number):
    return f"{number:,.0f}" if number >= 100 else f"{number:.3g}" if number >= 0.001 else "0"


def format_ratio(runs, baseline_runs, figure, with_range=False):
    """The median of the ratios within each round, since the speed of a machine drifts between rounds."""
    if runs is baseline_runs or figure in WITHOUT_RATIO or not baseline_runs or not all(run[figure] for run in baseline_runs):
        return ""
    ratios = [run[figure] / baseline[figure] for run, baseline in zip(runs, baseline_runs, strict=True)]
    extremes = f", {min(ratios):.2f} to {max(ratios):.2f}" if with_range and len(ratios) > 1 else ""
    return f"{statistics.median(ratios):.2f}{extremes}"


def find_baseline(series):
    """Returns the runs of the fastest ZooKeeper by the first figure, which is a rate or a cost. Without one, the first runs."""
    def cost_of(runs):
        figure = next(iter(runs[0]))
        return statistics.median(run[figure] for run in runs) * (-1 if figure == RATE else 1)
    zookeepers = [runs for servers, runs in series.items() if servers.startswith(ZOOKEEPER) and runs]
    return min(zookeepers, key=cost_of) if zookeepers else next(iter(series.values()))


def lines_of_row(row, results):
    """Returns the heading and the lines of a row. The first figure has the range of its ratios."""
    if not all(result.figures for result in results):
        return ("load", "result"), [[row, "failed"]]
    series = {}
    for result in results:
        series.setdefault(result.servers, []).append(result.figures)
    baseline = find_baseline(series)
    figures = [*results[0].figures]
    heading = ["load", "servers", *(cell for figure in figures for cell in (figure, "" if figure in WITHOUT_RATIO else "ratio"))]
    lines = []
    for servers, runs in series.items():
        cells = []
        for figure in figures:
            cells += [format_number(statistics.median(run[figure] for run in runs)),
                      format_ratio(runs, baseline, figure, with_range=figure == figures[0])]
        lines.append(["" if lines else row, servers, *cells])
    return tuple(heading), lines


def print_report(title, results):
    tables = {}
    for row in dict.fromkeys(result.row for result in results):
        heading, lines = lines_of_row(row, [result for result in results if result.row == row])
        tables.setdefault(heading, [heading]).extend(lines)
    print(f"\n{title}")
    for table in tables.values():
        widths = [max(map(len, column)) for column in itertools.zip_longest(*table, fillvalue="")]
        print()
        for line in table:
            cells = (cell.ljust(width) if i < 2 else cell.rjust(width) for i, (cell, width) in enumerate(zip(line, widths)))
            print("  ".join(cells).rstrip(), flush=True)
