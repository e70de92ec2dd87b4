//! The identity rules for hashicorp/aws.

mod arn;
mod behavior;
mod ids;
pub(crate) mod parents;
mod placement;
mod terraform_identity;

use super::shared_rules::{DECLARED_ID, DEFAULT_TAGS_ID, OPT_OUT_TAG, REALM};
use super::{
    ConsultedSection, IdSource, IdentityResult, IdentityRule, NoIdentity, ProviderRules, RuleInput,
    TagRules, TagScheme,
};
use arn::{is_account, partition_of_region};

pub use arn::Arn;
pub use parents::ParentObject;

pub(super) const PROVIDER: ProviderRules = ProviderRules {
    name: "aws",
    sources: &["hashicorp/aws"],
    types: include_str!("types.json"),
    id_forms: "{}",
    replaces: include_str!("replaces.json"),
    replaces_by_version: include_str!("replaces_by_version.json"),
    imports: include_str!("imports.json"),
    rules: RULES,
    id_prefix: Some("arn:"),
    ids: Some(ids::ID_RULES),
    tags: Some(TagRules {
        scheme: &TagScheme {
            is_merge_known: true,
            ..TagScheme::USUAL
        },
        table: include_str!("tags.json"),
    }),
    keeping_arguments: &[("retain_on_delete", "true"), ("skip_destroy", "true")],
    behavior: &behavior::AwsBehavior,
};

const RULES: &[IdentityRule] = &[
    OPT_OUT_TAG,
    DEFAULT_TAGS_ID,
    REALM,
    DECLARED_ID,
    IdentityRule {
        name: "terraform-identity",
        question: |_| "Does its Terraform identity decide?".into(),
        answer_if_passed: "no",
        consulted_sections: |input| vec![consulted_terraform_identity(input)],
        apply: identity_from_terraform_identity,
    },
    IdentityRule {
        name: "foreign-arn",
        question: |_| "Does its arn belong to another object?".into(),
        answer_if_passed: "no",
        consulted_sections: |input| vec![input.consulted_type()],
        apply: |input| {
            Some(Err(NoIdentity::ForeignArn(
                input.known_type.foreign_id?.into(),
            )))
        },
    },
    IdentityRule {
        name: "other-catalog",
        question: |_| "Is it in the catalog of another account?".into(),
        answer_if_passed: "no",
        consulted_sections: |input| {
            let mut consulted = vec![input.consulted_type()];
            if is_in_catalog(input) {
                consulted.extend([CATALOG, "arn"].map(|it| input.consulted_attribute(it)));
            }
            consulted
        },
        apply: |input| Some(Err(other_catalog(input)?)),
    },
    IdentityRule {
        name: "arn-attribute",
        question: |_| "Does an ARN in another attribute decide?".into(),
        answer_if_passed: "no",
        consulted_sections: |input| consulted_id(input, has_arn_attribute(input)),
        apply: |input| has_arn_attribute(input).then(|| identity_from_arn(input)),
    },
    IdentityRule {
        name: "queue-url",
        question: |_| "Does the URL of its queue decide?".into(),
        answer_if_passed: "no",
        consulted_sections: |input| consulted_id(input, input.id_source.name() == QUEUE_URL),
        apply: |input| {
            (input.id_source.name() == QUEUE_URL).then(|| {
                input.identity_from_id(QUEUE_URL, |url| match parse_queue_url(url) {
                    Some(_) => Ok(url.clone()),
                    None => Err("it is not the URL of a queue in AWS"),
                })
            })
        },
    },
    IdentityRule {
        name: "arn",
        question: |_| "Does its arn identify one object?".into(),
        answer_if_passed: "yes",
        consulted_sections: |input| vec![input.consulted_attribute("arn")],
        apply: |input| Some(identity_from_arn(input)),
    },
];

/// The account in the ARNs of emulators. AWS has no such account.
pub const EMULATOR_ACCOUNT: &str = "000000000000";

const QUEUE_URL: &str = "queue_url";

/// An object of the Glue catalog is in the account with this name, but its ARN has the account of
/// the caller. If the two differ, the ARN belongs to another object.
const CATALOG: &str = "catalog_id";

