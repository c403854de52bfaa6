"""Random Protobuf schemas, and the wire format of their messages."""

from __future__ import annotations

import struct
from typing import TYPE_CHECKING

import shapes
from shapes import between, chance, list_of, name, rng, signed

if TYPE_CHECKING:
    import datetime
    import decimal
    from collections.abc import Callable
    from typing import Literal

    from shapes import RecordSample

    Label = Literal["", "optional", "repeated", "map", "oneof"]

VARINT, BITS_64, BYTES, BITS_32 = 0, 1, 2, 5
IMPORTS = [
    "google/protobuf/timestamp",
    "google/protobuf/wrappers",
    "google/type/date",
    "google/type/timeofday",
    "confluent/meta",
    "confluent/type/decimal",
]


def varint(number: int) -> bytes:
    number &= 2**64 - 1
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def zigzag(number: int) -> bytes:
    return varint(number << 1 ^ number >> 63)


def tagged(number: int, wire: int, data: bytes) -> bytes:
    return varint(number << 3 | wire) + (varint(len(data)) if wire == BYTES else b"") + data


def integers(*fields: int) -> bytes:
    return b"".join(tagged(number, VARINT, varint(field)) for number, field in enumerate(fields, 1) if field)


def packer(format: str) -> Callable[[float], bytes]:
    return lambda value: struct.pack(format, value)


# By type: the wire type, the encoding and a sample.
SCALARS = {
    "bool": (VARINT, varint, lambda: chance(0.5)),
    "int32": (VARINT, varint, lambda: signed(32)),
    "int64": (VARINT, varint, lambda: signed(64)),
    "sint32": (VARINT, zigzag, lambda: signed(32)),
    "sint64": (VARINT, zigzag, lambda: signed(64)),
    "uint32": (VARINT, varint, lambda: between(0, 2**32 - 1)),
    "uint64": (VARINT, varint, lambda: between(0, 2**64 - 1)),
    "fixed32": (BITS_32, packer("<I"), lambda: between(0, 2**32 - 1)),
    "fixed64": (BITS_64, packer("<Q"), lambda: between(0, 2**64 - 1)),
    "sfixed32": (BITS_32, packer("<i"), lambda: signed(32)),
    "sfixed64": (BITS_64, packer("<q"), lambda: signed(64)),
    "float": (BITS_32, packer("<f"), shapes.float32),
    "double": (BITS_64, packer("<d"), shapes.double),
    "string": (BYTES, str.encode, shapes.text),
    "bytes": (BYTES, bytes, shapes.blob),
}
WRAPPERS = {"bool": "Bool", "int32": "Int32", "uint64": "UInt64", "double": "Double", "string": "String"}


class ProtoType(shapes.Type):
    name: str
    sample: Callable[[], tuple[bytes, object]]
    wire = BYTES
    option = ""
    is_message = True

    def declaration(self) -> str:
        return ""


class Scalar(ProtoType):
    is_message = False

    def __init__(self, kind: str | None = None) -> None:
        self.name = kind or rng.choice(list(SCALARS))
        self.wire = SCALARS[self.name][0]

    def sample(self) -> tuple[bytes, object]:
        _, encode, make = SCALARS[self.name]
        value = make()
        return encode(value), shapes.decimal_of(value, 0) if self.name in ("uint64", "fixed64") else value

    def evolve(self) -> None:
        if chance(0.5):
            self.name = {"int32": "int64", "sint32": "sint64"}.get(self.name, self.name)


class Wrapper(ProtoType):
    def __init__(self) -> None:
        self.inner = Scalar(rng.choice(list(WRAPPERS)))
        self.name = f"google.protobuf.{WRAPPERS[self.inner.name]}Value"

    def sample(self) -> tuple[bytes, object]:
        data, read = self.inner.sample()
        return b"" if is_default(self.inner, data) else tagged(1, self.inner.wire, data), read


class Timestamp(ProtoType):
    name = "google.protobuf.Timestamp"

    def sample(self) -> tuple[bytes, datetime.datetime]:
        nanos = shapes.micros() * 1000 + rng.choice([0, 999])
        return integers(*divmod(nanos, 10**9)), shapes.instant_of_nanos(nanos)


class Date(ProtoType):
    name = "google.type.Date"

    def sample(self) -> tuple[bytes, datetime.date]:
        date = shapes.date_of(shapes.days())
        return integers(date.year, date.month, date.day), date


class TimeOfDay(ProtoType):
    name = "google.type.TimeOfDay"

    def sample(self) -> tuple[bytes, int]:
        micros = between(0, shapes.DAY_MICROS - 1)
        time = shapes.local_of(micros)
        return integers(time.hour, time.minute, time.second, time.microsecond * 1000), micros


