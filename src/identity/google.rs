//! Defines how we identify the objects that hashicorp/google and hashicorp/google-beta resources
//! manage, so that two stacks managing the same object can be detected.
//!
//! `RULES` is tried in order. Unless an earlier rule decides, for example because of a gantrycd
//! label, the identity is the resource's ID, such as `projects/shop-prod/topics/orders`, provided
//! that it identifies a single object. Knowledge about individual resource types is in the JSON
//! tables that `PROVIDER` includes.

mod behavior;
pub(crate) mod ids;

use self::behavior::GoogleBehavior;
use super::endpoint::{host, is_in_domain};
use super::{DefaultTagsSyntax, IdentityRule, NoIdentity, ProviderRules, TagRules, TagScheme};
use crate::contract::shared_rules::{DECLARED_ID, DEFAULT_TAGS_ID, FOREIGN_ID, OPT_OUT_TAG, REALM};
use gantrycd_language::eval::is_hole;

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
        oldest_major: 5,
    }),
    keeping_arguments: &[
        ("deletion_policy", "ABANDON"),
        ("disable_on_destroy", "false"),
        ("noop_on_destroy", "true"),
    ],
    behavior: &GoogleBehavior,
};

/// Whether a host is in Google's default universe domain, `googleapis.com`.
fn is_google(host: &str) -> bool {
    is_in_domain(host, "googleapis.com")
}

/// How Google Cloud labels serve as tags. Values aren't read from `effective_labels`, because it
/// also contains labels set by other tools and stacks.
const LABELS: TagScheme = TagScheme {
    noun: "label",
    identity_key: "gantrycd_resource-identity",
    realm_key: "gantrycd_resource-identity-realm",
    own: "labels",
    all: Some("terraform_labels"),
    sent: "effective_labels",
    // `labels` can mean something else. On a notification channel, for example, it holds the
    // address.
    own_needs_all: true,
    defaults: DefaultTagsSyntax::Argument("default_labels"),
    has_strict_values: true,
    is_merge_known: false,
    drops_empty_defaults: true,
    may_have_blocks: false,
};

/// The bucket resource type. Its `id` is just a name, so `self_link` is used instead.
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
        consulted_sections: |input| vec![input.consulted_attribute(input.id_source.name())],
        apply: |input| {
            Some(input.identity_from_id(input.id_source.name(), |id| {
                check_id(input.resource_type(), id).map(|()| id.clone())
            }))
        },
    },
];

/// Checks that an ID identifies a single object, and returns the reason if it doesn't. It must have
/// the form `SCOPE/SEGMENT[/SEGMENT…]`, be the ID of a project or folder resource, or be a bucket's
/// self link.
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
        "projects" | "organizations" => is_project_id(scope) || is_number(scope) || is_hole(scope),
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

/// Whether a path segment names one object, meaning that it is neither empty nor Google's wildcard
/// `-`.
fn is_name(segment: &str) -> bool {
    !matches!(segment, "" | "-")
}

/// Whether `text` is a valid project ID: `[a-z][a-z0-9-]{4,28}[a-z0-9]`.
fn is_project_id(text: &str) -> bool {
    (6..=30).contains(&text.len())
        && text.starts_with(|c: char| c.is_ascii_lowercase())
        && !text.ends_with('-')
        && text
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
}

/// Whether `text` is a project, folder or organization number: `[1-9][0-9]{0,18}`.
fn is_number(text: &str) -> bool {
    (1..=19).contains(&text.len())
        && !text.starts_with('0')
        && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether `text` is a billing account ID: `XXXXXX-XXXXXX-XXXXXX` in uppercase hexadecimal.
fn is_billing_account(text: &str) -> bool {
    text.split('-').map(str::len).eq([6; 3])
        && text
            .bytes()
            .all(|byte| matches!(byte, b'0'..=b'9' | b'A'..=b'F' | b'-'))
}
