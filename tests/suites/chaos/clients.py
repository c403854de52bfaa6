"""Controls the Java program in the folder workload, which has all clients of a run."""

import queue
import subprocess
import threading
import time
from pathlib import Path

import programs

# An earlier attempt may have succeeded although its response was lost.
ALREADY_DONE = {"removevoter": "VoterNotFound", "addvoter": "DuplicateVoter"}


class Clients:
    def __init__(self, out: Path, options: dict[str, object]) -> None:
        command = programs.workload_command(out / "classes") + [f"{key}={value}" for key, value in options.items()]
        self.log = out / "workload.log"
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True, bufsize=1)
        self.answers: queue.Queue[str] = queue.Queue()
        threading.Thread(target=self.read_answers, daemon=True).start()
        self.receive("its start", 60)

    def read_answers(self) -> None:
        for line in self.process.stdout:
            self.answers.put(line.strip())

    def receive(self, command: str, seconds: float) -> str:
        try:
            return self.answers.get(timeout=seconds)
        except queue.Empty:
            raise RuntimeError(f"the workload has not answered {command} in {seconds} s: see {self.log}") from None

    def ask(self, command: str, seconds: float = 60) -> str:
        self.process.stdin.write(command + "\n")
        return self.receive(command, seconds)

    def insist(self, command: str) -> str:
        """Repeats a command until it succeeds, for at most 30 s."""
        deadline = time.monotonic() + 30
        already_done = ALREADY_DONE.get(command.split()[0])
        while True:
            answer = self.ask(command)
            if answer.startswith("ok") or (already_done and already_done in answer):
                return answer
            if time.monotonic() > deadline:
                raise RuntimeError(f"{command}: {answer}")
            time.sleep(1)

    def close(self) -> None:
        try:
            self.process.stdin.close()
            self.process.wait(30)
        except (OSError, subprocess.TimeoutExpired):
            self.process.kill()
            self.process.wait()
