#!/usr/bin/env python3
"""Follows the manual's commands for Docker. It needs Linux, and the ports of the Compose files."""
import argparse
import json
import os
import re
import shlex
import socket
import tempfile
import time
from collections.abc import Callable
from unittest.mock import patch

import schedulers
from cluster import (PROJECT, SILOS, check_console, check_exposure, containers, follow, inner_address, manual, read_variable,
                     request, tool, wait_for_silos)
from replacing import switch
from steps import attempt, command_of, expect, expect_equal, expect_failure, log, run, succeeds, wait_until

RELEASE = "d4f0b3ed"
START = "compose up --build"
ENSEMBLE_FILE = "docker-compose.ensemble.yml"


def scale() -> None:
    follow(START)
    login = check_console()
    check_exposure([8080, 11111])
    follow("--no-deps scheduler")
    schedulers.start_on_host()
    wait_until("three schedulers are registered", lambda: count_schedulers(login) == 3)
    schedulers.wait_for_ticks("clicks", "host")
    since = time.time()
    follow("jobs /taier")
    # With a slot for each job, they catch up soon after an outage.
    tool("set /taier/slots/cluster 3")
    read_starts = f"docker inspect -f '{{{{.State.StartedAt}}}}' {' '.join(containers('silo2 silo3 scheduler'))}"
    starts = run(read_starts)

    add_silos()
    schedulers.wait_for_ticks("clicks", "host")
    follow("kill silo1")
    schedulers.wait_for_ticks("clicks", "host")
    wait_until("the console works without silo1", lambda: count_schedulers(login) == 3)
    follow("start silo1")
    wait_for_silos("silo1")
    follow("extra=0")
    wait_until("three silos are left", lambda: count_silos() == 3)
    schedulers.wait_for_ticks("clicks", "host")
    expect_equal(starts, run(read_starts))

    follow("backup -")
    follow("sample down")
    follow(START)
    follow("--no-deps scheduler")
    expect_equal(login, follow("/secrets/superuser"))
    schedulers.wait_for_ticks("clicks", "host", "orders", "report")
    schedulers.check_results(since)

    run(f"docker rm {schedulers.ON_HOST}")
    follow("down -v")
    follow("restore - --database")
    follow(START)
    expect_equal("written", tool("get '/from console'"))
    expect(login != follow("/secrets/superuser"), "two installations have the same password")


def add_silos() -> None:
    # Three sessions can be balanced by chance. On one silo they are not, and only the added silos have room.
    for silo in SILOS[1:]:
        tool(f"drain {silo}:2181", silo)
    follow("extra=2")
    wait_until("five silos serve", lambda: count_silos() == 5)
    # A silo opens its gateway last, and schedulers read the list of gateways every few seconds.
    wait_until("their gateways are open", lambda: attempt("docker compose logs extra").stdout.count("Started version") >= 2)
    added = [f"{inner_address(container)}:2181" for container in containers("extra")]
    wait_until("a scheduler has moved to an added silo", lambda: any(server in added for server in rebalance()))
    for silo in SILOS[1:]:
        tool(f"drain --end {silo}:2181", "extra")


def rebalance() -> list[str]:
    """Returns the silos that have clients afterwards. A scheduler may also have moved by itself."""
    result = attempt(f"{manual('rebalance')} --output json")
    log(result.stdout + result.stderr)
    servers = json.loads(result.stdout)["servers"] if result.returncode == 0 else []
    return [each["server"] for each in servers if each["after"] > 0]


def count_schedulers(login: str) -> int:
    status, body = request("/api/v1/children/taier/nodes", login)
    return len(json.loads(body)["children"]) if status == 200 else 0


def count_silos() -> int:
    return len(re.findall(r"(?m)^\S+ +(leader|follower)", attempt(manual("status --all")).stdout))


def ensemble() -> None:
    os.environ["COMPOSE_FILE"] = ENSEMBLE_FILE
    with socket.create_server(("127.0.0.1", 8080)):
        # Without -d, Compose could also stop what it has started.
        expect_failure("docker compose up --build", "address already in use")
        expect_equal(3, len(containers(" ".join(SILOS))))
        wait_for_silos(" ".join(SILOS))
    os.environ["COORDINATION_CONSOLE_PORT"] = "8081"
    follow(START)
    check_console()
    check_exposure([2888, 8080, 11111])
    follow("rm --stop")
    follow("volume rm")
    run("docker compose up -d --no-recreate")
    wait_for_silos("silo1 silo3")
    follow("ensemble replace")
    wait_until("the ensemble is healthy", lambda: succeeds(manual("ensemble status")))
    expect_equal("written", tool("get '/from console'", "silo2"))
    follow("rebalance")
    follow("backup -")
    follow("down -v")
    follow("restore - --data-dir")
    follow(START)
    expect_equal("written", tool("get '/from console'", "silo3"))


def start_release(variables: str = "") -> str:
    """Returns the client's certificate."""
    run(f'git archive {RELEASE} | tar -x -C "$SCRATCH"; cd "$SCRATCH"; {variables} docker compose up --build -d --wait')
    tool("create /released kept")
    return read_certificate()


def read_certificate() -> str:
    return run("docker compose cp certificates:/client/client.pem - | tar -xO")


def restart_in_new_networks() -> None:
    """Only this certainly removes the released subnet. Killed silos leave their old addresses in Orleans' table of members."""
    schedulers.wait_for_ticks("host")
    run("docker compose kill")
    follow("sample down")
    follow(START)
    schedulers.wait_for_ticks("host")


