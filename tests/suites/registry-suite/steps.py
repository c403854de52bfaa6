"""Carries out the steps of scenarios against a registry."""

from __future__ import annotations

import http.client
import json
import re
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING
from urllib.parse import quote, urlsplit

if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import TypeAlias

    Json: TypeAlias = "dict[str, Json] | list[Json] | str | int | float | bool | None"
    # The method, the path, and the body if there is one.
    Request = tuple[str, str] | tuple[str, str, Json]
    # Takes the world, the groups of the step's pattern, and the step's document if there is one.
    StepFunction = Callable[..., None]

CONTENT_TYPE = "application/vnd.schemaregistry.v1+json"
STEPS: list[tuple[re.Pattern[str], StepFunction]] = []


class UnknownStepError(Exception):
    """The suite has a step that is not about a registry's REST API."""


def step(pattern: str) -> Callable[[StepFunction], StepFunction]:
    def add(function: StepFunction) -> StepFunction:
        STEPS.append((re.compile(pattern), function))
        return function

    return add


def check(condition: object, reason: str) -> None:
    if not condition:
        raise AssertionError(reason)


class World:
    """The state of one scenario: the last answer, and what was stored from earlier ones."""

    def __init__(self, url: str) -> None:
        self.address = urlsplit(url).netloc
        self.connection = None
        self.stored, self.results = {}, []
        self.status, self.body, self.headers = 0, "", {}

    def play(self, text: str, document: str | None) -> None:
        for pattern, function in STEPS:
            if match := pattern.fullmatch(text):
                arguments = match.groups() + ((document,) if document is not None else ())
                return function(self, *arguments)
        raise UnknownStepError(text)

    def send(self, method: str, path: str, body: Json = None) -> World:
        for name, value in self.stored.items():
            path = path.replace("{{" + name + "}}", str(value))
        if body is not None and not isinstance(body, str):
            body = json.dumps(body)
        for attempt in (1, 2):
            self.connection = self.connection or http.client.HTTPConnection(self.address, timeout=30)
            try:
                headers = {"Content-Type": CONTENT_TYPE, "Accept": CONTENT_TYPE}
                self.connection.request(method, quote(path, safe="/%:?&=+,;@~!$'()*[]"), body and body.encode(), headers)
                answer = self.connection.getresponse()
                self.status, self.headers, self.body = answer.status, answer.headers, answer.read().decode()
                return self
            except (http.client.HTTPException, ConnectionError):
                # The server may close a connection that was idle.
                self.connection = None
                if attempt == 2:
                    raise

    def json(self) -> Json:
        try:
            return json.loads(self.body)
        except ValueError:
            return None

    def array(self) -> list[Json]:
        value = self.json()
        check(isinstance(value, list), f"no array: {self.body}")
        return value

    def field(self, name: str) -> Json:
        value = self.json()
        check(isinstance(value, dict) and name in value, f"no field {name}: {self.body}")
        return value[name]

    def reset(self) -> None:
        """Deletes everything that earlier scenarios have left."""
        self.send("PUT", "/mode", {"mode": "READWRITE"})
        for subject in self.send("GET", "/subjects?deleted=true&subjectPrefix=:*:").array():
            self.send("DELETE", f"/mode/{quote(subject, safe='')}")
        subjects = self.send("GET", "/subjects?subjectPrefix=:*:").array()
        for query, names in ("", subjects), ("?permanent=true", self.send("GET", "/subjects?deleted=true&subjectPrefix=:*:").array()):
            # Schemas are deleted after those that refer to them.
            while names:
                left = [name for name in names if self.send("DELETE", f"/subjects/{quote(name, safe='')}{query}").status != 200]
                check(len(left) < len(names), f"cannot be deleted: {left}: {self.body}")
                names = left
        for subject in subjects:
            self.send("DELETE", f"/config/{quote(subject, safe='')}")
        self.send("DELETE", "/config")


def schema_of(text: str, kind: str | None = None, reference: tuple[str, str, str] | None = None) -> dict[str, Json]:
    body = {"schema": text}
    if kind:
        body["schemaType"] = kind
    if reference:
        body["references"] = [{"name": reference[0], "subject": reference[1], "version": int(reference[2])}]
    return body


NAME = '"([^"]*)"'


# Requests, each with the pattern of its step.


@step("the schema registry is running")
def is_running(world: World) -> None:
    world.send("GET", "/")


@step("no subjects exist|the audit log should contain an event:")
def nothing(world: World) -> None:
    pass


