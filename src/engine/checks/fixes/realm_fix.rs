//! Quick fixes that correct a malformed or misspelled realm. A realm is a tag value that tells
//! apart cloud objects with the same ID.
//!
//! ```hcl
//! locals { team = "team a" }
//!
//! resource "aws_vpc" "main" {
//!   tags = {
//!     Team                               = local.team
//!     "gantrycd:resource-identity-realm" = "team-a" # The fix has replaced `local.team`.
//!   }
//! }
//! ```
//!
//! If the realm comes from a local value or variable, that value may also feed a name, a policy or
//! an output, and fix validation only covers the arguments we can predict. So we only edit the
//! value itself when nothing but realms depends on it. Otherwise, as above, we write the corrected
//! realm directly into the tag.

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_identity::TagScheme;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::Tag;

use super::key_uses::{configuration_paths, is_key_used};
use super::{Edit, Fix};

/// Builds a fix that replaces a string literal with `realm`. If anything other than realm tags
/// depends on the literal, the fix overwrites the values of those tags instead.
pub(crate) fn realm_fix(snapshot: &Snapshot, literal: &Location, realm: &str) -> Option<Fix> {
    let file = snapshot.file(&literal.path)?;
    let quoted = string_literal(realm);
    // Unlike other literals, the span of an empty string includes its quotes.
    let is_empty = file.source().slice(literal.span) == "\"\"";
    let new_text = if is_empty { &quoted } else { realm };
    let in_literal = Fix::replacing(
        format!("Change the realm to {realm:?}"),
        literal.clone(),
        new_text,
    );
    if is_realm_read(snapshot, literal) {
        return None;
    }
    if reaches_only_realms(snapshot, file, literal) {
        return Some(in_literal);
    }
    let edits = find_tag_values(snapshot, literal)?
        .into_iter()
        .map(|value| Edit::new(value, &quoted));
    Some(Fix::new(
        format!("Change the realm to {realm:?} in the tag"),
        edits.collect(),
    ))
}

