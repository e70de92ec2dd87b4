//! A realm is not valid.
//!
//! A realm has 1 to 64 characters of `A-Z a-z 0-9 . _ -`, or in a label of Google at most 63 of
//! `a-z 0-9 _ -`. Resources with any other realm have no identity, so neither their duplicates nor
//! their dependencies are found. gantrycd does not correct the realm, because the result could be
//! that of other resources.
//!
//! `"team/${var.who}"` is reported even if `who` is unknown. A realm is not reported if unknown
//! tags after it in a `merge` may replace it.
//!
//! # Example
//!
//! ```hcl
//! #- emulators/bob/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = {
//!       "gantrycd:resource-identity-realm" = "localstack/bob"
//!                                             ^^^^^^^^^^^^^^ malformed-realm: it has the character `/`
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

mod literals;
mod templates;

use std::collections::HashMap;

use crate::engine::analysis::Snapshot;
use crate::engine::checks::fixes::realm_fix::realm_fix;
use crate::engine::checks::fixes::tag_fix;
use crate::engine::checks::{Check, CheckScope, Finding, Fix, FixData, Severity, StackFindings};
use crate::engine::plan::{
    IgnoredTags, ProviderConfig, ResolvedTagValue, ResourceConfig, Stack, Tag, missing_support,
};
use crate::identity::{REALM_TAG, Realm, RealmError, TagScheme};
use crate::inputs::config::ConfigFile;
use crate::inputs::github::paths::{is_workflow, owning_directory};
use crate::inputs::project::{StackId, is_editable};
use crate::language::eval::{Location, ValueOrigin};
use crate::language::syntax::BlockId;

use super::tag_keys;

pub(crate) const CHECK: Check = Check {
    code: "malformed-realm",
    page: include_str!("../../../../../docs/checks/malformed-realm.md"),
    severity: Severity::Error,
    scope: CheckScope::StackOrFile(check, literals::check_file),
    fixes: |snapshot, finding| fixes(snapshot, finding).unwrap_or_default(),
};

/// Whether gantrycd reads a realm tag.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RealmUse {
    Unread,
    /// An unknown value may opt out, or keep the tag out of the state.
    Unknown,
    Read,
}

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = &snapshot.stacks[stack];
    for configured in &stack.resource_configs {
        for location in configured
            .block_tags
            .iter()
            .filter_map(|(_, tag)| tag.location())
        {
            findings.mark_harmless(location.clone());
        }
        let realm_use = || resource_realm_use(snapshot, stack, configured);
        let (tag, scheme) = (configured.realm_tag(), configured.scheme);
        let Some(mut finding) = check_tag(snapshot, tag, scheme, realm_use, findings) else {
            continue;
        };
        if !is_editable(&finding.location.path) {
            let Some(call) = snapshot.resource_location(stack, configured.resource_id) else {
                continue;
            };
            finding.location = call;
        }
        let related = tag_keys::related_resource(snapshot, stack, configured, &finding);
        finding.related.extend(related);
        finding.address = configured.row.map(|row| stack.address(row).to_string());
        findings.report_for_resources(finding, 1);
    }
    // Also report providers without resources.
    for provider in &stack.provider_configs {
        let realm_use = || provider_realm_use(snapshot, stack, provider);
        let (tag, scheme) = (&provider.default_tags.realm, provider.scheme);
        if let Some(finding) = check_tag(snapshot, tag, scheme, realm_use, findings)
            && is_editable(&finding.location.path)
        {
            findings.report(finding);
        }
    }
    literals::mark_overridable(snapshot, stack, findings);
}

