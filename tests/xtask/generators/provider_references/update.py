"""Writes the table of the arguments that name another object.

Usage: update.py SCHEMAS.json... --sources DIRECTORY > references.json

SCHEMAS come from `terraform providers schema -json`. DIRECTORY has checkouts of the
providers and of public modules. Only their facts end up in the table.
"""

# In this file, a "user" is the type that contains a reference, and an "owner" is the type that it
# refers to. A "line" is one entry in the table. `README.md` lists the sources.

import argparse
import json
import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from scan import Reference, scan_text

SUFFIXES = {".tf", ".markdown", ".md", ".go"}
HINTS = json.loads((Path(__file__).parent / "hints.json").read_text("utf-8"))

# Shared with `src/identity/mention/keys.rs`, so that both split argument names the same way.
KEYS = json.loads(
    (Path(__file__).parents[4] / "src/identity/mention/keys.json").read_text("utf-8")
)
FILLERS, VAGUE_NOUNS = set(KEYS["fillers"]), set(KEYS["vague_nouns"])
ADDRESS_WORDS = {*KEYS["address_words"], "domain", "host"}

# The most target types that gantrycd-ls can store for one argument.
MAX_TYPES = 3
# Appended to a list of types that may be incomplete.
ANY_TYPE = "*"

FULL_IDS = {"arn", "id", "self_link"}
# Matches the last word of a computed attribute that identifies the object or one of its parts.
NAMING_WORD = re.compile(
    r"(^|[._])(id|arn|ip|address|fqdn|name|dns|endpoint|url|uri|host|hostname|suffix"
    r"|slug|accessor|identity_path)$"
)
# Matches attributes that identify nothing, because their values change or are shared across an
# account or region.
SHARED_WORD = re.compile(
    r"zone_id|owner|account_id|registry|tenant|subscription|version|revision|master|org_"
    r"|catalog|location|engine|database_name|db_name|user_?name|resource_record|project"
)
# These words end a type's name, but an argument with the same name holds content, not a name.
CONTENT_NOUNS = {"certificate", "ciphertext", "key", "member", "policy", "service", "version"}

Schema = dict[str, Any]
Line = dict[str, Any]


def split_words(key: str) -> list[str]:
    """Splits a key into singular words, dropping fillers that only mean "name"."""
    words = re.split(r"[^a-z0-9]+", re.sub(r"(?<=[a-z])(?=[A-Z])", "_", key).lower())
    singular = (re.sub(r"(?<![sua])s$", "", re.sub(r"ies$", "y", word)) for word in words)
    return [word for word in singular if word and word not in FILLERS]


def to_table_path(path: str) -> str:
    """Shortens a path to its first and last keys. A generic last key keeps its parent's name."""
    steps = path.split(".")
    if len(steps) > 2 and not split_words(steps[-1]):
        return f"{steps[0]}.{steps[-2]}_{steps[-1]}"
    return path if len(steps) == 1 else f"{steps[0]}.{steps[-1]}"


def find_attribute(block: Schema, path: str) -> Schema | None:
    """Finds an attribute's schema. A path into a map or object yields the whole attribute."""
    name, _, rest = path.partition(".")
    if name in block.get("block_types", {}):
        return find_attribute(block["block_types"][name]["block"], rest)
    attribute: Schema | None = block.get("attributes", {}).get(name)
    return attribute


def is_usual_name(resource_type: str, attribute: str) -> bool:
    """Whether gantrycd-ls recognizes an attribute as a name even without this table."""
    noun = re.sub(r"_(name|identifier|id)$", "", attribute)
    return attribute in ("name", "identifier") or (
        noun != attribute and resource_type.endswith(f"_{noun}")
    )


def is_further_name(owner: str, path: str, attribute: Schema) -> bool:
    """Whether an attribute identifies its object, although it isn't one of the usual names."""
    if attribute.get("sensitive") or f"{owner}.{path}" in HINTS["shared_attributes"]:
        return False
    if path == "metadata.name" or (path == "path" and owner.startswith("vault_")):
        return True
    if owner.endswith(f"_{path}"):
        return path not in CONTENT_NOUNS
    is_computed = bool(attribute.get("computed"))
    return is_computed and bool(NAMING_WORD.search(path)) and not SHARED_WORD.search(path)


