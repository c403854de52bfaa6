"""Reads Iceberg tables for a test: reader.py spark|pyiceberg PORT

It connects to PORT on loopback, answers each line of JSON with one, and ends when the connection does.
"""

from __future__ import annotations

import json
import socket
import sys
import traceback
from typing import TYPE_CHECKING

from plain import plain

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import TypedDict

    from pyiceberg.table import Table

    Row = dict[str, object]

    class ScanRequest(TypedDict):
        location: str
        statistics: bool


def spark_reader() -> Callable[[str], list[Row]]:
    from pyspark.sql import SparkSession

    spark = SparkSession.builder.getOrCreate()

    def query(request: str) -> list[Row]:
        # In SQL, a key with a hyphen would need quotes, and spark.testing is refused.
        if request.startswith("SET "):
            spark._jsparkSession.sessionState().conf().setConfString(*request.removeprefix("SET ").split("=", 1))
            return []
        result = spark.sql(request)
        return result.toArrow().to_pylist() if result.columns else []

    return query


def pyiceberg_reader() -> Callable[[ScanRequest], list[Row]]:
    from pyiceberg.table import StaticTable

    def scan(request: ScanRequest) -> list[Row]:
        table = StaticTable.from_metadata(request["location"])
        return list(statistics(table)) if request["statistics"] else table.scan().to_arrow().to_pylist()

    return scan


def statistics(table: Table) -> Iterator[Row]:
    """Compares what the manifests say about each top-level column of each file with the values in that file."""
    from pyarrow import parquet
    from pyiceberg.conversions import from_bytes
    from pyiceberg.io.pyarrow import pyarrow_to_schema

    for file in (task.file for task in table.scan().plan_files()):
        content = parquet.ParquetFile(file.file_path.removeprefix("file://")).read()
        # A bound has the type that its column had when the file was written.
        for field, column in zip(pyarrow_to_schema(content.schema).fields, content.columns, strict=False):
            if not field.field_type.is_primitive:
                continue
            integer_type = {"date": "int32", "timestamp": "int64", "timestamptz": "int64"}.get(str(field.field_type))
            values = (column.cast(integer_type) if integer_type else column).drop_null().to_pylist()
            ordered = [value for value in values if value == value]
            lower, upper, nulls, nans = (
                (by_field_id or {}).get(field.field_id)
                for by_field_id in (file.lower_bounds, file.upper_bounds, file.null_value_counts, file.nan_value_counts)
            )
            holds = (
                nulls in (None, column.null_count)
                and nans in (None, len(values) - len(ordered))
                and (lower is None or all(from_bytes(field.field_type, lower) <= value for value in ordered))
                and (upper is None or all(value <= from_bytes(field.field_type, upper) for value in ordered))
            )
            yield {"file": file.file_path, "column": field.name, "holds": holds, "lower_bound": lower, "upper_bound": upper}


def main(kind: str, port: str) -> None:
    read = {"spark": spark_reader, "pyiceberg": pyiceberg_reader}[kind]()
    with socket.create_connection(("127.0.0.1", int(port))) as connection:
        for line in connection.makefile(encoding="utf-8"):
            try:
                answer = {"rows": plain(read(json.loads(line)))}
            except Exception:
                lines = traceback.format_exc().splitlines()
                answer = {"error": "\n".join(line for line in lines if not line.startswith("\tat "))[:6000]}
            connection.sendall(json.dumps(answer).encode() + b"\n")


main(*sys.argv[1:])