/// The finding for a malformed realm tag that gantrycd may read. Marks the tag as harmless if
/// gantrycd does not read it.
fn check_tag(
    snapshot: &Snapshot,
    tag: &Tag,
    scheme: &TagScheme,
    realm_use: impl FnOnce() -> RealmUse,
    findings: &mut StackFindings,
) -> Option<Finding> {
    let origin = tag.origin()?;
    if matches!(tag.value, ResolvedTagValue::Sensitive) {
        // `sensitive-declaration` reports it.
        findings.mark_harmless(origin.location.clone());
        return None;
    }
    let realm = MalformedRealm::find(snapshot, scheme, tag.text(), origin)?;
    let realm_use = realm_use();
    if realm_use == RealmUse::Unread {
        findings.mark_harmless(origin.location.clone());
    }
    let mut finding = finding(scheme, &realm, origin, realm_use)?;
    if origin.references().next().is_some() {
        finding.fix_data = FixData::PassedRealm;
    }
    if owning_directory(&origin.location.path).is_some() {
        // A workflow passes the realm: show that line of the workflow, and the tag.
        let mut steps = origin.references().map(|step| &step.location);
        if let Some(line) = steps.find(|location| is_workflow(&location.path)) {
            finding = finding.with_related("this workflow passes the realm", line.clone());
        }
        if let Some(key) = &tag.key {
            finding = finding.with_related("this tag gets the realm", key.clone());
        }
    }
    Some(finding)
}

/// A realm that gantrycd refuses.
struct MalformedRealm {
    /// The realm, or a refused character of an unknown one.
    text: String,
    title: String,
    error: RealmError,
}

impl MalformedRealm {
    /// `realm` is `None` if the value is unknown.
    fn find(
        snapshot: &Snapshot,
        scheme: &TagScheme,
        realm: Option<&str>,
        origin: &ValueOrigin,
    ) -> Option<Self> {
        let text = match realm {
            Some(realm) => realm.to_owned(),
            None => {
                let refused = templates::find_refused(snapshot, scheme, &origin.location);
                refused.first()?.character.to_string()
            }
        };
        let error = scheme.parse_realm(&text).err()?;
        let title = match realm {
            None => "The realm is malformed for each value of its unknown parts".to_owned(),
            // A computed realm does not appear literally in the text.
            Some(_) if origin.is_computed => {
                format!("The realm evaluates to {text:?}, which is malformed")
            }
            Some(_) => format!("The realm {text:?} is malformed"),
        };
        Some(Self { text, title, error })
    }
}

/// The problem with the realm of a resource block, in the first stack that has one.
pub(crate) fn describe_malformed_realm(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: BlockId,
) -> Option<String> {
    snapshot.stacks_of(file).into_iter().find_map(|stack| {
        let stack = &snapshot.stacks[stack];
        stack.resource_configs.iter().find_map(|configured| {
            let own = stack.resource(configured.resource_id).base();
            let is_own = own.id() == block && own.file.path == file.path;
            if !is_own || resource_realm_use(snapshot, stack, configured) != RealmUse::Read {
                return None;
            }
            let tag = configured.realm_tag();
            let realm =
                MalformedRealm::find(snapshot, configured.scheme, tag.text(), tag.origin()?)?;
            Some(format!("{}: {}", realm.title, realm.error))
        })
    })
}

/// `None` if the realm is unread.
fn finding(
    scheme: &TagScheme,
    MalformedRealm { text, title, error }: &MalformedRealm,
    origin: &ValueOrigin,
    realm_use: RealmUse,
) -> Option<Finding> {
    let consequence = match realm_use {
        RealmUse::Unread => return None,
        RealmUse::Unknown => "gantrycd does not accept it",
        RealmUse::Read => {
            "resources with this realm have no identity, so their duplicates are not found"
        }
    };
    let finding = CHECK.finding(origin.location.clone(), title);
    Some(match scheme.refusal_by_cloud(text) {
        Some(refusal) => finding
            .with_label(refusal)
            .with_note("the apply would fail")
            .with_help("use only `a-z`, `0-9`, `_` and `-`"),
        None => finding
            .with_label(error.to_string())
            .with_detail(consequence)
            .with_help(if scheme.has_strict_values {
                "use 1 to 63 characters of `a-z 0-9 _ -`"
            } else {
                "use 1 to 64 characters of `A-Z a-z 0-9 . _ -`"
            }),
    })
}

