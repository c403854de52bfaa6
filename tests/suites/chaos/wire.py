"""Sends one request to one broker. The Java clients choose the broker themselves, so they cannot ask each broker for its own view."""

import socket
import struct
from collections.abc import Callable
from typing import NamedTuple, TypeVar

BROKER_PORT = 9092
CONTROLLER_PORT = 9093

METADATA = 3
DESCRIBE_CONFIGS = 32
DESCRIBE_QUORUM = 55
TOPIC_RESOURCE = 2
DYNAMIC_TOPIC_CONFIG = 1
NULL = FALSE = NO_TAGS = b"\0"

Item = TypeVar("Item")


class Partition(NamedTuple):
    leader: int
    epoch: int
    replicas: list[int]
    isr: list[int]


class Topic(NamedTuple):
    id: str
    partitions: dict[int, Partition]


class Metadata(NamedTuple):
    brokers: list[int]
    topics: dict[str, Topic]


class Quorum(NamedTuple):
    leader: int
    high_watermark: int
    voter_ends: dict[int, int]
    observer_ends: dict[int, int]


class Reader:
    """Reads a response of a flexible version."""

    def __init__(self, data: bytes) -> None:
        self.data = data
        self.position = 0

    def take(self, count: int) -> bytes:
        if self.position + count > len(self.data):
            raise OSError("the response ends early")
        self.position += count
        return self.data[self.position - count : self.position]

    def unpack(self, layout: str) -> tuple[int, ...]:
        return struct.unpack(">" + layout, self.take(struct.calcsize(">" + layout)))

    def varint(self) -> int:
        value = shift = 0
        while True:
            byte = self.take(1)[0]
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    def string(self) -> str:
        return self.take(max(0, self.varint() - 1)).decode()

    def integers(self) -> list[int]:
        return list(self.unpack("i" * (self.varint() - 1)))

    def skip_tags(self) -> None:
        for _ in range(self.varint()):
            self.varint()
            self.take(self.varint())

    def structs(self, read: Callable[[], Item]) -> list[Item]:
        items = []
        for _ in range(self.varint() - 1):
            items.append(read())
            self.skip_tags()
        return items


def varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


def string(text: str) -> bytes:
    return varint(len(text.encode()) + 1) + text.encode()


def structs(items: list[bytes]) -> bytes:
    return varint(len(items) + 1) + b"".join(item + NO_TAGS for item in items)


def ask(address: str, api: int, version: int, body: bytes, timeout: float = 5) -> Reader:
    correlation_id, client_id = 7, b"chaos"
    request = struct.pack(">hhih", api, version, correlation_id, len(client_id)) + client_id + NO_TAGS + body + NO_TAGS
    with socket.create_connection((address, BROKER_PORT), timeout) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">i", len(request)) + request)
        (size,) = Reader(stream.read(4)).unpack("i")
        response = Reader(stream.read(size))
    response.unpack("i")
    response.skip_tags()
    return response


def metadata(address: str) -> Metadata:
    response = ask(address, METADATA, 12, NULL + FALSE + FALSE)

    def broker() -> int:
        (node_id,), _host, _port, _rack = response.unpack("i"), response.string(), response.unpack("i"), response.string()
        return node_id

    def partition() -> tuple[int, Partition]:
        _error, index, leader, epoch = response.unpack("hiii")
        replicas, isr, _offline = response.integers(), response.integers(), response.integers()
        return index, Partition(leader, epoch, replicas, sorted(isr))

    def topic() -> tuple[str, Topic]:
        _error, name, topic_id, _internal = response.unpack("h"), response.string(), response.take(16), response.take(1)
        partitions, _operations = response.structs(partition), response.unpack("i")
        return name, Topic(topic_id.hex(), dict(partitions))

    _throttle, brokers, _cluster, _controller = response.unpack("i"), response.structs(broker), response.string(), response.unpack("i")
    return Metadata(sorted(brokers), dict(response.structs(topic)))


def topic_configs(address: str, names: list[str]) -> dict[str, dict[str, str]]:
    """Returns the configs that are set on the topics themselves. A topic that the broker cannot describe has the key "error"."""
    resources = structs([bytes([TOPIC_RESOURCE]) + string(name) + NULL for name in names])
    response = ask(address, DESCRIBE_CONFIGS, 4, resources + FALSE + FALSE)

    def config() -> tuple[str, str, int]:
        key, value = response.string(), response.string()
        _read_only, source, _sensitive = response.unpack("bbb")
        _synonyms = response.structs(lambda: (response.string(), response.string(), response.take(1)))
        _type, _documentation = response.take(1), response.string()
        return key, value, source

    def result() -> tuple[str, dict[str, str]]:
        (error,), _message, _type, name = response.unpack("h"), response.string(), response.take(1), response.string()
        configs = {key: value for key, value, source in response.structs(config) if source == DYNAMIC_TOPIC_CONFIG}
        return name, {"error": str(error)} if error else configs

    _throttle = response.unpack("i")
    return dict(response.structs(result))


def quorum(address: str) -> Quorum:
    request = structs([string("__cluster_metadata") + structs([struct.pack(">i", 0)])])
    response = ask(address, DESCRIBE_QUORUM, 0, request, timeout=3)
    (error,) = response.unpack("h")
    if error:
        raise OSError(f"DescribeQuorum has the error {error}")
    _topics, _name, _partitions = response.varint(), response.string(), response.varint()
    _index, _error, leader, _epoch, high_watermark = response.unpack("ihiiq")
    voters = response.structs(lambda: response.unpack("iq"))
    observers = response.structs(lambda: response.unpack("iq"))
    return Quorum(leader, high_watermark, dict(voters), dict(observers))
