"""The command lines of the nodes and of the workload."""

import functools
import os
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
KINDS = ("moldau", "earlier", "kafka")


@functools.cache
def class_path(jars: str) -> str:
    result = subprocess.run([ROOT / "tests/suites/kafka-jars.sh", jars], stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode:
        raise SystemExit(f"the jars of the set {jars} are missing")
    return result.stdout.strip()


def java_options(heap: str, classes: str) -> list[str]:
    logging = f"-Dlog4j2.configurationFile={ROOT}/tests/suites/log4j2.properties"
    return [f"-Xmx{heap}", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", logging, "-cp", classes]


def moldau(kind: str) -> str:
    variable = "MOLDAU_EARLIER" if kind == "earlier" else "MOLDAU_EXE"
    default = "" if kind == "earlier" else ROOT / "src/Moldau/bin/Release/net11.0/moldau"
    program = Path(os.environ.get(variable) or default).absolute()
    if not program.is_file():
        raise SystemExit(
            f"{program} is not a program. Set {variable}" + (", or run: dotnet build src/Moldau -c Release" if default else "")
        )
    return str(program)


def format_command(kind: str) -> list[str]:
    if kind == "kafka":
        return ["java", *java_options("128m", class_path("4.4")), "kafka.tools.StorageTool", "format"]
    return [moldau(kind), "storage", "format"]


def start_command(kind: str) -> list[str]:
    if kind == "kafka":
        return ["java", *java_options("384m", class_path("4.4")), "kafka.Kafka"]
    return [moldau(kind), "start", "--config"]


def compile_workload(classes: Path) -> None:
    sources = sorted((ROOT / "tests/suites/chaos/workload").glob("*.java"))
    subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", class_path("clients"), "-d", classes, *sources], check=True)


def workload_command(classes: Path) -> list[str]:
    # tests/suites/chaos/tiered.sh sets CHAOS_JAVA, to create the topics before the workload starts.
    return [os.environ.get("CHAOS_JAVA", "java"), *java_options("512m", f"{classes}:{class_path('clients')}"), "workload.Main"]
