//! Generalizes the `backend_config` values that `init` proposes by replacing parts of the
//! directory's path with placeholders.
//!
//! If `live/web` uses `key = "web.tfstate"` and `live/db` uses `key = "db.tfstate"`, both can be
//! written as `key = "{directory:-1}.tfstate"`. The directories can then share one `stack` block in
//! `gantrycd.hcl`.

use std::collections::{BTreeMap, HashMap};

use gantrycd_inputs::settings::fill_placeholders;

use super::file_pattern::with_wildcard;
use super::{NewSettings, StackSelector};

/// Rewrites each backend argument into the equivalent form that the most directories can share.
pub(super) fn add_directory_placeholders(settings: &mut BTreeMap<StackSelector, NewSettings>) {
    let mut popularity: HashMap<(String, String), usize> = HashMap::new();
    let key = |selector: &StackSelector, name: &str, text: &str| {
        (format!("{name}{}", selector.suffix), text.to_owned())
    };
    for (selector, new) in &*settings {
        for (name, value) in &new.backend_config {
            for text in list_equivalent_templates(value, &selector.directory) {
                *popularity.entry(key(selector, name, &text)).or_default() += 1;
            }
        }
    }
    for (selector, new) in settings {
        for (name, value) in &mut new.backend_config {
            // `max_by_key` returns the last of equal elements, so reverse the list to prefer the
            // simplest form.
            let texts = list_equivalent_templates(value, &selector.directory)
                .into_iter()
                .rev();
            if let Some(text) = texts.max_by_key(|text| popularity[&key(selector, name, text)]) {
                *value = text;
            }
        }
    }
}

/// Lists ways to write `value`, with or without placeholders, that expand to the same string for
/// `directory`. The simplest comes first.
fn list_equivalent_templates(value: &str, directory: &str) -> Vec<String> {
    let steps: Vec<_> = directory.split('/').collect();
    let count = steps.len();
    let replace = |text: &str, part: &str, placeholder: &str| {
        with_wildcard(text, part).map(|pattern| pattern.replace('*', placeholder))
    };
    let mut texts = vec![value.to_owned()];
    texts.extend(replace(value, directory, "{directory}"));
    texts.extend(replace(value, steps[count - 1], "{directory:-1}"));
    for first in 1..=count {
        for last in (first..=count).rev() {
            let range = match count - last {
                0 => format!("{first}.."),
                _ if first == last => first.to_string(),
                after => format!("{first}..-{}", after + 1),
            };
            let part = steps[first - 1..last].join("/");
            texts.extend(replace(value, &part, &format!("{{directory:{range}}}")));
        }
    }
    let each_step = (1..)
        .zip(&steps)
        .fold(value.to_owned(), |text, (position, step)| {
            replace(&text, step, &format!("{{directory:{position}}}")).unwrap_or(text)
        });
    if !texts.contains(&each_step) {
        texts.push(each_step);
    }
    let fill = |text: &str| fill_placeholders(text, directory, Some(""));
    texts.retain(|text| fill(text) == fill(value));
    texts
}
