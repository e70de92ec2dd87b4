//! Combines what the environments show with the plain comparison of a stack.
//!
//! Whatever an environment finds is added, whether it is a loss or an edit that may be one. What
//! the plain comparison finds is only dropped if the block is harmless throughout an exhaustive
//! family.

use std::collections::BTreeSet;

use gantrycd_identity::module_words::suggests_update;
use gantrycd_identity::{Address, ModulePath};
use gantrycd_inputs::project::StackInput;
use gantrycd_plan::Action;
use gantrycd_plan::causes::{
    CallEdit, EnvironmentLabel, Loss, LossDoubt, ResourceEdit, StackEdits, may_call_store,
    may_have_content,
};

use super::files::FileCoverage;
use crate::revision::unchecked_edits::list_replacement_causes;

/// What a change does in each environment of one stack.
#[derive(Default)]
pub(crate) struct EnvironmentOutcomes {
    pub(super) families: Vec<FamilyOutcome>,
    pub(crate) files: FileCoverage,
}

pub(super) struct FamilyOutcome {
    /// Leaves out the environments that the change can't affect.
    pub(super) outcomes: Vec<Outcome>,
    pub(super) is_exhaustive: bool,
}

pub(super) struct Outcome {
    pub(super) label: EnvironmentLabel,
    pub(super) losses: Vec<Loss>,
    /// The edits to stores and to the module calls that may hold some.
    pub(super) edits: StackEdits,
}

impl Outcome {
    /// Lists the resource blocks and module calls that lose data, or may.
    fn list_endangered(&self) -> impl Iterator<Item = String> {
        let lost = (self.losses.iter()).flat_map(|it| [&it.address, &it.new_address]);
        let resources = self.edits.resources.iter().filter(|it| is_risky(it));
        let calls = (self.edits.unread_calls.iter()).filter(|(_, it)| is_risky_call(it));
        (lost.chain(resources.map(|it| &it.address)))
            .map(|it| it.without_keys().to_string())
            .chain(calls.map(|(address, _)| address.clone()))
    }
}

impl EnvironmentOutcomes {
    fn outcomes(&self) -> impl Iterator<Item = &Outcome> + Clone {
        self.families.iter().flat_map(|it| &it.outcomes)
    }

    /// Returns a test for whether a block is harmless in every environment that there can be.
    fn test_for_harmless(&self) -> impl Fn(&str) -> bool {
        let exhaustive = self.families.iter().filter(|it| it.is_exhaustive);
        let endangered: Vec<BTreeSet<_>> = exhaustive
            .map(|it| {
                it.outcomes
                    .iter()
                    .flat_map(Outcome::list_endangered)
                    .collect()
            })
            .collect();
        move |block| endangered.iter().any(|it| !it.contains(block))
    }

    pub(crate) fn drop_harmless(&self, plain: &mut Vec<Loss>) {
        let is_harmless = self.test_for_harmless();
        plain.retain(|loss| {
            ![&loss.address, &loss.new_address]
                .iter()
                .all(|it| is_harmless(&it.without_keys().to_string()))
        });
    }

    /// Lists the losses that the `plain` ones don't cover. A plain loss that an edited variable
    /// file explains learns about that edit.
    pub(crate) fn list_further_losses(&self, plain: &mut [Loss]) -> Vec<Loss> {
        let mut further = Vec::<Loss>::new();
        for loss in self.outcomes().flat_map(|it| &it.losses) {
            let mut known = plain.iter_mut().chain(&mut further);
            match known.find(|it| it.address.covers(&loss.address)) {
                Some(known) => self.explain(known, loss),
                None => further.push(self.in_environments(loss.clone())),
            }
        }
        further
    }

    fn explain(&self, known: &mut Loss, found: &Loss) {
        let mut edits = found.edited_values.clone();
        edits.retain(|it| !known.edited_values.contains(it));
        if !edits.is_empty() {
            known.edited_values.extend(edits);
            // The environments replace the assumption that the block has an instance.
            (known.doubts).retain(|it| {
                !matches!(it, LossDoubt::UnknownInstances | LossDoubt::Environments(_))
            });
            *known = self.in_environments(known.clone());
        }
    }

    fn in_environments(&self, mut loss: Loss) -> Loss {
        let labels = self.list_losing(&loss.address);
        loss.doubts.insert(0, LossDoubt::Environments(labels));
        loss
    }

