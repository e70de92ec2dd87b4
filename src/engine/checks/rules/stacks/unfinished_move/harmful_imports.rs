//! Reports `unfinished-move` for an import after which the same apply replaces the object or
//! overwrites its secret. This covers imports that aren't part of a detected move, for example
//! because the old stack has already forgotten the object or is in another repository.
//!
//! ```hcl
//! import {
//!   to = aws_db_instance.shop
//!   id = "shop"
//! }
//! resource "aws_db_instance" "shop" { snapshot_identifier = "shop-seed" }
//! ```
//!
//! Importing doesn't populate `snapshot_identifier`, so Terraform sees a change and replaces the
//! database. The quick fix adds the argument to `ignore_changes`.

use std::collections::BTreeSet;

use gantrycd_analysis::{Snapshot, declaration_locations, is_import_added, stack_moves};
use gantrycd_base::cache::Digest;
use gantrycd_base::text::capitalize;
use gantrycd_claims::{AffectedConsumer, Conflict, ConflictSubject, Harm, Timing};
use gantrycd_identity::Address;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::{PendingImport, object_noun};

use super::CHECK;
use super::import_harm::ImportHarm;
use crate::fixes::ignore_changes_fix::{IgnoredArguments, list_entries};
use crate::model::{Finding, Fix, Severity};

pub(super) fn findings(snapshot: &Snapshot) -> Vec<Finding> {
    let mut in_moves = BTreeSet::new();
    for found in stack_moves(snapshot) {
        let objects = found
            .objects
            .iter()
            .filter(|it| !it.is_destroyed && found.is_credible(it))
            .chain(&found.accepted);
        in_moves.extend(objects.map(|object| (found.to, &object.new_address)));
    }
    let mut findings = Vec::new();
    for stack in snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.outline.has_harmful_imports)
    {
        for (address, import) in stack.force().imports.harmful() {
            if !in_moves.contains(&(stack.id, address)) {
                findings.extend(finding(snapshot, stack.id, address, import));
            }
        }
    }
    findings
}

/// Builds the fix that adds the arguments an import doesn't populate to `ignore_changes`.
pub(super) fn fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let stack = snapshot.stacks.plan(finding.stack()?);
    let address = Address::parse(finding.address.as_deref()?)?;
    let unread = &stack.imports.by_address.get(&address)?.risks.unread;
    let mut ignored = IgnoredArguments::default();
    ignored.add(snapshot, stack, &address, unread).ok()?;
    let edits = ignored.into_edits();
    let title = format!(
        "Keep the object: ignore changes to {}",
        list_entries(unread)
    );
    (!edits.is_empty()).then(|| Fix::new(title, edits))
}

fn finding(
    snapshot: &Snapshot,
    stack: StackId,
    address: &Address,
    import: &PendingImport,
) -> Option<Finding> {
    let location = declaration_locations(snapshot, stack, address)
        .into_iter()
        .next();
    let harm = match &import.replacement {
        Some(cause) => ImportHarm::OtherValues(cause),
        None => ImportHarm::Unread(&import.risks.unread),
    };
    let noun = object_noun(&address.resource_type);
    let title = format!("{stack} imports this {noun} and {}", harm.describe_result());
    let mut finding = CHECK
        .finding(
            location.or_else(|| snapshot.target_location(stack))?,
            capitalize(&title),
        )
        .with_severity(harm.severity())
        .with_label(harm.describe_cause(stack, address))
        .with_step(harm.to_step(stack, address));
    // Group the imports into the same block or module call as one problem if they need the same
    // fix.
    let unread: Vec<_> = import
        .risks
        .unread
        .iter()
        .map(|it| (it.argument.path, it.is_certain))
        .collect();
    finding.problem_id = Some(Digest::new((
        stack,
        &finding.location,
        &address.resource_type,
        import.replacement.is_some(),
        unread,
    )));
    // An `import` block has no effect once its address is in the state, and is often left behind.
    // Without state, we therefore can't be sure that the import is still pending.
    let is_pending = snapshot.knows_all_rows(stack);
    let is_added = is_import_added(snapshot, stack, address, import);
    if !is_pending {
        let limit = if is_added {
            Severity::Warning
        } else {
            Severity::Information
        };
        finding = finding.with_severity(limit).with_caveats([format!(
            "no state is available for {stack}, so the import may already have been applied"
        )]);
    }
    let consumer = AffectedConsumer {
        part: Some(address.to_string().into()),
        ..AffectedConsumer::new(stack, true)
    };
    let conflict = Conflict {
        subject: ConflictSubject::ReplacedImport,
        causes: [stack.into()].into(),
        harm: (is_pending || is_added).then_some(Harm::Destroys),
        consumers: vec![consumer].into(),
        timing: Timing::AfterApply,
    };
    let mut finding = finding.with_conflict(snapshot, &conflict, vec![stack.into()]);
    finding.address = Some(address.to_string());
    Some(finding)
}
