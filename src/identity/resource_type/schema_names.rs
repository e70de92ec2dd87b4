//! Supports the tests that check our resource type tables against the real provider schemas.
//!
//! The tables refer to types and attributes by name, so a typo or a provider change would silently
//! disable a rule. [`schema_names`] lists the names that must exist, and
//! [`has_unchecked_data_source`] finds the data sources that the tables don't cover.

use crate::EndpointObject;
use crate::naming::is_name_argument;
use crate::overlap::{OverlapRole, RuleId};
use crate::tables::load_all_rows;
use crate::template::ValueTemplate;

use super::{ProviderRules, ResourceType};

/// Lists each block that a provider's table entries refer to, with the attributes that its schema
/// must contain. A block is written as `TYPE` or `data.TYPE`, and may be listed more than once.
/// `a.b` is an attribute of a nested block or object.
pub fn schema_names(provider: &str) -> Vec<(String, Vec<String>)> {
    let mut blocks = Vec::new();
    for (name, row) in load_all_rows() {
        if ProviderRules::for_type(name).name != provider {
            continue;
        }
        if let Some((_, argument)) = row.reads {
            blocks.push((format!("data.{name}"), vec![argument.to_owned()]));
        }
        if !row.keys.readers.is_empty() {
            blocks.push((format!("data.{name}"), names_in_rules(&row.keys.readers)));
            if !has_own_rules(name, row) {
                continue;
            }
        }
        let mut own = names_in_rules(&row.keys.rules);
        if let Some(object) = EndpointObject::find(name) {
            own.extend(object.addresses().map(String::from));
            blocks.extend(
                object
                    .data_id()
                    .map(|id| (format!("data.{name}"), vec![id.to_owned()])),
            );
        }
        // The arguments in a generated form came from the real provider, so they need no record.
        let in_id = (row.used_arguments())
            .filter(|it| !row.has_generated_form || row.adopts_with == Some(it))
            .filter(|it| (provider, *it) != ("aws", "region"));
        let changed = row.renames.iter().chain(&row.uncompared).copied();
        let references = row.keys.references();
        let references =
            references.flat_map(|(attribute, argument)| argument.into_iter().chain([attribute]));
        own.extend(in_id.chain(changed).chain(references).map(String::from));
        let further = row.further_ids.iter().filter(|(it, _)| **it != "name");
        let further = further.flat_map(|(it, rule)| rule.changes_with.iter().chain([it]));
        let inherited = &ResourceType::find(provider).names;
        let names = row.names.iter().filter(|it| !inherited.contains(it));
        own.extend(
            (further
                .chain(&row.echoes)
                .chain(&row.free_names)
                .chain(names))
            .map(|it| (*it).to_owned()),
        );
        // Entries for data sources and newer types inherit the provider's default import template,
        // `{id}`.
        let imported = row.import.iter().flat_map(|rule| rule.attributes());
        let imported = imported.filter(|name| *name != "id");
        own.extend(imported.map(String::from));
        let settings = row.holds_no_data_with.iter().chain(&row.promoted_with);
        let contents = (settings.map(|it| it.argument))
            .chain(row.holds_data_if_ignored.iter().copied())
            .chain(row.value_rules.iter().map(|it| it.argument));
        own.extend(contents.map(String::from));
        if (row.short_id.is_some() || row.carries_id || row.holds_data || row.is_key)
            && own.is_empty()
            && !row.has_generated_form
        {
            own.push("id".to_owned());
        }
        if let Some(search) = &row.search {
            let tags = search.tags_argument.into_iter().map(String::from);
            if search.is_list || search.tags_argument.is_some() {
                blocks.push((format!("data.{name}"), tags.collect()));
            }
            if search.finds == name {
                own.extend(search.attributes().map(String::from));
            }
        }
        if let Some(data) = &row.data_source {
            let shared = data.attributes.split(' ').map(String::from);
            own.extend(shared.clone().chain(data.lookup.values().cloned()));
            let lookup = data
                .lookup
                .keys()
                .chain(data.fallback.iter().map(|(argument, _)| argument));
            blocks.push((
                format!("data.{name}"),
                shared.chain(lookup.cloned()).collect(),
            ));
        }
        match name {
            _ if own.is_empty() && !has_own_rules(name, row) => {}
            "aws_ssoadmin_instances" | "google_iam_policy" => {
                blocks.push((format!("data.{name}"), own))
            }
            _ => blocks.push((name.to_owned(), own)),
        }
    }
    blocks
}

/// Whether resources of a type are compared across stacks, but we can't tell which object the data
/// source of the same name reads. `attributes` lists the attributes of the resource and of the data
/// source, and `arguments` lists the data source's arguments.
pub fn has_unchecked_data_source(name: &str, attributes: [&[&str]; 2], arguments: &[&str]) -> bool {
    let row = ResourceType::find(name);
    let [has_id, finds_id] = attributes.map(|names| {
        let attribute = row.id_from.iter().flatten().next();
        row.foreign_id.is_none() && attribute.is_some_and(|it| names.contains(it))
    });
    let asks_by_name = arguments.iter().any(|it| is_name_argument(name, it));
    let has_slot = row
        .keys
        .rules
        .iter()
        .any(|id| id.rule().role == OverlapRole::Slot);
    let finds_id = finds_id && row.terraform_identity.is_none() || row.data_arn.is_some();
    let is_reader = finds_id && asks_by_name
        || row.reads.is_some()
        || row.search.is_some()
        || !row.keys.readers.is_empty();
    (has_id || has_slot || row.terraform_identity.is_some()) && !is_reader
}

fn has_own_rules(name: &str, row: &ResourceType) -> bool {
    row.keys
        .rules
        .iter()
        .any(|id| *id.rule().resource_type == *name)
}

/// Lists the attributes that the given overlap rules use. Rules for all types (`*`) are skipped,
/// because only some types have their attributes.
fn names_in_rules(ids: &[RuleId]) -> Vec<String> {
    let mut names = Vec::new();
    for rule in ids
        .iter()
        .map(|id| id.rule())
        .filter(|it| &*it.resource_type != "*")
    {
        let replacing = rule.replacing_attributes_beside_key();
        let plain = rule.naming_attributes().chain(rule.list).chain(replacing);
        let conditions = rule
            .unless
            .keys()
            .copied()
            .chain(rule.destroys_with)
            .chain(rule.survives_with);
        names.extend(plain.chain(conditions).map(String::from));
        // The fields inside a JSON document aren't part of the schema.
        if let Some(list) = rule.list.filter(|list| !list.ends_with("_data")) {
            let nested = rule.entry.iter().flat_map(ValueTemplate::attributes);
            let nested = nested.filter(|(name, _)| *name != ".");
            names.extend(nested.map(|(name, _)| format!("{list}.{name}")));
        }
    }
    names
}
