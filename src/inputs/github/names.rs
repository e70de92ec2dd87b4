//! Normalizes the names of Actions variables and deployment environments the way GitHub does, so
//! that the settings file, workflows and GitHub's API can be matched up even if they spell a name
//! differently. For example, `Production` and `production` are the same environment.

use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// Returns a variable's name as GitHub stores it, in uppercase. Two names refer to the same
/// variable if their stored names are equal.
pub fn stored_variable_name(name: &str) -> String {
    name.to_ascii_uppercase()
}

/// Whether two names refer to the same environment. Case, accents and trailing spaces are ignored.
pub fn is_same_environment(a: &str, b: &str) -> bool {
    environment_key(a) == environment_key(b)
}

/// Normalizes an environment name, so that all spellings of the same environment compare equal.
pub fn environment_key(name: &str) -> String {
    let letters = name
        .nfd()
        .filter(|character| !is_combining_mark(*character));
    let folded: String = letters.flat_map(char::to_lowercase).collect();
    folded.trim_end_matches(' ').to_owned()
}
