"""A minimal LSP client for the Windows comparison, which encodes file URIs as VS Code does."""

import json
import subprocess
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from session import ROOT, TIMEOUT_SECONDS, Session

Message = dict[str, Any]


class Editor:
    def __init__(self, session: Session, server: subprocess.Popen[bytes]) -> None:
        self.session = session
        self.server = server
        self.last_number = 0
        self.diagnostics: dict[str, list[Message]] = {}

    def uri(self, name: str) -> str:
        return f"{self.session.root_uri}/{name}".removesuffix("/.")

    def send(self, **message: object) -> None:
        body = json.dumps({"jsonrpc": "2.0"} | message).encode()
        self.server.stdin.write(b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
        self.server.stdin.flush()

    def receive(self, is_wanted: Callable[[Message], bool]) -> Message:
        """Reads messages until one is wanted, storing diagnostics and answering server requests."""
        while header := self.server.stdout.readline():
            self.server.stdout.readline()
            message = json.loads(self.server.stdout.read(int(header.removeprefix(b"Content-Length:"))))
            if message.get("method") == "textDocument/publishDiagnostics":
                self.diagnostics[message["params"]["uri"]] = message["params"]["diagnostics"]
            elif "method" in message and "id" in message:
                self.send(id=message["id"], result=None)
            if is_wanted(message):
                return message
        raise AssertionError(f"{self.session.command[-1]} ended or timed out, with {self.diagnostics}")

    def request(self, method: str, **members: object) -> object:
        self.last_number += 1
        self.send(id=self.last_number, method=method, **members)
        answer = self.receive(lambda message: message.get("id") == self.last_number and "method" not in message)
        assert "result" in answer, answer
        return answer["result"]

    def open(self, name: str) -> None:
        text = (ROOT / name).read_bytes().decode()
        document = {"uri": self.uri(name), "languageId": "terraform", "version": 0, "text": text}
        self.send(method="textDocument/didOpen", params={"textDocument": document})

    def type_before(self, name: str, word: str, text: str) -> None:
        """Inserts `text` before the first occurrence of `word` in a file, without saving."""
        self.last_number += 1
        document = {"uri": self.uri(name), "version": self.last_number}
        change = {"range": dict.fromkeys(["start", "end"], find_position(name, word)), "text": text}
        self.send(method="textDocument/didChange", params={"textDocument": document, "contentChanges": [change]})

    def ask(self, method: str, name: str, word: str, expect: str) -> None:
        """Sends a request at the first occurrence of `word`, and records the response."""
        params = {"textDocument": {"uri": self.uri(name)}, "position": find_position(name, word)}
        answer = self.request(f"textDocument/{method}", params=params)
        self.session.record(json.dumps(answer, indent=1), expect)

    def wait_for_finding(self, name: str, code: str) -> None:
        """Waits for a diagnostic published under the client's spelling of a URI, and records it."""

        def find() -> list[Message]:
            return [item for item in self.diagnostics.get(self.uri(name), []) if item["code"] == code]

        if not find():
            self.receive(lambda _: bool(find()))
        # Drop the help link, because it points into the cache, whose path differs by platform.
        self.session.record(json.dumps(find()[0] | {"codeDescription": None}, indent=1), code)


def find_position(name: str, word: str) -> Message:
    """Returns the LSP position of the first occurrence of `word` in the saved file `name`."""
    text = (ROOT / name).read_text()
    *above, start = text[: text.index(word)].split("\n")
    return {"line": len(above), "character": len(start)}


@contextmanager
def start_editor(session: Session, *folders: str) -> Iterator[Editor]:
    """Starts the language server on the given workspace folders, and expects a clean exit."""
    pipe = subprocess.PIPE
    with subprocess.Popen([*session.command, "--stdio"], env=session.environment, stdin=pipe, stdout=pipe) as server:
        deadline = threading.Timer(TIMEOUT_SECONDS, server.kill)
        deadline.start()
        try:
            editor = Editor(session, server)
            params = {
                "capabilities": {"textDocument": {"publishDiagnostics": {"relatedInformation": True}}},
                "workspaceFolders": [{"uri": editor.uri(folder), "name": folder} for folder in folders],
            }
            editor.request("initialize", params=params)
            editor.send(method="initialized", params={})
            yield editor
            editor.request("shutdown")
            editor.send(method="exit")
            assert server.wait() == 0, f"{session.command[-1]} exits with {server.returncode}"
        finally:
            deadline.cancel()
            server.kill()
