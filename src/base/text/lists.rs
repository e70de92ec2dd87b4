//! Formats lists, plurals and articles for user-facing messages. Long lists are abbreviated, as in
//! `a, b and 7 more`, so that a finding stays readable even if it involves hundreds of stacks.

use std::fmt::Display;

/// The maximum number of names to show in a list. The rest are summarized as a count.
pub const MAX_NAMES: usize = 10;

/// Formats a count with its noun, pluralized as needed: `1 stack`, `2 stacks`, `2 directories`.
pub fn count_noun(count: usize, noun: &str) -> String {
    match noun.strip_suffix('y') {
        _ if count == 1 => format!("1 {noun}"),
        Some(stem) if !stem.ends_with(['a', 'e', 'o', 'u']) => format!("{count} {stem}ies"),
        _ if noun.ends_with(['s', 'x']) || noun.ends_with("ch") => format!("{count} {noun}es"),
        _ => format!("{count} {noun}s"),
    }
}

/// Prefixes a noun with its indefinite article: `a bucket`, `an alias`, `a user`.
pub fn with_article(noun: &str) -> String {
    let article = if noun.starts_with(['a', 'e', 'i', 'o', 'A', 'E', 'I', 'O']) {
        "an"
    } else {
        "a"
    };
    format!("{article} {noun}")
}

/// Formats a standalone list: the first [`MAX_NAMES`] names, followed by something like
/// `and 7 more` if there are others.
pub fn join_names(names: impl ExactSizeIterator<Item: Display>, separator: &str) -> String {
    let omitted = names.len().saturating_sub(MAX_NAMES);
    let mut listed: Vec<_> = names.take(MAX_NAMES).map(|it| it.to_string()).collect();
    listed.extend((omitted > 0).then(|| format!("and {omitted} more")));
    listed.join(separator)
}

/// Joins names for use in a sentence, as in `a, b and c` or `a, b or c`.
pub fn join_with(conjunction: &str, names: impl IntoIterator<Item: Display>) -> String {
    match &names
        .into_iter()
        .map(|it| it.to_string())
        .collect::<Vec<_>>()[..]
    {
        [first @ .., last] if !first.is_empty() => {
            format!("{} {conjunction} {last}", first.join(", "))
        }
        names => names.concat(),
    }
}

/// Joins the first `shown` of `count` names for use in a sentence, as in `a, b and 7 more`. Only
/// the names that are shown are taken from the iterator.
pub fn join_first(shown: usize, count: usize, names: impl IntoIterator<Item: Display>) -> String {
    let names = names.into_iter().take(shown.min(count));
    let omitted = (count > shown).then(|| format!("{} more", count - shown));
    join_with("and", names.map(|it| it.to_string()).chain(omitted))
}

/// Joins names into at most three parts, short enough for a finding's title: `a, b and c`, or
/// `a, b and 7 more`.
pub fn join_briefly(count: usize, names: impl IntoIterator<Item: Display>) -> String {
    join_first(brief_length(count), count, names)
}

/// Returns the maximum number of names to show in a brief list of `count`, chosen so that the list
/// never ends in "and 1 more".
pub(super) fn brief_length(count: usize) -> usize {
    if count > 3 { 2 } else { 3 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_noun_follows_its_number() {
        let counted = [(0, "stack"), (1, "directory"), (2, "directory"), (2, "day")];
        assert_eq!(
            counted.map(|(count, noun)| count_noun(count, noun)),
            ["0 stacks", "1 directory", "2 directories", "2 days"]
        );
    }

    #[test]
    fn a_long_list_counts_its_other_names() {
        assert_eq!(join_names(0..10, ","), "0,1,2,3,4,5,6,7,8,9");
        assert_eq!(join_names(0..12, ","), "0,1,2,3,4,5,6,7,8,9,and 2 more");
        assert_eq!(join_with("or", 1..5), "1, 2, 3 or 4");
        assert_eq!(join_first(1, 2, 1..), "1 and 1 more");
        assert_eq!(
            [0, 1, 2, 3, 4].map(|count| join_briefly(count, 1..)),
            ["", "1", "1 and 2", "1, 2 and 3", "1, 2 and 2 more"]
        );
    }
}
