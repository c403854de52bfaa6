"""Logs in with Kerberos as kafka-python does, and with the authorization ids of other clients.

gssapi_login.py HOST PORT: a line for each handshake version and authorization id, which ends with "served" or the reason of the failure,
and one for kafka-python itself.
"""

from __future__ import annotations

import socket
import struct
import sys
from functools import partial
from typing import TYPE_CHECKING

import gssapi
from kafka import KafkaAdminClient

if TYPE_CHECKING:
    from collections.abc import Callable

API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE = 18, 17, 36


class Connection:
    def __init__(self, host: str, port: int) -> None:
        self.socket = socket.create_connection((host, port), timeout=10)
        self.correlation_id = 0

    def send(self, frame: bytes) -> None:
        self.socket.sendall(struct.pack(">i", len(frame)) + frame)

    def receive(self) -> bytes:
        return self.read_exactly(struct.unpack(">i", self.read_exactly(4))[0])

    def read_exactly(self, count: int) -> bytes:
        received = b""
        while len(received) < count:
            part = self.socket.recv(count - len(received))
            if not part:
                raise EOFError("closed by the node")
            received += part
        return received

    def request(self, key: int, version: int, body: bytes) -> bytes:
        self.correlation_id += 1
        self.send(struct.pack(">hhih", key, version, self.correlation_id, 4) + b"test" + body)
        response = self.receive()
        if response[:4] != struct.pack(">i", self.correlation_id):
            raise ValueError(f"another frame instead of the response: {response[:8]!r}")
        return response[4:]


def log_in(host: str, port: int, version: int, authorization_id: bytes) -> None:
    connection = Connection(host, port)
    connection.request(SASL_HANDSHAKE, version, struct.pack(">h", 6) + b"GSSAPI")

    def send_token(token: bytes) -> Callable[[], bytes]:
        if version == 0:
            connection.send(token)
            return connection.receive
        response = connection.request(SASL_AUTHENTICATE, 0, struct.pack(">i", len(token)) + token)
        if response[:2] != b"\0\0":
            raise ValueError(f"refused: {response!r}")
        # Without an error message, the token follows its length.
        return lambda: response[8:]

    context = gssapi.SecurityContext(name=gssapi.Name(f"kafka@{host}", gssapi.NameType.hostbased_service), usage="initiate")
    token = context.step()
    while not context.complete:
        token = context.step(send_token(token)())
    offer = context.unwrap(send_token(token or b"")()).message
    send_token(context.wrap(b"\x01" + offer[1:4] + authorization_id, False).message)
    connection.request(API_VERSIONS, 0, b"")


def attempt(name: str, action: Callable[[], object]) -> None:
    try:
        action()
        print(f"{name}: served")
    except Exception as error:
        print(f"{name}: {type(error).__name__} {error}")


host, port = sys.argv[1], int(sys.argv[2])
for version in (1, 0):
    for authorization_id in (b"", b"alice", b"alice\0", b"kafka@localhost", b"bob"):
        attempt(f"v{version} {authorization_id!r}", partial(log_in, host, port, version, authorization_id))
attempt(
    "kafka-python",
    lambda: KafkaAdminClient(
        bootstrap_servers=f"{host}:{port}", security_protocol="SASL_PLAINTEXT", sasl_mechanism="GSSAPI", sasl_kerberos_service_name="kafka"
    ).list_topics(),
)
