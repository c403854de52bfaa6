"""The faults. README.md describes each. A fault begins, is held for some seconds, and ends when the cluster is healed."""

import contextlib
import os
import random
import shutil
import time
from collections.abc import Callable

import logs
import wire
from clients import Clients
from cluster import Cluster, Node, ids, kill, start
from network import CLIENTS, wait_until_none

GROUPS = {
    "kill": ["kill1", "killctl", "kill2", "killall"],
    "term": ["term1", "rolling"],
    "pause": ["pause1", "pausectl", "pause2"],
    "partition": ["iso-peers", "iso-all", "oneway-in", "oneway-out", "bridge", "split", "ring"],
    "net": ["slow", "loss"],
    "disk": ["wipe", "tear"],
    "admin": ["elect", "reassign", "voter"],
    "none": [],
}
FIXED_HOLD_SECONDS = {"killall": 1, "elect": 0, "rolling": 0, "reassign": 4, "voter": 4}
REASSIGNED_TOPICS = ("app", "bank", "tout", "__consumer_offsets", "__transaction_state")


def describe(nodes: list[Node]) -> str:
    return "node " + ", ".join(map(str, ids(nodes)))


class Fault:
    """One occurrence of a fault. Each method that begins a fault returns what it has done."""

    def __init__(self, name: str, cluster: Cluster, clients: Clients, generator: random.Random) -> None:
        self.name = name
        self.cluster = cluster
        self.clients = clients
        self.random = generator
        self.hold_seconds = FIXED_HOLD_SECONDS.get(name, generator.choice([1, 3, 6, 9]))
        self.repairs: list[Callable[[], object]] = []
        self.ignored_sigterm: list[Node] = []

    def begin(self) -> str:
        return FAULTS[self.name](self)

    def end(self) -> None:
        for repair in self.repairs:
            repair()
        self.cluster.heal()

    def any_broker(self) -> Node:
        return self.random.choice(self.cluster.brokers)

    def two_nodes(self) -> list[Node]:
        return self.random.sample(self.cluster.nodes, min(2, len(self.cluster.nodes)))

    def controller_or(self, nodes: list[Node], chance: float) -> Node:
        controller = self.cluster.active_controller()
        return controller if controller and self.random.random() < chance else self.random.choice(nodes)

    def kill(self, nodes: list[Node]) -> str:
        kill(nodes)
        return describe(nodes)

    def pause(self, nodes: list[Node]) -> str:
        for node in nodes:
            node.pause()
        return describe(nodes)

    def terminate(self, node: Node) -> str:
        if not node.terminate():
            self.ignored_sigterm.append(node)
        return describe([node])

    def restart_in_turn(self) -> str:
        for node in self.cluster.nodes:
            self.terminate(node)
            start([node])
            time.sleep(1)
            wait_until_none(self.cluster.partition_problem, 40)
        return describe(self.cluster.nodes)

    def strand(self) -> str:
        last = self.any_broker()
        others = [node for node in self.cluster.brokers if node is not last]
        kill(others)
        time.sleep(9)
        kill([last])
        start(others)
        time.sleep(8)
        return f"node {last.id} was alone"

    def isolate(self, incoming: bool = True, outgoing: bool = True, from_clients: bool = False) -> str:
        node = self.controller_or(self.cluster.nodes, chance=0.4)
        others = [other.id for other in self.cluster.nodes if other is not node] + ([CLIENTS] if from_clients else [])
        for other in others:
            if incoming:
                self.cluster.network.cut(other, node.id)
            if outgoing:
                self.cluster.network.cut(node.id, other)
        return describe([node])

    def shuffled_ids(self) -> list[int]:
        return self.random.sample(ids(self.cluster.nodes), len(self.cluster.nodes))

    def split(self, bridges: int) -> str:
        order = self.shuffled_ids()
        half = len(order) // 2
        left, middle, right = order[:half], order[half : half + bridges], order[half + bridges :]
        for one in left:
            for other in right:
                self.cluster.network.cut(one, other)
                self.cluster.network.cut(other, one)
        return " | ".join(str(side) for side in (left, middle, right) if side)

    def ring(self) -> str:
        order = self.shuffled_ids()
        reach = len(order) // 4
        for position, node in enumerate(order):
            for distance in range(reach + 1, len(order) - reach):
                self.cluster.network.cut(node, order[(position + distance) % len(order)])
        return f"order {order}"

    def slow_down(self) -> str:
        node = self.any_broker()
        self.cluster.network.slow_down(node.id)
        return describe([node])

    def lose_packets(self) -> str:
        node = self.any_broker()
        self.cluster.network.lose_packets(node.id, percent=15)
        return describe([node])

    def wipe(self) -> str:
        node = self.any_broker()
        kill([node])
        for folder in node.partition_folders():
            shutil.rmtree(folder)
        for file in [*node.data.glob("*-checkpoint"), node.data / ".kafka_cleanshutdown"]:
            file.unlink(missing_ok=True)
        return describe([node])

    def tear(self, nodes: list[Node]) -> str:
        kill(nodes)
        total = 0
        for node in nodes:
            for folder in node.partition_folders():
                for newest in logs.segments(folder)[-1:]:
                    size = newest.stat().st_size
                    torn = min(size, self.random.randrange(20000))
                    os.truncate(newest, size - torn)
                    total += torn
        return f"{describe(nodes)}, {total} bytes"

    def fill_disk(self) -> str:
        node = self.any_broker()
        ballast = node.data / "ballast"
        with ballast.open("wb", buffering=0) as file, contextlib.suppress(OSError):
            while True:
                file.write(bytes(65536))
        self.repairs.append(ballast.unlink)
        return describe([node])

    def reassign(self) -> str:
        def assign(topic: str, index: int, replicas: list[int]) -> None:
            self.clients.insist(f"reassign {topic} {index} {','.join(map(str, replicas))}")

        topics = self.cluster.ask_any_broker(wire.metadata).topics
        candidates = [(name, *entry) for name in REASSIGNED_TOPICS if name in topics for entry in sorted(topics[name].partitions.items())]
        moves = []
        for topic, index, partition in self.random.sample(candidates, min(4, len(candidates))):
            fewer = self.random.sample(ids(self.cluster.brokers), max(2, len(partition.replicas) - 1))
            restored = self.random.sample(partition.replicas, len(partition.replicas))
            assign(topic, index, fewer)
            self.repairs.append(lambda move=(topic, index, restored): assign(*move))
            moves.append(f"{topic}-{index} {partition.replicas}->{fewer}")
        return "; ".join(moves)

    def remove_voter(self) -> str:
        node = self.controller_or(self.cluster.voters, chance=0.3)
        self.clients.insist(f"removevoter {node.id} {node.directory_id}")
        self.repairs.append(lambda: self.clients.insist(f"addvoter {node.id} {node.directory_id} {node.address} {wire.CONTROLLER_PORT}"))
        return describe([node])


