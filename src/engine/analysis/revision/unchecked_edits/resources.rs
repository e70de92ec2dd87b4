//! Decides whether an edit to a resource could be checked against other stacks, and if not, why.
//!
//! What we need to know depends on the action. Creating an object requires an identity to compare,
//! removing one requires knowing all of its consumers, and most in-place updates don't matter to
//! other stacks at all. Edits that fall short are listed in the report as not checked, usually with
//! the [gap](crate::Gap) that kept us from judging them.

use gantrycd_claims::RowRef;
use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_identity::replacement::ReplacementTable;
use gantrycd_identity::search::SearchType;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{ResourceType, TagScheme};
use gantrycd_inputs::project::RowId;
use gantrycd_plan::causes::{CollisionRisk, LossCause, ResourceEdit};
use gantrycd_plan::predict::is_plain_name;
use gantrycd_plan::{Action, GapReason, Stack};

use super::{EditAudit, EditEffect, EditObstacle};
use crate::harm::uses::row_coverage;
use crate::revision::code_losses::code_losses;
use crate::snapshot::Snapshot;

impl EditAudit<'_> {
    /// Returns the reason why an edit to a resource couldn't be checked, or `None` if it was
    /// checked or can't affect another stack.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(super) fn audit_resource(&self, edit: &ResourceEdit) -> Option<EditObstacle> {
        let resource_type = &edit.address.resource_type;
        if !self
            .stack
            .has_objects(resource_type, &self.snapshot.registry)
        {
            return None;
        }
        let gap = self
            .find_older_gap(edit)
            .or_else(|| find_gap(self.snapshot, self.stack, edit));
        match edit.action {
            Action::Forget => self
                .others
                .find_possible_releases(self.stack, &edit.address),
            Action::Keep if edit.block.is_some() || self.stack.real_state().is_some() => None,
            Action::Create | Action::Import => gap
                .map(EditObstacle::Gap)
                .or_else(|| self.audit_against_others(edit)),
            Action::Update => self.audit_update(edit, gap),
            // `Keep` ends up here when `prevent_destroy` retains an instance that is no longer
            // declared.
            Action::Keep | Action::Unknown | Action::Replace | Action::Rename | Action::Destroy => {
                let known = ResourceType::find(resource_type);
                let is_needed =
                    known.has_content() || self.has_consumers(&edit.address.to_string());
                let uncertainty =
                    (edit.action == Action::Unknown && is_needed).then_some(GapReason::MayReplace);
                match gap.or(uncertainty) {
                    _ if known.may_hold_data
                        && edit.action.removes_object()
                        && !has_no_data(self.stack, edit) =>
                    {
                        Some(EditObstacle::UnknownContents)
                    }
                    Some(gap) => Some(gap.into()),
                    None => self.others.find_unknown_consumers(self.stack),
                }
            }
        }
    }

    /// Whether an edit changes, imports or removes anything that another stack could rely on.
    pub(super) fn may_matter(&self, edit: &ResourceEdit) -> bool {
        let resource_type = &edit.address.resource_type;
        let is_visible = |name: &str| {
            identifies(resource_type, name)
                || is_passed_on(resource_type, name)
                || is_searchable(resource_type, name)
        };
        let has_objects = (self.stack).has_objects(resource_type, &self.snapshot.registry);
        has_objects
            && match edit.action {
                Action::Update => edit.arguments.iter().any(|it| is_visible(it)),
                Action::Create => false,
                _ => true,
            }
    }

    /// Checks whether a new or imported resource could affect other stacks that we know too little
    /// about, even though its own identity is known.
    fn audit_against_others(&self, edit: &ResourceEdit) -> Option<EditObstacle> {
        let Self { stack, others, .. } = self;
        let resource_type = &edit.address.resource_type;
        if edit.action == Action::Import
            && let Some(obstacle) = others.find_hidden_owners(stack, resource_type)
        {
            return Some(obstacle);
        }
        if edit.collision_risk == CollisionRisk::UniqueKey && !stack.is_ignored(edit.block) {
            if others.seems_to_share_state(stack) {
                return Some(EditObstacle::SharedState);
            }
            if others.may_overwrite_list(stack, &edit.address) {
                return Some(GapReason::NoState.into());
            }
            let owner = others.find_unknown_endpoints(stack, resource_type);
            if let Some(obstacle) =
                owner.or_else(|| others.find_possible_owner(stack, &edit.address))
            {
                return Some(obstacle);
            }
        }
        others.find_unresolved_lookups(stack, resource_type)
    }

    /// Audits an in-place update, which only matters if it changes an argument that other stacks
    /// use to identify, look up or read the object.
    fn audit_update(&self, edit: &ResourceEdit, gap: Option<GapReason>) -> Option<EditObstacle> {
        let resource_type = &edit.address.resource_type;
        let edits =
            |test: fn(&str, &str) -> bool| edit.arguments.iter().any(|it| test(resource_type, it));
        // Without rules for the provider or a saved plan, we can't tell that the update doesn't
        // force replacement.
        let may_replace = gap == Some(GapReason::UnsupportedProvider) && self.stack.plan.is_none();
        let gap = gap.or(self
            .stack
            .real_state()
            .is_none()
            .then_some(GapReason::NoState));
        if gap.is_some() && (may_replace || edits(identifies)) {
            return gap.map(EditObstacle::Gap);
        }
        if edits(is_passed_on) {
            let is_unplaced = matches!(
                gap,
                Some(GapReason::UnknownScope | GapReason::UnknownRegion)
            );
            if is_unplaced {
                return gap.map(EditObstacle::Gap);
            }
            if let Some(obstacle) = self
                .others
                .find_unmatched_readers(self.stack, &edit.address)
            {
                return Some(obstacle);
            }
        }
        let is_read = |name: &str| {
            (is_searchable(resource_type, name) || is_passed_on(resource_type, name))
                && self.has_consumers(&edit.address.to_string())
        };
        if edit
            .unknown_arguments
            .iter()
            .any(|it| identifies(resource_type, it) || is_read(it))
        {
            return Some(GapReason::UnknownValue.into());
        }
        edits(is_searchable).then(|| {
            self.others
                .find_unresolved_lookups(self.stack, resource_type)
        })?
    }

    /// Returns the reason why we don't know which object the resource managed in the base revision.
    /// The current plan can't tell us, because an assumed state fills in made-up IDs and accounts.
    fn find_older_gap(&self, edit: &ResourceEdit) -> Option<GapReason> {
        let (old, block) = self.old.zip(edit.old_block)?;
        if old.state.is_some() || old.is_never_applied() {
            return None;
        }
        old.force().find_block_gap(block, &self.snapshot.registry)
    }
}

