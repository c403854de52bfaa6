"""Compares the log files of the replicas of a partition, batch by batch. The nodes must be stopped or idle."""

import struct
import zlib
from collections.abc import Iterator
from itertools import pairwise, zip_longest
from pathlib import Path
from typing import NamedTuple

# Base offset, length, leader epoch, and after magic, CRC and attributes the delta of the last offset.
HEADER = struct.Struct(">qii7xi")
# The bytes that the length of a batch does not count.
LOG_OVERHEAD = 12


class Batch(NamedTuple):
    first: int
    last: int
    epoch: int
    checksum: int


def segments(folder: Path) -> list[Path]:
    return sorted(folder.glob("[0-9]" * 20 + ".log"))


def batches(folder: Path) -> Iterator[Batch]:
    for segment in segments(folder):
        data = segment.read_bytes()
        position = 0
        while position + HEADER.size <= len(data):
            first, length, epoch, last_delta = HEADER.unpack_from(data, position)
            end = position + LOG_OVERHEAD + length
            # A preallocated file ends with zeros.
            if length <= 0 or end > len(data):
                break
            yield Batch(first, first + last_delta, epoch, zlib.crc32(data[position:end]))
            position = end


def compare(name: str, folders: dict[int, Path], below: int | None = None) -> Iterator[str]:
    """Yields the differences in the range that all nodes hold. Without an offset in `below`, the logs must also end alike."""
    logs = {node: list(batches(folder)) for node, folder in folders.items()}
    for node, log in logs.items():
        for previous, batch in pairwise(log):
            if batch.first != previous.last + 1 or batch.epoch < previous.epoch:
                yield f"{name} on node {node}: {batch} follows {previous}"
                break
    ends = {node: log[-1].last + 1 if log else 0 for node, log in logs.items()}
    if below is None and len(set(ends.values())) > 1:
        yield f"{name}: end offsets differ: {ends}"
    filled = {node: log for node, log in sorted(logs.items()) if log}
    if len(filled) < 2:
        return
    start = max(log[0].first for log in filled.values())
    end = min([ends[node] for node in filled] + ([] if below is None else [below]))
    common = {node: [batch for batch in log if batch.first >= start and batch.last < end] for node, log in filled.items()}
    reference, *others = common
    for node in others:
        for expected, actual in zip_longest(common[reference], common[node]):
            if expected != actual:
                yield f"{name}: node {reference} has {expected}, node {node} has {actual}"
                break
