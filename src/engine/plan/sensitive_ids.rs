//! Finds the ids that reveal a sensitive name. A state marks the name, but not the ARN that contains it.

use std::sync::Arc;

use arcstr::ArcStr;

use crate::identity::{IdOrigin, SENSITIVE};

use super::LazyStack;

impl LazyStack {
    /// The recorded ids with a sensitive name. The stack is planned only if it has some.
    pub(crate) fn sensitive_ids(&self) -> impl Iterator<Item = &ArcStr> {
        let state = self.state.as_ref().filter(|it| it.file.has_sensitive_names);
        let stack = state.map(|_| self.force());
        let rows = stack.into_iter().flat_map(|it| it.records().zip(&it.rows));
        let rows = rows.filter(|(record, _)| record.row.attributes.has_sensitive_name);
        let ids = rows.flat_map(|(record, row)| {
            let identities = row.objects().into_iter().flatten();
            let discovered = identities.filter(|it| it.origin != IdOrigin::Declared);
            discovered
                .map(|it| &it.id)
                .chain(&record.row.attributes.arn)
        });
        ids.filter(|id| !id.is_empty() && *id != SENSITIVE)
    }
}

/// Replaces the sensitive ids of some stacks in a short text.
pub(crate) fn hide_sensitive_ids<'a>(
    mut text: String,
    stacks: impl Iterator<Item = &'a Arc<LazyStack>>,
) -> String {
    let ids = stacks.flat_map(|stack| stack.sensitive_ids());
    let mut ids: Vec<_> = ids.filter(|id| text.contains(id.as_str())).collect();
    // One id can be the start of another.
    ids.sort_by_key(|id| std::cmp::Reverse(id.len()));
    for id in ids {
        text = text.replace(id.as_str(), SENSITIVE);
    }
    text
}
