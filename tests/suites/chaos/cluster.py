"""Nodes of Moldau and Apache Kafka as processes, in any mix."""

import base64
import os
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import TypeVar

import programs
import wire
from network import Network, run, wait_until_none

CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qg"
FIRST_CONTROLLER_ID = 101
START_SECONDS = 60

SETTINGS = {
    "controller.listener.names": "CONTROLLER",
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "unclean.leader.election.enable": "false",
    "auto.create.topics.enable": "false",
    "offsets.topic.num.partitions": 6,
    "transaction.state.log.num.partitions": 6,
    "share.coordinator.state.topic.num.partitions": 3,
    # Segments roll, and snapshots are written, within a run.
    "log.segment.bytes": 1048576,
    "metadata.log.max.record.bytes.between.snapshots": 200000,
    # Nothing is compacted, because the replicas are compared byte by byte.
    "log.cleaner.min.compaction.lag.ms": 86400000,
    # Failures are noticed quickly, so that a minute holds several.
    "broker.session.timeout.ms": 4000,
    "broker.heartbeat.interval.ms": 500,
    "replica.lag.time.max.ms": 5000,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 2000,
    "group.initial.rebalance.delay.ms": 0,
    "group.consumer.min.session.timeout.ms": 6000,
    "group.consumer.session.timeout.ms": 8000,
    "group.consumer.min.heartbeat.interval.ms": 500,
    "group.consumer.heartbeat.interval.ms": 1000,
}

Answer = TypeVar("Answer")


class Node:
    def __init__(self, node_id: int, kind: str, roles: str, folder: Path, network: Network) -> None:
        self.id = node_id
        self.kind = kind
        self.roles = roles
        self.is_broker = "broker" in roles
        self.is_controller = "controller" in roles
        self.network = network
        self.address = network.address(node_id)
        self.folder = folder / f"n{node_id}"
        self.data = self.folder / "data"
        self.config = self.folder / "server.properties"
        self.log = self.folder / "node.log"
        # The voters must know it before the node is formatted.
        self.directory_id = base64.urlsafe_b64encode(bytes([7] * 15 + [node_id])).decode().rstrip("=")
        self.process: subprocess.Popen | None = None
        self.is_paused = False
        self.starting_since: float | None = None
        self.start_seconds: list[float] = []

    @property
    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def format(self, settings: dict[str, object], voters: str) -> None:
        self.config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        quorum = ["--initial-controllers", voters] if self.is_controller else ["--no-initial-controllers"]
        run(*programs.format_command(self.kind), "--config", self.config, "--cluster-id", CLUSTER_ID, *quorum)

    def launch(self) -> None:
        if self.is_running:
            return
        command = [*self.network.enter(self.id), *programs.start_command(self.kind), self.config]
        environment = dict(os.environ, KAFKA_LOG="INFO")
        with self.log.open("ab", buffering=0) as log:
            log.write(b"---- start ----\n")
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.folder, env=environment)
        self.is_paused = False
        self.starting_since = time.monotonic()

    def wait_for_port(self) -> None:
        def closed_port() -> str | None:
            try:
                socket.create_connection((self.address, wire.BROKER_PORT if self.is_broker else wire.CONTROLLER_PORT), 0.5).close()
            except OSError:
                if not self.is_running:
                    raise RuntimeError(f"node {self.id} exited with {self.process.returncode}: see {self.log}") from None
                return f"node {self.id} accepts no connections after {START_SECONDS} s: see {self.log}"
            return None

        if self.starting_since is None:
            return
        if problem := wait_until_none(closed_port, START_SECONDS, pause=0.1):
            raise RuntimeError(problem)
        self.start_seconds.append(time.monotonic() - self.starting_since)
        self.starting_since = None

    def send(self, number: signal.Signals) -> None:
        if self.is_running:
            self.process.send_signal(number)

    def terminate(self) -> bool:
        """Sends SIGTERM, and returns whether the node exited in time. Otherwise it is killed."""
        self.resume()
        self.send(signal.SIGTERM)
        try:
            self.process.wait(60)
        except subprocess.TimeoutExpired:
            kill([self])
            return False
        return True

    def pause(self) -> None:
        self.send(signal.SIGSTOP)
        self.is_paused = True

    def resume(self) -> None:
        if self.is_paused:
            self.send(signal.SIGCONT)
        self.is_paused = False

    def partition_folders(self) -> list[Path]:
        return [path for path in sorted(self.data.glob("*-*")) if path.is_dir() and not path.name.startswith("__cluster_metadata")]


def start(nodes: list[Node]) -> None:
    for node in nodes:
        node.launch()
    for node in nodes:
        node.wait_for_port()


def kill(nodes: list[Node]) -> None:
    for node in nodes:
        node.send(signal.SIGKILL)
    for node in nodes:
        if node.process:
            node.process.wait()


def ids(nodes: Iterable[Node]) -> list[int]:
    return [node.id for node in nodes]


