//! A realm tag has an invalid value.
//!
//! A realm distinguishes objects with the same ID, for example in separate emulators. Resources
//! with an invalid realm aren't checked for duplicates or dependencies.
//!
//! When the tag's value is unknown, for example because your pipeline passes it in, gantrycd-ls checks
//! the realm recorded in the state instead. If the tag calls a function, which may correct the
//! value, that is only a note.
//!
//! # Example
//!
//! ```hcl
//! #- emulators/bob/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = {
//!       "gantrycd:resource-identity-realm" = "localstack/bob"
//!                                             ^^^^^^^^^^^^^^ malformed-realm: it contains the character `/`
//!     }
//!   }
//! }
//!
//! resource "aws_sqs_queue" "orders" {
//!   name = "orders"
//! }
//! ```
//!
//! # Fixed
//!
//! Use 1 to 64 characters from `A-Z a-z 0-9 . _ -`. Google labels allow up to 63 from
//! `a-z 0-9 _ -`.
//!
//! ```hcl
//! #- emulators/bob/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = {
//!       "gantrycd:resource-identity-realm" = "localstack-bob"
//!     }
//!   }
//! }
//!
//! resource "aws_sqs_queue" "orders" {
//!   name = "orders"
//! }
//! ```

mod branches;
mod literals;
mod recorded;
mod templates;

use std::collections::{HashMap, HashSet};

use gantrycd_analysis::Snapshot;
use gantrycd_identity::{REALM_TAG, Realm, RealmError, TagScheme};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::paths::{is_workflow, owning_directory};
use gantrycd_inputs::project::{StackId, is_editable};
use gantrycd_language::eval::{Location, PartialText, ValueOrigin};
use gantrycd_language::syntax::BlockId;
use gantrycd_plan::{
    IgnoredTags, ProviderConfig, ResolvedTagValue, ResourceConfig, Stack, Tag, missing_support,
};

use super::tag_keys;
use crate::fixes::realm_fix::realm_fix;
use crate::fixes::tag_fix;
use crate::model::{Check, CheckScope, Finding, Fix, FixData, Severity, StackFindings, codes};

pub(crate) const CHECK: Check = Check {
    code: codes::MALFORMED_REALM,
    page: include_str!("../../../../../docs/checks/malformed-realm.md"),
    severity: Severity::Error,
    scope: CheckScope::StackOrFile(check, literals::check_file),
    fixes: |snapshot, finding| fixes(snapshot, finding).unwrap_or_default(),
};

const CONSEQUENCE: &str =
    "resources with this realm have no identity, so they aren't checked for duplicates";

/// Whether a realm tag is used to determine an identity, which decides whether and how an invalid
/// value is reported.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum RealmUse {
    /// The tag is irrelevant, for example because the resource opts out or doesn't support tags.
    Unread,
    /// The tag may be irrelevant, because an unknown value could opt the resource out or keep the
    /// tag out of the state.
    Unknown,
    Read,
}

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack);
    for configured in &stack.resource_configs {
        for location in configured
            .block_tags
            .iter()
            .filter_map(|(_, tag)| tag.location())
        {
            findings.mark_harmless(location.clone());
        }
        let realm_use = || resource_realm_use(snapshot, stack, configured);
        let tag = configured.realm_tag();
        let scheme = configured.scheme;
        let finding = check_tag(tag, scheme, realm_use, findings)
            .or_else(|| check_external(snapshot, stack, configured))
            .or_else(|| recorded::check(snapshot, stack, configured));
        let Some(mut finding) = finding else {
            continue;
        };
        if !is_editable(&finding.location.path) {
            let Some(call) = snapshot.resource_location(stack, configured.resource_id) else {
                continue;
            };
            finding.location = call;
        }
        let related = tag_keys::related_resource(snapshot, stack, configured, &finding);
        finding.text.related.extend(related);
        finding.address = configured.row.map(|row| stack.address(row).to_string());
        findings.report_for_resources(finding, 1);
    }
    // Check the providers' default tags separately, in case no resource uses them.
    for provider in &stack.provider_configs {
        let realm_use = || provider_realm_use(snapshot, stack, provider);
        let tag = &provider.default_tags.realm;
        let scheme = provider.scheme;
        if let Some(finding) = check_tag(tag, scheme, realm_use, findings)
            && is_editable(&finding.location.path)
        {
            findings.report(finding);
        }
    }
    check_branches(snapshot, stack, findings);
    literals::skip_modules_with_overrides(snapshot, stack, findings);
}

