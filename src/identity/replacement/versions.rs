//! Handles arguments that force replacement in some provider versions but not in others.
//!
//! The tables only record the behavior of a sample of versions. For any other version, the effect
//! is inferred from the nearest sampled ones, and is uncertain if they disagree.

use std::collections::BTreeMap;

use serde::Deserialize;

/// A provider's major, minor and patch version.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Deserialize)]
#[serde(try_from = "&str")]
pub struct ProviderVersion(pub [u64; 3]);

impl ProviderVersion {
    /// Parses a version such as `5.31.0`, ignoring any pre-release or build suffix.
    pub fn parse(text: &str) -> Option<Self> {
        let release = text.split(['-', '+']).next()?;
        let mut numbers = release.split('.').map(|number| number.parse().ok());
        Some(Self([numbers.next()??, numbers.next()??, numbers.next()??]))
    }
}

impl TryFrom<&str> for ProviderVersion {
    type Error = &'static str;

    fn try_from(text: &str) -> Result<Self, Self::Error> {
        Self::parse(text).ok_or("a version has three numbers")
    }
}

/// Whether changing an argument forces replacement, such as in one provider version.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum VersionEffect {
    Replaces,
    May,
    Never,
}

/// The effect of changing an argument in each sampled provider version that supports it.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct VersionEffects(BTreeMap<ProviderVersion, VersionEffect>);

impl VersionEffects {
    /// Infers the effect in `version` from the nearest sampled versions. If those on either side
    /// disagree, we don't know which release changed the behavior, so the result is `May`.
    pub(super) fn find(&self, version: ProviderVersion) -> VersionEffect {
        // Assume that all patch releases behave like the sampled one.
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
