"""A loopback server that mocks the Azure or Google Cloud API.

It also acts as the proxy for all of a provider's other requests, and refuses them.
"""

import base64
import json
import ssl
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import unquote, urlsplit

GUID = "11111111-1111-1111-1111-111111111111"
CONFLICT = "the mock has this object already"
# The name that the mock returns for new objects, which reveals IDs that the cloud generates.
GENERATED = "generated-by-the-cloud"

# An HTTP status and a JSON body.
Answer = tuple[int, dict[str, Any]]


class Request(NamedTuple):
    method: str
    path: str
    # The query string followed by the body.
    content: str


class MockCloud:
    def __init__(self, provider: str, home: Path) -> None:
        self.provider = provider
        self.requests: list[Request] = []
        # Whether the Google mock rejects writes because the object already exists.
        self.has_object = False
        self.certificate = home / "certificate.pem"
        self.host = self.listen(None)
        self.url = f"http://{self.host}"
        # The Azure provider will only fetch its cloud's endpoint metadata over TLS.
        self.tls_host = self.listen(create_tls_context(self.certificate))

    def listen(self, context: ssl.SSLContext | None) -> str:
        """Starts a server in the background, and returns its host and port."""
        server = Server(self)
        if context:
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return f"127.0.0.1:{server.server_port}"

    def answer(self, request: Request) -> Answer:
        if request.path == "/token":
            return 200, create_token()
        if request.path == "/metadata/endpoints":
            return 200, self.describe_azure()
        self.requests.append(request)
        if self.provider == "azurerm":
            return answer_as_azure(request)
        return answer_as_google(request, has_object=self.has_object)

    def describe_azure(self) -> dict[str, Any]:
        """Returns endpoint metadata that points every Azure service at this mock."""
        services = ["microsoftGraphResourceId", "synapseAnalyticsResourceId", "batch"]
        return {
            "name": "Mock",
            "authentication": {
                "loginEndpoint": self.url,
                "audiences": [self.url],
                "tenant": "common",
                "identityProvider": "AAD",
            },
            "suffixes": {"keyVaultDns": "vault.invalid", "storage": "storage.invalid"},
            **dict.fromkeys(["resourceManager", *services], self.url),
        }


def answer_as_azure(request: Request) -> Answer:
    """Pretends that every object exists, so that creating one fails with an error naming its ID."""
    if request.method not in ("GET", "HEAD"):
        return refuse(400, "the mock changes nothing")
    name = request.path.rpartition("/")[2]
    properties = {"provisioningState": "Succeeded"}
    return 200, {"id": request.path, "name": name, "location": "westeurope", "properties": properties}


def answer_as_google(request: Request, *, has_object: bool) -> Answer:
    """Completes every write immediately. Reads fail, but the provider still returns the ID."""
    if request.method == "GET":
        return refuse(400, "the mock returns no object")
    if has_object:
        return refuse(409, CONFLICT)
    return 200, {"name": GENERATED, "done": True, "status": "DONE", "response": {"name": GENERATED}}


def refuse(status: int, message: str) -> Answer:
    return status, {"error": {"message": message}}


def create_token() -> dict[str, Any]:
    """Builds an unsigned token. The provider reads the caller's IDs without verifying it."""
    claims = json.dumps(dict.fromkeys(["oid", "tid", "appid"], GUID)).encode()
    token = f"e30.{base64.urlsafe_b64encode(claims).decode().rstrip('=')}.e30"
    return {"access_token": token, "token_type": "Bearer", "expires_in": 36000}


def create_tls_context(certificate: Path) -> ssl.SSLContext:
    key = certificate.with_name("key.pem")
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mock"
    options = ["-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate]
    subprocess.run([*command.split(), *options], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return context


class Server(ThreadingHTTPServer):
    def __init__(self, cloud: MockCloud) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.cloud = cloud


class Handler(BaseHTTPRequestHandler):
    server: Server

    def respond(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode(errors="replace")
        if self.path.startswith("/"):
            url = urlsplit("/" + self.path.lstrip("/"))
            request = Request(self.command, unquote(url.path), unquote(url.query) + body)
            status, answer = self.server.cloud.answer(request)
        else:
            status, answer = refuse(403, "the mock forwards nothing")
        content = json.dumps(answer).encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_CONNECT = do_DELETE = do_GET = do_HEAD = do_PATCH = do_POST = do_PUT = respond
