//! Finds few labels for `stack` blocks that select some directories and no others.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// In a deeper directory, only this many of the last steps can become `*`.
const MAX_WILDCARDS: usize = 6;

/// The directories that each possible glob matches.
pub(super) struct LabelIndex<'a>(HashMap<String, Vec<&'a str>>);

impl<'a> LabelIndex<'a> {
    /// Indexes directories by the globs that match them. `directories` are all those for which a
    /// block has an effect.
    pub(super) fn new(directories: impl IntoIterator<Item = &'a str>) -> Self {
        let mut index: HashMap<_, Vec<_>> = HashMap::new();
        for directory in directories {
            for glob in matching_globs(directory) {
                index.entry(glob).or_default().push(directory);
            }
        }
        Self(index)
    }

    /// Labels for all `wanted` directories, each with the number that it adds. A glob may also match
    /// the directories that pass `is_harmless`.
    pub(super) fn cover(
        &self,
        wanted: &BTreeSet<&'a str>,
        is_harmless: impl Fn(&str) -> bool,
        is_taken: impl Fn(&str) -> bool,
    ) -> Vec<(String, usize)> {
        let globs: BTreeSet<_> = wanted.iter().flat_map(|it| matching_globs(it)).collect();
        let globs = globs
            .iter()
            .filter(|it| !is_taken(it))
            .filter_map(|it| self.0.get_key_value(it));
        let mut globs: Vec<_> = globs
            .filter(|(_, matches)| {
                matches
                    .iter()
                    .all(|it| wanted.contains(it) || is_harmless(it))
            })
            .collect();
        let mut left = wanted.clone();
        let mut labels = Vec::new();
        loop {
            let gain = |matches: &[&str]| matches.iter().filter(|it| left.contains(*it)).count();
            globs.retain(|(_, matches)| gain(matches) > 1);
            // Of equal globs, the narrowest one is the least likely to match a future directory.
            let best = globs.iter().max_by_key(|(glob, matches)| {
                (
                    gain(matches),
                    Reverse(matches.len()),
                    !glob.ends_with("**"),
                    glob.len(),
                )
            });
            let Some((glob, matches)) = best else {
                break;
            };
            labels.push(((*glob).clone(), gain(matches)));
            matches.iter().for_each(|it| _ = left.remove(it));
        }
        labels.sort();
        labels.extend(list_directories(left, is_taken));
        labels
    }
}

/// Labels that name each directory. Those with one parent share a label such as `live/{api,web}`.
fn list_directories(
    directories: BTreeSet<&str>,
    is_taken: impl Fn(&str) -> bool,
) -> Vec<(String, usize)> {
    let mut by_parent: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for directory in directories {
        let (parent, name) = directory.split_at(directory.rfind('/').map_or(0, |at| at + 1));
        by_parent.entry(parent).or_default().push(name);
    }
    let labels = by_parent.into_iter().flat_map(|(parent, names)| {
        let label = format!("{parent}{{{}}}", names.join(","));
        let is_plain = |text: &&str| globset::escape(text) == *text && !text.contains([',', '\\']);
        if names.len() > 1 && names.iter().chain([&parent]).all(is_plain) && !is_taken(&label) {
            return vec![(label, names.len())];
        }
        names
            .iter()
            .map(|name| (format!("{parent}{name}"), 1))
            .collect()
    });
    labels.collect()
}

/// The globs with `*` for whole steps, or with a final `**`, that match a directory.
fn matching_globs(directory: &str) -> Vec<String> {
    let steps: Vec<_> = directory.split('/').map(globset::escape).collect();
    let with_stars = (1..1_usize << steps.len().min(MAX_WILDCARDS)).map(|stars| {
        let is_star = |at: usize| {
            stars
                .checked_shr((steps.len() - 1 - at) as u32)
                .is_some_and(|it| it & 1 == 1)
        };
        let steps = steps
            .iter()
            .enumerate()
            .map(|(at, step)| if is_star(at) { "*" } else { step });
        steps.into_iter().collect::<Vec<_>>().join("/")
    });
    let below = (1..steps.len()).map(|length| format!("{}/**", steps[..length].join("/")));
    with_stars.chain(below).collect()
}
