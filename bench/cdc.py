#!/usr/bin/env python3
"""Measures change data capture from PostgreSQL, with `moldau connect` and optionally with Debezium, on Linux.

    cdc.py MOLDAU [JAVA_WORKER]

`JAVA_WORKER FILE` must replace itself with a Java worker that has Debezium. PGHOST, PGPORT and PGUSER name a PostgreSQL with
wal_level=logical, in which the database cdc_bench is created and dropped. ROWS sets the number of rows. Needs psql and kcat.
"""

import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable

ROWS, SINGLES = int(os.environ.get("ROWS", 1_000_000)), 500
INSERT = "INSERT INTO orders SELECT i, i % 1000, 'order ' || i, i / 100.0, i % 2 = 0, clock_timestamp() FROM generate_series({}, {}) i;\n"


def sql(text: str, database: str = "cdc_bench") -> None:
    subprocess.run(["psql", "-qX", "-v", "ON_ERROR_STOP=1", "-d", database], input=text, text=True, check=True, stdout=subprocess.DEVNULL)


def free_port() -> int:
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


def until(condition: Callable[[], object], pause: float) -> None:
    deadline = time.monotonic() + 900
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except OSError:
            pass
        time.sleep(pause)
    raise TimeoutError()


def call(port: int, path: str, body: dict[str, object] | None = None) -> int:
    request = urllib.request.Request(
        f"http://127.0.0.1:{port}{path}", body and json.dumps(body).encode(), {"Content-Type": "application/json"}
    )
    return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).status


