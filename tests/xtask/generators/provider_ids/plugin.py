"""Runs a real provider against the mock cloud, and calls it over plugin protocol 5.

`terraform apply` can't be used, because it would reject the trials' made-up values. Requests and
responses are keyed by their protobuf field numbers in `tfplugin5.proto`.
"""

import json
import re
import subprocess
import threading
from collections import defaultdict
from pathlib import Path
from typing import Any, NamedTuple

import grpc
import msgpack
from mock_cloud import GUID, MockCloud

Schema = dict[str, Any]
Config = dict[str, Any]
# A decoded protobuf message, which maps each field number to that field's values.
Message = dict[int, list[Any]]

# The values in each provider block, keyed by the name that an ID template uses for them.
PLACEMENTS = {
    "azurerm": {"@account": GUID},
    "google": {"@account": "probe-project", "@region": "europe-west1", "@zone": "asia-east1-b"},
}
START_SECONDS = 300
# A call normally takes milliseconds, unless the provider sleeps or retries a rejected request.
CALL_SECONDS = 8
LOGS = ["", "_SDK", "_SDK_FRAMEWORK", "_SDK_HELPER_SCHEMA", "_SDK_MUX", "_SDK_PROTO"]


class NoAnswerError(Exception):
    """The provider crashed or timed out."""


class Creation(NamedTuple):
    id: str | None
    error: str


class Provider:
    def __init__(self, name: str, executable: Path, schemas: Schema, home: Path) -> None:
        self.name, self.executable, self.schemas, self.home = name, executable, schemas, home
        self.cloud = MockCloud(name, home)
        self.start()

    def start(self) -> None:
        """Starts and configures the provider, isolated so that it can't find real credentials."""
        self.process = subprocess.Popen(
            [self.executable, "-debuggable" if self.name == "azurerm" else "-debug"],
            env=self.list_environment(),
            cwd=self.home,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )
        output = self.process.stdout
        assert output
        found = next(filter(None, (re.search("PROVIDERS='(.*)'", line) for line in output)))
        threading.Thread(target=output.read, daemon=True).start()
        [plugin] = json.loads(found[1]).values()
        options = [("grpc.enable_http_proxy", 0)]
        self.channel = grpc.insecure_channel("unix:" + plugin["Addr"]["String"], options)
        request = {1: "1.15.5", 2: encode_value(self.create_provider_block())}
        if error := read_errors(self.send("Configure", request, START_SECONDS)[1]):
            self.stop()
            raise RuntimeError(f"{self.name} refuses its provider block: {error}")
        # The first call about a resource type loads every schema, so make it with the long timeout.
        name, schema = min(self.schemas["resource_schemas"].items())
        request = {1: name, 2: encode_value(create_empty(schema["block"]))}
        self.send("ValidateResourceTypeConfig", request, START_SECONDS)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def list_environment(self) -> dict[str, str]:
        return {
            **dict.fromkeys(["HOME", "TMPDIR"], str(self.home)),
            **dict.fromkeys(["HTTP_PROXY", "HTTPS_PROXY"], self.cloud.url),
            **{f"TF_LOG{log}": "off" for log in [*LOGS, f"_PROVIDER_{self.name.upper()}"]},
            "GOGC": "400",
            "GOMAXPROCS": "1",
            "SSL_CERT_FILE": str(self.cloud.certificate),
            "GCE_METADATA_HOST": self.cloud.host,
            "GOOGLE_OAUTH_ACCESS_TOKEN": "test",
            "ARM_METADATA_HOSTNAME": self.cloud.tls_host,
            "ARM_USE_CLI": "false",
            "ARM_USE_MSI": "true",
            "ARM_MSI_ENDPOINT": f"{self.cloud.url}/token",
            "ARM_PROVIDER_ENHANCED_VALIDATION": "false",
            "ARM_RESOURCE_PROVIDER_REGISTRATIONS": "none",
        }

    def create_provider_block(self) -> Config:
        schema = self.schemas["provider"]["block"]
        block = create_empty(schema)
        if self.name == "azurerm":
            features = create_empty(schema["block_types"]["features"]["block"])
            return block | {"subscription_id": GUID, "tenant_id": GUID, "features": [features]}
        endpoints = [name for name in block if name.endswith("_custom_endpoint")]
        placement = zip(["project", "region", "zone"], PLACEMENTS["google"].values(), strict=True)
        return block | dict.fromkeys(endpoints, f"{self.cloud.url}/v1/") | dict(placement)

    def create(self, resource_type: str, config: Config) -> Creation:
        """Plans and applies a new resource, leaving the apply's requests in `cloud.requests`."""
        value = encode_value(config)
        request = {1: resource_type, 2: encode_value(None), 3: value, 4: value}
        plan = self.call("PlanResourceChange", request)
        # Apply even if the plan fails, since it may only reject values that the ID doesn't use.
        if not read_errors(plan[4]):
            request[3] = plan[1][0]
        self.cloud.requests.clear()
        result = self.call("ApplyResourceChange", request)
        state = decode_value(result[1][0]) if result[1] else None
        recorded = (state or {}).get("id")
        return Creation(recorded if isinstance(recorded, str) else None, read_errors(result[3]))

    def import_object(self, resource_type: str, import_id: str) -> str:
        """Imports an object, and returns the provider's errors, or an empty string on success."""
        return read_errors(self.call("ImportResourceState", {1: resource_type, 2: import_id})[2])

    def call(self, method: str, request: dict[int, str | bytes]) -> Message:
        """Calls the provider, restarting it before raising an error if it crashed."""
        try:
            return self.send(method, request, CALL_SECONDS)
        except grpc.RpcError as error:
            if error.code() == grpc.StatusCode.UNAVAILABLE:
                self.stop()
                self.start()
            raise NoAnswerError(f"{method}: {error.code().name}") from error

    def send(self, method: str, request: dict[int, str | bytes], seconds: int) -> Message:
        call = self.channel.unary_unary(f"/tfplugin5.Provider/{method}")
        return decode(call(encode(request), timeout=seconds))


