//! Finds the stacks that may depend on an edited object or output without any check noticing.
//!
//! For example, deleting a queue yields no finding if its consumer has no state and refers to the
//! queue from a module that isn't installed. These queries name such stacks, so that the edit is
//! reported as not checked. Here, the [gap](crate::Gap) is the missing module.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use gantrycd_claims::stacks_using;
use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_identity::search::SearchType;
use gantrycd_identity::{Address, ModulePath, ProviderRules, ResourceType};
use gantrycd_inputs::config::{BlockRef, MoveEndpoint};
use gantrycd_inputs::project::{StackId, StackInput};
use gantrycd_plan::{GapReason, LazyStack, ReadTarget, Stack, read_targets};

use super::EditObstacle;
use super::outside_blocks::declares;
use crate::revision::former_outputs::may_name_output;
use crate::scopes::may_share_scope;
use crate::snapshot::Snapshot;

/// Answers which stacks in the workspace are too poorly known to rule out that an edit affects
/// them.
pub(crate) struct OtherStacks<'a> {
    snapshot: &'a Snapshot,
    /// The deployed stacks whose real state is missing or unused, so that only their configuration
    /// shows what they use.
    without_state: Vec<&'a LazyStack>,
}

impl<'a> OtherStacks<'a> {
    pub(crate) fn new(snapshot: &'a Snapshot) -> Self {
        let stacks = snapshot.stacks.iter_lazy().map(|it| &**it);
        let without_state = stacks.filter(|it| has_no_records(it) && it.completeness.is_deployed());
        Self {
            snapshot,
            without_state: without_state.collect(),
        }
    }

    fn list_without_state(&self, is_wanted: impl Fn(&LazyStack) -> bool) -> Option<Vec<StackId>> {
        let stacks: Vec<_> = self
            .without_state
            .iter()
            .filter(|it| is_wanted(it))
            .map(|it| it.id)
            .collect();
        (!stacks.is_empty()).then_some(stacks)
    }

    /// Returns the reason why some consumers of an object in stack `owner` may be unknown, if there
    /// is one.
    pub(super) fn find_unknown_consumers(&self, owner: &Stack) -> Option<EditObstacle> {
        let has_others = self.snapshot.stacks.len() > 1;
        self.find_missing_modules(owner).or_else(|| {
            self.list_without_state(|it| has_others && is_state_unknown(it))
                .map(EditObstacle::UsesInState)
        })
    }

    /// Finds the stacks other than `edited` that have no state and call a module that isn't
    /// downloaded, so that nothing shows which objects the module manages or uses.
    fn find_missing_modules(&self, edited: &Stack) -> Option<EditObstacle> {
        let gap = GapReason::ModuleNotInstalled;
        let stacks = self.list_without_state(|it| {
            it.id != edited.id && it.outline.coverage.gaps.contains_key(&gap)
        });
        Some(EditObstacle::GapElsewhere(gap, stacks?))
    }

    /// Whether a stack without state has the same state address as another. Such stacks aren't
    /// compared, although their pipeline may select a different Terraform workspace for each.
    pub(super) fn seems_to_share_state(&self, stack: &Stack) -> bool {
        let states = &self.snapshot.claims.states;
        let mut address = stack.state_address.iter();
        has_no_records(stack) && address.any(|it| states.owners(it).len() > 1)
    }

    /// Finds a stack that may already manage a new or imported object, or an entry that it would
    /// remove from a list, through a resource that couldn't be compared.
    pub(super) fn find_possible_owner(
        &self,
        stack: &Stack,
        address: &Address,
    ) -> Option<EditObstacle> {
        let resource_type = &address.resource_type;
        let (_, own) = stack.tree.as_ref()?.find_resource(address)?;
        let name = LazyCell::new(|| stack.find_object_name(address));
        let is_entry = |other: &str| OverlapType::is_entry_in_list(other, resource_type);
        let mut candidates = self.without_state.iter().filter(|it| {
            it.directory != stack.directory
                && it
                    .outline
                    .coverage
                    .uncompared_types
                    .iter()
                    .any(|it| it == resource_type || is_entry(it))
                && may_share_scope(it, self.snapshot.stacks.lazy(stack.id), resource_type)
        });
        let owner = candidates.find_map(|other| {
            let mut blocks = other.uncompared_blocks(&self.snapshot.registry).iter();
            let found = blocks.find(|it| {
                let block = other.resource(it.block).base();
                // Skip the edited block itself, since environments share modules on purpose.
                block.block().label().is_some_and(is_entry)
                    || block.block().label() == Some(resource_type)
                        && block.header_location() != own.base().header_location()
                        && name
                            .as_whole_text()
                            .is_none_or(|name| it.name.may_match(name))
            })?;
            Some(EditObstacle::GapElsewhere(found.gap, vec![other.id]))
        });
        owner.or_else(|| self.find_unplaced_entries(stack, resource_type))
    }

