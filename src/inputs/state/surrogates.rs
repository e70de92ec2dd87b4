//! Repairs JSON that contains half of a UTF-16 surrogate pair, such as `\ud800`.
//!
//! Terraform reads such an escape as U+FFFD, but `serde_json` rejects it, which could make a
//! working state file unreadable to us. When parsing fails, the state reader therefore retries with
//! these escapes replaced.

use std::sync::LazyLock;

use regex::bytes::{Captures, Regex};

/// Matches an escaped backslash, a complete surrogate pair or a lone surrogate. The first two are
/// matched just to skip over them, so only the lone surrogate is captured.
static ESCAPES: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?-u)\\\\|\\u(?i:d[89ab]\w\w)\\u(?i:d[c-f]\w\w)|(\\u(?i:d[89a-f]\w\w))";
    Regex::new(pattern).expect("the pattern is valid")
});

/// Replaces each lone surrogate escape with `\ufffd`, preserving all byte offsets. Returns `None`
/// if there is nothing to replace.
pub(super) fn replace_unpaired_surrogates(json: &[u8]) -> Option<Vec<u8>> {
    let mended = ESCAPES.replace_all(json, |escape: &Captures| match escape.get(1) {
        Some(_) => br"\ufffd".to_vec(),
        None => escape[0].to_vec(),
    });
    (*mended != *json).then(|| mended.into_owned())
}
