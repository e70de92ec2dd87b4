//! New resources would collide with another stack if both stacks had one scope.
//!
//! A scope is an account, a project, a subscription, a cluster or a server. Most provider blocks do
//! not name it. So without a state, gantrycd-ls cannot tell a copied name from the same name in
//! another account.
//!
//! The editor shows this note at a block that you add. There it also appears if more is unknown, such
//! as the zone of a DNS record.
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
//!   ^^^^^^^^^^^^ unknown-scope: 1 new resource may collide with live/prod
//! }
//! resource "aws_iam_policy" "uploads" {
//!   name = "uploads"
//! }
//! ```
//!
//! # Fixed
//!
//! Name the account in [`scopes`](../reference/scopes.md). If both stacks have the same one, each
//! collision becomes an error. Here, `live/test` has its own:
//!
//! ```hcl
//! #- gantrycd.hcl
//! stack "live/test" {
//!   scopes = { aws = "test" }
//! }
//! ```

mod namesakes;
mod typed_blocks;
mod wording;

use std::collections::BTreeMap;

use gantrycd_analysis::{Snapshot, list_set_scopes};
use gantrycd_base::cache::Digest;
use gantrycd_claims::{OtherScope, PossibleCollision, UnscopedNames};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::ScopeKey;
use rayon::prelude::*;

use crate::model::{Check, CheckScope, Finding, Severity, codes, no_fixes};
use namesakes::Namesakes;
use typed_blocks::TypedBlock;
use wording::ScopeWording;

pub(crate) const CHECK: Check = Check {
    code: codes::UNKNOWN_SCOPE,
    page: include_str!("../../../../../docs/checks/unknown-scope.md"),
    severity: Severity::Information,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let names = UnscopedNames::new(&snapshot.claims);
    let taken = list_set_scopes(snapshot);
    let blocks = TypedBlock::list(snapshot);
    let mut namesakes = Namesakes::new(snapshot);
    let mut findings = Vec::new();
    let mut marked = BTreeMap::<StackId, Vec<&TypedBlock>>::new();
    for block in &blocks {
        // The claims also know states, and settings without a name. But they have only proven
        // values.
        let finding = match find_typed_collision(snapshot, &names, block) {
            Some(collision) => ScopeWording::new(snapshot, &collision, &taken).finding_at(block),
            None => namesakes.check(block, &taken),
        };
        if let Some(finding) = finding {
            findings.push(finding);
            for stack in block.stacks() {
                marked.entry(stack).or_default().push(block);
            }
        }
    }

    // The note at a typed block stands for both ends, so untouched code gets none because of it.
    let stacks: Vec<_> = snapshot.stacks.ids().collect();
    let collisions = stacks.into_par_iter().filter_map(|stack| {
        let own = marked.get(&stack).map_or(&[][..], Vec::as_slice);
        names.find_collision(
            stack,
            |address| !own.iter().any(|block| block.declares(stack, address)),
            |key, other, scope| {
                !marked.contains_key(&other)
                    && has_same_login(snapshot, (stack, key), (other, scope))
            },
        )
    });
    let mut collisions: Vec<_> = collisions.collect();
    collisions.sort_by_key(|collision| collision.stack);
    for collision in &collisions {
        if let Some(mut finding) = ScopeWording::new(snapshot, collision, &taken).finding() {
            finding.problem_id = Some(identify_problem(collision, &collisions));
            findings.push(finding);
        }
    }
    findings
}

fn find_typed_collision<'a>(
    snapshot: &Snapshot,
    names: &UnscopedNames<'a>,
    block: &TypedBlock,
) -> Option<PossibleCollision<'a>> {
    block.stacks().find_map(|stack| {
        names.find_collision(
            stack,
            |address| block.declares(stack, address),
            // Environments share their blocks on purpose, so their logins tell them apart.
            |key, other, scope| {
                !block.is_in(other) || has_same_login(snapshot, (stack, key), (other, scope))
            },
        )
    })
}

/// Computes an id that is equal for both ends of a collision, and for further copies of the same
/// resources. `all` is sorted by stack.
fn identify_problem(own: &PossibleCollision, all: &[PossibleCollision]) -> Digest {
    let position = all.binary_search_by_key(&own.other, |collision| collision.stack);
    let end = match position.map(|position| &all[position]) {
        Ok(reverse) if reverse.other == own.stack && own.stack < reverse.stack => reverse,
        _ => own,
    };
    Digest::new((end.other, &end.addresses))
}

/// Whether the providers of two stacks log in the same way. If the other scope is known, any
/// configuration of the other stack can have it.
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
    own.has_same_login(key, other, other_key)
}
