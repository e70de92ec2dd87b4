//! Writes `docs/reference/types.md`, which lists what is compared for each resource type.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;

use gantrycd_identity::internals::{
    Deletion, ENDPOINT_OBJECTS, IdForm, SecondResource, is_type_without_objects, load_all_rows,
    load_all_rules,
};
use gantrycd_identity::overlap::{OverlapEffect, OverlapRole, OverlapRule, RuleEvidence};
use gantrycd_identity::{ImportEffect, ImportEffects, ImportRefusal, ProviderRules, ResourceType};
use gantrycd_support::paths;

use crate::identity::tables::{types_with_generated_form, types_with_import_effects};

const INTRODUCTION: &str = "\
# Resource types

<!-- Generated from the tables in src/identity. CONTRIBUTING.md has the command. -->

This page lists the types for which gantrycd-ls knows more than a recorded [identity](identity.md). \
[Overlaps](../contributing/rules/harm.md#shared-settings-lists-and-parents) explains slots, lists and parents.

- **New id**: the identity of a new resource is [known before its first apply](../guide/next-apply.md).
- **Slot**: the attributes that name the slot, and the result of a second resource.
- **List**: the argument that owns all children, or the types that can own this child.
- **Parent**: whether other types are inside of it, and the types that it is inside of.
- **Survives**: the objects that stay in the cloud when Terraform destroys their resource. These \
facts were read in the sources of the providers, or follow from a slot that survives.
- **Import id**: the `id` of an `import` block, with the recorded attributes in braces, or why the type \
is refused. `{from arn}` is a text that follows from the attribute, such as the name in an ARN. \
After \"not with\" stand the arguments that the fix refuses. An empty cell means that no template is known.

A ✓ after a rule means that two stacks were applied with the real provider and a real server, or \
for AWS with the emulator moto. The other rules were only read: they follow from the schema and the known \
behavior of the type. A ✓ after an import id means that the real provider imported the object from moto, \
and planned no replacement. No import confirms the other ids: those of \
Google and Azure were only read, and a model wrote the rest from its knowledge of the providers.
";

#[test]
fn the_page_of_types_is_up_to_date() {
    let mut page = INTRODUCTION.to_owned();
    for provider in ProviderRules::built_in() {
        _ = write!(page, "\n## {}\n\n", provider.name);
        page += "| type | new id | slot | list | parent | survives | import id |\n|---|---|---|---|---|---|---|\n";
        let general = ResourceType::find(provider.name);
        if !general.keys.rules.is_empty() || general.import.is_some() {
            page += &describe_type("*", general);
        }
        let mut rows = Vec::from_iter(load_all_rows());
        rows.extend(types_with_generated_form().map(|name| (name, ResourceType::find(name))));
        rows.retain(|(name, row)| {
            ProviderRules::for_type(name).name == provider.name
                && (row.has_predictable_id()
                    || own_rules(name, row).next().is_some()
                    || row.second_resource.is_some()
                    || has_own_import(row, general)
                    || !describe_deletion(&row.deletion).is_empty())
        });
        rows.sort_by_key(|(name, _)| *name);
        rows.dedup_by_key(|(name, _)| *name);
        page.extend(rows.iter().map(|(name, row)| describe_type(name, row)));
    }
    page += "\n## Types without a cloud object\n\n| type | import id |\n|---|---|\n";
    let rows = load_all_rows().filter(|(name, _)| is_type_without_objects(name));
    for (name, row) in BTreeMap::from_iter(rows) {
        _ = writeln!(page, "| `{name}` | {} |", describe_import(row));
    }
    page += &describe_import_effects();
    let path = paths::repository().join("docs/reference/types.md");
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        fs::write(&path, &page).unwrap();
    }
    let is_current = fs::read_to_string(path).unwrap() == page;
    assert!(
        is_current,
        "outdated, run the test with GANTRYCD_REGENERATE=1"
    );
}

