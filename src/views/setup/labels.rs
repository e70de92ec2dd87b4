//! Finds a small set of `stack` block labels that select the wanted directories and no others.
//!
//! A label in `gantrycd.hcl` can be a glob, so directories with the same settings can share a block
//! such as `stack "live/*"`. Globs are chosen greedily by how many directories they add, and any
//! remaining directories are listed by name.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// How many trailing segments of a path may be replaced with `*`. The number of candidate globs is
/// exponential in this.
const MAX_WILDCARDS: usize = 6;

/// Maps each candidate glob to the directories that it matches.
pub(super) struct LabelIndex<'a>(HashMap<String, Vec<&'a str>>);

impl<'a> LabelIndex<'a> {
    /// Indexes directories by the globs that match them. `directories` must include every directory
    /// that a block could affect, so that unwanted matches are detected.
    pub(super) fn new(directories: impl IntoIterator<Item = &'a str>) -> Self {
        let mut index: HashMap<_, Vec<_>> = HashMap::new();
        for directory in directories {
            for glob in matching_globs(directory) {
                index.entry(glob).or_default().push(directory);
            }
        }
        Self(index)
    }

    /// Returns labels that together select all `wanted` directories, each with the number of
    /// directories it adds.
    ///
    /// A glob may also match other directories if they satisfy `is_harmless`. Globs that satisfy
    /// `is_taken` are avoided.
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
            // Break ties in favor of the narrowest glob, which is the least likely to match a
            // future directory.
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

/// Returns labels that list the directories by name. Where possible, siblings share a label such as
/// `live/{api,web}`.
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

/// Lists the candidate globs that match `directory`, made by replacing whole path segments with `*`
/// or the end of the path with `**`.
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
