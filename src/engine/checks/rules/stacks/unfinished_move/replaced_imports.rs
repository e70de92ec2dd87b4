//! An import whose object the same apply replaces, and which belongs to no known move. For example,
//! the old stack has forgotten the object already, or is in another repository.

use std::collections::BTreeSet;

use crate::engine::analysis::Snapshot;
use crate::engine::checks::{Finding, Severity};
use crate::engine::claims::{Conflict, ConflictSubject, Harm, Timing, Victim};
use crate::engine::plan::object_noun;
use crate::identity::Address;
use crate::inputs::project::StackId;

use super::{CHECK, REPLACEMENT_HELP};

pub(super) fn findings(snapshot: &Snapshot) -> Vec<Finding> {
    let mut in_moves = BTreeSet::new();
    for found in snapshot.stack_moves() {
        let objects = found
            .objects
            .iter()
            .filter(|it| !it.is_destroyed)
            .chain(&found.accepted);
        in_moves.extend(objects.map(|object| (found.to, &object.new_address)));
    }
    let mut findings = Vec::new();
    for stack in snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.outline.replaces_imports)
    {
        for (address, cause) in stack.force().imports.replaced() {
            if !in_moves.contains(&(stack.id, address)) {
                findings.extend(finding(snapshot, stack.id, address, cause));
            }
        }
    }
    findings
}

fn finding(snapshot: &Snapshot, stack: StackId, address: &Address, cause: &str) -> Option<Finding> {
    let location = snapshot
        .declaration_locations(stack, address)
        .into_iter()
        .next();
    let noun = object_noun(&address.resource_type);
    let title = format!("{stack} imports this {noun}, and then destroys it");
    let mut finding = CHECK
        .finding(location.or_else(|| snapshot.target_location(stack))?, title)
        .with_label(format!("{stack} replaces {address}, because {cause}"))
        .with_help(REPLACEMENT_HELP);
    // An `import` block has no effect once its address is in the state, and is often left in place.
    let is_pending = snapshot.knows_all_rows(stack);
    if !is_pending {
        finding = finding
            .with_severity(Severity::Information)
            .with_note(format!(
                "no state of {stack} is known, so the import may be applied already"
            ));
    }
    let victim = Victim {
        part: Some(address.to_string().into()),
        ..Victim::new(stack, true)
    };
    let conflict = Conflict {
        subject: ConflictSubject::ReplacedImport,
        causes: [stack.into()].into(),
        harm: is_pending.then_some(Harm::Destroys),
        victims: vec![victim].into(),
        timing: Timing::AfterApply,
    };
    let mut finding = finding.with_conflict(snapshot, &conflict, vec![stack.into()]);
    finding.address = Some(address.to_string());
    Some(finding)
}