fn identity_from_terraform_identity(input: &RuleInput) -> Option<IdentityResult> {
    let IdSource::TerraformIdentity(keys) = input.id_source else {
        return None;
    };
    let Some(identity) = &input.row.attributes.terraform_identity else {
        let has_foreign_arn = input.known_type.foreign_id.is_some();
        return (!has_foreign_arn).then_some(Err(NoIdentity::NoRecordedIdentity));
    };
    Some(terraform_identity::to_id(identity, keys).and_then(|id| input.discovered(id.into())))
}

fn consulted_terraform_identity(input: &RuleInput) -> ConsultedSection {
    let absent = match (input.id_source, input.known_type.unread_identity) {
        (IdSource::TerraformIdentity(_), _) => "absent or null",
        (_, Some(reason)) => &format!("not read: {reason}"),
        (_, None) => return input.consulted_type(),
    };
    let text = input
        .row
        .attributes
        .terraform_identity
        .as_ref()
        .map(|identity| {
            let pairs = identity
                .iter()
                .map(|(key, value)| format!("{key} = {value:?}"));
            pairs.collect::<Vec<_>>().join(", ")
        });
    ConsultedSection::new("identity", text.as_deref(), absent)
}

fn is_in_catalog(input: &RuleInput) -> bool {
    input.id_source.attributes().contains(&CATALOG)
}

/// Refuses an object whose catalog is not that of the account in its ARN.
fn other_catalog(input: &RuleInput) -> Option<NoIdentity> {
    let row = Some(input.row).filter(|_| is_in_catalog(input))?;
    let arn = Arn::parse(row.attributes.arn.as_ref()?).ok()?;
    let detail = match row.attributes.text(CATALOG) {
        Some(catalog) if catalog == arn.account => return None,
        Some(catalog) => format!("catalog {catalog}, but the arn has {}", arn.account).into(),
        None => "the state has no catalog_id".into(),
    };
    Some(NoIdentity::OtherCatalog(detail))
}

fn has_arn_attribute(input: &RuleInput) -> bool {
    !matches!(input.id_source.name(), "arn" | QUEUE_URL)
}

fn identity_from_arn(input: &RuleInput) -> IdentityResult {
    let id = input
        .attribute(input.id_source.name())
        .ok_or(NoIdentity::NoArn)?;
    Arn::parse(id).map_err(|reason| NoIdentity::UnanchoredArn(reason.into()))?;
    input.discovered(id.clone())
}

/// The ARN of the queue at `https://sqs.REGION.amazonaws.com/ACCOUNT/NAME`.
fn parse_queue_url(url: &str) -> Option<Arn<'_>> {
    let (region, rest) = url.strip_prefix("https://sqs.")?.split_once('.')?;
    let partition = partition_of_region(region)?;
    let domain = match partition {
        "aws-cn" => "amazonaws.com.cn/",
        _ => "amazonaws.com/",
    };
    let (account, name) = rest.strip_prefix(domain)?.split_once('/')?;
    let is_valid = is_account(account) && !name.is_empty() && !name.contains(['/', ' ']);
    is_valid.then_some(Arn {
        partition,
        service: "sqs",
        region,
        account,
        resource: name,
    })
}

/// The attribute with the id if a rule applies to the type, otherwise the type.
fn consulted_id(input: &RuleInput, applies: bool) -> Vec<ConsultedSection> {
    if applies {
        vec![input.consulted_attribute(input.id_source.name())]
    } else {
        vec![input.consulted_type()]
    }
}

#[cfg(test)]
mod tests {
    use super::super::{
        Address, Identity, IdentityRegistry, RowAttributes, RowTags, SENSITIVE, SectionValue,
        StateRow,
    };
    use super::*;

    const AWS: &str = "registry.terraform.io/hashicorp/aws";
    const ROLE: &str = "arn:aws:iam::111122223333:role/r";

    fn tags(identity: Option<&str>, realm: Option<&str>) -> RowTags {
        RowTags {
            identity: identity.map(Into::into),
            realm: realm.map(Into::into),
        }
    }

