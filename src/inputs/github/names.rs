//! How GitHub compares names.

use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// The name of a variable as GitHub stores it. Variables with the same stored name are the same.
pub fn stored_variable_name(name: &str) -> String {
    name.to_ascii_uppercase()
}

/// Whether two names are the same environment: they may differ in case, accents and trailing
/// spaces.
pub fn is_same_environment(a: &str, b: &str) -> bool {
    environment_key(a) == environment_key(b)
}

/// A text that is equal for all names of one environment.
pub fn environment_key(name: &str) -> String {
    let letters = name
        .nfd()
        .filter(|character| !is_combining_mark(*character));
    let folded: String = letters.flat_map(char::to_lowercase).collect();
    folded.trim_end_matches(' ').to_owned()
}
