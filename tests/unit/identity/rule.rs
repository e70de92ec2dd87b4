//! Tests that an ignore comment takes precedence over the identity stored in cached state.

use gantrycd_identity::{
    Address, IdOrigin, Identity, NoIdentity, RowAttributes, RuleInput, StateRow,
};

#[test]
fn ignore_comment_overrides_the_identity_in_cached_state() {
    let address = Address::parse("aws_vpc.v").unwrap();
    // The provider can be empty, because cached state (an inventory) supplies the identity.
    let row = StateRow::new(address, "".into(), RowAttributes::default());
    let identity = Identity {
        id: "net/a".into(),
        realm: None,
        origin: IdOrigin::Inventory,
    };
    // Takes whether the block has an ignore comment, and the cached identity or the reason why
    // there is none. Returns the names of the rules that ran, and their result.
    let outcome = |is_ignored, verdict| {
        let input = RuleInput::from_inventory(&row, is_ignored, verdict);
        let trace = input.trace();
        let result = format!("{:?}", input.identity());
        assert_eq!(format!("{:?}", trace.result), result);
        let names = trace
            .steps
            .iter()
            .map(|it| it.rule.name)
            .collect::<Vec<_>>();
        let decision = trace
            .result
            .map(|it| it.to_string())
            .map_err(|it| it.name());
        (names.join(" "), decision)
    };
    let comment = Err(NoIdentity::OptedOutByComment.name());
    assert_eq!(
        outcome(true, Ok(&identity)),
        ("comment".to_owned(), comment)
    );
    let both = "comment inventory".to_owned();
    assert_eq!(
        outcome(false, Ok(&identity)),
        (both.clone(), Ok("net/a".to_owned()))
    );
    let foreign = NoIdentity::ForeignArn("x".into());
    assert_eq!(outcome(false, Err(&foreign)), (both, Err("foreign-arn")));
}