@step(f"subject {NAME} has (?:{NAME} )?schema:")
def has_schema(world: World, subject: str, kind: str | None, text: str) -> None:
    world.send("POST", f"/subjects/{subject}/versions", schema_of(text, kind))
    check(world.status == 200, f"{world.status}: {world.body}")


@step(f"subject {NAME} has {NAME} schema with reference {NAME} from subject {NAME} version (\\d+):")
def has_schema_with_reference(world: World, subject: str, kind: str, name: str, other: str, version: str, text: str) -> None:
    world.send("POST", f"/subjects/{subject}/versions", schema_of(text, kind, (name, other, version)))
    check(world.status == 200, f"{world.status}: {world.body}")


@step(f"I register a (?:{NAME} )?schema under subject {NAME}:")
def register(world: World, kind: str | None, subject: str, text: str) -> None:
    world.send("POST", f"/subjects/{subject}/versions", schema_of(text, kind))


@step(f"I register a (?:{NAME} )?schema under subject {NAME} with references:")
def register_with_references(world: World, kind: str | None, subject: str, text: str) -> None:
    world.send("POST", f"/subjects/{subject}/versions", {**json.loads(text), **({"schemaType": kind} if kind else {})})


@step(f"I lookup (?:a {NAME} )?schema in subject {NAME}( with deleted)?:")
def look_up(world: World, kind: str | None, subject: str, deleted: str | None, text: str) -> None:
    world.send("POST", f"/subjects/{subject}{'?deleted=true' if deleted else ''}", schema_of(text, kind))


@step(f"I check compatibility of (?:{NAME} )?schema against (all versions of )?subject {NAME}(?: version (\\d+))?:")
def compare(world: World, kind: str | None, all_versions: str | None, subject: str, version: str | None, text: str) -> None:
    place = "" if all_versions else f"/{version or 'latest'}"
    world.send("POST", f"/compatibility/subjects/{subject}/versions{place}", schema_of(text, kind))


@step(f"I check compatibility of {NAME} schema with reference {NAME} from subject {NAME} version (\\d+) against subject {NAME}:")
def compare_with_reference(world: World, kind: str, name: str, other: str, version: str, subject: str, text: str) -> None:
    world.send("POST", f"/compatibility/subjects/{subject}/versions/latest", schema_of(text, kind, (name, other, version)))


@step(f"(?:the|I set the) global (?:compatibility level|config) (?:is|to) {NAME}")
def set_global_level(world: World, level: str) -> None:
    world.send("PUT", "/config", {"compatibility": level})


@step(f"(?:I set the config for subject|subject) {NAME} (?:to|has compatibility level) {NAME}")
def set_level(world: World, subject: str, level: str) -> None:
    world.send("PUT", f"/config/{subject}", {"compatibility": level})


@step(f"(?:the|I set the) global mode (?:is|to) {NAME}")
def set_global_mode(world: World, mode: str) -> None:
    world.send("PUT", "/mode?force=true", {"mode": mode})


@step(f"(?:I set the mode for subject|subject) {NAME} (?:to|has mode) {NAME}")
def set_mode(world: World, subject: str, mode: str) -> None:
    world.send("PUT", f"/mode/{subject}?force=true", {"mode": mode})


@step(f"I (GET|POST|PUT|DELETE|PATCH) {NAME}(?: with body:)?")
def send(world: World, method: str, path: str, body: str | None = None) -> None:
    world.send(method, path, None if body is None else json.loads(body))


@step(f"I POST {NAME} with raw body {NAME}")
def send_raw(world: World, path: str, body: str) -> None:
    world.send("POST", path, body)


