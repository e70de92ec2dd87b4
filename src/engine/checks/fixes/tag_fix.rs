//! Quick fixes that resolve a false duplicate by adding a gantrycd tag. A realm tag tells apart
//! objects that have the same ID, and an opt-out tag excludes a resource from duplicate detection
//! by removing its identity.
//!
//! ```hcl
//! # The stack `dev` uses an emulator. The fix adds `default_tags` with a realm.
//! provider "aws" {
//!   default_tags {
//!     tags = { "gantrycd:resource-identity-realm" = "dev" }
//!   }
//! }
//!
//! # To opt this resource out, the fix wraps its `tags = var.tags` in a `merge` call.
//! resource "aws_sqs_queue" "jobs" {
//!   tags = merge(var.tags, { "gantrycd:resource-identity" = "null" })
//! }
//! ```

use super::opt_out::may_opt_out;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::{RowRef, Timing};
use gantrycd_identity::{DefaultTagsSyntax, Mode, Realm, TagScheme};
use gantrycd_inputs::config::{Argument, BlockRef, ConfigFile, MergedBlock};
use gantrycd_inputs::project::is_editable;
use gantrycd_language::syntax::{Expression, ExpressionKind, string_literal};
use gantrycd_plan::{SectionTags, Stack, Tag, may_ignore_tag_changes, takes_tags};
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

use super::object_editor::ObjectEditor;
use super::{Edit, Finding, Fix, can_add_identity_declaration, indent_before};

/// Builds a fix that adds the opt-out tag to the resource that `finding` is about.
pub(crate) fn opt_out_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let resource = TaggableResource::from_finding(snapshot, finding, |it| &it.identity)?;
    let title = format!("Opt out {} with a {}", resource.name, resource.scheme.noun);
    let edits = resource.add_tag(resource.scheme.identity_key, "null")?;
    Some(Fix::new(title, edits))
}

/// Builds a fix that tags the finding's resource with a realm named after its stack.
///
/// Returns `None` if several stacks share the file, because they would all end up with the same
/// realm. Also returns `None` unless the stack uses an emulator, because in a real cloud the realm
/// would hide a real conflict.
pub(crate) fn own_realm_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let resource = TaggableResource::from_finding(snapshot, finding, |it| &it.realm)?;
    let stack = single_stack(snapshot, &resource.block.file).filter(|it| it.uses_emulator)?;
    let realm = realm_from_stack_name(stack, resource.scheme);
    let title = format!("Set the realm {realm:?} for {}", resource.name);
    let edits = resource.add_tag(resource.scheme.realm_key, &realm)?;
    Some(Fix::new(title, edits))
}

/// Builds a fix that adds a realm to a provider's default tags. It edits the first `provider` block
/// among the finding's related locations and its own location.
pub(crate) fn default_realm_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let related = finding.text.related.iter().map(|it| &it.location);
    let blocks = related.chain([&finding.location]);
    let mut blocks = blocks.filter_map(|location| snapshot.block_at(location));
    let block = blocks.find(|block| block.block().keyword == "provider")?;
    let stack = single_stack(snapshot, &block.file)?;
    let mut providers = stack
        .provider_configs
        .iter()
        .filter(|provider| provider.block.header_location() == block.header_location());
    let scheme = providers.clone().next()?.scheme;
    if providers.any(|it| it.ignored_tags.may_ignore(scheme.realm_key)) {
        return None;
    }
    let realm = realm_from_stack_name(stack, scheme);
    let key = string_literal(scheme.realm_key);
    let value = string_literal(&realm);
    let body = block.body();
    let mut default_tags = body.blocks("default_tags");
    let edits = match (scheme.defaults, default_tags.next(), default_tags.next()) {
        (DefaultTagsSyntax::Block, None, _) => {
            let text = format!("default_tags {{\n  tags = {{\n    {key} = {value}\n  }}\n}}");
            vec![append_to_body(&block, &text)?]
        }
        (DefaultTagsSyntax::Block, Some(default_tags), None) => {
            let tags = default_tags.body.attribute("tags")?;
            add_entry(&block.file, tags, &key, &value)?
        }
        (DefaultTagsSyntax::Argument(name), ..) => match body.attribute(name) {
            Some(tags) => add_entry(&block.file, tags, &key, &value)?,
            None => append_map(&block, name, &key, &value)?,
        },
        _ => return None,
    };
    let provider = block.block().label()?;
    let title = format!("Set the realm {realm:?} for all resources of provider {provider:?}");
    Some(Fix::new(title, edits))
}

/// Turns a string into a valid realm by stripping accents, replacing other invalid characters with
/// `-`, and applying the cloud's limits on tag values. Returns `None` if nothing valid remains.
pub fn sanitize_realm(text: &str, scheme: &TagScheme) -> Option<Realm> {
    let mut realm = String::new();
    for c in text.trim().nfd().filter(|it| !is_combining_mark(*it)) {
        if c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-') {
            realm.push(c);
        } else if !realm.ends_with('-') {
            realm.push('-');
        }
    }
    scheme.fit_realm(&mut realm);
    Realm::parse(realm.trim_matches('-')).ok()
}

/// Derives a valid realm from a stack's name, falling back to `realm`.
pub(crate) fn realm_from_stack_name(stack: &Stack, scheme: &TagScheme) -> String {
    let directory = stack.directory.file_name().unwrap_or_default();
    let root_name = directory.to_string_lossy();
    let name = if &*stack.name == "." {
        &*root_name
    } else {
        &*stack.name
    };
    sanitize_realm(name, scheme).map_or_else(|| "realm".to_owned(), |it| it.to_string())
}

