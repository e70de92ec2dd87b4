//! Matches the `STACK/ADDRESS` names in an `allow` comment.
//!
//! | Name | Matches |
//! |---|---|
//! | `shop/aws_s3_bucket.site["eu"]` | that instance |
//! | `shop/aws_s3_bucket.site` | each instance of the block, as with Terraform's `-target` |
//! | `shop/module.db` | everything in the module |
//! | `dev/*/aws_s3_bucket.*` | each bucket in the root modules of the stacks under `dev` |

use std::iter::zip;
use std::sync::LazyLock;

use gantrycd_language::eval::may_match_glob;
use regex::Regex;

/// Splits a name at its last slash that isn't inside an instance key.
static NAME: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"^("(?:[^"\\]|\\.)*"|[^\[]*)/(.*)$"#).expect("the pattern is valid")
});

/// Matches one of the dot-separated steps in an address, and captures its name and instance key.
static STEP: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"([^.\[]+)(?:\[("(?:[^"\\]|\\.)*"|[^\]]*)\])?"#).expect("the pattern is valid")
});

pub(crate) struct NamePattern {
    pub(crate) stack: Box<str>,
    pub(crate) address: Box<str>,
}

impl NamePattern {
    pub(super) fn new(name: &str) -> Self {
        let [stack, address] = NAME.captures(name).map_or(["", name], |it| it.extract().1);
        Self {
            stack: stack.into(),
            address: address.into(),
        }
    }

    pub(crate) fn matches_stack(&self, name: &str) -> bool {
        matches_word(&self.stack, name)
    }

    /// Whether the two addresses agree as far as both go. Without state, a loss may lack the
    /// instance key or the module contents that the comment's author could see, and vice versa.
    pub(crate) fn matches_address(&self, address: &str) -> bool {
        if *self.address == *address {
            return true;
        }
        let is_same = |((own, own_key), (name, key)): (Step, Step)| {
            matches_word(own, name) && own_key.zip(key).is_none_or(|(a, b)| matches_word(a, b))
        };
        // Most names already differ in their first letters, which saves splitting them.
        let start = self.address.split(['*', '[']).next().unwrap_or_default();
        let shared = address.split('[').next().unwrap_or_default();
        (start.starts_with(shared) || shared.starts_with(start))
            && zip(list_steps(&self.address), list_steps(address)).all(is_same)
            && (list_steps(&self.address).count().is_multiple_of(2) || self.address.ends_with('*'))
            && !self.address.is_empty()
    }
}

type Step<'a> = (&'a str, Option<&'a str>);

fn list_steps(address: &str) -> impl Iterator<Item = Step<'_>> {
    let steps = STEP.captures_iter(address);
    steps.filter_map(|it| Some((it.get(1)?.as_str(), it.get(2).map(|key| key.as_str()))))
}

/// Whether `text` matches `pattern`, in which `*` stands for any text unless it is in quotes.
pub(crate) fn matches_word(pattern: &str, text: &str) -> bool {
    pattern == text
        || pattern.contains('*') && !pattern.starts_with('"') && may_match_glob(pattern, text)
}
