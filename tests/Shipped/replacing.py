"""Replaces the ZooKeeper servers of a Compose file by changing the image, one server at a time."""
import os

from cluster import PROJECT, wait_for_silos
from steps import expect, expect_equal, expect_failure, run, succeeds, wait_until

IMAGE = f"{PROJECT}-silo"
SERVERS = ("zoo1", "zoo2", "zoo3")
ALL = " ".join(SERVERS)
NAMED_SERVERS = " ".join(f"server.{server[-1]}={server}:2888:3888;2181" for server in SERVERS)


def client(arguments: str, server: str) -> str:
    return f"docker run --pull never --rm --network {PROJECT}_default {IMAGE} {arguments} --servers {server}:2181 --timeout 20"


def wait_for_service(server: str) -> None:
    wait_until(f"{server} serves", lambda: succeeds(client("ls /", server)))


def expect_znodes(*names: str) -> None:
    for server in SERVERS:
        for name in names:
            expect_equal(name, run(client(f"get /{name}", server)))


def check_before_the_switch() -> None:
    once = "timeout 120 docker compose run --rm --no-deps"
    expect("server.2=zoo2:2888:3888;2181" in run(f"{once} zoo1 migrate config"), "the configuration lacks a server")
    for server in SERVERS:
        # As in the manual, a server can also have its name in its own line.
        for variables in ("", f"-e ZOO_SERVERS='{NAMED_SERVERS}'"):
            output = run(f"{once} {variables} {server} migrate check --servers {server}:2181 2>&1")
            expect("logs are in /datalog" in output and "Compared with ZooKeeper" in output, f"the check says:\n{output}")
    run("docker compose stop zoo1")
    expect_failure(f"REPLACE=false {once} zoo1", "--replace-zookeeper")
    expect_failure(f"{once} --user 1654 zoo1", "run the silo as the user 1000")


def replace_the_first_server() -> None:
    run("docker compose up -d --no-deps zoo1")
    wait_until("zoo1 waits", lambda: succeeds("docker compose exec zoo1 wget -q -O - http://127.0.0.1:8080/commands/ruok"))


def switch() -> None:
    run(f'docker build -t {IMAGE} . && openssl rand -hex 24 >"$SCRATCH/secret" && chmod 644 "$SCRATCH/secret"')
    os.environ["COMPOSE_FILE"] = "tests/Shipped/zookeeper.yml"
    run("docker compose up -d")
    for server in SERVERS:
        wait_for_service(server)
    run(client("create /before before", "zoo1"))

    os.environ["COMPOSE_FILE"] += ":tests/Shipped/replaced.yml"
    check_before_the_switch()
    replace_the_first_server()
    run("docker compose -f tests/Shipped/zookeeper.yml up -d --no-deps zoo1")
    wait_for_service("zoo1")
    replace_the_first_server()
    wait_for_service("zoo2")
    run(client("create /between between", "zoo2"))
    run("docker compose up -d zoo2")
    wait_for_silos("zoo1 zoo2")
    run(client("create /after after", "zoo1"))
    run("docker compose up -d zoo3")
    wait_for_silos(ALL)
    expect_znodes("before", "between", "after")

    # New containers find the data in ZooKeeper's volumes, also without the option.
    run("docker compose down && REPLACE=false docker compose up -d")
    wait_for_silos(ALL)
    expect_znodes("before", "between", "after")
