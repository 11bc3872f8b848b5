"""The real scripts in a small repository, with stand-ins for the programs that take minutes."""
import os
import shutil
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path

from changed import ROOT
from test_changed import commit_all

TIMEOUT_SECONDS = 120

# Client, Smoke and Tool have one test each. The files PROJECT.fails, .skips, .hangs and .crashes decide what it does.
DOTNET = r"""
project=$(basename -- "$2" .Tests.dll)
case $1:$project in
  tool:*) mkdir "${@: -1}" && echo download >>"$STATE/downloads" ;;
  vstest:Client | vstest:Smoke | vstest:Tool) echo Class.Test >"${4#*:}" ;;
  test:Client | test:Smoke | test:Tool)
    echo "$project" >>"$STATE/started"
    failed=0
    [[ ! -e $STATE/$project.fails ]] || { failed=1 && echo "[xUnit.net 00:00:01.00]     $project.Test [FAIL]"; }
    sleep 600 &
    echo $! >"$STATE/pid" && mv "$STATE/pid" "$STATE/$project.server"
    [[ ! -e $STATE/$project.hangs ]] || wait
    [[ ! -e $STATE/$project.crashes ]] || kill -KILL $$
    echo '<a><UnitTest id="1"><TestMethod className="Class" name="Test"/></UnitTest><UnitTestResult testId="1"/></a>' \
      >"$8/results.trx"
    skipped=0
    [[ ! -e $STATE/$project.skips ]] || { skipped=1 && echo Starting && echo "  Skipped $project.Other [1 ms]"; }
    echo "Passed!  - Failed: $failed, Passed: $((1 - failed)), Skipped: $skipped"
    exit $failed ;;
esac
"""


