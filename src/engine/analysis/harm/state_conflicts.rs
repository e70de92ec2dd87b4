//! Finds different configurations that write to the same state, and works out what applying each of
//! them would destroy.
//!
//! ```hcl
//! # billing: this block was copied from stack `shop` without changing the key.
//! terraform {
//!   backend "s3" {
//!     bucket = "acme-states"
//!     key    = "shop.tfstate"
//!   }
//! }
//! ```
//!
//! When `billing` is applied, it finds `shop`'s resources in its state and, having no blocks for
//! them, destroys them.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_claims::{
    AffectedConsumer, AffectedConsumers, Conflict, ConflictSubject, Harm, IndexSubject, OtherUse,
    RowRef, Timing, Usage, harm,
};
use gantrycd_identity::{Address, Mode};
use gantrycd_inputs::project::{
    RootEvidence, RowId, SameState, SameStateReason, StackId, StateAddress, WrittenStates,
    are_checkouts_of_same_repository, may_set_variables,
};
use gantrycd_inputs::published::IndexUsage;
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::{Action, LazyStack, Stack, plan_stack};
use rustc_hash::FxHashSet;

use super::configuration_digest::ConfigurationDigest;
use super::workspace_prefixes::CopiedPrefixes;
use crate::snapshot::Snapshot;

/// Comparing all pairs of writers takes quadratic time, so we stop once this many stacks conflict
/// with all later ones. By then, every stack has a finding.
const MAX_CONFLICTING_WRITERS: usize = 8;

/// For one stack, the other stacks that write to its state, each with the resources that they would
/// lose to its apply.
type Losses = BTreeMap<StackId, Vec<Address>>;

/// A stack that may write to the state at its backend address.
struct StateWriter<'a> {
    stack: &'a LazyStack,
    written: WrittenStates,

    address: Option<StateAddress>,
}

/// Finds the conflicts between stacks that write to the state at `address`, first within the
/// workspace and then with other repositories.
pub(crate) fn find_state_conflicts(snapshot: &Snapshot, address: &StateAddress) -> Vec<Conflict> {
    let mut conflicts = compare_owners(snapshot, address);
    for (other, published) in snapshot.writers_elsewhere(address) {
        let owners = snapshot
            .claims
            .states
            .owners(address)
            .iter()
            .map(|id| &**snapshot.stacks.lazy(*id))
            .filter(|stack| {
                is_applied_as_written(snapshot, stack)
                    && !stack.may_have_partial_backend()
                    && StateWriter::new(stack).writes(address)
            });
        conflicts.extend(owners.filter_map(|it| conflict_elsewhere(it.force(), other, published)));
    }
    conflicts
}

/// Finds the conflicts between the stacks in this workspace that write to one state, sorted by
/// cause and then by decreasing severity.
fn compare_owners(snapshot: &Snapshot, address: &StateAddress) -> Vec<Conflict> {
    let owners = snapshot.claims.states.owners(address);
    if owners.len() < 2 || matches!(address, StateAddress::Unit(_)) {
        return Vec::new();
    }
    let stacks = owners.iter().map(|id| &**snapshot.stacks.lazy(*id));
    let writers = stacks.filter(|stack| is_applied_as_written(snapshot, stack));
    let mut writers: Vec<_> = writers.map(StateWriter::new).collect();
    if writers.len() > MAX_CONFLICTING_WRITERS {
        // Not every pair may be compared, so start with the newest copies of the state, which are
        // the best evidence of damage.
        writers.sort_by_key(|writer| Reverse(state_version(writer.stack)));
    }
    let prefixes = CopiedPrefixes::find(writers.iter().map(|writer| writer.stack));
    let mut losses: BTreeMap<StackId, Losses> = BTreeMap::new();
    let mut conflicting = 0;
    let mut end_of_twins = 0;
    for (position, first) in writers.iter().enumerate() {
        if position == end_of_twins {
            let later = writers[position + 1..].iter();
            end_of_twins += 1 + later.take_while(|it| are_twins(first, it)).count();
        }
        let mut conflicts_with_all = end_of_twins == position + 1;
        for second in &writers[end_of_twins..] {
            let Some([by_first, by_second]) =
                compare_writers(snapshot, address, &prefixes, first, second)
            else {
                conflicts_with_all = false;
                continue;
            };
            let a = first.stack.id;
            let b = second.stack.id;
            losses.entry(a).or_default().insert(b, by_first);
            losses.entry(b).or_default().insert(a, by_second);
        }
        conflicting += usize::from(conflicts_with_all);
        if conflicting == MAX_CONFLICTING_WRITERS {
            break;
        }
    }
    let conflicts = losses
        .iter()
        .flat_map(|(stack, it)| conflicts_of(*stack, it));
    conflicts.collect()
}

