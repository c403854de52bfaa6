"""Prints a topic for each seed, as a line of JSON: generate.py AVRO|PROTOBUF|JSON FIRST_SEED COUNT

A topic has three versions of a schema. Each has records, with the fields that their rows must have. Of the rescue column, a row
has only the sorted values.
"""

from __future__ import annotations

import base64
import itertools
import json
import sys
from typing import TYPE_CHECKING

import avro_types
import json_types
import protobuf_types
import shapes
from plain import plain

if TYPE_CHECKING:
    from collections.abc import Iterator

    from plain import Json

LANGUAGES = {"AVRO": avro_types, "PROTOBUF": protobuf_types, "JSON": json_types}
VERSIONS = 3
RECORDS = 40


def record(data: bytes, row: dict[str, object]) -> dict[str, Json]:
    return {"data": base64.b64encode(data).decode(), "row": plain(row) | {"_kafka_rescued": sorted(shapes.rescued(row)) or None}}


def versions(language: str, seed: int) -> Iterator[dict[str, Json]]:
    shapes.rng.seed(seed)
    shapes.numbers = itertools.count(1)
    topic = LANGUAGES[language].Topic()
    for _ in range(VERSIONS):
        schema = topic.schema()
        samples = [topic.sample() for _ in range(RECORDS)]
        yield {"schema": schema, "records": [record(data, row) for data, row in samples]}
        topic.root.evolve()


def main(language: str, first: str, count: str) -> None:
    for seed in range(int(first), int(first) + int(count)):
        print(json.dumps({"seed": seed, "versions": list(versions(language, seed))}))


main(*sys.argv[1:])
