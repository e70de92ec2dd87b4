"""Writes `ids.json`: the id forms of the types that have none in `types.json`.

Usage: update.py SCHEMAS.json PROGRAMS SOURCES {azurerm,google}

SCHEMAS.json comes from `terraform providers schema -json`. PROGRAMS is the directory of
`.ci/install-programs`. SOURCES has a checkout `terraform-provider-NAME` of the provider.
The reason for each type without a line is printed.
"""

# An ID format, or "form", is a template that predicts a resource's ID from its arguments. Each
# type's entry in the table is a "line". `README.md` describes the method.

import argparse
import json
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from queue import SimpleQueue
from tempfile import TemporaryDirectory
from typing import Any

from documentation import Documentation
from plugin import PLACEMENTS, Provider, Schema
from trials import DoubtError, Knowledge, TypeTrials

REPOSITORY = Path(__file__).parents[4]
HINTS = json.loads((Path(__file__).parent / "hints.json").read_text("utf-8"))
# How many providers run at once. They mostly wait, so this can exceed the number of cores.
PROCESSES = 5
# If a type has any of these fields in `types.json`, its ID format is already known or its ID
# doesn't identify its own object.
DECIDING_FIELDS = {"id", "id_from", "foreign_id", "carries_id", "generated_id", "on_conflict"}

Line = dict[str, Any]


def is_decided(name: str, rows: dict[str, Line]) -> bool:
    """Whether `types.json` already covers a type, by name or through a `*_SUFFIX` pattern."""
    endings = [key for key in rows if key.startswith("*_") and name.endswith(key[1:])]
    return any(DECIDING_FIELDS & set(rows.get(key, ())) for key in [name, *endings])


def find_lines(
    schemas: dict[str, Schema], knowledge: Knowledge, providers: SimpleQueue[Provider]
) -> dict[str, Line]:
    """Runs the trials for every type, and prints the reason for each one that is skipped."""
    def find_line(name: str) -> Line | str:
        provider = providers.get()
        try:
            line = TypeTrials(provider, name, knowledge).find_line()
        except DoubtError as doubt:
            return str(doubt)
        finally:
            providers.put(provider)
        doubts = HINTS["doubts"].items()
        return next((why for it, why in doubts if re.search(it, f"{name} {line['id'][0]}")), line)

    def needs_parent(name: str) -> bool:
        attributes = schemas[name]["block"]["attributes"].items()
        required = [argument for argument, it in attributes if it.get("required")]
        owners = {knowledge.documentation.find_owner(name, it) for it in required}
        return not pending.isdisjoint(owners - {name})

    lines: dict[str, Line] = {}
    pending = set(schemas)
    with ThreadPoolExecutor(PROCESSES) as pool:
        while pending:
            # Probe parents first, because a child's ID format refers to its parent's.
            names = sorted([name for name in pending if not needs_parent(name)] or pending)
            for name, result in zip(names, pool.map(find_line, names), strict=True):
                if isinstance(result, str):
                    print(f"{name}: {result}", flush=True)
                else:
                    lines[name] = result
            knowledge.forms.update((name, line["id"][0]) for name, line in lines.items())
            pending.difference_update(names)
    return lines


def write_table(path: Path, version: str, lines: dict[str, Line]) -> None:
    """Writes the table atomically, so that an interrupted run can't leave a partial file."""
    members = [("version", version), *sorted(lines.items())]
    texts = (f'"{key}":' + json.dumps(value, separators=(",", ":")) for key, value in members)
    draft = path.with_suffix(".draft")
    draft.write_text("{\n" + ",\n".join(texts) + "\n}\n", "utf-8")
    draft.replace(path)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in "schemas", "programs", "sources":
        parser.add_argument(name, type=Path)
    parser.add_argument("provider", choices=PLACEMENTS)
    arguments = parser.parse_args()
    name, package = arguments.provider, f"terraform-provider-{arguments.provider}"
    tables = REPOSITORY / "src/identity" / name
    rows = json.loads((tables / "types.json").read_bytes())["types"]
    replaces = json.loads((tables / "replaces.json").read_bytes())
    all_schemas = json.loads(arguments.schemas.read_bytes())["provider_schemas"]
    schemas = all_schemas[f"registry.terraform.io/hashicorp/{name}"]
    plugins = arguments.programs.resolve() / f"{package}-{replaces['version']}" / "plugins"
    [executable] = [path for path in plugins.rglob("*") if path.is_file()]
    forms = {key: row["id"][0] for key, row in rows.items() if "id" in row}
    knowledge = Knowledge(Documentation(arguments.sources / package), replaces["types"], forms)
    types = {key: it for key, it in schemas["resource_schemas"].items() if not is_decided(key, rows)}
    providers: SimpleQueue[Provider] = SimpleQueue()
    with ExitStack() as stack:
        for _ in range(PROCESSES):
            home = Path(stack.enter_context(TemporaryDirectory()))
            provider = Provider(name, executable, schemas, home)
            stack.callback(provider.stop)
            providers.put(provider)
        lines = find_lines(types, knowledge, providers)
    write_table(tables / "ids.json", replaces["version"], lines)
    print(f"{len(lines)} of {len(types)} types have a line")


if __name__ == "__main__":
    main()
