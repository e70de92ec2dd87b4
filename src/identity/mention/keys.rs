//! Reads what a key says about the texts below it. `keys.json` has the words.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::LazyLock;

use compact_str::CompactString;
use gantrycd_base::text::secrets::{has_secret_word, holds_secret};
use gantrycd_base::text::split_words;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::Deserialize;

use crate::search::TextHash;

/// A key that ends with one of these words only describes its resource.
const DESCRIBING_WORDS: [&str; 8] = [
    "comment",
    "creator",
    "description",
    "labels",
    "modifier",
    "tag",
    "tags",
    "triggers",
];

/// The keys of policies and event patterns with one of these parts exclude their objects.
const EXCLUDING_OPERATORS: [&str; 7] = [
    "NotAction",
    "NotEquals",
    "NotIpAddress",
    "NotLike",
    "NotPrincipal",
    "NotResource",
    "anything-but",
];
/// So does an argument of a provider with one of these words, such as `excluded_accounts`.
const EXCLUDING_WORDS: [&str; 9] = [
    "denied",
    "deny",
    "exception",
    "exclude",
    "excluded",
    "excludes",
    "exclusion",
    "exclusions",
    "not",
];

/// Users choose the keys of maps, so a long-running server must forget some.
const MAX_REMEMBERED_KEYS: usize = 8192;

pub(super) static WORDS: LazyLock<WordLists> = LazyLock::new(|| {
    serde_json::from_str(include_str!("keys.json")).expect("the table ships with the build")
});

#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub(super) struct WordLists {
    /// These only say that the value is a name, as in `role_name`.
    fillers: FxHashSet<&'static str>,
    /// A key that ends with one of these selects a setting, as in `instance_type`.
    setting_words: FxHashSet<&'static str>,
    /// Settings whose value is free text, such as a document with ids.
    open_setting_words: FxHashSet<&'static str>,
    /// A key that ends with one of these takes the name of an object, even if the user has chosen it.
    pub object_nouns: FxHashSet<&'static str>,
    /// The user chooses the keys of the maps with these names.
    user_maps: Vec<&'static str>,
    /// The last parts of host names.
    pub top_level_domains: FxHashSet<&'static str>,
    /// Alone, these fit too many types: a `user` is mostly no user of the cloud.
    pub vague_nouns: FxHashSet<&'static str>,
    /// A key that ends with one of these has an address in a network.
    pub address_words: FxHashSet<&'static str>,
    /// A type with one of these only joins other objects, so its arguments name those.
    pub linking_words: FxHashSet<&'static str>,
    /// Unrelated objects often have these names.
    pub common_names: FxHashSet<&'static str>,
}

/// The meaning of a key, an argument or a type.
pub struct KeyMeaning {
    /// In lower case and in the singular, without fillers: `security_group` for `SecurityGroupIds`.
    pub(super) words: CompactString,
    /// The positions of its [nouns](Self::nouns) in `words`.
    noun_starts: [usize; 2],
    /// Whether the ids and names at any depth below it are no mentions.
    pub is_ignored: bool,
    /// The same, but only if it is an argument of a provider. A variable `NOT_FOUND_TOPIC` excludes nothing.
    pub(super) may_exclude: bool,
    /// Whether the user chooses the keys below it.
    pub(super) is_user_map: bool,
    /// Whether the texts at any depth below it are secrets.
    pub is_secret: bool,
    /// Whether its own text can be a secret. As a type or a block, `signing_key` has ordinary names.
    pub may_be_secret: bool,
    pub(super) hash: TextHash,
    pub(crate) is_setting: bool,
    /// False for a setting with a fixed set of values.
    pub may_hold_id: bool,
    /// Whether it says that its value is a name or an id.
    pub(crate) takes_name: bool,
    /// Whether it takes a value or a URL, which can have a token.
    pub(super) takes_any_text: bool,
    /// Whether it has a capital letter. No provider spells its arguments so, but users spell variables so.
    pub(super) is_free: bool,
    /// Whether it has only capital letters, like a variable of the environment.
    pub(super) is_variable: bool,
}