fn resource_realm_use(snapshot: &Snapshot, stack: &Stack, configured: &ResourceConfig) -> RealmUse {
    let resource = stack.resource(configured.resource_id);
    let block = resource.base().block();
    // Files that Terragrunt adds cannot make a realm valid.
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

/// The strictest spelling that the realm at a location must suit.
fn strictest_scheme(snapshot: &Snapshot, location: &Location) -> Option<&'static TagScheme> {
    let stacks = snapshot.stacks_affected_by(&location.path).into_iter();
    let schemes = stacks.filter_map(|stack| realm_schemes(&snapshot.stacks[stack]).get(location));
    let strictest = schemes.copied().max_by_key(|it| it.has_strict_values);
    // If no stack evaluates the realm, the keys in its block decide.
    strictest.or_else(|| {
        let block = snapshot.block_at(location)?;
        let text = &block.file.code()[block.block().span.range()];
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
        // The last entry for a location wins.
        realms.sort_by_key(|(_, scheme)| scheme.has_strict_values);
        realms.into_iter().collect()
    })
}

/// Offers the most similar realm that is in use, and a valid realm made from the text.
fn fixes(snapshot: &Snapshot, finding: &Finding) -> Option<Vec<Fix>> {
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
    // A computed realm, or one in a heredoc, cannot be replaced as a whole.
    if !is_empty && (!(is_quoted || is_yaml_word) || written.contains(['$', '%', '\\'])) {
        return Some(Vec::from_iter(templates::fix(snapshot, scheme, location)));
    }
    let suggestion = if is_empty {
        let stack = snapshot.stacks.get(finding.stack()?)?;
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

#[cfg(test)]
mod tests {
    use crate::fixture::{Fixture, actions, check, check_action, check_with_syntax_errors};

    #[test]
    fn fix_writes_a_similar_realm() {
        let text = |realm: &str| {
            format!(
                "resource \"aws_sqs_queue\" \"é\" {{\r\n  tags = {{ \"gantrycd:resource-identity-realm\" = \"{realm}\" }}\r\n}}\r\n"
            )
        };
        for (before, after) in [
            ("two$0 words", "two-words"),
            ("$0localstack/bob", "localstack-bob"),
            ("émile$0", "emile"),
            ("$0", "live-eu"),
        ] {
            check_action(
                &format!("#- live/eu/main.tf\n\u{feff}{}", text(before)),
                "Write",
                &format!("\u{feff}{}", text(after)),
            );
        }
        check_action(
            "#- main.tf.json\n{\"resource\": {\"aws_sqs_queue\": {\"q\": {\"tags\": {\"gantrycd:resource-identity-realm\": \"a$0/b\"}}}}}\n",
            "Write",
            "{\"resource\": {\"aws_sqs_queue\": {\"q\": {\"tags\": {\"gantrycd:resource-identity-realm\": \"a-b\"}}}}}\n",
        );
    }

    #[test]
    fn a_realm_in_use_comes_first() {
        let offered = actions(
            r#"
#- a/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q realm=local.bob
#- b/main.tf
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "local/$0bob" }
}
"#,
        );
        assert_eq!(offered, [r#"Write "local.bob""#, r#"Write "local-bob""#]);
    }

    #[test]
    fn no_fix_if_no_valid_realm_is_near() {
        for realm in [
            "\"${format(\"%070d\", 1)}$0/b\"",
            "lower(\"$0\")",
            "\"日本$0\"",
        ] {
            let offered = actions(&format!(
                "#- main.tf\nresource \"aws_sqs_queue\" \"q\" {{\n  tags = {{ \"gantrycd:resource-identity-realm\" = {realm} }}\n}}\n"
            ));
            assert_eq!(offered, [""; 0], "{realm}");
        }
    }

    #[test]
    fn in_own_tags() {
        check(
            r#"
#- main.tf
resource "aws_sqs_queue" "q" {
  tags = {
    Name                               = "q"
    "gantrycd:resource-identity-realm" = "two words"
                                          ^^^^^^^^^ malformed-realm: The realm "two words" is malformed: it has a space. Note: resources with this realm have no identity, so their duplicates are not found.
  }
}
resource "aws_sqs_queue" "empty" {
  tags = { "gantrycd:resource-identity-realm" = "" }
                                                ^^ malformed-realm: it is empty
}
resource "aws_sqs_queue" "long" {
  tags = { "gantrycd:resource-identity-realm" = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa" }
                                                 ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-realm: it has 65 of at most 64 characters
}
resource "aws_sqs_queue" "accent" {
  tags = { "é" = "é", "gantrycd:resource-identity-realm" = "émile" }
                                                            ^^^^^ malformed-realm: it has the character `é`
}
resource "aws_sqs_queue" "good" {
  tags = { "gantrycd:resource-identity-realm" = "null" }
}
resource "aws_sqs_queue" "unknown" {
  tags = { "gantrycd:resource-identity-realm" = var.realm }
}
resource "aws_sqs_queue" "dropped" {
  tags = { "gantrycd:resource-identity-realm" = null }
                                                ^^^^ bare-null
}
"#,
        );
    }

    #[test]
    fn in_default_tags_with_the_affected_resource() {
        let text = r#"
#- a/main.tf
provider "aws" {
  default_tags {
    tags = {
      "gantrycd:resource-identity-realm" = "a/b"
                                            ^^^ malformed-realm: The realm "a/b" is malformed: it has the character `/`.
    }
  }
}
provider "aws" {
  alias = "west"
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = "west" }
  }
}
resource "aws_sqs_queue" "q" {}
resource "aws_sqs_queue" "own" {
  tags = { "gantrycd:resource-identity-realm" = "mine" }
}
#- a/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q all-realm=a/b
aws_sqs_queue.own arn=arn:aws:sqs:eu-west-1:111122223333:o realm=mine
"#;
        check(text);
        let findings =
            crate::engine::checks::run(&Fixture::new(text).snapshot(), &Default::default());
        let related: Vec<_> = findings[0].related.iter().map(|it| &*it.message).collect();
        assert_eq!(related, ["aws_sqs_queue.q of a has this tag"]);
    }

    #[test]
    fn silent_if_gantrycd_does_not_read_it() {
        check(
            r#"
#- main.tf
# gantrycd:resource-identity: ignore=true
resource "aws_sqs_queue" "ignored" {
  tags = { "gantrycd:resource-identity-realm" = "a/b" }
}
resource "aws_sqs_queue" "opted_out" {
  tags = {
    "gantrycd:resource-identity"       = "null"
    "gantrycd:resource-identity-realm" = "a/b"
  }
}
resource "oracle_storage_bucket" "unsupported" {
  tags = { "gantrycd:resource-identity-realm" = "a/b" }
           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
}
data "aws_vpc" "filter" {
  provider = aws.other
  tags     = { Name = "x" }
}
data "aws_vpc" "wanted" {
  tags = { "gantrycd:resource-identity-realm" = "a/b" }
}
#- fork/main.tf
terraform {
  required_providers {
    aws = { source = "acme/aws" }
  }
}
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = "a/b" }
             ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
  }
}
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "a/b" }
           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
}
#- optout/main.tf
provider "aws" {
  default_tags {
    tags = {
      "gantrycd:resource-identity"       = ""
      "gantrycd:resource-identity-realm" = "a/b"
    }
  }
}
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "a/b" }
}
#- override/main.tf
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "a/b" }
}
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = "a/b" }
  }
}
#- override/main_override.tf
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "ab" }
}
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = "ab" }
  }
}
"#,
        );
    }

    #[test]
    fn a_module_that_two_stacks_use_has_one_finding() {
        check(
            r#"
#- a/main.tf
module "q" {
  source = "../q"
}
#- b/main.tf
module "q" {
  source = "../q"
}
#- q/main.tf
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "a/b" }
                                                 ^^^ malformed-realm
}
"#,
        );
    }

    #[test]
    fn in_a_local_that_reaches_many_resources_of_several_stacks() {
        let text = r#"
#- a/main.tf
module "m" {
  source = "../m"
}
#- b/main.tf
module "m" {
  source = "../m"
}
#- m/main.tf
locals {
  common = {
    Team                               = "x"
    "gantrycd:resource-identity-realm" = "a/b"
                                          ^^^ malformed-realm: The realm "a/b" is malformed: it has the character `/`.
  }
  tags = merge(local.common, { Name = "q" })
}
resource "aws_sqs_queue" "q" {
  count = 2
  tags  = local.tags
}
resource "aws_sns_topic" "t" {
  tags = merge({ "gantrycd:resource-identity-realm" = "over" }, local.tags)
}
resource "aws_sqs_queue" "own" {
  tags = merge(local.tags, { "gantrycd:resource-identity-realm" = "ab" })
}
resource "aws_sqs_queue" "unknown" {
  tags = merge(local.tags, var.tags)
}
variable "tags" {
  type = map(string)
}
"#;
        check(text);
        let findings =
            crate::engine::checks::run(&Fixture::new(text).snapshot(), &Default::default());
        let related: Vec<_> = findings[0].related.iter().map(|it| &*it.message).collect();
        assert_eq!(
            related,
            [
                "aws_sns_topic.t of a has this tag",
                "aws_sqs_queue.q of a has this tag"
            ]
        );
    }

    #[test]
    fn related_locations_are_limited() {
        let queues: String = (0..40)
            .map(|index| {
                format!("resource \"aws_sqs_queue\" \"q{index:02}\" {{\n  tags = local.tags\n}}\n")
            })
            .collect();
        let stack =
            |name: &str| format!("#- {name}/main.tf\nmodule \"m\" {{\n  source = \"../m\"\n}}\n");
        let text = format!(
            "{}{}{}#- m/main.tf\nlocals {{\n  tags = {{ \"gantrycd:resource-identity-realm\" = \"a/b\" }}\n}}\n{queues}",
            stack("a"),
            stack("b"),
            stack("c"),
        );
        let findings =
            crate::engine::checks::run(&Fixture::new(&text).snapshot(), &Default::default());
        let [finding] = &findings[..] else {
            panic!("{findings:#?}");
        };
        assert_eq!(finding.related.len(), 20);
        assert_eq!(
            finding.related[19].message,
            "aws_sqs_queue.q19 of a has this tag, and 20 more"
        );
    }

    #[test]
    fn variable_is_reported_at_the_caller() {
        check(
            r#"
#- a/main.tf
module "m" {
  source = "../m"
  realm  = "a/b"
            ^^^ malformed-realm: The realm "a/b" is malformed
}
module "good" {
  source = "../m"
}
#- m/main.tf
variable "realm" {
  default = "fine"
}
resource "aws_sqs_queue" "q" {
  tags = {
    "gantrycd:resource-identity-realm" = var.realm
  }
}
"#,
        );
    }

    #[test]
    fn in_files_that_give_variables_their_values() {
        let main = r#"
#- a/main.tf
variable "realm" {
  default = "default/ed"
}
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = var.realm }
  }
}
"#;
        check(&format!(
            "{main}#- a/terraform.tfvars\nrealm = \"a/b\"\n         ^^^ malformed-realm\n"
        ));
        // Later files override earlier ones.
        check(&format!(
            "{main}#- a/terraform.tfvars\nrealm = \"a/b\"\n#- a/z.auto.tfvars.json\n{{\"realm\": \"c/d\"}}\n           ^^^ malformed-realm\n#- a/y.auto.tfvars\nrealm = \"e/f\"\n"
        ));
        // It is unknown which file `-var-file` names.
        check(&format!(
            "{main}#- a/terraform.tfvars\nrealm = \"a/b\"\n#- a/env/prod.tfvars\nrealm = \"g/h\"\n"
        ));
        // gantrycd.hcl overrides these files, and its `stack` blocks override its other variables.
        check(&format!(
            "{main}#- a/terraform.tfvars\nrealm = \"a/b\"\n#- gantrycd.hcl\nvariables = {{ realm = \"c/d\" }}\n                       ^^^ malformed-realm\n"
        ));
        check(&format!(
            "{main}#- gantrycd.hcl\nvariables = {{ realm = \"c/d\" }}\nstack \"a\" {{\n  variables = {{ realm = \"e/f\" }}\n                         ^^^ malformed-realm\n}}\nstack \"b\" {{\n  variables = {{ realm = \"g/h\" }}\n}}\n#- b/main.tf\n"
        ));
        check(&main.replace(
            "\"default/ed\"",
            "\"default/ed\"\n             ^^^^^^^^^^ malformed-realm",
        ));
    }

    #[test]
    fn unsaved_text_of_these_files_counts() {
        let fixture = Fixture::new(
            "#- a/main.tf\nvariable \"realm\" {}\nprovider \"aws\" {\n  default_tags {\n    tags = { \"gantrycd:resource-identity-realm\" = var.realm }\n  }\n}\n#- a/terraform.tfvars\nrealm = \"fine\"\n",
        );
        let mut workspace = fixture.workspace();
        let mut analyzer = crate::engine::analysis::Analyzer::default();
        let mut paths = |workspace: &mut crate::inputs::project::Workspace| {
            let (snapshot, _) = analyzer.update(workspace);
            let findings = crate::engine::checks::run(&snapshot, &Default::default());
            let paths = findings
                .iter()
                .map(|it| snapshot.relative(&it.location.path));
            paths.collect::<Vec<_>>()
        };
        assert!(paths(&mut workspace).is_empty());
        for (name, text) in [
            ("a/terraform.tfvars", "realm = \"a/b\"\n"),
            ("gantrycd.hcl", "variables = { realm = \"a/b\" }\n"),
        ] {
            let path = fixture.path(name);
            assert!(workspace.open_document(&path, crate::base::text::Source::new(text)));
            assert_eq!(paths(&mut workspace), [Box::from(name)]);
            workspace.close_document(&path);
            assert!(paths(&mut workspace).is_empty(), "{name}");
        }
    }

    #[test]
    fn computed_realm_is_reported_at_the_expression() {
        check(
            r#"
#- main.tf
variable "who" {
  default = "al ice"
}
resource "aws_sqs_queue" "q" {
  tags = {
    "gantrycd:resource-identity-realm" = "localstack-${var.who}"
                                         ^^^^^^^^^^^^^^^^^^^^^^^ malformed-realm: The realm evaluates to "localstack-al ice", which is malformed: it has a space.
  }
}
resource "aws_sqs_queue" "each" {
  for_each = toset(["x", "y z"])
                          ^^^ malformed-realm: "y z"
  tags = {
    "gantrycd:resource-identity-realm" = each.key
  }
}
"#,
        );
    }

    #[test]
    fn in_json_configuration() {
        check(
            r#"
#- main.tf.json
{
  "provider": {
    "aws": [{
      "default_tags": {
        "tags": { "gantrycd:resource-identity-realm": "a/b" }
                                                       ^^^ malformed-realm
      }
    }, {
      "alias": "west",
      "default_tags": [{ "tags": { "gantrycd:resource-identity-realm": "west" } }]
    }]
  },
  "resource": {
    "aws_sqs_queue": {
      "q": {
        "//": "a comment",
        "tags": { "gantrycd:resource-identity-realm": "${local.realm}" }
      }
    }
  },
  "locals": { "realm": "c/d" }
                        ^^^ malformed-realm
}
"#,
        );
    }

    #[test]
    fn override_file_wins() {
        check(
            r#"
#- main.tf
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "a/b" }
}
provider "aws" {
  region = "eu-west-1"
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = "good" }
  }
}
#- main_override.tf
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "c/d" }
                                                 ^^^ malformed-realm
}
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = "e/f" }
                                                   ^^^ malformed-realm
  }
}
"#,
        );
    }

    /// Terragrunt writes files and gives variables their values before it runs Terraform.
    #[test]
    fn the_defaults_of_a_possible_source_of_terragrunt_are_unknown() {
        check(
            r#"
#- live/dns/terragrunt.hcl
terraform {
  source = get_env("SOURCE")
}
#- modules/dns/main.tf
variable "realm" {
  default = "a/b"
}
resource "aws_route53_zone" "z" {
  tags = { "gantrycd:resource-identity-realm" = var.realm }
}
#- whole/main.tf
terraform {
  backend "gcs" { bucket = "states" }
}
variable "realm" {
  default = "a/b"
             ^^^ malformed-realm
}
resource "aws_route53_zone" "z" {
  tags = { "gantrycd:resource-identity-realm" = var.realm }
}
"#,
        );
    }

    #[test]
    fn span_in_a_json_template() {
        check(
            r#"
#- main.tf.json
{
  "resource": { "aws_sqs_queue": { "q": {
    "tags": { "gantrycd:resource-identity-realm": "${\u0022a/b\u0022}" }
                                                           ^^^ malformed-realm
  }, "r": {
    "tags": { "gantrycd:resource-identity-realm": "${join(\"/\", [\"c\", \"d\"])}" }
                                                     ^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-realm: evaluates to "c/d"
  }, "typed": {
    "tags": { "gantrycd:resource-identity-realm": "${var.realm}" }
  } } },
  "variable": { "realm": { "type": "string", "default": "${x}" } }
                                                         ^^^^ malformed-realm: has the character `$`
}
"#,
        );
    }

    #[test]
    fn a_broken_neighbour_does_not_hide_it() {
        check_with_syntax_errors(
            r#"
#- main.tf
resource "aws_sqs_queue" "broken" {
  name = "unclosed
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "a/b" }
                                                 ^^^ malformed-realm
}
"#,
        );
    }

    #[test]
    fn span_with_crlf_and_byte_order_mark() {
        check(
            "#- main.tf\n\u{feff}resource \"aws_sqs_queue\" \"q\" {\r\n  tags = { \"gantrycd:resource-identity-realm\" = \"ü\" }\r\n                                                 ^ malformed-realm\n}\r\n",
        );
    }

    #[test]
    fn silent_if_an_overriding_file_has_syntax_errors() {
        let main = r#"
#- main.tf
variable "realm" {
  default = "a/b"
}
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = var.realm }
}
"#;
        let resource = r#"
