//! Splits identifiers into words, so that heuristics can treat names such as `db_password`,
//! `db-password` and `dbPassword` alike.

use compact_str::CompactString;

/// Splits a `snake_case`, `kebab-case` or `CamelCase` name into lowercase words.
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
