"""Reads scenarios from Gherkin files, as far as the suite uses the language."""

from __future__ import annotations

import re
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    Step = tuple[str, str | None]

STEP = re.compile(r"(?:Given|When|Then|And|But) (.*)")

# What Confluent's registry does not have, or its authors cannot run against it: logins, other stores, an import of their own.
FOREIGN = set(
    "operational import axonops-only pending-impl auth oidc jwt mtls kms mcp analysis audit audit-outputs "
    "memory postgres mysql cassandra".split()
)


def read(folder: str) -> Iterator[tuple[str, list[Step]]]:
    """Returns the name and the steps of each scenario that also holds for Confluent's registry. A step is a text and its document."""
    for path in sorted(Path(folder).rglob("*.feature")):
        seen = {}
        for title, tags, steps in read_file(path.read_text(encoding="utf-8").splitlines()):
            if tags & FOREIGN:
                continue
            name = f"{path.stem}: {title}"
            seen[name] = seen.get(name, 0) + 1
            yield name if seen[name] == 1 else f"{name} ({seen[name]})", steps


def read_file(lines: Iterable[str]) -> Iterator[tuple[str, set[str], list[Step]]]:
    feature_tags, tags, background, current, found = set(), set(), [], None, []
    lines = iter(lines)
    for line in lines:
        text = line.strip()
        if text.startswith("@"):
            tags |= {tag[1:] for tag in text.split() if tag.startswith("@")}
        elif text.startswith("Feature:"):
            feature_tags, tags, current = tags, set(), None
        elif text.startswith("Background:"):
            current = background
        elif text.startswith("Scenario"):
            current = []
            found.append((text.split(":", 1)[1].strip(), feature_tags | tags, current, []))
            tags = set()
        elif text.startswith("Examples:"):
            current = found[-1][3]
        elif text.startswith('"""'):
            current[-1][1] = read_document(lines, line.index('"""'))
        elif text.startswith("|") and found and current is found[-1][3]:
            current.append([cell.strip() for cell in text.strip("|").split("|")])
        elif (step := STEP.match(text)) and current is not None:
            current.append([step[1], None])
    for title, all_tags, steps, examples in found:
        for values in examples[1:] or [[]]:
            filled = dict(zip(examples[0], values, strict=False)) if examples else {}
            name = f"{title} {' '.join(values)}".strip()
            yield name, all_tags, [(fill(step, filled), fill(document, filled)) for step, document in background + steps]


def read_document(lines: Iterator[str], indent: int) -> str:
    document = []
    for line in lines:
        if line.strip().startswith('"""'):
            return "\n".join(document)
        document.append(line[indent:] if not line[:indent].strip() else line.lstrip())
    raise ValueError("a document has no end")


def fill(text: str | None, values: dict[str, str]) -> str | None:
    for name, value in values.items():
        text = text and text.replace(f"<{name}>", value)
    return text
