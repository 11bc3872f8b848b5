"""Just enough of ZooKeeper's protocol for loads that no client library would send."""
import socket
import struct

OPEN_ACL = struct.pack(">iii5si6s", 1, 31, 5, b"world", 6, b"anyone")
EPHEMERAL_SEQUENTIAL, PERSISTENT_SEQUENTIAL = 3, 2


def blob(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


def frame(operation: int, record: bytes = b"") -> bytes:
    return blob(struct.pack(">ii", 1, operation) + record)


def hello(timeout_ms: int, session_id: int = 0, password: bytes = bytes(16)) -> bytes:
    return blob(struct.pack(">iqiq", 0, 0, timeout_ms, session_id) + blob(password) + b"\0")


def create(path: str, data: bytes = b"", mode: int = 0) -> bytes:
    return frame(1, blob(path.encode()) + blob(data) + OPEN_ACL + struct.pack(">i", mode))


def put(path: str, data: bytes) -> bytes:
    return frame(5, blob(path.encode()) + blob(data) + struct.pack(">i", -1))


def set_acl(path: str, names: list[bytes]) -> bytes:
    entries = b"".join(struct.pack(">i", 1) + blob(b"digest") + blob(name + b":hash") for name in names)
    return frame(7, blob(path.encode()) + struct.pack(">i", len(names) + 1) + OPEN_ACL[4:] + entries + struct.pack(">i", -1))


def get(path: str) -> bytes:
    return frame(4, blob(path.encode()) + b"\0")


def watch_missing(path: str) -> bytes:
    return frame(3, blob(path.encode()) + b"\1")


def children(path: str) -> bytes:
    return frame(8, blob(path.encode()) + b"\0")


def sync(path: str) -> bytes:
    return frame(9, blob(path.encode()))


def close_session() -> bytes:
    return frame(-11)


def count_descendants(path: str) -> bytes:
    return frame(104, blob(path.encode()))


def watch_tree(path: str) -> bytes:
    return frame(106, blob(path.encode()) + struct.pack(">i", 1))


def renew_watches(paths: list[str]) -> bytes:
    return frame(101, struct.pack(">qi", 1 << 62, len(paths)) + b"".join(blob(path.encode()) for path in paths) + bytes(8))


def multi(frames: list[bytes]) -> bytes:
    operations = b"".join(one[8:12] + struct.pack(">?i", False, -1) + one[12:] for one in frames)
    return frame(14, operations + struct.pack(">i?i", -1, True, -1))


class Session:
    """A blocking session. Like a real client, it gives up after two thirds of its timeout."""

    def __init__(self, port: int, timeout_ms: int = 30_000, address: str = "127.0.0.1") -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout_ms / 1500, (address, 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")
        self.socket.sendall(hello(timeout_ms))
        self.read()

    def read(self) -> bytes:
        head = self.file.read(4)
        if len(head) < 4:
            raise ConnectionError("closed by the server")
        return self.file.read(int.from_bytes(head, "big"))

    def call(self, *frames: bytes) -> int:
        """Returns the first error code, or 0."""
        codes = []
        for start in range(0, len(frames), 500):
            self.socket.sendall(b"".join(frames[start:start + 500]))
            codes += [struct.unpack_from(">i", self.read(), 12)[0] for _ in frames[start:start + 500]]
        return next(filter(None, codes), 0)

    def version_of(self, path: str) -> int:
        self.call(sync(path))
        self.socket.sendall(frame(3, blob(path.encode()) + b"\0"))
        return int(struct.unpack_from(">i", self.read(), 48)[0])
