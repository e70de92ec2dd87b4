//! Reports `unknown-scope` in the editor when the user types a block with the same name as a
//! resource in another stack. It compares the names written in the configuration, so it works even
//! if more than the scope (the account, project or subscription) is unknown.
//!
//! ```hcl
//! # The user adds this block to stack `web`. Stack `shop` already declares a record with the
//! # same name and type.
//! resource "aws_route53_record" "www" {
//!   zone_id = var.zone_id
//!   name    = "www.shop.example"
//!   type    = "A"
//! }
//! ```
//!
//! The zone is unknown here, so the finding only says that the records may conflict.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{join_with, quote};
use gantrycd_claims::{OtherScope, PossibleCollision, RowRef, stacks_providing};
use gantrycd_plan::predict::WrittenName;
use gantrycd_plan::{LazyStack, object_noun};
use rayon::prelude::*;

use super::{CHECK, ScopeWording, TypedBlock};
use crate::model::Finding;
use crate::model::steps::{Revision, Target};

/// The maximum number of stacks for which a block in a shared module is compared.
const MAX_STACKS: usize = 16;

#[derive(Clone, Copy)]
struct NamedResource<'a> {
    stack: &'a LazyStack,
    name: &'a WrittenName,
}

/// Returns a finding if a resource in another stack may have the same name as the newly typed
/// `block`. `taken` contains the scope values that the settings already use.
pub(super) fn check(
    snapshot: &Snapshot,
    block: &TypedBlock,
    taken: &BTreeSet<&str>,
) -> Option<Finding> {
    let stacks = block.stacks().map(|id| &**snapshot.stacks.lazy(id));
    // Skip stacks with state. It reveals the scope and the parent objects, so the exact comparison
    // applies instead.
    let stacks = stacks.filter(|it| it.state.is_none() && it.completeness.predicts_identities());
    for own in stacks.take(MAX_STACKS).flat_map(NamedResource::list) {
        if own.is_from(block)
            && let Some(other) = find_other(snapshot, block, own)
            // If the resource is already a known duplicate, reporting another possible one is just
            // noise.
            && own.rows().all(|row| snapshot.duplicate_of(row).is_none())
        {
            return Some(describe(snapshot, block, own, other, taken));
        }
    }
    None
}

/// Finds a resource in another stack that may have the same name as `own`. If there are several,
/// the one with the fewest unknown parts wins.
fn find_other<'a>(
    snapshot: &'a Snapshot,
    block: &TypedBlock,
    own: NamedResource,
) -> Option<NamedResource<'a>> {
    let state = &snapshot.claims.facts(own.stack.id).state;
    let mut others: Vec<_> = stacks_providing(&snapshot.claims, &own.name.address.resource_type)
        .into_par_iter()
        .map(|id| snapshot.stacks.lazy(id))
        .filter(|it| {
            it.completeness.predicts_identities()
                && it.directory != own.stack.directory
                && !snapshot.claims.facts(it.id).state.is_same(state)
        })
        .flat_map_iter(|it| NamedResource::list(it))
        // Environments share blocks on purpose.
        .filter(|it| own.name.may_repeat(it.name) && !it.is_from(block))
        .collect();
    others.sort_by_cached_key(|other| other.name.list_unknown_parts().len());
    // If both blocks have resource instances in their plans, other checks compare them.
    others
        .into_iter()
        .find(|other| own.rows().next().is_none() || other.rows().next().is_none())
}

fn describe(
    snapshot: &Snapshot,
    block: &TypedBlock,
    own: NamedResource,
    other: NamedResource,
    taken: &BTreeSet<&str>,
) -> Finding {
    let noun = object_noun(&own.name.address.resource_type);
    let title = format!("This {noun} has the same name as one in {}", other.stack.id);
    let uncertainty = own
        .describe_uncertainty()
        .or_else(|| other.describe_uncertainty());
    let collision = own
        .collision_for_scope_fixes(other)
        .or_else(|| other.collision_for_scope_fixes(own));
    let fixes = collision.map(|it| ScopeWording::new(snapshot, &it, taken).list_fixes());
    let header = other
        .stack
        .resource(other.name.block)
        .base()
        .header_location();
    let mut finding = CHECK
        .finding(block.header.clone(), title)
        .with_label(format!(
            "it may conflict with {}",
            quote(&other.name.address)
        ))
        .with_step(
            Target::for_address(own.stack.id, &own.name.address).revise(Revision::ReadInstead),
        )
        .with_related(
            format!("{} uses the same name", other.stack.id),
            snapshot.written_location(header),
        )
        .with_choices(fixes.unwrap_or_default());
    finding.parties.push(own.stack.id.into());
    finding.address = Some(own.name.address.to_string());
    let tentative = [own, other]
        .into_iter()
        .find(|it| it.stack.completeness.is_tentative());
    match (uncertainty, tentative) {
        (Some(uncertainty), _) => finding.with_caveats([uncertainty]),
        // Declaring the scopes wouldn't distinguish these two resources, so don't offer those
        // fixes.
        (None, Some(named)) => finding.tentative_in(named.stack.id).with_choices([]),
        (None, None) => {
            finding.with_caveats(["the match depends on a default or an unknown value"])
        }
    }
}

impl<'a> NamedResource<'a> {
    fn list(stack: &'a LazyStack) -> impl Iterator<Item = Self> {
        stack
            .written_names()
            .iter()
            .map(move |name| Self { stack, name })
    }

    fn is_from(self, block: &TypedBlock) -> bool {
        block.declares(self.stack.id, &self.name.address)
    }

    fn rows(self) -> impl Iterator<Item = RowRef> {
        let rows = self.stack.force().rows_of_resource(self.name.block);
        rows.map(move |row| RowRef {
            stack: self.stack.id,
            row,
        })
    }

    fn describe_uncertainty(self) -> Option<String> {
        let id = self.stack.id;
        match &self.name.list_unknown_parts()[..] {
            [] => None,
            [part] => Some(format!("{part} is unknown in {id}")),
            parts => Some(format!("{} are unknown in {id}", join_with("and", parts))),
        }
    }

    /// Builds a collision from which to derive the fixes that declare this resource's scope.
    /// Returns `None` if that scope is already known, or if the `scopes` setting can't express the
    /// scopes of both resources.
    fn collision_for_scope_fixes(self, other: Self) -> Option<PossibleCollision<'a>> {
        Some(PossibleCollision {
            stack: self.stack.id,
            key: self.name.missing_scope.as_ref()?,
            other: other.stack.id,
            other_scope: match &other.name.scope {
                Some(scope) => OtherScope::Known(scope),
                None => OtherScope::Unknown(other.name.missing_scope.as_ref()?),
            },
            addresses: vec![&self.name.address],
            has_unset_location: false,
        })
    }
}
