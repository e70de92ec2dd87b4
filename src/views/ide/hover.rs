//! Builds the Markdown that an editor shows on hover.
//!
//! Hovering over a resource shows its identity (the ID that matches it across stacks, plus any
//! *realm*, a tag value that tells apart objects with equal IDs), what the next apply does to it,
//! and which other stacks manage or use the same object. Provider blocks, gantrycd tags and ignore
//! comments explain their effect on identities, while variables and other names show their value in
//! each stack.
//!
//! [`hover`] is the entry point. The text is assembled by methods of `HoverPrinter`, which are
//! spread over the submodules. One block can have many *rows* (resource instances), because of
//! `count` and `for_each` or because several stacks call its module.

mod configured_tags;
mod known_parts;
mod names;
mod outputs;
mod relations;
mod rows;
mod state_reader;
mod units;
mod untaggable;
mod values;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{ModuleNodeRef, Snapshot, supports_block};
use gantrycd_base::text::{
    MAX_NAMES, Span, capitalize, count_noun, describe_stacks_up_to, join_names,
};
use gantrycd_checks::{calls_downloaded_module, describe_malformed_realm};
use gantrycd_claims::{RowOrStack, RowRef};
use gantrycd_identity::comment::IgnoreDirective;
use gantrycd_identity::{
    Address, DefaultTagsSyntax, NoIdentity, ProviderRules, TagScheme, opts_out,
};
use gantrycd_inputs::config::{BlockHeader, BlockRef, ConfigFile, mentions_gantrycd_tag};
use gantrycd_inputs::project::{StackId, is_module_file};
use gantrycd_inputs::settings::{Settings, StateSettings};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::BlockId;
use gantrycd_plan::{OutputSource, ProviderConfig, Tag};

use super::{elsewhere, settings};
use crate::report::markdown::{self, code, prose, stack_with_noun};
use crate::report::uses::{end_name, locate_end};
use crate::report::{RelatedRow, block_relations_elsewhere, related_to_block, used_by_block};
use crate::setup::{environment_advice, is_lone_directory};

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
) -> Option<Hover> {
    let file = snapshot.file(snapshot.used_path(path))?;
    let printer = HoverPrinter::new(snapshot, editor, path, link);
    let name = || printer.name(file, offset);
    let identity = || find_hover(&printer, editor, file, offset);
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
fn find_hover(
    printer: &HoverPrinter,
    editor: &Settings,
    file: &Arc<ConfigFile>,
    offset: u32,
) -> Option<Hover> {
    let snapshot = printer.snapshot;
    let link = printer.link;
    let path = &*file.path;
    if let Some(repository) = snapshot.github().of_file(path)
        && let Some(hover) = super::github::hover(snapshot, repository, file, offset, link)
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
        && let Some(hover) = settings::hover(snapshot, editor, file, offset, link)
    {
        return Some(hover);
    }
    let is_terragrunt_file = snapshot.is_terragrunt_file(path);
    if is_terragrunt_file && let Some(hover) = printer.units(file, offset) {
        return Some(hover);
    }
    // Compare the span first, because it differs more often than the path.
    let touches = |location: &Location| location.span.touches(offset) && *location.path == *path;
    let is_at_cursor = |location: &Location| {
        touches(location)
            || is_terragrunt_file && touches(&snapshot.written_location(location.clone()))
    };
    let stacks: Vec<_> = snapshot.stacks_affected_by(path).into_iter().collect();
    if let Some(hover) = untaggable::hover(snapshot, &stacks, &is_at_cursor) {
        return Some(hover);
    }
    let tag = tag_locations(snapshot, &stacks)
        .find(|it| is_at_cursor(it))
        .map(|it| snapshot.written_location(it.clone()).span);
    let block = file.block_at(offset);
    if let Some(block) = block.as_ref().filter(|block| block.resource().is_some()) {
        let header = Some(block.header).filter(|it| it.touches(offset));
        let span = header.or(tag)?;
        let paragraphs: Vec<_> = printer
            .resource(file, block)
            .into_iter()
            .chain(printer.describe_unshown_tags(file, block))
            .chain(printer.elsewhere(file, block))
            .collect();
        let mut markdown = (!paragraphs.is_empty()).then(|| paragraphs.join("\n\n"))?;
        if is_lone_directory(snapshot) {
            markdown += &format!("\n\n{LONE_DIRECTORY}");
        }
        return Some(Hover { markdown, span });
    }
    let is_at_cursor_block = |provider: &&ProviderConfig| {
        let id = provider.block.block().id;
        provider.block.file.path == file.path
            && block.as_ref().is_some_and(|candidate| candidate.id == id)
    };
    let mut providers = stacks
        .iter()
        .flat_map(|index| &snapshot.stacks.plan(*index).provider_configs);
    if let Some(provider) = providers.find(is_at_cursor_block) {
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
            .chain(tag)
            .find(|it| it.touches(offset))?;
        if !snapshot.supports(provider.source.as_deref()) {
            return None;
        }
        let markdown = printer.provider(provider, snapshot.nodes_of_file(file));
        return Some(Hover { markdown, span });
    }
    let span = tag?;
    let markdown = printer.shared_tag(&stacks, &is_at_cursor)?;
    Some(Hover { markdown, span })
}

/// Lists the locations of the keys and values of all gantrycd tags in `stacks`.
fn tag_locations<'a>(
    snapshot: &'a Snapshot,
    stacks: &[StackId],
) -> impl Iterator<Item = &'a Location> {
    let sections = stacks.iter().flat_map(|index| {
        let stack = snapshot.stacks.plan(*index);
        let resources = stack
            .resource_configs
            .iter()
            .flat_map(|resource| [&resource.own_tags, &resource.provider.default_tags]);
        resources.chain(stack.provider_configs.iter().map(|it| &it.default_tags))
    });
    sections
        .flat_map(|section| [&section.identity, &section.realm])
        .flat_map(|tag| tag.key.as_ref().into_iter().chain(tag.location()))
}

