//! The `index status` and `index duplicates` commands, which report on the whole organization index
//! (the database to which repositories publish their resources).
//!
//! `status` lists the published stacks by repository, and points out states that are published
//! under more than one name. `duplicates` lists the cloud objects that more than one state manages.

use std::collections::BTreeMap;
use std::time::SystemTime;

use gantrycd_base::text::{count_noun, escape_control_characters};
use gantrycd_checks::format_age;
use gantrycd_inputs::published::IndexRow;
use gantrycd_organization_index::client::{IndexServer, ListedStack};
use gantrycd_views::report::json::FORMAT_VERSION;
use serde_json::{Value, json};

use crate::{OutputFormat, print, print_json};

use super::owners::describe_with_link;
use super::with_connection;

pub(super) fn print_status(server: &IndexServer) -> Result<(), String> {
    let (version, stacks) = with_connection(server, async |index| {
        Ok((index.schema_version().await?, index.list_stacks().await?))
    })?;
    let repositories: Vec<_> = stacks
        .chunk_by(|a, b| a.repository == b.repository)
        .collect();
    let mut out = format!(
        "{server}: version {version}, {} in {}\n",
        count_noun(stacks.len(), "stack"),
        count_noun(repositories.len(), "repository"),
    );
    for stacks in repositories {
        let hidden = if stacks[0].is_hidden { " (hidden)" } else { "" };
        out += &format!("\n{}{hidden}\n", stacks[0].repository);
        let width = stacks.iter().map(|it| it.name.chars().count()).max();
        for stack in stacks {
            let age = SystemTime::now().duration_since(stack.published_at);
            let age = format_age(age.unwrap_or_default());
            let width = width.unwrap_or(0);
            out += &format!("  {:width$}  published {age} ago\n", stack.name);
        }
    }
    print(&(out + &describe_shared_states(&stacks)))
}

/// Describes the states that are published under several names. Those without a known backend
/// location are listed separately, because they may be copies.
fn describe_shared_states(stacks: &[ListedStack]) -> String {
    let mut by_state: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for stack in stacks {
        let name = format!("{} in {}", stack.name, stack.repository);
        let state = (stack.state_key, stack.backend_key);
        by_state.entry(state).or_default().push(name);
    }
    by_state.retain(|_, names| names.len() > 1);
    let section = |title: &str, has_address: bool| {
        let shared = by_state
            .iter()
            .filter(|((_, backend), _)| backend.is_some() == has_address);
        let mut lines: Vec<_> = shared
            .map(|(_, it)| format!("  {}\n", it.join(", ")))
            .collect();
        lines.sort();
        (!lines.is_empty()).then(|| format!("\n{title}:\n{}", lines.concat()))
    };
    let sections = [
        section(
            "The same state is published under several names. Remove the old names with \
             `gantrycd-ls index forget`",
            true,
        ),
        section(
            "These stacks share a state lineage but their backend locations are unknown, so they \
             are either copies or old names for the same stack",
            false,
        ),
    ];
    sections.into_iter().flatten().collect()
}

pub(super) fn print_duplicates(server: &IndexServer, format: OutputFormat) -> Result<(), String> {
    let duplicates = with_connection(server, async |index| index.list_duplicates().await)?;
    if format == OutputFormat::Json {
        let duplicates: Vec<_> = duplicates.iter().map(|it| duplicate_json(it)).collect();
        return print_json(&json!({ "version": FORMAT_VERSION, "duplicates": duplicates }));
    }
    let mut out = String::new();
    for claims in &duplicates {
        if let Some(object) = &claims[0].object {
            let realm = object.realm.as_ref().map(|realm| format!("realm {realm}"));
            let realm = realm.unwrap_or_else(|| "no realm".to_owned());
            let line = format!("{} ({}, {realm})", object.id, object.resource_type);
            out += &(escape_control_characters(&line) + "\n");
        }
        out.extend(
            claims
                .iter()
                .map(|it| format!("  {}\n", describe_with_link(it))),
        );
        out += "\n";
    }
    print(&format!(
        "{out}{}\n",
        count_noun(duplicates.len(), "duplicate")
    ))
}

fn duplicate_json(claims: &[IndexRow]) -> Value {
    let object = claims[0].object.as_ref();
    json!({
        "cloud_identity_id": object.map(|it| &it.id),
        "cloud_identity_realm": object.map(|it| &it.realm),
        "type": object.map(|it| &it.resource_type),
        "claims": Vec::from_iter(claims.iter().map(IndexRow::to_json)),
    })
}
