#!/usr/bin/python3
"""A client inside the cluster.

client.py write HOST     takes a lock, and prints the name of each znode that it has created. It fails if it loses the lock.
client.py read HOST...   prints a line of JSON for each server: the znodes that it has, and whether the lock is free.
"""
import itertools
import json
import logging
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss
from kazoo.retry import KazooRetry

# The longest that the default settings allow.
SESSION_SECONDS = 40
WAIT_SECONDS = 180


def connect(host: str) -> KazooClient:
    client = KazooClient(
        f"{host}:2181", timeout=SESSION_SECONDS, connection_retry=KazooRetry(max_tries=-1, max_delay=1),
        command_retry=KazooRetry(max_tries=WAIT_SECONDS, max_delay=1))
    client.start(WAIT_SECONDS)
    return client


def write(host: str) -> None:
    client = connect(host)
    session = client.client_id[0]
    client.retry(client.ensure_path, "/written")
    lock = client.Lock("/lock")
    lock.acquire(timeout=WAIT_SECONDS)
    for number in itertools.count():
        name = f"{session:x}-{number}"
        try:
            client.create(f"/written/{name}")
            print("written", name, flush=True)
            held = client.exists(f"/lock/{lock.node}")
        except ConnectionLoss:
            continue
        if held is None or held.ephemeralOwner != session:
            sys.exit("the lock is lost")
        time.sleep(0.2)


def read(host: str) -> None:
    client = connect(host)
    # On a busy machine, a silo's lease can expire for a moment. Only a lost connection is retried, never an answer.
    client.retry(client.sync, "/written")
    names = client.retry(client.get_children, "/written")
    is_lock_free = not client.retry(client.get_children, "/lock")
    client.stop()
    print(json.dumps({"Host": host, "Names": names, "IsLockFree": is_lock_free}))


if __name__ == "__main__":
    logging.disable(logging.CRITICAL)
    for server in sys.argv[2:]:
        {"write": write, "read": read}[sys.argv[1]](server)
