//! Groups stacks by a common prefix and suffix of their names, to keep the list layout for large
//! graphs compact.
//!
//! For example, `live/web@prod` and `live/db@prod` can be listed as `web` and `db` under the label
//! `live/*@prod`. We try several ways of splitting the names and pick the one that takes the least
//! space.

use std::collections::BTreeMap;

/// The maximum number of directories in a label, below the directory that all stacks share.
const MAX_DEPTH: usize = 4;

/// The separators at which a name's suffix may start, with `None` for no suffix. They precede a
/// workspace or backend file, a directory, and a repository, respectively.
const SEPARATORS: [Option<&str>; 4] = [None, Some("@"), Some("/"), Some(" in ")];

/// A stack's index, and the part of its name that the group's label doesn't show.
pub(super) type GroupMember<'a> = (usize, &'a str);

/// Groups of stacks, keyed by the prefix and suffix of their names.
pub(super) type NameGroups<'a> = BTreeMap<(&'a str, &'a str), Vec<GroupMember<'a>>>;

/// Returns the longest directory prefix that all names share, including its trailing slash.
pub(super) fn common_directory<'a>(names: &[&'a str]) -> &'a str {
    let first = names.first().copied().unwrap_or_default();
    let mut directories = first.rmatch_indices('/').map(|(slash, _)| &first[..=slash]);
    let common = directories.find(|directory| names.iter().all(|name| name.starts_with(directory)));
    common.unwrap_or_default()
}

/// Returns the grouping of `names` that takes the least space.
pub fn group_names<'a>(names: &[&'a str]) -> NameGroups<'a> {
    let cuts = SEPARATORS
        .into_iter()
        .flat_map(|separator| (0..=MAX_DEPTH).map(move |depth| (depth, separator)));
    let groupings = cuts.map(|(depth, separator)| group_at(names, depth, separator));
    groupings.min_by_key(estimate_area).unwrap_or_default()
}

/// Groups names by a prefix of up to `depth` directories, and a suffix that starts at the last
/// `separator`.
fn group_at<'a>(names: &[&'a str], depth: usize, separator: Option<&str>) -> NameGroups<'a> {
    let mut groups = NameGroups::new();
    for (stack, name) in names.iter().enumerate() {
        let cut = separator
            .and_then(|it| name.rfind(it))
            .filter(|cut| *cut > 0);
        let (rest, end) = name.split_at(cut.unwrap_or(name.len()));
        let slash = rest.match_indices('/').take(depth).last();
        let (start, middle) = rest.split_at(slash.map_or(0, |(slash, _)| slash + 1));
        groups
            .entry((start, end))
            .or_default()
            .push((stack, middle));
    }
    groups
}

/// Estimates a grouping's area as its total number of lines times the average length of either the
/// labels or the names, whichever is larger.
fn estimate_area(groups: &NameGroups) -> usize {
    let labels: Vec<_> = groups
        .keys()
        .map(|(start, end)| start.len() + end.len())
        .collect();
    let names: Vec<_> = groups
        .values()
        .flatten()
        .map(|(_, name)| name.len())
        .collect();
    let lines = labels.len() + names.len();
    let area = |lengths: &[usize]| lines * lengths.iter().sum::<usize>() / lengths.len().max(1);
    area(&labels).max(area(&names))
}