impl KeyMeaning {
    /// Finds the meaning of a key. States repeat few keys very often, so each thread remembers
    /// them.
    pub fn find(key: &str) -> Rc<Self> {
        thread_local! {
            static KNOWN: RefCell<FxHashMap<CompactString, Rc<KeyMeaning>>> = RefCell::default();
        }
        KNOWN.with_borrow_mut(|known| {
            if let Some(meaning) = known.get(key) {
                return meaning.clone();
            }
            if known.len() >= MAX_REMEMBERED_KEYS {
                known.clear();
            }
            let meaning = Rc::new(Self::new(key));
            known.insert(key.into(), meaning.clone());
            meaning
        })
    }

    fn new(key: &str) -> Self {
        let all = split_words(key.strip_suffix("_all").unwrap_or(key));
        let last = all.last().map_or("", CompactString::as_str);
        let mut words: Vec<_> = all.iter().map(|word| to_singular(word)).collect();
        let is_filler = |word: &CompactString| WORDS.fillers.contains(word.as_str());
        let takes_name = words.last().is_some_and(is_filler);
        words.retain(|word| !is_filler(word));
        let ends_in =
            |list: &FxHashSet<&'static str>| words.last().is_some_and(|it| list.contains(&**it));
        let joined = CompactString::from(words.join("_"));
        let is_free = key.bytes().any(|byte| byte.is_ascii_uppercase());
        Self {
            is_ignored: DESCRIBING_WORDS.contains(&last)
                || EXCLUDING_OPERATORS
                    .iter()
                    .any(|operator| key.contains(operator)),
            may_exclude: !is_free && all.iter().any(|word| EXCLUDING_WORDS.contains(&&**word)),
            is_user_map: WORDS.user_maps.contains(&key),
            is_secret: has_secret_word(key),
            may_be_secret: holds_secret(key),
            hash: TextHash::new(key),
            takes_any_text: matches!(&*to_singular(last), "url" | "value"),
            is_setting: ends_in(&WORDS.setting_words) || ends_in(&WORDS.open_setting_words),
            may_hold_id: takes_name || !ends_in(&WORDS.setting_words),
            takes_name,
            is_free,
            is_variable: is_free && !key.bytes().any(|byte| byte.is_ascii_lowercase()),
            noun_starts: find_noun_starts(&joined),
            words: joined,
        }
    }

    /// Whether it takes an account, as `catalog_id` does.
    pub(super) fn is_scope(&self) -> bool {
        matches!(&*self.words, "account" | "aws_account" | "catalog")
    }

    /// Its last word, and its last two words. The second is empty if it has only one.
    pub fn nouns(&self) -> [&str; 2] {
        self.noun_starts.map(|start| &self.words[start..])
    }
}

fn find_noun_starts(words: &str) -> [usize; 2] {
    let mut separators = words.rmatch_indices('_').map(|(at, _)| at + 1);
    match separators.next() {
        Some(last) => [last, separators.next().unwrap_or(0)],
        None => [0, words.len()],
    }
}

/// Turns a plural such as `policies` into its singular. The generator of `references.json` has the
/// same rule.
fn to_singular(word: &str) -> CompactString {
    match (word.strip_suffix("ies"), word.strip_suffix('s')) {
        (Some(stem), _) => [stem, "y"].concat().into(),
        (None, Some(stem)) if !stem.is_empty() && !stem.ends_with(['s', 'u', 'a']) => stem.into(),
        _ => word.into(),
    }
}

/// Whether the value of an argument or a key is a policy, and not the id of one.
pub fn is_policy_key(key: &str) -> bool {
    key == "Statement" || key.contains("polic") && !key.contains("arn")
}
