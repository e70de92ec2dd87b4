//! Marks a block that the user has just typed with the name of another stack's resource, if more
//! than its scope (such as the account) is unproven.
//!
//! ```hcl
//! # The user adds this block to web. The stack shop has a record with the same name and type.
//! resource "aws_route53_record" "www" {
//!   zone_id = var.zone_id
//!   name    = "www.shop.example"
//!   type    = "A"
//! }
//! ```
//!
//! The zone is unknown, so the finding only says that the records may collide.

use std::collections::{BTreeSet, HashMap};

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{join_with, quote};
use gantrycd_claims::{OtherScope, PossibleCollision, RowRef};
use gantrycd_plan::predict::WrittenName;
use gantrycd_plan::{LazyStack, object_noun};
use rayon::prelude::*;

use super::{CHECK, ScopeWording, TypedBlock};
use crate::model::Finding;
use crate::model::steps::{Revision, Target};

/// A block of a shared module is compared only for its first stacks.
const MAX_STACKS: usize = 16;

/// The written names of all stacks. Those of a type are read when a block first needs them.
pub(super) struct NameIndex<'a> {
    snapshot: &'a Snapshot,
    by_type: HashMap<&'a str, Vec<NamedResource<'a>>>,
}

#[derive(Clone, Copy)]
struct NamedResource<'a> {
    stack: &'a LazyStack,
    name: &'a WrittenName,
}

impl<'a> NameIndex<'a> {
    pub(super) fn new(snapshot: &'a Snapshot) -> Self {
        Self {
            snapshot,
            by_type: HashMap::new(),
        }
    }

    /// Reports a typed block if a resource of another stack may have its name. `taken` has the
    /// scopes in the settings.
    pub(super) fn check(&mut self, block: &TypedBlock, taken: &BTreeSet<&str>) -> Option<Finding> {
        let snapshot = self.snapshot;
        let stacks = block.stacks().map(|id| &**snapshot.stacks.lazy(id));
        // A state shows the scope and the parents, so the exact comparison decides.
        let stacks =
            stacks.filter(|it| it.state.is_none() && it.completeness.predicts_identities());
        for own in stacks.take(MAX_STACKS).flat_map(NamedResource::list) {
            if own.is_from(block)
                && let Some(other) = self.find_other(block, own)
                // Beside an error, a further suspect is noise.
                && own.rows().all(|row| snapshot.duplicate_of(row).is_none())
            {
                return Some(describe(snapshot, block, own, other, taken));
            }
        }
        None
    }

    /// Finds a resource of another stack that may have the same name. If there are several, the one
    /// with the fewest unknown parts wins.
    fn find_other(
        &mut self,
        block: &TypedBlock,
        own: NamedResource<'a>,
    ) -> Option<NamedResource<'a>> {
        let snapshot = self.snapshot;
        let state = &snapshot.claims.facts(own.stack.id).state;
        let all = self
            .by_type
            .entry(&own.name.address.resource_type)
            .or_insert_with_key(|resource_type| list_of_type(snapshot, resource_type));
        let mut others: Vec<_> = all
            .iter()
            .copied()
            .filter(|other| {
                own.name.may_repeat(other.name)
                // Environments share their blocks on purpose.
                && !other.is_from(block)
                && other.stack.directory != own.stack.directory
                && !snapshot.claims.facts(other.stack.id).state.is_same(state)
            })
            .collect();
        others.sort_by_cached_key(|other| other.name.list_unknown_parts().len());
        // Other checks compare two rows.
        others
            .into_iter()
            .find(|other| own.rows().next().is_none() || other.rows().next().is_none())
    }
}

fn list_of_type<'a>(snapshot: &'a Snapshot, resource_type: &str) -> Vec<NamedResource<'a>> {
    snapshot
        .stacks
        .iter_lazy()
        .collect::<Vec<_>>()
        .into_par_iter()
        .filter(|stack| {
            stack.completeness.predicts_identities() && stack.declares_type(resource_type)
        })
        .flat_map_iter(|stack| NamedResource::list(stack))
        .filter(|it| it.name.address.resource_type == resource_type)
        .collect()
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
        .ask_for_scope(other)
        .or_else(|| other.ask_for_scope(own));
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
        // Declaring the scopes wouldn't tell these two apart.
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

    /// Builds the collision whose fixes declare the scope of this resource. Returns `None` if that
    /// scope is known, or if no setting can name the scopes of both resources.
    fn ask_for_scope(self, other: Self) -> Option<PossibleCollision<'a>> {
        Some(PossibleCollision {
            stack: self.stack.id,
            key: self.name.missing_scope.as_ref()?,
            other: other.stack.id,
            other_scope: match &other.name.scope {
                Some(scope) => OtherScope::Known(scope),
                None => OtherScope::Unknown(other.name.missing_scope.as_ref()?),
            },
            addresses: vec![&self.name.address],
        })
    }
}
