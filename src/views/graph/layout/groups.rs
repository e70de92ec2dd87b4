//! Groups stacks by the start and the end of their names, which a label then shows only once.

use std::collections::BTreeMap;

/// Labels have at most this many directories below the common one.
const MAX_DEPTH: usize = 4;

/// Separators in a stack name. They precede a workspace or backend file, a directory, and a
/// repository.
const SEPARATORS: [Option<&str>; 4] = [None, Some("@"), Some("/"), Some(" in ")];

/// A stack, with the part of its name that its label lacks.
pub(super) type GroupMember<'a> = (usize, &'a str);

/// The stacks, by the start and the end of their names.
pub(super) type NameGroups<'a> = BTreeMap<(&'a str, &'a str), Vec<GroupMember<'a>>>;

/// The directory that all names start with, including its slash.
pub(super) fn common_directory<'a>(names: &[&'a str]) -> &'a str {
    let first = names.first().copied().unwrap_or_default();
    let mut directories = first.rmatch_indices('/').map(|(slash, _)| &first[..=slash]);
    let common = directories.find(|directory| names.iter().all(|name| name.starts_with(directory)));
    common.unwrap_or_default()
}

/// The grouping that needs the least room.
pub fn group_names<'a>(names: &[&'a str]) -> NameGroups<'a> {
    let cuts = SEPARATORS
        .into_iter()
        .flat_map(|separator| (0..=MAX_DEPTH).map(move |depth| (depth, separator)));
    let groupings = cuts.map(|(depth, separator)| group_at(names, depth, separator));
    groupings.min_by_key(estimate_area).unwrap_or_default()
}

/// Cuts each name after `depth` directories, and before the last `separator`.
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

/// The lines of all lists, times the average length of labels or of names, whichever is larger.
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
