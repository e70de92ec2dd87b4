"""Runs the Linux or Windows binary in a fresh workspace, and records its output for comparison.

Both binaries use the same directory on Wine's drive C, whose path is replaced with a placeholder.
"""

import os
import re
import shutil
import subprocess
import time
from pathlib import Path
from urllib.parse import quote

DRIVE = Path(os.environ["WINEPREFIX"]).resolve() / "drive_c"
ROOT = DRIVE / "My Infra"
CACHE = DRIVE / "cache"
TIMEOUT_SECONDS = 180
# The cache doesn't trust a file that was modified in the last two seconds.
SETTLE_SECONDS = 2.5
# The output includes the age of the state, so both binaries must see the same timestamp.
STATE_TIME = int(time.time()) - 24 * 60 * 60


class Session:
    def __init__(self, binary: str) -> None:
        self.results: list[str] = []
        self.environment = os.environ | {"XDG_CACHE_HOME": str(CACHE)}
        if binary.endswith(".exe"):
            self.command = ["wine", binary]
            self.separator = "\\"
            self.root = f"C:/{ROOT.name}"
            self.root_uri = f"file:///c%3A/{quote(ROOT.name)}"
            [local_data] = DRIVE.glob("users/*/AppData/Local")
            self.cache = local_data / "gantrycd-ls"
        else:
            self.command = [binary]
            self.separator = "/"
            self.root = str(ROOT)
            self.root_uri = ROOT.as_uri()
            self.cache = CACHE / "gantrycd-ls"
        for directory in [ROOT, self.cache]:
            shutil.rmtree(directory, ignore_errors=True)
        ROOT.mkdir()

    def write(self, name: str, text: str) -> None:
        """Writes a file with CRLF line endings, expanding `$ROOT` to the workspace's path."""
        (ROOT / name).parent.mkdir(parents=True, exist_ok=True)
        (ROOT / name).write_text(text.replace("$ROOT", self.root), newline="\r\n")
        if name.endswith(".tfstate"):
            os.utime(ROOT / name, (STATE_TIME, STATE_TIME))

    def write_case(self, case: Path) -> None:
        """Writes the files in a test case, skipping its recorded and expected results."""
        _, *parts = re.split(r"^#- ", case.read_text(), flags=re.MULTILINE)
        for part in parts:
            name, _, text = part.partition("\n")
            if not name.startswith(("RECORDED", "EXPECT")):
                self.write(name, text)

    def replace(self, name: str, old: str, new: str) -> None:
        text = (ROOT / name).read_text()
        assert old in text, f"{name} lacks {old}"
        self.write(name, text.replace(old, new))

    def commit(self, directory: str = ".") -> None:
        """Creates a repository and commits the files with LF endings, as Git for Windows does."""
        for arguments in ["init -b main", "config core.autocrlf true", "add --all", "commit -m start"]:
            git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.com"]
            dates = dict.fromkeys(["GIT_AUTHOR_DATE", "GIT_COMMITTER_DATE"], "2025-01-01T00:00:00Z")
            subprocess.run(
                git + arguments.split(), cwd=ROOT / directory, env=os.environ | dates, check=True, capture_output=True
            )

    def native(self, path: str) -> str:
        """Expands `$ROOT` in a path, and converts it to the platform's separators."""
        return path.replace("$ROOT", self.root).replace("/", self.separator)

    def run(self, *arguments: str, expect: str, directory: str = ".") -> None:
        done = subprocess.run(
            [*self.command, *arguments],
            cwd=ROOT / directory,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
        self.record(f"{arguments[0]} exits with {done.returncode}\n{(done.stdout + done.stderr).decode()}", expect)

    def record(self, result: str, expect: str) -> None:
        """Saves a result, which must contain `expect` so that two identical failures can't pass."""
        assert expect in result, f"{self.command[-1]} does not give {expect!r}:\n{result}"
        # Editors treat drive letters as case-insensitive.
        result = result.replace("file:///C%3A/", "file:///c%3A/")
        self.results.append(result.replace(self.root_uri, "$URI").replace(self.root, "$ROOT"))

    def fill_cache(self, expect: str) -> dict[Path, bytes]:
        """Runs `check` once the files are old enough to cache, and returns the cache's contents."""
        time.sleep(SETTLE_SECONDS)
        self.run("check", expect=expect)
        return {file: file.read_bytes() for file in self.cache.glob("states/*")}
