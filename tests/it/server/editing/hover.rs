//! Tests for hovering over resources, realms and ignore comments in a copy of `tests/example`. A
//! resource's *identity* is the ID of its cloud object. A *realm* is a tag value that separates
//! objects with the same ID, such as those in the emulators of `alice` and `bob`.
//!
//! `read_hover` returns the hover's Markdown and range. It hovers at the `$0` in a snippet of the
//! file, or else at the start of the snippet.

use gantrycd_support::test_editor::uri;

use super::{IN_KMS_ALIAS, KMS_ALIAS, MAIN, modern_capabilities, read_hover, start};

#[test]
fn hover_shows_the_identity_and_links_a_resource_with_its_consumers_in_other_stacks() {
    let (example, mut editor) = start(modern_capabilities());
    let (file, header) = (
        "live/account/dns.tf",
        r#"resource "aws_acm_certificate" "wildcard""#,
    );
    let (text, range) = read_hover(&mut editor, file, header);
    let reader = uri(&example.path("live/web/data.tf"));
    let listener = uri(&example.path("live/web/loadbalancer.tf"));
    let id = "arn:aws:acm:eu-west-1:111122223333:certificate/06298432-e806-4b29-a222-3bcc23aa9504";
    assert_eq!(
        text,
        format!(
            "Identity `{id}`  \n\
             Read by [`data.aws_acm_certificate.wildcard` in stack `live/web`]({reader}#L2)  \n\
             Used by [`aws_lb_listener.https` in stack `live/web`]({listener}#L24) (through its \
             `certificate_arn`)"
        )
    );
    assert_eq!(range, editor.range_at(file, header));

    // The hover on the data source links back to the resource.
    let (file, header) = (
        "live/web/data.tf",
        r#"data "aws_acm_certificate" "wildcard""#,
    );
    let (text, range) = read_hover(&mut editor, file, r#""wildcard"$0"#);
    let owner = uri(&example.path("live/account/dns.tf"));
    assert_eq!(
        text,
        format!(
            "Reads `{id}`  \n\
             Owned by [`aws_acm_certificate.wildcard` in stack `live/account`]({owner}#L7)"
        )
    );
    assert_eq!(range, editor.range_at(file, header));
    editor.finish();
}

#[test]
fn hover_says_whether_the_realm_in_default_tags_applies_to_a_resource() {
    let (example, mut editor) = start(modern_capabilities());
    // `MAIN` is `emulators/alice/main.tf`. Its KMS alias doesn't support tags.
    let (text, range) = read_hover(&mut editor, MAIN, IN_KMS_ALIAS);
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
    assert_eq!(range, editor.range_at(MAIN, KMS_ALIAS));

    // The queue supports tags, so the realm does apply to it.
    let (text, _) = read_hover(&mut editor, MAIN, "aw$0s_sqs_queue");
    let from = format!("in realm `localstack-alice`, set in [`default_tags`]({realm}#L22)");
    assert!(text.contains(&from), "{text}");
    editor.finish();
}

#[test]
fn hover_on_a_realm_tag_says_which_resources_it_affects() {
    let (_example, mut editor) = start(modern_capabilities());
    let file = "emulators/alice/providers.tf";
    let (text, range) = read_hover(&mut editor, file, "locals$0tack-alice");
    let valid_realm_hover = "Sets realm `localstack-alice` for every resource that uses this \
                             provider and supports tags  \n\
                             Used in stack `emulators/alice`";
    assert_eq!(text, valid_realm_hover);
    assert_eq!(range, editor.range_at(file, "localstack-alice"));

    let malformed_realm_hover = "Realm `localstack/bob` is malformed, which removes the identity \
                                 of every resource that uses this provider and supports tags  \n\
                                 Used in stack `emulators/bob`";
    let file = "emulators/bob/providers.tf";
    // The value, its key and the enclosing blocks all show the same hover.
    for (cursor, highlighted) in [
        ("$0localstack/bob", "localstack/bob"),
        ("\"g$0antrycd:", "\"gantrycd:resource-identity-realm\""),
        ("de$0fault_tags", "default_tags"),
        ("$0provider", r#"provider "aws""#),
    ] {
        let (text, range) = read_hover(&mut editor, file, cursor);
        assert_eq!(text, malformed_realm_hover);
        assert_eq!(range, editor.range_at(file, highlighted));
    }
    // A resource that uses this provider explains why it has no identity.
    let (text, _) = read_hover(
        &mut editor,
        "emulators/bob/main.tf",
        r#"resource "aws_sqs_queue""#,
    );
    assert!(
        text.starts_with("No identity: the realm is malformed (it contains the character `/`)")
    );
    editor.finish();
}

#[test]
fn hover_on_an_ignore_comment_shows_what_it_does() {
    let (_example, mut editor) = start(modern_capabilities());
    let file = "live/legacy/main.tf";
    let (text, range) = read_hover(&mut editor, file, "gantrycd:resource-$0identity");
    assert_eq!(
        text,
        "This comment opts `aws_cloudwatch_log_group.audit` out of having an identity, so \
         gantrycd ignores it when looking for duplicates and dependencies."
    );
    assert_eq!(
        range,
        editor.range_at(file, "gantrycd:resource-identity: ignore=true")
    );
    let (text, _) = read_hover(&mut editor, file, "aws_cloudw$0atch_log_group");
    assert!(text.starts_with("No identity: an ignore comment opts this resource out"));
    editor.finish();
}

#[test]
fn unrelated_code_and_unknown_files_have_no_hover() {
    let (_example, mut editor) = start(modern_capabilities());
    // An ordinary argument, a comment, a blank line and a `terraform` block.
    for (file, snippet) in [
        ("live/account/dns.tf", r#"validation_method = "D$0NS""#),
        ("live/account/dns.tf", "# One$0 certificate"),
        ("live/account/dns.tf", "$0\n# One certificate"),
        ("live/account/versions.tf", "ter$0raform {"),
    ] {
        assert_eq!(editor.hover_at(file, snippet), None, "{file}: {snippet}");
    }
    // A position past the end of a file, one in a state file, and one in a missing file.
    for (file, line, character) in [
        ("live/account/dns.tf", 9999, 0),
        ("live/account/terraform.tfstate", 5, 5),
        ("live/account/no-such-file.tf", 0, 0),
    ] {
        let shown = editor.hover(file, line, character);
        assert_eq!(shown, None, "{file}:{line}:{character}");
    }
    editor.finish();
}
