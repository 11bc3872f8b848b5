"""Two masters of Spark elect their leader, and store their workers and applications, in the service. A running application survives
the loss of both leaders. The new master replaces its executor, which then completes the job."""
import os
from pathlib import Path

from harness import FOLDER, JAVA, PORTS, SERVERS, Process, application, ask, get, until

HOME = Path(os.environ["COORDINATION_APPLICATIONS"]) / "pyspark"
ENVIRONMENT = {"SPARK_HOME": str(HOME), "SPARK_LOCAL_IP": "127.0.0.1", "SPARK_SCALA_VERSION": "2.13", "PYSPARK_PYTHON": "python3"}
MASTERS = f"spark://127.0.0.1:{PORTS[0]},127.0.0.1:{PORTS[1]}"
PAGES = PORTS[2:4]
SETTINGS = ["-Dspark.deploy.recoveryMode=ZOOKEEPER", f"-Dspark.deploy.zookeeper.url={SERVERS}", "-Dspark.master.rest.enabled=false"]
NUMBERS = 1_000_000

JOB = f"""
import pathlib, time
from pyspark import SparkContext
context, folder = SparkContext(), pathlib.Path({str(FOLDER)!r})
for step in ("before", "after"):
    while not (folder / f"{{step}}.start").exists():
        time.sleep(0.2)
    sums = context.range({NUMBERS}, numSlices=4).map(lambda number: (number % 10, number)).reduceByKey(int.__add__).values().sum()
    (folder / "result").write_text(str(sums))
    (folder / "result").rename(folder / f"{{step}}.result")
context.stop()
"""


def start(name: str, main: str, *arguments: str) -> Process:
    return Process(name, [*JAVA, *SETTINGS, "-cp", f"{HOME}/jars/*", f"org.apache.spark.deploy.{main}", *arguments], ENVIRONMENT)


def find_leader(*, applications: int) -> int | None:
    for port in PAGES:
        page = get(port, "/json/")
        if page.get("status") == "ALIVE" and page["aliveworkers"] == 1 and len(page["activeapps"]) == applications:
            return port
    return None


def run_step(step: str) -> None:
    (FOLDER / f"{step}.start").touch()
    until(f"the result {step} the faults", (FOLDER / f"{step}.result").exists)
    assert int((FOLDER / f"{step}.result").read_text()) == NUMBERS * (NUMBERS - 1) // 2


with application():
    masters = {
        page: start(f"master-{port}", "master.Master", "--host", "127.0.0.1", "--port", str(port), "--webui-port", str(page))
        for port, page in zip(PORTS, PAGES)}
    worker = start(
        "worker", "worker.Worker", "--host", "127.0.0.1", "--webui-port", str(PORTS[4]), "--cores", "1", "--memory", "1g",
        "--work-dir", str(FOLDER / "work"), MASTERS)
    until("a master with the worker", lambda: find_leader(applications=0))
    (FOLDER / "job.py").write_text(JOB)
    driver = Process(
        "driver", ["bash", str(HOME / "bin/spark-class"), "org.apache.spark.deploy.SparkSubmit", "--master", MASTERS,
                   "--conf", "spark.ui.enabled=false", "--conf", f"spark.local.dir={FOLDER}", "job.py"], ENVIRONMENT)
    driver.is_supervised = False
    run_step("before")

    ask("kill")
    masters[until("a master after the loss of our leader", lambda: find_leader(applications=1))].kill()
    until("the other master with the stored application", lambda: find_leader(applications=1))

    threads = Path(f"/proc/{worker.process.pid}/task").iterdir()
    [executor] = [int(child) for thread in threads for child in (thread / "children").read_text().split()]
    os.kill(executor, 9)
    run_step("after")
    assert driver.process.wait(120) == 0