/// Checks the values that a stack's realm tags could take but currently don't, such as the other
/// branch of a conditional.
fn check_branches(snapshot: &Snapshot, stack: &Stack, findings: &mut StackFindings) {
    let resources = stack
        .resource_configs
        .iter()
        .filter(|configured| configured.own_tags.realm.key.is_some());
    let own = resources.map(|configured| {
        (
            &configured.own_tags.realm,
            configured.scheme,
            resource_realm_use(snapshot, stack, configured),
        )
    });
    let providers = stack
        .provider_configs
        .iter()
        .filter(|provider| provider.default_tags.realm.key.is_some());
    let defaults = providers.map(|provider| {
        (
            &provider.default_tags.realm,
            provider.scheme,
            provider_realm_use(snapshot, stack, provider),
        )
    });
    // Many resources share the same tag map, so check each tag only once.
    let mut seen = HashSet::new();
    for (tag, scheme, realm_use) in own.chain(defaults) {
        // Leave sensitive tags to `sensitive-declaration`, which reports them without revealing the
        // value.
        let realm_use = match tag.value {
            ResolvedTagValue::Sensitive => RealmUse::Unread,
            _ => realm_use,
        };
        if seen.insert((
            &tag.key,
            tag.origin().map(|origin| &origin.location),
            realm_use,
        )) {
            branches::check_tag(snapshot, tag, scheme, realm_use, findings);
        }
    }
}

/// Returns a finding if a realm tag is malformed and may be used. If the tag is sensitive, or
/// malformed but unused, marks it as harmless instead, which overrides a finding from the
/// single-file check.
fn check_tag(
    tag: &Tag,
    scheme: &TagScheme,
    realm_use: impl FnOnce() -> RealmUse,
    findings: &mut StackFindings,
) -> Option<Finding> {
    let origin = tag.origin()?;
    if matches!(tag.value, ResolvedTagValue::Sensitive) {
        // The `sensitive-declaration` check reports this case.
        findings.mark_harmless(origin.location.clone());
        return None;
    }
    let realm = MalformedRealm::find(scheme, &tag.partial_text()?, origin)?;
    let realm_use = realm_use();
    if realm_use == RealmUse::Unread {
        findings.mark_harmless(origin.location.clone());
    }
    let mut finding = finding(scheme, &realm, origin, realm_use)?;
    if origin.references().next().is_some() {
        finding.fix_data = FixData::PassedRealm;
    }
    if owning_directory(&origin.location.path).is_some() {
        // The realm is written in a GitHub workflow or settings file, so also point to the workflow
        // line that passes it in and to the tag that receives it.
        let mut steps = origin.references().map(|step| &step.location);
        if let Some(line) = steps.find(|location| is_workflow(&location.path)) {
            finding = finding.with_related("this workflow passes the realm", line.clone());
        }
        if let Some(key) = &tag.key {
            finding = finding.with_related("this tag receives the realm", key.clone());
        }
    }
    Some(finding)
}

/// Reports a malformed realm from a file outside the repository, without showing any part of it.
fn check_external(
    snapshot: &Snapshot,
    stack: &Stack,
    configured: &ResourceConfig,
) -> Option<Finding> {
    let (tag, scheme) = (configured.realm_tag(), configured.scheme);
    scheme.parse_realm(tag.external_text.as_ref()?).err()?;
    if resource_realm_use(snapshot, stack, configured) != RealmUse::Read {
        return None;
    }
    let key = (tag.key.clone()).filter(|it| !stack.external_files.contains(&it.path));
    let location = key.or_else(|| snapshot.resource_location(stack, configured.resource_id))?;
    let mut finding = CHECK
        .finding(location, "The realm is malformed")
        .with_label("its value isn't shown, because it comes from outside the repository")
        .with_note(CONSEQUENCE)
        .with_help(advise_valid_realm(scheme));
    finding.fix_data = FixData::WithoutFix;
    Some(finding)
}

/// An invalid realm, and what is wrong with it.
struct MalformedRealm {
    /// The realm itself or, if it is only partly known, the first invalid character in its known
    /// parts.
    text: String,
    title: String,
    error: RealmError,
}

