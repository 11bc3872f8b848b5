"""Commands, checks and waits for the tests of the shipped files."""
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# A command may compile the product.
COMMAND_SECONDS = 3600
WAIT_SECONDS = 180


def attempt(command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["bash", "-eo", "pipefail", "-c", command], cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True,
        timeout=COMMAND_SECONDS)


def succeeds(command: str) -> bool:
    return attempt(command).returncode == 0


def run(command: str) -> str:
    log(f"$ {command}")
    result = attempt(command)
    expect(result.returncode == 0, f"exit code {result.returncode}:\n{result.stdout}{result.stderr}")
    return result.stdout.strip()


def expect_failure(command: str, text: str) -> None:
    log(f"$ {command}")
    result = attempt(command)
    output = result.stdout + result.stderr
    expect(result.returncode != 0 and text in output, f"expected a failure with '{text}', but got {result.returncode}:\n{output}")


def expect(condition: bool, problem: str) -> None:
    if not condition:
        raise AssertionError(problem)


def expect_equal(expected: object, actual: object) -> None:
    expect(expected == actual, f"expected {expected!r}, but got {actual!r}")


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    log(f"waiting until {what}")
    deadline = time.monotonic() + WAIT_SECONDS
    while not condition():
        expect(time.monotonic() < deadline, f"not within {WAIT_SECONDS} s: {what}")
        time.sleep(2)


def log(text: str) -> None:
    print(time.strftime("%T"), text, flush=True)


def block_of(page: str, text: str) -> str:
    """Returns the first block of commands that contains a text, in a page of the manual or in its section PAGE#TITLE."""
    file, _, title = page.partition("#")
    content = (ROOT / "docs" / file).read_text()
    if title:
        content = content.partition(f"\n## {title}\n")[2].partition("\n## ")[0]
    blocks: list[str] = re.findall(r"(?ms)^```sh\n(.*?)^```", content)
    found = [block for block in blocks if text in block]
    expect(bool(found), f"{page} has no command with '{text}'")
    return found[0]


def command_of(page: str, text: str) -> str:
    return next(line.split(" # ")[0].strip() for line in block_of(page, text).splitlines() if text in line)
