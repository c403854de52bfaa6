#!/usr/bin/env python3
"""Records what Debezium gives for cases.json, into records.jsonl.gz.

    record.py MOLDAU WORKER [VERSION|CASE...]

MOLDAU is the moldau binary. `WORKER FILE` must start a Java worker with the Debezium that the variable DEBEZIUM names.
PGHOST, PGPORT and PGUSER name an empty PostgreSQL with wal_level=logical, 30 slots and senders, and the decoder decoderbufs.
Needs psql and kcat. The records of versions and cases that are not named are kept.
"""

import gzip
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

# A case, a record or an answer of the worker.
Document = dict[str, Any]

here = pathlib.Path(__file__).parent
JSON = "org.apache.kafka.connect.json.JsonConverter"


def sql(database: str, text: str) -> str:
    command = ["psql", "-qAtX", "-v", "ON_ERROR_STOP=1", "-d", database]
    return subprocess.run(command, input=text, text=True, check=True, stdout=subprocess.PIPE).stdout.strip()


def script(name: str, case: Document) -> str:
    text = (here / name).read_text()
    return text.replace("{main}", case.get("main", "kinds")).replace("{outbox}", case.get("outbox", "outbox_events"))


def free_port() -> int:
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


def until(condition: Callable[[], object]) -> None:
    for _ in range(600):
        try:
            if condition():
                return
        except OSError:
            pass
        time.sleep(1)
    raise TimeoutError()


def read(port: int, topic: str) -> Iterator[Document]:
    lines = subprocess.run(
        ["kcat", "-b", f"127.0.0.1:{port}", "-CJeq", "-X", "fetch.wait.max.ms=10", "-t", topic], check=True, stdout=subprocess.PIPE
    )
    # The number of heartbeats depends on the clock.
    for line in lines.stdout.splitlines()[: 1 if "heartbeat" in topic else None]:
        m = json.loads(line)
        headers = m.get("headers", [])
        yield {
            "topic": topic,
            "key": m["key"],
            "value": m["payload"],
            "headers": list(zip(headers[::2], headers[1::2], strict=True)),
            "timestamp": m["ts"],
        }


def record(version: str, cases: list[Document], folder: pathlib.Path) -> Iterator[Document]:
    kafka, rest = free_port(), free_port()

    def call(path: str, body: Document | None = None) -> Document:
        data = body and json.dumps(body).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{rest}{path}", data, {"Content-Type": "application/json"})
        return json.load(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request))

    def start(case: Document) -> None:
        name = case["name"]
        sql("postgres", f"CREATE DATABASE {name}")
        sql(name, script("tables.sql", case) + case.get("setup", ""))
        database = {
            "hostname": os.environ["PGHOST"],
            "port": os.environ["PGPORT"],
            "user": os.environ["PGUSER"],
            "password": "-",
            "dbname": name,
        }
        config = {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "slot.name": name, **case["config"]}
        call("/connectors", {"name": name, "config": config | {f"database.{k}": v for k, v in database.items()}})

    def change(case: Document) -> None:
        name = case["name"]
        slots = "pg_stat_replication JOIN pg_replication_slots ON pid = active_pid"
        streaming = f"SELECT 1 FROM {slots} WHERE slot_name = '{name}' AND state = 'streaming'"
        until(lambda: sql(name, streaming))
        if "signal" in case:
            sql(name, case["signal"])
            return
        lines = [line for line in script("changes.sql", case).splitlines()[1:] if case.get("messages", True) or "emit_message" not in line]
        # Debezium reads defaults and constraints from the catalog of the moment, so it has to catch up before the catalog changes.
        sql(name, "".join(("SELECT pg_sleep(12);" if "ADD COLUMN" in line else "") + f"BEGIN; {line} COMMIT;\n" for line in lines))

    properties = {"bootstrap.servers": f"127.0.0.1:{kafka}", "group.id": "golden", "listeners": f"http://127.0.0.1:{rest}"}
    properties |= {"key.converter": JSON, "value.converter": JSON, "offset.flush.interval.ms": 1000, "offset.storage.partitions": 1}
    for kind in "config", "offset", "status":
        properties |= {f"{kind}.storage.topic": kind, f"{kind}.storage.replication.factor": 1}
    (folder / "worker.properties").write_text("".join(f"{k}={v}\n" for k, v in properties.items()))
    log = open(folder / "log", "w")
    processes = [
        subprocess.Popen(
            [sys.argv[1], "dev", "--listen", f"127.0.0.1:{kafka}", "--data", folder / "kafka", "--set", "log.retention.ms=-1"],
            stdout=log,
            stderr=log,
        ),
        subprocess.Popen([sys.argv[2], folder / "worker.properties"], env=os.environ | {"DEBEZIUM": version}, stdout=log, stderr=log),
    ]
    try:
        until(lambda: call("/health"))
        for case in cases:
            start(case)
        with ThreadPoolExecutor(len(cases)) as pool:
            list(pool.map(change, cases))
        time.sleep(25)
        for name in (case["name"] for case in cases):
            task = call(f"/connectors/{name}/status")["tasks"][0]
            records = [r for topic in sorted(call(f"/connectors/{name}/topics")[name]["topics"]) for r in read(kafka, topic)]
            print(name, task["state"], len(records), task.get("trace", ""), call(f"/connectors/{name}/offsets"), flush=True)
            yield from ({"case": name, **r} for r in records)
    finally:
        for process in reversed(processes):
            process.terminate()
            process.wait()


cases = json.loads((here / "cases.json").read_text())
named = [case for case in cases if not sys.argv[3:] or {case["version"], case["name"]} & set(sys.argv[3:])]
target = here / "records.jsonl.gz"
for version in sorted({case["version"] for case in named}):
    folder = pathlib.Path(tempfile.mkdtemp(prefix=f"debezium-{version}-"))
    print("The log is in", folder, flush=True)
    chosen = [case for case in named if case["version"] == version]
    others = {case["name"] for case in cases if case not in chosen}
    kept = [line for line in gzip.open(target, "rt") if json.loads(line)["case"] in others] if target.exists() else []
    lines = [json.dumps(r, ensure_ascii=False) + "\n" for r in record(version, chosen, folder)]
    target.write_bytes(gzip.compress("".join(kept + lines).encode(), mtime=0))
