"""Random types and values that Avro, Protobuf and JSON Schema have in common.

A type's sample() returns a value to write and the value that a reader of the table must return. evolve() changes the type
in a way that a registry calls backward compatible.
"""

from __future__ import annotations

import datetime
import decimal
import itertools
import random
import struct
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from typing import TypeVar

    Value = TypeVar("Value")
    # The value to write, and the value that a reader of the table must return.
    Sample = tuple[object, object]
    # The serialized value of a record, and the row that the table must have for it.
    RecordSample = tuple[bytes, dict[str, object]]

rng = random.Random()
numbers = itertools.count(1)
EPOCH = datetime.datetime(1970, 1, 1)
DAY_MICROS = 86_400_000_000
TEXTS = ["", " ", "a/b=c%20d+e", "null", "Žluťoučký kůň", "\U0001f600" * 20, "\U0010ffff" * 20, "\ud7ff" * 20, "x" * 300, 'q"\\\n\0']
REALS = [0.0, -0.0, 1.5, float("inf"), float("-inf"), float("nan")]


def name(stem: str) -> str:
    return f"{stem}{next(numbers)}"


def chance(share: float) -> bool:
    return rng.random() < share


def between(low: int, high: int) -> int:
    """Returns an integer, often one at an end of the range or near zero."""
    near_zero = max(low, min(high, rng.randint(-130, 130)))
    return rng.choice([low, high, near_zero, near_zero, rng.randint(low, high), rng.randint(low, high)])


def signed(bits: int) -> int:
    return between(-(2 ** (bits - 1)), 2 ** (bits - 1) - 1)


def text() -> str:
    return rng.choice(TEXTS) if chance(0.4) else "".join(rng.choices("abcXYZ09 é€", k=rng.randint(1, 24)))


def blob() -> bytes:
    return rng.choice([b"", b"\xff" * 20, rng.randbytes(rng.randint(1, 40))])


def double() -> float:
    return rng.choice(REALS) if chance(0.2) else rng.uniform(-1, 1) * 10 ** rng.randint(-30, 30)


def float32() -> float:
    return struct.unpack("f", struct.pack("f", double()))[0]


def days() -> int:
    """Returns a day of the years 1 to 9999, which Python can hold."""
    return between(-719_160, 2_932_890)


def micros() -> int:
    return days() * DAY_MICROS + between(0, DAY_MICROS - 1)


def date_of(count: int) -> datetime.date:
    return EPOCH.date() + datetime.timedelta(days=count)


def local_of(count: int) -> datetime.datetime:
    return EPOCH + datetime.timedelta(microseconds=count)


def instant_of(count: int) -> datetime.datetime:
    return local_of(count).replace(tzinfo=datetime.UTC)


class Rounded(datetime.datetime):
    """A time whose column has lost nanoseconds. Their count since 1970, `exact`, must be in the rescue column."""

    exact: int


def instant_of_nanos(count: int) -> datetime.datetime:
    instant = instant_of(count // 1000)
    if count % 1000:
        instant = Rounded.combine(instant.date(), instant.timetz())
        instant.exact = count
    return instant


def rescued(value: object) -> list[str]:
    """Returns the exact values of all rounded times in a row, as text."""
    match value:
        case Rounded():
            return [str(value.exact)]
        case dict():
            return rescued(list(value.values()))
        case list() | tuple():
            return [exact for item in value for exact in rescued(item)]
        case _:
            return []


def precision_and_scale() -> tuple[int, int]:
    """Returns a precision and a scale. Parquet has a physical type for up to 9, up to 18, and more digits."""
    precision = rng.choice([1, 9, 10, 18, 19, 38, rng.randint(1, 38)])
    return precision, rng.randint(0, precision)


def unscaled(precision: int) -> int:
    return between(1 - 10**precision, 10**precision - 1)


def decimal_of(count: int, scale: int) -> decimal.Decimal:
    return decimal.Decimal(f"{count}e-{scale}")


def unchanged(value: Value) -> tuple[Value, Value]:
    return value, value


def list_of(make: Callable[[], Value]) -> list[Value]:
    """Returns the elements of a list or map."""
    return [make() for _ in range(rng.choice([0, 0, 1, 2, 3, 9]))]


class Type:
    parts: Sequence[Type] = ()
    sample: Callable[[], Sample]

    def evolve(self) -> None:
        for part in self.parts:
            part.evolve()
