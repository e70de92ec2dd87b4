//! Defines and validates realms. A realm is an optional tag value that distinguishes objects with
//! the same ID.
//!
//! For example, two developers' emulators can each contain a queue with the same ARN. Tagging them
//! with the realms `alice` and `bob` keeps them from being reported as duplicates.

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};

use crate::SENSITIVE;

/// A valid realm name, matching `[A-Za-z0-9._-]{1,64}`. Unlike in the identity tag, `null` has no
/// special meaning.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Realm(ArcStr);

/// Why a string is not a valid realm. Each message is worded to follow "The realm is malformed: ".
#[derive(PartialEq, Eq, Debug, thiserror::Error)]
pub enum RealmError {
    /// The value is sensitive, so it can't be read. This message must not change, because cached
    /// state stores it and `NoIdentity` compares against it.
    #[error("its value is sensitive")]
    Sensitive,
    #[error("it is empty")]
    Empty,
    #[error("it is longer than {max} characters", max = Realm::MAX_LENGTH)]
    TooLong(usize),
    #[error("it contains a space")]
    Space,
    #[error("it contains the control character U+{0:04X}")]
    ControlCharacter(u32),
    #[error("it contains the character `{0}`")]
    Character(char),
    #[error("{0}")]
    RefusedByCloud(String),
}

impl Realm {
    /// The maximum length of a realm, in characters.
    pub(crate) const MAX_LENGTH: usize = 64;

    /// Validates a realm. The input isn't trimmed or normalized.
    pub fn parse(text: &str) -> Result<Self, RealmError> {
        let count = text.chars().count();
        let is_allowed = |c: &char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
        match text.chars().find(|c| !is_allowed(c)) {
            _ if text == SENSITIVE => Err(RealmError::Sensitive),
            _ if count > Self::MAX_LENGTH => Err(RealmError::TooLong(count)),
            None if text.is_empty() => Err(RealmError::Empty),
            None => Ok(Self(text.into())),
            Some(' ') => Err(RealmError::Space),
            Some(c) if c.is_control() => Err(RealmError::ControlCharacter(c.into())),
            Some(c) => Err(RealmError::Character(c)),
        }
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Display for Realm {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}