    /// Whether a new resource, such as an IAM binding, may overwrite a list that another stack adds
    /// to. Its `ignore_changes` doesn't apply on creation, but only state proves that it is new.
    pub(super) fn may_overwrite_list(&self, stack: &Stack, address: &Address) -> bool {
        let list_type = &address.resource_type;
        let own = stack.tree.as_ref().and_then(|it| it.find_resource(address));
        let rules = OverlapType::find(list_type)
            .into_iter()
            .flat_map(|it| &it.rules);
        let mut lists = rules.filter_map(|id| id.rule().list);
        let is_entry = |name: &str| OverlapType::is_entry_in_list(name, list_type);
        has_no_records(stack)
            && own.is_some_and(|(_, block)| lists.any(|it| block.may_ignore_path(it)))
            && (self.snapshot.stacks.iter_lazy())
                .any(|it| it.id != stack.id && declares(it, is_entry))
    }

    /// Finds the stacks whose state has entries of a list of `list_type`, but doesn't show which
    /// account they are in.
    fn find_unplaced_entries(&self, owner: &Stack, list_type: &str) -> Option<EditObstacle> {
        let gap = GapReason::UnknownScope;
        let provider = ProviderRules::for_type(list_type).scope_name();
        let is_entry = |name: &str| OverlapType::is_entry_in_list(name, list_type);
        let has_uncompared_entry = |stack: &LazyStack| {
            let coverage = &stack.outline.coverage;
            coverage.gaps.contains_key(&gap)
                && coverage.uncompared_types.iter().any(|it| is_entry(it))
        };
        // An entry is also "compared" if its only key needs no account, such as a policy's ARN.
        let has_entry_without_list = |stack: &LazyStack| {
            let uses = &self.snapshot.claims.facts(stack.id).overlap_uses;
            (stack.login_scopes().iter()).all(|(key, _)| key.provider() != provider)
                && uses.chunk_by(|a, b| a.row == b.row).any(|uses| {
                    is_entry(&uses[0].rule().resource_type)
                        && uses.iter().all(|it| it.role() != OverlapRole::Child)
                })
        };
        let stacks = self.snapshot.stacks.iter_lazy().filter(|it| {
            it.id != owner.id
                && !has_no_records(it)
                && (has_uncompared_entry(it) || has_entry_without_list(it))
                && may_share_scope(it, self.snapshot.stacks.lazy(owner.id), list_type)
        });
        let stacks: Vec<_> = stacks.map(|it| it.id).collect();
        (!stacks.is_empty()).then_some(EditObstacle::GapElsewhere(gap, stacks))
    }

    /// Finds the stacks that may already manage an imported object without their configuration
    /// showing it. A name may be hidden in a module that isn't downloaded. An ID that the cloud
    /// generates doesn't appear in any configuration, so only state can rule a stack out.
    pub(super) fn find_hidden_owners(
        &self,
        importer: &Stack,
        resource_type: &str,
    ) -> Option<EditObstacle> {
        if ResourceType::find(resource_type).has_predictable_id() {
            return self.find_missing_modules(importer);
        }
        self.list_without_state(|it| it.id != importer.id && is_state_unknown(it))
            .map(EditObstacle::UsesInState)
    }

    /// Finds the stacks whose missing state may hide that a resource which `stack` gives up is left
    /// without an owner. That takes a second stack with a `removed` block for its type, or two that
    /// both read that type instead.
    pub(super) fn find_possible_releases(
        &self,
        stack: &Stack,
        address: &Address,
    ) -> Option<EditObstacle> {
        let is_of_type = |block: &BlockRef| {
            let target = MoveEndpoint::from_target(block);
            let target = target.and_then(|it| it.instance_address(&ModulePath::default()));
            target.is_some_and(|it| it.resource_type == address.resource_type)
        };
        let reads = |it: &StackInput| {
            let nodes = it.tree.iter().flat_map(|tree| tree.nodes());
            let mut blocks = nodes.flat_map(|node| node.module.data_sources());
            blocks.any(|(_, it)| it.base().block().label() == Some(&address.resource_type))
        };
        let is_read = reads(stack);
        let is_related = |it: &LazyStack| {
            let mut blocks = it
                .tree
                .iter()
                .flat_map(|tree| tree.refactoring_blocks("removed"));
            it.id != stack.id && (blocks.any(|(_, it)| is_of_type(it)) || is_read && reads(it))
        };
        if has_no_records(stack) {
            let mut others = self.snapshot.stacks.iter_lazy();
            return (others.any(|it| is_related(it))).then(|| GapReason::NoState.into());
        }
        self.list_without_state(is_related)
            .map(EditObstacle::UsesInState)
    }

