//! Tests for the placeholders that stand for unknown parts of an ID, as in
//! `arn:aws:iam::‹prod›:role/ci`. The empty placeholder `‹›` is an unknown account or project.

use gantrycd_identity::placeholder::{UNKNOWN_PART, find_unknown_part, last_name, placeholder};

#[test]
fn placeholder_for_an_unknown_part_of_a_cloud_id_percent_encodes_slashes_and_colons() {
    assert_eq!(placeholder("live/a:b ›"), "‹live%2Fa%3Ab%20%E2%80%BA›");
    assert_eq!(placeholder(""), UNKNOWN_PART);
}

/// Each case is an ID with placeholders, a complete ID, and the account or project that `‹›` must
/// stand for to make them equal. `None` means that they can't be equal.
#[test]
fn cloud_id_with_an_unknown_account_matches_another_only_if_the_rest_is_equal() {
    let service_account = "projects/‹›/serviceAccounts/ci@‹›.test";
    for (unknown, other, expected) in [
        ("arn:a:b::‹›:role/ci", "arn:a:b::12:role/ci", Some("12")),
        ("arn:a:b::‹›:role/ci", "arn:a:b::12:role/x/ci", None),
        (
            service_account,
            "projects/p/serviceAccounts/ci@p.test",
            Some("p"),
        ),
        // Both placeholders must stand for the same value.
        (
            service_account,
            "projects/p/serviceAccounts/ci@q.test",
            None,
        ),
    ] {
        assert_eq!(find_unknown_part(unknown, other), expected);
        // The final name, `ci`, can be extracted whether or not the IDs match.
        assert_eq!(last_name(unknown), last_name(other));
    }
}
