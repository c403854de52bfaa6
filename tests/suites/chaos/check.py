#!/usr/bin/env python3
"""Checks the history of a run against the invariants that clients can observe: check.py OUT/history.jsonl"""

import sys
from collections import Counter, defaultdict
from pathlib import Path
from typing import NamedTuple

from history import History, by_partition, pairs
from verdict import Verdict

MIN_ACKNOWLEDGED = 100


class Entry(NamedTuple):
    """A record of a bank transaction."""

    index: int
    amount: int
    partition: int
    offset: int


def check_values_read(history: History, verdict: Verdict) -> None:
    first_seen: dict[tuple[str, int, int], tuple[str, str]] = {}
    for read in history["read"]:
        for offset, head in pairs(read.records):
            place = f"{read.topic}-{read.partition}@{offset}"
            if head.startswith("DAMAGED"):
                verdict.violate("phantom", f"{place} for {read.reader}: {head}")
            earlier_head, earlier_reader = first_seen.setdefault((read.topic, read.partition, offset), (head, read.reader))
            if earlier_head != head:
                verdict.violate("divergence", f"{place}: {earlier_head} for {earlier_reader}, {head} for {read.reader}")
    for (topic, partition, offset), (head, reader) in first_seen.items():
        if "ru" in history.final_isolations and not reader.startswith("final") and offset not in history.log(topic, partition):
            verdict.violate("vanished", f"{topic}-{partition}@{offset} {head}, read by {reader}")
    for event in history["trunc"]:
        verdict.violate("truncated", f"{event.reader} in {event.topic}-{event.partition}: {event.error}")
    verdict.facts["records given to readers"] = sum(len(read.records) // 2 for read in history["read"])


def check_sessions(history: History, verdict: Verdict) -> None:
    """Between two "open" events, a reader must see a piece of the final log without gaps."""
    sessions: dict[tuple, list[int]] = defaultdict(list)
    opened: Counter[str] = Counter()
    for event in history.events:
        if event.kind == "open":
            opened[event.reader] += 1
        elif event.kind == "read":
            sessions[event.reader, opened[event.reader], event.topic, event.partition, event.isolation] += event.records[::2]
    ranks = {key: {offset: rank for rank, offset in enumerate(sorted(log))} for key, log in history.logs.items()}
    for (reader, _, topic, partition, isolation), offsets in sessions.items():
        if (topic, partition, isolation) not in ranks:
            continue
        previous = None
        for offset in offsets:
            rank = ranks[topic, partition, isolation].get(offset)
            if rank is None:
                if isolation == "rc" and offset in history.log(topic, partition):
                    verdict.violate("aborted-read", f"{topic}-{partition}@{offset} was given to {reader}, and is not committed at the end")
                continue
            if previous is not None and rank != previous + 1:
                how = "again or backwards" if rank <= previous else f"after {rank - previous - 1} missing records"
                verdict.violate("skip", f"{reader} in {topic}-{partition}: offset {offset} comes {how}")
            previous = rank


def check_acknowledged(history: History, verdict: Verdict) -> None:
    acknowledged = [("app", ack, f"A|{ack.writer}|{ack.partition}|{ack.sequence}") for ack in history["ack"]]
    acknowledged += [("tin", ack, f"I|{ack.partition}|{ack.sequence}") for ack in history["iack"]]
    if "ru" in history.final_isolations:
        for topic, ack, head in acknowledged:
            found = history.log(topic, ack.partition).get(ack.offset)
            if found != head:
                verdict.violate("lost", f"{topic}-{ack.partition}@{ack.offset} acknowledged {head}, the final read has {found}")
    elif history["ack"]:
        verdict.violate("incomplete", "no final read")
    verdict.facts["acknowledged"] = len(acknowledged)
    verdict.facts["refused or unknown"] = len(history["nak"]) + len(history["inak"])
    if latencies := sorted(ack.latency for ack in history["ack"]):
        median, tail = latencies[len(latencies) // 2], latencies[len(latencies) * 99 // 100]
        verdict.facts["latency of acknowledgements: p50/p99/max (ms)"] = f"{median}/{tail}/{latencies[-1]}"


def check_producer_order(history: History, verdict: Verdict) -> None:
    """The heads are "A|writer|partition|sequence" and "I|partition|sequence"."""
    next_sequences = {event.writer: event.next_sequences for event in history["sent"]}
    for topic in ("app", "tin"):
        places: dict[str, str] = {}
        highest: dict[tuple, int] = {}
        for partition, offset, head in history.records(topic):
            place = f"{topic}-{partition}@{offset}"
            if head in places:
                verdict.violate("duplicate", f"{head} at {places[head]} and {place}")
            places[head] = place
            numbers = [int(field) for field in head.split("|")[1:]]
            writer, meant_partition, sequence = numbers if topic == "app" else [None, *numbers]
            if meant_partition != partition or (writer in next_sequences and sequence >= next_sequences[writer][partition]):
                verdict.violate("phantom", f"{place}: {head} was never sent there")
            before = highest.get((writer, partition), -1)
            if sequence < before:
                verdict.violate("order", f"{place}: {head} after number {before}")
            highest[writer, partition] = max(sequence, before)


def visible_bank_transactions(history: History, verdict: Verdict) -> dict[tuple[int, int], list[Entry]]:
    """The heads are "B|worker|number|index|size|amount"."""
    visible = defaultdict(list)
    latest: dict[tuple[int, int], tuple[int, int]] = {}
    for partition, offset, head in history.records("bank", "rc"):
        worker, number, index, _size, amount = map(int, head.split("|")[1:])
        visible[worker, number].append(Entry(index, amount, partition, offset))
        if latest.get((worker, partition), (-1, -1)) >= (number, index):
            verdict.violate("order", f"bank-{partition}@{offset}: {head} after {latest[worker, partition]}")
        latest[worker, partition] = (number, index)
    return visible


def check_bank(history: History, verdict: Verdict) -> None:
    sizes = {(event.worker, event.number): event.size for event in history["bbegin"]}
    if not sizes or "rc" not in history.final_isolations:
        return
    results = defaultdict(lambda: "u", {(event.worker, event.number): event.result for event in history["btxn"]})
    positions = {(event.worker, event.number): set(pairs(event.positions)) for event in history["btxn"]}
    visible = visible_bank_transactions(history, verdict)
    total = 0
    for key, size in sizes.items():
        entries = visible.pop(key, [])
        distinct = len({entry.index for entry in entries})
        if distinct != len(entries):
            verdict.violate("duplicate", f"bank transaction {key} has a record twice: {entries}")
        if entries and results[key] == "a":
            verdict.violate("aborted-read", f"bank transaction {key} was aborted, and {len(entries)} of {size} records are visible")
        elif distinct not in (0, size):
            verdict.violate("torn", f"bank transaction {key} ({results[key]}): {len(entries)} of {size} records are visible")
        elif results[key] == "c" and (not entries or positions[key] - {(entry.partition, entry.offset) for entry in entries}):
            verdict.violate("lost", f"bank transaction {key} was committed at {sorted(positions[key])}, and is visible as {entries}")
        total += sum(entry.amount for entry in entries)
    for key in visible:
        verdict.violate("phantom", f"bank transaction {key} is visible, and no one began it")
    if total:
        verdict.violate("balance", f"the sum is {total}")
    for read in history["read"]:
        if (read.topic, read.isolation) == ("bank", "rc") and not read.reader.startswith("final"):
            for offset, head in pairs(read.records):
                if head.startswith("B|") and results[tuple(map(int, head.split("|")[1:3]))] == "a":
                    verdict.violate("aborted-read", f"bank-{read.partition}@{offset} {head} was given to {read.reader}")
    counts = Counter(results[key] for key in sizes)
    verdict.facts["bank transactions: committed/aborted/unknown"] = f"{counts['c']}/{counts['a']}/{counts['u']}"


def check_copies(history: History, verdict: Verdict) -> None:
    """The heads are "O|partition|offset|head" of the input."""
    if "eos" not in history.final_commits or "rc" not in history.final_isolations:
        return
    committed = history.final_commits["eos"]
    copies: Counter[tuple[int, int]] = Counter()
    for partition, offset, head in history.records("tout", "rc"):
        _, input_partition, input_offset, input_head = head.split("|", 3)
        copies[int(input_partition), int(input_offset)] += 1
        original = history.log("tin", int(input_partition)).get(int(input_offset))
        if original != input_head:
            verdict.violate("phantom", f"tout-{partition}@{offset} is {head}, but the input is {original}")
    for (partition, offset), count in copies.items():
        if count > 1:
            verdict.violate("eos-duplicate", f"tin-{partition}@{offset} was copied {count} times")
        if offset >= committed.get(partition, 0):
            verdict.violate("eos-ahead", f"tin-{partition}@{offset} was copied; the committed offset is {committed.get(partition)}")
    left = 0
    for partition, offset, _ in history.records("tin"):
        if offset >= committed.get(partition, 0):
            left += 1
        elif (partition, offset) not in copies:
            verdict.violate("eos-lost", f"tin-{partition}@{offset} was not copied; the committed offset is {committed[partition]}")
    if left:
        verdict.violate("incomplete", f"the copying workers left {left} inputs")
    verdict.facts["copies"] = copies.total()
    verdict.facts["copying transactions, by result"] = dict(Counter(event.result.split()[0] for event in history["etxn"]))


def check_offset_fetches(history: History, verdict: Verdict) -> None:
    """Without RequireStable, a new coordinator may answer from an older high watermark, also in Apache Kafka. That is only counted."""
    known: dict[str, Counter[int]] = defaultdict(Counter)
    commits = [(commit.time, 1, commit) for commit in history["gcommit"] if commit.result == "ok"]
    fetches = [(fetch.began, 0, fetch) for fetch in history["gfetch"] + history["gplain"]]
    stale = 0
    for _, is_commit, event in sorted(commits + fetches, key=lambda entry: entry[:2]):
        offsets = Counter(by_partition(event.offsets))
        for partition in [] if is_commit else known[event.group] - offsets:
            if event.kind == "gplain":
                stale += 1
            else:
                before = known[event.group][partition]
                verdict.violate(
                    "commit-back", f"{event.group}, partition {partition}: {offsets[partition]} at {event.time}, after {before}"
                )
        known[event.group] |= offsets
    verdict.facts["stale committed offsets without RequireStable"] = stale


def check_owners(history: History, verdict: Verdict) -> None:
    owners = defaultdict(set)
    for read in history["gread"]:
        owners[read.group, read.generation, read.partition].add(read.member)
    for (group, generation, partition), members in owners.items():
        if len(members) > 1 and generation >= 0:
            verdict.violate("two-owners", f"{group}, generation {generation}, partition {partition}: {sorted(members)}")
    verdict.facts["assignments"] = len(history["gown"])


def check_final_commits(history: History, verdict: Verdict) -> None:
    acknowledged: dict[str, Counter[int]] = defaultdict(Counter)
    for commit in history["gcommit"]:
        if commit.result == "ok":
            acknowledged[commit.group] |= Counter(by_partition(commit.offsets))
    for group, committed in history.final_commits.items():
        if group == "eos":
            continue
        for partition, offset in acknowledged[group].items():
            if committed.get(partition, 0) < offset:
                verdict.violate("commit-lost", f"{group}, partition {partition}: {committed.get(partition)} at the end, after {offset}")
        for partition, offset in committed.items():
            delivered = 0
            for start, end in sorted(
                (read.start, read.end) for read in history["gread"] if (read.group, read.partition) == (group, partition)
            ):
                if start <= delivered:
                    delivered = max(delivered, end)
            if delivered < offset:
                verdict.violate(
                    "group-skip", f"{group}, partition {partition}: no member got offset {delivered}, and {offset} is committed"
                )
            if left := sum(record >= offset for record in history.log("app", partition)):
                verdict.violate("incomplete", f"{group} left {left} records of partition {partition}")
    verdict.facts["commits of groups, by result"] = dict(Counter(commit.result for commit in history["gcommit"]))


def check_end_offsets(history: History, verdict: Verdict) -> None:
    """A leader that is cut off returns the end that it knows, so stale ends during the run are only counted."""
    highest: Counter[tuple[str, str]] = Counter()
    stale = 0
    for event in sorted(history["ends"], key=lambda event: event.time):
        for partition, offset in event.offsets.items():
            stale += offset < highest[event.isolation, partition]
            highest[event.isolation, partition] = max(offset, highest[event.isolation, partition])
    for event in history["final"]:
        for partition, offset in event.offsets.items():
            if offset < highest[event.isolation, partition]:
                verdict.violate(
                    "end-back", f"{partition} {event.isolation}: {offset} at the end, after {highest[event.isolation, partition]}"
                )
    verdict.facts["stale end offsets"] = stale


def check_clients(history: History, verdict: Verdict) -> None:
    for event in history["died"]:
        verdict.violate("client-died", f"{event.client}: {event.message}")
    if 0 < len(history["ack"]) < MIN_ACKNOWLEDGED or not (history["ack"] or history["bbegin"] or history["meta"]):
        verdict.violate("vacuous", f"only {len(history['ack'])} records were acknowledged")
    verdict.facts["client warnings"] = dict(Counter(event.message.split(" ")[0] for event in history["warn"]).most_common(8))


def check_history(history: History, verdict: Verdict) -> None:
    check_acknowledged(history, verdict)
    check_values_read(history, verdict)
    check_sessions(history, verdict)
    check_producer_order(history, verdict)
    check_bank(history, verdict)
    check_copies(history, verdict)
    check_offset_fetches(history, verdict)
    check_owners(history, verdict)
    check_final_commits(history, verdict)
    check_end_offsets(history, verdict)
    check_clients(history, verdict)


def main() -> int:
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    verdict = Verdict()
    check_history(History(Path(sys.argv[1])), verdict)
    print(verdict)
    return 1 if verdict.counts else 0


if __name__ == "__main__":
    sys.exit(main())
