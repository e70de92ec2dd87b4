//! Stores digests (short hashes) of a resource instance's arguments, so that edits that force
//! replacement can be detected without keeping the values themselves.
//!
//! The state reader collects a [`FoundValue`] for each value it encounters. Once the resource type
//! is known, [`RecordedArguments::select`] keeps those that belong to the type's compared
//! arguments. Without state, the digests can be predicted from the configuration instead.

use std::fmt::Write as _;
use std::hash::BuildHasher as _;

use rustc_hash::FxBuildHasher;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::{ArgumentTrait, ComparedArgument, ConfiguredArgument, ValueDigest};

/// A hash of the keys in an attribute path, ignoring list indices.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PathHash(u32);

impl PathHash {
    pub const ROOT: Self = Self(0);

    #[inline]
    pub fn join(self, key: &str) -> Self {
        Self(FxBuildHasher.hash_one((self.0, key.as_bytes())) as u32)
    }
}

/// A value found in a resource's attributes, possibly before the resource type is known.
#[derive(Clone, Copy)]
pub struct FoundValue {
    /// The top-level attribute that contains the value.
    pub attribute: PathHash,
    pub path: PathHash,
    pub digest: ValueDigest,
    /// Whether the value is under a nested key that suggests a secret, or is itself a label that
    /// does, as in `name = "PASSWORD"`.
    pub is_secret: bool,
}

/// The digests of one resource instance's compared arguments, each paired with the argument's index
/// in [`ComparedArgument::list`]. The pairs are sorted, and [`ValueDigest::Empty`] is omitted.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RecordedArguments(Box<[(u16, ValueDigest)]>);

impl RecordedArguments {
    /// Selects the digests of the compared arguments from all of a resource instance's values.
    /// Returns `None` if `arguments` is empty.
    pub fn select(arguments: &[ComparedArgument], values: &[FoundValue]) -> Option<Self> {
        let mut digests = SmallVec::<_, 32>::new();
        for (position, argument) in (0..).zip(arguments) {
            let (path, blocks) = argument.path_hashes.split_last()?;
            let count = digests.len();
            let is_dynamic = argument.has(ArgumentTrait::Dynamic);
            let values = values_of_attribute(values, argument.path_hashes[0]);
            for value in values {
                if value.path == *path || is_dynamic {
                    digests.push((position, value.digest));
                }
            }
            // A weak password could be guessed even from a 16-bit hash.
            let is_secret = |value: &FoundValue| value.is_secret && value.digest.has_hash();
            if is_dynamic && values.iter().any(is_secret) {
                digests.truncate(count);
                digests.push((position, ValueDigest::Unknown));
            }
            if digests.len() == count {
                let is_empty_block =
                    |it: &FoundValue| it.digest == ValueDigest::Empty && blocks.contains(&it.path);
                if values.iter().any(is_empty_block) {
                    digests.push((position, ValueDigest::NoBlock));
                } else {
                    digests.push((position, ValueDigest::Unknown));
                }
            }
        }
        Self::new(arguments, digests)
    }

    /// Predicts the digests that the state will contain once a block is applied. `read` returns
    /// `None` for an argument whose recorded value may differ from the configured one.
    pub fn predict_from_config(
        arguments: &[ComparedArgument],
        read: impl Fn(&ComparedArgument) -> Option<ConfiguredArgument>,
    ) -> Option<Self> {
        let mut digests = SmallVec::new();
        for (position, argument) in (0..).zip(arguments) {
            match read(argument).and_then(|it| predict_recorded_values(argument, it)) {
                Some(values) => digests.extend(values.into_iter().map(|it| (position, it))),
                None => digests.push((position, ValueDigest::Unknown)),
            }
        }
        Self::new(arguments, digests)
    }

    fn new(
        arguments: &[ComparedArgument],
        mut digests: SmallVec<(u16, ValueDigest), 32>,
    ) -> Option<Self> {
        digests.retain(|(_, digest)| *digest != ValueDigest::Empty);
        digests.sort_unstable();
        digests.dedup();
        (!arguments.is_empty()).then(|| Self(digests[..].into()))
    }

