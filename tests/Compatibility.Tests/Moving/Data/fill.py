#!/usr/bin/env python3
"""Fills an empty ZooKeeper server and writes down its znodes, which OlderVersionTests compares with an import of its files.

    python3 fill.py HOST:PORT CONTENTS.json

Start the server with snapCount=500 and preAllocSize=16, so that it writes snapshots during the writes, and with
-Dzookeeper.extendedTypesEnabled=true. Kill it with SIGKILL afterwards, and archive version-2 with CONTENTS.json.
"""
import json
import os
import random
import sys
from concurrent.futures import ThreadPoolExecutor

from kazoo.client import KazooClient
from kazoo.exceptions import ZookeeperError
from kazoo.protocol.serialization import Create, Create2, long_struct
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

ACLS = [OPEN_ACL_UNSAFE, [make_digest_acl("ops", "secret", all=True), make_acl("ip", "10.0.0.0/8", read=True)]]


# kazoo has no containers and no times to live.
class CreateContainer(Create2):
    type = 19


class CreateWithTtl(Create2):
    type = 21

    def serialize(self):
        return Create.serialize(self) + long_struct.pack(1 << 39)


def connect(server):
    client = KazooClient(server, timeout=40, auth_data=[("digest", "ops:secret")])
    client.start()
    return client


def change(client, choose):
    def path():
        return "/r/" + "/".join(choose.choice(["a", "b", "c", "é 名"]) for _ in range(choose.randint(1, 3)))

    def multi():
        transaction = client.transaction()
        transaction.create(path(), b"multi")
        transaction.set_data(path(), b"multi")
        transaction.check("/r", 0)
        transaction.delete(path())
        transaction.commit()

    data = choose.choice([None, b"", choose.randbytes(8)])
    choose.choice([
        lambda: client.create(path(), data, choose.choice(ACLS)),
        lambda: client.create(path(), data, ephemeral=True, sequence=True),
        lambda: client.set(path(), data),
        lambda: client.set_acls(path(), choose.choice(ACLS)),
        lambda: client.delete(path()),
        multi,
    ])()


def write(server, seed):
    choose = random.Random(seed)
    for _ in range(4):
        client = connect(server)
        for _ in range(120):
            try:
                change(client, choose)
            except ZookeeperError:
                pass
        client.stop()


def create_new_kinds(client):
    for request in CreateContainer("/container", b"", OPEN_ACL_UNSAFE, 4), CreateWithTtl("/ttl", b"", OPEN_ACL_UNSAFE, 5):
        result = client.handler.async_result()
        client._call(request, result)
        result.get()
    client.create("/container/child", b"", include_data=True)


def read(client, path):
    data, stat = client.get(path)
    acl = " ".join(f"{entry.perms}:{entry.id.scheme}:{entry.id.id}" for entry in client.get_acls(path)[0])
    yield path, f"{' '.join(map(str, stat))} {acl} {'null' if data is None else data.hex().upper()}"
    for child in client.get_children(path):
        yield from read(client, f"{path}/{child}")


def main():
    server, contents = sys.argv[1:]
    owner = connect(server)
    owner.create("/r")
    owner.create("/early", b"", ephemeral=True)
    if owner.server_version() >= (3, 5):
        create_new_kinds(owner)
    with ThreadPoolExecutor(4) as writers:
        list(writers.map(lambda seed: write(server, seed), range(4)))
    owner.create("/late", b"", ephemeral=True)
    znodes = dict(znode for name in owner.get_children("/") if name != "zookeeper" for znode in read(owner, f"/{name}"))
    session, password = owner.client_id
    with open(contents, "w", encoding="utf-8") as file:
        json.dump({"Session": session, "Password": password.hex(), "Znodes": znodes}, file)
    # Without closing the session.
    os._exit(0)


main()
