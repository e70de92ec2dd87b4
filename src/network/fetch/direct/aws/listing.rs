//! Decides when one list of a bucket is cheaper than a request for each state.

use std::collections::HashMap;

use gantrycd_inputs::project::DEFAULT_WORKSPACE;

use crate::fetch::targets::FetchTarget;

/// A page of a list costs about as much as this number of requests for single objects.
const STATES_PER_PAGE: usize = 12;

/// Pages arrive one after another, and a bucket can have many objects besides states.
const MAX_VERSION_PAGES: usize = 5;

/// For each bucket of a run: the common start of the keys in `default`, and their number.
pub(in crate::fetch) struct SharedBuckets(HashMap<String, (String, usize)>);

impl SharedBuckets {
    pub(in crate::fetch) fn new(targets: &[FetchTarget]) -> Self {
        let defaults = targets
            .iter()
            .filter(|target| *target.workspace == *DEFAULT_WORKSPACE);
        let objects = defaults.filter_map(|target| {
            let backend = target.stack.backend.as_ref()?;
            backend.text("bucket").zip(backend.text("key"))
        });
        let mut buckets = HashMap::new();
        for (bucket, key) in objects {
            let (prefix, count) = buckets
                .entry(bucket.to_owned())
                .or_insert_with(|| (key.to_owned(), 0));
            while !key.starts_with(prefix.as_str()) {
                prefix.pop();
            }
            *count += 1;
        }
        Self(buckets)
    }

    /// The prefix to list, and the number of pages that are worth reading.
    pub(super) fn find(&self, bucket: &str) -> Option<(&str, usize)> {
        let (prefix, count) = self.0.get(bucket)?;
        let pages = (count / STATES_PER_PAGE).min(MAX_VERSION_PAGES);
        (pages > 0).then_some((prefix, pages))
    }
}
