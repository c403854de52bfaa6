"""Gives each node a network namespace on one bridge, so that links can be cut. The clients are on the bridge itself."""

import os
import subprocess
import time
from collections.abc import Callable

CLIENTS = 254


def run(*command: object) -> str:
    words = [str(word) for word in command]
    result = subprocess.run(words, capture_output=True, text=True, check=False)
    if result.returncode:
        raise RuntimeError(f"{' '.join(words[-6:])}: {(result.stdout + result.stderr).strip()[-600:]}")
    return result.stdout


def wait_until_none(problem: Callable[[], str | None], seconds: float, pause: float = 0.3) -> str | None:
    """Calls `problem` until it returns None or the time is over, and returns its last result."""
    deadline = time.monotonic() + seconds
    while (result := problem()) is not None and time.monotonic() < deadline:
        time.sleep(pause)
    return result


class Network:
    """Changes the network only if this process has a private one. Otherwise the nodes use loopback addresses, and no link can be cut."""

    def __init__(self, is_private: bool) -> None:
        self.is_private = is_private
        self.holders: dict[int, subprocess.Popen] = {}
        self.repairs: list[list[str]] = []
        if is_private:
            self.run(CLIENTS, "ip link add br0 type bridge")
            self.configure(CLIENTS, "br0")

    def address(self, node: int) -> str:
        return f"10.77.0.{node}" if self.is_private else f"127.0.1.{node}"

    def enter(self, node: int) -> list[str]:
        """Returns the prefix of a command that runs in the namespace of a node."""
        return ["nsenter", "--target", str(self.holders[node].pid), "--net"] if node in self.holders else []

    def run(self, node: int, command: str, repair: str | None = None) -> None:
        run(*self.enter(node), *command.split())
        if repair:
            self.repairs.append(self.enter(node) + repair.split())

    def configure(self, node: int, device: str) -> None:
        self.run(node, "ip link set lo up")
        self.run(node, f"ip addr add {self.address(node)}/24 dev {device}")
        self.run(node, f"ip link set {device} up")
        # The rules that cut links must come before the table of local addresses.
        self.run(node, "ip rule add pref 100 lookup local")
        self.run(node, "ip rule del pref 0")

    def add(self, node: int) -> None:
        if not self.is_private:
            return
        holder = self.holders[node] = subprocess.Popen(["unshare", "--net", "sleep", "infinity"])

        def shared_namespace() -> str | None:
            is_shared = os.readlink(f"/proc/{holder.pid}/ns/net") == os.readlink("/proc/self/ns/net")
            return f"node {node} got no network namespace" if is_shared else None

        if problem := wait_until_none(shared_namespace, 30, pause=0.02):
            raise RuntimeError(problem)
        self.run(CLIENTS, f"ip link add v{node} type veth peer name eth0 netns {holder.pid}")
        self.run(CLIENTS, f"ip link set v{node} master br0 up")
        self.configure(node, "eth0")

    def cut(self, source: int, target: int) -> None:
        """Drops the packets of one direction where they arrive, so that connections stall as in a real network."""
        rule = f"pref 1 from {self.address(source)} blackhole"
        self.run(target, f"ip rule add {rule}", repair=f"ip rule del {rule}")

    def slow_down(self, node: int) -> None:
        for side, device in ((node, "eth0"), (CLIENTS, f"v{node}")):
            queue = f"dev {device} root"
            self.run(side, f"tc qdisc add {queue} tbf rate 2mbit burst 16kb latency 400ms", repair=f"tc qdisc del {queue}")

    def lose_packets(self, node: int, percent: int) -> None:
        self.run(node, "nft add table ip chaos", repair="nft delete table ip chaos")
        self.run(node, "nft add chain ip chaos input { type filter hook input priority 0 ; }")
        self.run(node, f"nft add rule ip chaos input numgen random mod 100 < {percent} drop")

    def heal(self) -> None:
        while self.repairs:
            run(*self.repairs.pop())

    def close(self) -> None:
        for holder in self.holders.values():
            holder.kill()
            holder.wait()
