"""Finds the id form of one type. Each trial creates a resource whose arguments are marked."""

import itertools
import re
from dataclasses import dataclass
from typing import Any, NamedTuple

from documentation import Documentation
from mock_cloud import CONFLICT, GENERATED, GUID
from plugin import PLACEMENTS, Config, NoAnswerError, Provider, Schema, create_empty

PLACEHOLDER = re.compile(r"\{([^}|,]+)([^}]*)\}")
AZURE_CONFLICT = re.compile(r'resource with the ID "(.*?)" already exists', re.IGNORECASE)
# It differs from that of the provider block, to show which of them an id has.
PARENT_SUBSCRIPTION = "22222222-2222-2222-2222-222222222222"
FOREIGN_ID = "/subscriptions/{}/resourceGroups/{}/providers/Microsoft.Probe/things/thing"
SAMPLE_NAME = re.compile(r"(?i)(?<=/resourceGroups/)[^/]+|(?<=/)[a-z][\w-]*\d(?=/|$)")
PLACEMENT_ARGUMENTS = {"project": "@account", "region": "@region", "zone": "@zone"}

# No two trials share a mark, because an abandoned call can still hold a lock on its name.
MARKS = itertools.count(1_000_000)


class DoubtError(Exception):
    """The reason why a type gets no line."""


@dataclass
class Knowledge:
    documentation: Documentation
    # The lines of `replaces.json`.
    replaces: dict[str, dict[str, list[Any]]]
    # The first id form of each type that has one so far.
    forms: dict[str, str]

    def create_id(self, owner: str) -> str | None:
        """A marked id of an object of this type."""
        if owner in self.forms:
            return PLACEHOLDER.sub(lambda it: self.fill(owner, it), self.forms[owner])
        if sample := self.documentation.sample_ids.get(owner):
            sample = re.sub("^/subscriptions/[^/]*", f"/subscriptions/{PARENT_SUBSCRIPTION}", sample)
            # An unmarked name would pass for a fixed word in the id of a child.
            return SAMPLE_NAME.sub(lambda _: create_mark(), sample)
        return None

    def fill(self, owner: str, placeholder: re.Match[str]) -> str:
        if placeholder[2] == "|id:*":
            return create_foreign_id()
        if placeholder[2].startswith("|id:"):
            return self.create_id(placeholder[2].removeprefix("|id:")) or ""
        is_subscription = placeholder[1] == "@account" and owner.startswith("azurerm_")
        return PARENT_SUBSCRIPTION if is_subscription else create_mark().lower()


class Outcome(NamedTuple):
    # The id, with `{ARGUMENT}` for each marked value and `{@account}` for the provider's own.
    form: str
    # The id itself, and the configuration that gave it.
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
        # The arguments that get an id, each with the type of that id.
        self.owners: dict[str, str] = {}

    def find_line(self) -> dict[str, Any]:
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
        # Most arguments of Google take a name as well as an id.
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
        # An argument within a path, such as `product_id`, takes a name after all.
        names = re.findall(r"/\{(\w+)\|id\}", outcome.form)
        self.owners = {it: owner for it, owner in owners.items() if it not in names}
        return self.find_stable_outcome() if names else outcome

    def find_stable_outcome(self) -> Outcome:
        """An outcome whose form no other optional argument changes."""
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
            # The provider cannot parse one of the optional values, so each gets its own trial.
            pass
        needed = optional & {"name", *PLACEMENT_ARGUMENTS, "location"}
        outcome = self.run(needed)
        for name in sorted(optional - needed):
            form = self.find_form(needed | {name})
            # A refused id may be that of another kind of parent.
            if form != outcome.form and (form or name.endswith("_id") and name in self.traits):
                raise DoubtError(f"an optional argument may change the id: {name}")
        return outcome

    def find_form(self, optional: set[str], **values: str) -> str | None:
        try:
            return self.run(optional, **values).form
        except (DoubtError, NoAnswerError):
            return None

    def run(self, optional: set[str], **values: str) -> Outcome:
        """Creates a resource with the required arguments and these optional ones."""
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
        for name, value in config.items():
            if isinstance(value, str) and "/" in value:
                # Providers correct the case of the fixed words in an id. Some take the subscription
                # from their block, and so cannot reach a parent in another one.
                for parent in value, value.replace(PARENT_SUBSCRIPTION, GUID):
                    text = re.sub(re.escape(parent), f"{{{name}|id}}", text, flags=re.IGNORECASE)
            elif type(value) in (str, int):
                text = text.replace(str(value), f"{{{name}}}")
                text = text.replace(str(value).lower(), f"{{{name}|lower}}")
        for part, value in PLACEMENTS[self.provider.name].items():
            text = text.replace(value, f"{{{part}}}")
        return text

    def check_form(self, form: str) -> None:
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
            # Names are compared with the recorded id. Placements and the ids of parents are not.
            is_compared = f"{{{name}|id}}" not in form and (self.is_azure or name != "project")
            if is_compared and "may" in self.traits[name]:
                raise DoubtError(f"an argument only may replace the object: {name}")
            if self.is_azure and name == "location":
                raise DoubtError(f"a location has several spellings: {form}")

    def find_azure_conflict(self, outcome: Outcome) -> str:
        """The error can name another object than the resource, so the importer must accept its id."""
        requests = self.provider.cloud.requests
        requests.clear()
        error = self.provider.import_object(self.name, outcome.id)
        # Some importers go on to read the object, and find that the mock has another kind.
        if error and not any(it.path.lower() == outcome.id.lower() for it in requests):
            raise DoubtError(f"the importer refuses the id: {outcome.form} {error[:200]!r}")
        return "fails"

    def find_google_conflict(self, outcome: Outcome) -> str:
        """Only the standard methods of Google's APIs have a known result for an existing object."""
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
        # Without a confirmed default, a block that omits the argument gets no id.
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
        if self.is_azure and self.find_form(optional, **{name: create_foreign_id()}) == form:
            return "*"
        if self.owners[name] not in self.knowledge.forms:
            raise DoubtError(f"the parent has no form: {self.owners[name]}")
        return self.owners[name]


def fill_required(block: Schema) -> Config:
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
