//! Tests that an ignore comment takes precedence over the identity stored in cached state, which
//! the code calls an *inventory*. The rules that decide a resource's identity are tried in order:
//! here first `comment`, and then `inventory`.

use gantrycd_identity::{
    Address, IdOrigin, Identity, NoIdentity, RowAttributes, RuleInput, StateRow,
};

#[test]
fn ignore_comment_overrides_the_identity_in_cached_state() {
    let address = Address::parse("aws_vpc.v").unwrap();
    // A resource instance with an empty provider name, which is enough because its identity is
    // cached.
    let row = StateRow::new(address, "".into(), RowAttributes::default());
    let identity = Identity {
        id: "net/a".into(),
        realm: None,
        origin: IdOrigin::Inventory,
    };
    // Takes whether the block has an ignore comment, and the cached identity or the reason why
    // there is none. Returns the names of the rules that ran, and their result.
    let outcome = |is_ignored, cached| {
        let input = RuleInput::from_inventory(&row, is_ignored, cached);
        let trace = input.trace();
        // Tracing the rules must give the same result as just running them.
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
    // With an ignore comment, the first rule decides that there is no identity.
    let opted_out = Err(NoIdentity::OptedOutByComment.name());
    assert_eq!(
        outcome(true, Ok(&identity)),
        ("comment".to_owned(), opted_out)
    );
    // Without one, the second rule supplies the cached identity.
    let both_rules = "comment inventory".to_owned();
    assert_eq!(
        outcome(false, Ok(&identity)),
        (both_rules.clone(), Ok("net/a".to_owned()))
    );
    // Cached state can also record why there is no identity, here because the ARN is another
    // object's.
    let foreign = NoIdentity::ForeignArn("x".into());
    assert_eq!(
        outcome(false, Err(&foreign)),
        (both_rules, Err("foreign-arn"))
    );
}