impl MalformedRealm {
    /// Validates a realm and returns the problem, if any. If it has holes, only the text around
    /// them is checked.
    fn find(scheme: &TagScheme, partial: &PartialText, origin: &ValueOrigin) -> Option<Self> {
        let realm = partial.as_whole_text();
        let text = match realm {
            Some(realm) => realm.to_owned(),
            None => (partial.texts().flat_map(str::chars))
                .find(|it| templates::is_refused(scheme, *it))?
                .to_string(),
        };
        let error = scheme.parse_realm(&text).err()?;
        let title = match realm {
            None => "The realm is malformed, whatever its unknown parts are".to_owned(),
            // The value is computed, so the user won't see it spelled out in the source.
            Some(_) if origin.is_computed => {
                format!("The realm evaluates to {text:?}, which is malformed")
            }
            Some(_) => format!("The realm {text:?} is malformed"),
        };
        Some(Self { text, title, error })
    }
}

/// Describes what is wrong with a resource block's realm, using the first stack in which it is
/// malformed.
pub fn describe_malformed_realm(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: BlockId,
) -> Option<String> {
    snapshot.stacks_of(file).into_iter().find_map(|stack| {
        let stack = snapshot.stacks.plan(stack);
        stack.resource_configs.iter().find_map(|configured| {
            let own = stack.resource(configured.resource_id).base();
            let is_own = own.id() == block && own.file.path == file.path;
            if !is_own || resource_realm_use(snapshot, stack, configured) != RealmUse::Read {
                return None;
            }
            let tag = configured.realm_tag();
            let realm =
                MalformedRealm::find(configured.scheme, &tag.partial_text()?, tag.origin()?)?;
            Some(format!("{}: {}", realm.title, realm.error))
        })
    })
}

/// Builds the finding for a malformed realm, or returns `None` if the realm isn't used.
fn finding(
    scheme: &TagScheme,
    MalformedRealm { text, title, error }: &MalformedRealm,
    origin: &ValueOrigin,
    realm_use: RealmUse,
) -> Option<Finding> {
    let consequence = match realm_use {
        RealmUse::Unread => return None,
        RealmUse::Unknown => "gantrycd rejects this value as a realm",
        RealmUse::Read => CONSEQUENCE,
    };
    let finding = CHECK.finding(origin.location.clone(), title);
    Some(match scheme.refusal_by_cloud(text) {
        Some(refusal) => finding
            .with_label(refusal)
            .with_note("the apply would fail")
            .with_help("give the label a value that contains only `a-z`, `0-9`, `_` and `-`"),
        None => finding
            .with_label(error.to_string())
            .with_note(consequence)
            .with_help(advise_valid_realm(scheme)),
    })
}

fn advise_valid_realm(scheme: &TagScheme) -> String {
    format!("give the tag a value of {}", describe_valid_realms(scheme))
}

fn describe_valid_realms(scheme: &TagScheme) -> &'static str {
    if scheme.has_strict_values {
        "1 to 63 characters from `a-z 0-9 _ -`"
    } else {
        "1 to 64 characters from `A-Z a-z 0-9 . _ -`"
    }
}

fn resource_realm_use(snapshot: &Snapshot, stack: &Stack, configured: &ResourceConfig) -> RealmUse {
    let resource = stack.resource(configured.resource_id);
    let block = resource.base().block();
    // Look up the provider in the files that were read. Any files that Terragrunt adds can't make
    // the realm valid.
    let module = stack.node_module(configured.resource_id.module_node);
    let provider = module.provider_of(resource);
    let source = provider.and_then(|it| module.provider_source_in_read_files(&it.name));
    let takes_tags = source
        .zip(block.resource())
        .is_some_and(|(source, (_, resource_type, _))| {
            snapshot.registry.supports(&source)
                && missing_support(stack, resource_type, &source).is_none()
        });
    if block.is_opted_out || !takes_tags {
        return RealmUse::Unread;
    }
    realm_use_by_tags(configured.identity_tag(), &configured.provider.ignored_tags)
}

fn provider_realm_use(snapshot: &Snapshot, stack: &Stack, provider: &ProviderConfig) -> RealmUse {
    let module = stack.node_module(provider.module_node);
    let name = provider.block.block().label();
    let source = name.and_then(|it| module.provider_source_in_read_files(it));
    if !snapshot.supports(source.as_deref()) {
        return RealmUse::Unread;
    }
    realm_use_by_tags(&provider.default_tags.identity, &provider.ignored_tags)
}

