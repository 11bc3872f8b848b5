"""What both Compose files promise of a running cluster."""
import base64
import http.client
import json
import os
import re
from contextlib import closing

from steps import command_of, expect, expect_equal, expect_failure, run, succeeds, wait_until

# Not the name in the files, whose volumes can have a developer's data.
PROJECT = "coordination-test"
SILOS = ("silo1", "silo2", "silo3")


def manual(text: str) -> str:
    command = command_of("operate/deployment.md#Docker Compose", text).replace("coordination-ensemble_", f"{PROJECT}_")
    return command.replace("shop.backup", '"$SCRATCH/shop.backup"')


def follow(text: str) -> str:
    return run(manual(text))


def tool(arguments: str, silo: str = "silo1") -> str:
    return run(f"docker compose exec {silo} coordination {arguments}")


def containers(services: str) -> list[str]:
    return run(f"docker compose ps -q {services}").split()


def inner_address(container: str) -> str:
    networks = json.loads(run(f"docker inspect {container}"))[0]["NetworkSettings"]["Networks"]
    return str(networks[f"{PROJECT}_inner"]["IPAddress"])


def wait_for_silos(services: str) -> None:
    for container in containers(services):
        wait_until(f"{container[:12]} is ready", lambda: succeeds(f"docker exec {container} sh /healthcheck.sh"))


def request(path: str, login: str = "", data: str | None = None) -> tuple[int, str]:
    """Returns the status and the body of the console's response. The status is 0 without one."""
    host = f"127.0.0.1:{os.environ.get('COORDINATION_CONSOLE_PORT', 8080)}"
    headers = {"Origin": f"http://{host}"}
    if login:
        headers["Authorization"] = f"Basic {base64.b64encode(login.encode()).decode()}"
    with closing(http.client.HTTPConnection(host, timeout=60)) as connection:
        try:
            connection.request("GET" if data is None else "PUT", path, data, headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except ConnectionError as failure:
            return 0, str(failure)


def check_console() -> str:
    """Returns the login."""
    login = follow("/secrets/superuser")
    wait_until("the console responds", lambda: request("/login")[0] == 200)
    expect_equal(401, request("/api/v1/children/")[0])
    expect_equal(401, request("/api/v1/children/", "super:wrong")[0])
    expect_equal(200, request("/cluster", login)[0])
    expect_equal(201, request("/api/v1/znodes/from%20console", login, "written")[0])
    expect_equal("written", json.loads(request("/api/v1/znodes/from%20console", login)[1])["data"])
    for path in ("/metrics", "/healthz/ready", "/commands/cons", "/COMMANDS/cons", "/%63ommands/cons", "/a/%2E./commands/cons"):
        expect_equal((path, 403), (path, request(path)[0]))
    return login


def check_exposure(inner_ports: list[int]) -> None:
    published = re.findall(r"(\S+):\d+->", run("docker compose ps --format '{{.Ports}}'"))
    expect_equal(["127.0.0.1"] * 7, published)
    for container in containers(" ".join(SILOS)):
        listening = re.findall(r"(?m)^tcp +\d+ +\d+ +(\S+)", run(f"docker exec {container} netstat -ltn"))
        address = inner_address(container)
        # 127.0.0.11 is Docker's DNS.
        expect_equal(
            {":::2181", "0.0.0.0:30000", *(f"{address}:{port}" for port in inner_ports)},
            {each for each in listening if not each.startswith("127.0.0.11:")})
    neighbours = run(f"docker ps --filter network={PROJECT}_clients --format '{{{{.Names}}}}'")
    expect(not re.search("database|console", neighbours), f"the clients' network has {neighbours}")
    image = run("docker compose ps --format '{{.Image}}' silo1")
    client = f"docker run --pull never --rm --network {PROJECT}_clients -v {PROJECT}_client:/client:ro"
    expect_equal(["authority.pem", "client.key", "client.pem"], run(f"{client} --entrypoint ls {image} -A /client").split())
    expect_failure(f"{client} {image} backup /tmp/backup --servers silo1:2181 --timeout 60", "superuser")
    # The tool in a silo's container knows only the short names of its cluster.
    run("docker compose exec silo1 coordination backup - --servers silo2:2181 --timeout 60 >/dev/null")
    other_name = f"silo2.{PROJECT}_clients:2181"
    expect_failure(f"docker compose exec silo1 coordination backup - --servers {other_name} --timeout 60 >/dev/null", "superuser")


def read_variable(name: str) -> str:
    """Returns a variable of the process of silo1, which has more than its container."""
    variables = run("docker compose exec silo1 sh -c 'cat /proc/$(pidof dotnet | xargs -n 1 | sort -n | head -n 1)/environ'")
    return dict(each.split("=", 1) for each in variables.split("\0") if each)[name]