FAULTS: dict[str, Callable[[Fault], str]] = {
    "kill1": lambda fault: fault.kill([fault.any_broker()]),
    "killctl": lambda fault: fault.kill([fault.controller_or(fault.cluster.brokers, chance=1)]),
    "kill2": lambda fault: fault.kill(fault.two_nodes()),
    "killall": lambda fault: fault.kill(fault.cluster.nodes),
    "strand": Fault.strand,
    "term1": lambda fault: fault.terminate(fault.any_broker()),
    "rolling": Fault.restart_in_turn,
    "pause1": lambda fault: fault.pause([fault.any_broker()]),
    "pausectl": lambda fault: fault.pause([fault.controller_or(fault.cluster.brokers, chance=1)]),
    "pause2": lambda fault: fault.pause(fault.two_nodes()),
    "iso-peers": Fault.isolate,
    "iso-all": lambda fault: fault.isolate(from_clients=True),
    "oneway-in": lambda fault: fault.isolate(outgoing=False),
    "oneway-out": lambda fault: fault.isolate(incoming=False),
    "bridge": lambda fault: fault.split(bridges=1),
    "split": lambda fault: fault.split(bridges=0),
    "ring": Fault.ring,
    "slow": Fault.slow_down,
    "loss": Fault.lose_packets,
    "wipe": Fault.wipe,
    "tear": lambda fault: fault.tear([fault.any_broker()]),
    "tearall": lambda fault: fault.tear(fault.cluster.brokers),
    "diskfull": Fault.fill_disk,
    "elect": lambda fault: fault.clients.insist("elect"),
    "reassign": Fault.reassign,
    "voter": Fault.remove_voter,
}


def obstacle(name: str, cluster: Cluster) -> str | None:
    """Returns why a fault cannot be made here, or None."""
    if name in [*GROUPS["partition"], *GROUPS["net"], "diskfull"] and not cluster.network.is_private:
        return "it needs namespaces"
    if name == "loss" and not shutil.which("nft"):
        return "it needs nft"
    needed = {"ring": 5, "bridge": 3, "split": 3}.get(name, 1)
    return f"it needs {needed} nodes" if len(cluster.nodes) < needed else None
