use gantrycd_identity::placeholder::{UNKNOWN_PART, find_unknown_part, last_name, placeholder};

#[test]
fn a_stand_in_is_one_part_of_an_id() {
    assert_eq!(placeholder("live/a:b ›"), "‹live%2Fa%3Ab%20%E2%80%BA›");
    assert_eq!(placeholder(""), UNKNOWN_PART);
}

#[test]
fn only_the_unknown_part_may_differ() {
    let account = "projects/‹›/serviceAccounts/ci@‹›.test";
    for (unknown, other, expected) in [
        ("arn:a:b::‹›:role/ci", "arn:a:b::12:role/ci", Some("12")),
        ("arn:a:b::‹›:role/ci", "arn:a:b::12:role/x/ci", None),
        (account, "projects/p/serviceAccounts/ci@p.test", Some("p")),
        (account, "projects/p/serviceAccounts/ci@q.test", None),
    ] {
        assert_eq!(find_unknown_part(unknown, other), expected);
        assert_eq!(last_name(unknown), last_name(other));
    }
}