    fn row(
        address: &str,
        arn: Option<&str>,
        own: Option<RowTags>,
        all: Option<RowTags>,
    ) -> StateRow {
        let attributes = RowAttributes {
            arn: arn.map(Into::into),
            tags: own.map(Into::into),
            tags_all: all.map(Into::into),
            ..RowAttributes::default()
        };
        StateRow::new(Address::parse(address).unwrap(), AWS.into(), attributes)
    }

    /// `id`, `id@realm`, or the name of the reason. Also checks that the trace has the same result.
    fn outcome(row: &StateRow, ignored: bool) -> String {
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

    #[test]
    fn tags_declare_identities() {
        let role = |own: [Option<&str>; 2], default: [Option<&str>; 2]| {
            let own = tags(own[0], own[1]);
            // as the provider does: the resource's own tags win over the default ones
            let all = RowTags {
                identity: own.identity.clone().or(default[0].map(Into::into)),
                realm: own.realm.clone().or(default[1].map(Into::into)),
            };
            outcome(
                &row("aws_iam_role.r", Some(ROLE), Some(own), Some(all)),
                false,
            )
        };
        let none = [None, None];
        for (own, default, expected) in [
            (none, none, ROLE),
            // the resource's own id
            ([Some("net/a"), None], none, "net/a"),
            ([Some("any text: *?${}"), None], none, "any text: *?${}"),
            ([Some(SENSITIVE), None], none, SENSITIVE),
            ([Some("net/a"), Some("r1")], none, "net/a@r1"),
            ([Some("net/a"), None], [Some("net/b"), None], "net/a"),
            ([Some("net/a"), None], [Some("null"), None], "net/a"),
            // opt-outs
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
            // an id in default tags
            (none, [Some("net/b"), None], "identity-in-default-tags"),
            (
                none,
                [Some("net/b"), Some("bad realm")],
                "identity-in-default-tags",
            ),
            // realms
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

    #[test]
    fn the_first_rule_that_applies_decides() {
        let optout = tags(Some("null"), Some("bad realm"));
        let mut row = row("aws_cloudwatch_event_target.t", None, Some(optout), None);
        row.provider = "registry.example.com/hashicorp/aws".into();
        assert_eq!(outcome(&row, true), "unsupported-provider");
        row.provider = "registry.opentofu.org/hashicorp/aws".into();
        assert_eq!(outcome(&row, true), "opted-out-by-comment");
        assert_eq!(outcome(&row, false), "opted-out-by-tag");
        row.attributes.tags = None;
        row.attributes.tags_all = Some(tags(Some("x"), Some("bad realm")).into());
        assert_eq!(outcome(&row, false), "identity-in-default-tags");
        row.attributes.tags_all = Some(tags(None, Some("bad realm")).into());
        assert_eq!(outcome(&row, false), "malformed-realm");
        row.attributes.tags = Some(tags(Some("x"), Some("r")).into());
        assert_eq!(
            outcome(&row, false),
            "x@r",
            "the rules for types do not apply to a declared id"
        );
        row.attributes.tags = None;
        row.attributes.tags_all = None;
        assert_eq!(outcome(&row, false), "foreign-arn");
    }

    #[test]
    fn each_step_lists_its_sections() {
        let mut row = row(
            "aws_glue_connection.c",
            Some("arn:aws:glue:eu-west-1:111122223333:connection/c"),
            Some(tags(None, Some("own"))),
            Some(tags(None, Some("default"))),
        );
        row.attributes.others = [("catalog_id", "111122223333")].into_iter().collect();
        let shown = |row: &StateRow, ignored| {
            let trace = IdentityRegistry::built_in()
                .rule_input(row, ignored)
                .trace();
            let step = |rule_step: &crate::rule::RuleStep| {
                let consulted = rule_step.consulted.iter().map(|section| {
                    let heard = match &section.value {
                        SectionValue::Text(text) => text,
                        SectionValue::Absent(how) => how,
                    };
                    let counts = if section.is_decisive { "!" } else { "" };
                    format!("{}{counts} {heard}", section.section)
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
        let no_id = "tags no identity tag, tags_all no identity tag";
        assert_eq!(
            shown(&row, false),
            [
                "provider: provider! registry.terraform.io/hashicorp/aws",
                "comment: comment none that applies",
                &format!("opt-out-tag: {no_id}"),
                &format!("default-tags-id: {no_id}"),
                "realm: tags! own, tags_all default",
                &format!("declared-id: {no_id}"),
                "terraform-identity: type! aws_glue_connection",
                "foreign-arn: type! aws_glue_connection",
                "other-catalog: type! aws_glue_connection, catalog_id! 111122223333, \
                 arn! arn:aws:glue:eu-west-1:111122223333:connection/c",
                "arn-attribute: type! aws_glue_connection",
                "queue-url: type! aws_glue_connection",
                "arn: arn! arn:aws:glue:eu-west-1:111122223333:connection/c",
            ]
        );
        assert_eq!(
            shown(&row, true)[1..],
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
        row.attributes.tags = None;
        assert_eq!(
            shown(&row, false)[4],
            "realm: tags absent or null, tags_all! default"
        );
        row.address = Address::parse("aws_inspector_resource_group.g").unwrap();
        row.attributes.tags_all = None;
        assert_eq!(
            shown(&row, false)[4],
            "realm: tags not read: the resource has no tags_all"
        );
        row.provider = "provider.aws".into();
        assert_eq!(
            shown(&row, false),
            ["provider: provider! provider.aws", "comment"]
        );
    }

    #[test]
    fn mirrors_are_not_supported() {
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
            assert_eq!(outcome(&row, false), expected, "{source}");
        }
    }

    #[test]
    fn foreign_arns_are_refused() {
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
                assert_eq!(outcome(&row, false), "foreign-arn", "{mode}{resource_type}");
            }
        }
        for kept in [
            "aws_sns_topic_policy",
            "aws_sns_topic_data_protection_policy",
            "aws_oam_sink_policy",
            "aws_cloudtrail_organization_delegated_admin_account",
            "aws_vpc_ipam_organization_admin_account",
            "aws_ses_active_receipt_rule_set",
        ] {
            let row = row(&format!("{kept}.x"), Some(ROLE), None, None);
            assert_eq!(outcome(&row, false), ROLE, "{kept}");
        }
    }

    #[test]
    fn objects_in_other_catalogs_are_refused() {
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
            ("aws_glue_job", None, arn),
        ] {
            let mut row = row(&format!("{resource_type}.x"), Some(arn), None, None);
            row.attributes.others = catalog.iter().map(|id| ("catalog_id", *id)).collect();
            assert_eq!(
                outcome(&row, false),
                expected,
                "{resource_type} {catalog:?}"
            );
        }
        let bare = row("aws_glue_connection.x", None, None, None);
        assert_eq!(outcome(&bare, false), "no-arn");
    }

    #[test]
    fn missing_and_invalid_arns() {
        for (arn, expected) in [
            (None, "no-arn"),
            (Some(""), "no-arn"),
            (Some(SENSITIVE), "unanchored-arn"),
            (Some("r"), "unanchored-arn"),
        ] {
            assert_eq!(
                outcome(&row("aws_iam_role.r", arn, None, None), false),
                expected
            );
        }
    }

    #[test]
    fn tags_that_select_other_objects_are_not_read() {
        let arn = "arn:aws:inspector:eu-west-1:111122223333:resourcegroup/0-a";
        let selector = tags(Some("null"), Some("r"));
        let group = row(
            "aws_inspector_resource_group.g",
            Some(arn),
            Some(selector),
            None,
        );
        assert_eq!(outcome(&group, false), arn);
    }

    #[test]
    fn data_sources_have_an_identity_but_no_claim() {
        let registry = IdentityRegistry::built_in();
        let read = tags(None, Some("emu"));
        let data = row("data.aws_iam_role.r", Some(ROLE), Some(read), None);
        assert_eq!(outcome(&data, false), "data-source");
        let identity = registry.look_up(&data, false).unwrap();
        assert_eq!(
            (&*identity.id, identity.realm.unwrap().as_str()),
            (ROLE, "emu")
        );
        let ignored = registry.look_up(&data, true).unwrap_err();
        assert_eq!(ignored, NoIdentity::OptedOutByComment);
    }
}
