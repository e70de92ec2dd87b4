"""Finds the ID format, or "form", of one resource type.

Each trial creates a resource with a unique marker in every argument, and then looks for those
markers in the resulting ID. An argument's "owner" is the type whose ID it takes.
"""

import itertools
import re
from dataclasses import dataclass
from typing import Any, NamedTuple

from documentation import Documentation
from mock_cloud import CONFLICT, GENERATED, GUID
from plugin import PLACEMENTS, Config, NoAnswerError, Provider, Schema, create_empty

PLACEHOLDER = re.compile(r"\{([^}|,]+)([^}]*)\}")
AZURE_CONFLICT = re.compile(r'resource with the ID "(.*?)" already exists', re.IGNORECASE)
# This differs from the provider block's subscription, to reveal which of the two an ID uses.
PARENT_SUBSCRIPTION = "22222222-2222-2222-2222-222222222222"
# The ID of a made-up type, for testing whether an argument accepts a parent of any type.
FOREIGN_ID = "/subscriptions/{}/resourceGroups/{}/providers/Microsoft.Probe/things/thing"
# Matches the object names in an ID from the documentation.
SAMPLE_NAME = re.compile(r"(?i)(?<=/resourceGroups/)[^/]+|(?<=/)[a-z][\w-]*\d(?=/|$)")
PLACEMENT_ARGUMENTS = {"project": "@account", "region": "@region", "zone": "@zone"}

# Markers are never reused, because a call that timed out may still hold a lock on its name.
MARKS = itertools.count(1_000_000)


class DoubtError(Exception):
    """The evidence is too weak to add the type to the table, for the given reason."""


@dataclass
class Knowledge:
    documentation: Documentation
    # The entries of `replaces.json`, by type.
    replaces: dict[str, dict[str, list[Any]]]
    # The first ID format of each type for which one is known so far.
    forms: dict[str, str]

    def create_id(self, owner: str) -> str | None:
        """Makes up an ID for an object of the type `owner`, with markers for its names."""
        if owner in self.forms:
            return PLACEHOLDER.sub(lambda it: self.fill(owner, it), self.forms[owner])
        if sample := self.documentation.sample_ids.get(owner):
            sample = re.sub("^/subscriptions/[^/]*", f"/subscriptions/{PARENT_SUBSCRIPTION}", sample)
            # An unmarked name would be mistaken for a fixed segment of the child's ID.
            return SAMPLE_NAME.sub(lambda _: create_mark(), sample)
        return None

    def fill(self, owner: str, placeholder: re.Match[str]) -> str:
        """Makes up a value for one placeholder in the ID format of `owner`."""
        if placeholder[2] == "|id:*":
            return create_foreign_id()
        if placeholder[2].startswith("|id:"):
            return self.create_id(placeholder[2].removeprefix("|id:")) or ""
        is_subscription = placeholder[1] == "@account" and owner.startswith("azurerm_")
        return PARENT_SUBSCRIPTION if is_subscription else create_mark().lower()


class Outcome(NamedTuple):
    # The ID, with `{ARGUMENT}` for each marker and placeholders such as `{@account}` for values
    # from the provider block.
    form: str
    # The actual ID, and the configuration that produced it.
    id: str
    config: Config


def create_mark() -> str:
    return f"Mark{next(MARKS)}x"


def create_foreign_id() -> str:
    return FOREIGN_ID.format(PARENT_SUBSCRIPTION, create_mark())


def list_arguments(form: str) -> list[str]:
    return [it[1] for it in PLACEHOLDER.finditer(form) if not it[1].startswith("@")]


