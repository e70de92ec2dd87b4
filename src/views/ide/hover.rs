//! Builds the Markdown that an editor shows on hover.
//!
//! This file finds what is under the cursor. A resource shows [its identity](identity), to which
//! the other submodules add their sections. Provider blocks and ignore comments explain their
//! effect on identities, while variables and other names show their value in each stack.

mod budget;
mod configured_tags;
mod declarations;
mod identity;
mod instance_list;
mod instances;
mod names;
mod next_step;
mod outputs;
mod relations;
mod state_reader;
mod units;
mod untaggable;
mod values;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{MAX_NAMES, Span, capitalize, describe_stacks_up_to};
use gantrycd_claims::{RowOrStack, RowRef};
use gantrycd_identity::comment::IgnoreDirective;
use gantrycd_inputs::config::{BlockHeader, ConfigFile, mentions_gantrycd_tag};
use gantrycd_inputs::project::{StackId, is_module_file};
use gantrycd_inputs::settings::{Settings, StateSettings};
use gantrycd_language::eval::Location;
use gantrycd_plan::{OutputSource, ProviderConfig};

use super::{elsewhere, settings};
use crate::report::block_relations_elsewhere;
use crate::report::markdown::{self, code, prose, stack_with_noun};
use declarations::ORDINARY_COMMENT;
use names::join_paragraphs;

pub use budget::{HOVER_HEIGHT, measure_height};
pub use next_step::StateHints;

/// How many stacks to plan for a hover that doesn't wait for the analysis.
const MAX_EARLY_STACKS: usize = 3;

/// The contents of a hover, and the source range it applies to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hover {
    pub markdown: String,
    /// The byte range in the file that the hover describes.
    pub span: Span,
}

impl Hover {
    fn with_generator(mut self, snapshot: &Snapshot, path: &Path) -> Self {
        if let Some(generator) = snapshot.generator(path) {
            self.markdown += &format!("\n\n{}.", capitalize(&generator.describe()));
        }
        self
    }
}

/// Builds the URI that opens a location in the editor.
pub type LinkBuilder<'a> = &'a dyn Fn(&Location) -> String;

/// Returns the hover at byte `offset` in a file, if there is one. `editor` holds the editor's
/// settings.
pub fn hover(
    snapshot: &Snapshot,
    editor: &Settings,
    path: &Path,
    offset: u32,
    link: LinkBuilder,
    hints: StateHints,
) -> Option<Hover> {
    let file = snapshot.file(snapshot.used_path(path))?;
    let printer = HoverPrinter {
        hints,
        ..HoverPrinter::new(snapshot, editor, path, link)
    };
    let name = || printer.name(file, offset);
    let identity = || find_hover(&printer, file, offset);
    // Looking for an identity requires planning every stack that uses the file, whereas showing a
    // value doesn't. Try the cheaper one first unless an identity is likely.
    let hover = if may_declare_identity(file, offset) {
        identity().or_else(name)
    } else {
        name().or_else(identity)
    };
    Some(hover?.with_generator(snapshot, path))
}

/// A fast path for [`hover`] that only handles plain values, and so doesn't need the stacks to be
/// planned or compared. Returns `None` for any other kind of hover.
pub fn value_hover(
    snapshot: &Snapshot,
    editor: &Settings,
    path: &Path,
    offset: u32,
    link: LinkBuilder,
) -> Option<Hover> {
    let file = snapshot.file(snapshot.used_path(path));
    let file = file.filter(|file| !may_declare_identity(file, offset))?;
    let hover = HoverPrinter::new(snapshot, editor, path, link).plain_value(file, offset)?;
    Some(hover.with_generator(snapshot, path))
}

/// The part of [`hover`] that describes a resource. Returns `None` unless the cursor is on the
/// resource's header or on one of its gantrycd tags.
pub fn resource_hover(
    snapshot: &Snapshot,
    editor: &Settings,
    path: &Path,
    offset: u32,
    link: LinkBuilder,
    hints: StateHints,
) -> Option<Hover> {
    let file = snapshot.file(snapshot.used_path(path))?;
    let printer = HoverPrinter {
        hints,
        ..HoverPrinter::new(snapshot, editor, path, link)
    };
    let block = file.block_at(offset).filter(|it| it.resource().is_some())?;
    let hover = describe_resource(&printer, file, &block, offset)?;
    Some(hover.with_generator(snapshot, path))
}

