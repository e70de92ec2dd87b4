//! Decides when listing an S3 bucket is cheaper than checking each stack's state separately.
//!
//! A listing includes every object's ETag, so one request can confirm that many cached states are
//! still current. That only pays off if enough of the stacks being fetched share the bucket.

use std::collections::HashMap;

use gantrycd_inputs::project::DEFAULT_WORKSPACE;

use crate::targets::FetchTarget;

/// One page of a listing costs about as much as this many single-object requests.
const STATES_PER_PAGE: usize = 12;

/// The maximum number of pages to list. Pages have to be requested sequentially, and a bucket may
/// contain many objects other than state.
const MAX_VERSION_PAGES: usize = 5;

/// Maps each bucket in a fetch to the common prefix and the number of its state keys. Only the
/// `default` workspace is considered.
pub(crate) struct SharedBuckets(HashMap<String, (String, usize)>);

impl SharedBuckets {
    pub(crate) fn new(targets: &[FetchTarget]) -> Self {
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

    /// Returns the prefix to list and the number of pages worth reading, or `None` if too few
    /// stacks share the bucket.
    pub(super) fn find(&self, bucket: &str) -> Option<(&str, usize)> {
        let (prefix, count) = self.0.get(bucket)?;
        let pages = (count / STATES_PER_PAGE).min(MAX_VERSION_PAGES);
        (pages > 0).then_some((prefix, pages))
    }
}
