//! Finds stacks in other repositories that store their state at the same backend address as one of
//! ours, typically because a `backend` block was copied without changing its `key`.
//!
//! Applying either stack would then destroy the other's resources. The evidence comes from the rows
//! (records) in the organization index, and we have to rule out that they were published by this
//! same repository or one that it was forked from.

use std::collections::BTreeMap;

use gantrycd_claims::{IndexSubject, OtherUse};
use gantrycd_inputs::project::StateAddress;
use gantrycd_inputs::published::{IndexKey, IndexStack, IndexUsage};

use crate::client::IndexAnswers;

use super::IndexQuestion;

impl IndexQuestion {
    /// Returns the shared state address and the rows of each stack that writes to one of our
    /// states. The row for its backend comes first, followed by those for the objects it manages.
    pub(super) fn find_other_writers(
        &self,
        answers: &IndexAnswers,
    ) -> Vec<(StateAddress, Vec<OtherUse>)> {
        // Lookups by key omit a stack whose rows substitute for our missing state, so search the
        // per-stack answers too.
        let whole_stacks = answers.by_stack.values().flat_map(|answer| &*answer.rows);
        let whole_stacks = whole_stacks.filter_map(|row| Some((self.subjects.get(&row.key)?, row)));
        let rows: Vec<_> = self.answered_rows(answers).chain(whole_stacks).collect();
        let mut writers = BTreeMap::new();
        for &(subject, row) in &rows {
            if let IndexSubject::State(values) = subject
                && let IndexUsage::WritesState { .. } = row.details.usage
                && let Some(own_state) = self.own_backends.get(&row.key)
                && self.is_foreign(&row.stack)
                && may_have_state(&row.stack, *own_state)
            {
                let address = StateAddress::Remote(values.clone());
                writers.insert(
                    row.stack.keys(),
                    (address, vec![OtherUse::new(subject, row)]),
                );
            }
        }
        for (subject, row) in rows {
            if let IndexUsage::Manages { .. } = row.details.usage
                && let Some((_, uses)) = writers.get_mut(&row.stack.keys())
            {
                uses.push(OtherUse::new(subject, row));
            }
        }
        writers.into_values().collect()
    }

    /// Whether a published stack definitely belongs to neither this repository nor one of its Git
    /// remotes, such as a fork's upstream.
    fn is_foreign(&self, stack: &IndexStack) -> bool {
        let has_other_name = match stack.repository.as_deref() {
            Some(name) => {
                self.find_root(stack).is_none() && !self.remotes.iter().any(|it| it == name)
            }
            None => !self.is_hidden,
        };
        has_other_name
            && !self.repositories.contains_key(&None)
            && !self.own_names.contains(&stack.stack_key)
    }
}

/// Whether a published stack may use the state with the lineage key `own_state`. Different lineages
/// rule this out.
///
/// For a stack published with `--instance`, the lineages must match, because its pipeline often
/// overrides the backend address.
fn may_have_state(stack: &IndexStack, own_state: Option<IndexKey>) -> bool {
    let has_instance = stack.instance.as_deref().is_some_and(|it| !it.is_empty());
    own_state == Some(stack.state_key)
        || !has_instance && (own_state.is_none() || stack.lacks_lineage())
}