    /// Finds the stacks whose cluster or server is unknown, so that their objects may collide with
    /// a new object of `resource_type`.
    pub(super) fn find_unknown_endpoints(
        &self,
        owner: &Stack,
        resource_type: &str,
    ) -> Option<EditObstacle> {
        let reason = GapReason::UnknownEndpoint;
        let provider = ProviderRules::for_type(resource_type).scope_name();
        let stacks = self.list_without_state(|it| {
            let mut keys = it
                .outline
                .coverage
                .gaps
                .get(&reason)
                .into_iter()
                .flat_map(|gap| &gap.causes);
            it.id != owner.id && keys.any(|key| key.split('.').next() == Some(provider))
        });
        Some(EditObstacle::GapElsewhere(reason, stacks?))
    }

    /// Finds the stacks without state that look up an object's name in an unknown account or
    /// region.
    pub(super) fn find_unmatched_readers(
        &self,
        owner: &Stack,
        address: &Address,
    ) -> Option<EditObstacle> {
        let name = owner.find_object_name(address).as_whole_text()?.to_owned();
        let readers = self.list_without_state(|stack| {
            let mut reads = self.snapshot.claims.facts(stack.id).new_reads.iter();
            reads.any(|it| {
                it.id.is_none()
                    && it.object_type() == address.resource_type.as_str()
                    && *it.name == *name
            })
        });
        readers.map(EditObstacle::UsesInState)
    }

    /// Checks whether other stacks look up objects of `resource_type` by tags or filters. If so,
    /// returns the stacks on either side that lack the state to show what those lookups found.
    pub(super) fn find_unresolved_lookups(
        &self,
        owner: &Stack,
        resource_type: &str,
    ) -> Option<EditObstacle> {
        let wanted = SearchType::find(resource_type)?.finds;
        let others = stacks_using(&self.snapshot.claims, wanted).into_iter();
        let others = others.filter(|id| *id != owner.id);
        let mut stacks: BTreeSet<_> = others.flat_map(|id| [id, owner.id]).collect();
        stacks.retain(|id| is_state_unknown(self.snapshot.stacks.lazy(*id)));
        (!stacks.is_empty()).then(|| EditObstacle::UsesInState(stacks.into_iter().collect()))
    }

    /// Whether another stack reads the state of `owner`, or may do so unnoticed.
    pub(super) fn may_read_state(&self, owner: &LazyStack) -> bool {
        let is_read = |state| {
            let mut indexes = self.snapshot.claim_indexes();
            indexes.any(|it| !it.states.readers(state).is_empty())
        };
        let mut outputs = owner.module().into_iter().flat_map(|it| it.outputs.names());
        self.snapshot
            .claims
            .facts(owner.id)
            .state
            .addresses()
            .any(is_read)
            || outputs.any(|name| self.may_read_unnoticed(owner, name))
    }

    /// Whether another stack may read `output` through a state address that we couldn't match with
    /// `owner`.
    pub(super) fn may_read_unnoticed(&self, owner: &LazyStack, output: &str) -> bool {
        let may_be_owner = |target: &ReadTarget| match target {
            ReadTarget::Known { state, .. } => {
                (owner.find_state_address().is_none()
                    || owner.may_have_partial_backend()
                    || owner.backend.is_none())
                    && self.snapshot.claims.states.owners(state).is_empty()
            }
            _ => true,
        };
        let mut others = self
            .snapshot
            .stacks
            .iter_lazy()
            .filter(|it| it.id != owner.id);
        others.any(|reader| {
            let units = owner.unit.as_ref().and(reader.unit.as_ref());
            if units.is_some_and(|it| !it.unknown_dependencies.is_empty()) {
                return true;
            }
            may_name_output(reader, &BTreeSet::from([output])) && {
                let reader = reader.force();
                let mut targets = reader
                    .state_readers()
                    .flat_map(|it| read_targets(reader, it));
                targets.any(|(_, target)| may_be_owner(&target))
            }
        })
    }
}

/// Whether no real state records anything about a stack.
fn has_no_records(stack: &StackInput) -> bool {
    stack.real_state().is_none_or(|it| it.is_unused())
}

/// Whether a stack may have state that we haven't seen.
pub(super) fn is_state_unknown(stack: &StackInput) -> bool {
    stack.real_state().is_none() && !stack.is_never_applied()
}
