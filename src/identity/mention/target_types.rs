//! Represents the resource types that a name in an attribute may refer to.
//!
//! A name alone doesn't identify an object, because a role and a bucket can both be called
//! `deploy`. The attribute narrows it down: `role` refers to a role, and `TABLE_NAME` to any type
//! that ends in `table`. [`TargetTypes`] stores this as a few short hashes, and [`Fit`] rates how
//! well a candidate object's type matches.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::IdHash;
use super::keys::{KeyMeaning, WORDS};
use crate::ResourceType;
use crate::search::TextHash;

/// The last element of a list in `references.json` that may be missing some types.
const ANY_TYPE: &str = "*";
/// Marks a user-chosen key when stored as the last target. Targets derived from nouns leave that
/// position free, and older releases read the marker as a type that doesn't exist.
const USER_KEY: WordHash = WordHash(u16::MAX);

/// A 16-bit hash of a resource type or noun, with zero meaning none. It is kept short because keys
/// can contain people's names. Cached state stores these hashes, so the algorithm must never
/// change.
#[derive(
    Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize,
)]
pub struct WordHash(u16);

impl WordHash {
    pub fn new(words: &str) -> Self {
        if words.is_empty() {
            return Self::default();
        }
        let hash = u32::from(TextHash::new(words));
        Self(((hash >> 16) as u16 ^ hash as u16).max(1))
    }

    fn for_type(resource_type: &str) -> Self {
        Self::new(&KeyMeaning::find(resource_type).words)
    }

    pub fn is_none(self) -> bool {
        self.0 == 0
    }
}

/// The resource types that a name in an attribute may refer to, as up to three hashes of types or
/// nouns. It can be empty.
#[derive(
    Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize,
)]
pub struct TargetTypes {
    targets: [WordHash; 3],
    /// Whether the list is exhaustive, so that the attribute can't refer to any other type.
    is_complete: bool,
}

/// The hashes by which [`TargetTypes`] can match one resource type.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct TypeWords {
    /// The type itself, and the type that it is an alias for or that its data source finds.
    types: [WordHash; 2],
    last_two_words: WordHash,
    last_word: WordHash,
}

/// How well a resource type matches an attribute's [`TargetTypes`], ordered from worst to best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Fit {
    /// The attribute can only refer to other types.
    Excluded,
    None,
    LastWord,
    LastTwoWords,
    /// The type itself is one of the targets.
    Type,
}

impl From<IdHash> for WordHash {
    fn from(name: IdHash) -> Self {
        Self(((u64::from(name) >> 48) as u16).max(1))
    }
}

impl fmt::Display for WordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:x}", self.0)
    }
}

impl TargetTypes {
    /// Creates targets from a list of types in the format of `references.json`. Only the first
    /// three types are kept.
    pub fn to_types(types: &[&str]) -> Self {
        let mut target_types = Self {
            is_complete: types.last() != Some(&ANY_TYPE),
            ..Self::default()
        };
        let named = types.iter().filter(|name| **name != ANY_TYPE);
        for (target, name) in target_types.targets.iter_mut().zip(named) {
            *target = WordHash::for_type(name);
        }
        target_types
    }

    /// Creates targets that match any type ending in the last word or last two words of `key`. A
    /// vague last word isn't used on its own.
    pub fn to_nouns(key: &KeyMeaning) -> Self {
        let [last, last_two] = key.nouns();
        let last = if WORDS.vague_nouns.contains(last) {
            ""
        } else {
            last
        };
        Self {
            targets: [last_two, last, ""].map(WordHash::new),
            is_complete: false,
        }
    }

    pub(super) fn completed(self) -> Self {
        Self {
            is_complete: true,
            ..self
        }
    }

    pub(super) fn with_user_key(mut self) -> Self {
        self.targets[2] = USER_KEY;
        self
    }

    /// Whether the key was chosen by the user, so that its value may name an object of any type.
    pub fn has_user_key(self) -> bool {
        self.targets[2] == USER_KEY
    }

    pub fn is_empty(self) -> bool {
        self.targets[..2].iter().all(|target| target.is_none())
    }

    pub fn is_complete(self) -> bool {
        self.is_complete
    }

    pub fn fit(self, words: TypeWords) -> Fit {
        let has = |word: WordHash| !word.is_none() && self.targets.contains(&word);
        if words.types.into_iter().any(has) {
            Fit::Type
        } else if has(words.last_two_words) {
            Fit::LastTwoWords
        } else if has(words.last_word) {
            Fit::LastWord
        } else if self.is_complete && words.is_known() {
            Fit::Excluded
        } else {
            Fit::None
        }
    }

    /// Parses the format written by [`fmt::Display`].
    pub fn parse(text: &str) -> Option<Self> {
        let mut target_types = Self {
            is_complete: !text.ends_with(ANY_TYPE),
            ..Self::default()
        };
        let mut targets = target_types.targets.iter_mut();
        for word in text.trim_end_matches(ANY_TYPE).split_terminator(',') {
            *targets.next()? = WordHash(u16::from_str_radix(word, 16).ok()?);
        }
        Some(target_types)
    }
}

/// Writes a complete list as `1a2b,` and an incomplete one as `1a2b,3c4d,*`.
impl fmt::Display for TargetTypes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let last = self.targets.iter().rposition(|target| !target.is_none());
        for target in &self.targets[..last.map_or(0, |last| last + 1)] {
            write!(f, "{target},")?;
        }
        f.write_str(if self.is_complete { "" } else { ANY_TYPE })
    }
}

impl TypeWords {
    /// The value for an object of unknown type, in a module that couldn't be read.
    pub const UNKNOWN: Self = Self {
        types: [WordHash(0); 2],
        last_two_words: WordHash(0),
        last_word: WordHash(0),
    };

    pub fn new(resource_type: &str) -> Self {
        let known = ResourceType::find(resource_type);
        let meaning = KeyMeaning::find(resource_type);
        let usual = known.alias_of.or(known.search.as_ref().map(|it| it.finds));
        let [last_word, last_two_words] = meaning.nouns().map(WordHash::new);
        Self {
            types: [
                WordHash::new(&meaning.words),
                usual.map_or_default(WordHash::for_type),
            ],
            last_two_words,
            last_word,
        }
    }

    pub fn is_known(self) -> bool {
        self != Self::UNKNOWN
    }
}
