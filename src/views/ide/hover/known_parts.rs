//! Builds the hover for a resource whose identity (such as its ARN) isn't known, typically because
//! it hasn't been applied or its stack has no state.
//!
//! The hover shows what is known, such as "Queue `orders` in eu-west-1", explains what is missing,
//! and suggests a command that may help.

use gantrycd_base::text::{capitalize, join_names};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::{ResourceId, StackId};
use gantrycd_plan::object_noun;
use gantrycd_plan::predict::{KnownParts, MissingPart, find_known_parts};

use super::rows::NO_ID_RULE;
use super::{HoverPrinter, code, prose, stack_phrase};
use crate::report::{Markup, describe_missing_identity};
use crate::setup::{Advisor, NextStep};

/// The maximum number of uses of a module for which a block is evaluated in a hover.
pub(super) const MAX_CALLERS: usize = 3;

const STATUS_ADVICE: &str = "Run `gantrycd-ls status` to see how to fix that";

impl HoverPrinter<'_> {
    /// Calls `describe` on a block for each use of its module, up to [`MAX_CALLERS`]. If the module
    /// is used more than once, each line is prefixed with its stack.
    pub(super) fn describe_in_callers(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
        describe: impl Fn(StackId, ResourceId) -> Option<String>,
    ) -> Vec<String> {
        let mut lines = Vec::new();
        let nodes = self.snapshot.nodes_of_file(file);
        for node in nodes.iter().take(MAX_CALLERS) {
            let id = self.snapshot.resource_id(*node, file, block);
            let line = id.and_then(|id| describe(node.stack, id));
            lines.extend(line.map(|line| match nodes {
                [_] => line,
                _ => format!("In {}: {line}", stack_phrase(node.stack.name())),
            }));
        }
        if !lines.is_empty() && nodes.len() > MAX_CALLERS {
            lines.push(format!("and {} more", nodes.len() - MAX_CALLERS));
        }
        lines
    }

    /// Describes a resource by its name alone. This is meant for providers without identities, for
    /// whose types we often don't know a noun such as "queue".
    pub(super) fn describe_name(&self, stack: StackId, id: ResourceId) -> Option<String> {
        let known = find_known_parts(
            self.snapshot.stacks.plan(stack),
            &self.snapshot.registry,
            id,
            None,
        )?;
        Some(format!(
            "Named {}. {}.",
            format_names(&known)?,
            capitalize(&self.describe_comparison(None, NO_ID_RULE))
        ))
    }

    /// Describes what is known about a resource, as in ``Queue `orders` in eu-west-1.``, and then
    /// why its identity is unknown. The reason is omitted if it repeats the previous one.
    pub(super) fn describe_known_parts(
        &self,
        stack: StackId,
        id: ResourceId,
        row: Option<RowRef>,
    ) -> Option<String> {
        let instance = row.map(|row| self.snapshot.address(row));
        let stack = self.snapshot.stacks.plan(stack);
        let known = find_known_parts(stack, &self.snapshot.registry, id, instance)?;
        let reason = describe_missing_identity(&known.missing, Markup::Markdown);
        let missing = capitalize(&match &known.missing {
            MissingPart::Identity => self.describe_comparison(row, NO_ID_RULE),
            MissingPart::Placement(_) => format!("{reason}. {STATUS_ADVICE}"),
            MissingPart::Arguments(values) if values.iter().any(|it| it.starts_with("var.")) => {
                format!("{reason}. {STATUS_ADVICE}")
            }
            _ => reason,
        });
        let is_repeated = self.last_missing_part.replace(missing.clone()) == missing;
        let Some(names) = format_names(&known) else {
            return (!is_repeated).then(|| format!("{missing}."));
        };
        let noun = object_noun(stack.resource(id).base().block().label()?);
        let name = format!("{} {names}.", prose(&capitalize(noun)));
        Some(if is_repeated {
            name
        } else {
            format!("{name} {missing}.")
        })
    }

    /// Explains why a resource isn't in any known state. Returns `None` if fetching the state is
    /// the next step, because only the language server knows whether it can offer that.
    pub(super) fn describe_absence(&self, stack: StackId) -> Option<String> {
        let stack = self.snapshot.stacks.lazy(stack);
        let name = stack_phrase(&stack.name);
        if stack.state.is_some() {
            return Some(format!("Not in the state of {name} yet"));
        }
        let step = match Advisor::quick(self.snapshot, self.states.clone()).next_step(stack) {
            Some(NextStep::Refresh | NextStep::RefreshWorkspaces) => return None,
            // Searching for backend files is too slow for a hover, so just suggest `init`, which
            // reports if it finds none.
            Some(NextStep::Import)
                if stack
                    .backend
                    .as_ref()
                    .is_some_and(|it| it.accepts_backend_files()) =>
            {
                NextStep::Init
            }
            Some(NextStep::Import)
                if !stack.completeness.is_deployed() && stack.unreadable.is_empty() =>
            {
                return Some(capitalize(&format!(
                    "{name} has no state or remote backend"
                )));
            }
            Some(step) => step,
            None if stack.is_never_applied() => {
                return Some(capitalize(&format!("{name} has never been applied")));
            }
            None => return Some(capitalize(&format!("{name} has no state"))),
        };
        Some(capitalize(&format!(
            "{name} has no state: run {}",
            code(step.command(stack))
        )))
    }
}

/// Formats the known names and region, as in `` `orders` in eu-west-1``. Returns `None` if no part
/// of a name is known.
fn format_names(known: &KnownParts) -> Option<String> {
    if known.names.is_empty() {
        return None;
    }
    let mut text = join_names(known.names.iter().map(|it| code(it.to_glob())), ", ");
    if let Some(region) = &known.region {
        text += &format!(" in {}", prose(region));
    }
    if known.uses_default {
        text += ", assuming variable defaults";
    }
    Some(text)
}
