//! Finds the ids that reveal a sensitive name. A state marks the name, but not the ARN that
//! contains it.

use std::cmp::Reverse;

use arcstr::ArcStr;
use gantrycd_identity::{IdOrigin, SENSITIVE};

use super::lazy_stack::LazyStack;
use super::stack_list::Stacks;

impl LazyStack {
    pub(crate) fn has_sensitive_names(&self) -> bool {
        (self.state.as_ref()).is_some_and(|state| state.file.has_sensitive_names)
    }

    /// The recorded ids with a sensitive name. The stack is planned only if it has some.
    pub fn sensitive_ids(&self) -> impl Iterator<Item = &ArcStr> {
        let stack = self.has_sensitive_names().then(|| self.force());
        let rows = stack
            .into_iter()
            .flat_map(|it| it.records().zip(it.rows.unpack_all()));
        let rows = rows.filter(|(record, _)| record.row.attributes.has_sensitive_name);
        let ids = rows.flat_map(|(record, row)| {
            let identities = row.objects().into_iter().flatten();
            let discovered = identities.filter(|it| it.origin != IdOrigin::Declared);
            discovered
                .map(|it| &it.id)
                .chain(record.row.attributes.full_id())
        });
        ids.filter(|id| !id.is_empty() && *id != SENSITIVE)
    }
}

impl Stacks {
    /// The sensitive ids of all stacks. One can be the start of another, so the longest is the
    /// first.
    pub fn sensitive_ids(&self) -> &[ArcStr] {
        if let Some(known) = self.sensitive_ids.get() {
            return known;
        }
        // Planning can run other tasks on this thread, so it must not hold the lock.
        let ids = self.iter_lazy().flat_map(|stack| stack.sensitive_ids());
        let mut ids: Box<[_]> = ids.cloned().collect();
        ids.sort_by_key(|id| Reverse(id.len()));
        self.sensitive_ids.get_or_init(|| ids)
    }

    /// Replaces the sensitive ids in a short text.
    pub fn hide_sensitive_ids(&self, mut text: String) -> String {
        for id in self.sensitive_ids() {
            if text.contains(id.as_str()) {
                text = text.replace(id.as_str(), SENSITIVE);
            }
        }
        text
    }
}
