#!/usr/bin/env python3
"""A client that holds /held, and creates children of /written. It prints the name of each child that was acknowledged.

It fails when its session ends. The argument is the list of servers.
"""
import itertools
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss
from kazoo.retry import KazooRetry

# The longest that Debian's zoo.cfg allows.
SESSION_SECONDS = 40

client = KazooClient(sys.argv[1], timeout=SESSION_SECONDS, connection_retry=KazooRetry(max_tries=-1, max_delay=1))
client.start(timeout=120)
session = client.client_id[0]
client.create("/held", ephemeral=True)
client.create("/written")
for number in itertools.count():
    try:
        client.create(f"/written/{number}")
        print(number, flush=True)
        held = client.exists("/held")
    except ConnectionLoss:
        continue
    if held is None or held.ephemeralOwner != session:
        sys.exit("the session has ended")
    time.sleep(0.05)
