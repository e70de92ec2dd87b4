//! Pairs the resources of a deleted stack with those of the stack that absorbs it, when no state is
//! available for the deleted one.
//!
//! ```hcl
//! # The change deletes stack `ci`, which contained this block.
//! resource "aws_iam_role" "runner" { name = "${local.env}-runner" }
//!
//! # It also adds this block to stack `platform`.
//! resource "aws_iam_role" "runner" { name = "prod-runner" }
//! ```
//!
//! Since there is no state to read the old role from, we evaluate both configurations. If
//! `local.env` was `prod`, the two blocks describe the same object, and `platform` needs an
//! `import` block.

use crate::moves::deployment::KnownTexts;
use gantrycd_identity::mention::OwnName;
use gantrycd_identity::{Address, ProviderRules};

use crate::evaluation::{Evaluations, Guesses, Instance};
use crate::model::{Place, PlaceMatch, Stack};
use crate::moves::fingerprints::first_unread_call;
use crate::moves::pasted_block::{BlockSimilarity, PastedBlock};
use crate::moves::similarity::compare_names;
use crate::predict::with_evaluations;

use super::instances::have_same_kinds_of_keys;
use super::list_new_resources;
use super::loss::needs_import;

/// A resource in a deleted stack, paired with a new resource that may describe the same object.
pub struct AbsorbedObject {
    pub old_address: Address,
    pub new_address: Address,
    /// Whether both resources give the object the same distinctive name.
    pub is_named: bool,
    pub is_same_place: bool,
    /// Whether the new resource needs an `import` block but doesn't have one.
    pub lacks_import: bool,
}

/// Pairs the resources in the `pasted` blocks, skipping those whose names, accounts or regions are
/// known to differ.
pub fn absorbed_objects(old: &Stack, new: &Stack, pasted: &[PastedBlock]) -> Vec<AbsorbedObject> {
    let found = with_evaluations(old, |old| {
        with_evaluations(new, |own| pair_resources(old, own, new, pasted))
    });
    found.flatten().unwrap_or_default()
}

fn pair_resources(
    old: &Evaluations,
    new: &Evaluations,
    stack: &Stack,
    pasted: &[PastedBlock],
) -> Vec<AbsorbedObject> {
    let old_guesses = Guesses::new(old);
    let new_guesses = Guesses::new(new);
    let resources = list_new_resources(new, stack);
    let mut found = Vec::new();
    for block in pasted
        .iter()
        .filter(|it| it.similarity >= BlockSimilarity::Likely)
    {
        let mut objects = Vec::new();
        let mut has_other_name = false;
        for address in resources.keys() {
            if let Some(old_address) = block.find_old_address(address)
                && let Some((old_place, old_names)) = describe(old, &old_guesses, &old_address)
                && let Some((place, names)) = describe(new, &new_guesses, address)
                && place.compare(old_place) != PlaceMatch::Apart
            {
                let is_named = match read_partial_names(old, &old_address)
                    .find_difference(&read_partial_names(new, address))
                {
                    Some(_) => None,
                    None => compare_names(&old_names, &names),
                };
                has_other_name |= is_named.is_none();
                objects.extend(is_named.map(|is_named| AbsorbedObject {
                    old_address,
                    new_address: address.clone(),
                    is_named,
                    is_same_place: place.compare(old_place) == PlaceMatch::Same,
                    lacks_import: stack.imports_of(address).is_empty()
                        && needs_import(new, address),
                }));
            }
        }
        // If a module call gives its table a different name, the key next to that table is a new
        // object too.
        if !has_other_name || objects.iter().any(|object| object.is_named) {
            found.append(&mut objects);
        }
    }
    found
}

/// Returns the place (account and region) and names of the object at `address`, or `None` if the
/// stack doesn't declare that resource.
fn describe(
    evaluations: &Evaluations,
    guesses: &Guesses,
    address: &Address,
) -> Option<(Place, Vec<OwnName>)> {
    let Some(id) = evaluations.find_resource(address) else {
        first_unread_call(evaluations.tree, address)?;
        let provider = ProviderRules::for_type(&address.resource_type).name;
        return Some((evaluations.find_default_place(provider), Vec::new()));
    };
    if evaluations.presence_with_defaults(address, id) == Some(false) {
        // The pasted block may have switched from `count` to `for_each`. If the kinds of keys are
        // unchanged, the instance really doesn't exist.
        let instances = evaluations.instances(id);
        let (Instance::Known(other) | Instance::Any(other, _)) = instances.first()?;
        if have_same_kinds_of_keys(other, address) {
            return None;
        }
    }
    let block = evaluations.resource(id);
    let mut names = evaluations.configured_names(guesses, address, block);
    names.retain(|name| name.path != block.tag_scheme().own);
    Some((
        evaluations
            .find_place(address, block)
            .for_own_names(address),
        names,
    ))
}

fn read_partial_names(evaluations: &Evaluations, address: &Address) -> KnownTexts {
    let evaluation = evaluations.without_defaults;
    evaluation
        .resource_at(address)
        .map_or_default(|resource| KnownTexts::for_names(evaluation, &resource))
}