/// Returns the first few stacks that use a file, if [`resource_hover`] may have an answer at the
/// cursor without the other stacks.
pub fn stacks_in_hover(snapshot: &Snapshot, path: &Path, offset: u32) -> Option<BTreeSet<StackId>> {
    let file = snapshot.file(snapshot.used_path(path))?;
    let block = file.block_at(offset)?;
    let reads_state = block.label().and_then(OutputSource::from_type).is_some();
    let stacks = snapshot.stacks_of(file);
    let may_answer = block.header.touches(offset) || may_declare_identity(file, offset);
    (block.resource().is_some() && may_answer && !reads_state)
        .then(|| BTreeSet::from_iter(stacks.into_iter().take(MAX_EARLY_STACKS)))
        .filter(|it| !it.is_empty())
}

/// Whether the code at the cursor may affect an identity: it is outside a module file (in a
/// `.tfvars` file, for example), in a provider block, or in a block that mentions a gantrycd tag.
fn may_declare_identity(file: &ConfigFile, offset: u32) -> bool {
    !is_module_file(&file.path)
        || file.block_at(offset).is_some_and(|block| {
            block.keyword == "provider" || mentions_gantrycd_tag(file.source().slice(block.span))
        })
}

/// Builds the hovers that aren't about a name or value: those for settings, ignore comments,
/// Terragrunt units, resources, providers and gantrycd tags.
fn find_hover(printer: &HoverPrinter, file: &Arc<ConfigFile>, offset: u32) -> Option<Hover> {
    let snapshot = printer.snapshot;
    let path = &*file.path;
    if let Some(repository) = snapshot.github().of_file(path)
        && let Some(hover) = super::github::hover(repository, file, offset)
    {
        return Some(hover);
    }
    if let Some(comment) = file.comments.iter().find(|it| it.span.touches(offset)) {
        let markdown = match &comment.directive {
            IgnoreDirective::NearMiss { .. } => ORDINARY_COMMENT.to_owned(),
            IgnoreDirective::Ignore { ignore, .. } => {
                printer.ignore_comment(file, *ignore, comment.target_block())
            }
        };
        let span = comment.span;
        return Some(Hover { markdown, span });
    }
    if snapshot.settings_file(path).is_some()
        && let Some(hover) = settings::hover(file, offset)
    {
        return Some(hover);
    }
    if snapshot.is_terragrunt_file(path)
        && let Some(hover) = printer.units(file, offset)
    {
        return Some(hover);
    }
    let stacks: Vec<_> = snapshot.stacks_affected_by(path).into_iter().collect();
    if let Some(hover) = untaggable::hover(snapshot, &stacks, &is_at(snapshot, path, offset)) {
        return Some(hover);
    }
    let block = file.block_at(offset);
    if let Some(block) = block.as_ref().filter(|block| block.resource().is_some()) {
        return describe_resource(printer, file, block, offset);
    }
    let is_at_cursor_block = |provider: &&ProviderConfig| {
        let id = provider.block.block().id;
        provider.block.file.path == file.path
            && block.as_ref().is_some_and(|candidate| candidate.id == id)
    };
    let mut providers = stacks
        .iter()
        .flat_map(|index| &snapshot.stacks.plan(*index).provider_configs);
    let provider = providers.find(is_at_cursor_block)?;
    let base = provider.block.block();
    let body = provider.block.body();
    let name = provider.scheme.defaults_name();
    let arguments = body
        .attributes
        .iter()
        .filter(|argument| *argument.name.text == *name);
    let defaults = body
        .blocks(name)
        .map(|it| it.header)
        .chain(arguments.map(|it| it.name.span));
    let span = [base.header]
        .into_iter()
        .chain(defaults)
        .chain(find_tag(snapshot, path, offset))
        .find(|it| it.touches(offset))?;
    if !snapshot.supports(provider.source.as_deref()) {
        return None;
    }
    let markdown = printer.provider(provider, snapshot.nodes_of_file(file));
    Some(Hover { markdown, span })
}