class Table:
    """Collects the references that the schemas confirm."""

    def __init__(self, blocks: dict[str, Schema], references: Counter[Reference]) -> None:
        self.blocks = blocks
        self.names: dict[str, set[str]] = defaultdict(set)
        self.arguments: dict[str, dict[str, Counter[str]]] = defaultdict(
            lambda: defaultdict(Counter)
        )
        confirmed = dict(self.confirm(references))
        # An attribute that is itself set from another object's ID or name doesn't name its owner.
        passed_on = {
            (it.user_type, it.path)
            for it in confirmed
            if it.mode == "managed" and it.owner_attribute in FULL_IDS | {"name"}
        }
        for owner, paths in HINTS["names"].items():
            self.names[owner].update(paths)
        for reference, count in confirmed.items():
            owner, attribute = reference.owner_type, reference.owner_attribute
            if attribute in FULL_IDS or is_usual_name(owner, attribute):
                self.add_argument(reference, count)
            elif attribute in self.names.get(owner, ()) or (
                (owner, attribute) not in passed_on
                and is_further_name(owner, attribute, find_attribute(blocks[owner], attribute) or {})
            ):
                self.names[owner].add(attribute)
                self.add_argument(reference, count)

    def confirm(self, references: Counter[Reference]) -> Iterator[tuple[Reference, int]]:
        """Yields the references whose attributes exist in the schemas, with their counts."""
        for reference, count in references.items():
            user = self.blocks.get(to_line_key(reference), {})
            owner = self.blocks.get(reference.owner_type.removeprefix("data."), {})
            if find_attribute(user, reference.path) and find_attribute(
                owner, reference.owner_attribute
            ):
                owner_type = reference.owner_type.removeprefix("data.")
                yield reference._replace(owner_type=owner_type), count

    def add_argument(self, reference: Reference, count: int) -> None:
        """Counts a reference, unless it is a copied name, full ID, free text or cross-provider."""
        user, path = reference.user_type, reference.path
        is_copy = reference.mode == "managed" and (
            # Many examples simply reuse one object's name for another.
            path in ("name", "identifier", "metadata.name") and "_iam_" not in user[6:]
            or user == reference.owner_type and path == reference.owner_attribute
        )
        takes_full_id = re.search(r"(?i)arns?$", path) or (
            user.startswith("azurerm_") and reference.owner_attribute == "id"
        )
        is_free_text = re.search(r"(^|\.)(tags|labels|description|triggers)(\.|$)|\*", path)
        is_same_provider = user.split("_")[0] == reference.owner_type.split("_")[0]
        if is_same_provider and not (is_copy or takes_full_id or is_free_text):
            types = self.arguments[strip_version(to_line_key(reference))][to_table_path(path)]
            types[strip_version(reference.owner_type)] += count

    def list_general_keys(self) -> dict[str, dict[str, list[str]]]:
        """Finds each provider's keys that have the same meaning in several of its types."""
        found: dict[str, dict[str, Counter[str]]] = defaultdict(lambda: defaultdict(Counter))
        for user, arguments in self.arguments.items():
            for path, types in arguments.items():
                key = "_".join(find_key_words(path))
                if key and key not in VAGUE_NOUNS:
                    found[to_general_key(user)][key].update(set(types))
        return {
            provider: {
                key: choose_types(types, key.split("_"))
                for key, types in keys.items()
                if types.total() > 1
            }
            for provider, keys in found.items()
        }

    def list_lines(self) -> dict[str, Line]:
        general = self.list_general_keys()
        lines: dict[str, Line] = defaultdict(dict)
        lines.update((provider, {"arguments": keys}) for provider, keys in general.items())
        for user, arguments in self.arguments.items():
            for path, types in arguments.items():
                words = find_key_words(path)
                chosen = choose_types(types, words)
                # gantrycd-ls only falls back to the provider-wide entry for lowercase keys that
                # don't look like secrets, so the others need an entry for their type.
                needs_row = re.search(r"[A-Z]|secret|token|key|credential|passw", user + path)
                if needs_row or general[to_general_key(user)].get("_".join(words)) != chosen:
                    lines[user].setdefault("arguments", {})[path] = chosen
        for user, arguments in HINTS["arguments"].items():
            lines[user].setdefault("arguments", {}).update(arguments)
        alarm = lines["aws_cloudwatch_metric_alarm"].setdefault("arguments", {})
        for name, types in HINTS["alarm_dimensions"].items():
            alarm[f"dimensions.{name}"] = alarm[f"metric_query.{name}"] = types
        for owner, paths in self.names.items():
            line = lines[strip_version(owner)]
            line["names"] = sorted({*line.get("names", ()), *map(to_table_path, paths)})
        return lines


def find_key_words(path: str) -> list[str]:
    return split_words(path.rpartition(".")[2]) or split_words(path)


def to_general_key(user: str) -> str:
    """Returns the key of the provider-wide entry for a type, such as `aws.*`."""
    return user.removeprefix("data.").partition("_")[0] + ".*"


def to_line_key(reference: Reference) -> str:
    return ("data." if reference.mode == "data" else "") + reference.user_type


def strip_version(resource_type: str) -> str:
    """Removes `_v1`, because most Kubernetes types exist both with and without it."""
    return resource_type.removesuffix("_v1")


def choose_types(types: Counter[str], words: list[str]) -> list[str]:
    """Picks an argument's most frequent target types.

    The list ends with `ANY_TYPE` unless the `words` of the argument's name describe them.
    """
    fitting = [name for name in types if split_words(name)[-1:] == words[-1:]] or [
        name for name in types if set(words) & set(split_words(name)[1:])
    ]
    # If the key says "role", an example that passes a bucket's name is just reusing that name.
    ranked = sorted(fitting or types, key=lambda name: (-types[name], name))
    # An argument that takes a host or address can refer to any type of object.
    is_complete = 0 < len(fitting) <= MAX_TYPES and ADDRESS_WORDS.isdisjoint(words[-1:])
    return sorted(ranked[:MAX_TYPES]) + ([] if is_complete else [ANY_TYPE])


def read_blocks(paths: list[Path]) -> dict[str, Schema]:
    blocks: dict[str, Schema] = {}
    for path in paths:
        for provider in json.loads(path.read_bytes())["provider_schemas"].values():
            for prefix, kind in ("", "resource_schemas"), ("data.", "data_source_schemas"):
                schemas = provider.get(kind, {}).items()
                blocks.update((prefix + name, schema["block"]) for name, schema in schemas)
    return blocks


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("schemas", nargs="+", type=Path)
    parser.add_argument("--sources", required=True, type=Path)
    arguments = parser.parse_args()
    references: Counter[Reference] = Counter()
    for path in arguments.sources.rglob("*"):
        if path.suffix in SUFFIXES and path.is_file():
            references.update(set(scan_text(path.read_text("utf-8", errors="replace"))))
    if not references:
        parser.error(f"{arguments.sources} has no Terraform code")
    lines = Table(read_blocks(arguments.schemas), references).list_lines()
    members = (
        f'"{key}":' + json.dumps(line, sort_keys=True, separators=(",", ":"))
        for key, line in sorted(lines.items())
    )
    print("{", ",\n".join(members), "}", sep="\n")


if __name__ == "__main__":
    main()