class TypeTrials:
    def __init__(self, provider: Provider, name: str, knowledge: Knowledge) -> None:
        self.provider, self.name, self.knowledge = provider, name, knowledge
        self.is_azure = provider.name == "azurerm"
        self.block: Schema = provider.schemas["resource_schemas"][name]["block"]
        self.attributes: dict[str, Schema] = self.block["attributes"]
        self.traits = knowledge.replaces.get(name, {})
        # The arguments that are given an ID rather than a plain marker, each with that ID's type.
        self.owners: dict[str, str] = {}

    def find_line(self) -> dict[str, Any]:
        """Returns the type's entry for `ids.json`, or raises `DoubtError`."""
        try:
            outcome = self.find_outcome()
            self.check_form(outcome.form)
            find_conflict = self.find_azure_conflict if self.is_azure else self.find_google_conflict
            on_conflict = find_conflict(outcome)
            form = PLACEHOLDER.sub(lambda it: self.write_template(it, outcome.form), outcome.form)
        except NoAnswerError as error:
            raise DoubtError(f"no answer: {error}") from error
        return {"id": [form], "on_conflict": on_conflict}

    def find_outcome(self) -> Outcome:
        find_owner = self.knowledge.documentation.find_owner
        owners = {it: owner for it in self.attributes if (owner := find_owner(self.name, it))}
        # Most Google arguments accept a name as well as an ID, so try plain names first.
        if not self.is_azure:
            try:
                outcome = self.find_stable_outcome()
                if outcome.form.startswith("projects/") or not owners:
                    return outcome
            except DoubtError:
                if not owners:
                    raise
        self.owners = owners
        outcome = self.find_stable_outcome()
        # An argument in the middle of the path, such as `product_id`, really takes a name.
        names = re.findall(r"/\{(\w+)\|id\}", outcome.form)
        self.owners = {it: owner for it, owner in owners.items() if it not in names}
        return self.find_stable_outcome() if names else outcome

    def find_stable_outcome(self) -> Outcome:
        """Finds the ID format, and verifies that no other optional argument changes it."""
        optional = {
            name
            for name, attribute in self.attributes.items()
            if attribute.get("optional") and attribute["type"] == "string" and name != "id"
        }
        try:
            full = self.run(optional)
            if self.run(optional & set(list_arguments(full.form))).form == full.form:
                return full
        except (DoubtError, NoAnswerError):
            # The provider can't parse one of the optional values, so try them one at a time.
            pass
        needed = optional & {"name", *PLACEMENT_ARGUMENTS, "location"}
        outcome = self.run(needed)
        for name in sorted(optional - needed):
            form = self.find_form(needed | {name})
            # If an `_id` argument is rejected, it may be for a different kind of parent.
            if form != outcome.form and (form or name.endswith("_id") and name in self.traits):
                raise DoubtError(f"an optional argument may change the id: {name}")
        return outcome

    def find_form(self, optional: set[str], **values: str) -> str | None:
        try:
            return self.run(optional, **values).form
        except (DoubtError, NoAnswerError):
            return None

    def run(self, optional: set[str], **values: str) -> Outcome:
        """Creates a resource with its required arguments, the `optional` ones and `values`."""
        config = fill_required(self.block) | {name: create_mark() for name in optional}
        for name, owner in self.owners.items():
            if isinstance(config[name], str):
                config[name] = self.knowledge.create_id(owner) or config[name]
        config |= values
        creation = self.provider.create(self.name, config)
        found = creation.id
        if self.is_azure:
            conflict = AZURE_CONFLICT.search(creation.error)
            found = conflict[1] if conflict else None
        if not found:
            raise DoubtError(f"no id: {creation.error[:300]!r}")
        return Outcome(self.to_form(found, config), found, config)

    def to_form(self, text: str, config: Config) -> str:
        """Turns an ID into a format by replacing each configured value with a placeholder."""
        for name, value in config.items():
            if isinstance(value, str) and "/" in value:
                # Providers normalize the case of an ID's fixed segments. Some also substitute the
                # provider block's subscription, so they can't reach a parent in another one.
                for parent in value, value.replace(PARENT_SUBSCRIPTION, GUID):
                    text = re.sub(re.escape(parent), f"{{{name}|id}}", text, flags=re.IGNORECASE)
            elif type(value) in (str, int):
                text = text.replace(str(value), f"{{{name}}}")
                text = text.replace(str(value).lower(), f"{{{name}|lower}}")
        for part, value in PLACEMENTS[self.provider.name].items():
            text = text.replace(value, f"{{{part}}}")
        return text

    def check_form(self, form: str) -> None:
        """Raises `DoubtError` unless the format is safe to use for predicting IDs."""
        fixed = PLACEHOLDER.sub("\0", form)
        if re.search(f"(?i)\\d{{7}}|{GENERATED}|//|/$|/[01](/|$)", fixed):
            raise DoubtError(f"a part of the id is no whole argument: {form}")
        if re.search("[^/|]\0|\0[^/|]|\0.*\\|.*\\|", fixed):
            raise DoubtError(f"the id cannot be split: {form}")
        if fixed == "\0":
            raise DoubtError(f"the id is that of its parent: {form}")
        start = "/subscriptions/{@account}/" if self.is_azure else "projects/{project}/"
        if not form.startswith(start) and not re.match(r"\{\w+\|id\}", form):
            raise DoubtError(f"the id starts with no subscription, project or parent: {form}")
        sample = self.knowledge.documentation.sample_ids.get(self.name)
        if sample and not re.fullmatch(re.escape(fixed).replace("\0", ".+"), sample, re.IGNORECASE):
            raise DoubtError(f"the manual shows another id: {form}")
        for name in list_arguments(form):
            if name not in self.traits:
                raise DoubtError(f"an argument does not replace the object: {name}")
            # gantrycd-ls compares names with the ID in the state, but not projects or parent IDs,
            # so only names must be certain to force replacement.
            is_compared = f"{{{name}|id}}" not in form and (self.is_azure or name != "project")
            if is_compared and "may" in self.traits[name]:
                raise DoubtError(f"an argument only may replace the object: {name}")
            if self.is_azure and name == "location":
                raise DoubtError(f"a location has several spellings: {form}")

    def find_azure_conflict(self, outcome: Outcome) -> str:
        """Confirms that a duplicate fails to create.

        The "already exists" error might name a different object, so the importer must accept the ID
        too.
        """
        requests = self.provider.cloud.requests
        requests.clear()
        error = self.provider.import_object(self.name, outcome.id)
        # Some importers accept the ID but then fail, because the mock returns the wrong kind of
        # object.
        if error and not any(it.path.lower() == outcome.id.lower() for it in requests):
            raise DoubtError(f"the importer refuses the id: {outcome.form} {error[:200]!r}")
        return "fails"

    def find_google_conflict(self, outcome: Outcome) -> str:
        """Finds out whether a duplicate "fails" or "adopts" the existing object.

        This is only known for the standard methods of Google's APIs.
        """
        cloud = self.provider.cloud
        self.provider.create(self.name, outcome.config)
        collection, _, name = outcome.id.rpartition("/")
        requests = [it for it in cloud.requests if outcome.id.split("/")[1] in it.path]
        if len(requests) < 2 or not requests[-1].path.endswith(outcome.id):
            raise DoubtError(f"the id is not the path of the object: {outcome.form}")
        write = requests[0]
        if write.method == "PATCH" and write.path.endswith(outcome.id):
            return "adopts"
        if write.method != "POST" or not write.path.endswith(collection) or name not in write.content:
            raise DoubtError(f"the creation is no standard method: {write.method} {outcome.form}")
        cloud.has_object = True
        try:
            error = self.provider.create(self.name, outcome.config).error
        finally:
            cloud.has_object = False
        if CONFLICT not in error:
            raise DoubtError(f"the provider hides a conflict: {outcome.form}")
        return "fails"

    def write_template(self, placeholder: re.Match[str], form: str) -> str:
        """Completes a placeholder for the table, adding its parent type or confirmed default."""
        name, normal_form = placeholder.groups()
        if name.startswith("@"):
            if not self.is_azure:
                raise DoubtError(f"no argument overrides the provider block: {form}")
            return placeholder[0]
        optional = {it for it in list_arguments(form) if self.attributes[it].get("optional")}
        if normal_form == "|id":
            return f"{{{name}|id:{self.find_id_type(name, optional, form)}}}"
        if name not in optional:
            return placeholder[0]
        # Unless a trial confirms the default, no ID is predicted for a block that omits the
        # argument.
        constants = [it["default"] for it in self.traits[name] if isinstance(it, dict)]
        kind = "=" if "removed" in self.traits[name] else "?"
        defaults = {f"{kind}{constant}": constant for constant in constants}
        if part := PLACEMENT_ARGUMENTS.get(name):
            defaults[part] = f"{{{part}}}"
        without = self.find_form(optional - {name}) if defaults else None
        for default, text in defaults.items():
            if without == form.replace(placeholder[0], text):
                return f"{{{name}{normal_form}, {default}}}"
        return placeholder[0]

    def find_id_type(self, name: str, optional: set[str], form: str) -> str:
        """Returns the type whose ID an argument takes, or `*` if it accepts any type."""
        if self.is_azure and self.find_form(optional, **{name: create_foreign_id()}) == form:
            return "*"
        if self.owners[name] not in self.knowledge.forms:
            raise DoubtError(f"the parent has no form: {self.owners[name]}")
        return self.owners[name]


def fill_required(block: Schema) -> Config:
    """Builds a block with marker values for its required arguments and nested blocks."""
    config = create_empty(block)
    for name, attribute in block.get("attributes", {}).items():
        if attribute.get("required"):
            config[name] = create_value(attribute.get("type"))
    for name, nested in block.get("block_types", {}).items():
        if nested.get("min_items"):
            content = fill_required(nested["block"])
            config[name] = content if config[name] is None else [content]
    return config


def create_value(value_type: str | list[Any] | None) -> object:
    match value_type:
        case "string":
            return create_mark()
        case "number":
            return next(MARKS)
        case "bool":
            return False
        case ["list" | "set", element]:
            return [create_value(element)]
        case ["map", element]:
            return {"key": create_value(element)}
        case ["object", attributes]:
            return {name: create_value(it) for name, it in attributes.items()}
        case _:
            return None
