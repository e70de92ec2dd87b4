//! The names of the attributes and tags that the rules of any provider read.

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
    /// An argument, with the value that keeps the object of a destroyed resource.
    Keeps(&'static str),
    /// An attribute that only a search, an import, or the key of a slot, a list or a parent has.
    Key,
    /// The `filter` blocks of a search.
    Filters,
}

pub(super) const NAME: &str = "name";

pub(super) struct KnownNames {
    /// See [`UserFile::count`].
    user_files: usize,
    kinds: FxHashMap<&'static [u8], (&'static str, NameKind)>,
    /// The ends of all nested paths, by their first step: `b.c` and `c` for `a.b.c`.
    nested_paths: FxHashMap<&'static str, Vec<&'static str>>,
}

impl KnownNames {
    /// The names with those of all provider files so far.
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

    /// The paths below an attribute that start with this step.
    pub(super) fn nested_paths(&self, step: &str) -> &[&'static str] {
        self.nested_paths.get(step).map_or(&[], |paths| paths)
    }
}

/// The attributes of keys, imports and unique names. They can be in nested blocks.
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
        // An inventory has the whole path as a name.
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
