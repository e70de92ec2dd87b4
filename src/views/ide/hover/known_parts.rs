//! The hover of a resource without a known identity: the known part, the missing part, and one remedy.

use gantrycd_base::text::capitalize;
use gantrycd_base::text::join_names;
use gantrycd_identity::Address;
use gantrycd_inputs::project::{ResourceId, StackId};
use gantrycd_plan::object_noun;
use gantrycd_plan::predict::{MissingPart, find_known_parts};

use super::{HoverPrinter, code, prose, stack_with_noun};
use crate::setup::{Advisor, NextStep};

impl HoverPrinter<'_> {
    /// ``Queue `orders` in eu-west-1. Its identity needs the account.``
    pub(super) fn describe_known_parts(
        &self,
        stack: StackId,
        id: ResourceId,
        instance: Option<&Address>,
    ) -> Option<String> {
        let stack = &self.snapshot.stacks[stack];
        let known = find_known_parts(stack, id, instance)?;
        let missing = match known.missing {
            MissingPart::Identity => "Its provider gives this type no identity".to_owned(),
            MissingPart::RecordedId => "Its identity needs the id that an apply records".to_owned(),
            MissingPart::Arguments => "Its identity needs values that are unknown here".to_owned(),
            MissingPart::Placement(nouns) => {
                format!("Its identity needs the {}", nouns.join(" and the "))
            }
        };
        if known.names.is_empty() {
            return Some(format!("{missing}."));
        }
        let noun = object_noun(stack.resource(id).base().block().label()?);
        let names = join_names(known.names.iter().map(|it| code(it.to_glob())), ", ");
        let mut text = format!("{} {names}", prose(&capitalize(noun)));
        if let Some(region) = &known.region {
            text += &format!(" in {}", prose(region));
        }
        if known.uses_default {
            text += ", with the defaults of its variables";
        }
        Some(format!("{text}. {missing}."))
    }

    /// Why no state has a resource. `None` if a fetch is the remedy, because only the server knows whether
    /// it can offer that.
    pub(super) fn describe_absence(&self, stack: StackId) -> Option<String> {
        let stack = self.snapshot.stacks.lazy(stack);
        let name = stack_with_noun("stack", &stack.name);
        if stack.state.is_some() {
            return Some(format!("Not in the state of {name} yet"));
        }
        let step = match Advisor::quick(self.snapshot, self.states.clone()).next_step(stack) {
            Some(NextStep::Refresh | NextStep::RefreshWorkspaces) => return None,
            // The search for backend files is too slow for a hover, and `init` says if it finds none.
            Some(NextStep::Import) if stack.backend.as_ref().is_some_and(|it| it.takes_files()) => {
                NextStep::Init
            }
            Some(step) => step,
            None if stack.is_never_applied() => {
                return Some(capitalize(&format!("{name} was never applied")));
            }
            None => return Some(capitalize(&format!("{name} has no state"))),
        };
        Some(capitalize(&format!(
            "{name} has no state: run {}",
            code(step.command(stack))
        )))
    }
}
