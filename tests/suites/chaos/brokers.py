"""Checks the state of the brokers after a run: what each one says about the topics, and what is on their disks."""

from typing import NamedTuple

import logs
import wire
from cluster import Cluster
from history import History
from network import wait_until_none
from verdict import Verdict


class View(NamedTuple):
    metadata: wire.Metadata
    configs: dict[str, dict[str, str]]


class TopicState(NamedTuple):
    partitions: int
    retention_ms: str | None


def view_of(address: str) -> View:
    metadata = wire.metadata(address)
    return View(metadata, wire.topic_configs(address, sorted(metadata.topics)))


def disagreement(cluster: Cluster) -> str | None:
    try:
        (first_id, first), *others = [(node.id, view_of(node.address)) for node in cluster.brokers]
    except OSError as error:
        return f"a broker does not answer: {error}"
    for other_id, other in others:
        if first.metadata.brokers != other.metadata.brokers:
            return f"broker {first_id} sees the brokers {first.metadata.brokers}, broker {other_id} sees {other.metadata.brokers}"
        for topic in sorted(first.metadata.topics | other.metadata.topics):
            expected, actual = ((view.metadata.topics.get(topic), view.configs.get(topic)) for view in (first, other))
            if expected != actual:
                return f"{topic}: broker {first_id} has {expected}, broker {other_id} has {actual}"
    return None


def apply(operation: str, argument: str, state: TopicState | None) -> TopicState | None:
    """Returns the state of a topic after an operation. None is a topic that does not exist."""
    if operation == "create":
        return state or TopicState(int(argument), None)
    if operation == "delete" or state is None:
        return None
    if operation == "grow":
        return state._replace(partitions=max(state.partitions, int(argument)))
    return state._replace(retention_ms=argument)


def check_topics(history: History, view: View, verdict: Verdict) -> None:
    possible: dict[str, set[TopicState | None]] = {}
    for event in history["meta"]:
        before = possible.get(event.topic, {None})
        after = {apply(event.operation, event.argument, state) for state in before}
        # An error may hide a success, because the client retries.
        possible[event.topic] = after if event.result == "ok" else after | before
    for name, states in possible.items():
        topic = view.metadata.topics.get(name)
        actual = TopicState(len(topic.partitions), view.configs[name].get("retention.ms")) if topic else None
        if actual not in states:
            verdict.violate("meta-lost", f"{name} is {actual}, but the operations allow {sorted(states, key=str)}")
    for name in view.metadata.topics:
        if name.startswith("m-") and name not in possible:
            verdict.violate("meta-lost", f"{name} was never created")


def check_replicas(cluster: Cluster, view: View, verdict: Verdict) -> None:
    folders = {
        f"{name}-{index}": {replica: cluster.by_id[replica].data / f"{name}-{index}" for replica in partition.replicas}
        for name, topic in sorted(view.metadata.topics.items())
        for index, partition in sorted(topic.partitions.items())
    }
    for name, replicas in folders.items():
        # A follower may still be fetching the last batch.
        verdict.violate_if("replicas", wait_until_none(lambda pair=(name, replicas): next(logs.compare(*pair), None), 6, pause=3))
    verdict.facts["partitions compared on disk"] = len(folders)


def check_metadata_log(cluster: Cluster, verdict: Verdict) -> None:
    name = "__cluster_metadata-0"
    try:
        committed = cluster.ask_any_broker(wire.quorum).high_watermark
        for difference in logs.compare(name, {node.id: node.data / name for node in cluster.nodes}, below=committed):
            verdict.violate("metalog", difference)
    except OSError as error:
        verdict.violate("metalog", str(error))


def check_brokers(cluster: Cluster, history: History, verdict: Verdict) -> None:
    verdict.violate_if("disagree", wait_until_none(lambda: disagreement(cluster), 15))
    verdict.violate_if("isr", wait_until_none(cluster.partition_problem, 5))
    verdict.violate_if("metalog", wait_until_none(cluster.quorum_problem, 10))
    view = cluster.ask_any_broker(view_of)
    check_topics(history, view, verdict)
    check_replicas(cluster, view, verdict)
    check_metadata_log(cluster, verdict)
