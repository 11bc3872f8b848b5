"""Connects twice to each port with each version of TLS, and prints + or - for each attempt: KEY_STORE KIND=PORT...

Unlike .NET, Python sends a chain even if it is invalid. The second attempt offers the TLS session of the first one.
"""

import socket
import ssl
import struct
import sys

SESSION = struct.pack(">iiqiqi16s", 44, 0, 0, 10000, 0, 16, bytes(16))
# The first message of an Orleans client, in Orleans' serialization: its version, its id and its cluster.
PREAMBLE = (
    b"\x20\x08\x15\x03\x21\x20\x20\x60\0\0\0\0\x41\x15sys.client\xe0\xe0"
    b"\x21\x60\0\0\0\0\x41\x09test\xe0\xe0\x42\x19coordination\xe0"
)
# The other ports write first.
REQUESTS = {
    "secure": SESSION,
    "unified": SESSION,
    "http": b"GET /commands/ruok HTTP/1.0\r\n\r\n",
    "gateway": struct.pack("<i", len(PREAMBLE)) + PREAMBLE,
}


def connect_twice(kind: str, port: int, version: ssl.TLSVersion) -> str:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.maximum_version = version
    context.load_cert_chain(sys.argv[1])
    session = None
    results = ""
    for _ in range(2):
        plain = socket.create_connection(("127.0.0.1", port), 60)
        try:
            with context.wrap_socket(plain, session=session) as connection:
                connection.sendall(REQUESTS.get(kind, b""))
                results += "+" if connection.recv(1) else "-"
                session = connection.session
        except (ssl.SSLError, ConnectionError):
            results += "-"
    return results


for argument in sys.argv[2:]:
    name, number = argument.split("=")
    versions = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)
    print(name, "".join(connect_twice(name, int(number), each) for each in versions))