def measure(name: str, command: list[str], kafka: str, folder: pathlib.Path) -> None:
    port = free_port()
    has_signals = True
    properties = {"bootstrap.servers": kafka, "group.id": name, "listeners": f"http://127.0.0.1:{port}", "offset.flush.interval.ms": 1000}
    for part in "key", "value":
        properties |= {f"{part}.converter": "org.apache.kafka.connect.json.JsonConverter", f"{part}.converter.schemas.enable": "false"}
    for kind in "config", "offset", "status":
        properties |= {f"{kind}.storage.topic": f"{name}-{kind}", f"{kind}.storage.replication.factor": 1}
    (folder / name).write_text("".join(f"{k}={v}\n" for k, v in properties.items()))
    database = {"hostname": os.environ["PGHOST"], "port": os.environ["PGPORT"], "user": os.environ["PGUSER"], "dbname": "cdc_bench"}
    config = {f"database.{k}": v for k, v in database.items()} | {"database.password": os.environ.get("PGPASSWORD", "-")}
    config |= {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput", "slot.name": "cdc_bench"}
    config |= {"topic.prefix": name}

    def cpu_seconds() -> float:
        return sum(map(int, pathlib.Path(f"/proc/{worker.pid}/stat").read_text().rsplit(")")[-1].split()[11:13])) / os.sysconf("SC_CLK_TCK")

    def records(table: str = "orders") -> int:
        end = subprocess.run(["kcat", "-b", kafka, "-Q", "-t", f"{name}.public.{table}:0:-1"], capture_output=True, text=True)
        return int(end.stdout.split()[-1]) if end.returncode == 0 and end.stdout else 0

    def create() -> None:
        nonlocal has_signals
        try:
            call(port, "/connectors", {"name": name, "config": config | {"signal.data.collection": "public.signals"}})
        except urllib.error.HTTPError:
            # Moldau 0.3.0 refuses the key.
            has_signals = False
            call(port, "/connectors", {"name": name, "config": config})

    def rows_per_cpu_second(action: Callable[[], object], total: int) -> float:
        before = cpu_seconds()
        action()
        until(lambda: records() == total, 0.5)
        return ROWS / (cpu_seconds() - before)

    def latency_ms(table: str, transaction: Callable[[int], str]) -> str:
        """Commits single transactions, and times their records in the topic of a table, which must have one already."""
        reader = subprocess.Popen(
            ["kcat", "-b", kafka, "-Cuq", "-t", f"{name}.public.{table}", "-o", "-1", "-c", str(SINGLES + 1)], stdout=subprocess.PIPE
        )
        reader.stdout.readline()
        (folder / "singles.sql").write_text("".join(f"{transaction(n)}SELECT pg_sleep(0.02);\n" for n in range(1, SINGLES + 1)))
        writer = subprocess.Popen(["psql", "-qX", "-d", "cdc_bench", "-f", folder / "singles.sql"], stdout=subprocess.DEVNULL)
        # source.ts_us is the time of the commit.
        times = sorted(time.time() * 1000 - json.loads(line)["source"]["ts_us"] / 1000 for line in reader.stdout)
        writer.wait()
        return f"{times[len(times) // 2]:.0f}, {times[len(times) * 99 // 100]:.0f}"

    def latency_in_snapshot_ms() -> str:
        """Each transaction changes the table that is being read, and then a quiet one, in whose topic it is timed."""
        sql("INSERT INTO probes VALUES (0)")
        until(lambda: records("probes"), 0.2)
        # Conditions that differ keep the requests apart, so that a small table is read for long enough.
        passes = 1 + 5_000_000 // ROWS
        signals = [{"data-collections": ["public.orders"], "additional-condition": f"id > -{n}"} for n in range(passes)]
        first = records()
        sql("".join(f"INSERT INTO signals VALUES ('{n}', 'execute-snapshot', '{json.dumps(data)}');" for n, data in enumerate(signals)))
        until(lambda: records() > first, 0.1)
        began, before = time.monotonic(), records()
        change = "BEGIN; UPDATE orders SET paid = NOT paid WHERE id = {0}; INSERT INTO probes VALUES ({0}); COMMIT;\n"
        latency = latency_ms("probes", change.format)
        after = records()
        if after - first >= passes * 2 * ROWS:
            raise RuntimeError("the snapshot has ended before the measurement")
        return f"{latency} ({(after - before) / (time.monotonic() - began):,.0f})"

    sql("CREATE DATABASE cdc_bench", "postgres")
    sql(
        "CREATE TABLE orders (id bigint PRIMARY KEY, customer int, note text, total numeric(12, 2), paid bool, placed timestamptz);"
        + "CREATE TABLE probes (id int PRIMARY KEY); CREATE TABLE signals (id text PRIMARY KEY, type text, data text);"
        + INSERT.format(1, ROWS)
    )
    began = time.monotonic()
    worker = subprocess.Popen([*command, folder / name], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        until(lambda: call(port, "/health"), 0.02)
        ready, ready_cpu = time.monotonic() - began, cpu_seconds()
        snapshot = rows_per_cpu_second(create, ROWS)
        transactions = "".join(INSERT.format(ROWS + first + 1, ROWS + min(first + 1000, ROWS)) for first in range(0, ROWS, 1000))
        stream = rows_per_cpu_second(lambda: sql(transactions), 2 * ROWS)
        latency = latency_ms("orders", lambda n: INSERT.format(2 * ROWS + n, 2 * ROWS + n))
        peak = next(int(line.split()[1]) for line in open(f"/proc/{worker.pid}/status") if line.startswith("VmHWM")) / 1024
        in_snapshot = latency_in_snapshot_ms() if has_signals else "none"
        print(
            f"| {name} | {snapshot:,.0f} | {stream:,.0f} | {peak:,.0f} | {ready:.1f} ({ready_cpu:.1f}) | {latency} | {in_snapshot} |",
            flush=True,
        )
    finally:
        worker.terminate()
        worker.wait()
        sql("DROP DATABASE cdc_bench WITH (FORCE)", "postgres")


with tempfile.TemporaryDirectory() as temporary:
    folder, kafka = pathlib.Path(temporary), f"127.0.0.1:{free_port()}"
    broker = subprocess.Popen(
        [sys.argv[1], "dev", "--listen", kafka, "--data", folder / "kafka"], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL
    )
    try:
        until(lambda: subprocess.run(["kcat", "-b", kafka, "-L"], capture_output=True).returncode == 0, 0.2)
        print("| worker | snapshot (rows per CPU second) | stream (the same) | peak memory (MiB) | ready (s; CPU s) | ", end="")
        print("commit to consumer: p50, p99 (ms) | the same during an incremental snapshot (and its rows/s) |")
        print("|---|---|---|---|---|---|---|")
        measure("moldau", [sys.argv[1], "connect"], kafka, folder)
        if len(sys.argv) > 2:
            measure("debezium", [sys.argv[2]], kafka, folder)
    finally:
        broker.terminate()
        broker.wait()