/// Classifies an edit to a resource.
pub(super) fn find_effect(snapshot: &Snapshot, stack: &Stack, edit: &ResourceEdit) -> EditEffect {
    let tree = stack.tree.as_deref();
    let is_declared = || tree.is_some_and(|it| it.find_resource(&edit.address).is_some());
    let holds_data = ResourceType::find(&edit.address.resource_type).is_irreplaceable()
        && !has_no_data(stack, edit);
    let mut losses = code_losses(snapshot).get(&stack.id).into_iter().flatten();
    let loss = losses.find(|it| [&it.address, &it.new_address].contains(&&edit.address));
    let action = match loss.map(|it| &it.cause) {
        Some(LossCause::Replaced(_)) => Action::Replace,
        Some(_) => Action::Destroy,
        // Without a row, only the comparison of the code could have been certain.
        None if holds_data && edit.row.is_none() && is_declared() && edit.block.is_none() => {
            Action::Unknown
        }
        None => edit.action,
    };
    let causes = list_replacement_causes(edit);
    let is_selector = |name: &str| ["count", "for_each"].contains(&name);
    let may_replace = match action {
        Action::Unknown if causes.is_empty() => edit.block.is_some() && !edit.arguments.is_empty(),
        Action::Unknown | Action::Update => causes.iter().any(|it| !is_selector(it)),
        _ => false,
    };
    match action {
        _ if may_replace && holds_data => EditEffect::MayLoseData,
        _ if may_replace => EditEffect::MayReplace,
        Action::Unknown | Action::Keep if holds_data => EditEffect::MayDeleteData,
        Action::Unknown if is_declared() => EditEffect::MayChangeInstances,
        Action::Destroy if is_declared() => EditEffect::DeletesInstances,
        action => action.into(),
    }
}

