"""Runs each scenario with the Linux and Windows binaries, and compares the results.

`.ci/compare-windows` starts this script. To expose platform differences, the workspace has a space
in its path and all its files use CRLF.
"""

import difflib
import json
import re
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

from editor import start_editor
from session import ROOT, Session

TESTS = Path(__file__).resolve().parents[2]
PATHS = TESTS / "xtask/windows/paths.txt"
SECURITY = "live/web/security.tf"
UNIT = "live/events/terragrunt.hcl"

Scenario = Callable[[Session], None]


def write_example(session: Session) -> None:
    example = TESTS / "example"
    for file in filter(Path.is_file, example.rglob("*")):
        session.write(str(file.relative_to(example)), file.read_text())


def check_example(session: Session) -> None:
    """Runs the read-only commands on the README's example, with native path separators."""
    write_example(session)
    for name in ["text", "json", "sarif", "github", "gitlab", "markdown"]:
        session.run("check", "--format", name, expect="duplicate-identity")
    session.run("check", session.native("$ROOT/live/legacy"), expect="duplicate-identity")
    session.run("check", session.native("../legacy/main.tf"), directory="live/web", expect="duplicate-identity")
    session.run("explain", session.native(f"{SECURITY}:1"), expect="live/orders")
    session.run("affected", session.native("modules/artifact-bucket/main.tf"), expect="live/web")
    session.run("export", expect="live/web")
    session.run("graph", "--format", "json", expect="live/web")


def change_example(session: Session) -> None:
    """Checks an edit against a Git commit, and verifies that a fix preserves CRLF."""
    write_example(session)
    session.commit()
    session.replace(SECURITY, "HTTPS from anywhere", "Web servers")
    session.run("check", "--since", "HEAD", expect="destroys a security group")
    session.write("live/web/new.tf", '# gantrycd:resource-identity: ignore=True\nresource "aws_vpc" "new" {}\n')
    session.run("check", "--fix", expect="fixed")
    session.record((ROOT / "live/web/new.tf").read_bytes().decode(), expect="ignore=true\r\n")


def update_cache(session: Session) -> None:
    """Verifies that the cache is saved after each edit, without leaving temporary files."""
    write_example(session)
    before = session.fill_cache(expect="3 errors")
    # The first edit may only add a file to the cache, but the second must replace an open one.
    for word in ["anywhere", "everything"]:
        session.replace(SECURITY, word, "other")
        after = session.fill_cache(expect="breaks-reader")
        assert after != before, f"{session.command[-1]} has not saved its cache"
        assert not any(file.name.startswith(".") for file in after), list(after)
        before = after


def follow_paths(session: Session) -> None:
    """Checks stacks whose names, modules, state and dependencies come from absolute paths."""
    session.write_case(PATHS)
    session.commit()
    session.run("check", expect="0 errors, 0 warnings")
    session.run("explain", "web/local.names", expect="web web web web My Infra a/b.txt")
    session.replace(UNIT, "orders", "sales")
    session.run("check", "--since", "HEAD", expect="live/shop")
    session.run("affected", "--since", "HEAD", expect="live/events")
    session.replace("modules/topic/main.tf", 'output "arn"', 'output "id"')
    session.run("check", "--since", "HEAD", "--format", "json", expect="output")
    session.write("gantrycd.hcl", 'states {\n  external "other" { path = "$ROOT/.other/*.tfstate" }\n}\n')
    session.write(".other/web.tfstate", (ROOT / "web/terraform.tfstate").read_text().replace("web-managed", "other"))
    session.run("check", "web", expect="duplicate-identity")


def check_terragrunt_case(case: Path, session: Session) -> None:
    session.write_case(case)
    session.run("check", "--format", "json", expect='"coverage"')
    session.run("graph", "--format", "json", expect='"stacks"')
    # Most cases have no findings, so a wrong path would only show in their variables' values.
    answers = re.findall(r"^#- RECORDED .*\n((?:[^#].*\n)+)", case.read_text(), flags=re.MULTILINE)
    for name in sorted({name for answer in answers for name in json.loads(answer).get("variables", [])}):
        session.run("explain", f"var.{name}", expect="exits with 0")


