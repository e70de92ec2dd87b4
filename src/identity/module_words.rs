//! Estimates from its wording what a call to a module that wasn't read may do. This only decides
//! whether an unchecked edit is listed or counted, and never causes or clears a finding.

use std::sync::LazyLock;

use gantrycd_base::text::split_words;
use serde::Deserialize;

#[derive(Deserialize)]
struct ModuleWords {
    /// Words for objects that hold data or keys.
    stores: Vec<Box<str>>,
    /// Words for the settings of a store that providers update in place.
    updated_inputs: Vec<Box<str>>,
}

static WORDS: LazyLock<ModuleWords> = LazyLock::new(|| {
    serde_json::from_str(include_str!("module_words.json")).expect("a valid table")
});

/// Whether a module probably creates an object that holds data or keys. Only the last word of the
/// call's name counts, because `s3_copy_lambda` is a function.
pub fn suggests_store(name: &str, source: &str) -> bool {
    let mut words = split_words(source);
    words.extend(split_words(name).pop());
    words.iter().any(|word| is_among(word, &WORDS.stores))
}

/// Whether a module's input probably can't force replacement, such as `tags` or `key_policy`.
pub fn suggests_update(input: &str) -> bool {
    (split_words(input).iter()).any(|word| is_among(word, &WORDS.updated_inputs))
}

fn is_among(word: &str, words: &[Box<str>]) -> bool {
    (words.iter()).any(|it| [word, word.trim_suffix('s')].contains(&&**it))
}
