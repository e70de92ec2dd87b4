//! Tests for choosing which provider version to assume, given a stack's version constraints.

use gantrycd_inputs::internals::choose_version;

/// Results are `[major, minor, patch]`, where `ANY` is the highest possible number.
#[test]
fn newest_version_allowed_by_the_constraints_is_chosen() {
    const ANY: u64 = u64::MAX;
    for (constraints, expected) in [
        (&[][..], [ANY; 3]),
        (&[">= 4.0"], [ANY; 3]),
        (&[">= 4.0", "~> 5.3"], [5, ANY, ANY]),
        (&["~> 5"], [5, ANY, ANY]),
        (&["~> 5.3.1"], [5, 3, ANY]),
        (&[">= 4, < 6"], [5, ANY, ANY]),
        (&["< 5.40.0"], [5, 39, ANY]),
        (&["5.100.0"], [5, 100, 0]),
        (&["= v5.1"], [5, 1, 0]),
        (&["< 9"], [8, ANY, ANY]),
        // Exclusions, and constraints that are invalid or impossible, are ignored.
        (&["!= 5.0", "latest", "< 0", ""], [ANY; 3]),
    ] {
        let found = choose_version(constraints.iter().copied());
        assert_eq!(found.0, expected, "{constraints:?}");
    }
}
