//! The hover for a resource block. It always has the same shape: the identity or its form, at most
//! one reason with one next step, and then the related stacks.
//!
//! ```text
//! Incomplete ID arn:aws:sqs:eu-west-1:<account>:orders
//! Quick fix: "Fetch state"
//! ```
//!
//! A block has several instances if it uses `count` or `for_each`, or if several stacks call its
//! module. They are only listed separately if they differ.

use std::sync::Arc;

use gantrycd_base::text::capitalize;
use gantrycd_claims::RowRef;
use gantrycd_identity::NoIdentity;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::OutputSource;

use super::names::join_paragraphs;
use super::{HoverPrinter, code, prose, stack_list, stack_phrase};
use crate::report::{Heading, Markup, Need, UNKNOWN};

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
        // A long list is truncated, so put duplicates first to make sure that they are shown.
        rows.sort_by_cached_key(|row| self.snapshot.duplicate_of(*row).is_none());
        let (instances, omitted) = self.list_instances(file, block, &rows);
        let identity = match &instances[..] {
            [] if block.is_opted_out => {
                vec![format!("No identity: {}.", NoIdentity::OptedOutByComment)]
            }
            [] => Vec::from_iter(Heading::describe_outside_stacks(
                self.snapshot,
                (file, block),
                Markup::Markdown,
            )),
            _ => Vec::from_iter(self.describe_instances(&instances, omitted)),
        };
        let sections = [
            identity,
            self.describe_unshown_tags(file, block),
            self.describe_reason(&instances),
            self.describe_block_relations(file, block, &rows),
        ];
        let mut lines = sections.concat();
        // A list needs a blank line after it, or the next line would continue its last item.
        let list = lines
            .first()
            .is_some_and(|it| it.starts_with("- "))
            .then(|| lines.remove(0));
        join_paragraphs([list, (!lines.is_empty()).then(|| lines.join("  \n"))])
    }

    fn describe_instances(&self, instances: &[Instance], omitted: usize) -> Option<String> {
        let first = instances.first()?;
        // Equal identities are a duplicate, so each one is named.
        let is_alike = |it: &Instance| it.lines == first.lines;
        let has_identities = instances.len() > 1 && first.has_identity;
        if !has_identities && instances.iter().all(is_alike) {
            return (!first.lines.is_empty()).then(|| first.lines.join("  \n"));
        }
        Some(self.list_separately(instances, omitted))
    }

    /// Formats instances as a bulleted list, because Neovim can't render a table.
    pub(super) fn list_separately(&self, instances: &[Instance], omitted: usize) -> String {
        let has_one_stack = instances.iter().all(|it| it.stack == instances[0].stack);
        // Next to instances that say more, those that are entirely unknown are only counted.
        let mut shown = Vec::from_iter(instances.iter().filter(|it| !it.lines.is_empty()));
        let total = shown.len() + omitted;
        if shown.iter().any(|it| it.lines != [UNKNOWN]) {
            shown.retain(|it| it.lines != [UNKNOWN]);
        }
        let omitted = total - shown.len();
        let items = shown.into_iter().map(|instance| {
            let address = instance.row.map(|row| code(self.snapshot.address(row)));
            let stack = stack_phrase(instance.stack.name());
            let name = match address {
                Some(address) if has_one_stack => address,
                Some(address) => format!("{address} in {stack}"),
                None if instances
                    .iter()
                    .filter(|it| it.stack == instance.stack)
                    .count()
                    > 1 =>
                {
                    format!(
                        "{} in {stack}",
                        code(format!("module.{}", instance.calls.join(".module.")))
                    )
                }
                None => capitalize(&stack),
            };
            format!("- {name}: {}", instance.lines.join("  \n  "))
        });
        let omitted = (omitted > 0).then(|| format!("- and {omitted} more"));
        Vec::from_iter(items.chain(omitted)).join("\n")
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
