#!/usr/bin/env python3
"""Fills an empty server and writes down what is there, which the tests compare with what a later version reads.

    python3 fill.py HOST:PORT CONTENTS.json

The sessions stay open. So kill the server with SIGKILL afterwards, then archive its data folder, or dump its schema.
"""
import json
import os
import sys

from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl

SESSION_TIMEOUT = 40
CHILDREN = 1500


def connect(server):
    client = KazooClient(server, timeout=SESSION_TIMEOUT)
    client.start()
    client.add_auth("digest", "ops:secret")
    return client


def fill(client):
    for path in ("/taier/locks/daily", "/taier/nodes", "/taier/conf", "/taier/queue", "/acl", "/deep" + "/x" * 40,
                 "/ünï/中文 名/é", "/many"):
        client.ensure_path(path)
    client.create("/taier/conf/timeout", b"30")
    for i in range(7):
        client.set("/taier/conf/timeout", b"%d" % i)
    for i in range(5):
        client.create("/taier/queue/item-", b"q%d" % i, sequence=True)
    client.delete("/taier/queue/item-0000000004")
    client.create("/taier/empty", b"")
    client.create("/taier/big", bytes(range(256)) * 3000)
    client.create("/acl/mine", b"s", acl=[
        make_digest_acl("ops", "secret", all=True), make_acl("world", "anyone", read=True)])
    client.create("/acl/ip", b"i", acl=[make_acl("ip", "127.0.0.1", all=True)])
    transaction = client.transaction()
    for i in range(CHILDREN):
        transaction.create("/many/n%05d" % i, b"%d" % i)
    transaction.commit()


def read(client, path, tree):
    data, stat = client.get(path)
    acl, _ = client.get_acls(path)
    tree[path] = [None if data is None else data.hex(), list(stat),
                  sorted([entry.perms, entry.id.scheme, entry.id.id] for entry in acl)]
    for child in client.get_children(path):
        read(client, path + "/" + child, tree)


def main():
    server, contents = sys.argv[1:]
    client = connect(server)
    fill(client)
    owner = connect(server)
    owner.create("/taier/nodes/w-", b"alive", ephemeral=True, sequence=True)
    owner.create("/taier/locks/daily/lock-", b"w", ephemeral=True, sequence=True)
    tree = {}
    for child in client.get_children("/"):
        if child != "zookeeper":
            read(client, "/" + child, tree)
    session, password = owner.client_id
    with open(contents, "w", encoding="utf-8") as file:
        json.dump({"session": [session, password.hex()], "tree": tree}, file)
    print(len(tree), "znodes", flush=True)
    # Without closing the sessions.
    os._exit(0)


main()
