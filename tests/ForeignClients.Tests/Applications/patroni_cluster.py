"""Two nodes of Patroni run PostgreSQL with a synchronous standby. They start on Apache ZooKeeper, and keep their sessions when that
is replaced by silos. Every acknowledged row survives that, and the loss of both leaders."""
import contextlib
import itertools
import json
import os
import shutil
import signal
import subprocess
import threading
from pathlib import Path

from harness import FOLDER, PORTS, SERVERS, Process, application, ask, get, until
from kazoo.client import KazooClient

PROGRAMS = max(Path("/usr/lib/postgresql").glob("*/bin"), key=lambda folder: int(folder.parent.name))
# PostgreSQL rejects root.
AS_USER = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] if os.geteuid() == 0 else []
PAGES, DATABASES = PORTS[:2], PORTS[2:4]
PRIMARY = f"host=127.0.0.1,127.0.0.1 port={DATABASES[0]},{DATABASES[1]} user=postgres target_session_attrs=read-write"

acknowledged: list[int] = []
has_ended = threading.Event()


def start(node: int) -> Process:
    folder = FOLDER / f"node-{node}"
    folder.mkdir()
    if AS_USER:
        shutil.chown(folder, "postgres")
    # JSON is YAML.
    (folder / "patroni.yml").write_text(json.dumps({
        "scope": "test",
        "name": folder.name,
        "zookeeper": {"hosts": SERVERS.split(",")},
        "restapi": {"listen": f"127.0.0.1:{PAGES[node]}", "connect_address": f"127.0.0.1:{PAGES[node]}"},
        "bootstrap": {"dcs": {"synchronous_mode": True}, "initdb": ["no-sync", {"auth": "trust"}]},
        "postgresql": {
            "listen": f"127.0.0.1:{DATABASES[node]}",
            "connect_address": f"127.0.0.1:{DATABASES[node]}",
            "data_dir": str(folder / "data"),
            "bin_dir": str(PROGRAMS),
            "pgpass": str(folder / "pgpass"),
            "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
            "parameters": {"unix_socket_directories": str(folder)},
        },
    }))
    return Process(folder.name, [*AS_USER, "/usr/bin/patroni", str(folder / "patroni.yml")], {"HOME": str(folder), "LC_ALL": "C"})


def kill(node: int) -> None:
    """Patroni starts PostgreSQL in a session of its own."""
    nodes[node].kill()
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        os.kill(int((FOLDER / f"node-{node}/data/postmaster.pid").read_text().split()[0]), signal.SIGQUIT)


def query(statement: str) -> str | None:
    result = subprocess.run([PROGRAMS / "psql", "-XAtc", statement, PRIMARY], capture_output=True, text=True, check=False)
    return result.stdout if result.returncode == 0 and "WARNING" not in result.stderr else None


def insert_rows() -> None:
    for number in itertools.takewhile(lambda _: not has_ended.wait(0.2), itertools.count()):
        if query(f"INSERT INTO numbers VALUES ({number})") is not None:
            acknowledged.append(number)


def expect_progress(description: str) -> None:
    before = len(acknowledged)
    until(description, lambda: len(acknowledged) > before + 10)


def find_primary() -> int | None:
    """Returns the page of a primary that has a synchronous standby."""
    for port in PAGES:
        roles = [member["role"] for member in get(port, "/cluster").get("members", [])]
        if get(port, "/primary") and "sync_standby" in roles:
            return port
    return None


def read_sessions() -> list[int]:
    client = KazooClient(SERVERS)
    client.start(60)
    sessions = [client.exists(f"/service/test/members/node-{node}").ephemeralOwner for node in range(2)]
    client.stop()
    return sessions


with application(), contextlib.ExitStack() as cleanup:
    FOLDER.chmod(0o755)
    nodes = [start(node) for node in range(2)]
    for each in range(2):
        cleanup.callback(kill, each)
    until("a primary with a standby", find_primary)
    assert query("CREATE TABLE numbers (number int)") is not None
    cleanup.callback(has_ended.set)
    threading.Thread(target=insert_rows, daemon=True).start()
    expect_progress("rows on ZooKeeper")
    sessions_on_zookeeper = read_sessions()

    ask("move")
    expect_progress("rows after the move")
    ask("kill")
    expect_progress("rows after the loss of our leader")
    primary = PAGES.index(until("a primary with a standby", find_primary))
    assert read_sessions() == sessions_on_zookeeper

    kill(primary)
    until("the promotion of the standby", lambda: get(PAGES[1 - primary], "/primary"))
    expect_progress("rows at the new primary")
    expected = set(acknowledged)
    assert expected <= set(map(int, until("all rows", lambda: query("SELECT number FROM numbers")).split()))
