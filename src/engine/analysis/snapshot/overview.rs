//! Results about all stacks that many findings and fixes need. Each is computed once, when it is first needed.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use gantrycd_claims::ConfiguredUses;
use gantrycd_identity::Realm;
use gantrycd_inputs::project::StackId;
use rustc_hash::FxHashSet;

use crate::harm::stack_moves::find_stack_moves;
use crate::{Snapshot, StackMove};

/// Each update of a snapshot starts with an empty one.
#[derive(Default)]
pub(crate) struct Overview {
    pub(crate) configured_uses: OnceLock<ConfiguredUses>,
    stack_moves: OnceLock<Vec<StackMove>>,
    realms: OnceLock<BTreeMap<Realm, usize>>,
    stacks_with_harm: OnceLock<FxHashSet<StackId>>,
}

impl Snapshot {
    /// The objects that go from one stack to another, sorted by the old and the new stack.
    pub fn stack_moves(&self) -> &[StackMove] {
        (self.overview.stack_moves).get_or_init(|| find_stack_moves(self))
    }

    /// The number of stacks for each realm that is used after the next apply.
    pub fn realms(&self) -> &BTreeMap<Realm, usize> {
        self.overview.realms.get_or_init(|| {
            let mut counts = BTreeMap::new();
            for realm in self.stacks.iter_lazy().flat_map(|it| &it.outline.realms) {
                *counts.entry(realm.clone()).or_default() += 1;
            }
            counts
        })
    }

    /// Whether a stack may remove an object, read a removed one, or be a party of one-sided harm. It
    /// needs no plan.
    pub fn may_have_harm(&self, stack: StackId) -> bool {
        let stacks = &self.overview.stacks_with_harm;
        stacks
            .get_or_init(|| self.find_stacks_with_harm())
            .contains(&stack)
    }

    fn find_stacks_with_harm(&self) -> FxHashSet<StackId> {
        let with_removal = self.stacks.iter_lazy().filter(|stack| {
            stack.outline.removes_objects || self.claims.broken_reads_of(stack.id).next().is_some()
        });
        let mut stacks = FxHashSet::from_iter(with_removal.map(|stack| stack.id));
        for claims in self.claim_indexes() {
            let duplicates = claims.duplicates.values().flat_map(|it| &it.conflicts);
            let overlaps = claims.overlaps.values().flat_map(|it| it.iter());
            let one_sided = duplicates.chain(overlaps).filter(|it| !it.is_mutual());
            stacks.extend(
                one_sided
                    .flat_map(|it| it.parties())
                    .map(|party| party.stack),
            );
        }
        stacks
    }
}