/// Whether two writers in different directories have the same configuration and state version, and
/// remove no objects. Such twins don't conflict, so comparing them can be skipped. This matters
/// because a template with an unfinished backend can have thousands of copies.
fn are_twins(first: &StateWriter, second: &StateWriter) -> bool {
    // Stacks designed for Terraform workspaces are quick to compare anyway, so don't compute a
    // digest for them.
    !first.addresses(second).is_empty()
        && state_version(first.stack) == state_version(second.stack)
        && !first.stack.outline.removes_objects
        && !second.stack.outline.removes_objects
        && first.stack.directory != second.stack.directory
        && first.digest() == second.digest()
}

/// Whether a stack is really applied, as opposed to being a template, a folder of shared files or a
/// called module.
fn is_applied_as_written(snapshot: &Snapshot, stack: &LazyStack) -> bool {
    if let Some(unit) = &stack.unit {
        // A remote module doesn't have to be downloaded, since its source address represents its
        // blocks.
        let is_known = matches!(
            unit.gap,
            None | Some(UnitGap::NotDownloaded | UnitGap::OutdatedDownload)
        );
        return is_known && !unit.is_excluded && !stack.is_template();
    }
    stack.module().is_some_and(|module| {
        let mut nodes = snapshot.nodes_of_directory(&module.directory).iter();
        RootEvidence::new(module).has_resources
            && !stack.completeness.files.is_partial()
            && !stack.is_template()
            && nodes.all(|node| snapshot.module_node(*node).caller.is_none())
    })
}

/// Compares two writers, and returns for each the other's resources that its apply would destroy.
/// Returns `None` if they don't conflict.
fn compare_writers(
    snapshot: &Snapshot,
    address: &StateAddress,
    prefixes: &CopiedPrefixes,
    first: &StateWriter,
    second: &StateWriter,
) -> Option<[Vec<Address>; 2]> {
    let stacks = [first.stack, second.stack];
    let [own, other] = stacks.map(|stack| &snapshot.claims.facts(stack.id).state);
    let is_one_state = matches!(
        own.compare(other),
        SameState::Same | SameState::MayBeSame(SameStateReason::Address)
    );
    let has_backend_files = stacks.iter().all(|it| it.origin.is_backend_file());
    if !is_one_state || first.stack.directory == second.stack.directory && !has_backend_files {
        return None;
    }
    let mut shared = first.addresses(second).to_vec();
    shared.retain(|it| second.addresses(first).contains(it));
    // If CI workflows select the Terraform workspaces for both stacks, only the selected states can
    // collide.
    let may_meet = [first, second]
        .iter()
        .any(|it| matches!(it.written, WrittenStates::AnyWorkspace));
    let has_copied_prefix = may_meet && prefixes.is_shared_by(first.stack, second.stack);
    if shared.is_empty() && !has_copied_prefix
        || are_checkouts_of_same_repository([first, second].map(|it| &*it.stack.directory))
    {
        return None;
    }
    // The states that we have are from `address`, so they say nothing about any other selected
    // workspace.
    let newest = stacks.into_iter().max_by_key(|it| state_version(it));
    let newest = newest.filter(|it| it.state.is_some() && shared.contains(address));
    let planned = newest.map(|newest| stacks.map(|it| plan_with_state_of(snapshot, it, newest)));
    let destroyed = planned.map(|[a, b]| [find_destroyed(&a, &b), find_destroyed(&b, &a)]);
    let destroyed = destroyed.unwrap_or_default();
    let destroys = destroyed.iter().any(|it| !it.is_empty());
    let differs =
        || first.digest().differs_from(second.digest()) || have_own_var_files(snapshot, stacks);
    (destroys || differs()).then_some(destroyed)
}

