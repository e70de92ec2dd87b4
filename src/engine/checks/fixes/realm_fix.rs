//! The quick fix that corrects the text of a realm.
//!
//! A local or a variable with the realm can also be part of a name, a policy or an output. The trial
//! sees only the arguments that it predicts, so a value with any other use stays as it is.

use std::collections::BTreeSet;
use std::path::Path;

use crate::base::text::Span;
use crate::engine::analysis::Snapshot;
use crate::engine::plan::{ResolvedTagValue, Tag};
use crate::inputs::config::ConfigFile;
use crate::language::eval::Location;
use crate::language::syntax::string_literal;

use super::key_uses::{configuration_paths, is_key_used};
use super::{Edit, Fix};

/// Replaces the text of a literal. If more than realms depend on it, writes the realm into their tags.
pub(in crate::engine::checks) fn realm_fix(
    snapshot: &Snapshot,
    literal: &Location,
    realm: &str,
) -> Option<Fix> {
    let file = snapshot.file(&literal.path)?;
    let realm_keys = BTreeSet::from_iter(snapshot.registry.tag_schemes().map(|it| it.realm_key));
    if realm_keys
        .iter()
        .any(|key| is_key_used(snapshot, &literal.path, key))
    {
        return None;
    }
    let quoted = string_literal(realm);
    // The location of an empty text includes its quotes.
    let is_empty = file.source().slice(literal.span) == "\"\"";
    let new_text = if is_empty { &quoted } else { realm };
    let in_literal = Fix::replacing(format!("Write {realm:?}"), literal.clone(), new_text);
    if is_realm_tag(snapshot, file, literal.span.start) {
        return Some(in_literal);
    }
    let has_literal = |tag: &Tag| tag.location() == Some(literal);
    let tags = Vec::from_iter(realm_tags(snapshot, &literal.path).filter(|it| has_literal(it)));
    if !has_other_use(snapshot, literal, &tags) {
        return Some(in_literal);
    }
    let keys: BTreeSet<&Location> = tags
        .iter()
        .map(|it| it.key.as_ref())
        .collect::<Option<_>>()?;
    // A tag in a module can get another realm from each caller.
    let paths = BTreeSet::from_iter(keys.iter().map(|key| &key.path));
    let mut neighbours = paths
        .into_iter()
        .flat_map(|path| realm_tags(snapshot, path));
    if neighbours
        .any(|tag| tag.key.as_ref().is_some_and(|it| keys.contains(it)) && !has_literal(tag))
    {
        return None;
    }
    let edits = keys
        .into_iter()
        .map(|key| Some(Edit::new(value_of_key(snapshot, key)?, &quoted)));
    Some(Fix::new(
        format!("Write {realm:?} in the tag"),
        edits.collect::<Option<_>>()?,
    ))
}

/// The realm tags of all stacks that use a file.
fn realm_tags<'a>(snapshot: &'a Snapshot, path: &Path) -> impl Iterator<Item = &'a Tag> + use<'a> {
    snapshot
        .stacks_affected_by(path)
        .into_iter()
        .flat_map(|id| {
            let stack = &snapshot.stacks[id];
            let own = stack.resource_configs.iter().map(|it| &it.own_tags.realm);
            own.chain(
                stack
                    .provider_configs
                    .iter()
                    .map(|it| &it.default_tags.realm),
            )
        })
}

fn value_of_key(snapshot: &Snapshot, key: &Location) -> Option<Location> {
    let found = snapshot.file(&key.path)?.entry_at(key.span)?;
    let entry = found.entry();
    // A key can also be the value of another entry.
    (entry.key.span() == key.span).then(|| Location::new(&key.path, entry.value.span))
}

/// Whether the value of a realm tag starts at an offset.
fn is_realm_tag(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> bool {
    let before = file
        .source()
        .slice(0..offset)
        .trim_end_matches([' ', '"', '=', ':']);
    snapshot
        .registry
        .tag_schemes()
        .any(|it| before.ends_with(it.realm_key))
}

/// Whether a name that passes the literal on to a tag is also used in another way.
fn has_other_use(snapshot: &Snapshot, literal: &Location, tags: &[&Tag]) -> bool {
    let (mut names, mut steps) = (BTreeSet::new(), BTreeSet::new());
    for tag in tags {
        let ResolvedTagValue::Text(_, Some(origin)) = &tag.value else {
            continue;
        };
        let value = tag.key.as_ref().and_then(|key| value_of_key(snapshot, key));
        let is_in_tag = |step: &Location| {
            value
                .as_ref()
                .is_some_and(|it| it.path == step.path && it.span.contains(step.span))
        };
        // Later references pass on the whole map of tags.
        let later = origin.references().position(|it| is_in_tag(&it.location));
        for step in origin.references().skip(later.unwrap_or(0)) {
            names.extend(step.reference.split_once('.'));
            steps.insert(&step.location);
        }
    }
    let mut paths = configuration_paths(snapshot, &literal.path);
    paths.extend(steps.iter().map(|step| &step.path));
    paths
        .into_iter()
        .filter_map(|it| snapshot.file(it))
        .any(|file| {
            let is_step = |span: Span| {
                steps
                    .iter()
                    .any(|it| it.path == file.path && it.span.touches(span.end))
            };
            let mut uses = names
                .iter()
                .flat_map(|(root, name)| find_uses(file, root, name));
            uses.any(|span| !is_step(span) && !is_realm_tag(snapshot, file, span.start))
        })
}

/// Finds `ROOT.NAME` in the text, so also in JSON and in generated code.
fn find_uses(file: &ConfigFile, root: &str, name: &str) -> Vec<Span> {
    let name = name.split(['.', '[']).next().unwrap_or(name);
    if !file.source().text().contains(name) {
        return Vec::new();
    }
    let (code, mut uses) = (file.code(), Vec::new());
    // Terragrunt reaches the values of another file through `locals` and `inputs`.
    for root in [root, "locals", "inputs"] {
        for (start, found) in code.match_indices(&format!("{root}.{name}")) {
            let span = Span::new(start, start + found.len());
            let is_longer =
                code[span.range().end..].starts_with(|it: char| it.is_alphanumeric() || it == '_');
            if !is_longer {
                uses.push(span);
            }
        }
    }
    uses
}
