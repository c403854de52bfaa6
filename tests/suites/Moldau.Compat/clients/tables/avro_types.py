"""Random Avro schemas. fastavro writes their records."""

from __future__ import annotations

import io
import json
import uuid
from typing import TYPE_CHECKING

import fastavro

import shapes
from shapes import DAY_MICROS, between, chance, date_of, instant_of, list_of, local_of, name, rng, signed, unchanged

if TYPE_CHECKING:
    import datetime
    import decimal
    from collections.abc import Callable, Mapping
    from typing import NotRequired, TypeAlias, TypedDict

    from shapes import RecordSample, Sample, Value

    Schema: TypeAlias = "str | Mapping[str, object] | list[Schema]"

    class RecordField(TypedDict):
        column: str
        name: str
        type: AvroType
        aliases: NotRequired[list[str]]
        default: NotRequired[None]


def time_sample(count: int, convert: Callable[[int], Value], unit: int = 1) -> tuple[int, Value]:
    return count // unit, convert(count // unit * unit)


def nanos() -> tuple[int, datetime.datetime]:
    count = signed(64)
    return count, shapes.instant_of_nanos(count)


# By logical or primitive type: the primitive type, the type of the column, and a sample.
LEAVES = {
    "boolean": ("boolean", "boolean", lambda: unchanged(chance(0.5))),
    "int": ("int", "int", lambda: unchanged(signed(32))),
    "long": ("long", "long", lambda: unchanged(signed(64))),
    "float": ("float", "float", lambda: unchanged(shapes.float32())),
    "double": ("double", "double", lambda: unchanged(shapes.double())),
    "string": ("string", "string", lambda: unchanged(shapes.text())),
    "bytes": ("bytes", "binary", lambda: unchanged(shapes.blob())),
    "uuid": ("string", "string", lambda: unchanged(str(uuid.UUID(int=rng.getrandbits(128))))),
    "date": ("int", "date", lambda: time_sample(shapes.days(), date_of)),
    "time-millis": ("int", "long", lambda: time_sample(between(0, DAY_MICROS - 1), int, 1000)),
    "time-micros": ("long", "long", lambda: unchanged(between(0, DAY_MICROS - 1))),
    "timestamp-millis": ("long", "timestamptz", lambda: time_sample(shapes.micros(), instant_of, 1000)),
    "timestamp-micros": ("long", "timestamptz", lambda: time_sample(shapes.micros(), instant_of)),
    "timestamp-nanos": ("long", "timestamptz", nanos),
    "local-timestamp-millis": ("long", "timestamp", lambda: time_sample(shapes.micros(), local_of, 1000)),
    "local-timestamp-micros": ("long", "timestamp", lambda: time_sample(shapes.micros(), local_of)),
}


class AvroType(shapes.Type):
    """A type with its name as the branch of a union (branch), and as the field of that union's column (column)."""

    branch: str
    column: str
    schema: Callable[[], Schema]


class Leaf(AvroType):
    def __init__(self, kind: str | None = None) -> None:
        self.set_kind(kind or rng.choice(list(LEAVES)))

    def set_kind(self, kind: str) -> None:
        self.kind = kind
        self.branch, self.column, self.sample = LEAVES[kind]

    def schema(self) -> str | dict[str, str]:
        return self.kind if self.kind == self.branch else {"type": self.branch, "logicalType": self.kind}

    def evolve(self) -> None:
        if chance(0.5):
            self.set_kind({"int": "long", "float": "double"}.get(self.kind, self.kind))


class Decimal(AvroType):
    def __init__(self) -> None:
        self.precision, self.scale = shapes.precision_and_scale()
        self.is_fixed = chance(0.5)
        self.branch, self.column = unchanged(name("Decimal")) if self.is_fixed else ("bytes", "decimal")

    def schema(self) -> dict[str, str | int]:
        base = {"type": "fixed", "name": self.branch, "size": 16} if self.is_fixed else {"type": "bytes"}
        return base | {"logicalType": "decimal", "precision": self.precision, "scale": self.scale}

    def sample(self) -> tuple[decimal.Decimal, decimal.Decimal]:
        return unchanged(shapes.decimal_of(shapes.unscaled(self.precision), self.scale))

    def evolve(self) -> None:
        if chance(0.5):
            self.precision = rng.randint(self.precision, 38)


class Fixed(AvroType):
    def __init__(self) -> None:
        self.branch = self.column = name("Fixed")
        self.size = rng.randint(1, 20)

    def schema(self) -> dict[str, str | int]:
        return {"type": "fixed", "name": self.branch, "size": self.size}

    def sample(self) -> tuple[bytes, bytes]:
        return unchanged(rng.randbytes(self.size))