/// The hover for an ignore comment that has no effect. The comment's diagnostic explains why.
const ORDINARY_COMMENT: &str = "gantrycd treats this as an ordinary comment, so it has no effect.";

const OUTSIDE_STACKS: &str = "No identity: this directory looks like a module or an example, and \
    no stack calls it. If you apply it directly, add a `stack` block for it to `gantrycd.hcl`.";

const LONE_DIRECTORY: &str = "Only this directory is being checked. To compare it with other \
                              stacks, open their parent folder in your editor.";

const COMMENT_AT_CALL: &str = "gantrycd-ls doesn't report duplicates in this module, unless an \
    apply destroys or renames the object. The module's resources keep their identities and \
    dependencies, because gantrycd itself only reads this comment on a resource.";

/// The context for rendering one hover. Its methods return pieces of Markdown.
struct HoverPrinter<'a> {
    snapshot: &'a Snapshot,
    link: LinkBuilder<'a>,
    states: StateSettings,
    /// The most recent explanation of why an identity is unknown, kept so that it isn't repeated
    /// for every instance.
    last_missing_part: RefCell<String>,
}

impl<'a> HoverPrinter<'a> {
    fn new(snapshot: &'a Snapshot, editor: &Settings, path: &Path, link: LinkBuilder<'a>) -> Self {
        Self {
            snapshot,
            link,
            states: snapshot.merged_settings_at(path, editor).states,
            last_missing_part: RefCell::default(),
        }
    }

    fn ignore_comment(
        &self,
        file: &Arc<ConfigFile>,
        ignore: bool,
        block: Option<BlockId>,
    ) -> String {
        if ignore
            && block
                .is_some_and(|id| calls_downloaded_module(self.snapshot, &BlockRef::new(file, id)))
        {
            return COMMENT_AT_CALL.to_owned();
        }
        let block = block.and_then(|it| file.find_block(it));
        let resource = block.and_then(|block| Some((block.resource()?, block)));
        let Some(((_, resource_type, name), block)) = resource else {
            return ORDINARY_COMMENT.to_owned();
        };
        if !ignore {
            return "`ignore=false` has no effect.".to_owned();
        }
        let rows = self.snapshot.rows_of(file, block.id).len();
        let instances = match rows {
            0 => "It has no instances in any known state.".to_owned(),
            n => format!(
                "This applies to {} in the state.",
                count_noun(n, "instance")
            ),
        };
        format!(
            "This comment opts {} out of having an identity, so gantrycd ignores it when looking \
             for duplicates and dependencies. {instances}",
            code(format!("{resource_type}.{name}"))
        )
    }

