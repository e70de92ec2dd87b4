//! A fast path for fix validation, which proves that edits are safe without replanning because
//! their effect is confined to a single block.
//!
//! ```hcl
//! resource "aws_sqs_queue" "jobs" {
//!   # A fix adds this line. No expression or data source reads the queue's tags.
//!   tags = { "gantrycd:resource-identity" = "null" }
//! }
//! ```
//!
//! Every duplicate resource comes with about three such fixes, and replanning for each would take
//! far longer than the check itself. The proof only looks at the edits and the stacks that use
//! their file. When it fails, we fall back to replanning.

use gantrycd_analysis::{ModuleNodeRef, Snapshot};
use gantrycd_base::text::{Source, Span};
use gantrycd_claims::is_searched;
use gantrycd_identity::search::SearchType;
use gantrycd_identity::{Mode, TagScheme};
use gantrycd_inputs::config::{BlockRef, ConfigFile, ReferencedPart};
use gantrycd_inputs::project::is_module_file;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Body, EntryExpression, Expression, ExpressionKind};

use crate::fixes::forget_fix::removed_block;
use crate::fixes::opt_out::may_opt_out;
use crate::model::Edit;

/// Whether `edits` do nothing more than change comments, change one resource's gantrycd tags, or
/// replace one unreferenced resource with a data source and a `removed` block.
pub fn are_contained(snapshot: &Snapshot, edits: &[Edit]) -> bool {
    let in_code: Vec<_> = edits
        .iter()
        .filter(|it| !is_between_blocks(snapshot, it))
        .collect();
    if in_code.is_empty() {
        return true;
    }
    EditedBlock::new(snapshot, &in_code)
        .is_some_and(|block| block.only_becomes_data_source() || block.keeps_arguments())
}

/// Whether `edit` only touches blank or comment lines at the top level of a module file.
fn is_between_blocks(snapshot: &Snapshot, edit: &Edit) -> bool {
    let Location { path, span } = &edit.location;
    let Some(file) = snapshot.file(path) else {
        return false;
    };
    let source = file.source();
    let start = source.line_start(span.start);
    let is_in_block = file.block_at(start).is_some_and(|it| it.span.start < start);
    if is_in_block || file.syntax().is_none() || !is_module_file(path) {
        return false;
    }
    let before = source.slice(start..span.start);
    let versions = [source.slice(*span), &edit.new_text].map(|it| format!("{before}{it}"));
    let has_whole_lines = versions
        .iter()
        .all(|it| it.is_empty() || it.ends_with('\n'));
    let rest = match source.text()[span.range().end..].lines().next() {
        Some(rest) if !has_whole_lines => rest,
        _ => "",
    };
    let is_comment = |line: &str| {
        (line.is_empty() || line.starts_with('#') || line.starts_with("//")) && !line.contains("*/")
    };
    versions
        .into_iter()
        .all(|it| (it + rest).lines().map(str::trim).all(is_comment))
}

/// A top-level block before and after a fix's edits.
struct EditedBlock<'a> {
    snapshot: &'a Snapshot,
    old: BlockRef,
    /// A file that contains just the block's edited text, which is free of syntax errors.
    new: ConfigFile,
}

impl<'a> EditedBlock<'a> {
    /// Applies `edits` to the text of the block that contains them and parses the result. Returns
    /// `None` unless all edits are inside one block and the result is valid.
    fn new(snapshot: &'a Snapshot, edits: &[&Edit]) -> Option<Self> {
        let old = snapshot.block_at(&edits[0].location)?;
        let path = &old.file.path;
        let span = old.block().span;
        let is_inside =
            |edit: &&Edit| edit.location.path == *path && span.contains(edit.location.span);
        if !edits.iter().all(is_inside)
            || !is_module_file(path)
            || snapshot.is_symlink_or_target(path)
        {
            return None;
        }
        let relative: Vec<_> = edits
            .iter()
            .map(|edit| {
                let Span { start, end } = edit.location.span;
                Edit::in_file(
                    &old.file,
                    (start - span.start..end - span.start).into(),
                    &edit.new_text,
                )
            })
            .collect();
        let text = old.file.syntax()?.source().slice(span);
        let bytes = Edit::apply_all(text.as_bytes(), relative.iter().collect())?;
        let new = ConfigFile::parse(path.clone(), Source::new(str::from_utf8(&bytes).ok()?));
        // Parse the body first, so that `syntax_errors` can reuse it.
        new.body(new.block_ids().next()?);
        new.syntax_errors()
            .is_empty()
            .then_some(Self { snapshot, old, new })
    }