def edit_example(session: Session) -> None:
    """Exercises diagnostics, hover and an unsaved edit in the language server."""
    write_example(session)
    with start_editor(session, ".") as editor:
        editor.open("live/legacy/main.tf")
        editor.wait_for_finding("live/legacy/main.tf", "duplicate-identity")
        editor.ask("hover", "live/legacy/main.tf", "customer_uploads", expect="live/account")
        editor.open(SECURITY)
        editor.type_before(SECURITY, "HTTPS", "Only ")
        editor.wait_for_finding(SECURITY, "breaks-reader")


def edit_unit(session: Session) -> None:
    """Edits a Terragrunt unit in the language server."""
    session.write_case(PATHS)
    session.commit()
    with start_editor(session, ".") as editor:
        editor.open("modules/topic/main.tf")
        editor.open(UNIT)
        editor.ask("hover", "web/main.tf", "names", expect="web web web web")
        editor.type_before(UNIT, "orders", "new-")
        editor.wait_for_finding(UNIT, "breaks-reader")


def edit_two_repositories(session: Session) -> None:
    """Makes an edit in one workspace folder that breaks a data source in another."""
    provider = 'provider "aws" {\n  region = "eu-west-1"\n  allowed_account_ids = ["111122223333"]\n}\n'
    for name, keyword in [("platform", "resource"), ("shop", "data")]:
        backend = f'terraform {{\n  backend "s3" {{\n    bucket = "states"\n    key = "{name}"\n  }}\n}}\n'
        session.write(f"{name}/live/setup.tf", backend + provider)
        session.write(f"{name}/live/main.tf", keyword + ' "aws_sns_topic" "this" {\n  name = "events"\n}\n')
        session.commit(name)
    with start_editor(session, "platform", "shop") as editor:
        editor.open("platform/live/main.tf")
        editor.type_before("platform/live/main.tf", "events", "new-")
        editor.wait_for_finding("platform/live/main.tf", "breaks-reader")


def list_scenarios() -> dict[str, Scenario]:
    own = [check_example, change_example, update_cache, follow_paths, edit_example, edit_unit, edit_two_repositories]
    scenarios: dict[str, Scenario] = {scenario.__name__: scenario for scenario in own}
    for pattern in ["data/cases/terragrunt/*.txt", "data/cases/incidents/*terragrunt*.txt"]:
        cases = sorted(TESTS.glob(pattern))
        assert cases, f"no file matches {pattern}"
        scenarios |= {f"terragrunt/{case.stem}": partial(check_terragrunt_case, case) for case in cases}
    return scenarios


def compare(scenario: Scenario, binaries: list[str]) -> int:
    """Asserts that both binaries produce the same results, and returns how many were compared."""
    outputs = []
    for binary in binaries:
        session = Session(binary)
        scenario(session)
        assert session.results, "the scenario has no result"
        outputs.append("\n".join(session.results).split("\n"))
    linux, windows = outputs
    assert linux == windows, "\n".join(difflib.unified_diff(linux, windows, "Linux", "Windows", lineterm=""))
    return len(session.results)


def main(linux: str, windows: str, *filters: str) -> int:
    """Runs the scenarios whose names contain one of `filters`, or all of them by default."""
    equal = failed = 0
    for name, scenario in list_scenarios().items():
        if filters and not any(text in name for text in filters):
            continue
        try:
            equal += compare(scenario, [linux, windows])
            print(f"ok {name}", flush=True)
        except AssertionError as error:
            failed += 1
            print(f"FAILED {name}\n{error}", flush=True)
    print(f"Equal results: {equal}. Failed scenarios: {failed}.")
    return 1 if failed or not equal else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
