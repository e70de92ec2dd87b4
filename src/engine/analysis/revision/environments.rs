//! Repeats the comparison of a stack's stores for each environment that its code names.
//!
//! ```hcl
//! # envs/prod.tfvars: the change sets this to `false`.
//! standby = true
//!
//! # main.tf
//! resource "aws_dynamodb_table" "standby" { count = var.standby ? 1 : 0 }
//! ```
//!
//! No setting links the file to the stack, so the *plain* comparison doesn't know `var.standby` and
//! finds nothing. With the file's old and new values, the table is lost.
//!
//! Environments come in *families* of alternatives: the variable files, or the values of one input.
//! Families are never multiplied, so the other inputs stay as they are. A guess may add a warning,
//! but only an *exhaustive* family, which has every environment that there can be, may clear one.

mod family;
mod files;
mod outcomes;
mod own_names;
mod sources;
mod values;

use std::cell::LazyCell;
use std::collections::BTreeSet;

use gantrycd_base::versions::Versions;
use gantrycd_inputs::project::StackInput;
use gantrycd_plan::StackContext;
use gantrycd_plan::causes::{
    Defaults, InputEdits, Loss, StackEdits, has_recorded_name, list_losses,
};

use family::{Basis, Environment};
use files::{build_file_family, is_edited};
use outcomes::{FamilyOutcome, Outcome};
use sources::{find_files, has_environments};
use values::{build_value_family, list_open_choices};

pub(crate) use outcomes::EnvironmentOutcomes;
pub(super) use sources::EnvironmentSources;
pub use sources::{candidate_files, is_environment_file};

/// Compares two versions of a stack in each of its environments, or returns `None` if the change
/// can't affect any. `has_losses` says whether the plain comparison found a loss.
pub(super) fn compare_environments(
    sources: &EnvironmentSources,
    stacks: Versions<&StackContext>,
    input_edits: &InputEdits,
    has_losses: bool,
) -> Option<EnvironmentOutcomes> {
    if !has_environments(stacks.old) || !has_environments(stacks.new) {
        return None;
    }
    let files = find_files(sources.snapshot, stacks.map(|it| &it.input));
    let stateless = (stacks.zip(sources.inputs))
        .map(|(stack, inputs)| stack.with_input(inputs.resolve_environment(stack, None)));
    let stateless = stateless.as_ref();
    let choices = LazyCell::new(|| list_open_choices(stateless));
    if files.environments.is_empty() && choices.is_empty() {
        return None;
    }
    let basis = Basis {
        sources,
        stacks: stateless,
        input_edits,
        edits_stores: has_losses
            || !StackEdits::for_stores(stateless, input_edits, true).is_empty(),
    };
    if !basis.edits_stores && !files.environments.iter().any(|it| is_edited(&basis, it)) {
        return None;
    }
    let of_files = build_file_family(&basis, &files, &choices);
    let open = of_files.open_choices.iter().filter(|_| basis.edits_stores);
    let of_values = open.map(|it| build_value_family(&basis, it));
    let families = [of_files.family]
        .into_iter()
        .chain(of_values)
        .map(|family| {
            let all = &family.environments;
            let changed = all.iter().filter(|it| it.may_change);
            FamilyOutcome {
                outcomes: changed.map(|it| compare(it, all, stacks.new)).collect(),
                is_exhaustive: family.is_exhaustive,
            }
        });
    Some(EnvironmentOutcomes {
        families: families.collect(),
        files: of_files.coverage,
    })
}

/// Lists the losses of a stack without state, which takes its defaults on trust unless something
/// suggests that they are overridden.
pub(super) fn list_stateless_losses(
    stacks: Versions<&StackContext>,
    input_edits: &InputEdits,
) -> Vec<Loss> {
    let list = |defaults| list_losses(stacks, input_edits, defaults);
    if !stacks.new.completeness.inputs.is_partial() {
        return list(Defaults::Trusted);
    }
    let mut certain = list(Defaults::Ignored);
    let blocks: BTreeSet<_> = certain.iter().map(|it| it.address.without_keys()).collect();
    let mut assumed = list(Defaults::Assumed);
    assumed.retain(|it| !blocks.contains(&it.address.without_keys()));
    certain.append(&mut assumed);
    certain
}

fn compare(environment: &Environment, family: &[Environment], stack: &StackInput) -> Outcome {
    let stacks = environment.stacks.as_ref();
    let hides_defaults = stacks.new.has_unverifiable_defaults();
    let mut losses = list_stateless_losses(stacks, &environment.input_edits);
    let mut edits = StackEdits::for_stores(stacks, &environment.input_edits, hides_defaults);
    // The state may be another environment's, so the name must be one that none of them had before.
    let is_applied = |loss: &mut Loss| {
        let record = stack
            .real_state()
            .and_then(|_| stack.find_record(&loss.new_address));
        record.is_some_and(|(_, record)| {
            has_recorded_name(stacks.new, loss, &record)
                && !(family.iter()).any(|it| has_recorded_name(&it.stacks.old, loss, &record))
        })
    };
    for applied in losses.extract_if(.., is_applied) {
        edits
            .resources
            .retain(|it| it.address != applied.new_address);
    }
    Outcome {
        label: environment.label.clone(),
        losses,
        edits,
    }
}
