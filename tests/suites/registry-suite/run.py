#!/usr/bin/env python3
"""Plays the scenarios of another schema registry against this build's, and compares the result with passing.txt.

run.py [REGEX]     the listed scenarios whose name matches
run.py -a [REGEX]  all scenarios whose name matches; those that pass are added to the list

Exit code 1 if a listed scenario does not pass.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING

from scenarios import read
from steps import UnknownStepError, World

if TYPE_CHECKING:
    from scenarios import Step

HERE = Path(__file__).resolve().parent
LIST = HERE / "passing.txt"
MOLDAU = os.environ.get("MOLDAU", HERE / "../../../src/Moldau/bin/Release/net11.0/moldau")


def main(arguments: list[str]) -> int:
    folder = os.environ.get("REGISTRY_SCENARIOS")
    if not folder:
        print("skipped: REGISTRY_SCENARIOS names no folder with the scenarios; README.md says where they are")
        return 0
    if not Path(MOLDAU).exists():
        print(f"{MOLDAU} is missing. Build it first: dotnet build src/Moldau -c Release", file=sys.stderr)
        return 2
    adds_to_list = arguments[:1] == ["-a"]
    wanted = re.compile((arguments[adds_to_list:] or [""])[0])
    listed = set(LIST.read_text(encoding="utf-8").splitlines())
    chosen = {name: steps for name, steps in read(folder) if wanted.search(name) and (adds_to_list or name in listed)}
    missing = sorted(name for name in listed if wanted.search(name) and name not in chosen)
    if not chosen:
        print(f"{folder} has no such scenario", file=sys.stderr)
        return 2
    problems = play_all(chosen)
    passed = set(chosen) - set(problems)
    for name, problem in problems.items():
        print(f"{'did not pass' if name in listed else 'not in the list'}: {name}: {problem}")
    for name in missing:
        print(f"did not run, because {folder} does not have it: {name}")
    if adds_to_list:
        listed |= passed
        LIST.write_text("".join(f"{name}\n" for name in sorted(listed)), encoding="utf-8")
    failed_count = len(missing) + len(listed & set(problems))
    print(f"{len(passed)} passed, {failed_count} of the list did not; the list has {len(listed)} scenarios")
    return 1 if failed_count else 0


def play_all(chosen: dict[str, list[Step]]) -> dict[str, str]:
    """Returns why scenarios do not pass, by their names."""
    problems = {}
    with tempfile.TemporaryDirectory(prefix="registry-suite.") as data:
        command = [MOLDAU, "start", "--data", data, "--listen", "127.0.0.1:0", "--registry", "0"]
        command += ["--set", "moldau.durability=pagecache", "--log-level", "warning"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as node:
            try:
                url = next((line.split()[1] for line in node.stdout if line.startswith("  schemas ")), None)
                if url is None:
                    raise SystemExit("the node has not started")
                for name, steps in chosen.items():
                    if problem := play(url, steps):
                        problems[name] = problem
            finally:
                node.terminate()
    return problems


def play(url: str, steps: list[Step]) -> str | None:
    """Returns why a scenario does not pass; None if it does."""
    World(url).reset()
    world = World(url)
    for text, document in steps:
        try:
            world.play(text, document)
        except UnknownStepError:
            return f"unknown step: {text}"
        except (AssertionError, KeyError) as problem:
            return f"{text}: {problem}"[:600]
    return None


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
