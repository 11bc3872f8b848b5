"""Two job managers of Flink elect their leader, and find their job and its checkpoints, in the service. The job writes each number
exactly once, although both leaders are lost."""
import os
import subprocess
from pathlib import Path

from harness import FOLDER, JAVA, PORTS, SERVERS, Process, application, ask, get, until

CLASS_PATH = f"{os.environ['COORDINATION_APPLICATIONS']}/pyflink/lib/*"
OPENED = [f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in ("java.lang", "java.util", "java.time")]
PAGES = PORTS[:2]
OUTPUT = FOLDER / "output"
NUMBERS = 8000

# Flink's start scripts would compute the sizes of the memory.
CONFIGURATION = f"""
high-availability.type: zookeeper
high-availability.zookeeper.quorum: {SERVERS}
high-availability.storageDir: file://{FOLDER}/storage
execution.checkpointing.dir: file://{FOLDER}/checkpoints
io.tmp.dirs: {FOLDER}
jobmanager.rpc.address: 127.0.0.1
jobmanager.bind-host: 127.0.0.1
rest.address: 127.0.0.1
rest.bind-address: 127.0.0.1
taskmanager.host: 127.0.0.1
taskmanager.bind-host: 127.0.0.1
taskmanager.cpu.cores: 1.0
taskmanager.memory.framework.heap.size: 128m
taskmanager.memory.framework.off-heap.size: 128m
taskmanager.memory.task.heap.size: 128m
taskmanager.memory.task.off-heap.size: 0b
taskmanager.memory.network.min: 64m
taskmanager.memory.network.max: 64m
taskmanager.memory.managed.size: 0b
taskmanager.memory.jvm-metaspace.size: 256m
taskmanager.memory.jvm-overhead.min: 192m
taskmanager.memory.jvm-overhead.max: 192m
"""


def java(main: str, *arguments: str) -> list[str]:
    return [*JAVA, *OPENED, "-Dlog4j2.level=INFO", "-cp", CLASS_PATH, f"org.apache.flink.{main}", *arguments]


def read_numbers() -> list[int]:
    return sorted(int(line) for file in OUTPUT.glob("*/part-*") for line in file.read_text().split())


def expect_progress(description: str) -> None:
    before = len(read_numbers())
    until(description, lambda: len(read_numbers()) > before + 200)


def find_leader() -> Process | None:
    """The leader is the job manager that has last completed a checkpoint. Each serves the pages of the leader."""
    logs = {manager: manager.log.read_text().rpartition("Completed checkpoint ")[2].split(" ")[0] for manager in managers}
    return max((manager for manager in managers if logs[manager].isdigit()), key=lambda one: int(logs[one]), default=None)


with application():
    (FOLDER / "config.yaml").write_text(CONFIGURATION)
    subprocess.check_call(["javac", "-proc:none", "-cp", CLASS_PATH, "-d", FOLDER, Path(__file__).with_name("NumbersJob.java")])
    subprocess.check_call(["jar", "--create", "--file", "job.jar", "--main-class", "NumbersJob", "NumbersJob.class"], cwd=FOLDER)
    managers = [
        Process(f"jobmanager-{port}", java(
            "runtime.entrypoint.StandaloneSessionClusterEntrypoint", "--configDir", str(FOLDER), "-D", f"rest.port={port}"))
        for port in PAGES]
    Process("taskmanager", java("runtime.taskexecutor.TaskManagerRunner", "--configDir", str(FOLDER)))
    until("a leader with the task manager", lambda: any(get(port, "/overview").get("taskmanagers") for port in PAGES))
    submission = java("client.cli.CliFrontend", "run", "--detached", "job.jar", str(OUTPUT), str(NUMBERS), "100")
    subprocess.run(submission, cwd=FOLDER, env={**os.environ, "FLINK_CONF_DIR": str(FOLDER)}, check=True, stdout=subprocess.DEVNULL)
    expect_progress("checkpoints")

    ask("kill")
    expect_progress("checkpoints after the loss of our leader")
    until("the leader", find_leader).kill()
    assert len(read_numbers()) < NUMBERS, "the job has ended before the faults"

    until("the end of the job", lambda: len(read_numbers()) >= NUMBERS)
    assert read_numbers() == list(range(NUMBERS))
