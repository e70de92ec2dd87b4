//! Finds the place in the configuration that changes an output's shape or value, so that a breaking
//! change can be reported where the edit was made.
//!
//! ```hcl
//! locals { teams = ["shop"] }  # The edit removes "billing" from this list.
//!
//! output "prefixes" {
//!   value = { for team in local.teams : team => "/teams/${team}" }
//! }
//! ```
//!
//! A downstream stack that reads `prefixes["billing"]` fails after the next apply. The cause is
//! `teams`, not the `output` block.

use gantrycd_base::text::KeyHash;
use gantrycd_identity::InstanceKey;
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::Value;

use crate::evaluation::Evaluation;
use crate::model::{Action, Stack};
use crate::outputs::{ShapeDifference, compare_with_recorded_shape};

use super::source_locator::{ChangeSource, SourceLocator};
use super::suspects::{FileLookup, RecordedFact, SuspectSearch, keep_strongest};

/// Returns the keys that the next apply removes from an output, at any depth. The cached state only
/// stores their hashes.
pub fn find_lost_keys(stack: &Stack, name: &str) -> Vec<KeyHash> {
    find_difference(stack, name).map_or_default(|it| it.lost_keys)
}

fn find_difference(stack: &Stack, name: &str) -> Option<ShapeDifference> {
    let evaluation = Evaluation::new(stack.tree.as_ref()?, &stack.input_variables, stack);
    compare_with_recorded_shape(stack, &evaluation, name)
}

/// Finds a resource instance that the next apply destroys and whose instance key, or that of an
/// enclosing module, is one of the keys that the output loses.
pub fn find_root_cause_of_output(stack: &Stack, name: &str) -> Option<RowId> {
    let lost = find_lost_keys(stack, name);
    let is_lost = |key: &Option<InstanceKey>| {
        matches!(
            key,
            Some(InstanceKey::Name(key)) if lost.contains(&KeyHash::new(key))
        )
    };
    stack.rows.indices().find(|row| {
        stack.rows.change(*row).action == Action::Destroy && {
            let address = stack.address(*row);
            is_lost(&address.key) || address.module.steps().iter().any(|(_, key)| is_lost(key))
        }
    })
}

/// Finds the place outside an `output` block that causes the output to change.
pub fn find_output_sources(stack: &Stack, name: &str, files: FileLookup) -> Option<ChangeSource> {
    let tree = stack.tree.as_ref()?;
    let block = stack.module()?.outputs.get(name)?;
    let headers: Vec<_> = stack
        .unit
        .iter()
        .map(|unit| unit.location.clone())
        .collect();
    let locator = SourceLocator {
        block,
        headers: &headers,
    };
    let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
    let has_recorded_shape =
        |evaluation: &Evaluation| match compare_with_recorded_shape(stack, evaluation, name) {
            Some(difference) if difference.is_certain => Value::bool(false),
            Some(difference) if !difference.has_unknown_parts => Value::bool(true),
            _ => Value::unknown(),
        };
    let location = if has_recorded_shape(&evaluation).as_bool() == Some(false) {
        let fact = RecordedFact::Presence(true);
        let search = SuspectSearch::new(&evaluation, files, fact, &has_recorded_shape);
        let mut suspects = search.find_suspects(block.attribute("value").as_slice());
        keep_strongest(&mut suspects);
        locator.locate(&suspects)?
    } else {
        // The cached state doesn't contain the old value, so we can only point at a literal that
        // the output passes through unchanged.
        let origin = evaluation.root_output(name)?.origin?;
        if origin.is_computed || locator.is_in_block(&origin.location) {
            return None;
        }
        origin.location.clone()
    };
    Some(ChangeSource::confirmed_if(
        locator.is_passed_on("value", &location),
        location,
    ))
}