class Decimal(ProtoType):
    name = "confluent.type.Decimal"

    def __init__(self) -> None:
        self.precision, self.scale = shapes.precision_and_scale()
        parameters = f'{{ key: "precision", value: "{self.precision}" }}, {{ key: "scale", value: "{self.scale}" }}'
        self.option = f" [(confluent.field_meta) = {{ params: [{parameters}] }}]"

    def sample(self) -> tuple[bytes, decimal.Decimal]:
        count = shapes.unscaled(self.precision)
        data = tagged(1, BYTES, count.to_bytes(count.bit_length() // 8 + 1, signed=True)) + integers(0, self.precision, self.scale)
        return data, shapes.decimal_of(count, self.scale)


class Enum(ProtoType):
    wire = VARINT
    is_message = False

    def __init__(self) -> None:
        self.name = name("Enum")
        self.constants = {0: name("S"), -1: name("S"), 300: name("S")}

    def declaration(self) -> str:
        return f"enum {self.name} {{ {' '.join(f'{symbol} = {number};' for number, symbol in self.constants.items())} }}\n"

    def sample(self) -> tuple[bytes, str]:
        number = rng.choice(list(self.constants))
        return varint(number), self.constants[number]

    def evolve(self) -> None:
        self.constants[len(self.constants)] = name("S")


class Field:
    def __init__(self, depth: int, label: Label) -> None:
        self.name, self.label = name("f"), label
        self.number = int(self.name[1:])
        self.type = any_type(depth + 1)
        self.key = Scalar(rng.choice(["string", "int32", "sint64", "bool"]))
        while label == "map" and self.type.option:
            self.type = any_type(depth + 1)

    def declaration(self) -> str:
        type = f"map<{self.key.name}, {self.type.name}>" if self.label == "map" else f"{self.label} {self.type.name}"
        return f"{type.removeprefix('oneof')} {self.name} = {self.number}{self.type.option};\n"

    def sample(self) -> tuple[bytes, object]:
        type = self.type
        if self.label == "map":
            entries = {key: (data, type.sample()) for data, key in list_of(self.key.sample)}
            written = [tagged(1, self.key.wire, key) + tagged(2, type.wire, value) for key, (value, _) in entries.values()]
            return b"".join(tagged(self.number, BYTES, entry) for entry in written), [
                (key, read) for key, (_, (_, read)) in entries.items()
            ]
        if self.label == "repeated":
            items = list_of(type.sample)
            if items and type.wire != BYTES and chance(0.7):
                return tagged(self.number, BYTES, b"".join(data for data, _ in items)), [read for _, read in items]
            return b"".join(tagged(self.number, type.wire, data) for data, _ in items), [read for _, read in items]
        if self.label != "oneof" and (self.label == "optional" or type.is_message) and chance(0.3):
            return b"", None
        data, read = type.sample()
        return b"" if not self.label and is_default(type, data) else tagged(self.number, type.wire, data), read


class Message(ProtoType):
    def __init__(self, depth: int) -> None:
        self.name, self.depth = name("Message"), depth
        self.fields = [self.field() for _ in range(rng.randint(1, 10 if depth == 0 else 3))]
        self.choices = [Field(depth, "oneof") for _ in range(rng.choice([0, 0, 2]))]

    def field(self) -> Field:
        return Field(self.depth, rng.choice(["", "", "", "optional", "repeated", "map"]))

    def declaration(self) -> str:
        nested = "".join(field.type.declaration() for field in self.fields + self.choices)
        fields = "".join(field.declaration() for field in self.fields)
        choice = f"oneof choice {{\n{''.join(field.declaration() for field in self.choices)}}}\n" if self.choices else ""
        return f"message {self.name} {{\n{fields}{choice}{nested}}}\n"

    def sample(self) -> tuple[bytes, dict[str, object]]:
        chosen = [rng.choice(self.choices)] if self.choices and chance(0.8) else []
        values = [(field.name, *field.sample()) for field in self.fields + chosen]
        rng.shuffle(values)
        return b"".join(data for _, data, _ in values), {field: read for field, _, read in values}

    def evolve(self) -> None:
        for field in self.fields + self.choices:
            field.type.evolve()
        # The registry refuses the removal of a message.
        removable = [field for field in self.fields[1:] if not field.type.declaration() and field.label != "map"]
        if removable and chance(0.3):
            self.fields.remove(rng.choice(removable))
        if chance(0.6):
            self.fields.append(self.field())


def is_default(type: ProtoType, data: bytes) -> bool:
    return not type.is_message and (data == b"" if type.wire == BYTES else not any(data))


def any_type(depth: int) -> ProtoType:
    if depth < 4 and chance(0.3):
        return Message(depth)
    return rng.choice([Scalar] * 8 + [Enum, Wrapper, Timestamp, Date, TimeOfDay, Decimal])()


class Topic:
    def __init__(self) -> None:
        self.root = Message(0)

    def schema(self) -> str:
        return 'syntax = "proto3";\n' + "".join(f'import "{file}.proto";\n' for file in IMPORTS) + self.root.declaration()

    def sample(self) -> RecordSample:
        data, read = self.root.sample()
        # The index of the first message of the schema.
        return b"\0" + data, read