/// Whether two environments in the same directory each have a variable file named after them that
/// no setting assigns. Without such files, their backend files might differ only in credentials.
fn have_own_var_files(snapshot: &Snapshot, stacks: [&LazyStack; 2]) -> bool {
    let has_own_file = |stack: &LazyStack| {
        snapshot.editable_files().any(|file| {
            let below = file
                .path
                .strip_prefix(&stack.directory)
                .ok()
                .and_then(Path::to_str);
            let mut words = below.unwrap_or_default().split(['/', '\\', '.']);
            words.any(|word| Some(word) == stack.origin.suffix())
                && may_set_variables(stack, &file.path)
                && !stack.is_passed(&file.path)
        })
    };
    stacks[0].directory == stacks[1].directory && stacks.into_iter().all(has_own_file)
}

/// Plans `stack` against the copy of the shared state that `newest` has.
fn plan_with_state_of(snapshot: &Snapshot, stack: &LazyStack, newest: &LazyStack) -> Arc<Stack> {
    if state_version(stack) == state_version(newest) {
        return stack.force().clone();
    }
    let mut input = stack.pinned_input();
    Arc::make_mut(&mut input.definition)
        .state
        .clone_from(&newest.state);
    Arc::new(plan_stack(input, &snapshot.registry, None))
}

impl<'a> StateWriter<'a> {
    fn new(stack: &'a LazyStack) -> Self {
        Self {
            stack,
            written: stack.written_states(),

            address: stack.find_state_address(),
        }
    }

    /// Returns the digest of the stack's configuration. It includes hashes of secrets, so it is
    /// kept out of the on-disk cache.
    fn digest(&self) -> &ConfigurationDigest {
        self.stack
            .query_cache
            .get_or_init(|| ConfigurationDigest::new(&self.stack.evaluation_context()))
    }

    /// Returns the states that this stack writes to, for comparison with `other`. A stack designed
    /// for arbitrary Terraform workspaces has none, unless one of the two was applied in `default`,
    /// in which case it is assumed to use `default` too.
    fn addresses(&self, other: &Self) -> &[StateAddress] {
        match &self.written {
            WrittenStates::Selected(addresses) => addresses,
            WrittenStates::AnyWorkspace
                if !self.was_applied_in_default_workspace()
                    && !other.was_applied_in_default_workspace() =>
            {
                &[]
            }
            WrittenStates::AnyWorkspace | WrittenStates::Own => self.address.as_slice(),
        }
    }

    fn writes(&self, address: &StateAddress) -> bool {
        self.addresses(self).contains(address)
    }

    /// Whether the stack seems designed for Terraform workspaces but was actually applied in
    /// `default`.
    fn was_applied_in_default_workspace(&self) -> bool {
        matches!(self.written, WrittenStates::AnyWorkspace)
            && self.stack.real_state().is_some()
            && self.stack.outline.keeps_objects
    }
}

