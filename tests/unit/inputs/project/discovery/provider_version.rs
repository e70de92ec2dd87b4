//! Tests for choosing which provider version to assume, given a stack's version constraints.

use gantrycd_identity::replacement::ProviderVersion;
use gantrycd_inputs::internals::choose_version;

/// The newest known release is 6.46.0, and a later major version is only chosen if a constraint
/// requires it. Results are `[major, minor, patch]`, where `ANY` is the highest possible number.
#[test]
fn newest_version_allowed_by_the_constraints_is_chosen() {
    const ANY: u64 = u64::MAX;
    for (constraints, expected) in [
        (&[][..], [6, ANY, ANY]),
        (&[">= 4.0"], [6, ANY, ANY]),
        (&[">= 4.0", "~> 5.3"], [5, ANY, ANY]),
        (&["~> 5"], [5, ANY, ANY]),
        (&["~> 5.3.1"], [5, 3, ANY]),
        (&[">= 4, < 6"], [5, ANY, ANY]),
        (&["< 5.40.0"], [5, 39, ANY]),
        (&["5.100.0"], [5, 100, 0]),
        (&["= v5.1"], [5, 1, 0]),
        // Major versions 7 and 8 are allowed, but not known to exist.
        (&["< 9"], [6, ANY, ANY]),
        // The constraint requires an unknown major version, so its lowest release is assumed.
        (&["~> 8.0"], [8, 0, 0]),
        // Exclusions, and constraints that are invalid or impossible, are ignored.
        (&["!= 5.0", "latest", "< 0", ""], [6, ANY, ANY]),
    ] {
        let found = choose_version(constraints.iter().copied(), ProviderVersion([6, 46, 0]));
        assert_eq!(found.0, expected, "{constraints:?}");
    }
}
