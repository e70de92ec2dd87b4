//! Finds different configurations that write one state, and what the apply of each destroys.

use std::cell::OnceCell;
use std::cmp::Reverse;
use std::sync::Arc;

use rustc_hash::FxHashSet;

use crate::engine::claims::{Harm, Usage, harm};
use crate::engine::plan::{Stack, plan_stack};
use crate::identity::{Address, Mode};
use crate::inputs::project::{
    CheckoutPosition, RootEvidence, SameState, SameStateReason, StackId, StateAddress,
    WrittenStates,
};
use crate::inputs::terragrunt::UnitGap;

use super::Snapshot;
use super::configuration_digest::ConfigurationDigest;

/// Once this many stacks conflict with all later ones, every stack has a finding. The remaining
/// pairs are not compared, because that would take quadratic time.
const MAX_CONFLICTING_WRITERS: usize = 8;

/// One stack writes the state of another configuration. Each pair has a conflict in both directions.
pub(crate) struct StateConflict {
    pub(crate) stack: StackId,
    pub(crate) other: StackId,
    /// The recorded resources that the next apply of `stack` destroys, and that `other` keeps.
    pub(crate) destroyed: Vec<Address>,
}

/// A stack that may write the state at its address.
struct StateWriter<'a> {
    stack: &'a Arc<Stack>,
    written: WrittenStates,
    checkout: CheckoutPosition<'a>,
    digest: OnceCell<ConfigurationDigest>,
}

impl Snapshot {
    /// The conflicts between the owners of a state, sorted by stack.
    pub(crate) fn state_conflicts(&self, address: &StateAddress) -> Vec<StateConflict> {
        let owners = self.claims.states.owners(address);
        if owners.len() < 2 || matches!(address, StateAddress::Unit(_)) {
            return Vec::new();
        }
        let stacks = owners.iter().map(|id| &self.stacks[*id]);
        let writers = stacks.filter(|stack| self.is_applied_as_written(stack));
        let mut writers: Vec<_> = writers.map(StateWriter::new).collect();
        if writers.len() > MAX_CONFLICTING_WRITERS {
            // The newest copies of the state prove the most harm.
            writers.sort_by_key(|writer| Reverse(state_version(writer.stack)));
        }
        let mut conflicts = Vec::new();
        let mut conflicting = 0;
        for (position, first) in writers.iter().enumerate() {
            let known = conflicts.len();
            for second in &writers[position + 1..] {
                conflicts.extend(
                    self.compare_writers(address, first, second)
                        .into_iter()
                        .flatten(),
                );
            }
            conflicting +=
                usize::from(conflicts.len() - known == 2 * (writers.len() - position - 1));
            if conflicting == MAX_CONFLICTING_WRITERS {
                break;
            }
        }
        conflicts.sort_by_key(|it| (it.stack, it.other));
        conflicts
    }

    /// Whether a stack is more than a template, a folder of shared files or a called module.
    fn is_applied_as_written(&self, stack: &Stack) -> bool {
        if let Some(unit) = &stack.unit {
            // The address of a remote module stands for its blocks.
            let is_known = matches!(
                unit.gap,
                None | Some(UnitGap::NotDownloaded | UnitGap::OutdatedDownload)
            );
            return is_known && !unit.is_excluded && !stack.is_template();
        }
        stack.module().is_some_and(|module| {
            let mut nodes = self.nodes_of_directory(&module.directory).iter();
            RootEvidence::new(module).has_resources
                && !stack.completeness.files.is_partial()
                && !stack.is_template()
                && nodes.all(|node| self.module_node(*node).caller.is_none())
        })
    }

