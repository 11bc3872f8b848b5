"""The .NET client as a load generator. One process serves the warm-up and all turns of a load, so its code stays compiled."""
import json
import subprocess
import threading

from .machine import ROOT, Failure, Machine

CLIENT = ROOT / "bench/Client/bin/Release/net11.0/Coordination.Client.Benchmark.dll"
# In addition to the length of a load.
MAX_EXTRA_SECONDS = 180


class Client:
    def __init__(self, machine: Machine, target: str, operation: str, shape: str) -> None:
        self.process = machine.start(["dotnet", CLIENT, target, operation, shape, "turns"], text=True,
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run(self, seconds: int) -> dict[str, float]:
        if self.process.poll() is None:
            print(seconds, file=self.process.stdin, flush=True)
        timeout = threading.Timer(seconds + MAX_EXTRA_SECONDS, self.process.kill)
        timeout.start()
        try:
            lines = []
            for line in self.process.stdout:
                if line.startswith("{"):
                    return dict(json.loads(line))
                lines.append(line)
            raise Failure(f"the client ended with {self.process.wait()}: {''.join(lines).strip()}")
        finally:
            timeout.cancel()

    def close(self) -> None:
        """The client closes its sessions at the end of its input. Otherwise they would expire during a later measurement."""
        try:
            output, _ = self.process.communicate(timeout=MAX_EXTRA_SECONDS)
        except subprocess.TimeoutExpired as timeout:
            raise Failure(f"the client has not ended after {MAX_EXTRA_SECONDS} s") from timeout
        if self.process.returncode:
            raise Failure(f"the client ended with {self.process.returncode}: {output.strip()}")
