"""Random JSON schemas, and documents that fit them."""

from __future__ import annotations

import datetime
import json
import math
from typing import TYPE_CHECKING

import shapes
from shapes import chance, list_of, name, rng, signed, unchanged

if TYPE_CHECKING:
    from shapes import RecordSample, Sample


def number() -> tuple[float, float]:
    value = shapes.double()
    return unchanged(value) if math.isfinite(value) else (7, 7.0)


def date() -> tuple[str, datetime.date]:
    value = shapes.date_of(shapes.days())
    return value.isoformat(), value


def date_time() -> tuple[str, datetime.datetime]:
    value = shapes.instant_of(shapes.micros())
    zone = datetime.timezone(datetime.timedelta(minutes=rng.choice([0, 0, -480, 345])))
    return value.astimezone(zone).isoformat().replace("+00:00", "Z"), value


def symbol() -> tuple[str, str]:
    return unchanged(rng.choice(["red", "grün"]))


# The schema, the type of the column, and a sample.
LEAVES = [
    ({"type": "boolean"}, "boolean", lambda: unchanged(chance(0.5))),
    ({"type": "integer"}, "long", lambda: unchanged(signed(64))),
    ({"type": "number"}, "double", number),
    ({"type": "string"}, "string", lambda: unchanged(shapes.text())),
    ({"type": "string", "enum": ["red", "grün"]}, "string", symbol),
    ({"type": "string", "format": "date"}, "date", date),
    ({"type": "string", "format": "date-time"}, "timestamptz", date_time),
]


class Leaf(shapes.Type):
    def __init__(self) -> None:
        self.definition, self.column, self.sample = rng.choice(LEAVES)

    def schema(self) -> dict[str, object]:
        return self.definition


class Array(shapes.Type):
    column = "list"

    def __init__(self, depth: int) -> None:
        self.parts = [any_type(depth + 1)]

    def schema(self) -> dict[str, object]:
        return {"type": "array", "items": self.parts[0].schema()}

    def sample(self) -> Sample:
        items = list_of(self.parts[0].sample)
        return [written for written, _ in items], [read for _, read in items]


class Map(Array):
    column = "map"

    def schema(self) -> dict[str, object]:
        return {"type": "object", "additionalProperties": self.parts[0].schema()}

    def sample(self) -> Sample:
        items = dict(list_of(lambda: (shapes.text(), self.parts[0].sample())))
        return {key: written for key, (written, _) in items.items()}, [(key, read) for key, (_, read) in items.items()]


class Union(shapes.Type):
    def __init__(self, depth: int) -> None:
        members = [branch_type(depth + 1) for _ in range(rng.choice([1, 1, 2, 4]))]
        # Integers are numbers, so a union has one of them.
        self.parts = list({member.schema()["type"].replace("integer", "number"): member for member in members}.values())

    def schema(self) -> dict[str, object]:
        return {"oneOf": [{"type": "null"}] + [member.schema() for member in self.parts]}

    def sample(self) -> Sample:
        if chance(0.3):
            return None, None
        member = rng.choice(self.parts)
        written, read = member.sample()
        return written, {member.column: read} if len(self.parts) > 1 else read


class Object(shapes.Type):
    column = "struct"

    def __init__(self, depth: int) -> None:
        self.depth, self.properties = depth, {}
        for _ in range(rng.randint(1, 10 if depth == 0 else 3)):
            self.add()

    def add(self) -> None:
        self.properties[name(rng.choice(["f", "f", "Größe ", "a-b", "1"]))] = any_type(self.depth + 1)

    def schema(self) -> dict[str, object]:
        return {
            "type": "object",
            "properties": {key: type.schema() for key, type in self.properties.items()},
            "additionalProperties": False,
        }

    def sample(self) -> tuple[dict[str, object], dict[str, object]]:
        values = [(key, *type.sample()) for key, type in self.properties.items() if chance(0.85)]
        rng.shuffle(values)
        return {key: written for key, written, _ in values}, {key: read for key, _, read in values}

    def evolve(self) -> None:
        for type in self.properties.values():
            type.evolve()
        if chance(0.6):
            self.add()


def branch_type(depth: int) -> Leaf | Array | Map | Object:
    return rng.choice([Object, Array, Map])(depth) if depth < 4 and chance(0.4) else Leaf()


def any_type(depth: int) -> Leaf | Array | Map | Object | Union:
    return Union(depth) if chance(0.3) else branch_type(depth)


class Topic:
    def __init__(self) -> None:
        self.root = Object(0)

    def schema(self) -> str:
        return json.dumps(self.root.schema())

    def sample(self) -> RecordSample:
        written, read = self.root.sample()
        return json.dumps(written, ensure_ascii=chance(0.5), indent=rng.choice([None, 1])).encode(), read
