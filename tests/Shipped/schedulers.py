"""The sample schedulers, and their results."""
import os
import re
import sqlite3
import time
from contextlib import closing

from cluster import PROJECT
from steps import attempt, expect, expect_equal, log, run, wait_until

ON_HOST = f"{PROJECT}-on-host"
# The seconds between the ticks of each job. Only the scheduler on the host has the last one.
PERIODS = {"clicks": 2, "orders": 5, "report": 15, "daily-clean": 20, "host": 2}


def start_on_host() -> None:
    """In the host's network it has only the published ports, and cannot resolve the names of containers."""
    run("docker compose -f docker-compose.yml --profile sample build scheduler")
    gateways = "127.0.0.1:30000,127.0.0.1:30001,127.0.0.1:30002"
    tls = "Certificate=/client/client.pem;Key=/client/client.key;Trust=/client/authority.pem"
    # With the label of its image, Compose would count it as one of the project.
    run(f"docker run --pull never -d --name {ON_HOST} --network host -v {PROJECT}_client:/client:ro -v {PROJECT}_results:/results "
        f"--label com.docker.compose.project=none {PROJECT}-scheduler --Coordination:Gateways '{gateways};{tls}' "
        "--Coordination:SessionTimeoutSeconds 10 --Jobs:host:Cron '0/2 * * * * ?' --Jobs:host:Batches 1 "
        "--Jobs:host:BatchSeconds 0.1")


def wait_for_ticks(*jobs: str) -> None:
    """Waits for the result of a tick that is still in the future."""
    now = int(time.time())
    for job in jobs:
        ticks = "|".join(time.strftime("%T", time.gmtime(now + seconds)) for seconds in range(1, 300))
        wait_until(f"{job} has a new result", lambda: bool(re.search(f"{job} ({ticks}) under .*, completed", read_logs())))


def read_logs() -> str:
    return attempt(f"docker logs {ON_HOST}; docker compose --profile sample logs scheduler").stdout


def check_results(since: float) -> None:
    """Each tick from a job's first one to its latest result must have exactly one result."""
    run(f'docker compose --profile sample stop scheduler; docker stop {ON_HOST}; docker cp {ON_HOST}:/results "$SCRATCH"')
    with closing(sqlite3.connect(f"{os.environ['SCRATCH']}/results/results.db")) as database:
        for job, period in PERIODS.items():
            rows = database.execute("select tick / 1000 from attempt where job = ? and outcome = 'completed' order by 1", [job])
            ticks = [tick for tick, in rows]
            expect(bool(ticks) and ticks[0] <= since + period, f"{job} has no result from {since:.0f} on: {ticks}")
            expect_equal((job, list(range(ticks[0], ticks[-1] + 1, period))), (job, ticks))
            log(f"{job}: each of {len(ticks)} ticks has one result")
