//! Tests for deriving the identity of AWS resources from their ARNs and tags. An identity is an
//! object's ID plus an optional realm, a tag that keeps equal IDs apart.
//!
//! A series of named rules is tried for each resource instance in the state (a `StateRow`), until
//! one finds its identity or a reason why it has none. In those reasons, *unanchored* means that
//! the ID may not be unique, and *foreign* that it belongs to another object.
//!
//! Each line passed to `check_identities` is a resource in the state, and after `=>` its identity,
//! or `REASON by RULE` if it has none. On the left:
//!
//! - `arn=` and `.NAME=` set attributes, and `␣` is a space.
//! - `@KEY=` sets a key of the *resource identity*, a separate record that Terraform keeps.
//! - `all-realm=` sets the realm tag in `tags_all`.

mod arn;
mod parents;

use gantrycd_identity::internals::RuleStep;
use gantrycd_identity::{
    Address, Identity, IdentityRegistry, NoIdentity, RowAttributes, RowTags, SENSITIVE,
    SectionValue, StateRow,
};
use gantrycd_support::fixture::check_identities;
use indoc::indoc;

/// `HERE` stands for the account and region keys, and `PREFIX` for how they appear in an ID.
#[test]
fn types_without_their_own_arn_are_identified_by_other_attributes() {
    let check = |table: &str| {
        let table = table.replace("HERE", "@account_id=111122223333 @region=eu-west-1");
        check_identities(&table.replace("PREFIX", "aws:111122223333:eu-west-1"));
    };
    // Terraform's resource identity becomes the ID. Its keys are sorted, empty ones are dropped,
    // and values are escaped.
    check(indoc! {"
        aws_s3_bucket_policy.x HERE @bucket=a&b=c%d␣é\u{7}/*     => PREFIX:bucket=a%26b%3Dc%25d%20é%07/*
        aws_lambda_permission.x HERE @statement_id=s @qualifier= @function_name=f => PREFIX:function_name=f&statement_id=s
        aws_cloudwatch_log_resource_policy.x HERE @policy_name=p => PREFIX:policy_name=p
        aws_nat_gateway.x HERE @id=nat-1 all-realm=r             => PREFIX:id=nat-1 in realm r
        aws_secretsmanager_secret_version.x HERE @secret_id=s @version_id=v => PREFIX:secret_id=s&version_id=v
        aws_route53_zone_association.x @account_id=111122223333 @zone_id=Z @vpc_id=v => aws:111122223333::vpc_id=v&zone_id=Z
    "});
    // The resource identity may not be unique if the key that names the object is empty or missing.
    check(indoc! {"
        aws_cloudwatch_log_resource_policy.x HERE @policy_name= => unanchored-identity by terraform-identity
        aws_s3_bucket_policy.x HERE                             => unanchored-identity by terraform-identity
    "});
    // The same goes for an invalid region or account, or an unexpected key. IAM has no `region`
    // key.
    check(indoc! {"
        aws_s3_bucket_policy.x HERE @bucket=b @region=elasticmq => unanchored-identity by terraform-identity
        aws_s3_bucket_policy.x HERE @bucket=b @account_id=1     => unanchored-identity by terraform-identity
        aws_s3_bucket_policy.x HERE @bucket=b @new=             => unanchored-identity by terraform-identity
        aws_iam_role_policy.x HERE @role=r @name=n              => unanchored-identity by terraform-identity
    "});
    // Without a resource identity, such a type doesn't fall back to an ARN.
    check(indoc! {"
        aws_s3_bucket_policy.x arn=arn:aws:s3:::b => no-recorded-identity by terraform-identity
    "});
    // Data sources, types with their own ARN and access keys don't use the resource identity.
    check(indoc! {"
        data.aws_s3_bucket_policy.x HERE @bucket=b          => no-arn by arn
        aws_s3_bucket.x HERE @bucket=b arn=b                => unanchored-arn by arn
        aws_iam_access_key.x @account_id=111122223333 @id=k => no-arn by arn
    "});
    // Some types take their ID from another attribute, and ignore `arn`. A policy that AWS manages
    // belongs to no account.
    check(indoc! {"
        data.aws_secretsmanager_secret_rotation.x .secret_id=arn:aws:s3:::s => arn:aws:s3:::s
        aws_iam_policy_attachment.x .policy_arn=arn:aws:iam::aws:policy/P => unanchored-arn by arn-attribute
        aws_iam_policy_attachment.x arn=arn:aws:s3:::b                    => no-arn by arn-attribute
        aws_sqs_queue_policy.x                                            => no-id by queue-url
    "});
}

#[test]
fn queue_policy_is_identified_only_by_a_valid_sqs_url() {
    for (url, is_accepted) in [
        (
            "https://sqs.eu-west-1.amazonaws.com/111122223333/q.fifo",
            true,
        ),
        (
            "https://sqs.cn-north-1.amazonaws.com.cn/111122223333/q",
            true,
        ),
        // The domain doesn't match the region, or the region, account or queue name is invalid.
        (
            "https://sqs.eu-west-1.amazonaws.com.cn/111122223333/q",
            false,
        ),
        ("https://sqs.elasticmq.amazonaws.com/111122223333/q", false),
        ("https://sqs.eu-west-1.amazonaws.com/1111/q", false),
        ("https://sqs.eu-west-1.amazonaws.com/111122223333/", false),
        (
            "https://sqs.eu-west-1.amazonaws.com/111122223333/a/b",
            false,
        ),
        // An emulator's URL isn't unique.
        ("http://localhost:4566/000000000000/q", false),
    ] {
        let expected = if is_accepted {
            url
        } else {
            "unanchored-id by queue-url"
        };
        check_identities(&format!(
            "aws_sqs_queue_policy.x .queue_url={url} => {expected}"
        ));
    }
}

const AWS: &str = "registry.terraform.io/hashicorp/aws";
const ROLE: &str = "arn:aws:iam::111122223333:role/r";

/// Returns tags with these values for the identity tag, which declares an ID, and the realm tag.
fn tags(identity: Option<&str>, realm: Option<&str>) -> RowTags {
    RowTags {
        identity: identity.map(Into::into),
        realm: realm.map(Into::into),
    }
}

/// Returns a resource instance whose `tags` are `own` and whose `tags_all` are `all`.
fn row(address: &str, arn: Option<&str>, own: Option<RowTags>, all: Option<RowTags>) -> StateRow {
    let attributes = RowAttributes {
        arn: arn.map(Into::into),
        tags: own.map(Into::into),
        tags_all: all.map(Into::into),
        ..RowAttributes::default()
    };
    StateRow::new(Address::parse(address).unwrap(), AWS.into(), attributes)
}

/// Returns the identity as `ID` or `ID@REALM`, or else the reason why there is none.
fn outcome(row: &StateRow) -> String {
    checked_outcome(row, false)
}

/// Like [`outcome`], for a resource whose block has an ignore comment.
fn outcome_with_ignore_comment(row: &StateRow) -> String {
    checked_outcome(row, true)
}

/// Computes an [`outcome`], and asserts that tracing the rules gives the same result, with only the
/// last rule reaching a decision.
fn checked_outcome(row: &StateRow, ignored: bool) -> String {
    let registry = IdentityRegistry::built_in();
    let trace = registry.rule_input(row, ignored).trace();
    let (last, passed) = trace.steps.split_last().unwrap();
    let looked_up = format!("{:?}", registry.look_up(row, ignored));
    assert_eq!(format!("{:?}", trace.result), looked_up, "{row:?}");
    assert_eq!(format!("{:?}", last.result), format!("Some({looked_up})"));
    assert!(passed.iter().all(|it| it.result.is_none()), "{row:?}");
    match registry.claim(row, ignored) {
        Ok(Identity { id, realm, .. }) => match realm {
            Some(realm) => format!("{id}@{realm}"),
            None => id.to_string(),
        },
        Err(reason) => reason.name().to_owned(),
    }
}

/// Each case is the resource's own tags, the provider's default tags, and the outcome. Tags are
/// written as `[identity, realm]`. `SENSITIVE` is the text that replaces a sensitive value when a
/// state is read.
#[test]
fn identity_and_realm_tags_override_the_arn_or_opt_out() {
    let role = |own: [Option<&str>; 2], default: [Option<&str>; 2]| {
        let own = tags(own[0], own[1]);
        // As in the provider, the resource's own tags override the default tags.
        let all = RowTags {
            identity: own.identity.clone().or(default[0].map(Into::into)),
            realm: own.realm.clone().or(default[1].map(Into::into)),
        };
        outcome(&row("aws_iam_role.r", Some(ROLE), Some(own), Some(all)))
    };
    let none = [None, None];
    for (own, default, expected) in [
        (none, none, ROLE),
        // The resource's own identity tag replaces its ARN.
        ([Some("net/a"), None], none, "net/a"),
        ([Some("any text: *?${}"), None], none, "any text: *?${}"),
        ([Some(SENSITIVE), None], none, SENSITIVE),
        ([Some("net/a"), Some("r1")], none, "net/a@r1"),
        ([Some("net/a"), None], [Some("net/b"), None], "net/a"),
        ([Some("net/a"), None], [Some("null"), None], "net/a"),
        // An identity tag of `null` or an empty string opts out.
        ([Some("null"), None], none, "opted-out-by-tag"),
        ([Some(""), None], none, "opted-out-by-tag"),
        ([Some("null"), Some("bad realm")], none, "opted-out-by-tag"),
        (
            [Some("null"), None],
            [Some("net/b"), None],
            "opted-out-by-tag",
        ),
        (none, [Some("null"), None], "opted-out-by-tag"),
        (none, [Some(""), None], "opted-out-by-tag"),
        // An ID in the default tags would be shared by every resource.
        (none, [Some("net/b"), None], "identity-in-default-tags"),
        (
            none,
            [Some("net/b"), Some("bad realm")],
            "identity-in-default-tags",
        ),
        // Realms can come from either set of tags, and must be valid.
        (
            [None, Some("r1")],
            none,
            "arn:aws:iam::111122223333:role/r@r1",
        ),
        (
            none,
            [None, Some("r2")],
            "arn:aws:iam::111122223333:role/r@r2",
        ),
        (
            [None, Some("r1")],
            [None, Some("r2")],
            "arn:aws:iam::111122223333:role/r@r1",
        ),
        (
            [None, Some("null")],
            none,
            "arn:aws:iam::111122223333:role/r@null",
        ),
        ([None, Some("")], none, "malformed-realm"),
        ([None, Some("")], [None, Some("r2")], "malformed-realm"),
        ([None, Some("r 1")], [None, Some("r2")], "malformed-realm"),
        (
            [None, Some("r1")],
            [None, Some("r 2")],
            "arn:aws:iam::111122223333:role/r@r1",
        ),
        (none, [None, Some("a/b")], "malformed-realm"),
        ([None, Some(SENSITIVE)], none, "malformed-realm"),
        ([Some("net/a"), Some("a/b")], none, "malformed-realm"),
    ] {
        assert_eq!(role(own, default), expected, "{own:?} over {default:?}");
    }
}

/// The resource starts out with every reason to have no identity. Removing them one by one reveals
/// the order of the rules.
#[test]
fn first_matching_identity_rule_takes_precedence() {
    let optout = tags(Some("null"), Some("bad realm"));
    let mut row = row("aws_cloudwatch_event_target.t", None, Some(optout), None);
    row.provider = "registry.example.com/hashicorp/aws".into();
    assert_eq!(outcome_with_ignore_comment(&row), "unsupported-provider");
    row.provider = "registry.opentofu.org/hashicorp/aws".into();
    assert_eq!(outcome_with_ignore_comment(&row), "opted-out-by-comment");
    assert_eq!(outcome(&row), "opted-out-by-tag");
    row.attributes.tags = None;
    row.attributes.tags_all = Some(tags(Some("x"), Some("bad realm")).into());
    assert_eq!(outcome(&row), "identity-in-default-tags");
    row.attributes.tags_all = Some(tags(None, Some("bad realm")).into());
    assert_eq!(outcome(&row), "malformed-realm");
    row.attributes.tags = Some(tags(Some("x"), Some("r")).into());
    assert_eq!(
        outcome(&row),
        "x@r",
        "an ID in a tag takes precedence over the type's own rules"
    );
    row.attributes.tags = None;
    row.attributes.tags_all = None;
    // An event target's `arn` names the object that it invokes.
    assert_eq!(outcome(&row), "foreign-arn");
}

#[test]
fn rule_trace_lists_the_values_that_each_rule_consulted() {
    let mut row = row(
        "aws_glue_connection.c",
        Some("arn:aws:glue:eu-west-1:111122223333:connection/c"),
        Some(tags(None, Some("own"))),
        Some(tags(None, Some("default"))),
    );
    row.attributes.others = [("catalog_id", "111122223333")].into_iter().collect();
    // Describes each rule as `RULE: FIELD VALUE, …`, listing the fields of the resource that it
    // consulted. `!` marks a field that was decisive, and the value of an absent field is a phrase
    // such as "no identity tag". Rules that weren't reached are listed by name only. `ignored` adds
    // an ignore comment.
    let describe_trace = |row: &StateRow, ignored| {
        let trace = IdentityRegistry::built_in()
            .rule_input(row, ignored)
            .trace();
        let step = |rule_step: &RuleStep| {
            let consulted = rule_step.consulted.iter().map(|section| {
                let value = match &section.value {
                    SectionValue::Text(text) => text,
                    SectionValue::Absent(how) => how,
                };
                let mark = if section.is_decisive { "!" } else { "" };
                format!("{}{mark} {value}", section.section)
            });
            format!(
                "{}: {}",
                rule_step.rule.name,
                consulted.collect::<Vec<_>>().join(", ")
            )
        };
        let steps = trace.steps.iter().map(step);
        let not_reached = trace.unreached_rules.iter().map(|it| it.name.to_owned());
        steps.chain(not_reached).collect::<Vec<_>>()
    };
    let no_identity_tag = "tags no identity tag, tags_all no identity tag";
    assert_eq!(
        describe_trace(&row, false),
        [
            "provider: provider! registry.terraform.io/hashicorp/aws",
            "comment: comment none that applies",
            &format!("opt-out-tag: {no_identity_tag}"),
            &format!("default-tags-id: {no_identity_tag}"),
            "realm: tags! own, tags_all default",
            &format!("declared-id: {no_identity_tag}"),
            "terraform-identity: type! aws_glue_connection",
            "foreign-arn: type! aws_glue_connection",
            "other-catalog: type! aws_glue_connection, catalog_id! 111122223333, \
                 arn! arn:aws:glue:eu-west-1:111122223333:connection/c",
            "arn-attribute: type! aws_glue_connection",
            "queue-url: type! aws_glue_connection",
            "arn: arn! arn:aws:glue:eu-west-1:111122223333:connection/c",
        ]
    );
    // An ignore comment decides at the second rule.
    assert_eq!(
        describe_trace(&row, true)[1..],
        [
            "comment: comment! gantrycd:resource-identity: ignore=true",
            "opt-out-tag",
            "default-tags-id",
            "realm",
            "declared-id",
            "terraform-identity",
            "foreign-arn",
            "other-catalog",
            "arn-attribute",
            "queue-url",
            "arn",
        ]
    );
    // Without its own tags, the realm comes from `tags_all`.
    let realm_rule = 4;
    row.attributes.tags = None;
    assert_eq!(
        describe_trace(&row, false)[realm_rule],
        "realm: tags absent or null, tags_all! default"
    );
    // This type has no `tags_all`. Its `tags` argument may then mean something else, so it isn't
    // used.
    row.address = Address::parse("aws_inspector_resource_group.g").unwrap();
    row.attributes.tags_all = None;
    assert_eq!(
        describe_trace(&row, false)[realm_rule],
        "realm: tags not used: the resource has no `tags_all`"
    );
    // An unsupported provider has no rules of its own.
    row.provider = "provider.aws".into();
    assert_eq!(
        describe_trace(&row, false),
        ["provider: provider! provider.aws", "comment"]
    );
}

#[test]
fn only_the_official_aws_provider_source_is_supported() {
    for (source, expected) in [
        ("registry.terraform.io/hashicorp/aws", ROLE),
        ("registry.opentofu.org/hashicorp/aws", ROLE),
        ("registry.example.com/hashicorp/aws", "unsupported-provider"),
        ("registry.terraform.io/acme/aws", "unsupported-provider"),
        ("registry.terraform.io/-/aws", "unsupported-provider"),
        (
            "registry.terraform.io/hashicorp/awscc",
            "unsupported-provider",
        ),
        ("provider.aws", "unsupported-provider"),
        ("hashicorp/aws", "unsupported-provider"),
        ("", "unsupported-provider"),
    ] {
        let mut row = row("aws_iam_role.r", Some(ROLE), None, None);
        row.provider = source.into();
        assert_eq!(outcome(&row), expected, "{source}");
    }
}

#[test]
fn types_whose_arn_names_another_object_have_no_identity() {
    for resource_type in [
        "aws_cloudwatch_event_target",
        "aws_notifications_channel_association",
        "aws_lakeformation_resource",
        "aws_secretsmanager_secret_version",
        "aws_organizations_delegated_administrator",
        "aws_quicksight_group_membership",
        "aws_ses_domain_identity_verification",
    ] {
        for mode in ["", "data."] {
            let row = row(&format!("{mode}{resource_type}.x"), Some(ROLE), None, None);
            assert_eq!(outcome(&row), "foreign-arn", "{mode}{resource_type}");
        }
    }
    // For contrast, these types do use their `arn` as their identity.
    for identified_type in [
        "aws_sns_topic_policy",
        "aws_sns_topic_data_protection_policy",
        "aws_oam_sink_policy",
        "aws_cloudtrail_organization_delegated_admin_account",
        "aws_vpc_ipam_organization_admin_account",
        "aws_ses_active_receipt_rule_set",
    ] {
        let row = row(&format!("{identified_type}.x"), Some(ROLE), None, None);
        assert_eq!(outcome(&row), ROLE, "{identified_type}");
    }
}

/// A Glue ARN contains the caller's account, so it names a different object if `catalog_id` is
/// another account.
#[test]
fn glue_object_has_an_identity_only_if_its_catalog_matches_the_arn_account() {
    let arn = "arn:aws:glue:eu-west-1:111122223333:database/d";
    for (resource_type, catalog, expected) in [
        ("aws_glue_catalog_database", Some("111122223333"), arn),
        ("aws_glue_catalog_table", Some("111122223333"), arn),
        ("aws_glue_connection", Some("111122223333"), arn),
        ("aws_glue_user_defined_function", Some("111122223333"), arn),
        (
            "aws_glue_catalog_database",
            Some("444455556666"),
            "other-catalog",
        ),
        ("aws_glue_catalog_database", Some(""), "other-catalog"),
        (
            "aws_glue_catalog_database",
            Some(SENSITIVE),
            "other-catalog",
        ),
        ("aws_glue_catalog_table", None, "other-catalog"),
        ("aws_glue_connection", None, "other-catalog"),
        ("aws_glue_user_defined_function", None, "other-catalog"),
        // A job isn't in a catalog.
        ("aws_glue_job", None, arn),
    ] {
        let mut row = row(&format!("{resource_type}.x"), Some(arn), None, None);
        row.attributes.others = catalog.iter().map(|id| ("catalog_id", *id)).collect();
        assert_eq!(outcome(&row), expected, "{resource_type} {catalog:?}");
    }
    let bare = row("aws_glue_connection.x", None, None, None);
    assert_eq!(outcome(&bare), "no-arn");
}

#[test]
fn missing_or_invalid_arn_yields_no_identity() {
    for (arn, expected) in [
        (None, "no-arn"),
        (Some(""), "no-arn"),
        (Some(SENSITIVE), "unanchored-arn"),
        (Some("r"), "unanchored-arn"),
    ] {
        assert_eq!(outcome(&row("aws_iam_role.r", arn, None, None)), expected);
    }
}

/// This type's `tags` argument selects EC2 instances instead of tagging the group itself.
#[test]
fn inspector_resource_group_tags_do_not_affect_its_identity() {
    let arn = "arn:aws:inspector:eu-west-1:111122223333:resourcegroup/0-a";
    let selector = tags(Some("null"), Some("r"));
    let group = row(
        "aws_inspector_resource_group.g",
        Some(arn),
        Some(selector),
        None,
    );
    assert_eq!(outcome(&group), arn);
}

#[test]
fn data_source_looks_up_an_identity_but_does_not_manage_the_object() {
    let registry = IdentityRegistry::built_in();
    let read = tags(None, Some("emu"));
    let data = row("data.aws_iam_role.r", Some(ROLE), Some(read), None);
    assert_eq!(outcome(&data), "data-source");
    let identity = registry.look_up(&data, false).unwrap();
    assert_eq!(
        (&*identity.id, identity.realm.unwrap().as_str()),
        (ROLE, "emu")
    );
    // The second argument adds an ignore comment.
    let ignored = registry.look_up(&data, true).unwrap_err();
    assert_eq!(ignored, NoIdentity::OptedOutByComment);
}
