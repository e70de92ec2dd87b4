//! Writes the names of stacks and resources, so that every message quotes them the same way.

use std::fmt::Display;

use super::join_briefly;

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
    describe_root_stack(name).unwrap_or_else(|| format!("stack {}", quote(name)))
}

/// Names up to three stacks in a sentence and counts the rest: ``stacks `a`, `b` and 7 more``.
pub fn describe_stacks(count: usize, names: impl IntoIterator<Item: AsRef<str>>) -> String {
    let mut names = names.into_iter().peekable();
    if let (1, Some(only)) = (count, names.peek()) {
        return describe_stack(only.as_ref());
    }
    let names = names.map(|name| quote(name.as_ref()));
    format!("stacks {}", join_briefly(count, names))
}

/// Names a resource in a sentence: `` `aws_s3_bucket.logs` in stack `live/web` ``.
pub fn describe_resource(address: impl Display, stack: &str) -> String {
    format!("{} in {}", quote(address), describe_stack(stack))
}

/// The unquoted name of a stack, for places where it stands alone, such as a tree or a table.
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
        assert_eq!(describe_stacks(1, names), "stack `a`");
        assert_eq!(describe_stacks(1, ["."]), "the root stack");
        assert_eq!(describe_stacks(2, names), "stacks `a` and `b`");
        assert_eq!(describe_stacks(4, names), "stacks `a`, `b` and 2 more");
    }

    #[test]
    fn a_resource_is_named_with_its_stack() {
        assert_eq!(
            describe_resource("aws_s3_bucket.logs", "b"),
            "`aws_s3_bucket.logs` in stack `b`"
        );
    }
}
