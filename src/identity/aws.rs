//! The identity rules for `hashicorp/aws`, which decide what ID identifies the object behind an AWS
//! resource. Comparing these IDs is how we notice that two stacks manage the same object.
//!
//! `RULES` is tried in order for each [row](crate::StateRow), and the first rule that reaches a
//! decision wins. The shared tag rules come first. After that, the ID is usually the ARN, although
//! some types use Terraform's resource identity or a queue URL instead. A value that might not be
//! unique, such as the ARN of another object, yields a `NoIdentity` reason rather than a guess.
//!
//! Facts about individual resource types are data, in the JSON tables under `aws/`.

mod arn;
mod behavior;
mod ids;
pub(crate) mod parents;
mod placement;
mod terraform_identity;

use super::{
    ConsultedSection, IdSource, IdentityResult, IdentityRule, NoIdentity, ProviderRules, RuleInput,
    TagRules, TagScheme,
};
use crate::contract::shared_rules::{DECLARED_ID, DEFAULT_TAGS_ID, OPT_OUT_TAG, REALM};
use arn::{is_account, partition_of_region};

pub use arn::Arn;
pub use parents::{ParentObject, is_setting_of};

pub(super) const PROVIDER: ProviderRules = ProviderRules {
    name: "aws",
    sources: &["hashicorp/aws"],
    types: include_str!("aws/types.json"),
    id_forms: "{}",
    replaces: include_str!("aws/replaces.json"),
    replaces_by_version: include_str!("aws/replaces_by_version.json"),
    imports: include_str!("aws/imports.json"),
    rules: RULES,
    id_prefix: Some("arn:"),
    ids: Some(ids::ID_RULES),
    tags: Some(TagRules {
        scheme: &TagScheme {
            is_merge_known: true,
            ..TagScheme::USUAL
        },
        table: include_str!("aws/tags.json"),
        oldest_major: 5,
    }),
    keeping_arguments: &[("retain_on_delete", "true"), ("skip_destroy", "true")],
    behavior: &behavior::AwsBehavior,
};

/// The AWS identity rules, in the order they are tried. The last one always reaches a decision.
const RULES: &[IdentityRule] = &[
    OPT_OUT_TAG,
    DEFAULT_TAGS_ID,
    REALM,
    DECLARED_ID,
    IdentityRule {
        name: "terraform-identity",
        question: |_| "Is Terraform's resource identity used?".into(),
        consulted_sections: |input| vec![consulted_terraform_identity(input)],
        apply: identity_from_terraform_identity,
    },
    IdentityRule {
        name: "foreign-arn",
        question: |_| "Does its ARN belong to another object?".into(),
        consulted_sections: |input| vec![input.consulted_type()],
        apply: |input| {
            Some(Err(NoIdentity::ForeignArn(
                input.known_type.foreign_id?.into(),
            )))
        },
    },
    IdentityRule {
        name: "other-catalog",
        question: |_| "Is it in another account's Glue catalog?".into(),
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
        question: |_| "Is its ARN in another attribute?".into(),
        consulted_sections: |input| consulted_id(input, has_arn_attribute(input)),
        apply: |input| has_arn_attribute(input).then(|| identity_from_arn(input)),
    },
    IdentityRule {
        name: "queue-url",
        question: |_| "Is it identified by its queue URL?".into(),
        consulted_sections: |input| consulted_id(input, input.id_source.name() == QUEUE_URL),
        apply: |input| {
            (input.id_source.name() == QUEUE_URL).then(|| {
                input.identity_from_id(QUEUE_URL, |url| match parse_queue_url(url) {
                    Some(_) => Ok(url.clone()),
                    None => Err("it is not an AWS queue URL"),
                })
            })
        },
    },
    IdentityRule {
        name: "arn",
        question: |_| "Does its ARN identify a single object?".into(),
        consulted_sections: |input| vec![input.consulted_attribute("arn")],
        apply: |input| Some(identity_from_arn(input)),
    },
];

/// The account ID that emulators such as LocalStack put in their ARNs. No real AWS account has this
/// ID.
pub const EMULATOR_ACCOUNT: &str = "000000000000";

const QUEUE_URL: &str = "queue_url";

/// The attribute that names the account whose Glue catalog contains an object. The object's ARN
/// uses the caller's account instead, so if the two differ, the ARN refers to a different object.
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
        (_, Some(reason)) => &format!("not used: {reason}"),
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

/// Rejects a Glue object unless its catalog belongs to the account in its ARN.
fn other_catalog(input: &RuleInput) -> Option<NoIdentity> {
    if !is_in_catalog(input) {
        return None;
    }
    let row = input.row;
    let arn = Arn::parse(row.attributes.arn.as_ref()?).ok()?;
    let detail = match row.attributes.text(CATALOG) {
        Some(catalog) if catalog == arn.account => return None,
        Some(catalog) => format!(
            "its catalog is {catalog}, but its ARN is in account {}",
            arn.account
        )
        .into(),
        None => "the state has no `catalog_id`".into(),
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

/// Converts a queue URL of the form `https://sqs.REGION.amazonaws.com/ACCOUNT/NAME` to the queue's
/// ARN.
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

/// Reports what a rule looked at, for `explain`: the ID attribute if the rule `applies` to this
/// resource type, and otherwise just the type.
fn consulted_id(input: &RuleInput, applies: bool) -> Vec<ConsultedSection> {
    if applies {
        vec![input.consulted_attribute(input.id_source.name())]
    } else {
        vec![input.consulted_type()]
    }
}