for pattern, method, path in (
    (f"I get version (\\d+) of subject {NAME}", "GET", "/subjects/{1}/versions/{0}"),
    (f"I get the latest version of subject {NAME}", "GET", "/subjects/{0}/versions/latest"),
    (f"I get the referenced by for subject {NAME} version (\\d+)", "GET", "/subjects/{0}/versions/{1}/referencedby"),
    (f"I get the raw schema for subject {NAME} version (\\d+)", "GET", "/subjects/{0}/versions/{1}/schema"),
    (f"I list versions of subject {NAME}", "GET", "/subjects/{0}/versions"),
    ("I list all subjects", "GET", "/subjects"),
    ("I list subjects with deleted", "GET", "/subjects?deleted=true"),
    ("I list all schemas", "GET", "/schemas"),
    ("I get the schema types", "GET", "/schemas/types"),
    ("I get the stored schema by ID", "GET", "/schemas/ids/{{schema_id}}"),
    ("I get the subjects for the stored schema ID", "GET", "/schemas/ids/{{schema_id}}/subjects"),
    ("I get schema by ID (.+)", "GET", "/schemas/ids/{0}"),
    ("I get the raw schema by ID (.+)", "GET", "/schemas/ids/{0}/schema"),
    ("I get the subjects for schema ID (.+)", "GET", "/schemas/ids/{0}/subjects"),
    ("I get versions for schema ID (.+)", "GET", "/schemas/ids/{0}/versions"),
    ("I get the global config", "GET", "/config"),
    ("I delete the global config", "DELETE", "/config"),
    (f"I get the config for subject {NAME}", "GET", "/config/{0}"),
    (f"I delete the config for subject {NAME}", "DELETE", "/config/{0}"),
    ("I get the global mode", "GET", "/mode"),
    (f"I get the mode for subject {NAME}", "GET", "/mode/{0}"),
    (f"I delete the mode for subject {NAME}", "DELETE", "/mode/{0}"),
    (f"I delete subject {NAME}", "DELETE", "/subjects/{0}"),
    (f"I permanently delete subject {NAME}", "DELETE", "/subjects/{0}?permanent=true"),
    (f"I delete version (\\d+) of subject {NAME}", "DELETE", "/subjects/{1}/versions/{0}"),
    (f"I permanently delete version (\\d+) of subject {NAME}", "DELETE", "/subjects/{1}/versions/{0}?permanent=true"),
    ("I get the contexts", "GET", "/contexts"),
    ("I get the cluster ID", "GET", "/v1/metadata/id"),
    ("I get the server version", "GET", "/v1/metadata/version"),
):

    @step(pattern)
    def request(world: World, *parts: str, method: str = method, path: str = path) -> None:
        for place, part in enumerate(parts):
            path = path.replace("{" + str(place) + "}", part)
        world.send(method, path)


# What is expected of the last answer.


@step("the response status should be (\\d+)")
def has_status(world: World, status: str) -> None:
    check(world.status == int(status), f"status {world.status}, not {status}: {world.body}")


@step("the response should have error code (\\d+)")
def has_code(world: World, code: str) -> None:
    check(world.field("error_code") == int(code), f"not {code}: {world.body}")


@step(f"the response (?:body )?should( not)? contain {NAME}")
def has_text(world: World, negation: str | None, text: str) -> None:
    check((text in world.body) != bool(negation), f"{text!r}: {world.body}")


@step(f"the response should( not)? have field {NAME}")
def has_field(world: World, negation: str | None, name: str) -> None:
    value = world.json()
    check((isinstance(value, dict) and name in value) != bool(negation), f"{name}: {world.body}")


@step(f"the response field {NAME} should be (?:{NAME}|(\\d+|true|false))")
def has_value(world: World, name: str, text: str | None, other: str | None) -> None:
    expected = text if other is None else json.loads(other)
    check(world.field(name) == expected, f"{name} is not {expected!r}: {world.body}")


@step(f"the response field {NAME} should be an array(?: of length (\\d+))?")
def has_array(world: World, name: str, length: str | None) -> None:
    value = world.field(name)
    check(isinstance(value, list) and (length is None or len(value) == int(length)), f"{name}: {world.body}")


@step("the response should be an array of length (\\d+)")
def has_length(world: World, length: str | int) -> None:
    check(len(world.array()) == int(length), f"length is not {length}: {world.body}")


@step(f"the response array should( not)? contain (?:integer )?(?:{NAME}|(\\d+))")
def contains(world: World, negation: str | None, text: str | None, number: str | None) -> None:
    check(((text if number is None else number) in map(str, world.array())) != bool(negation), f"{text or number}: {world.body}")


@step(f"the response array should contain stored integer {NAME}")
def contains_stored(world: World, name: str) -> None:
    check(world.stored[name] in world.array(), f"{world.stored[name]}: {world.body}")


@step("the response should be valid JSON")
def is_json(world: World) -> None:
    check(world.json() is not None, world.body)


@step("the response should be an integer with value (\\d+)")
def is_number(world: World, number: str) -> None:
    check(world.body.strip() == number, f"not {number}: {world.body}")


@step(f"the response should contain error message matching {NAME}")
def has_message(world: World, pattern: str) -> None:
    check(re.search(pattern, world.field("message")), f"{pattern}: {world.body}")


