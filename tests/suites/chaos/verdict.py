"""The invariants, and what a run has found."""

from collections import Counter, defaultdict

# What it means if an invariant is violated.
INVARIANTS = {
    "lost": "an acknowledged record (or a record of a committed transaction) is not where it was acknowledged, in the final read",
    "phantom": "a record that no one wrote, or whose bytes changed",
    "duplicate": "a value of an idempotent producer at two offsets",
    "order": "records of one producer in one partition not in the order they were sent",
    "divergence": "two readers, or one reader at two times, saw different values at one offset",
    "vanished": "a reader was given a record that is not in the final log",
    "skip": "a reader passed over records that are in the final log, or went backwards",
    "truncated": "a reader was told that what it had read is gone (offset out of range or log truncation)",
    "aborted-read": "a read_committed reader saw a record of an aborted transaction",
    "torn": "a transaction visible in part, in the final read_committed read",
    "balance": "the amounts of the transactions visible at the end do not add up to zero",
    "eos-duplicate": "an input copied twice by consume-transform-produce",
    "eos-lost": "an input below the committed offset without its copy",
    "eos-ahead": "a copy of an input that the committed offset does not cover",
    "lso-stuck": "the last stable offset does not reach the high watermark after everything ended",
    "commit-lost": "the committed offset of a group is below an acknowledged commit, at the end",
    "commit-back": "OffsetFetch with RequireStable returned less than an earlier response or an acknowledged commit",
    "group-skip": "offsets below the committed offset that no member of the group was given",
    "two-owners": "two members read one partition in one generation",
    "end-back": "an end offset at the end of the run is lower than one that clients saw before",
    "meta-lost": "an acknowledged metadata change is not in force at the end, or one that was never asked for is",
    "disagree": "brokers answer differently about topics, partitions or configurations",
    "replicas": "the log files of the replicas of a partition differ below the high watermark, or have gaps",
    "metalog": "the metadata log differs between nodes, or a voter is not caught up",
    "isr": "a partition without its full ISR (or a leader) long after the last fault",
    "unavailable": "no acknowledged write, or no healthy cluster, within the limit after a fault was healed",
    "stop": "a node did not exit on SIGTERM in time",
    "client-died": "a workload client met an error that its library declares final",
    "vacuous": "too little happened for the run to mean anything",
    "incomplete": "the workload did not stop or the final read did not finish",
}
EXAMPLES = 5


class Verdict:
    def __init__(self) -> None:
        self.counts: Counter[str] = Counter()
        self.examples: dict[str, list[str]] = defaultdict(list)
        self.facts: dict[str, object] = {}

    def violate(self, invariant: str, example: str) -> None:
        assert invariant in INVARIANTS, invariant
        self.counts[invariant] += 1
        if len(self.examples[invariant]) < EXAMPLES:
            self.examples[invariant].append(example)

    def violate_if(self, invariant: str, problem: str | None) -> None:
        if problem:
            self.violate(invariant, problem)

    def __str__(self) -> str:
        lines = [f"{name:<60} {value}" for name, value in self.facts.items()]
        for invariant, count in self.counts.items():
            lines.append(f"VIOLATED  {invariant:<13} x{count:<6} {INVARIANTS[invariant]}")
            lines += [" " * 12 + example[:400] for example in self.examples[invariant]]
        lines.append(f"VERDICT {'FAIL' if self.counts else 'PASS'}")
        return "\n".join(lines)
