//! Mends JSON with half of a surrogate pair, such as `\ud800`. Terraform reads such an escape as U+FFFD,
//! but `serde_json` refuses it.

use std::sync::LazyLock;

use regex::bytes::{Captures, Regex};

/// Matches an escaped backslash, a whole pair, or a lone half, which is the only group.
static ESCAPES: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?-u)\\\\|\\u(?i:d[89ab]\w\w)\\u(?i:d[c-f]\w\w)|(\\u(?i:d[89a-f]\w\w))";
    Regex::new(pattern).expect("the pattern is valid")
});

/// Replaces each lone half of a surrogate pair by `\ufffd`. Returns `None` if the text has no lone
/// half. All positions in it stay the same.
pub(super) fn replace_lone_ones(json: &[u8]) -> Option<Vec<u8>> {
    let mended = ESCAPES.replace_all(json, |escape: &Captures| match escape.get(1) {
        Some(_) => br"\ufffd".to_vec(),
        None => escape[0].to_vec(),
    });
    (*mended != *json).then(|| mended.into_owned())
}
