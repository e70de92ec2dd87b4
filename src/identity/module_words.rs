//! Estimates from its wording what a call to a module that wasn't read may do. This decides
//! whether deleting the call is a loss, and whether another edit to it is listed or only counted.

use std::sync::LazyLock;

use gantrycd_base::text::split_words;
use serde::Deserialize;

#[derive(Deserialize)]
struct ModuleWords {
    /// Words for objects that hold data or keys.
    stores: Vec<Box<str>>,
    /// Words for objects that are often named after a store, but hold nothing themselves.
    companions: Vec<Box<str>>,
    /// Words for the settings of a store that providers update in place.
    updated_inputs: Vec<Box<str>>,
}

static WORDS: LazyLock<ModuleWords> = LazyLock::new(|| {
    serde_json::from_str(include_str!("module_words.json")).expect("a valid table")
});

/// Whether a module probably creates an object that holds data or keys. The last telling word of
/// its source decides, so `s3-bucket//modules/notification` doesn't. Failing that, the last word of
/// the call's name does, because `s3_copy_lambda` is a function.
pub fn suggests_store(name: &str, source: &str) -> bool {
    let mut words = list_terms(source.split('?').next().unwrap_or(source));
    words.retain(|it| is_among(it, &WORDS.stores) || is_among(it, &WORDS.companions));
    let word = words.pop().or_else(|| list_terms(name).pop());
    word.is_some_and(|it| is_among(&it, &WORDS.stores))
}

/// Splits text into words, but joins two that spell a store together, as in `service-bus`.
fn list_terms(text: &str) -> Vec<String> {
    let mut terms = Vec::<String>::new();
    for word in split_words(text) {
        match terms.last_mut() {
            Some(last) if is_among(&format!("{last}{word}"), &WORDS.stores) => last.push_str(&word),
            _ => terms.push(word.into()),
        }
    }
    terms
}

/// Whether a module's input probably can't force replacement, such as `tags` or `key_policy`.
pub fn suggests_update(input: &str) -> bool {
    (split_words(input).iter()).any(|word| is_among(word, &WORDS.updated_inputs))
}

fn is_among(word: &str, words: &[Box<str>]) -> bool {
    (words.iter()).any(|it| [word, word.trim_suffix('s')].contains(&&**it))
}
