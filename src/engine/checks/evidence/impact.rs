//! Builds a finding's `Impact`: the change that causes it, along with the words that messages use
//! to describe that change.
//!
//! ```hcl
//! # A new CIDR block forces replacement of the VPC and its subnet, which another stack reads.
//! resource "aws_vpc" "main" { cidr_block = "10.1.0.0/16" }
//! resource "aws_subnet" "a" { vpc_id = aws_vpc.main.id }
//! ```
//!
//! For the subnet's finding, the impact has the verb "replace" and the noun "subnet". It also names
//! the VPC as the root cause, meaning the first object in the chain of removals.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::quote;
use gantrycd_claims::{Conflict, ConflictSubject, Harm, RowRef, empties_object};
use gantrycd_identity::Address;
use gantrycd_identity::overlap::OverlapRelation;
use gantrycd_inputs::project::{NodeId, StackId, StackInput, is_editable};
use gantrycd_plan::causes::locate_replacing_argument;
use gantrycd_plan::{Action, PlanReason, Stack, object_noun};

use crate::fixes::keep_fix::is_kept_by_move;
use crate::model::Finding;
use crate::model::causes::{ChangeVerb, DeletedBlock, Impact, NamedChange};

const OUTPUT: &str = "output";

impl Impact {
    pub(super) fn new(
        snapshot: &Snapshot,
        finding: &Finding,
        own: NamedChange,
        (stack, root_cause): (StackId, Option<RowRef>),
    ) -> Self {
        let conflict = finding.conflict.as_deref();
        let is_emptied = |it: &Conflict| {
            it.causing_row()
                .is_some_and(|row| empties_object(snapshot.claims_of(it), row))
        };
        Self {
            stack,
            own,
            is_emptied: conflict.is_some_and(|it| it.harm == Some(Harm::Breaks) && is_emptied(it)),
            root_cause: root_cause.map(|row| NamedChange::for_row(snapshot, row)),
            consumer_nouns: conflict.map_or_default(|it| list_consumer_nouns(snapshot, it)),
        }
    }
}

impl NamedChange {
    pub(super) fn for_row(snapshot: &Snapshot, row: RowRef) -> Self {
        let stack = snapshot.stack(row);
        let address = snapshot.address(row);
        let resolved = snapshot.row(row);
        let verb = match resolved.change.action {
            Action::Destroy => ChangeVerb::Destroy,
            Action::Replace => ChangeVerb::Replace,
            Action::Rename => ChangeVerb::Rename,
            Action::Create | Action::Import => ChangeVerb::Create,
            Action::Keep | Action::Update | Action::Forget | Action::Unknown => ChangeVerb::Change,
        };

        let argument = locate_replacing_argument(stack, row.row);
        Self {
            verb,
            noun: object_noun(&address.resource_type).into(),
            name: quote(address).into(),
            environments: None,
            reason: resolved.change.evidence.describe_cause(),
            location: snapshot
                .change_location(row)
                .map(|it| snapshot.written_location(it)),
            argument: argument
                .map(|it| snapshot.written_location(it))
                .filter(|it| is_editable(&it.path)),
            is_output: false,
            is_kept_by_move: is_kept_by_move(snapshot, row),
            deleted: DeletedBlock::for_row(snapshot, row),
        }
    }

    pub(super) fn for_output(stack: &Stack, name: &str) -> Self {
        let deleted = DeletedBlock::for_output(stack, name);
        Self {
            verb: if deleted.is_some() {
                ChangeVerb::Remove
            } else {
                ChangeVerb::Change
            },
            noun: OUTPUT.into(),
            name: format!("the output {}", quote(name)).into(),
            environments: None,
            reason: None,
            location: None,
            argument: None,
            deleted,
            is_kept_by_move: false,
            is_output: true,
        }
    }
}

/// Finds the deleted block, if any, in the stack that is to blame for a finding. This also works
/// for findings located on the other side: at an output's consumers, or in the destination stack of
/// a move.
pub(super) fn find_deleted_block(snapshot: &Snapshot, finding: &Finding) -> Option<DeletedBlock> {
    if let Some(impact) = &finding.causes.impact {
        return impact.first().deleted.clone();
    }
    let conflict = finding.conflict.as_ref()?;
    if let Some(output) = conflict.missing_output() {
        return DeletedBlock::for_output(snapshot.stacks.get_lazy(output.owner)?, &output.name);
    }
    let party = if finding.is_single_move() {
        conflict.causes.first()?
    } else {
        finding
            .parties
            .first()
            .filter(|party| conflict.causes.contains(party))?
    };
    let row = party.row()?;
    if row.stack.is_elsewhere() || conflict.is_about_managed_object() {
        return None;
    }
    DeletedBlock::for_row(snapshot, row)
}

impl DeletedBlock {
    fn for_row(snapshot: &Snapshot, row: RowRef) -> Option<Self> {
        let resolved = snapshot.row(row);
        let is_deleted = resolved.resource_id.is_none()
            && resolved.extras.refactoring_block.is_none()
            && matches!(
                resolved.change.reason(),
                None | Some(PlanReason::Undeclared)
            );
        if !is_deleted {
            return None;
        }
        Self::find(snapshot.stack(row), resolved.planned_address())
    }

    fn for_output(stack: &StackInput, name: &str) -> Option<Self> {
        let root = stack.module()?;
        root.outputs.get(name).is_none().then(|| Self {
            directory: root.directory.clone(),
            header: vec![OUTPUT.into(), name.into()],
        })
    }

    /// Identifies the deleted block behind an address: the outermost module call that is missing
    /// from the module tree, or otherwise the resource itself.
    pub(crate) fn find(stack: &StackInput, address: &Address) -> Option<Self> {
        let tree = stack.tree.as_ref()?;
        let mut node = NodeId::ROOT;
        let mut header = vec!["resource", &address.resource_type, &address.name];
        for (call, _) in address.module.steps() {
            let Some(child) = tree.child(node, call) else {
                header = vec!["module", call];
                break;
            };
            node = child;
        }
        Some(Self {
            directory: tree.nodes()[node].module.directory.clone(),
            header: header.into_iter().map(Box::from).collect(),
        })
    }
}

fn list_consumer_nouns(snapshot: &Snapshot, conflict: &Conflict) -> Vec<Box<str>> {
    let has_own_objects = matches!(
        conflict.relation(),
        Some(OverlapRelation::Parent | OverlapRelation::List)
    ) || matches!(
        conflict.subject,
        ConflictSubject::OutputValue(_) | ConflictSubject::PassedValue
    );
    if !has_own_objects {
        return Vec::new();
    }
    let nouns = conflict
        .consumers
        .iter()
        .map(|consumer| match consumer.party.row() {
            Some(row) => snapshot.noun(row).into(),
            None => "resource".into(),
        });
    nouns.collect()
}