#- main.tf
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "a/b" }
}
"#;
        for file in [
            "#- gantrycd.hcl\nvariables = { realm = \"ok }\n",
            "#- gantrycd.hcl\nvariables {\n  realm = \"ok\"\n}\n",
            "#- gantrycd.hcl\nvariables = \n",
            "#- gantrycd.hcl\nstack \".\" {\n  variables = { realm = \"ok }\n}\n",
            "#- gantrycd.hcl\nstack \".\" {\n  variables {\n    realm = \"ok\"\n  }\n}\n",
            // UTF-16
            "#- gantrycd.hcl\nv\0a\0r\0\n",
            "#- terraform.tfvars\nrealm = \"ok\n",
            "#- terraform.tfvars\nrealm = \"c/d\"\n#- z.auto.tfvars\nrealm\n",
        ] {
            check_with_syntax_errors(&format!("{main}{file}"));
        }
        check_with_syntax_errors(&format!(
            "{resource}#- main_override.tf\nresource \"aws_sqs_queue\" \"q {{\n  tags = {{}}\n}}\n"
        ));
        check_with_syntax_errors(&main.replace("default", "ephemeral = true\n  default"));
    }

    #[test]
    fn sensitive_key_stays_hidden() {
        let each = |set: &str| {
            format!(
                "#- main.tf\nvariable \"s\" {{\n  sensitive = true\n  default = [\"a/b\"]\n}}\nresource \"aws_sqs_queue\" \"q\" {{\n  for_each = {set}\n  tags = {{ \"gantrycd:resource-identity-realm\" = each.key }}\n}}\n"
            )
        };
        check(&each("toset(var.s)"));
        check(&each("toset([for it in var.s : it])"));
        check(&each("{ for it in var.s : it => 1 }"));
    }

    #[test]
    fn default_is_unknown_beside_an_unreadable_tfvars_file() {
        let text = "#- main.tf\nvariable \"realm\" {\n  default = \"a/b\"\n}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = { \"gantrycd:resource-identity-realm\" = var.realm }\n}\n#- terraform.tfvars\n";
        let fixture = Fixture::new(text);
        let codes = || {
            let findings = crate::engine::checks::run(&fixture.snapshot(), &Default::default());
            Vec::from_iter(findings.iter().map(|it| it.code))
        };
        assert_eq!(codes(), ["malformed-realm"]);
        // UTF-16
        std::fs::write(fixture.path("terraform.tfvars"), b"\xff\xfer\0e\0").unwrap();
        assert_eq!(codes(), ["unreadable-file"]);
    }

    #[test]
    fn unknown_tags_hide_it_only_if_they_may_replace_it() {
        check(
            r#"
#- main.tf
variable "tags" {}
locals {
  realms = ["a b", "c d", "e f"]
             ^^^ malformed-realm: it has a space. Note: gantrycd does not accept it.
                    ^^^ malformed-realm: it has a space. Note: gantrycd does not accept it.
}
provider "aws" {
  default_tags {
    tags = merge(var.tags, { "gantrycd:resource-identity-realm" = local.realms[0] })
  }
}
resource "aws_sqs_queue" "last" {
  tags = merge(var.tags, { "gantrycd:resource-identity-realm" = local.realms[1] })
}
resource "aws_sqs_queue" "first" {
  tags = merge({ "gantrycd:resource-identity-realm" = local.realms[2] }, var.tags)
}
resource "aws_sqs_queue" "opted_out" {
  tags = merge(var.tags, {
    "gantrycd:resource-identity"       = "null"
    "gantrycd:resource-identity-realm" = local.realms[2]
  })
}
"#,
        );
    }

    #[test]
    fn a_literal_does_not_depend_on_terragrunt() {
        check(
            r#"
#- modules/dns/terragrunt.hcl
terraform { source = get_env("SOURCE") }
#- modules/dns/main.tf
locals {
  own     = "a/b"
             ^^^ malformed-realm: gantrycd does not accept it.
  default = "c/d"
             ^^^ malformed-realm
}
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = local.default }
  }
}
resource "aws_route53_zone" "z" {
  tags = { "gantrycd:resource-identity-realm" = local.own }
}
resource "acme_zone" "unsupported" {
  tags = { "gantrycd:resource-identity-realm" = "e/f" }
}
"#,
        );
    }

    #[test]
    fn the_message_counts_resources_if_there_are_several() {
        let ending = |stacks: &str, count: usize| {
            let fixture = Fixture::new(&format!(
                "{stacks}#- m/main.tf\nresource \"aws_sqs_queue\" \"q\" {{\n  count = {count}\n  tags = {{ \"gantrycd:resource-identity-realm\" = \"a/b\" }}\n}}\n"
            ));
            let findings = crate::engine::checks::run(&fixture.snapshot(), &Default::default());
            String::from_iter(findings[0].notes().skip(1))
        };
        assert_eq!(
            ending(crate::fixture::TWO_STACKS, 3),
            "this affects 6 resources in 2 stacks"
        );
        assert_eq!(ending("", 2), "this affects 2 resources in 1 stack");
        assert_eq!(ending("", 1), "");
    }
}