/// Returns the stack that uses `file`, if there is exactly one.
fn single_stack<'a>(snapshot: &'a Snapshot, file: &ConfigFile) -> Option<&'a Stack> {
    let stacks: Vec<_> = snapshot.stacks_of(file).into_iter().collect();
    let [stack] = stacks[..] else {
        return None;
    };
    Some(snapshot.stacks.plan(stack))
}

/// A managed resource to which a gantrycd tag can be added.
struct TaggableResource<'a> {
    block: BlockRef,
    resource: &'a MergedBlock,
    name: String,
    scheme: &'static TagScheme,
}

impl<'a> TaggableResource<'a> {
    /// Finds the resource whose block contains `finding`. Returns `None` if a new tag would have no
    /// effect or would hide a destructive change, if `tag` is already set, or if the next apply
    /// resolves the duplicate anyway.
    fn from_finding(
        snapshot: &'a Snapshot,
        finding: &Finding,
        tag: impl Fn(&SectionTags) -> &Tag,
    ) -> Option<Self> {
        let block = snapshot.block_at(&finding.location)?;
        let (Mode::Managed, resource_type, name) = block.resource()? else {
            return None;
        };
        if !can_add_identity_declaration(&block) || !may_opt_out(snapshot, &block) {
            return None;
        }
        let is_taggable = |row: &RowRef| {
            let stack = snapshot.stack(*row);
            let configured = stack.row_config(row.row);
            let recorded = stack.record(row.row).map(|it| &*it.row.provider);
            let source = recorded.or_else(|| configured?.provider.source.as_deref());
            let duplicates = snapshot.duplicate_of(*row);
            source.and_then(|it| takes_tags(stack, resource_type, it)) == Some(true)
                && duplicates.is_none_or(|group| group.timing() != Timing::UntilApply)
                && configured.is_none_or(|config| {
                    tag(&config.own_tags).key.is_none()
                        && !config.provider.ignored_tags.may_ignore_gantrycd_tags()
                })
        };
        let rows = snapshot.rows_of(&block.file, block.block().id);
        let first = *rows.first()?;
        let resource_id = snapshot.row(first).resource_id?;
        let resource = snapshot.stack(first).resource(resource_id);
        if !rows.iter().all(is_taggable) || may_ignore_tag_changes(resource) {
            return None;
        }
        let name = format!("{resource_type}.{name}");
        Some(Self {
            block,
            resource,
            name,
            scheme: resource.tag_scheme(),
        })
    }

    fn add_tag(&self, key: &str, value: &str) -> Option<Vec<Edit>> {
        let key = string_literal(key);
        let value = string_literal(value);
        if let Some(Argument { file, value: tags }) = self.resource.attribute(self.scheme.own) {
            return add_entry(file, &tags, &key, &value);
        }
        if !self.resource.is_complete() || !self.resource.blocks(self.scheme.own).is_empty() {
            return None;
        }
        append_map(&self.block, self.scheme.own, &key, &value)
    }
}

/// Appends the argument `name` to a block, set to a map with a single entry.
fn append_map(block: &BlockRef, name: &str, key: &str, value: &str) -> Option<Vec<Edit>> {
    let text = format!("{name} = {{\n  {key} = {value}\n}}");
    Some(vec![append_to_body(block, &text)?])
}

/// Adds an entry to a tag map so that it takes precedence over the existing ones, wrapping the
/// expression in `merge` if necessary. Returns `None` if the expression can't be edited, as in a
/// JSON file.
fn add_entry(
    file: &Arc<ConfigFile>,
    tags: &Expression,
    key: &str,
    value: &str,
) -> Option<Vec<Edit>> {
    file.syntax()?;
    if !is_editable(&file.path) {
        return None;
    }
    let insert = |at: u32, text: &str| Edit::in_file(file, (at..at).into(), text);
    let argument = format!(", {{ {key} = {value} }}");
    match &tags.kind {
        ExpressionKind::Object(_) => ObjectEditor::new(file, tags)?.insert(key, value),
        ExpressionKind::Call(call) if *call.name.text == *"merge" && !call.expands_last => {
            let last = call.arguments.last()?;
            if let Some(object) = ObjectEditor::new(file, last) {
                return object.insert(key, value);
            }
            let rest = file.source().slice(last.span.end..tags.span.end);
            (rest == ")").then(|| vec![insert(last.span.end, &argument)])
        }
        ExpressionKind::Null | ExpressionKind::Unreadable => None,
        _ => Some(vec![
            insert(tags.span.start, "merge("),
            insert(tags.span.end, &format!("{argument})")),
        ]),
    }
}

/// Appends `text` to a block's body, indented and separated from any existing content by a blank
/// line. Returns `None` if the body isn't empty and its closing brace isn't on a line of its own.
pub(crate) fn append_to_body(block: &BlockRef, text: &str) -> Option<Edit> {
    let file = &block.file;
    let block = block.block();
    let body = file.syntax()?.block(block.id).body?;
    let source = file.source();
    let line_end = source.line_ending();
    let indent = indent_before(source, block.span.start)?;
    let lines = text
        .lines()
        .map(|line| format!("{indent}  {line}{line_end}"));
    let lines: String = lines.collect();
    if source.slice(body).trim().is_empty() {
        let new_text = format!("{line_end}{lines}{indent}");
        return Some(Edit::in_file(file, body, new_text));
    }
    let closing_indent = indent_before(source, body.end)?;
    let before = source.slice(body).strip_suffix(closing_indent)?;
    let has_blank_line = before
        .trim_end_matches([' ', '\t'])
        .ends_with(&line_end.repeat(2));
    let blank_line = if has_blank_line { "" } else { line_end };
    let closing_line = Span::empty_at(source.line_start(body.end) as usize);
    let new_text = format!("{blank_line}{lines}");
    Some(Edit::in_file(file, closing_line, new_text))
}