def create_empty(block: Schema) -> Config:
    """Returns the value of a block in which nothing is set."""
    empty: Config = dict.fromkeys(block.get("attributes", {}))
    for name, nested in block.get("block_types", {}).items():
        empty[name] = [] if nested["nesting_mode"] in ("list", "set") else None
    return empty


def read_errors(diagnostics: list[bytes]) -> str:
    """Joins the summary (field 2) and detail (3) of each diagnostic whose severity (1) is error."""
    errors = [it for it in map(decode, diagnostics) if it[1] == [1]]
    return " ".join(text.decode() for it in errors for text in it[2] + it[3])


def encode_value(value: Config | None) -> bytes:
    return encode({1: msgpack.packb(value)})


def decode_value(data: bytes) -> Config | None:
    return msgpack.unpackb(decode(data)[1][0])


def encode(fields: dict[int, str | bytes]) -> bytes:
    """Encodes a protobuf message. Requests only contain strings and nested messages."""
    data = b""
    for number, value in fields.items():
        content = value.encode() if isinstance(value, str) else value
        data += encode_number(number << 3 | 2) + encode_number(len(content)) + content
    return data


def encode_number(number: int) -> bytes:
    """Encodes a protobuf varint."""
    if number < 0x80:
        return bytes([number])
    return bytes([number & 0x7F | 0x80]) + encode_number(number >> 7)


def decode(data: bytes) -> Message:
    """Decodes a protobuf message that only has varint and length-delimited fields."""
    message: Message = defaultdict(list)
    while data:
        key, data = decode_number(data)
        value, data = decode_number(data)
        if key & 7 == 2:
            value, data = data[:value], data[value:]
        message[key >> 3].append(value)
    return message


def decode_number(data: bytes) -> tuple[int, bytes]:
    """Decodes a protobuf varint, and returns it with the remaining bytes."""
    if data[0] < 0x80:
        return data[0], data[1:]
    high, rest = decode_number(data[1:])
    return data[0] & 0x7F | high << 7, rest
