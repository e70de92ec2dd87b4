//! Holes: the unknown parts of a [`PartialText`](super::PartialText).
//!
//! In `"logs-${var.env}"`, the hole is named `var.env`. Two equal holes stand for the same value,
//! which is what lets us compare strings that we don't fully know. A hole's [`HoleKind`] says how far
//! that promise reaches.
//!
//! A hole is stored inside its string, between two Unicode noncharacters. Its spelling has no
//! uppercase letters and none of the separators that IDs use, so it stays intact when an ID that
//! contains it is lowercased or split.

use std::fmt;
use std::hash::{BuildHasher as _, Hash};

use percent_encoding::percent_decode_str;
use rustc_hash::FxBuildHasher;

pub(super) const OPEN: char = '\u{FDD0}';
pub(super) const CLOSE: char = '\u{FDD1}';

/// Starts an escaped byte in a name. `%` would be mistaken for a verb in a format string.
const ESCAPE: char = '~';

/// Separates a hole's name from the digest that distinguishes it from others with that name.
const DIGEST: char = '=';

/// The letter that each [`HoleKind`] is spelled with.
const LETTERS: &[u8] = b"iolqt";

/// Where the value behind a hole comes from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum HoleKind {
    /// A root variable, the workspace, the account or the region, or a value computed from nothing
    /// else. It is the same in any two stacks that are given the same inputs.
    Input,
    /// Any other value. It is identified by the code that produces it, so it only means something
    /// in one version of one stack.
    Other,
    /// The account or server that a label in the `scopes` setting stands for.
    Label,
    /// The ID that a data source finds, identified by the arguments of its lookup.
    Lookup,
    /// An object's ID or address that is being followed through the configuration.
    Traced,
}

impl HoleKind {
    const ALL: [Self; 5] = [
        Self::Input,
        Self::Other,
        Self::Label,
        Self::Lookup,
        Self::Traced,
    ];

    fn letter(self) -> char {
        LETTERS[self as usize].into()
    }

    /// Spells the hole of this kind that is called `name`.
    pub fn hole(self, name: &str) -> String {
        self.spell(&escape(name), None)
    }

    /// Spells a hole that is shown as `name`, but only equals another with the same `identity`.
    pub fn distinct_hole(self, name: &str, identity: impl Hash) -> String {
        self.spell(&escape(name), Some(FxBuildHasher.hash_one(identity)))
    }

    pub(super) fn spell(self, escaped_name: &str, digest: Option<u64>) -> String {
        let mut text = String::with_capacity(escaped_name.len() + 24);
        text.push(OPEN);
        text.push(self.letter());
        text.push_str(escaped_name);
        if let Some(digest) = digest {
            text.push(DIGEST);
            // Every unknown value gets a hole, and `write!` would take most of that time.
            for byte in digest.to_le_bytes() {
                push_hex(&mut text, byte);
            }
        }
        text.push(CLOSE);
        text
    }
}

fn escape(name: &str) -> String {
    let mut text = String::with_capacity(name.len() * 3 / 2);
    for byte in name.bytes() {
        if matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_') {
            text.push(byte.into());
        } else {
            text.push(ESCAPE);
            push_hex(&mut text, byte);
        }
    }
    text
}

fn push_hex(text: &mut String, byte: u8) {
    const DIGITS: &[u8] = b"0123456789abcdef";
    text.push(DIGITS[usize::from(byte >> 4)].into());
    text.push(DIGITS[usize::from(byte & 15)].into());
}

/// One unknown part of a string, as it is spelled there.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Hole<'a>(pub(super) &'a str);

impl<'a> Hole<'a> {
    /// A part that nothing is known about, not even whether it equals another anonymous one.
    pub const ANONYMOUS: Hole<'static> = Hole("\u{FDD0}\u{FDD1}");

    /// The account, project or subscription of a provider configuration that doesn't reveal it.
    pub const SCOPE: Hole<'static> = Hole("\u{FDD0}iaccount\u{FDD1}");

    /// A region or zone that the configuration leaves to the environment.
    pub const REGION: Hole<'static> = Hole("\u{FDD0}iregion\u{FDD1}");

    pub const fn as_str(self) -> &'a str {
        self.0
    }

    /// Returns `None` for an anonymous hole.
    pub fn kind(self) -> Option<HoleKind> {
        let letter = self.0.as_bytes().get(OPEN.len_utf8())?;
        Some(HoleKind::ALL[LETTERS.iter().position(|it| it == letter)?])
    }

    pub fn is_input(self) -> bool {
        self.kind() == Some(HoleKind::Input)
    }

    /// Whether the hole is only named after what its value is computed from.
    pub fn is_computed(self) -> bool {
        self.0.contains(DIGEST)
    }

    /// Returns the name that the hole is shown under, such as `var.env`.
    pub fn name(self) -> String {
        let escaped = self
            .escaped_name()
            .unwrap_or("unknown")
            .replace(ESCAPE, "%");
        percent_decode_str(&escaped)
            .decode_utf8_lossy()
            .into_owned()
    }

    pub(super) fn escaped_name(self) -> Option<&'a str> {
        let name = self.content().split(DIGEST).next()?.get(1..);
        name.filter(|it| !it.is_empty())
    }

    /// Spells a hole for a value that is computed from this one in the way that `how` identifies.
    pub fn derive(self, how: impl Hash) -> String {
        match self.kind() {
            Some(kind) => {
                let digest = FxBuildHasher.hash_one((self, how));
                (kind.min(HoleKind::Other))
                    .spell(self.escaped_name().unwrap_or_default(), Some(digest))
            }
            None => self.0.to_owned(),
        }
    }

    fn content(self) -> &'a str {
        self.0.trim_prefix(OPEN).trim_suffix(CLOSE)
    }
}

impl fmt::Display for Hole<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<{}>", self.name())
    }
}

/// A run of known text, or a hole.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Part<'a> {
    Text(&'a str),
    Hole(Hole<'a>),
}

/// Splits a string into its holes and the non-empty runs of text around them.
pub fn split_holes(mut text: &str) -> impl Iterator<Item = Part<'_>> + Clone {
    std::iter::from_fn(move || {
        let is_hole = text.chars().next()? == OPEN;
        let end = if is_hole {
            text.find(CLOSE).map(|at| at + CLOSE.len_utf8())
        } else {
            text.find(OPEN)
        };
        let part;
        (part, text) = text.split_at(end.unwrap_or(text.len()));
        Some(if is_hole {
            Part::Hole(Hole(part))
        } else {
            Part::Text(part)
        })
    })
}

pub fn list_holes(text: &str) -> impl Iterator<Item = Hole<'_>> + Clone {
    split_holes(text).filter_map(|part| match part {
        Part::Hole(hole) => Some(hole),
        Part::Text(_) => None,
    })
}

pub fn has_holes(text: &str) -> bool {
    !text.is_ascii() && text.contains(OPEN)
}

pub fn has_hole_of(kind: HoleKind, text: &str) -> bool {
    has_holes(text) && list_holes(text).any(|it| it.kind() == Some(kind))
}

/// Whether a string consists of a single hole.
pub fn is_hole(text: &str) -> bool {
    text.starts_with(OPEN) && split_holes(text).nth(1).is_none()
}
