//! The words for the change behind a finding. An editor can show a finding that is older than its
//! snapshot, so a story cannot look them up.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, ConflictSubject, Harm, RowRef};
use gantrycd_identity::Address;
use gantrycd_identity::overlap::OverlapRelation;
use gantrycd_inputs::project::{NodeId, StackId, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::locate_replacing_argument;
use gantrycd_plan::{Action, PlanReason, Stack, object_noun};
use serde::{Deserialize, Serialize};

use crate::Finding;
use crate::fixes::keep_fix::is_kept_by_move;

/// The changes of one stack that lead to a finding.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Impact {
    pub(super) stack: StackId,
    /// The change that does the harm.
    pub(super) own: NamedChange,
    /// The change that it follows, if there is one.
    pub(super) leader: Option<NamedChange>,
    /// The noun for each victim, if the harm is done to its own object.
    pub(super) victim_nouns: Vec<Box<str>>,
    /// Whether an empty object gets the id of the removed one.
    pub(super) is_emptied: bool,
}

/// The change of a resource or an output.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct NamedChange {
    pub(super) verb: ChangeVerb,
    pub(super) noun: Box<str>,
    /// The address, or `the output vpc_id`.
    pub(super) name: Box<str>,
    /// A clause after "because".
    pub(super) reason: Option<String>,
    /// The location of its findings.
    pub(super) location: Option<Location>,
    /// The argument that replaces its object.
    pub(super) argument: Option<Location>,
    pub(super) deleted: Option<DeletedBlock>,
    /// Whether a `moved` block keeps its object.
    pub(super) is_kept_by_move: bool,
    pub(super) is_output: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(super) enum ChangeVerb {
    Destroy,
    Replace,
    Rename,
    Remove,
    Change,
    Create,
}

/// A block that a module no longer has. All stacks with that module share it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct DeletedBlock {
    pub(super) directory: Arc<Path>,
    /// The keyword and the labels.
    pub(super) header: Vec<Box<str>>,
}

const OUTPUT: &str = "output";

impl Impact {
    pub(super) fn new(
        snapshot: &Snapshot,
        finding: &Finding,
        own: NamedChange,
        (stack, leader): (StackId, Option<RowRef>),
    ) -> Self {
        let conflict = finding.conflict.as_deref();
        let is_emptied = |it: &Conflict| {
            it.causing_row()
                .is_some_and(|row| snapshot.claims_of(it).empties_object(row))
        };
        Self {
            stack,
            own,
            is_emptied: conflict.is_some_and(|it| it.harm == Some(Harm::Breaks) && is_emptied(it)),
            leader: leader.map(|row| NamedChange::for_row(snapshot, row)),
            victim_nouns: conflict.map_or_else(Vec::new, |it| list_victim_nouns(snapshot, it)),
        }
    }

    /// The change with which the harm starts.
    pub(super) fn first(&self) -> &NamedChange {
        self.leader.as_ref().unwrap_or(&self.own)
    }
}

impl NamedChange {
    pub(super) fn for_row(snapshot: &Snapshot, row: RowRef) -> Self {
        let (stack, address) = (snapshot.stack(row), snapshot.address(row));
        let resolved = snapshot.row(row);
        let verb = match resolved.change.action {
            Action::Destroy => ChangeVerb::Destroy,
            Action::Replace => ChangeVerb::Replace,
            Action::Rename => ChangeVerb::Rename,
            Action::Create | Action::Import => ChangeVerb::Create,
            Action::Keep | Action::Update | Action::Forget | Action::Unknown => ChangeVerb::Change,
        };
        let is_deleted = resolved.resource_id.is_none()
            && resolved.extras.refactoring_block.is_none()
            && matches!(
                resolved.change.reason(),
                None | Some(PlanReason::Undeclared)
            );
        let argument = locate_replacing_argument(stack, row.row);
        Self {
            verb,
            noun: object_noun(&address.resource_type).into(),
            name: address.to_string().into(),
            reason: resolved.change.evidence.describe_cause(),
            location: snapshot
                .change_location(row)
                .map(|it| snapshot.written_location(it)),
            argument: argument
                .map(|it| snapshot.written_location(it))
                .filter(|it| is_editable(&it.path)),
            is_output: false,
            is_kept_by_move: is_kept_by_move(snapshot, row),
            deleted: if is_deleted {
                DeletedBlock::find(stack, resolved.planned_address())
            } else {
                None
            },
        }
    }

    pub(super) fn for_output(stack: &Stack, name: &str) -> Self {
        let root = stack
            .module()
            .filter(|root| root.outputs.get(name).is_none());
        let deleted = root.map(|root| DeletedBlock {
            directory: root.directory.clone(),
            header: vec![OUTPUT.into(), name.into()],
        });
        Self {
            verb: if deleted.is_some() {
                ChangeVerb::Remove
            } else {
                ChangeVerb::Change
            },
            noun: OUTPUT.into(),
            name: format!("the output {name}").into(),
            reason: None,
            location: None,
            argument: None,
            deleted,
            is_kept_by_move: false,
            is_output: true,
        }
    }
}

impl ChangeVerb {
    pub(super) fn infinitive(self) -> &'static str {
        match self {
            Self::Destroy => "destroy",
            Self::Replace => "replace",
            Self::Rename => "rename",
            Self::Remove => "remove",
            Self::Change => "change",
            Self::Create => "create",
        }
    }
}

impl DeletedBlock {
    /// The first call on the way to an address that is gone, or else the resource.
    fn find(stack: &Stack, address: &Address) -> Option<Self> {
        let (tree, mut node) = (stack.tree.as_ref()?, NodeId::ROOT);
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

fn list_victim_nouns(snapshot: &Snapshot, conflict: &Conflict) -> Vec<Box<str>> {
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
        .victims
        .iter()
        .map(|victim| match victim.party.row() {
            Some(row) => snapshot.noun(row).into(),
            None => "resource".into(),
        });
    nouns.collect()
}
