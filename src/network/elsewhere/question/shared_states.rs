//! Finds the stacks of other repositories that write the state of a stack of this workspace.

use std::collections::BTreeMap;

use gantrycd_claims::{IndexSubject, OtherUse};
use gantrycd_inputs::project::StateAddress;
use gantrycd_inputs::published::{IndexKey, IndexStack, IndexUsage};

use crate::organization_index::IndexAnswers;

use super::IndexQuestion;

impl IndexQuestion {
    /// Returns the address of the state and the rows of each writer: the backend, then the objects.
    pub(super) fn find_other_writers(
        &self,
        answers: &IndexAnswers,
    ) -> Vec<(StateAddress, Vec<OtherUse>)> {
        // The answers for keys leave out a stack whose rows stand in for a state.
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

    /// Whether a published stack certainly belongs neither to this repository nor to the origin of
    /// this fork.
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

/// Whether a published stack may have the state `own_state`, which different lineages rule out. A
/// pipeline often sets the address of an instance, so only the lineage proves that an instance has
/// this state.
fn may_have_state(stack: &IndexStack, own_state: Option<IndexKey>) -> bool {
    let has_instance = stack.instance.as_deref().is_some_and(|it| !it.is_empty());
    own_state == Some(stack.state_key)
        || !has_instance && (own_state.is_none() || stack.lacks_lineage())
}
