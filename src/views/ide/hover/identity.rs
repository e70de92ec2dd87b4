//! The hover for a resource block. It always has the same shape: the identity or its form, at most
//! one reason with one next step, and then the related stacks.
//!
//! ```text
//! Incomplete ID arn:aws:sqs:eu-west-1:<account>:orders
//! Quick fix: "Fetch state"
//! ```
//!
//! A block has several instances if it uses `count` or `for_each`, or if several stacks call its
//! module. They are only listed separately if they differ, and only as far as the hover's
//! [budget](super::budget) allows.

use std::collections::HashSet;
use std::sync::Arc;

use gantrycd_claims::RowRef;
use gantrycd_identity::NoIdentity;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::OutputSource;

use super::budget::{fit, fits};
use super::instance_list::list_instances;
use super::names::join_paragraphs;
use super::relations::BlockRelations;
use super::{HoverPrinter, prose, stack_list};
use crate::report::{Heading, Markup, Need, UNKNOWN_TAGS};

/// What the hover says about one instance of a block, or about the whole block in one stack.
pub(super) struct Instance {
    pub(super) stack: StackId,
    pub(super) row: Option<RowRef>,
    /// The module calls that lead to the block, if it has no row.
    pub(super) calls: Vec<Box<str>>,
    /// The identity or its form, followed by anything unusual about it, as Markdown.
    pub(super) lines: Vec<String>,
    /// Why the identity is missing, as a plain sentence, unless `lines` make that evident.
    pub(super) reason: Option<String>,
    pub(super) need: Need,
    pub(super) has_identity: bool,
}

impl HoverPrinter<'_> {
    /// Returns `None` if there is nothing to say, as for a data source that reads no object.
    pub(super) fn resource(&self, file: &Arc<ConfigFile>, block: &BlockHeader) -> Option<String> {
        let mut rows = self.snapshot.rows_of(file, block.id);
        // If a new resource has an ignore comment, it is enough to say that it opts out.
        rows.retain(|row| !block.is_opted_out || !self.snapshot.row(*row).has_only_keys());
        if block.label().and_then(OutputSource::from_type).is_some() {
            return self.state_reader(file, block, &rows);
        }
        // A long list is truncated, so start with the duplicates and what other stacks read.
        let dependencies = self.snapshot.dependencies();
        let read: HashSet<_> = dependencies.filter_map(|it| it.owner.row()).collect();
        let is_unique = |row| self.snapshot.duplicate_of(row).is_none();
        rows.sort_by_cached_key(|row| (is_unique(*row), !read.contains(row)));
        let (instances, omitted) = self.describe_instances(file, block, &rows);
        let heading = match &instances[..] {
            [] if block.is_opted_out => {
                Some(format!("No identity: {}.", NoIdentity::OptedOutByComment))
            }
            [] => Heading::describe_outside_stacks(self.snapshot, (file, block), Markup::Markdown),
            [first, ..] => Some(first.lines.join("  \n")).filter(|it| !it.is_empty()),
        };
        // The instances that we didn't describe have identities of their own.
        let are_alike = instances.iter().all(|it| it.lines == instances[0].lines)
            && (omitted == 0 || instances.iter().all(|it| !it.has_identity));
        let mut reasons = instances.iter().filter_map(|it| it.reason.as_deref());
        let blames_tags = reasons.any(|it| it.eq_ignore_ascii_case(UNKNOWN_TAGS));
        let notes = [
            if blames_tags {
                Vec::new()
            } else {
                self.describe_unshown_tags(file, block)
            },
            self.describe_reason(&instances),
        ];
        let relations = self.find_block_relations(file, block, &rows);
        let omitted = (!self.hints.is_partial).then_some(omitted);
        let render = |relations: &BlockRelations, shown| {
            let list = || list_instances(self.snapshot, (&instances, omitted), shown);
            let lines = (heading.clone().filter(|_| are_alike).into_iter())
                .chain(notes.concat())
                .chain(self.describe_block_relations(relations, shown));
            let lines = lines.reduce(|text, line| text + "  \n" + &line);
            // A list needs a blank line after it, or the next line would continue its last item.
            join_paragraphs([(!are_alike).then(list), lines])
        };
        let taken = self.hints.diagnostic_height;
        fit(taken, |shown| render(&relations, shown))
            .filter(|text| taken == 0 || fits(taken, text))
            .or_else(|| render(&relations.without_own_instances(self.snapshot), 1))
    }

    /// Gives the first instance's reason for a missing identity, and any warning about stale state.
    /// Only the last line has a next step.
    fn describe_reason(&self, instances: &[Instance]) -> Vec<String> {
        let mut lines = Vec::new();
        let mut step = None;
        let is_explained = |it: &&Instance| it.reason.is_some() || it.need != Need::Nothing;
        if let Some(first) = instances.iter().find(is_explained) {
            let same = instances.iter().filter(|it| it.reason == first.reason);
            let mut stacks: Vec<_> = same.map(|it| it.stack.name()).collect();
            stacks.dedup();
            let mut others = instances.iter().filter(|it| it.reason.is_none());
            let is_partial = others.any(|it| !stacks.contains(&it.stack.name()));
            let place = is_partial.then(|| format!("At least in {}: ", stack_list(stacks)));
            let reason = first.reason.as_deref().map(prose);
            lines.extend(reason.map(|it| format!("{}{it}.", place.unwrap_or_default())));
            step = self.find_step(first.stack, &first.need);
        }
        self.add_state_warnings(&mut lines, step);
        lines
    }
}
