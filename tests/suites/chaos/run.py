#!/usr/bin/env python3
"""Runs a workload on nodes of Moldau or Apache Kafka under faults, and checks what the clients saw. See README.md."""

import argparse
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

import faults
import logs
import programs
from brokers import check_brokers
from check import check_history
from clients import Clients
from cluster import Cluster, kill, start
from history import EVENT_TYPES, History
from network import Network, wait_until_none
from verdict import Verdict

WEAKNESSES = ("noidem", "dirty", "noeos", "lateeos", "commitback", "hang", "unclean")


class Outage(NamedTuple):
    fault: str
    began: int
    recovered: int


def now_ms() -> int:
    return int(time.monotonic() * 1000)


def list_of(choices: Iterable[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        names = [name.strip().lower() for name in text.split(",") if name.strip()]
        for name in names:
            if name not in choices:
                raise argparse.ArgumentTypeError(f"'{name}' is none of {', '.join(choices)}")
        return names

    return parse


def setting(text: str) -> tuple[str, str]:
    key, value = text.split("=", 1)
    return key, value


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--nodes", type=list_of(programs.KINDS), default="moldau,moldau,moldau", help=f"the kind of each: {', '.join(programs.KINDS)}")
    add("--controllers", type=list_of(programs.KINDS), default="", help="separate controllers; the nodes are then only brokers")
    add("--faults", type=list_of(faults.GROUPS | faults.FAULTS), default="kill,pause,partition", help="names of faults or groups")
    add("--workload", type=list_of(("append", "group", "txn", "meta")), default="append,group,txn,meta")
    add("--seconds", type=int, default=60, help="how long new faults begin")
    add("--rounds", type=int, help="the most faults to make")
    add("--seed", type=int, default=1)
    add("--limit", type=int, default=45, help="the seconds in which the cluster must recover from a fault")
    add("--set", type=setting, action="append", default=[], metavar="KEY=VALUE", help="a config of every node")
    add("--client", type=setting, action="append", default=[], metavar="KEY=VALUE", help="an option of workload/Options.java")
    add("--weak", type=list_of(WEAKNESSES), default="", help=f"makes the clients break a guarantee: {', '.join(WEAKNESSES)}")
    add("--plant", type=list_of(("flip", "dead", "meta")), default="", help="damages the final state: flip, dead, meta")
    add("--out", type=Path, help="a new folder for the logs and the history")
    add("--keep", action="store_true", help="keeps the data of the nodes after a run that passes")
    add("--loopback", action="store_true", help="uses no namespaces, and so no network faults")
    add("--inside-namespaces", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.nodes:
        parser.error("--nodes names no node")
    if "group" in options.workload and "append" not in options.workload:
        parser.error("the workload group reads what append writes: add append")
    options.faults = [fault for name in options.faults for fault in faults.GROUPS.get(name, [name])]
    options.out = (options.out or Path(tempfile.mkdtemp(prefix="chaos-"))).absolute()
    return options


class Run:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.began = time.monotonic()
        self.history_file = options.out / "history.jsonl"
        self.cluster = Cluster(options.out / "nodes", Network(options.inside_namespaces), options.nodes, options.controllers)
        self.clients: Clients | None = None
        self.verdict = Verdict()
        self.outages: list[Outage] = []

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:7.1f} {text}", flush=True)

    def execute(self) -> None:
        self.say(f"seed {self.options.seed}, nodes {','.join(self.options.nodes)}, logs in {self.options.out}")
        try:
            usable = self.usable_faults()
            self.start_cluster(has_small_disks="diskfull" in usable)
            self.start_clients()
            self.make_faults(usable)
            self.finish_workload()
            self.plant_damage()
            self.clients.close()
            self.check()
        finally:
            if self.clients:
                self.clients.close()
            self.cluster.close()

    def usable_faults(self) -> list[str]:
        obstacles = {name: faults.obstacle(name, self.cluster) for name in self.options.faults}
        for name, obstacle in obstacles.items():
            if obstacle:
                self.say(f"skipped the fault {name}: {obstacle}")
        return [name for name in self.options.faults if not obstacles[name]]

    def start_cluster(self, has_small_disks: bool) -> None:
        overrides = dict(self.options.set)
        if "unclean" in self.options.weak:
            overrides["unclean.leader.election.enable"] = "true"
        self.cluster.format(overrides, disk_megabytes=max(192, self.options.seconds * 4) if has_small_disks else None)
        start(self.cluster.nodes)
        if problem := wait_until_none(self.cluster.partition_problem, 60):
            raise RuntimeError(f"the cluster does not start: {problem}")
        self.say("the cluster has started")

    def start_clients(self) -> None:
        options = {
            "bootstrap": self.cluster.bootstrap,
            "history": self.history_file,
            "workload": ",".join(self.options.workload),
            "weak": ",".join(self.options.weak),
            "seed": self.options.seed,
            "rf": self.cluster.replication_factor,
            "minisr": self.cluster.min_isr,
        }
        self.clients = Clients(self.options.out, options | dict(self.options.client))
        for command in ("create", "start"):
            if (answer := self.clients.ask(command, 120)) != "ok":
                raise RuntimeError(f"{command}: {answer}")
        time.sleep(6)
        wait_until_none(self.cluster.partition_problem, 20)

    def make_faults(self, names: list[str]) -> None:
        """Makes each fault once in random order, and then again."""
        if not names:
            time.sleep(self.options.seconds)
        generator = random.Random(self.options.seed)
        deadline = time.monotonic() + self.options.seconds
        pending: list[str] = []
        while names and time.monotonic() < deadline and len(self.outages) != self.options.rounds:
            pending = pending or generator.sample(names, len(names))
            # Each fault has its own generator, so that its targets do not depend on what earlier faults drew.
            own_generator = random.Random(f"{self.options.seed}/{len(self.outages)}")
            self.make_fault(faults.Fault(pending.pop(), self.cluster, self.clients, own_generator))
            time.sleep(2)

    def make_fault(self, fault: faults.Fault) -> None:
        began, title, limit = now_ms(), fault.name, self.options.limit
        try:
            title += f" ({fault.begin()})"
            time.sleep(fault.hold_seconds)
            fault.end()
        except RuntimeError as error:
            self.verdict.violate("unavailable", f"{title}: {error}")
            self.cluster.heal()
        for node in fault.ignored_sigterm:
            self.verdict.violate("stop", f"{title}: node {node.id}")
        healed, position = now_ms(), self.history_file.stat().st_size
        problem = wait_until_none(lambda: self.cluster.partition_problem() or self.cluster.quorum_problem(), limit)
        if "append" in self.options.workload:
            problem = problem or wait_until_none(lambda: self.silent_partitions(position, healed), limit)
        self.verdict.violate_if("unavailable", problem and f"{title}, {limit} s later: {problem}")
        self.outages.append(Outage(title, began, now_ms()))
        self.say(f"{title}: held {(healed - began) / 1000:.1f} s, {problem or f'recovered after {(now_ms() - healed) / 1000:.1f} s'}")

    def silent_partitions(self, position: int, since: int) -> str | None:
        with self.history_file.open("rb") as file:
            file.seek(position)
            acks = [EVENT_TYPES["ack"](*json.loads(line)) for line in file if line.startswith(b'["ack"') and line.endswith(b"\n")]
        partitions = range(int(dict(self.options.client).get("partitions", 6)))
        silent = set(partitions) - {ack.partition for ack in acks if ack.time >= since}
        return f"the partitions {sorted(silent)} of app acknowledge nothing" if silent else None

    def finish_workload(self) -> None:
        self.cluster.heal()
        self.verdict.violate_if("isr", wait_until_none(self.cluster.partition_problem, self.options.limit))
        for command, invariant in (("stop", "incomplete"), ("lso", "lso-stuck"), ("final", "incomplete")):
            if (answer := self.clients.ask(command, 300)) != "ok":
                self.verdict.violate(invariant, f"{command}: {answer}")
        self.say("the workload has ended")

    def plant_damage(self) -> None:
        victim = self.cluster.brokers[-1]
        if "dead" in self.options.plant:
            kill([victim])
            time.sleep(8)
        if "meta" in self.options.plant:
            self.clients.ask("plantmeta")
        if "flip" in self.options.plant:
            with logs.segments(victim.data / "app-0")[0].open("r+b") as segment:
                segment.seek(200)
                byte = segment.read(1)[0]
                segment.seek(200)
                segment.write(bytes([byte ^ 1]))

    def check(self) -> None:
        history = History(self.history_file)
        check_history(history, self.verdict)
        check_brokers(self.cluster, history, self.verdict)
        for node in self.cluster.stop():
            self.verdict.violate("stop", f"node {node}, at the end")
        self.verdict.facts["slowest start of a node (s)"] = round(max(max(node.start_seconds) for node in self.cluster.nodes), 1)
        self.verdict.facts["faults"] = len(self.outages)
        for number, outage in enumerate(self.outages if history["ack"] else [], 1):
            acknowledged = sorted(ack.time for ack in history["ack"] if outage.began <= ack.time <= outage.recovered)
            gap = max(later - earlier for earlier, later in pairwise([outage.began, *acknowledged, outage.recovered]))
            self.verdict.facts[f"  {number}. {outage.fault[:50]}"] = f"no acknowledgement for {gap / 1000:.1f} s"


def prepare(options: argparse.Namespace) -> None:
    """Does what needs the machine's own network, and finds missing programs before a node starts."""
    if (options.out / "nodes").exists():
        raise SystemExit(f"{options.out} has an earlier run. Name a new folder")
    if not shutil.which("javac"):
        raise SystemExit("javac is missing. Install a JDK 17 or later")
    for kind in options.nodes + options.controllers:
        programs.start_command(kind)
    programs.compile_workload(options.out / "classes")


def enter_namespaces(out: Path) -> None:
    """Replaces this process by one in which links can be cut and disks mounted, and whose children cannot outlive it."""
    unshare = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.getuid() != 0:
        unshare.append("--map-root-user")
    probe = [*unshare, "ip", "link", "add", "br0", "type", "bridge"]
    if shutil.which("unshare") and subprocess.run(probe, stderr=subprocess.DEVNULL, check=False).returncode == 0:
        os.execvp("unshare", [*unshare, sys.executable, *sys.argv, "--out", str(out), "--inside-namespaces"])
    print("skipped the namespaces: they need unshare, ip and the permission. The nodes listen on 127.0.1.N")


def main() -> int:
    options = parse_options()
    if not options.inside_namespaces:
        prepare(options)
        if not options.loopback:
            enter_namespaces(options.out)
    elif os.getpid() != 1:
        raise SystemExit("--inside-namespaces is only for run.py itself")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    run = Run(options)
    run.execute()
    print(run.verdict)
    (options.out / "verdict.txt").write_text(f"{run.verdict}\n")
    if not run.verdict.counts and not options.keep:
        for node in run.cluster.nodes:
            shutil.rmtree(node.data, ignore_errors=True)
    return 1 if run.verdict.counts else 0


if __name__ == "__main__":
    sys.exit(main())