/// Builds a fix that applies `edits` to the expression that computes a realm. If there are no
/// edits, or anything other than realm tags depends on the expression, the fix wraps each tag's
/// value in a `replace` call instead.
pub(crate) fn computed_realm_fix(
    snapshot: &Snapshot,
    scheme: &TagScheme,
    expression: &Location,
    edits: Option<Vec<Edit>>,
) -> Option<Fix> {
    let file = snapshot.file(&expression.path)?;
    if is_realm_read(snapshot, expression) {
        return None;
    }
    if let Some(edits) = edits
        && reaches_only_realms(snapshot, file, expression)
    {
        let mut text = file.source().slice(expression.span).to_owned();
        for edit in edits.iter().rev() {
            let start = expression.span.range().start;
            let span = edit.location.span.range();
            text.replace_range(span.start - start..span.end - start, &edit.new_text);
        }
        let title = text.split_whitespace().collect::<Vec<_>>().join(" ");
        return Some(Fix::replacing(
            format!("Change the realm to {title}"),
            expression.clone(),
            &text,
        ));
    }
    let wrap = |value: Location| {
        let text = snapshot
            .file(&value.path)?
            .syntax()?
            .source()
            .slice(value.span);
        let wrapped = if scheme.has_strict_values {
            format!(r#"replace(lower({text}), "/[^a-z0-9_-]/", "-")"#)
        } else {
            format!(r#"replace({text}, "/[^A-Za-z0-9._-]/", "-")"#)
        };
        // A heredoc's closing marker must end its line, so we can't append arguments to it.
        (!text.starts_with("<<")).then(|| Edit::new(value, wrapped))
    };
    let edits = find_tag_values(snapshot, expression)?
        .into_iter()
        .map(wrap)
        .collect::<Option<_>>()?;
    Some(Fix::new(
        "Replace invalid characters with `-` in the tag",
        edits,
    ))
}

/// Whether a stack that uses `origin`'s file reads the realm back out of a tag map, as in
/// `tags["KEY"]`. Changing the realm could then have side effects.
fn is_realm_read(snapshot: &Snapshot, origin: &Location) -> bool {
    let realm_keys: BTreeSet<_> = snapshot
        .registry
        .tag_schemes()
        .map(|it| it.realm_key)
        .collect();
    realm_keys
        .into_iter()
        .any(|key| is_key_used(snapshot, &origin.path, key))
}

fn has_origin(tag: &Tag, origin: &Location) -> bool {
    tag.origin().is_some_and(|it| it.location == *origin)
}

fn reaches_only_realms(snapshot: &Snapshot, file: &ConfigFile, origin: &Location) -> bool {
    if is_realm_tag(snapshot, file, origin.span.start) {
        return true;
    }
    let tags = realm_tags(snapshot, &origin.path).filter(|it| has_origin(it, origin));
    !has_other_use(snapshot, origin, &tags.into_iter().collect::<Vec<_>>())
}

/// Locates the value expressions of the tags whose realm comes from `origin`. Returns `None` if
/// there are none, or if one of them also receives a realm from somewhere else.
fn find_tag_values(snapshot: &Snapshot, origin: &Location) -> Option<Vec<Location>> {
    let tags: Vec<_> = realm_tags(snapshot, &origin.path)
        .filter(|it| has_origin(it, origin))
        .collect();
    let keys: BTreeSet<&Location> = tags
        .iter()
        .map(|it| it.key.as_ref())
        .collect::<Option<_>>()?;
    // A tag inside a module can receive a different realm from each caller.
    let paths: BTreeSet<_> = keys.iter().map(|key| &key.path).collect();
    let mut neighbors = paths
        .into_iter()
        .flat_map(|path| realm_tags(snapshot, path));
    let is_shared = neighbors.any(|tag| {
        tag.key.as_ref().is_some_and(|it| keys.contains(it)) && !has_origin(tag, origin)
    });
    if is_shared || keys.is_empty() {
        return None;
    }
    keys.into_iter()
        .map(|key| value_of_key(snapshot, key))
        .collect()
}

/// Lists the realm tags of all resources and providers in the stacks that use the file at `path`.
pub(crate) fn realm_tags<'a>(
    snapshot: &'a Snapshot,
    path: &Path,
) -> impl Iterator<Item = &'a Tag> + use<'a> {
    snapshot
        .stacks_affected_by(path)
        .into_iter()
        .flat_map(|id| {
            let stack = snapshot.stacks.plan(id);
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
    // The expression at `key` might be the entry's value rather than its key.
    (entry.key.span() == key.span).then(|| Location::new(&key.path, entry.value.span))
}

/// Whether the text at `offset` directly follows a realm tag's key, making it that tag's value.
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

/// Whether a local value or variable that passes `literal` on to one of `tags` is also used for
/// something other than a realm.
fn has_other_use(snapshot: &Snapshot, literal: &Location, tags: &[&Tag]) -> bool {
    let mut names = BTreeSet::new();
    let mut steps = BTreeSet::new();
    for tag in tags {
        let Some(origin) = tag.origin() else {
            continue;
        };
        let value = tag.key.as_ref().and_then(|key| value_of_key(snapshot, key));
        let is_in_tag = |step: &Location| {
            value
                .as_ref()
                .is_some_and(|it| it.path == step.path && it.span.contains(step.span))
        };
        // Skip the references that come after the tag's own value, since they pass on the whole tag
        // map.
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

/// Finds occurrences of `ROOT.NAME`. This is a text search, so that it also covers JSON and
/// generated code.
fn find_uses(file: &ConfigFile, root: &str, name: &str) -> Vec<Span> {
    let name = name.split(['.', '[']).next().unwrap_or(name);
    if !file.source().text().contains(name) {
        return Vec::new();
    }
    let code = file.code();
    let mut uses = Vec::new();
    // Terragrunt accesses another file's values through `locals` and `inputs`.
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
