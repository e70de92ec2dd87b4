//! Recognises secrets by their names.

use std::sync::LazyLock;

use regex::Regex;

/// Parts of names whose values are secrets.
pub(crate) const SECRET_WORDS: &str = "secret|token|passw|passphrase|pwd|credential|\
                     (?:api|access|private|account|encryption)[_-]?key|conn_str";

/// Whether the value of a name is a secret.
pub(crate) fn is_secret_name(name: &str) -> bool {
    static NAMES: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(&format!(r"(?i){SECRET_WORDS}|auth$|sas$")).expect("the pattern is valid")
    });
    NAMES.is_match(name)
}

/// Like [`is_secret_name`], but not for a name that only describes a secret, such as `secret_arn`.
pub(crate) fn holds_secret(name: &str) -> bool {
    let last_word = name.rsplit(['_', '-', '.']).next().unwrap_or(name);
    let descriptions = [
        "arn",
        "name",
        "path",
        "prefix",
        "description",
        "type",
        "policy",
        "ttl",
        "length",
    ];
    last_word == "pass"
        || is_secret_name(name) && !descriptions.contains(&last_word.trim_end_matches('s'))
}
