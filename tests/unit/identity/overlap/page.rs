//! Generates `docs/reference/types.md`, which lists what is compared for each resource type, and
//! tests that the committed page is up to date. Set `GANTRYCD_REGENERATE=1` to rewrite it. Two more
//! tests check that the overlap rules behind the page are consistent.
//!
//! Overlap rules describe how different resources conflict. A *slot* fits only one resource, such
//! as a bucket's policy. A *list* is managed by one resource, which removes any *child* that
//! another adds. A *parent*, such as a DNS zone, can't be destroyed without affecting its
//! *content*.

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
use indoc::indoc;

use crate::identity::stores_page::describe_stores;
use crate::identity::tables::{types_with_generated_form, types_with_import_effects};

const INTRODUCTION: &str = "\
# Resource types

<!-- Generated from the tables in src/identity. CONTRIBUTING.md has the command. -->

This page lists the resource types that gantrycd-ls has extra rules for, beyond reading their \
[identity](identity.md) from state. For an introduction to slots, lists and parents, see \
[Overlaps](identity.md#overlaps).

- **New ID**: whether a new resource's identity can be \
[predicted before its first apply](../guide/changes.md#what-the-next-apply-does).
- **Slot**: the attributes that identify the slot, and what happens when a second resource uses it.
- **List**: the argument that is authoritative for all of the object's children or, for a child, \
the types that can own it.
- **Parent**: whether the object contains other objects, and which types can contain it.
- **Survives**: which objects stay in the cloud when Terraform destroys the resource. This comes \
from the providers' source code, or is inferred from a slot that survives.
- **Import ID**: the format of the `id` in an `import` block, or the reason why gantrycd-ls won't \
import the type. Braces stand for attributes in the state, and `{from arn}` for a value derived \
from an attribute, such as the name in an ARN. If the resource sets an argument listed after \
\"not with\", the fix won't import it. An empty cell means that the format is unknown.

A ✓ after a rule means that it was tested by applying two stacks with the real provider, against a \
real server or, for AWS, the moto emulator. Rules without a ✓ are untested: they are based on the \
provider's schema and the type's known behavior.

A ✓ after an import ID means that the real provider imported the object from moto and didn't plan \
to replace it. Import IDs without a ✓ are untested. The Google and Azure formats were looked up, \
and the rest were written by a language model from its knowledge of the providers.
";

#[test]
fn generated_reference_page_of_resource_types_is_up_to_date() {
    let mut page = INTRODUCTION.to_owned() + &describe_stores();
    for provider in ProviderRules::built_in() {
        _ = write!(page, "\n## {}\n\n", provider.name);
        page += "| type | new ID | slot | list | parent | survives | import ID |\n\
                 |---|---|---|---|---|---|---|\n";
        // Looking up the provider's own name yields the entry that all of its types inherit.
        let provider_defaults = ResourceType::find(provider.name);
        if !provider_defaults.keys.rules.is_empty() || provider_defaults.import.is_some() {
            page += &describe_type("*", provider_defaults);
        }
        // Start from the handwritten type entries, and add the types with a generated ID pattern.
        let mut entries = Vec::from_iter(load_all_rows());
        entries.extend(types_with_generated_form().map(|name| (name, ResourceType::find(name))));
        // List only this provider's types, and only those with something to show.
        entries.retain(|(name, entry)| {
            ProviderRules::for_type(name).name == provider.name
                && (entry.has_predictable_id()
                    || own_rules(name, entry).next().is_some()
                    || entry.second_resource.is_some()
                    || has_own_import(entry, provider_defaults)
                    || !describe_deletion(&entry.deletion).is_empty())
        });
        entries.sort_by_key(|(name, _)| *name);
        entries.dedup_by_key(|(name, _)| *name);
        page.extend(
            entries
                .iter()
                .map(|(name, entry)| describe_type(name, entry)),
        );
    }
    page += "\n## Types without a cloud object\n\n| type | import ID |\n|---|---|\n";
    let entries = load_all_rows().filter(|(name, _)| is_type_without_objects(name));
    for (name, entry) in BTreeMap::from_iter(entries) {
        _ = writeln!(page, "| `{name}` | {} |", describe_import(entry));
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

/// A conflict is found by comparing keys, which are hashes of the arguments that identify the
/// object. A list's key must therefore be able to equal its child's, and a parent's that of its
/// content.
#[test]
fn parent_and_child_conflict_rules_come_in_pairs_with_keys_of_equal_length() {
    for rule in load_all_rules().filter(|rule| rule.role != OverlapRole::Slot) {
        // A list that removes all children when destroyed needs no counterpart, because two such
        // lists already conflict with each other.
        assert!(
            counterparts(rule).next().is_some() || rule.clears,
            "{rule:?}"
        );
        for other in counterparts(rule) {
            // Two keys can only be equal if they have the same number of parts, unless the parts
            // are joined into one path.
            let key_shape = |rule: &OverlapRule| {
                (!rule.joins_paths).then_some((
                    rule.scope_parts.len(),
                    rule.key.len(),
                    rule.entry.len(),
                ))
            };
            assert_eq!(key_shape(rule), key_shape(other), "{rule:?}");
        }
    }
}

/// Another provider can connect to a cluster or database server and create objects in it, which
/// makes the server their parent.
#[test]
fn every_cluster_or_database_server_type_is_declared_the_parent_of_the_objects_it_hosts() {
    for name in ENDPOINT_OBJECTS.keys() {
        let mut rules = own_rules(name, ResourceType::find(name));
        assert!(rules.any(OverlapRule::is_for_host), "{name}");
    }
}

/// Returns a type's own overlap rules, leaving out those that apply to all types and those that are
/// derived from an IP range rule.
fn own_rules(name: &str, entry: &ResourceType) -> impl Iterator<Item = &'static OverlapRule> {
    let rules = entry
        .keys
        .rules
        .iter()
        .chain(&entry.keys.readers)
        .map(|id| id.rule());
    rules.filter(move |rule| *rule.resource_type == *name && !rule.is_for_larger_ranges())
}

/// Returns the rules on the other side of a relationship, such as the children of a list.
fn counterparts(rule: &OverlapRule) -> impl Iterator<Item = &'static OverlapRule> {
    rule.related_rules().filter(|other| other.role != rule.role)
}

/// Renders a type's row in the table. The name `*` stands for all types of a provider.
fn describe_type(name: &str, entry: &ResourceType) -> String {
    // Renders the cell for the rules with these roles.
    let cell = |roles: &[OverlapRole]| {
        let rules = own_rules(name, entry).filter(|rule| roles.contains(&rule.role));
        let mut texts: Vec<_> = rules.map(describe_rule).collect();
        let second = entry
            .second_resource
            .filter(|_| roles.contains(&OverlapRole::Slot));
        texts.extend(second.map(|second| match second {
            SecondResource::Separate => "a second resource creates a separate object".to_owned(),
            SecondResource::Repeats => "a second resource changes nothing".to_owned(),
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
        if entry.has_predictable_id() {
            "yes"
        } else {
            ""
        },
        cell(&[OverlapRole::Slot, OverlapRole::Reader]),
        cell(&[OverlapRole::List, OverlapRole::Child]),
        cell(&[OverlapRole::Parent, OverlapRole::Content]),
        describe_deletion(&entry.deletion),
        describe_import(entry),
    )
}

/// Renders the "survives" cell, which is empty if destroying the resource deletes the object.
fn describe_deletion(deletion: &Deletion) -> String {
    match deletion {
        Deletion::Deletes => String::new(),
        Deletion::Forgets => "always".to_owned(),
        Deletion::Unknown => "unknown".to_owned(),
        Deletion::KeepsNames(_, kept) => format!("`{}`", kept.join("`, `")),
        Deletion::KeepsApex(_) => "`SOA` records, and `NS` records at the zone apex".to_owned(),
    }
}

/// Renders an import ID format, with `{name}` for an attribute and `{from name}` for a value
/// derived from one.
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

/// Whether a type's import ID differs from its provider's default.
fn has_own_import(entry: &ResourceType, provider_defaults: &ResourceType) -> bool {
    describe_import(entry) != describe_import(provider_defaults)
}

/// Renders the "import ID" cell.
fn describe_import(entry: &ResourceType) -> String {
    let Some(rule) = &entry.import else {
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

const IMPORT_EFFECTS: &str = indoc! {"

    ## Arguments that an import does not read

    After an import, the arguments below force replacement or overwrite the object's secret, unless they are [listed in `ignore_changes`](../guide/changes.md#2-finish-the-move). A question mark means that the argument may have this effect, but it isn't certain.

    Every AWS type with a ✓ after its import ID has been tested: the fix moved it using the real provider and moto, and the resulting plans kept the object and its secrets. A ✓ in the table below means that the test also set optional arguments that force replacement or are write-only, and the last column lists the ones it couldn't confirm. Everything else is based on the providers' source code and on offline plans.

    | type | replaces | overwrites | not confirmed |
    |---|---|---|---|
"};

/// Renders the section on arguments that an import doesn't read.
fn describe_import_effects() -> String {
    let handwritten_types = load_all_rows().map(|(name, _)| name);
    let mut table = IMPORT_EFFECTS.to_owned();
    for name in BTreeSet::from_iter(types_with_import_effects().chain(handwritten_types)) {
        let effects = ImportEffects::find(name);
        // List a type if its import was tested (`run`), or if it has arguments that an import
        // doesn't read.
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

/// Renders one rule for the "slot", "list" or "parent" cell, with a ✓ if it was tested with the
/// real provider.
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
                OverlapEffect::Fails if rule.is_range => "fails, even if the ranges only overlap",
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
        OverlapRole::Content if rule.is_for_host() => "inside its cluster or server".to_owned(),
        OverlapRole::Reader => "its data source reads the slot".to_owned(),
        OverlapRole::Parent => "parent".to_owned(),
        OverlapRole::Content if &*rule.resource_type == "*" && rule.types.names().is_empty() => {
            "inside any parent whose ID is a prefix of its own".to_owned()
        }
        // A long list of parent types wouldn't fit in the cell.
        OverlapRole::Content => format!(
            "inside {}",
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
