//! Raises `unknown-scope` to a warning in a stack that the change has copied from another.
//!
//! ```hcl
//! # `apps/preview` is a new copy of `apps/dev`. Only its backend key was changed.
//! locals { env = "dev" }
//! resource "aws_sns_topic" "events" { name = "${local.env}-events" }
//! ```
//!
//! A new stack has no state that could reveal its account, and its first apply would take the topic
//! over. We therefore assume that the same credentials lead to the same account, unless something
//! shows that they don't.

use gantrycd_analysis::{Snapshot, has_several_scopes};
use gantrycd_claims::{OtherScope, PossibleCollision, UnscopedNames};
use gantrycd_identity::{Address, ProviderRules};
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::ScopeKey;

use super::{has_same_login, is_deployed};
use crate::model::steps::{Alternative, Revision, Target};
use crate::model::{Finding, Severity};

/// Whether a collision is between a new stack and an older one that probably shares its scope.
pub(super) fn is_copy(
    snapshot: &Snapshot,
    names: &UnscopedNames,
    collision: &PossibleCollision,
) -> bool {
    let &PossibleCollision {
        stack,
        key,
        other,
        other_scope,
        ..
    } = collision;
    let is_new = |id| (snapshot.revision.as_ref()).is_some_and(|it| it.is_new_stack(id));
    // If older stacks already repeat each other's names, each environment must have its own scope.
    let has_older_copy = || {
        let is_rival = |key: &ScopeKey, id, scope: OtherScope| {
            !is_new(id) && has_same_login(snapshot, (other, key), (id, scope))
        };
        names.find_collision(other, |_| true, is_rival).is_some()
    };
    is_new(stack)
        && !is_new(other)
        && [stack, other].iter().all(|id| is_deployed(snapshot, *id))
        && has_same_login(snapshot, (stack, key), (other, other_scope))
        && !has_several_scopes(&snapshot.stacks, snapshot.stacks.lazy(stack), key)
        && !keep_state_apart(snapshot, [stack, other])
        && !has_older_copy()
}

/// Whether the state addresses of two stacks differ in more than their key. A bucket of its own
/// usually comes with an account of its own.
fn keep_state_apart(snapshot: &Snapshot, stacks: [StackId; 2]) -> bool {
    match stacks.map(|id| snapshot.stacks.lazy(id).find_state_address()) {
        [
            Some(StateAddress::Remote(own)),
            Some(StateAddress::Remote(other)),
        ] => own[..own.len() - 1] != other[..other.len() - 1],
        _ => false,
    }
}

/// Turns the note about a resource in a copied stack into a warning.
pub(super) fn warn(mut finding: Finding) -> Finding {
    let address = finding.address.as_deref().and_then(Address::parse);
    let Some((stack, address)) = finding
        .stack()
        .zip(address)
        .filter(|_| finding.severity < Severity::Warning)
    else {
        return finding;
    };
    let scope = ProviderRules::for_type(&address.resource_type)
        .behavior
        .scope_noun();
    finding.text.label = None;
    let rename = Revision::Rename(Vec::new(), Some(Alternative::OtherScope(scope.to_owned())));
    finding
        .with_severity(Severity::Warning)
        .with_note("the first apply of this new stack takes the object over, or fails")
        .with_caveats([format!(
            "this assumes that the same credentials lead to the same {scope}"
        )])
        .with_step(Target::for_address(stack, &address).revise(rename))
}