    /// Describes the stacks in other repositories that are related to a block.
    fn elsewhere(&self, file: &ConfigFile, block: &BlockHeader) -> Option<String> {
        let related = block_relations_elsewhere(self.snapshot, file, block);
        elsewhere::hover_text(&related, self.snapshot.index_outdated_by())
    }

    fn resource(&self, file: &Arc<ConfigFile>, block: &BlockHeader) -> Option<String> {
        let mut rows = self.snapshot.rows_of(file, block.id);
        // If a new resource has an ignore comment, it is enough to say that it opts out.
        rows.retain(|row| !block.is_opted_out || !self.snapshot.row(*row).has_only_keys());
        if block.label().and_then(OutputSource::from_type).is_some() {
            return self.state_reader(file, block, &rows);
        }
        match &rows[..] {
            [] => {
                let mut related = related_to_block(self.snapshot, file, block);
                related.extend(used_by_block(self.snapshot, file, block));
                let mut lines: Vec<_> =
                    self.resource_without_row(file, block).into_iter().collect();
                lines.extend(self.describe_related(&[], related));
                (!lines.is_empty()).then(|| lines.join("  \n"))
            }
            [row] => Some(self.row(*row)),
            rows => Some(self.list(rows)),
        }
    }

    /// Describes a block that has no resource instances to show. Returns `None` if there is nothing
    /// to say, as when its provider has no identity rules and its name is unknown.
    fn resource_without_row(&self, file: &Arc<ConfigFile>, block: &BlockHeader) -> Option<String> {
        let Some(at) = self.snapshot.nodes_of_file(file).first() else {
            return match environment_advice(self.snapshot.stacks.iter_lazy().map(|it| &**it)) {
                Some(advice) => Some(format!(
                    "No known stack uses this module. If a Terragrunt unit does, {}.",
                    prose(&advice.to_string())
                )),
                None => ProviderRules::for_type(block.label()?)
                    .has_identities()
                    .then(|| OUTSIDE_STACKS.to_owned()),
            };
        };
        if !supports_block(self.snapshot, file, block) {
            let (mode, resource_type, name) = block.resource()?;
            let calls = self
                .snapshot
                .stacks
                .lazy(at.stack)
                .tree
                .as_ref()?
                .call_path(at.node);
            let address = Address {
                module: calls
                    .into_iter()
                    .map(|call| ((*call).into(), None))
                    .collect(),
                mode,
                resource_type: resource_type.into(),
                name: name.into(),
                key: None,
            };
            let mut lines =
                self.describe_in_callers(file, block, |stack, id| self.describe_name(stack, id));
            lines.extend(self.endpoint_line(at.stack, &address));
            return (!lines.is_empty()).then(|| lines.join("  \n"));
        }
        if block.is_opted_out {
            return Some(format!("No identity: {}.", NoIdentity::OptedOutByComment));
        }
        if let Some(problem) = describe_malformed_realm(self.snapshot, file, block.id) {
            return Some(prose(&format!(
                "No identity after the next apply. {problem}."
            )));
        }
        let mut lines = self.describe_in_callers(file, block, |stack, id| {
            self.describe_known_parts(stack, id, None)
        });
        lines.extend(self.describe_absence(at.stack));
        Some(lines.join("  \n"))
    }