fn realm_use_by_tags(identity: &Tag, ignored: &IgnoredTags) -> RealmUse {
    match identity.opts_out() {
        _ if ignored.matching_entry(REALM_TAG).is_some() => RealmUse::Unread,
        Some(true) => RealmUse::Unread,
        Some(false) if !ignored.may_ignore(REALM_TAG) => RealmUse::Read,
        _ => RealmUse::Unknown,
    }
}

/// Returns the strictest tag scheme that the realm at `location` has to satisfy. One value can feed
/// several providers, and Google labels allow fewer characters than tags.
fn strictest_scheme(snapshot: &Snapshot, location: &Location) -> Option<&'static TagScheme> {
    let stacks = snapshot.stacks_affected_by(&location.path).into_iter();
    let schemes =
        stacks.filter_map(|stack| realm_schemes(snapshot.stacks.plan(stack)).get(location));
    let strictest = schemes.copied().max_by_key(|it| it.has_strict_values);
    // If no stack evaluates the realm, infer the scheme from the realm keys that appear in the
    // enclosing block or top-level argument.
    strictest.or_else(|| {
        let file = snapshot.file(&location.path)?;
        let span = match file.block_at(location.span.start) {
            Some(block) => block.span,
            None => file.attribute_at(location.span.start)?.value.span,
        };
        let text = &file.code()[span.range()];
        snapshot
            .registry
            .tag_schemes()
            .filter(|it| text.contains(it.realm_key))
            .max_by_key(|it| it.has_strict_values)
    })
}

fn realm_schemes(stack: &Stack) -> &HashMap<Location, &'static TagScheme> {
    stack.realm_schemes.get_or_init(|| {
        let mut realms: Vec<_> = tag_keys::sections(stack)
            .filter_map(|(tags, scheme, _)| Some((tags.realm.origin()?.location.clone(), scheme)))
            .collect();
        // Sort strict schemes last, because the last entry for a location wins.
        realms.sort_by_key(|(_, scheme)| scheme.has_strict_values);
        realms.into_iter().collect()
    })
}

/// Offers up to two replacements: the most similar realm already in use, and a sanitized version of
/// the value (or of the stack's name, if the value is empty).
fn fixes(snapshot: &Snapshot, finding: &Finding) -> Option<Vec<Fix>> {
    if finding.fix_data == FixData::WithoutFix {
        return None;
    }
    let location = &finding.location;
    let file = snapshot.file(&location.path)?;
    let source = file.source();
    let written = source.slice(location.span);
    let is_empty = written == "\"\"";
    let range = location.span.range();
    let is_quoted =
        source.text()[..range.start].ends_with('"') && source.text()[range.end..].starts_with('"');
    let is_yaml_word = file.yaml().is_some() && written.lines().count() == 1;
    let scheme = strictest_scheme(snapshot, location)?;
    // A computed realm or a heredoc can't simply be replaced with a new string.
    if !is_empty && (!(is_quoted || is_yaml_word) || written.contains(['$', '%', '\\'])) {
        return Some(
            templates::fix(snapshot, scheme, location)
                .into_iter()
                .collect(),
        );
    }
    let suggestion = if is_empty {
        let stack = snapshot.stacks.try_plan(finding.stack()?)?;
        Realm::parse(&tag_fix::realm_from_stack_name(stack, scheme)).ok()
    } else {
        tag_fix::sanitize_realm(written, scheme)
    };
    let distance = |realm: &Realm| strsim::damerau_levenshtein(realm.as_str(), written);
    let similar = snapshot
        .realms()
        .keys()
        .filter(|realm| realm.as_str().len().abs_diff(written.chars().count()) <= 2)
        .filter(|realm| distance(realm) <= 2 && scheme.parse_realm(realm.as_str()).is_ok());
    let most_similar = similar.min_by_key(|realm| distance(realm));
    let mut realms: Vec<&Realm> = most_similar.into_iter().chain(&suggestion).collect();
    realms.dedup();
    let fixes = realms
        .into_iter()
        .filter_map(|it| realm_fix(snapshot, location, it.as_str()));
    Some(fixes.collect())
}
