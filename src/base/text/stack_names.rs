//! The names of stacks within sentences.

/// The words for a stack at the root of a repository, whose name `.` would read as a full stop.
/// `None` for any other stack.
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

/// The name of a stack within a sentence. Commands, settings and JSON need the name itself.
pub fn describe_stack(name: &str) -> String {
    describe_root_stack(name).unwrap_or_else(|| name.to_owned())
}

/// The name of a repository's stack in a workspace that has this repository in the directory `base`.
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
    use super::describe_stack;

    #[test]
    fn only_the_root_gets_other_words() {
        for (name, words) in [
            (".", "the root stack"),
            (".@prod", "the root stack @prod"),
            ("b:.", "the root stack of b"),
            ("b.c:.@prod", "the root stack @prod of b.c"),
            (". in git.example/b", "the root stack in git.example/b"),
        ] {
            assert_eq!(describe_stack(name), words);
        }
        for name in ["a", ".infra", "../a", "a.", "a.@prod", "b:.infra", "b:a"] {
            assert_eq!(describe_stack(name), name);
        }
    }
}