    /// Formats related resources as a list of links. Each stack is named once, after its last
    /// resource: `a, b in stack x, c in stack y`.
    fn row_links(&self, rows: &[&RelatedRow]) -> String {
        let links = rows.iter().enumerate().map(|(position, related)| {
            let end = &related.end;
            let next = rows.iter().take(MAX_NAMES).nth(position + 1);
            let mut name = code(end_name(end, self.snapshot));
            if next.is_none_or(|next| next.end.stack() != end.stack()) {
                name += &format!(" in {}", stack_phrase(end.stack().name()));
            }
            let link = match end.row() {
                Some(row) => self.markdown_link(name, self.snapshot.location(row)),
                None => self.markdown_link(name, locate_end(end, self.snapshot)),
            };
            match relations::describe_attributes(related) {
                None => link,
                Some(attributes) => format!("{link} ({attributes})"),
            }
        });
        join_names(links, ", ")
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

    /// Describes a gantrycd tag that is defined outside resource and provider blocks, such as in
    /// `locals`, and counts the resources that use it.
    fn shared_tag(
        &self,
        stacks: &[StackId],
        is_at_cursor: &dyn Fn(&Location) -> bool,
    ) -> Option<String> {
        let is_tag_at_cursor = |tag: &Tag| {
            tag.key.as_ref().is_some_and(is_at_cursor) || tag.location().is_some_and(is_at_cursor)
        };
        let mut lines: Vec<String> = Vec::new();
        let mut affected = BTreeSet::new();
        for stack in stacks {
            for config in &self.snapshot.stacks.plan(*stack).resource_configs {
                for (section, placement) in [
                    (&config.own_tags, TagPlacement::Resource),
                    (
                        &config.provider.default_tags,
                        TagPlacement::ProviderDefaults,
                    ),
                ] {
                    let realm = Some(&section.realm).filter(|it| is_tag_at_cursor(it));
                    let identity = Some(&section.identity).filter(|it| is_tag_at_cursor(it));
                    if realm.is_none() && identity.is_none() {
                        continue;
                    }
                    affected.insert((stack, config.resource_id, config.row));
                    let subject = "the resources that use it";
                    let new = describe_tags(config.scheme, placement, identity, realm, subject);
                    lines.extend(new);
                }
            }
        }
        lines.sort_unstable();
        lines.dedup();
        lines.push(format!(
            "Used by {}",
            count_noun(affected.len(), "resource")
        ));
        (!affected.is_empty()).then(|| lines.join("  \n"))
    }

    fn provider(&self, provider: &ProviderConfig, nodes: &[ModuleNodeRef]) -> String {
        let tags = &provider.default_tags;
        let scheme = provider.scheme;
        let subject = format!(
            "every resource that uses this provider and supports {}s",
            scheme.noun
        );
        let mut lines = describe_tags(
            scheme,
            TagPlacement::ProviderDefaults,
            Some(&tags.identity),
            Some(&tags.realm),
            &subject,
        );
        if tags.realm.unknown_references().is_some() {
            lines.push(format!(
                "The value of `{}` is unknown",
                scheme.defaults_name()
            ));
        } else if scheme.defaults == DefaultTagsSyntax::None {
            lines.push(format!(
                "This provider has no default {}s, so each resource sets its own realm",
                scheme.noun
            ));
        } else if lines.is_empty() {
            lines.push("This provider doesn't set a realm".to_owned());
        }
        let mut stacks: Vec<_> = nodes.iter().map(|it| it.stack).collect();
        stacks.dedup();
        if !stacks.is_empty() {
            let names = stacks.iter().map(|stack| stack.name());
            lines.push(format!("Used in {}", stack_list(names)));
        }
        lines.join("  \n")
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

/// Whether tags are set on a resource itself or inherited from its provider.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TagPlacement {
    Resource,
    ProviderDefaults,
}

/// Describes the effect of an identity tag and a realm tag. `subject` is a phrase for the resources
/// they apply to.
fn describe_tags(
    scheme: &'static TagScheme,
    placement: TagPlacement,
    identity: Option<&Tag>,
    realm: Option<&Tag>,
    subject: &str,
) -> Vec<String> {
    let mut lines = Vec::new();
    match identity.and_then(Tag::text) {
        Some(value) if opts_out(value) => {
            lines.push(format!("Turns off the identity of {subject}"))
        }
        Some(value) if placement == TagPlacement::ProviderDefaults => lines.push(format!(
            "The ID {} isn't allowed here, because `{}` would give every resource the same ID",
            code(value),
            scheme.defaults_name()
        )),
        Some(value) => lines.push(format!("Sets the ID {} for {subject}", code(value))),
        None => {}
    }
    if let Some(value) = realm.and_then(Tag::text) {
        lines.push(match scheme.parse_realm(value) {
            Ok(_) => format!("Sets realm {} for {subject}", code(value)),
            Err(_) => format!(
                "Realm {} is malformed, which removes the identity of {subject}",
                code(value)
            ),
        });
    }
    lines
}