/// Whether the edited object is known to keep its data elsewhere, as a view does.
fn has_no_data(stack: &Stack, edit: &ResourceEdit) -> bool {
    let record = edit.row.and_then(|it| stack.record(it));
    record.is_some_and(|it| it.row.attributes.holds_no_data)
}

/// Lists the edited arguments that may force replacement. Without a table for the provider, we
/// assume that a new name may do so.
pub(crate) fn list_replacement_causes(edit: &ResourceEdit) -> Vec<Box<str>> {
    let resource_type = &edit.address.resource_type;
    if edit.action != Action::Update || ReplacementTable::for_type(resource_type).is_some() {
        return edit.replacing_arguments.clone();
    }
    let mut names = edit.arguments.clone();
    names.retain(|it| is_plain_name(resource_type, it));
    names
}

/// Whether an argument is part of a name, ID or key that another stack could use too.
fn identifies(resource_type: &str, argument: &str) -> bool {
    let rules = OverlapType::find(resource_type)
        .into_iter()
        .flat_map(|it| &it.rules);
    let rules = rules
        .map(|id| id.rule())
        .filter(|it| it.role != OverlapRole::Content);
    let mut keys = rules.flat_map(|rule| rule.naming_arguments().chain(rule.list));
    let mut further_ids = ResourceType::find(resource_type).further_ids.values();
    is_plain_name(resource_type, argument)
        || keys.any(|path| split_path(path).0 == argument)
        || further_ids.any(|id| id.changes_with.contains(&argument))
}

/// Whether a data source passes the argument's value on to other stacks, as with the `value` of an
/// `aws_ssm_parameter`.
fn is_passed_on(resource_type: &str, argument: &str) -> bool {
    ResourceType::find(resource_type)
        .passed_values
        .contains(&argument)
}

/// Whether a data source can filter objects by an argument.
fn is_searchable(resource_type: &str, argument: &str) -> bool {
    SearchType::find(resource_type).is_some_and(|search| {
        argument == TagScheme::for_type(resource_type).own
            || search.attributes().any(|it| it == argument)
    })
}

/// Returns the reason why an edited resource couldn't be compared with other stacks, or `None` if
/// it was compared or doesn't need to be.
pub(crate) fn find_gap(
    snapshot: &Snapshot,
    stack: &Stack,
    edit: &ResourceEdit,
) -> Option<GapReason> {
    let gap = match (edit.row, edit.block) {
        // A tentative identity (one predicted for a stack that may never be deployed) can reveal
        // duplicates, but no other conflicts or consumers.
        (Some(row), _) if stack.rows[row].extras.is_tentative => Some(GapReason::NoState),
        (Some(row), _) => match row_coverage(
            snapshot,
            RowRef {
                stack: stack.id,
                row,
            },
        )
        .gap()
        {
            // A resource instance in an assumed state has no generated ID, so the real cause is the
            // missing state.
            Some(GapReason::NoRule) if stack.assumed.is_some() => Some(GapReason::NoState),
            None if has_assumed_scope(stack, row) => Some(GapReason::UnknownScope),
            gap => gap,
        },
        // The block's instances may be unknown, in which case no resource instance matches the
        // edit's address.
        (None, Some(block)) => stack.find_block_gap(block, &snapshot.registry).or_else(|| {
            let may_be_enabled =
                stack.has_unverifiable_defaults() && !stack.is_ignored(Some(block));
            may_be_enabled.then_some(GapReason::UnconfirmedDefault)
        }),
        (None, None) => stack.real_state().is_none().then_some(GapReason::NoState),
    }?;
    match (edit.action, edit.collision_risk, gap) {
        (_, _, GapReason::UnsupportedProvider | GapReason::UnconfirmedImport) => Some(gap),
        (Action::Create, CollisionRisk::None, _) => None,
        (Action::Create, CollisionRisk::NoRule, _) => Some(GapReason::NoRule),
        _ => Some(gap),
    }
}

/// Whether a resource was only compared with the stacks that are assumed to share its scope.
fn has_assumed_scope(stack: &Stack, row: RowId) -> bool {
    match stack.rows[row].planned_claim() {
        Some(claim) => stack.scopes.is_assumed_in(&claim.id),
        None => stack.scopes.has_assumption(),
    }
}