class Enum(AvroType):
    def __init__(self) -> None:
        self.branch = self.column = name("Enum")
        self.symbols = [name("S"), name("S")]

    def schema(self) -> dict[str, str | list[str]]:
        return {"type": "enum", "name": self.branch, "symbols": list(self.symbols)}

    def sample(self) -> tuple[str, str]:
        return unchanged(rng.choice(self.symbols))

    def evolve(self) -> None:
        self.symbols.insert(0, name("S"))


class Array(AvroType):
    branch, column = "array", "list"

    def __init__(self, depth: int) -> None:
        self.parts = [any_type(depth + 1)]

    def schema(self) -> Schema:
        return {"type": "array", "items": self.parts[0].schema()}

    def sample(self) -> Sample:
        items = list_of(self.parts[0].sample)
        return [written for written, _ in items], [read for _, read in items]


class Map(Array):
    branch = column = "map"

    def schema(self) -> Schema:
        return {"type": "map", "values": self.parts[0].schema()}

    def sample(self) -> Sample:
        items = dict(list_of(lambda: (shapes.text(), self.parts[0].sample())))
        return {key: written for key, (written, _) in items.items()}, [(key, read) for key, (_, read) in items.items()]


class Union(AvroType):
    def __init__(self, depth: int, count: int | None = None, is_nullable: bool | None = None) -> None:
        self.members: list[AvroType] = []
        self.is_nullable = chance(0.7) if is_nullable is None else is_nullable
        self.depth = depth
        for _ in range(count or rng.choice([1, 1, 1, 2, 4])):
            self.add()

    def add(self) -> None:
        member = branch_type(self.depth + 1)
        if all(member.branch != other.branch and member.column != other.column for other in self.members):
            self.members.append(member)

    def schema(self) -> list[Schema]:
        return ["null"] * self.is_nullable + [member.schema() for member in self.members]

    def sample(self) -> Sample:
        if self.is_nullable and chance(0.3):
            return None, None
        member = rng.choice(self.members)
        written, read = member.sample()
        return (member.branch, written), {member.column: read} if len(self.members) > 1 else read

    def evolve(self) -> None:
        # A branch that is widened gets another name, and so another column.
        for member in self.members:
            if len(self.members) == 1 or not isinstance(member, Leaf):
                member.evolve()
        if len(self.members) > 1 and chance(0.3):
            self.add()


class Record(AvroType):
    def __init__(self, depth: int) -> None:
        self.branch = self.column = name("Record")
        self.depth = depth
        self.fields = [self.field(any_type(depth + 1)) for _ in range(rng.randint(1, 10 if depth == 0 else 3))]

    @staticmethod
    def field(type: AvroType, **attributes: object) -> RecordField:
        column = name("f")
        return {"column": column, "name": column, "type": type} | attributes

    def schema(self) -> Schema:
        fields = [
            {key: value for key, value in field.items() if key != "column"} | {"type": field["type"].schema()} for field in self.fields
        ]
        return {"type": "record", "name": self.branch, "fields": fields}

    def sample(self) -> tuple[dict[str, object], dict[str, object]]:
        values = [(field, field["type"].sample()) for field in self.fields]
        return {field["name"]: written for field, (written, _) in values}, {field["column"]: read for field, (_, read) in values}

    def evolve(self) -> None:
        for field in self.fields:
            field["type"].evolve()
            if chance(0.1) and "aliases" not in field:
                field["name"], field["aliases"] = name("renamed"), [field["name"]]
        if len(self.fields) > 1 and chance(0.3):
            self.fields.remove(rng.choice(self.fields))
        if chance(0.6):
            self.fields.append(self.field(Union(self.depth + 1, is_nullable=True), default=None))
        rng.shuffle(self.fields)


def branch_type(depth: int) -> AvroType:
    if depth < 4 and chance(0.4):
        return rng.choice([Record, Array, Map])(depth)
    return rng.choice([Leaf, Leaf, Leaf, Leaf, Decimal, Fixed, Enum])()


def any_type(depth: int) -> AvroType:
    return Union(depth) if chance(0.35) else branch_type(depth)


class Topic:
    def __init__(self) -> None:
        self.root = Record(0)

    def schema(self) -> str:
        schema = self.root.schema()
        self.parsed = fastavro.parse_schema(json.loads(json.dumps(schema)))
        return json.dumps(schema)

    def sample(self) -> RecordSample:
        written, read = self.root.sample()
        output = io.BytesIO()
        fastavro.schemaless_writer(output, self.parsed, written)
        return output.getvalue(), read
