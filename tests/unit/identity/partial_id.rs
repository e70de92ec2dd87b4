//! Tests for IDs whose account or project is unknown, which is written as `‹›` here.

use gantrycd_identity::partial_id::{find_unknown_part, last_name};
use gantrycd_language::eval::Hole;

/// Each case is an ID with holes, a complete ID, and the account or project that `‹›` must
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
        // Both holes must stand for the same value.
        (
            service_account,
            "projects/p/serviceAccounts/ci@q.test",
            None,
        ),
    ] {
        let unknown = &unknown.replace("‹›", Hole::SCOPE.as_str());
        assert_eq!(find_unknown_part(unknown, other), expected);
        // The final name, `ci`, can be extracted whether or not the IDs match.
        assert_eq!(last_name(unknown), last_name(other));
    }
}