class Cluster:
    def __init__(self, folder: Path, network: Network, kinds: list[str], controller_kinds: list[str]) -> None:
        self.network = network
        roles = "broker" if controller_kinds else "broker,controller"
        self.brokers = [Node(node_id, kind, roles, folder, network) for node_id, kind in enumerate(kinds, 1)]
        controllers = [
            Node(node_id, kind, "controller", folder, network) for node_id, kind in enumerate(controller_kinds, FIRST_CONTROLLER_ID)
        ]
        self.voters = controllers or self.brokers
        self.nodes = self.brokers + controllers
        self.by_id = {node.id: node for node in self.nodes}
        self.bootstrap = ",".join(f"{node.address}:{wire.BROKER_PORT}" for node in self.brokers)
        self.replication_factor = min(3, len(self.brokers))
        self.min_isr = min(2, len(self.brokers))

    def format(self, overrides: dict[str, str], disk_megabytes: int | None) -> None:
        voters = ",".join(f"{node.id}@{node.address}:{wire.CONTROLLER_PORT}:{node.directory_id}" for node in self.voters)
        for node in self.nodes:
            self.network.add(node.id)
            node.data.mkdir(parents=True)
            if disk_megabytes and node.is_broker:
                run("mount", "-t", "tmpfs", "-o", f"size={disk_megabytes}m", "tmpfs", node.data)
            node.format(SETTINGS | self.settings_of(node) | overrides, voters)

    def settings_of(self, node: Node) -> dict[str, object]:
        listeners = [f"PLAINTEXT://{node.address}:{wire.BROKER_PORT}"] if node.is_broker else []
        listeners += [f"CONTROLLER://{node.address}:{wire.CONTROLLER_PORT}"] if node.is_controller else []
        settings = {
            "node.id": node.id,
            "process.roles": node.roles,
            "log.dirs": node.data,
            "listeners": ",".join(listeners),
            "controller.quorum.bootstrap.servers": ",".join(f"{voter.address}:{wire.CONTROLLER_PORT}" for voter in self.voters),
        }
        for prefix in ("default", "offsets.topic", "transaction.state.log", "share.coordinator.state.topic"):
            settings[f"{prefix}.replication.factor"] = self.replication_factor
        for key in ("min.insync.replicas", "transaction.state.log.min.isr", "share.coordinator.state.topic.min.isr"):
            settings[key] = self.min_isr
        if node.is_broker:
            settings["advertised.listeners"] = listeners[0]
            settings["inter.broker.listener.name"] = "PLAINTEXT"
            settings["broker.rack"] = f"r{node.id}"
            settings["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
        return settings

    def heal(self) -> None:
        """Restores all links, and resumes or starts all nodes."""
        self.network.heal()
        for node in self.nodes:
            node.resume()
        start(self.nodes)

    def ask_any_broker(self, request: Callable[[str], Answer]) -> Answer:
        failure = None
        for node in self.brokers:
            if node.is_running and not node.is_paused:
                try:
                    return request(node.address)
                except OSError as error:
                    failure = error
        raise OSError(f"no broker answers: {failure}")

    def active_controller(self) -> Node | None:
        try:
            return self.by_id.get(self.ask_any_broker(wire.quorum).leader)
        except OSError:
            return None

    def partition_problem(self) -> str | None:
        """Returns None if each broker sees all brokers, and a leader and a full ISR for each partition."""
        for node in self.brokers:
            try:
                metadata = wire.metadata(node.address)
            except OSError as error:
                return f"broker {node.id}: {error}"
            if metadata.brokers != ids(self.brokers):
                return f"broker {node.id} sees the brokers {metadata.brokers}"
            for name, topic in metadata.topics.items():
                for index, partition in topic.partitions.items():
                    if partition.leader < 0 or sorted(partition.replicas) != partition.isr:
                        return f"broker {node.id}: {name}-{index} is {partition}"
        return None

    def quorum_problem(self) -> str | None:
        """Returns None if the quorum has all its voters, and no node is more than 20 records behind."""
        try:
            quorum = self.ask_any_broker(wire.quorum)
        except OSError as error:
            return str(error)
        if sorted(quorum.voter_ends) != ids(self.voters):
            return f"the voters are {sorted(quorum.voter_ends)}"
        ends = [*quorum.voter_ends.items(), *quorum.observer_ends.items()]
        behind = {node: end for node, end in ends if end < quorum.high_watermark - 20 and node in self.by_id}
        return f"behind {quorum.high_watermark}: {behind}" if behind else None

    def stop(self) -> list[int]:
        """Sends SIGTERM to the brokers, then to separate controllers. Returns the nodes that did not exit although the quorum was alive.

        Without a quorum, Apache Kafka waits for a controller to confirm its shutdown.
        """
        late = []
        for group in (self.brokers, [node for node in self.nodes if not node.is_broker]):
            for node in group:
                node.send(signal.SIGTERM)
            wait_until_none(lambda group=group: "running" if any(node.is_running for node in group) else None, 20)
            if sum(node.is_running for node in self.voters) * 2 > len(self.voters):
                late += ids(node for node in group if node.is_running)
            kill(group)
        return late

    def close(self) -> None:
        kill(self.nodes)
        self.network.close()
