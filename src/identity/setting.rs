//! Defines [`Setting`], with which the type tables single out some of a type's objects.

use serde::Deserialize;

use super::replacement::{FoundValue, PathHash, ValueDigest};

/// A top-level argument or block that a resource sets. The tables write it as `view`, or as
/// `create_mode=Replica` if only one value counts.
#[derive(Clone, Copy, Deserialize)]
#[serde(from = "&'static str")]
pub struct Setting {
    pub argument: &'static str,
    pub value: Option<&'static str>,
}

impl From<&'static str> for Setting {
    fn from(text: &'static str) -> Self {
        let (argument, value) = (text.split_once('=')).map_or((text, None), |(a, b)| (a, Some(b)));
        Self { argument, value }
    }
}

impl Setting {
    /// Whether a resource instance has the setting, given all of its values in the state.
    pub fn is_recorded(self, values: &[FoundValue]) -> bool {
        let attribute = PathHash::ROOT.join(self.argument);
        let mut own = values.iter().filter(|it| it.attribute == attribute);
        own.any(|it| match self.value {
            Some(value) => it.digest == ValueDigest::from_text(value),
            None => it.digest.is_set(),
        })
    }
}
