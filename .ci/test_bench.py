"""Tests the method of the benchmark, as far as that needs no build."""
import contextlib
import io
import sys
import tempfile
import unittest
from pathlib import Path
from subprocess import PIPE
from unittest.mock import patch

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "bench"))
import publish  # noqa: E402
from comparison.contest import shuffle_rounds  # noqa: E402
from comparison.machine import PROFILES, Machine  # noqa: E402
from comparison.report import RATE, Result, print_report  # noqa: E402
from comparison.servers import Servers, Silos  # noqa: E402
from comparison.steps import Line, summarize_neighbours  # noqa: E402
from comparison.warming import warm  # noqa: E402

# Like a silo after a write, it is idle for a second and then works. It creates the file when it has finished.
LATE_WORKER = """import sys, time
print(flush=True)
sys.stdin.readline()
time.sleep(0.8)
end = time.monotonic() + 1.5
with open("/dev/null", "wb", buffering=0) as sink:
    while time.monotonic() < end:
        sink.write(bytes(1 << 20))
open("finished", "w")
time.sleep(600)
"""


def report(results: list[Result]) -> str:
    with contextlib.redirect_stdout(io.StringIO()) as output:
        print_report("title", results)
    return output.getvalue()


class MethodTests(unittest.TestCase):
    def setUp(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.machine = self.enterContext(Machine(folder, PROFILES["local"]))
        self.servers = Servers(self.machine, "standalone")

    def test_each_round_has_each_side_once_in_a_fixed_shuffled_order(self) -> None:
        turns = [*shuffle_rounds("abc", 5, "set 1x1")]
        orders = ["".join(side for number, side in turns if number == wanted) for wanted in range(1, 6)]
        self.assertEqual(sorted(number for number, _ in turns), [number for number, _ in turns])
        self.assertEqual([["a", "b", "c"]] * 5, [sorted(order) for order in orders])
        self.assertGreater(len(set(orders)), 1)
        self.assertEqual(turns, [*shuffle_rounds("abc", 5, "set 1x1")])

    def test_slow_phase_changes_only_the_range_of_the_ratio(self) -> None:
        # The machine falls to a third of its speed in the middle of round 3. The ratio of the medians would be 0.67.
        rates = {"ZooKeeper": [300, 300, 300, 100, 100], "silos": [600, 600, 200, 200, 200], "ZooKeeper 3.9": [90] * 5}
        output = report([Result("set 1x1", side, {RATE: rate}) for side in rates for rate in rates[side]])
        self.assertRegex(output, r"silos +200 +2\.00, 0\.67 to 2\.00\n")

    def test_failed_load_has_no_figure(self) -> None:
        self.assertRegex(report([Result("set 1x1", "", None)]), "set 1x1 +failed\n")

    def test_steady_rate_is_not_warm_before_3000_operations_per_server(self) -> None:
        for is_quick in (False, True):
            self.assertEqual(15, len(warm(self.servers, 3, lambda: (300, 600), is_quick)))

    def test_only_a_quick_warm_up_ends_while_the_rate_grows(self) -> None:
        for is_quick, rounds in ((False, 6), (True, 1)):
            rates = iter([1, 2, 4, 4, 4, 4, 4])
            self.assertEqual(rounds, len(warm(self.servers, 3, lambda: (next(rates), 9000), is_quick)))

    def test_wait_for_idle_silos_includes_work_that_begins_late(self) -> None:
        worker = self.machine.start([sys.executable, "-c", LATE_WORKER], stdin=PIPE, stdout=PIPE)
        worker.stdout.readline()
        self.servers.processes = [worker]
        self.servers.background_delay_seconds = Silos.background_delay_seconds
        worker.stdin.close()
        self.servers.wait_until_idle()
        self.assertTrue((self.machine.folder / "finished").exists())

    def test_single_session_avoids_the_log_grain_even_if_another_silo_is_the_leader(self) -> None:
        servers = Servers(self.machine, "postgres")
        servers.databases = [self.machine.start(["sleep", "600"])]
        servers.processes = [self.machine.start(["sleep", "600"]) for _ in servers.ports]
        roles = dict(zip(servers.ports, ("follower", "follower", "leader")))
        self.enterContext(patch.object(servers, "roles", return_value=roles))
        for index, places in enumerate((["another", "this"], ["this", "another"], ["another"])):
            servers.log_of(index).write_text("".join(f"Forwarding writes to the log grain on {place} silo\n" for place in places))
        grain = f"127.0.0.1:{servers.ports[0]}"
        self.assertEqual(grain, servers.hosts().split(",")[-1])
        self.assertEqual(grain, servers.hosts(leader_only=True))

    def test_standby_is_compared_with_the_same_rounds_and_stays_out_of_the_modes(self) -> None:
        record: list[Line] = [
            {"mode": mode, "profile": "zones", "row": "set 1x1", "servers": "silos", "figures": {RATE: rate}}
            for mode, rates in (("postgres", (100, 400)), ("standby", (50, 100))) for rate in rates]
        self.assertIn("| set 1x1 | 75 | 0.38, 0.25 to 0.50 |", publish.format_standby(record))
        self.assertEqual(["postgres"], [*publish.read_results(record, "zones")["set 1x1"]])

    def test_neighbours_have_a_median_unless_a_round_had_harm(self) -> None:
        self.assertEqual(30, summarize_neighbours([("122", ""), ("19", ""), ("30", "")]))
        self.assertEqual("an election (harm in 1 of 2 rounds)", summarize_neighbours([("9", ""), ("8", "an election")]))

    def test_page_has_the_median_and_the_range_of_the_ratios(self) -> None:
        lines: list[Line] = [
            {"mode": "ensemble", "profile": "zones", "row": "set 1x1", "servers": side, "figures": {RATE: rate}}
            for side, rates in (("silos", (110, 240, 130)), ("ZooKeeper", (100, 200, 100))) for rate in rates]
        self.assertIn("| 130 (1.20, 1.10 to 1.30) |", publish.format_block([{"version": "0.7.0"}, *lines], f"zones, {RATE}"))
