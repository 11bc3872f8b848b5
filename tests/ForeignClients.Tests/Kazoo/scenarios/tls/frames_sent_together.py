"""kazoo reads one frame whenever its socket is readable. It must also get the frames that the server sends together with that one.

A ping would deliver a frame that is stuck. With this session timeout, the first ping comes after each wait has failed.
"""
import queue

from acceptance import WAIT, connect, expect_equal, fresh, play

PATH = "/frames-sent-together"


def main() -> None:
    client = connect(timeout=600.0)
    other = connect()
    other.create(fresh(other, PATH))
    events: queue.Queue[str] = queue.Queue()

    client.get(PATH, watch=lambda event: events.put(event.type))
    client.set_async(PATH, b"changed").get(timeout=WAIT)
    expect_equal(events.get(timeout=WAIT), "CHANGED", "the event of its own change")

    for read in [client.get_async(PATH) for _ in range(100)]:
        expect_equal(read.get(timeout=WAIT)[0], b"changed", "one of many reads")

    client.get(other.create(f"{PATH}/member"), watch=lambda event: events.put(event.type))
    client.get_children(PATH, watch=lambda event: events.put(event.type))
    other.delete(f"{PATH}/member")
    expect_equal([events.get(timeout=WAIT) for _ in range(2)], ["DELETED", "CHILD"], "the events of one deletion")


play(main)
