//! Formats the names of stacks and resources, so that every message refers to them in the same way.
//!
//! Most stacks are named after their directory and appear as ``stack `live/web` ``. The exceptions
//! are described in words: the root stack, whose name is just `.`, and stacks in other repositories
//! that the user isn't allowed to see.

use std::fmt::Display;

use super::lists::{brief_length, join_briefly, join_first};

/// The placeholder name for a stack that the organization index hides from the current user.
pub const HIDDEN_STACK: &str = "a stack that you may not see";

/// Puts a name in backticks, which keeps a stack called `account` from reading as an ordinary word.
pub fn quote(name: impl Display) -> String {
    format!("`{name}`")
}

/// Quotes up to three names and counts the rest: `` `a`, `b` and 7 more ``.
pub fn quote_briefly(count: usize, names: impl IntoIterator<Item: Display>) -> String {
    join_briefly(count, names.into_iter().map(quote))
}

/// Names a stack in a sentence: ``stack `live/web` ``, or `the root stack`.
pub fn describe_stack(name: &str) -> String {
    if name == HIDDEN_STACK {
        return name.to_owned();
    }
    describe_root_stack(name).unwrap_or_else(|| format!("stack {}", quote(name)))
}

/// Names up to three stacks in a sentence and counts the rest: ``stacks `a`, `b` and 7 more``.
pub fn describe_stacks(
    names: impl IntoIterator<Item: AsRef<str>, IntoIter: ExactSizeIterator>,
) -> String {
    let names = names.into_iter();
    describe_counted_stacks(names.len(), names)
}

/// Like [`describe_stacks`], but takes only as many of the `count` names as it shows.
pub fn describe_counted_stacks(count: usize, names: impl IntoIterator<Item: AsRef<str>>) -> String {
    describe_first_stacks(brief_length(count), count, names)
}

/// Like [`describe_stacks`], for lists that have room for `limit` names.
pub fn describe_stacks_up_to(limit: usize, names: impl IntoIterator<Item: AsRef<str>>) -> String {
    let names: Vec<_> = names.into_iter().collect();
    describe_first_stacks(limit, names.len(), names)
}

fn describe_first_stacks(
    shown: usize,
    count: usize,
    names: impl IntoIterator<Item: AsRef<str>>,
) -> String {
    let names: Vec<_> = names.into_iter().take(shown.min(count)).collect();
    let names = || names.iter().map(|name| name.as_ref());
    // A description such as "the root stack" already includes the noun, so it can't follow
    // "stacks".
    let is_in_words = |name| name == HIDDEN_STACK || describe_root_stack(name).is_some();
    if count == 1 || names().any(is_in_words) {
        return join_first(shown, count, names().map(describe_stack));
    }
    format!("stacks {}", join_first(shown, count, names().map(quote)))
}

/// Names a resource in a sentence: `` `aws_s3_bucket.logs` in stack `live/web` ``.
pub fn describe_resource(address: impl Display, stack: &str) -> String {
    format!("{} in {}", quote(address), describe_stack(stack))
}

/// Formats a stack's name without quotes, for places where it stands alone, such as a tree or a
/// table.
pub fn stack_label(name: &str) -> String {
    describe_root_stack(name).unwrap_or_else(|| name.to_owned())
}

/// Describes a stack at the root of a repository, whose name `.` would look like punctuation.
/// Returns `None` for any other stack.
pub fn describe_root_stack(name: &str) -> Option<String> {
    let (origin, rest) = match name.split_once(":.") {
        Some((block, rest)) => (format!(" of {block}"), rest),
        None => (String::new(), name.strip_prefix('.')?),
    };
    match rest.chars().next() {
        None | Some(' ') => Some(format!("the root stack{rest}{origin}")),
        Some('@') => Some(format!("the root stack {rest}{origin}")),
        Some(_) => None,
    }
}

/// Prefixes a stack's name with `base`, the directory of its repository within the workspace.
pub fn qualify_stack(base: &str, name: &str) -> String {
    match (base, name.strip_prefix('.')) {
        (".", _) => name.to_owned(),
        (_, Some(rest)) if rest.is_empty() || rest.starts_with(['@', ':']) => {
            format!("{base}{rest}")
        }
        _ => format!("{base}/{name}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_root_stack_is_described_in_words() {
        for (name, words) in [
            (".", "the root stack"),
            (".@prod", "the root stack @prod"),
            ("b:.", "the root stack of b"),
            ("b.c:.@prod", "the root stack @prod of b.c"),
            (". in git.example/b", "the root stack in git.example/b"),
        ] {
            assert_eq!(describe_stack(name), words);
            assert_eq!(stack_label(name), words);
        }
        for name in ["a", ".infra", "../a", "a.", "a.@prod", "b:.infra", "b:a"] {
            assert_eq!(describe_stack(name), format!("stack `{name}`"));
            assert_eq!(stack_label(name), name);
        }
    }

    #[test]
    fn a_list_of_stacks_has_one_noun() {
        let names = ["a", "b", "c", "d"];
        assert_eq!(describe_stacks(["a"]), "stack `a`");
        assert_eq!(describe_stacks(["."]), "the root stack");
        assert_eq!(describe_stacks([".", "b"]), "the root stack and stack `b`");
        assert_eq!(describe_stacks([HIDDEN_STACK]), HIDDEN_STACK);
        assert_eq!(describe_stacks(&names[..2]), "stacks `a` and `b`");
        assert_eq!(describe_stacks(names), "stacks `a`, `b` and 2 more");
        assert_eq!(describe_stacks_up_to(1, names), "stacks `a` and 3 more");
    }

    #[test]
    fn a_resource_is_named_with_its_stack() {
        assert_eq!(
            describe_resource("aws_s3_bucket.logs", "b"),
            "`aws_s3_bucket.logs` in stack `b`"
        );
    }
}
