//! Splits names into words.

use compact_str::CompactString;

/// Splits `snake_case`, `kebab-case` and `CamelCase` into words in lower case.
pub fn split_words(key: &str) -> Vec<CompactString> {
    let mut words = Vec::<CompactString>::new();
    let mut previous = '_';
    for letter in key.chars() {
        let starts_word = !previous.is_ascii_alphanumeric()
            || previous.is_ascii_lowercase() && letter.is_ascii_uppercase();
        previous = letter;
        if !letter.is_ascii_alphanumeric() {
            continue;
        }
        if starts_word {
            words.push(CompactString::default());
        }
        if let Some(word) = words.last_mut() {
            word.push(letter.to_ascii_lowercase());
        }
    }
    words
}
