//! Finds the text that gives an output another shape or value.
//!
//! ```hcl
//! locals { teams = ["shop"] }  # It also had "billing".
//!
//! output "prefixes" {
//!   value = { for team in local.teams : team => "/teams/${team}" }
//! }
//! ```
//!
//! A stack that reads `prefixes["billing"]` fails after the next apply. The cause is `teams`, and
//! not the `output` block.

use gantrycd_base::text::KeyHash;
use gantrycd_identity::InstanceKey;
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::Value;

use crate::evaluation::Evaluation;
use crate::model::{Action, Stack};
use crate::outputs::{ShapeDifference, compare_with_recorded_shape};

use super::source_locator::{ChangeSource, SourceLocator};
use super::suspects::{FileLookup, RecordedFact, SuspectSearch, keep_strongest};

/// The keys that an output loses, at any depth. A state keeps only their hashes.
pub fn find_lost_keys(stack: &Stack, name: &str) -> Vec<KeyHash> {
    find_difference(stack, name).map_or_else(Vec::new, |it| it.lost_keys)
}

fn find_difference(stack: &Stack, name: &str) -> Option<ShapeDifference> {
    let evaluation = Evaluation::new(stack.tree.as_ref()?, &stack.input_variables, stack);
    compare_with_recorded_shape(stack, &evaluation, name)
}

/// The destroyed instance that an output has listed under its key.
pub fn find_root_cause_of_output(stack: &Stack, name: &str) -> Option<RowId> {
    let lost = find_lost_keys(stack, name);
    let is_lost = |key: &Option<InstanceKey>| matches!(key, Some(InstanceKey::Name(key)) if lost.contains(&KeyHash::new(key)));
    stack.rows.indices().find(|row| {
        stack.rows.change(*row).action == Action::Destroy && {
            let address = stack.address(*row);
            is_lost(&address.key) || address.module.steps().iter().any(|(_, key)| is_lost(key))
        }
    })
}

/// The text outside of an `output` block that decides its change.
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
        // No state has the old value, so only a literal that the output passes on can be named.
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
