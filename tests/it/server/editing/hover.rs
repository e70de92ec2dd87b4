//! Tests for hovering over resources, realms and ignore comments.

use gantrycd_support::test_editor::uri;

use super::{MAIN, modern_capabilities, read_hover, start};

#[test]
fn hover_on_a_resource_shows_its_identity_and_its_readers() {
    let (example, mut editor) = start(modern_capabilities());
    let (text, at) = read_hover(&mut editor, "live/account/dns.tf", 6, 0);
    let reader = uri(&example.path("live/web/data.tf"));
    let user = uri(&example.path("live/web/loadbalancer.tf"));
    let id = "arn:aws:acm:eu-west-1:111122223333:certificate/06298432-e806-4b29-a222-3bcc23aa9504";
    assert_eq!(
        text,
        format!(
            "Identity `{id}`  \n\
             Read by [`data.aws_acm_certificate.wildcard` in stack `live/web`]({reader}#L2)  \n\
             Used by [`aws_lb_listener.https` in stack `live/web`]({user}#L24) (through its \
             `certificate_arn`)"
        )
    );
    assert_eq!(at, "6:0-6:41");

    let (text, at) = read_hover(&mut editor, "live/web/data.tf", 1, 37);
    let owner = uri(&example.path("live/account/dns.tf"));
    assert_eq!(
        text,
        format!(
            "Reads `{id}`  \n\
             Owned by [`aws_acm_certificate.wildcard` in stack `live/account`]({owner}#L7)"
        )
    );
    assert_eq!(at, "1:0-1:37");
    editor.finish();
}

#[test]
fn hover_explains_why_a_realm_does_not_reach_a_resource() {
    let (example, mut editor) = start(modern_capabilities());
    let (text, at) = read_hover(&mut editor, MAIN, 5, 12);
    let realm = uri(&example.path("emulators/alice/providers.tf"));
    let other = uri(&example.path("emulators/bob/main.tf"));
    assert_eq!(
        text,
        format!(
            "Identity `arn:aws:kms:eu-west-1:000000000000:alias/app`  \n\
             The [realm `localstack-alice` from `default_tags`]({realm}#L22) doesn't apply to \
             this resource type  \n\
             Also managed by [`aws_kms_alias.app` in stack `emulators/bob`]({other}#L6)"
        )
    );
    assert_eq!(at, "5:0-5:30");

    // the next resource supports tags
    let (text, _) = read_hover(&mut editor, MAIN, 10, 12);
    let from = format!("in realm `localstack-alice`, set in [`default_tags`]({realm}#L22)");
    assert!(text.contains(&from), "{text}");
    editor.finish();
}

#[test]
fn hover_on_a_realm_shows_what_it_applies_to() {
    let (_example, mut editor) = start(modern_capabilities());
    let (text, at) = read_hover(&mut editor, "emulators/alice/providers.tf", 21, 50);
    let good = "Sets realm `localstack-alice` for every resource that uses this provider and \
                supports tags  \n\
                Used in stack `emulators/alice`";
    assert_eq!((text.as_str(), at.as_str()), (good, "21:44-21:60"));

    let bad = "Realm `localstack/bob` is malformed, which removes the identity of every resource \
               that uses this provider and supports tags  \n\
               Used in stack `emulators/bob`";
    for (line, character, at) in [
        (21, 44, "21:44-21:58"),
        (21, 8, "21:6-21:40"),
        (18, 4, "18:2-18:14"),
        (1, 0, "1:0-1:14"),
    ] {
        let (text, here) = read_hover(&mut editor, "emulators/bob/providers.tf", line, character);
        assert_eq!((text.as_str(), here.as_str()), (bad, at));
    }
    let (text, _) = read_hover(&mut editor, "emulators/bob/main.tf", 10, 0);
    assert!(
        text.starts_with("No identity: the realm is malformed (it contains the character `/`)")
    );
    editor.finish();
}

#[test]
fn hover_on_an_ignore_comment_shows_what_it_does() {
    let (_example, mut editor) = start(modern_capabilities());
    let (text, at) = read_hover(&mut editor, "live/legacy/main.tf", 20, 20);
    assert_eq!(
        text,
        "This comment opts `aws_cloudwatch_log_group.audit` out of having an identity, so \
         gantrycd ignores it when looking for duplicates and dependencies. This applies to 1 \
         instance in the state."
    );
    assert_eq!(at, "20:2-20:41");
    let (text, _) = read_hover(&mut editor, "live/legacy/main.tf", 21, 20);
    assert!(text.starts_with("No identity: an ignore comment opts this resource out"));
    editor.finish();
}

#[test]
fn other_places_have_no_hover() {
    let (_example, mut editor) = start(modern_capabilities());
    for (file, line, character) in [
        ("live/account/dns.tf", 8, 24),     // an ordinary text
        ("live/account/dns.tf", 5, 5),      // an ordinary comment
        ("live/account/dns.tf", 4, 0),      // an empty line
        ("live/account/dns.tf", 9999, 0),   // after the end
        ("live/account/versions.tf", 0, 3), // another kind of block
        ("live/account/terraform.tfstate", 5, 5),
        ("live/account/no-such-file.tf", 0, 0),
    ] {
        let shown = editor.hover(file, line, character);
        assert_eq!(shown, None, "{file}:{line}:{character}");
    }
    editor.finish();
}