def upgrade() -> None:
    password = "COORDINATION_PASSWORD=" + shlex.quote(""" a;b='c' "$d" \\e: """)
    certificate = start_release(password)
    expect_failure(manual(START), "certificates")
    expect("COORDINATION_PASSWORD" in run("docker compose logs certificates"), "the failure does not name the variable")
    run(f"{password} {manual(START)}")
    # Only now, because a client must not be newer than its silos.
    schedulers.start_on_host()
    schedulers.wait_for_ticks("host")
    expect_equal("kept", tool("get /released"))
    expect_equal(certificate, read_certificate())
    check_console()
    check_exposure([8080, 11111])

    first = run("docker compose exec silo1 cat /secrets/database")
    os.environ["COORDINATION_PASSWORD"] = "changed"
    follow("--wait database")
    run(f"printf '%s\\n' changed changed | {manual('psql').replace('exec', 'exec -T')}")
    del os.environ["COORDINATION_PASSWORD"]
    follow("--force-recreate")
    expect_equal("changed", read_variable("PGPASSWORD"))
    expect_equal(first, run("docker compose exec silo1 cat /secrets/database.first"))
    restart_in_new_networks()
    expect_equal("kept", tool("get /released"))


def upgrade_ensemble() -> None:
    os.environ["COMPOSE_FILE"] = ENSEMBLE_FILE
    certificate = start_release()
    os.environ["COORDINATION_NO_FOUNDING"] = "true"
    follow(START)
    schedulers.start_on_host()
    expect_equal("kept", tool("get /released"))
    wait_until("the stored list has the names", lambda: tool("get /zookeeper/config").count("-inner:2888") == 3)
    restart_in_new_networks()
    wait_until("the ensemble is healthy", lambda: succeeds(manual("ensemble status")))
    follow("rebalance")
    expect_equal("kept", tool("get /released"))
    expect_equal(certificate, read_certificate())
    check_console()
    check_exposure([2888, 8080, 11111])


def image() -> None:
    def command(text: str) -> str:
        line = command_of("operate/deployment.md#Containers", text).replace(" silo ", f" {PROJECT} ")
        return line.replace("-v ", f"-v {PROJECT}_").replace("shop.backup", '"$SCRATCH/shop.backup"')

    run(command("docker build"))
    # The system denies the default HTTP port, as Windows can.
    denied = "--sysctl net.ipv4.ip_unprivileged_port_start=8082 -e COORDINATION_HTTP_PORT= -e COORDINATION_CLIENT_PORT=12181"
    run(command("--name silo").replace("docker run", f"docker run -d {denied}"))
    wait_until("the silo has moved its port", lambda: "127.0.0.1:8082/healthz" in attempt(f"docker logs {PROJECT}").stdout)
    run(f"docker exec {PROJECT} sh -c 'sleep 1 & echo $! >/tmp/orphan'")
    wait_until("an orphan is reaped", lambda: succeeds(f"docker exec {PROJECT} sh -c '! test -e /proc/$(cat /tmp/orphan)'"))
    run(f"umask 077; {command('backup -')}")
    run(command("restore -"))
    run(f"docker stop -t 30 {PROJECT}")
    expect_equal("0", run(f"docker wait {PROJECT}"))

    run(f"docker rm {PROJECT}")
    run(command("--name silo").replace("docker run", "docker run -d --read-only"))
    wait_until("the silo has started", lambda: "Started version" in attempt(f"docker logs {PROJECT}").stdout)
    for user in ("1654", "root"):
        run(f"docker exec -u {user} {PROJECT} coordination console-link")
    run(f"docker stop -t 30 {PROJECT}")


STAGES = {stage.__name__.replace("_", "-"): stage for stage in (image, scale, ensemble, upgrade, upgrade_ensemble, switch)}


def remove_all() -> None:
    run(f"docker ps -aq --filter name=^{PROJECT} | xargs -r docker rm -fv; "
        f"for kind in volume network; do docker $kind ls -q --filter name=^{PROJECT}_ | xargs -r docker $kind rm; done")


def run_stage(stage: Callable[[], None]) -> None:
    variables = {name: value for name, value in os.environ.items() if not name.startswith(("COORDINATION_", "COMPOSE_"))}
    with tempfile.TemporaryDirectory() as scratch, patch.dict(os.environ, variables, clear=True):
        os.environ.update(
            SCRATCH=scratch, COMPOSE_PROJECT_NAME=PROJECT, COMPOSE_FILE="docker-compose.yml", COMPOSE_ENV_FILES="/dev/null")
        remove_all()
        try:
            stage()
        except Exception:
            names = f"docker ps -a --filter name=^{PROJECT} --format '{{{{.Names}}}}'"
            print(attempt(f"for name in $({names}); do echo \"== $name\"; docker logs --tail 60 $name 2>&1; done").stdout)
            raise
        finally:
            remove_all()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("stages", nargs="*", metavar="STAGE", help=f"{', '.join(STAGES)}; by default all")
    names = parser.parse_args().stages or list(STAGES)
    if unknown := set(names) - set(STAGES):
        parser.error(f"unknown stage {min(unknown)}; choose from {', '.join(STAGES)}")
    for name in names:
        run_stage(STAGES[name])
        log(f"the stage {name} has passed")


if __name__ == "__main__":
    main()
