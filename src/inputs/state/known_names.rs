//! A lookup table of the attribute and tag names that any provider's rules need.
//!
//! The state reader streams a resource's attributes before it knows the resource type. It consults
//! this table to decide how to parse each attribute, and whether the value is worth keeping at all.

use std::cell::Cell;

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::search::FILTER_BLOCK;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{CLOUDS, TableSummary, UserFile};
use parking_lot::Mutex;
use rustc_hash::FxHashMap;

#[derive(Clone, Copy)]
pub(super) enum NameKind {
    Text,
    TagMap,
    TagKey,
    /// An argument that keeps the object when its resource is destroyed, if set to the given value.
    Keeps(&'static str),
    /// An attribute that is only needed for a data source lookup, an import ID or an overlap key.
    Key,
    /// The `filter` blocks of a data source lookup.
    Filters,
}

pub(super) const NAME: &str = "name";

pub(super) struct KnownNames {
    /// The value of [`UserFile::count`] when this table was built.
    user_files: usize,
    kinds: FxHashMap<&'static [u8], (&'static str, NameKind)>,
    /// The proper suffixes of all nested paths, keyed by their first segment. For example, `a.b.c`
    /// contributes `b.c` and `c`.
    nested_paths: FxHashMap<&'static str, Vec<&'static str>>,
}

impl KnownNames {
    /// Returns the table, rebuilding it if more provider files have been registered since it was
    /// built. Old tables are leaked, and each thread caches a reference to avoid taking the lock.
    #[inline]
    pub(super) fn current() -> &'static Self {
        static NEWEST: Mutex<Option<&KnownNames>> = Mutex::new(None);
        thread_local!(static LAST: Cell<Option<&'static KnownNames>> = const { Cell::new(None) });
        let count = UserFile::count();
        let is_current = |names: &&Self| names.user_files >= count;
        LAST.get().filter(is_current).unwrap_or_else(|| {
            let mut newest = NEWEST.lock();
            let names = newest
                .filter(is_current)
                .unwrap_or_else(|| Box::leak(Box::new(Self::new(count))));
            *newest = Some(names);
            LAST.set(*newest);
            names
        })
    }

    fn new(user_files: usize) -> Self {
        let mut nested_paths: FxHashMap<_, Vec<_>> = FxHashMap::default();
        let paths = list_paths();
        for mut path in paths.iter().copied() {
            while let Some((_, end)) = path.split_once('.') {
                let ends = nested_paths.entry(split_path(end).0).or_default();
                ends.extend((!ends.contains(&end)).then_some(end));
                path = end;
            }
        }
        let kinds = list_kinds(&paths).into_iter();
        Self {
            user_files,
            kinds: kinds
                .map(|(name, kind)| (name.as_bytes(), (name, kind)))
                .collect(),
            nested_paths,
        }
    }

    #[inline]
    pub(super) fn find(&self, name: impl AsRef<[u8]>) -> Option<(&'static str, NameKind)> {
        self.kinds.get(name.as_ref()).copied()
    }

    /// Returns the known paths inside an attribute whose first segment is `step`.
    pub(super) fn nested_paths(&self, step: &str) -> &[&'static str] {
        self.nested_paths.get(step).map_or(&[], |paths| paths)
    }
}

/// Lists the attribute paths used by overlap keys, import IDs and unique names. They may lead into
/// nested blocks.
fn list_paths() -> Vec<&'static str> {
    let mut paths = TableSummary::built_in().paths.clone();
    paths.extend(OverlapType::stored_attributes_of_user_files());
    paths
}

fn list_kinds(paths: &[&'static str]) -> FxHashMap<&'static str, NameKind> {
    let summary = TableSummary::built_in();
    let mut names = FxHashMap::from_iter([(NAME, NameKind::Text)]);
    for (list, kind) in [
        (&summary.id_attributes, NameKind::Text),
        (&summary.further_id_attributes, NameKind::Text),
        (&summary.tag_maps, NameKind::TagMap),
        (&summary.tag_keys, NameKind::TagKey),
    ] {
        names.extend(list.iter().map(|&name| (name, kind)));
    }
    let keeping = CLOUDS.iter().flat_map(|it| it.keeping_arguments);
    names.extend(keeping.map(|&(name, value)| (name, NameKind::Keeps(value))));
    for &path in paths {
        // Real state nests the value under the first segment, whereas an inventory uses the whole
        // path as the attribute's name.
        for name in path.split('.').take(1).chain([path]) {
            names.entry(name).or_insert(NameKind::Key);
        }
    }
    for &name in &summary.search_attributes {
        names.entry(name).or_insert(NameKind::Key);
    }
    names.insert(FILTER_BLOCK, NameKind::Filters);
    names
}