    /// Lists the environments that lose an object at `address`, from the first family that has any.
    pub(crate) fn list_losing(&self, address: &Address) -> Vec<EnvironmentLabel> {
        let is_lost = |it: &Loss| address.covers(&it.address) || it.address.covers(address);
        let mut lists = self.families.iter().map(|family| {
            let losing = family
                .outcomes
                .iter()
                .filter(|it| it.losses.iter().any(is_lost));
            Vec::from_iter(losing.map(|it| it.label.clone()))
        });
        lists.find(|it| !it.is_empty()).unwrap_or_default()
    }

    pub(crate) fn has_risky_edits(&self) -> bool {
        self.outcomes()
            .any(|it| it.list_endangered().next().is_some())
    }

    /// Replaces the plain comparison's guesses about stores with what the environments show. `old`
    /// is the stack in the base revision, and `reported` are its losses.
    pub(crate) fn refine_edits(&self, plain: &mut StackEdits, old: &StackInput, reported: &[Loss]) {
        let is_harmless = self.test_for_harmless();
        let losses = self.outcomes().flat_map(|it| &it.losses);
        let lost: BTreeSet<_> = losses.map(|it| it.new_address.without_keys()).collect();
        let found = self.outcomes().flat_map(|it| &it.edits.resources);
        plain.resources.retain_mut(|edit| {
            let block = edit.address.without_keys();
            if !is_guess(edit) || !lost.contains(&block) && !is_harmless(&block.to_string()) {
                return true;
            }
            let updates = found
                .clone()
                .filter(|it| !is_risky(it) && it.address.without_keys() == block);
            let updated: BTreeSet<_> = updates.flat_map(|it| &it.arguments).collect();
            edit.action = Action::Update;
            edit.replacing_arguments.clear();
            edit.arguments.retain(|it| updated.contains(it));
            edit.unknown_arguments.retain(|it| updated.contains(it));
            !edit.arguments.is_empty()
        });
        let risky = plain.resources.iter().filter(|it| is_risky(it));
        let listed: BTreeSet<_> = risky.map(|it| it.address.without_keys()).collect();
        let mut added = BTreeSet::new();
        for edit in found.filter(|it| is_risky(it) && !listed.contains(&it.address.without_keys()))
        {
            // An edit is only recognized as reported if it has the same address as its finding.
            let loss = reported.iter().find(|it| it.address.covers(&edit.address));
            let address = loss.map_or(&edit.address, |it| &it.address);
            if added.insert(address) {
                plain.resources.push(ResourceEdit {
                    address: address.clone(),
                    ..edit.clone()
                });
            }
        }

        plain.unread_calls.retain(|address, edit| {
            // The environments know nothing of a call that only the state shows to hold data.
            let is_compared = old.real_state().is_none()
                && ModulePath::parse(address).is_some_and(|it| may_call_store(old, &it));
            if !is_risky_call(edit) || !is_compared || !is_harmless(address) {
                return true;
            }
            edit.action = Action::Update;
            edit.arguments.clear();
            (self.outcomes()).any(|it| it.edits.unread_calls.contains_key(address))
        });
        for (address, edit) in self.outcomes().flat_map(|it| &it.edits.unread_calls) {
            if is_risky_call(edit) && !plain.unread_calls.get(address).is_some_and(is_risky_call) {
                plain.unread_calls.insert(address.clone(), edit.clone());
            }
        }
    }
}

/// Whether an edit to a store only seems risky because the plain comparison lacks values. What the
/// plan says about a row, or about its provider, holds regardless.
fn is_guess(edit: &ResourceEdit) -> bool {
    is_risky(edit)
        && may_have_content(&edit.address.resource_type)
        && (edit.row.is_none() || matches!(edit.action, Action::Unknown | Action::Update))
        && edit.arguments.iter().all(|it| &**it != "provider")
}

fn is_risky(edit: &ResourceEdit) -> bool {
    match edit.action {
        Action::Create | Action::Import | Action::Forget => false,
        Action::Update => !list_replacement_causes(edit).is_empty(),
        Action::Keep | Action::Unknown | Action::Replace | Action::Rename | Action::Destroy => true,
    }
}

fn is_risky_call(edit: &CallEdit) -> bool {
    matches!(edit.action, Action::Unknown | Action::Destroy)
        || edit.arguments.iter().any(|it| !suggests_update(it))
}