@step(f"the response header {NAME} should contain {NAME}")
def has_header(world: World, name: str, text: str) -> None:
    check(text in (world.headers.get(name) or ""), f"{name}: {world.headers.get(name)}")


@step("the compatibility check should be (in)?compatible")
def is_compatible(world: World, negation: str | None) -> None:
    check(world.status == 200 and world.field("is_compatible") == (not negation), f"{world.status}: {world.body}")


@step(f"I store the response field {NAME} as {NAME}")
def store(world: World, field: str, name: str) -> None:
    world.stored[name] = world.field(field)


@step(f"the response field {NAME} should( not)? equal stored {NAME}")
def equals_stored(world: World, field: str, negation: str | None, name: str) -> None:
    check((world.field(field) == world.stored[name]) != bool(negation), f"{field}, stored {world.stored[name]}: {world.body}")


@step(f"the stored {NAME} should be greater than (\\d+)")
def is_greater(world: World, name: str, number: str) -> None:
    check(world.stored[name] > int(number), f"{world.stored[name]} is not greater than {number}")


# Several clients at the same time.


def record(name: str) -> dict[str, Json]:
    return schema_of('{"type":"record","name":"' + name + '","fields":[{"name":"f","type":"string"}]}')


def send_concurrently(world: World, requests: list[list[Request]]) -> None:
    """Sends lists of requests at the same time, each list in order, and keeps the last answer to each list."""

    def run(sequence: list[Request]) -> World:
        client = World(f"http://{world.address}")
        for request in sequence:
            client.send(*request)
        return client

    with ThreadPoolExecutor(len(requests)) as pool:
        world.results = list(pool.map(run, requests))


@step("(\\d+) goroutines each register a unique Avro schema to separate subjects")
def register_several(world: World, count: str) -> None:
    send_concurrently(world, [[("POST", f"/subjects/unique-{i}/versions", record(f"Unique{i}"))] for i in range(int(count))])


@step(f"(\\d+) goroutines register the same Avro schema to subject {NAME}")
def register_same(world: World, count: str, subject: str) -> None:
    send_concurrently(world, [[("POST", f"/subjects/{subject}/versions", record("Same"))]] * int(count))


@step(f"(\\d+) goroutines attempt to register schemas to subject {NAME}")
def register_different(world: World, count: str, subject: str) -> None:
    send_concurrently(world, [[("POST", f"/subjects/{subject}/versions", record(f"Different{i}"))] for i in range(int(count))])


@step("(\\d+) subjects each with one Avro schema")
def have_schemas(world: World, count: str) -> None:
    register_several(world, count)
    all_have_status(world, 200)


@step("(\\d+) goroutines each soft-delete their own subject")
def delete_several(world: World, count: str) -> None:
    send_concurrently(world, [[("DELETE", f"/subjects/unique-{i}")] for i in range(int(count))])


@step(f"(\\d+) writer goroutines add versions and (\\d+) reader goroutines read latest from subject {NAME}")
def write_and_read(world: World, writers: str, readers: str, subject: str) -> None:
    writing = [[("POST", f"/subjects/{subject}/versions", record(f"W{i}V{j}")) for j in range(3)] for i in range(int(writers))]
    send_concurrently(world, writing + [[("GET", f"/subjects/{subject}/versions/latest")] * 3] * int(readers))


@step("all concurrent results should (?:succeed|have status (\\d+))")
def all_have_status(world: World, status: str | int | None) -> None:
    check({result.status for result in world.results} == {int(status or 200)}, str([result.body for result in world.results]))


@step("no concurrent results should have a 500 status")
def none_failed(world: World) -> None:
    check(all(result.status < 500 for result in world.results), str([result.body for result in world.results]))


@step("all reader responses should contain a valid schema")
def all_read(world: World) -> None:
    check(all(result.field("schema") for result in world.results if result.status == 200), "an answer has no schema")


@step("all returned schema IDs should be (unique|identical)")
def have_ids(world: World, expectation: str) -> None:
    ids = [result.field("id") for result in world.results]
    check(len(set(ids)) == (len(ids) if expectation == "unique" else 1), str(ids))


@step(f"subject {NAME} should have exactly (\\d+) versions?")
def has_versions(world: World, subject: str, count: str) -> None:
    world.send("GET", f"/subjects/{subject}/versions")
    has_length(world, count)


@step("GET /subjects should return an empty array")
def has_no_subjects(world: World) -> None:
    world.send("GET", "/subjects")
    has_length(world, 0)
