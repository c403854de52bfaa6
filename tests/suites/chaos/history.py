"""Reads what the clients saw. A history has one JSON array on each line: the kind of the event, its time, and the fields below.

Times are milliseconds of the monotonic clock. An isolation is "ru" (read_uncommitted) or "rc" (read_committed).
"""

import json
from collections import defaultdict, namedtuple
from pathlib import Path

FIELDS = {
    # Producers of the topic "app". "sent" has the next sequence number of each partition.
    "ack": "writer partition sequence offset latency",
    "nak": "writer partition sequence error latency",
    "sent": "writer next_sequences",
    # Readers without a group. In `records`, offsets alternate with the heads of values.
    "open": "reader",
    "read": "reader isolation topic partition records",
    "trunc": "reader topic partition error",
    # Consumer groups. "gfetch" is an OffsetFetch with RequireStable, and "gplain" one without.
    "gown": "group member generation partitions",
    "goff": "group member generation partitions reason",
    "gread": "group member generation partition start end count",
    "gcommit": "began group member generation offsets result",
    "gfetch": "began group offsets",
    "gplain": "began group offsets",
    "gfinal": "group offsets",
    # The input "tin", and the transactions that copy it to "tout". A result is "c" (committed), "a" (aborted), "u" (unknown) or "crash".
    "iack": "partition sequence offset",
    "inak": "partition sequence error",
    "etxn": "worker result ranges",
    # Transactions in the topic "bank". In `positions`, partitions alternate with offsets.
    "bbegin": "worker number size intent",
    "btxn": "worker number result positions note",
    # End offsets by "topic/partition", during the run and after it.
    "ends": "began isolation offsets",
    "final": "isolation offsets",
    "meta": "operation topic argument result",
    "warn": "client message",
    "died": "client message",
}
EVENT_TYPES = {kind: namedtuple(kind, f"kind time {fields}") for kind, fields in FIELDS.items()}


def pairs(flat: list) -> list[tuple]:
    return list(zip(flat[::2], flat[1::2], strict=True))


def by_partition(offsets: dict[str, int]) -> dict[int, int]:
    return {int(partition): offset for partition, offset in offsets.items()}


class History:
    def __init__(self, path: Path) -> None:
        # The last element is empty, or the unfinished line of a killed client.
        lines = path.read_text(encoding="utf-8").split("\n")[:-1]
        self.events = [EVENT_TYPES[fields[0]](*fields) for fields in map(json.loads, lines)]
        self.by_kind: dict[str, list] = defaultdict(list)
        for event in self.events:
            self.by_kind[event.kind].append(event)
        # The final read: the head of each value by offset, for each topic, partition and isolation.
        self.logs: dict[tuple[str, int, str], dict[int, str]] = {}
        for read in self["read"]:
            if read.reader.startswith("final"):
                self.logs.setdefault((read.topic, read.partition, read.isolation), {}).update(pairs(read.records))
        self.final_isolations = {isolation for _, _, isolation in self.logs}
        self.final_commits = {event.group: by_partition(event.offsets) for event in self["gfinal"]}

    def __getitem__(self, kind: str) -> list:
        return self.by_kind[kind]

    def log(self, topic: str, partition: int, isolation: str = "ru") -> dict[int, str]:
        return self.logs.get((topic, partition, isolation), {})

    def records(self, topic: str, isolation: str = "ru") -> list[tuple[int, int, str]]:
        """Returns partition, offset and head of the undamaged records of the final read, in order."""
        return sorted(
            (partition, offset, head)
            for (name, partition, level), log in self.logs.items()
            if (name, level) == (topic, isolation)
            for offset, head in log.items()
            if not head.startswith("DAMAGED")
        )
