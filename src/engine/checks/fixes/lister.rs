//! Computes the fixes of many findings.
//!
//! A block with `for_each` has a duplicate for each of its instances. They all have the same fixes,
//! and each of these fixes examines all instances.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use rayon::prelude::*;

use crate::engine::analysis::Snapshot;
use crate::engine::checks::Finding;
use crate::engine::checks::finding_cache::{FindingCache, cached};
use crate::language::eval::Location;

use super::Fix;

/// A larger fix is listed only for the first finding of its block. Otherwise, the output would grow
/// with the square of the instances.
const MAX_REPEATED_BYTES: usize = 4096;

/// The size of an edit in the output, without its text.
const BYTES_PER_EDIT: usize = 64;

/// The check, the location, and the link through which a stack uses the file.
type FixSource = (&'static str, Location, Option<Arc<Path>>);

/// Lists the fixes of findings. Computes a fix only once if several findings share it.
pub(crate) struct FixLister<'a> {
    snapshot: &'a Snapshot,
    repeated: HashMap<FixSource, Vec<Fix>>,
}

impl<'a> FixLister<'a> {
    pub(crate) fn new(snapshot: &'a Snapshot) -> Self {
        Self {
            snapshot,
            repeated: HashMap::new(),
        }
    }

    /// Like [`Finding::fixes`], but without large fixes that an earlier finding had.
    pub(crate) fn fixes(&mut self, finding: &Finding) -> Vec<Fix> {
        let group = finding.duplicate(self.snapshot);
        // The fixes of a loss are specific to one object. Those of other duplicates depend only on
        // the block.
        if group.is_none_or(|group| group.is_loss()) {
            return finding.fixes(self.snapshot);
        }
        let source = (finding.code, finding.location.clone(), finding.link.clone());
        if let Some(known) = self.repeated.get(&source) {
            return known.clone();
        }
        let fixes = finding.fixes(self.snapshot);
        let small = fixes.iter().filter(|fix| size(fix) <= MAX_REPEATED_BYTES);
        self.repeated.insert(source, small.cloned().collect());
        fixes
    }
}

/// The fixes of each finding, computed in parallel. The findings must be sorted by location.
pub(crate) fn list_fixes(
    snapshot: &Snapshot,
    findings: &[Finding],
    cache: Option<&FindingCache>,
) -> Vec<Vec<Fix>> {
    let by_file = findings.par_chunk_by(|a, b| a.location.path == b.location.path);
    let fixes = by_file.flat_map_iter(|findings| {
        let path = &findings[0].location.path;
        let file = cache.and_then(|it| it.file_digest(path));
        let by_location = findings.chunk_by(|a, b| a.location.span == b.location.span);
        let fixes = by_location.flat_map(|findings| {
            let mut lister = FixLister::new(snapshot);
            let list = || Vec::from_iter(findings.iter().map(|it| lister.fixes(it)));
            cached(cache, |it| it.fixes_key(file?, findings), list)
        });
        let fixes = Vec::from_iter(fixes);
        snapshot.file(path).inspect(|file| file.drop_bodies());
        fixes
    });
    fixes.collect()
}

fn size(fix: &Fix) -> usize {
    let edits = fix.edits.iter();
    edits.map(|it| BYTES_PER_EDIT + it.new_text.len()).sum()
}