#[test]
fn each_list_and_parent_has_a_counterpart() {
    for rule in load_all_rules().filter(|rule| rule.role != OverlapRole::Slot) {
        // Two lists that clear their entries harm each other.
        assert!(
            counterparts(rule).next().is_some() || rule.clears,
            "{rule:?}"
        );
        for other in counterparts(rule) {
            let form = |rule: &OverlapRule| {
                (!rule.joins_paths).then_some((
                    rule.scope_parts.len(),
                    rule.key.len(),
                    rule.entry.len(),
                ))
            };
            assert_eq!(form(rule), form(other), "{rule:?}");
        }
    }
}

#[test]
fn each_type_that_can_be_an_endpoint_is_a_parent() {
    for name in ENDPOINT_OBJECTS.keys() {
        let mut rules = own_rules(name, ResourceType::find(name));
        assert!(rules.any(OverlapRule::is_for_host), "{name}");
    }
}

/// The rules of a type, without those for all types.
fn own_rules(name: &str, row: &ResourceType) -> impl Iterator<Item = &'static OverlapRule> {
    let rules = row
        .keys
        .rules
        .iter()
        .chain(&row.keys.readers)
        .map(|id| id.rule());
    rules.filter(move |rule| *rule.resource_type == *name && !rule.is_for_larger_ranges())
}

fn counterparts(rule: &OverlapRule) -> impl Iterator<Item = &'static OverlapRule> {
    rule.related_rules().filter(|other| other.role != rule.role)
}

fn describe_type(name: &str, row: &ResourceType) -> String {
    let cell = |roles: &[OverlapRole]| {
        let rules = own_rules(name, row).filter(|rule| roles.contains(&rule.role));
        let mut texts: Vec<_> = rules.map(describe_rule).collect();
        let second = row
            .second_resource
            .filter(|_| roles.contains(&OverlapRole::Slot));
        texts.extend(second.map(|second| match second {
            SecondResource::Separate => "a second one is a separate object".to_owned(),
            SecondResource::Repeats => "a second one repeats it".to_owned(),
        }));
        texts.dedup();
        texts.join("; ")
    };
    format!(
        "| {} | {} | {} | {} | {} | {} | {} |\n",
        if name == "*" {
            "all types".to_owned()
        } else {
            format!("`{name}`")
        },
        if row.has_predictable_id() { "yes" } else { "" },
        cell(&[OverlapRole::Slot, OverlapRole::Reader]),
        cell(&[OverlapRole::List, OverlapRole::Child]),
        cell(&[OverlapRole::Parent, OverlapRole::Content]),
        describe_deletion(&row.deletion),
        describe_import(row),
    )
}

/// Empty if the object is deleted.
fn describe_deletion(deletion: &Deletion) -> String {
    match deletion {
        Deletion::Deletes => String::new(),
        Deletion::Forgets => "always".to_owned(),
        Deletion::Unknown => "unknown".to_owned(),
        Deletion::KeepsNames(_, kept) => format!("`{}`", kept.join("`, `")),
        Deletion::KeepsApex(_) => "`SOA`, and `NS` of the apex".to_owned(),
    }
}

/// Shows each template by its attributes, without their normal forms.
fn describe_form(form: &IdForm) -> String {
    let parts = form.parts.iter().map(|(prefix, template)| {
        let mut names: Vec<_> = template.attributes().map(|(name, _)| name).collect();
        names.dedup();
        let is_whole = template.attributes().all(|(_, forms)| forms.is_empty());
        let origin = if is_whole { "" } else { "from " };
        format!("{prefix}{{{origin}{}}}", names.join(", "))
    });
    parts.collect::<String>() + form.end
}

fn has_own_import(row: &ResourceType, general: &ResourceType) -> bool {
    describe_import(row) != describe_import(general)
}

fn describe_import(row: &ResourceType) -> String {
    let Some(rule) = &row.import else {
        return String::new();
    };
    let mut text = match rule.form() {
        Ok(form) => format!("`{}`", describe_form(form).replace('|', "\\|")),
        Err(ImportRefusal::NoTemplate) => String::new(),
        Err(refusal) => refusal.to_string(),
    };
    if rule.evidence == RuleEvidence::Run {
        text += " ✓";
    }
    if !rule.refused_with.is_empty() {
        _ = write!(text, "; not with `{}`", rule.refused_with.join("`, `"));
    }
    text
}