/// Builds the conflicts that applying `stack` causes: it overwrites the state of all other writers,
/// and may destroy some of their resources.
fn conflicts_of(stack: StackId, losses: &Losses) -> impl Iterator<Item = Conflict> + use<> {
    let destroyed = losses.iter().flat_map(|(other, addresses)| {
        addresses.iter().map(|address| AffectedConsumer {
            part: Some(address.to_string().into()),
            ..AffectedConsumer::new(*other, false)
        })
    });
    let overwritten = losses
        .keys()
        .map(|other| AffectedConsumer::new(*other, false));
    let by_harm: [(Harm, AffectedConsumers); 2] = [
        (Harm::Destroys, destroyed.collect()),
        (Harm::Overwrites, overwritten.collect()),
    ];
    let by_harm = by_harm.into_iter().filter(|(_, it)| !it.is_empty());
    by_harm.map(move |(harm, consumers)| Conflict {
        subject: ConflictSubject::State,
        causes: [stack.into()].into(),
        harm: Some(harm),
        consumers,
        timing: Timing::Always,
    })
}

/// Finds the conflict with a stack in another repository that writes to the same state. The
/// organization index contains no configuration, so a planned change is the only evidence that the
/// two stacks differ.
fn conflict_elsewhere(stack: &Stack, other: StackId, published: &[OtherUse]) -> Option<Conflict> {
    let managed =
        published
            .iter()
            .filter_map(|used| match (&used.subject, &used.row.details.usage) {
                (IndexSubject::Object(object), IndexUsage::Manages { .. }) => Some(&object.id),
                _ => None,
            });
    let managed: FxHashSet<_> = managed.collect();
    let is_loss = |action| matches!(action, Action::Destroy | Action::Replace);
    let lost: Vec<_> = stack
        .records()
        .zip(stack.rows.unpack_all())
        .filter(|(record, row)| {
            record.row.address.mode == Mode::Managed
                && record.row.deposed.is_none()
                && !record.row.is_tainted
                && is_loss(row.change.action)
        })
        .collect();
    // The first published row represents the backend.
    let consumer = AffectedConsumer::new(
        RowRef {
            stack: other,
            row: RowId::new(0),
        },
        false,
    );
    let destroyed = lost.iter().filter(|(_, row)| {
        row.recorded_claim()
            .is_some_and(|it| managed.contains(&it.id))
    });
    let destroyed: Vec<_> = destroyed
        .map(|(record, _)| AffectedConsumer {
            part: Some(record.row.address.to_string().into()),
            ..consumer.clone()
        })
        .collect();
    let mut new = stack.rows.unpack_all().iter().skip(stack.record_count());
    let (harm, consumers) = if !destroyed.is_empty() {
        (Harm::Destroys, destroyed)
    } else if !lost.is_empty() || new.any(|row| row.planned_claim().is_some()) {
        (Harm::Overwrites, vec![consumer])
    } else {
        return None;
    };
    Some(Conflict {
        subject: ConflictSubject::State,
        causes: [stack.id.into()].into(),
        harm: Some(harm),
        consumers: consumers.into(),
        timing: Timing::Always,
    })
}

/// Returns a key that sorts copies of the same state from oldest to newest. The state in a saved
/// plan has no serial, but is considered current.
fn state_version(stack: &LazyStack) -> Option<(bool, Option<u64>)> {
    Some((stack.plan.is_some(), stack.state.as_ref()?.file.serial))
}

fn kept_resources(stack: &Stack) -> impl Iterator<Item = &Address> {
    let rows = stack.records().zip(stack.rows.unpack_all());
    let kept =
        rows.filter(|(record, row)| record.row.address.mode == Mode::Managed && row.keeps_object());
    kept.map(|(record, _)| &record.row.address)
}

fn find_destroyed(stack: &Stack, other: &Stack) -> Vec<Address> {
    let kept: FxHashSet<_> = kept_resources(other).collect();
    let usage = Usage::Manages { on_conflict: None };
    let destroyed = stack
        .records()
        .zip(stack.rows.unpack_all())
        .filter(|(record, row)| {
            harm(row.change.action, usage) == Some(Harm::Destroys)
                && record.row.deposed.is_none()
                && kept.contains(&record.row.address)
        });
    destroyed
        .map(|(record, _)| record.row.address.clone())
        .collect()
}