    fn nodes(&self) -> impl Iterator<Item = ModuleNodeRef> {
        self.snapshot.nodes_of_file(&self.old.file).iter().copied()
    }

    /// Whether the edits just turn a resource into a data source plus a `removed` block, where
    /// nothing refers to the resource and no destructive change would be hidden.
    fn only_becomes_data_source(&self) -> bool {
        let blocks: Vec<_> = self.new.blocks().collect();
        let (Some((Mode::Managed, resource_type, name)), [data, removed]) =
            (self.old.resource(), &blocks[..])
        else {
            return false;
        };
        let is_unused = |at: ModuleNodeRef| {
            let module = &self.snapshot.module_node(at).module;
            let mut root = self.snapshot.stacks.lazy(at.stack).module().into_iter();
            module
                .references_to(&self.old)
                .is_some_and(|it| it.is_empty())
                && !module.has_data_source(resource_type, name)
                && root.all(|root| {
                    root.refactorings
                        .iter()
                        .all(|it| it.block().keyword != "import")
                })
        };
        let expected = removed_block(&format!("{resource_type}.{name}"));
        data.resource() == Some((Mode::Data, resource_type, name))
            && self
                .new
                .source()
                .slice(removed.span)
                .lines()
                .eq(expected.lines())
            && self.nodes().all(is_unused)
            && may_opt_out(self.snapshot, &self.old)
    }

    /// Whether the block is unchanged apart from comments and gantrycd tags that no other block can
    /// read.
    fn keeps_arguments(&self) -> bool {
        let [new] = &self.new.blocks().collect::<Vec<_>>()[..] else {
            return false;
        };
        let tags = self.unread_tags();
        let versions = [(&*self.old.file, &self.old.block()), (&self.new, new)];
        let [old, new] = versions.map(|(file, block)| {
            let mut code = vec![file.source().slice(block.header)];
            list_code(file.source(), &file.body(block.id), tags, &mut code);
            code
        });
        old == new
    }

    /// Returns the name of the resource's tags argument, provided that no expression or data source
    /// lookup can observe the tags.
    fn unread_tags(&self) -> Option<&'static str> {
        let (Mode::Managed, resource_type, _) = self.old.resource()? else {
            return None;
        };
        let argument = TagScheme::for_type(resource_type).own;
        let can_be_found = SearchType::find(resource_type).is_some();
        for at in self.nodes() {
            let references = self
                .snapshot
                .module_node(at)
                .module
                .references_to(&self.old)?;
            let is_read = references.iter().any(|reference| match &reference.part {
                ReferencedPart::Nothing => false,
                // The substring match also covers `tags_all` and `effective_labels`.
                ReferencedPart::Attribute(name) => name.contains(argument),
                ReferencedPart::Everything => true,
            });
            if is_read || can_be_found && is_searched(&self.snapshot.claims, at.stack) {
                return None;
            }
        }
        Some(argument)
    }
}

/// Appends the source fragments of `body` to `code` for comparison, leaving out the comments
/// between them and any literal gantrycd tags in the argument named by `tags`.
fn list_code<'a>(source: &'a Source, body: &Body, tags: Option<&str>, code: &mut Vec<&'a str>) {
    for attribute in &body.attributes {
        let name = source.slice(attribute.name.span);
        if tags == Some(name) {
            list_other_tags(source, &attribute.value, code);
        } else {
            code.extend([name, "=", source.slice(attribute.value.span)]);
        }
    }
    for block in &body.blocks {
        code.extend([source.slice(block.header), "{"]);
        list_code(source, &block.body, None, code);
        code.push("}");
    }
}

fn list_other_tags<'a>(source: &'a Source, tags: &Expression, code: &mut Vec<&'a str>) {
    match &tags.kind {
        ExpressionKind::Object(entries) => {
            for entry in entries.iter().filter(|it| !is_literal_declaration(it)) {
                code.extend([
                    source.slice(entry.key.span()),
                    ":",
                    source.slice(entry.value.span),
                ]);
            }
        }
        ExpressionKind::Call(call) if call.name.text == "merge" && !call.expands_last => {
            for argument in &call.arguments {
                list_other_tags(source, argument, code);
            }
        }
        _ => code.push(source.slice(tags.span)),
    }
}

fn is_literal_declaration(entry: &EntryExpression) -> bool {
    entry
        .key
        .literal()
        .is_some_and(|(key, _)| key.starts_with("gantrycd"))
        && (entry.value.literal().is_some() || matches!(entry.value.kind, ExpressionKind::Null))
}
