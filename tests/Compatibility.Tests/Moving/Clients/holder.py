"""The client "kazoo" of Holders.cs, which describes its work. usage: holder.py SERVERS [SASL-MECHANISM]"""
import os
import sys
import threading
import time
import traceback

from kazoo.client import KazooClient, KazooState
from kazoo.retry import KazooRetry

ended = threading.Event()
inside = threading.Lock()


def fail(reason):
    print(reason, flush=True)
    os._exit(1)


def connect():
    retry = KazooRetry(max_tries=600, max_delay=0.2)
    sasl = {"mechanism": sys.argv[2], "service": "zookeeper"} if sys.argv[2:] else None
    timeout = int(os.environ["SESSION_SECONDS"])
    client = KazooClient(sys.argv[1], timeout=timeout, connection_retry=retry, command_retry=retry, sasl_options=sasl)
    client.add_listener(lambda state: state == KazooState.LOST and fail("a session was lost"))
    client.start(timeout=60)
    return client


def contend(client):
    lock = client.Lock("/contended/kazoo")
    while not ended.is_set():
        with lock:
            if not inside.acquire(blocking=False):
                fail("a lock has two holders")
            client.retry(client.set, "/rounds/kazoo", b"")
            time.sleep(0.05)
            inside.release()


def watch(client):
    # kazoo does not renew watches after a reconnect: its recipe reads again.
    @client.DataWatch("/counter")
    def changed(data, _):
        client.retry(client.set, "/seen/kazoo", data)
        if data == b"end":
            ended.set()

    ended.wait()


threading.excepthook = lambda failure: fail("".join(traceback.format_exception(failure.exc_value)))
holder = connect()
holder.create("/held/kazoo", ephemeral=True)
holder.Lock("/held/kazoo-lock").acquire()
for contender in holder, connect():
    threading.Thread(target=contend, args=(contender,), daemon=True).start()
holder.Election("/held/kazoo-leader").run(watch, holder)
os._exit(0)