const IMPORT_EFFECTS: &str = "
## Arguments that an import does not read

After an import, these arguments replace the object or overwrite its secret, unless \
[`ignore_changes` has them](../contributing/rules/moves.md#an-import-is-not-a-copy). A ? marks those that only may.

Each AWS type with a ✓ after its import id is confirmed: the fix has moved it with the real provider and \
moto, and the plans kept the object and its secrets. A ✓ in this table means that the run also had optional \
replacing or write-only arguments, and the last column has those that it could not confirm. Everything else \
comes from the sources and the offline plans of the providers.

| type | replaces | overwrites | not confirmed |
|---|---|---|---|
";

fn describe_import_effects() -> String {
    let written = load_all_rows().map(|(name, _)| name);
    let mut table = IMPORT_EFFECTS.to_owned();
    for name in BTreeSet::from_iter(types_with_import_effects().chain(written)) {
        let effects = ImportEffects::find(name);
        let Some(effects) = effects.filter(|it| it.run || it.unread().next().is_some()) else {
            continue;
        };
        let [replaces, overwrites] =
            [ImportEffect::Replaces, ImportEffect::Overwrites].map(|effect| {
                let arguments = effects.unread().filter(|it| it.rule.effect == effect);
                let texts = arguments
                    .map(|it| format!("`{}`{}", it.path, if it.rule.may { "?" } else { "" }));
                Vec::from_iter(texts).join(", ")
            });
        let (mark, unconfirmed) = if effects.run {
            let paths = effects.unconfirmed.iter().map(|path| format!("`{path}`"));
            (" ✓", Vec::from_iter(paths).join(", "))
        } else {
            ("", String::new())
        };
        _ = writeln!(
            table,
            "| `{name}`{mark} | {replaces} | {overwrites} | {unconfirmed} |"
        );
    }
    table
}

fn describe_rule(rule: &OverlapRule) -> String {
    let owners =
        BTreeSet::from_iter(counterparts(rule).map(|it| format!("`{}`", it.resource_type)));
    let owners = Vec::from_iter(owners).join(", ");
    let text = match rule.role {
        OverlapRole::Slot => {
            let names = rule.key.iter().filter_map(|part| part.attributes().last());
            let mut names: Vec<_> = names.map(|(name, _)| format!("`{name}`")).collect();
            names.extend(
                rule.scope
                    .filter(|scope| *scope != "global")
                    .map(String::from),
            );
            let effect = match rule.effect {
                OverlapEffect::Fails if rule.is_range => "fails, also if the ranges overlap",
                OverlapEffect::Fails => "fails",
                OverlapEffect::AdoptsIfEqual => "takes over or fails",
                OverlapEffect::Shares => "shared until destroyed",
                _ => "takes over",
            };
            let group = rule.has_entries().then(|| format!(" ({})", rule.group));
            format!(
                "{}: {effect}{}",
                names.join(", "),
                group.unwrap_or_default()
            )
        }
        OverlapRole::List => format!("owns `{}`", rule.list.unwrap()),
        OverlapRole::Child => format!("child of {owners}"),
        OverlapRole::Content if rule.effect == OverlapEffect::Breaks => format!("uses {owners}"),
        OverlapRole::Content if rule.is_for_host() => "inside of its cluster or server".to_owned(),
        OverlapRole::Reader => "its data source reads the slot".to_owned(),
        OverlapRole::Parent => "parent".to_owned(),
        OverlapRole::Content if &*rule.resource_type == "*" && rule.types.names().is_empty() => {
            "inside of each parent whose id starts its own".to_owned()
        }
        OverlapRole::Content => format!(
            "inside of {}",
            Some(&*owners)
                .filter(|it| it.len() < 100)
                .unwrap_or("a parent")
        ),
    };
    match rule.evidence {
        RuleEvidence::Run => text + " ✓",
        RuleEvidence::Read => text,
    }
}
