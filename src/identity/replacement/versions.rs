//! The arguments whose effect depends on the version of the provider.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The major, minor and patch number of a provider.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Deserialize)]
#[serde(try_from = "&str")]
pub struct ProviderVersion(pub [u64; 3]);

impl ProviderVersion {
    /// Parses a version such as `5.31.0`. A pre-release counts as its release.
    pub fn parse(text: &str) -> Option<Self> {
        let release = text.split(['-', '+']).next()?;
        let mut numbers = release.split('.').map(|number| number.parse().ok());
        Some(Self([numbers.next()??, numbers.next()??, numbers.next()??]))
    }

    pub fn major(self) -> u64 {
        self.0[0]
    }

    /// A version that is newer than all others with its major number.
    pub fn end_of_major(self) -> Self {
        Self([self.major(), u64::MAX, u64::MAX])
    }
}

impl TryFrom<&str> for ProviderVersion {
    type Error = &'static str;

    fn try_from(text: &str) -> Result<Self, Self::Error> {
        Self::parse(text).ok_or("a version has three numbers")
    }
}

/// The result of a new value in one version.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum VersionEffect {
    Replaces,
    May,
    Never,
}

/// The answers of the versions that were asked, and that have the argument.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct VersionEffects(BTreeMap<ProviderVersion, VersionEffect>);

impl VersionEffects {
    /// Finds the effect in a version of the provider, from the nearest known versions. Between two
    /// versions that disagree, the release with the change is not known.
    pub(super) fn find(&self, version: ProviderVersion) -> VersionEffect {
        // All patches of a release count as the one that was asked.
        let ProviderVersion([major, minor, _]) = version;
        let first = ProviderVersion([major, minor, 0]);
        let last = ProviderVersion([major, minor, u64::MAX]);
        let older = self.0.range(..=last).next_back().map(|(_, it)| *it);
        let newer = self.0.range(first..).next().map(|(_, it)| *it);
        match (older, newer) {
            (Some(older), Some(newer)) if older == newer => older,
            (Some(nearest), None) | (None, Some(nearest)) => nearest,
            _ => VersionEffect::May,
        }
    }
}
