//! Hides the findings that merely repeat a `shared-state` finding.
//!
//! If a new stack has the backend key of `platform`, its state contains all of `platform`'s objects
//! and outputs, and its next apply removes them. Reporting each removal would bury the real mistake
//! under advice that makes things worse, such as a `removed` block for every object.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, ConflictSubject, Harm, SharedKey};

use super::finding_store::FindingSource;
use crate::model::{Finding, codes};

/// The reported conflicts in which one stack destroys another's resources through a shared state.
#[derive(Clone, Default)]
pub(super) struct SharedStateLosses(BTreeMap<FindingSource, Vec<Arc<Conflict>>>);

impl SharedStateLosses {
    /// Records the new findings from one source. Returns whether that changes which findings are
    /// hidden.
    pub(super) fn update(&mut self, source: &FindingSource, findings: &[Finding]) -> bool {
        if !matches!(source, FindingSource::Shared(SharedKey::State(_))) {
            return false;
        }
        let conflicts = findings.iter().filter_map(|it| it.conflict.clone());
        let losses: Vec<_> = conflicts
            .filter(|it| it.subject == ConflictSubject::State && it.harm == Some(Harm::Destroys))
            .collect();
        let has_changed = self.0.remove(source).unwrap_or_default() != losses;
        if !losses.is_empty() {
            self.0.insert(source.clone(), losses);
        }
        has_changed
    }

    /// Whether a finding is about removing a resource or output that belongs to another stack with
    /// the same state.
    pub(super) fn explain(&self, snapshot: &Snapshot, finding: &Finding) -> bool {
        let mut losses = self.0.values().flatten();
        finding.code != codes::SHARED_STATE && losses.any(|loss| covers(snapshot, loss, finding))
    }
}

fn covers(snapshot: &Snapshot, loss: &Conflict, finding: &Finding) -> bool {
    let stack = loss.causes[0].stack;
    let mut owners = loss.consumers.iter();
    let conflict = finding.conflict.as_deref();
    if let Some(output) = conflict.and_then(Conflict::missing_output) {
        return output.owner == stack
            && owners.any(|owner| {
                let other = snapshot.stacks.get_lazy(owner.party.stack);
                let module = other.and_then(|it| it.module());
                module.is_some_and(|it| it.outputs.get(&output.name).is_some())
            });
    }
    let cause = match conflict {
        Some(conflict) => conflict.causing_row(),
        None if finding.is_data_loss() => finding.parties[0].row(),
        None => None,
    };
    // While the user is typing, the finding may be older than the snapshot, so its row can't be
    // looked up.
    cause.is_some_and(|row| row.stack == stack && finding.stack() == Some(stack))
        && owners.any(|owner| owner.part.as_deref() == finding.address.as_deref())
}