fn describe_resource(
    printer: &HoverPrinter,
    file: &Arc<ConfigFile>,
    block: &BlockHeader,
    offset: u32,
) -> Option<Hover> {
    let header = Some(block.header).filter(|it| it.touches(offset));
    let span = header.or_else(|| find_tag(printer.snapshot, &file.path, offset))?;
    let markdown = join_paragraphs([
        printer.resource(file, block),
        printer.elsewhere(file, block),
    ])?;
    Some(Hover { markdown, span })
}

/// Returns a test for whether a location, or the Terragrunt code that generates it, is at the
/// cursor.
fn is_at(snapshot: &Snapshot, path: &Path, offset: u32) -> impl Fn(&Location) -> bool {
    let is_terragrunt_file = snapshot.is_terragrunt_file(path);
    // Compare the span first, because it differs more often than the path.
    let touches = move |it: &Location| it.span.touches(offset) && *it.path == *path;
    move |it| touches(it) || is_terragrunt_file && touches(&snapshot.written_location(it.clone()))
}

/// Finds the key or value of a gantrycd tag at the cursor.
fn find_tag(snapshot: &Snapshot, path: &Path, offset: u32) -> Option<Span> {
    let stacks = snapshot.stacks_affected_by(path).into_iter();
    let sections = stacks.flat_map(|index| {
        let stack = snapshot.stacks.plan(index);
        let resources = stack
            .resource_configs
            .iter()
            .flat_map(|resource| [&resource.own_tags, &resource.provider.default_tags]);
        resources.chain(stack.provider_configs.iter().map(|it| &it.default_tags))
    });
    let is_at_cursor = is_at(snapshot, path, offset);
    let location = sections
        .flat_map(|section| [&section.identity, &section.realm])
        .flat_map(|tag| tag.key.as_ref().into_iter().chain(tag.location()))
        .find(|it| is_at_cursor(it))?;
    Some(snapshot.written_location(location.clone()).span)
}

/// The context for rendering one hover. Its methods return pieces of Markdown.
struct HoverPrinter<'a> {
    snapshot: &'a Snapshot,
    link: LinkBuilder<'a>,
    states: StateSettings,
    hints: StateHints,
}

impl<'a> HoverPrinter<'a> {
    fn new(snapshot: &'a Snapshot, editor: &Settings, path: &Path, link: LinkBuilder<'a>) -> Self {
        Self {
            snapshot,
            link,
            states: snapshot.merged_settings_at(path, editor).states,
            hints: StateHints::default(),
        }
    }

    /// Describes the stacks in other repositories that are related to a block.
    fn elsewhere(&self, file: &ConfigFile, block: &BlockHeader) -> Option<String> {
        let related = block_relations_elsewhere(self.snapshot, file, block);
        elsewhere::hover_text(&related, self.snapshot.index_outdated_by())
    }

    fn row_link(&self, row: RowRef) -> String {
        let stack = stack_phrase(row.stack.name());
        let name = format!("{} in {stack}", code(self.snapshot.address(row)));
        self.markdown_link(name, self.snapshot.location(row))
    }

    fn stack_link(&self, owner: RowOrStack) -> String {
        let name = stack_phrase(owner.stack.name());
        self.markdown_link(name, self.snapshot.target_location(owner))
    }

    /// Formats `text` as a link to `location`, or leaves it as plain text if there is none.
    fn markdown_link(&self, text: String, location: Option<Location>) -> String {
        match location.map(|it| self.snapshot.written_location(it)) {
            Some(location) => markdown::link(&text, &(self.link)(&location)),
            None => text,
        }
    }
}

/// Names a stack in a Markdown sentence: ``stack `live/web` ``, or `the root stack`.
fn stack_phrase(name: &str) -> String {
    stack_with_noun("stack", name)
}

/// Names one or more stacks in a Markdown sentence: ``stacks `a` and `b` ``.
fn stack_list<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    prose(&describe_stacks_up_to(MAX_NAMES, names))
}