class RunTests(unittest.TestCase):
    def setUp(self) -> None:
        self.state = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.state / "repository"
        shutil.copytree(ROOT / ".ci", self.root / ".ci", ignore=shutil.ignore_patterns("test_*", "__pycache__"))
        for file in (".gitignore", "README.md", "tests/all.runsettings", "tests/Quick.slnf"):
            self.write(file, (ROOT / file).read_text())
        for project in ROOT.glob("tests/*.Tests"):
            self.write(f"tests/{project.name}/bin/Release/net/{project.name}.dll", "")
        self.write(".ci/test_empty.py", "import unittest\nclass Empty(unittest.TestCase):\n    def test(self): pass\n")
        self.write("tests/SoakTests.cs", '[Trait("Part", "soak")]')
        programs = dict.fromkeys((".ci/format", ".ci/lint", ".ci/advisories", "bench/publish.py", "bin/dpkg", "bin/actionlint"), "")
        self.write(".devcontainer/devcontainer.json", "{}")
        for file, script in {**programs, "bin/dotnet": DOTNET, "bin/micromamba": 'dotnet tool "$@"'}.items():
            self.write(file, f"#!/bin/bash\n{script}").chmod(0o755)
        commit_all(self.root)

    def test_continued_run_repeats_only_the_interrupted_job(self) -> None:
        self.interrupt_in_second_job()
        self.take("downloads")
        self.expect("release soak", 0, "3 passed, 0 failed", "Tool Smoke")
        self.assertEqual("", self.take("downloads"))
        self.expect("release soak", 0, "3 passed, 0 failed", "Client Tool Smoke")

    def test_failed_job_stays_failed(self) -> None:
        self.interrupt_in_second_job(failing="Client")
        self.expect("release soak", 1, "2 passed, 1 failed", "Tool Smoke")

    def test_failure_in_the_interrupted_job_stays(self) -> None:
        self.interrupt_in_second_job(failing="Tool")
        self.expect("release soak", 1, "3 passed, 1 failed", "Tool Smoke")

    def test_changed_file_starts_a_new_run(self) -> None:
        self.interrupt_in_second_job(failing="Client")
        self.write("untracked", "")
        self.expect("release soak", 0, "3 passed, 0 failed", "Client Tool Smoke")

    def test_crash_fails_one_job_and_ends_its_servers(self) -> None:
        (self.state / "Client.crashes").touch()
        self.expect("full", 1, "2 passed, 1 failed", "Client Tool Smoke")
        self.assertFalse(Path("/proc", self.take("Client.server")).exists())

    def test_changed_compares_with_the_last_commit_that_passed(self) -> None:
        self.expect("full", 0, "3 passed, 0 failed", "Client Tool Smoke")
        self.write("src/Tool/Program.cs", "")
        commit_all(self.root)
        (self.state / "Tool.fails").touch()
        self.expect("changed", 1, "2 passed, 1 failed", "Client Tool Smoke")
        self.take("Tool.fails")
        self.expect("changed", 0, "3 passed, 0 failed", "Client Tool Smoke")
        self.expect("changed", 0, "2 passed, 0 failed", "Client Smoke")

    def test_unknown_path_adds_three_modes(self) -> None:
        self.write("unknown", "")
        self.expect("changed HEAD", 0, "12 passed, 0 failed", " ".join(["Client Tool Smoke"] * 4))

    def test_page_is_checked_without_root_and_without_downloads(self) -> None:
        for program, script in {"id": "echo 1000", "dpkg": "false", "apt-get": 'echo apt >>"$STATE/downloads"'}.items():
            self.write(f"bin/{program}", f"#!/bin/bash\n{script}").chmod(0o755)
        self.write("docs/page.md", "")
        (self.state / "Client.skips").touch()
        self.expect("changed HEAD", 0, "2 passed, 0 failed, 1 skipped", "Client Smoke")
        self.assertEqual("", self.take("downloads"))

    def test_skip_fails_a_run_as_root(self) -> None:
        self.write("bin/id", "#!/bin/bash\necho 0").chmod(0o755)
        (self.state / "Client.skips").touch()
        self.expect("changed HEAD", 1, "2 passed, 1 failed", "Client Smoke")

    def test_invalid_arguments_are_rejected(self) -> None:
        for arguments in ("changed missing", "changed --all", "changed HEAD HEAD", "release missing", "full modes", "other"):
            self.expect(arguments, 2, "usage: ", "")

    def write(self, name: str, text: str) -> Path:
        file = self.root / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def take(self, name: str) -> str:
        file = self.state / name
        file.touch()
        words = file.read_text().split()
        file.unlink()
        return " ".join(words)

    def start(self, arguments: str) -> subprocess.Popen[str]:
        variables = {
            "PATH": f"{self.root}/bin:{os.defpath}", "STATE": str(self.state), "HOME": str(self.state), "COORDINATION_LANES": "1"}
        run = self.enterContext(subprocess.Popen(
            [str(self.root / ".ci/run"), *arguments.split()], env=variables, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(run.terminate)
        return run

    def expect(self, arguments: str, exit_code: int, last_line: str, started: str) -> None:
        run = self.start(arguments)
        output, _ = run.communicate(timeout=TIMEOUT_SECONDS)
        self.assertTrue(output.splitlines()[-1].startswith(last_line), output)
        self.assertEqual((exit_code, started), (run.returncode, self.take("started")), output)

    def interrupt_in_second_job(self, failing: str = "") -> None:
        switches = ["Tool.hangs", f"{failing}.fails"]
        for name in switches:
            (self.state / name).touch()
        run = self.start("release soak")
        self.wait_until((self.state / "Tool.server").exists)
        self.wait_until(lambda: failing in (self.root / "TestResults/tests/failures.txt").read_text())
        run.terminate()
        run.communicate(timeout=TIMEOUT_SECONDS)
        server = Path("/proc", self.take("Tool.server"))
        self.wait_until(lambda: not server.exists())
        for name in [*switches, "started"]:
            self.take(name)

    def wait_until(self, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition():
            self.assertLess(time.monotonic(), deadline, f"the condition is false after {TIMEOUT_SECONDS} s")
            time.sleep(0.05)
