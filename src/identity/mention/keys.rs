//! Infers from an attribute name or map key what kind of values it holds.
//!
//! A string that equals the name of another stack's object may be a dependency or a coincidence,
//! and its key is the main clue: `role_name` refers to an object, `instance_type` selects a
//! setting, and `description` is just prose. [`KeyMeaning`] splits a key into words and classifies
//! them using the lists in `keys.json`.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::LazyLock;

use compact_str::CompactString;
use gantrycd_base::text::secrets::{has_secret_word, holds_secret};
use gantrycd_base::text::split_words;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::Deserialize;

use crate::search::TextHash;

/// A key that ends with one of these words merely describes its resource, so its value isn't a
/// dependency.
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

/// In a policy or event pattern, a key that contains one of these operators lists objects to
/// exclude.
const EXCLUDING_OPERATORS: [&str; 7] = [
    "NotAction",
    "NotEquals",
    "NotIpAddress",
    "NotLike",
    "NotPrincipal",
    "NotResource",
    "anything-but",
];
/// A provider argument that contains one of these words lists objects to exclude, as in
/// `excluded_accounts`.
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

/// The size limit of each thread's cache of key meanings. Users can choose arbitrary map keys, so
/// the cache would otherwise keep growing in a long-running server.
const MAX_REMEMBERED_KEYS: usize = 8192;

pub(super) static WORDS: LazyLock<WordLists> = LazyLock::new(|| {
    serde_json::from_str(include_str!("keys.json")).expect("the table ships with the build")
});

/// The word lists in `keys.json`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub(super) struct WordLists {
    /// Words that only say that the value is a name or ID, like `name` in `role_name`.
    fillers: FxHashSet<&'static str>,
    /// Final words of keys that select a setting, as in `instance_type`.
    setting_words: FxHashSet<&'static str>,
    /// Final words of keys for free-form settings, such as a pattern, which may contain IDs.
    open_setting_words: FxHashSet<&'static str>,
    /// Final words of keys that hold an object's name, even if the user chose the key.
    pub object_nouns: FxHashSet<&'static str>,
    /// The names of maps whose keys are chosen by the user, such as `environment_variables`.
    user_maps: Vec<&'static str>,
    /// The top-level domains by which hostnames are recognized.
    pub top_level_domains: FxHashSet<&'static str>,
    /// Nouns that match too many resource types on their own. A `user`, for example, usually isn't
    /// a cloud user.
    pub vague_nouns: FxHashSet<&'static str>,
    /// Final words of keys that hold a network address.
    pub address_words: FxHashSet<&'static str>,
    /// Words in the names of types that only connect other objects, such as `attachment`. The
    /// arguments of those types name the connected objects.
    pub linking_words: FxHashSet<&'static str>,
    /// Names that unrelated objects often share.
    pub common_names: FxHashSet<&'static str>,
}

/// What the words in a map key, argument name or resource type say about its values.
pub struct KeyMeaning {
    /// The key's words, lowercased and singular, without filler words: `security_group` for
    /// `SecurityGroupIds`.
    pub(super) words: CompactString,
    /// The offsets of the [nouns](Self::nouns) in `words`.
    noun_starts: [usize; 2],
    /// Whether to ignore all IDs and names under this key, at any depth.
    pub is_ignored: bool,
    /// Whether the key lists exclusions. Its values are only ignored if the key is a provider
    /// argument, since a variable named `NOT_FOUND_TOPIC` excludes nothing.
    pub(super) may_exclude: bool,
    /// Whether the key holds a map with user-chosen keys.
    pub(super) is_user_map: bool,
    /// Whether all strings under this key, at any depth, are treated as secrets.
    pub is_secret: bool,
    /// Whether a string directly under this key may be a secret. This is weaker than `is_secret`,
    /// because a type or block called `signing_key` still contains ordinary names.
    pub may_be_secret: bool,
    pub(super) hash: TextHash,
    pub(crate) is_setting: bool,
    /// False for a setting with a fixed set of values, such as `instance_type`.
    pub may_hold_id: bool,
    /// Whether the key's last word says that the value is a name or ID.
    pub(crate) takes_name: bool,
    /// Whether the key ends in `value` or `url`, in which case the string may contain a token.
    pub(super) takes_any_text: bool,
    /// Whether the key contains an uppercase letter. Provider arguments never do, so the user
    /// probably chose the key.
    pub(super) is_free: bool,
    /// Whether all of the key's letters are uppercase, as in an environment variable.
    pub(super) is_variable: bool,
}

impl KeyMeaning {
    /// Returns the meaning of a key. Results are cached per thread, because state files repeat the
    /// same few keys many times.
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
        let all = split_words(key.trim_suffix("_all"));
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

    /// Whether the key holds an account ID, as `catalog_id` does.
    pub(super) fn is_scope(&self) -> bool {
        matches!(&*self.words, "account" | "aws_account" | "catalog")
    }

    /// Returns the key's last word and its last two words. The second string is empty for a
    /// one-word key.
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

/// Turns a plural such as `policies` into its singular. The generator of `references.json` uses the
/// same rule.
fn to_singular(word: &str) -> CompactString {
    match (word.strip_suffix("ies"), word.strip_suffix('s')) {
        (Some(stem), _) => [stem, "y"].concat().into(),
        (None, Some(stem)) if !stem.is_empty() && !stem.ends_with(['s', 'u', 'a']) => stem.into(),
        _ => word.into(),
    }
}

/// Guesses from its name whether an argument or key holds a policy document. Names that contain
/// `arn` are ruled out.
pub fn is_policy_key(key: &str) -> bool {
    key == "Statement" || key.contains("polic") && !key.contains("arn")
}
