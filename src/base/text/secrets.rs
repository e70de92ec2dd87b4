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
