//! Realms, which separate objects with equal ids, such as those in two developers' emulators.

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};

use crate::SENSITIVE;

/// `[A-Za-z0-9._-]{1,64}`. `null` has no special meaning.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Realm(ArcStr);

/// Why a text is no realm. The message continues "The realm is malformed: ".
#[derive(PartialEq, Eq, Debug, thiserror::Error)]
pub enum RealmError {
    /// Cached state stores this message, and `NoIdentity` compares it, so it must not change.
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
    /// The maximum number of characters.
    pub(crate) const MAX_LENGTH: usize = 64;

    /// Parses a realm. It is accepted exactly as it is, or refused.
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

    /// The realm as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Display for Realm {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}
