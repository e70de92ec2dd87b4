//! The identity rules for hashicorp/google and hashicorp/google-beta.

mod behavior;
pub(crate) mod ids;

use self::behavior::GoogleBehavior;
use super::endpoint::{host, is_in_domain};
use super::placeholder::is_placeholder;
use super::{DefaultTagsSyntax, IdentityRule, NoIdentity, ProviderRules, TagRules, TagScheme};
use crate::contract::shared_rules::{DECLARED_ID, DEFAULT_TAGS_ID, FOREIGN_ID, OPT_OUT_TAG, REALM};

pub(super) const PROVIDER: ProviderRules = ProviderRules {
    name: "google",
    sources: &["hashicorp/google", "hashicorp/google-beta"],
    types: include_str!("google/types.json"),
    id_forms: include_str!("google/ids.json"),
    replaces: include_str!("google/replaces.json"),
    replaces_by_version: include_str!("google/replaces_by_version.json"),
    imports: include_str!("google/imports.json"),
    rules: RULES,
    id_prefix: Some("projects/"),
    ids: Some(ids::ID_RULES),
    tags: Some(TagRules {
        scheme: &LABELS,
        table: include_str!("google/tags.json"),
    }),
    keeping_arguments: &[
        ("deletion_policy", "ABANDON"),
        ("disable_on_destroy", "false"),
        ("noop_on_destroy", "true"),
    ],
    behavior: &GoogleBehavior,
};

/// Whether a host belongs to Google's own universe.
fn is_google(host: &str) -> bool {
    is_in_domain(host, "googleapis.com")
}

/// `effective_labels` is never read: it also has the labels of other tools and other stacks.
const LABELS: TagScheme = TagScheme {
    noun: "label",
    identity_key: "gantrycd_resource-identity",
    realm_key: "gantrycd_resource-identity-realm",
    own: "labels",
    all: Some("terraform_labels"),
    sent: "effective_labels",
    // For example, the `labels` of a notification channel are its address.
    own_needs_all: true,
    defaults: DefaultTagsSyntax::Argument("default_labels"),
    has_strict_values: true,
    is_merge_known: false,
    drops_empty_defaults: true,
    may_have_blocks: false,
};

/// The `id` of this type is only a name, so `self_link` takes its place.
const BUCKET: &str = "google_storage_bucket";

const RULES: &[IdentityRule] = &[
    OPT_OUT_TAG,
    DEFAULT_TAGS_ID,
    REALM,
    DECLARED_ID,
    FOREIGN_ID,
    IdentityRule {
        name: "other-universe",
        question: |_| "Is it outside googleapis.com?".into(),
        answer_if_passed: "no",
        consulted_sections: |input| vec![input.consulted_attribute("self_link")],
        apply: |input| {
            let link = input
                .attribute("self_link")
                .filter(|it| it.contains("://"))?;
            (!is_google(&host(link))).then_some(Err(NoIdentity::OtherUniverse))
        },
    },
    IdentityRule {
        name: "id",
        question: |_| "Does its ID identify a single object?".into(),
        answer_if_passed: "yes",
        consulted_sections: |input| vec![input.consulted_attribute(input.id_source.name())],
        apply: |input| {
            Some(input.identity_from_id(input.id_source.name(), |id| {
                check_id(input.resource_type(), id).map(|()| id.clone())
            }))
        },
    },
];

/// Accepts `SCOPE/SEGMENT[/SEGMENT…]`, and the link of a bucket.
fn check_id(resource_type: &str, id: &str) -> Result<(), &'static str> {
    if id.contains(char::is_whitespace) || id.contains(['"', '\'', '\\']) {
        return Err("it contains whitespace, a quote or a backslash");
    }
    if resource_type == BUCKET {
        return match id.strip_prefix("https://www.googleapis.com/storage/v1/b/") {
            Some(name) if is_name(name) && !name.contains('/') => Ok(()),
            _ => Err("its `self_link` is not a bucket URL"),
        };
    }
    let mut segments = id.split('/');
    let [kind, scope] = std::array::from_fn(|_| segments.next().unwrap_or_default());
    let has_scope = match kind {
        // Apigee names its organization after the project.
        "projects" | "organizations" => {
            is_project_id(scope) || is_number(scope) || is_placeholder(scope)
        }
        "folders" => is_number(scope),
        "billingAccounts" => is_billing_account(scope),
        _ => false,
    };
    if !has_scope {
        return Err("it does not start with a project, folder, organization or billing account");
    }
    if !segments.clone().all(is_name) {
        return Err("it has a segment that is empty or `-`");
    }
    match (segments.next(), resource_type, kind) {
        (Some(_), ..) | (_, "google_project", "projects") | (_, "google_folder", "folders") => {
            Ok(())
        }
        _ => Err("it names a scope, but no object inside it"),
    }
}

/// Whether a segment names one object: it is neither empty nor `-`, which is Google's "any".
fn is_name(segment: &str) -> bool {
    !matches!(segment, "" | "-")
}

/// `[a-z][a-z0-9-]{4,28}[a-z0-9]`
fn is_project_id(text: &str) -> bool {
    (6..=30).contains(&text.len())
        && text.starts_with(|c: char| c.is_ascii_lowercase())
        && !text.ends_with('-')
        && text
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
}

/// `[1-9][0-9]{0,18}`
fn is_number(text: &str) -> bool {
    (1..=19).contains(&text.len())
        && !text.starts_with('0')
        && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// `XXXXXX-XXXXXX-XXXXXX`, hexadecimal in upper case.
fn is_billing_account(text: &str) -> bool {
    text.split('-').map(str::len).eq([6; 3])
        && text
            .bytes()
            .all(|byte| matches!(byte, b'0'..=b'9' | b'A'..=b'F' | b'-'))
}