    /// Returns the digests of the argument at index `position`.
    pub(crate) fn get(&self, position: usize) -> SmallVec<ValueDigest, 4> {
        let own = self.0.iter().filter(|it| usize::from(it.0) == position);
        own.map(|(_, digest)| *digest).collect()
    }

    /// Redacts arguments with a sensitive path by replacing their digests with
    /// `ValueDigest::Unknown`.
    pub fn redact_sensitive_paths(
        &mut self,
        arguments: &[ComparedArgument],
        is_sensitive: impl Fn(&[&str]) -> bool,
    ) {
        let mut digests = std::mem::take(&mut self.0).into_vec();
        for (position, digest) in &mut digests {
            let path = arguments[usize::from(*position)].path.split('.');
            if is_sensitive(&path.into_iter().collect::<SmallVec<_, 3>>()) {
                *digest = ValueDigest::Unknown;
            }
        }
        digests.dedup();
        self.0 = digests.into();
    }

    /// Redacts each argument that has a digest matching `is_secret`, by replacing all of its
    /// digests with `ValueDigest::Unknown`.
    pub fn redact_secret_digests(&mut self, is_secret: impl Fn(ValueDigest) -> bool) {
        let mut digests = std::mem::take(&mut self.0).into_vec();
        for of_argument in digests.chunk_by_mut(|a, b| a.0 == b.0) {
            if of_argument.iter().any(|(_, digest)| is_secret(*digest)) {
                of_argument.fill((of_argument[0].0, ValueDigest::Unknown));
            }
        }
        digests.dedup();
        self.0 = digests.into();
    }

    /// Serializes the digests for cached state. Commas separate the arguments, and spaces separate
    /// the digests of one argument.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        let mut previous = None;
        for &(position, digest) in &self.0 {
            if previous == Some(position) {
                text.push(' ');
            }
            let commas = position - previous.replace(position).unwrap_or(0);
            text.extend(std::iter::repeat_n(',', commas.into()));
            _ = write!(text, "{digest}");
        }
        text
    }

    /// Parses the output of [`Self::to_text`]. `stored_paths` is the sorted list of arguments known
    /// to the release that wrote it. Any other argument becomes unknown.
    pub fn parse(
        arguments: &[ComparedArgument],
        stored_paths: &[String],
        text: &str,
    ) -> Option<Self> {
        let stored: SmallVec<_, 32> = text.split(',').collect();
        let mut digests = SmallVec::new();
        for (position, argument) in (0..).zip(arguments) {
            match stored_paths.binary_search_by(|path| path.as_str().cmp(argument.path)) {
                Ok(column) => {
                    let words = stored.get(column).unwrap_or(&"").split(' ');
                    digests.extend(words.map(|word| (position, ValueDigest::parse(word))));
                }
                Err(_) => digests.push((position, ValueDigest::Unknown)),
            }
        }
        Self::new(arguments, digests)
    }
}

/// Predicts the values that an apply will record for an argument. Returns `None` if they are
/// unknown or the provider can influence them.
pub(super) fn predict_recorded_values(
    argument: &ComparedArgument,
    written: ConfiguredArgument,
) -> Option<SmallVec<ValueDigest, 4>> {
    // Providers also record blocks that were never configured.
    if written.has_more || written.blocks == 0 {
        return None;
    }
    let mut values = written.digests;
    let is_open = written.is_omitted || values.contains(&ValueDigest::Empty);
    if is_open && (argument.has(ArgumentTrait::Computed) || argument.has(ArgumentTrait::Ignorable))
    {
        return None;
    }
    if written.is_omitted {
        values.extend(&argument.default);
    }
    Some(values)
}

/// Returns the values of one top-level attribute, which are adjacent in `values`.
fn values_of_attribute(values: &[FoundValue], attribute: PathHash) -> &[FoundValue] {
    let start = values.iter().position(|it| it.attribute == attribute);
    let values = &values[start.unwrap_or(values.len())..];
    let count = values.iter().take_while(|it| it.attribute == attribute);
    &values[..count.count()]
}
