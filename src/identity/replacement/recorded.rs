//! The digests that a row keeps of its compared arguments.

use std::fmt::Write as _;
use std::hash::BuildHasher as _;

use rustc_hash::FxBuildHasher;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::{ArgumentTrait, ComparedArgument, ConfiguredArgument, ValueDigest};

/// Stands for the keys on the way to a value. The positions in lists do not count.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PathHash(u32);

impl PathHash {
    pub const ROOT: Self = Self(0);

    #[inline]
    pub fn join(self, key: &str) -> Self {
        Self(FxBuildHasher.hash_one((self.0, key.as_bytes())) as u32)
    }
}

/// A value in the attributes of a resource whose type is not known yet.
#[derive(Clone, Copy)]
pub struct FoundValue {
    /// The top-level attribute that has it.
    pub attribute: PathHash,
    pub path: PathHash,
    pub digest: ValueDigest,
    /// Whether a key in its attribute, or its own text as a label, is the name of a secret.
    pub is_secret: bool,
}

/// Each digest follows the position of its argument in [`ComparedArgument::list`]. They are sorted,
/// and [`ValueDigest::Empty`] is left out.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RecordedArguments(Box<[(u16, ValueDigest)]>);

impl RecordedArguments {
    /// Selects the digests of the compared arguments among the values of a row. Returns `None`
    /// without arguments.
    pub fn select(arguments: &[ComparedArgument], values: &[FoundValue]) -> Option<Self> {
        let mut digests = SmallVec::<[_; 32]>::new();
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
            // A weak password can be guessed from 16 bits of its hash.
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

    /// The digests after the apply of a block. `read` gives `None` for an argument that the state need
    /// not repeat.
    pub fn predict_from_config(
        arguments: &[ComparedArgument],
        read: impl Fn(&ComparedArgument) -> Option<ConfiguredArgument>,
    ) -> Option<Self> {
        let mut digests = SmallVec::new();
        for (position, argument) in (0..).zip(arguments) {
            match read(argument).and_then(|it| assume_values(argument, it)) {
                Some(values) => digests.extend(values.into_iter().map(|it| (position, it))),
                None => digests.push((position, ValueDigest::Unknown)),
            }
        }
        Self::new(arguments, digests)
    }

    fn new(
        arguments: &[ComparedArgument],
        mut digests: SmallVec<[(u16, ValueDigest); 32]>,
    ) -> Option<Self> {
        digests.retain(|(_, digest)| *digest != ValueDigest::Empty);
        digests.sort_unstable();
        digests.dedup();
        (!arguments.is_empty()).then(|| Self(digests[..].into()))
    }

    /// The digests of the argument at a position.
    pub(crate) fn get(&self, position: usize) -> SmallVec<[ValueDigest; 4]> {
        let own = self.0.iter().filter(|it| usize::from(it.0) == position);
        own.map(|(_, digest)| *digest).collect()
    }

    /// Drops the digests of the arguments whose path is sensitive.
    pub fn redact_sensitive_paths(
        &mut self,
        arguments: &[ComparedArgument],
        is_sensitive: impl Fn(&[&str]) -> bool,
    ) {
        let mut digests = std::mem::take(&mut self.0).into_vec();
        for (position, digest) in &mut digests {
            let path = arguments[usize::from(*position)].path.split('.');
            if is_sensitive(&path.into_iter().collect::<SmallVec<[_; 3]>>()) {
                *digest = ValueDigest::Unknown;
            }
        }
        digests.dedup();
        self.0 = digests.into();
    }

    /// Drops all digests of each argument that has a secret one.
    pub fn hide_digests(&mut self, is_secret: impl Fn(ValueDigest) -> bool) {
        let mut digests = std::mem::take(&mut self.0).into_vec();
        for of_argument in digests.chunk_by_mut(|a, b| a.0 == b.0) {
            if of_argument.iter().any(|(_, digest)| is_secret(*digest)) {
                of_argument.fill((of_argument[0].0, ValueDigest::Unknown));
            }
        }
        digests.dedup();
        self.0 = digests.into();
    }

    /// The form in an inventory: commas separate the arguments, and spaces the digests of one.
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

    /// Reads the result of [`Self::to_text`]. `stored_paths` are the arguments that its writer knew.
    pub fn parse(
        arguments: &[ComparedArgument],
        stored_paths: &[String],
        text: &str,
    ) -> Option<Self> {
        let stored: SmallVec<[_; 32]> = text.split(',').collect();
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

/// Predicts the values that an apply records for an argument. Returns `None` if the provider can
/// influence them.
fn assume_values(
    argument: &ComparedArgument,
    written: ConfiguredArgument,
) -> Option<SmallVec<[ValueDigest; 4]>> {
    // Providers also record blocks that the configuration never had.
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
        values.extend_from_slice(&argument.default);
    }
    Some(values)
}

/// Returns the values of one top-level attribute, which are neighbours in `values`.
fn values_of_attribute(values: &[FoundValue], attribute: PathHash) -> &[FoundValue] {
    let start = values.iter().position(|it| it.attribute == attribute);
    let values = &values[start.unwrap_or(values.len())..];
    let count = values.iter().take_while(|it| it.attribute == attribute);
    &values[..count.count()]
}
