//! A resource has the same name as one in another stack, but its account is unknown.
//!
//! Most names only have to be unique within a *scope*: an account, project, subscription, cluster or
//! server. Provider blocks rarely name theirs, so without state gantrycd-ls can't tell a real duplicate
//! from the same name in a different account.
//!
//! The note appears on each affected resource, or on the module call that declares it. Reports group
//! the notes for a pair of stacks into one problem. While you type a new block, the editor also shows
//! the note when other values are unknown, such as the zone of a DNS record.
//!
//! It is a warning if your change adds an `import` block for the name, because such a block is often
//! left over from a copied directory. So is a name that a new stack repeats from an older one with the
//! same credentials, unless state, `scopes` or a separate backend bucket suggests another account.
//!
//! # Example
//!
//! `live/prod` is applied, and `live/test` has no state:
//!
//! ```hcl
//! #- live/prod/main.tf
//! resource "aws_iam_policy" "uploads" {
//!   name = "uploads"
//! }
//! #- live/prod/terraform.tfstate
//! aws_iam_policy.uploads arn=arn:aws:iam::111122223333:policy/uploads
//! #- live/test/main.tf
//! terraform {
//!   backend "s3" {}
//! }
//! resource "aws_iam_policy" "uploads" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-scope: has the same name as one in stack `live/prod`
//!   name = "uploads"
//! }
//! ```
//!
//! # Fixed
//!
//! Set the account in [`scopes`](../guide/repository.md#scopes), or take the resource out of the
//! comparison with an [ignore comment](../reference/identity.md#ignore-comment). If both stacks
//! turn out to use the same account, the note becomes an error. Here, `live/test` has its own:
//!
//! ```hcl
//! #- gantrycd.hcl
//! stack "live/test" {
//!   scopes = { aws = "test" }
//! }
//! ```

mod copies;
mod typed_blocks;
mod wording;
mod written_names;

use std::collections::BTreeMap;
use std::convert;

use gantrycd_analysis::{Snapshot, list_set_scopes};
use gantrycd_base::cache::Digest;
use gantrycd_claims::{
    Conflict, OtherScope, PossibleCollision, RowRef, UnscopedNames, overlaps_with_keys_of,
};
use gantrycd_identity::{Address, ResourceType};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::ScopeKey;
use rayon::prelude::*;

use crate::fixes::ignore_comment_fix;
use crate::model::{Check, CheckScope, Finding, Fix, Severity, codes};
use typed_blocks::TypedBlock;
use wording::ScopeWording;

pub(crate) const CHECK: Check = Check {
    code: codes::UNKNOWN_SCOPE,
    page: include_str!("../../../../../docs/checks/unknown-scope.md"),
    severity: Severity::Information,
    scope: CheckScope::Workspace(check),
    fixes: |snapshot, finding| ignore_fix(snapshot, finding).into_iter().collect(),
};

/// A workspace with more undeployed stacks than this is a collection of samples rather than a
/// scratch folder. Samples reuse names all the time, so they only get notes about deployed stacks.
const MAX_SCRATCH_STACKS: usize = 10;

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let names = UnscopedNames::new(&snapshot.claims);
    let taken = list_set_scopes(snapshot);
    let blocks = TypedBlock::list(snapshot);
    let weigh = |collision: &PossibleCollision| {
        if copies::is_copy(snapshot, &names, collision) {
            copies::warn
        } else {
            convert::identity
        }
    };
    let mut findings = Vec::new();
    let mut marked = BTreeMap::<StackId, Vec<&TypedBlock>>::new();
    for block in &blocks {
        // Try the proven names first, because they also cover state, and settings that have no name
        // of their own. More than the scope may be unknown, though, so fall back to comparing the
        // names in the configuration.
        let finding = match find_typed_collision(snapshot, &names, block) {
            Some(collision) => {
                let finding = ScopeWording::new(snapshot, &collision, &taken).finding_at(block);
                Some(weigh(&collision)(finding))
            }
            None => written_names::check(snapshot, block, &taken),
        };
        if let Some(finding) = finding {
            findings.push(finding);
            for stack in block.stacks() {
                marked.entry(stack).or_default().push(block);
            }
        }
    }

    let tentative = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.completeness.is_tentative());
    let is_sample_collection = tentative.count() > MAX_SCRATCH_STACKS;
    // The note on a block that the user just typed represents both sides of the collision, so that
    // block shouldn't cause notes in untouched code.
    let stacks: Vec<_> = snapshot.stacks.ids().collect();
    let collisions = stacks.into_par_iter().flat_map_iter(|stack| {
        let own = marked.get(&stack).map_or_default(Vec::as_slice);
        names.list_collisions(
            stack,
            |address| {
                !own.iter().any(|block| block.declares(stack, address))
                    && !has_global_conflict(snapshot, stack, address)
            },
            |key, other, scope| {
                // If a scratch folder copies a deployed stack's name, only the copy gets a note.
                !marked.contains_key(&other)
                    && (is_deployed(snapshot, other)
                        || !is_deployed(snapshot, stack) && !is_sample_collection)
                    && has_same_login(snapshot, (stack, key), (other, scope))
            },
        )
    });
    let mut collisions: Vec<_> = collisions.collect();
    collisions.sort_by_key(|collision| (collision.stack, collision.other));
    for collision in &collisions {
        let problem = identify_problem(collision, &collisions);
        let notes = ScopeWording::new(snapshot, collision, &taken).findings(problem);
        findings.extend(notes.into_iter().map(weigh(collision)));
    }
    findings
}