    fn compare_writers(
        &self,
        address: &StateAddress,
        first: &StateWriter,
        second: &StateWriter,
    ) -> Option<[StateConflict; 2]> {
        let stacks = [first.stack, second.stack];
        let [own, other] = stacks.map(|stack| &self.claims.facts(stack.id).state);
        let is_one_state = matches!(
            own.compare(other),
            SameState::Same | SameState::MayBeSame(SameStateReason::Address)
        );
        if !is_one_state || first.stack.directory == second.stack.directory {
            return None;
        }
        let mut shared = first.addresses(second).to_vec();
        shared.retain(|it| second.addresses(first).contains(it));
        if shared.is_empty() || first.checkout.is_version_of(&second.checkout) {
            return None;
        }
        // The known states belong to `address`, not to another selected workspace.
        let newest = stacks.into_iter().max_by_key(|it| state_version(it));
        let newest = newest.filter(|it| it.state.is_some() && shared.contains(address));
        let planned = newest.map(|newest| stacks.map(|it| self.plan_with_state_of(it, newest)));
        let conflicts = [(0, 1), (1, 0)].map(|(own, other)| StateConflict {
            stack: stacks[own].id,
            other: stacks[other].id,
            destroyed: planned
                .as_ref()
                .map_or_else(Vec::new, |it| find_destroyed(&it[own], &it[other])),
        });
        let destroys = conflicts.iter().any(|it| !it.destroyed.is_empty());
        (destroys || first.digest().differs_from(second.digest())).then_some(conflicts)
    }

    /// The stack after it has loaded the shared state.
    fn plan_with_state_of(&self, stack: &Arc<Stack>, newest: &Stack) -> Arc<Stack> {
        if state_version(stack) == state_version(newest) {
            return stack.clone();
        }
        let mut input = stack.input.clone();
        Arc::make_mut(&mut input.definition)
            .state
            .clone_from(&newest.state);
        Arc::new(plan_stack(input, &self.registry, None))
    }
}

impl<'a> StateWriter<'a> {
    fn new(stack: &'a Arc<Stack>) -> Self {
        Self {
            stack,
            written: stack.written_states(),
            checkout: CheckoutPosition::find(&stack.directory),
            digest: OnceCell::new(),
        }
    }

    fn digest(&self) -> &ConfigurationDigest {
        self.digest
            .get_or_init(|| ConfigurationDigest::new(self.stack))
    }

    /// The states that it writes. If either stack was applied in `default`, assume that both use it.
    fn addresses(&self, other: &Self) -> &[StateAddress] {
        match &self.written {
            WrittenStates::Selected(addresses) => addresses,
            WrittenStates::AnyWorkspace
                if !self.disproves_workspaces() && !other.disproves_workspaces() =>
            {
                &[]
            }
            WrittenStates::AnyWorkspace | WrittenStates::Own => self.stack.state_address.as_slice(),
        }
    }

    /// Whether it seems to be made for Terraform workspaces, but was applied in `default`.
    fn disproves_workspaces(&self) -> bool {
        matches!(self.written, WrittenStates::AnyWorkspace)
            && kept_resources(self.stack).next().is_some()
    }
}

/// Orders the copies of one state. The state in a real plan has no serial, but is current.
fn state_version(stack: &Stack) -> Option<(bool, Option<u64>)> {
    Some((stack.plan.is_some(), stack.state.as_ref()?.file.serial))
}

fn kept_resources(stack: &Stack) -> impl Iterator<Item = &Address> {
    let rows = stack.records().zip(&stack.rows);
    let kept =
        rows.filter(|(record, row)| record.row.address.mode == Mode::Managed && row.keeps_object());
    kept.map(|(record, _)| &record.row.address)
}

fn find_destroyed(stack: &Stack, other: &Stack) -> Vec<Address> {
    let kept: FxHashSet<_> = kept_resources(other).collect();
    let usage = Usage::Manages { on_conflict: None };
    let destroyed = stack.records().zip(&stack.rows).filter(|(record, row)| {
        harm(row.change.action, usage) == Some(Harm::Destroys)
            && record.row.deposed.is_none()
            && kept.contains(&record.row.address)
    });
    destroyed
        .map(|(record, _)| record.row.address.clone())
        .collect()
}
