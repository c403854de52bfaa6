"""The JSON form in which the rows that were written and the rows that were read are compared."""

from __future__ import annotations

import datetime
import decimal
import uuid
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from typing import TypeAlias

    Json: TypeAlias = "dict[str, Json] | list[Json] | str | int | float | bool | None"


def plain(value: object) -> Json:
    """Returns a value as JSON without loss. A map is a list of tuples, as in pyarrow, and is sorted."""
    match value:
        case dict():
            return {name: plain(field) for name, field in value.items()}
        case [tuple(), *_]:
            return sorted(([plain(key), plain(item)] for key, item in value), key=lambda entry: str(entry[0]))
        case list():
            return [plain(item) for item in value]
        case bytes():
            return value.hex()
        case float():
            # As text, which keeps NaN, the infinities and the sign of zero.
            return repr(value)
        case decimal.Decimal():
            return format(value, "f")
        case datetime.datetime() if value.tzinfo:
            return value.astimezone(datetime.UTC).isoformat()
        case datetime.date() | datetime.time():
            return value.isoformat()
        case uuid.UUID():
            return str(value)
        case _:
            return value