fn is_deployed(snapshot: &Snapshot, stack: StackId) -> bool {
    snapshot.stacks.lazy(stack).completeness.is_deployed()
}

/// Whether a resource has a globally unique name that `same-slot` already reports, whatever its scope.
fn has_global_conflict(snapshot: &Snapshot, stack: StackId, address: &Address) -> bool {
    if !ResourceType::find(&address.resource_type).has_globally_unique_name() {
        return false;
    }
    let mut uses = snapshot.claims.facts(stack).overlap_uses.iter();
    uses.any(|used| {
        let row = RowRef {
            stack,
            row: used.row,
        };
        let mut conflicts = overlaps_with_keys_of(&snapshot.claims, row);
        conflicts.any(Conflict::is_about_managed_object) && snapshot.address(row) == address
    })
}

/// Builds the fix that adds an ignore comment to the resource or, if the resource is in a
/// downloaded module, to the module call.
fn ignore_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let tree = snapshot.stacks.get_lazy(finding.stack()?)?.tree.as_ref()?;
    let (id, resource) = tree.find_resource(&Address::parse(finding.address.as_ref()?)?)?;
    let location = tree.editable_location(id.module_node, resource.base().header_location())?;
    ignore_comment_fix(snapshot, &snapshot.block_at(&location)?)
}

fn find_typed_collision<'a>(
    snapshot: &Snapshot,
    names: &UnscopedNames<'a>,
    block: &TypedBlock,
) -> Option<PossibleCollision<'a>> {
    block.stacks().find_map(|stack| {
        names.find_collision(
            stack,
            |address| {
                block.declares(stack, address) && !has_global_conflict(snapshot, stack, address)
            },
            // Environments share blocks on purpose, so two stacks that use this same block only
            // collide if they also select the same credentials.
            |key, other, scope| {
                !block.is_in(other) || has_same_login(snapshot, (stack, key), (other, scope))
            },
        )
    })
}

/// Computes a problem ID that is the same for both sides of a collision, and for any further copies
/// of the same resources. `all` must be sorted by `(stack, other)`.
fn identify_problem(own: &PossibleCollision, all: &[PossibleCollision]) -> Digest {
    let position = all.binary_search_by_key(&(own.other, own.stack), |it| (it.stack, it.other));
    let end = match position.map(|position| &all[position]) {
        Ok(reverse) if own.stack < reverse.stack => reverse,
        _ => own,
    };
    Digest::new((end.other, &end.addresses))
}

/// Whether two stacks' provider configurations select their credentials in the same way. If the
/// other stack's scope is known, any of its configurations for that provider may match.
fn has_same_login(
    snapshot: &Snapshot,
    (stack, key): (StackId, &ScopeKey),
    (other, other_scope): (StackId, OtherScope),
) -> bool {
    let other_key = match other_scope {
        OtherScope::Unknown(key) => Some(key),
        OtherScope::Known(_) => None,
    };
    let own = snapshot.stacks.lazy(stack);
    let other = snapshot.stacks.lazy(other);
    gantrycd_analysis::has_same_login(own, key, other, other_key)
}
