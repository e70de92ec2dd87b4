//! A resource can't inherit your realm because its type doesn't support tags.
//!
//! The realm tag distinguishes objects with the same ID, so without it, resources in separate
//! emulators can look like duplicates. Untaggable types can't inherit the opt-out tag either.
//!
//! # Example
//!
//! ```hcl
//! #- emulators/alice/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = {
//!       "gantrycd:resource-identity-realm" = "localstack-alice"
//!     }
//!   }
//! }
//!
//! resource "aws_kms_alias" "app" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: The realm `localstack-alice`
//!   name = "alias/app"
//! }
//! #- emulators/alice/terraform.tfstate
//! aws_kms_alias.app arn=arn:aws:kms:eu-west-1:000000000000:alias/app untaggable
//! ```
//!
//! # Fixed
//!
//! If this causes a false positive, add an ignore comment. For a
//! [downloaded module](../reference/identity.md#downloaded-modules), put it above the module call.
//!
//! ```hcl
//! #- emulators/alice/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = {
//!       "gantrycd:resource-identity-realm" = "localstack-alice"
//!     }
//!   }
//! }
//!
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_kms_alias" "app" {
//!   name = "alias/app"
//! }
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::quote;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, Identity};
use gantrycd_inputs::project::{StackId, is_editable};
use gantrycd_plan::{ResourceConfig, Stack};

use super::tag_keys;
use crate::fixes;
use crate::fixes::tag_reach;
use crate::fixes::tag_reach::{
    UnreachedTag, find_identity, find_unreached_tag, is_effective, quote_declaration,
};
use crate::model::{Check, CheckScope, Finding, Fix, FixData, Severity, StackFindings};

pub(crate) const CHECK: Check = Check {
    code: "declaration-does-not-reach",
    page: include_str!("../../../../../docs/checks/declaration-does-not-reach.md"),
    severity: Severity::Information,
    scope: CheckScope::Stack(check),
    fixes,
};

fn check(snapshot: &Snapshot, stack_id: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack_id);
    let effective: BTreeSet<_> = tag_reach::effective_keys(snapshot, stack).collect();
    if stack
        .resource_configs
        .iter()
        .any(|it| !it.provider.default_tags.is_empty())
    {
        // With default tags, the loop below reads every row, and unpacking them all at once is
        // faster.
        stack.rows.unpack_all();
    }
    for configured in &stack.resource_configs {
        if let Some(tag) = find_unreached_tag(snapshot, stack, configured)
            && let Some(finding) = finding(snapshot, stack, configured, &tag)
        {
            let block = Some(
                stack
                    .resource(configured.resource_id)
                    .base()
                    .header_location(),
            );
            // If a key in a shared map has no effect in any stack, `untaggable-type` reports it
            // instead.
            match tag.shared_key.filter(|key| !effective.contains(key)) {
                Some(key) => findings.report_if_effective(finding, block, key),
                None => findings.report_about(finding, block),
            }
        }
    }
    for key in effective {
        findings.mark_effective(key.clone());
    }
}

/// Drops this check's findings for blocks that also have a harmful duplicate, because only the
/// duplicate's finding can tell whether an ignore comment is the right advice. `findings` must
/// belong to a single file.
pub(crate) fn drop_notes_at_duplicates(findings: &mut Vec<&Arc<Finding>>) {
    if findings.iter().all(|finding| finding.code != CHECK.code) {
        return;
    }
    // Findings for several blocks can be shown on the same module call, so the location alone
    // doesn't identify a block.
    let block = |finding: &Finding| {
        let address = Address::parse(finding.address.as_deref()?)?;
        Some((
            finding.location.clone(),
            address.resource_type,
            address.name,
        ))
    };
    let duplicates = findings
        .iter()
        .filter(|finding| finding.object().is_some() && finding.harm().is_some());
    let duplicates: BTreeSet<_> = duplicates.filter_map(|finding| block(finding)).collect();
    findings.retain(|finding| {
        finding.code != CHECK.code || block(finding).is_none_or(|own| !duplicates.contains(&own))
    });
}

fn finding(
    snapshot: &Snapshot,
    stack: &Stack,
    configured: &ResourceConfig,
    tag: &UnreachedTag,
) -> Option<Finding> {
    let block = stack.resource(configured.resource_id).base();
    let (_, resource_type, name) = block.resource()?;
    let address = match configured.row {
        Some(row) => stack.address(row).to_string(),
        None => {
            let calls = stack
                .tree
                .as_ref()?
                .call_path(configured.resource_id.module_node);
            let module: String = calls
                .iter()
                .flat_map(|call| ["module.", call, "."])
                .collect();
            format!("{module}{resource_type}.{name}")
        }
    };
    let declaration = quote_declaration(&tag.declaration);
    let section = match tag.provider {
        Some(_) => quote(tag.section()),
        None => tag.section().to_owned(),
    };
    let title = format!(
        "The {declaration} in {section} doesn't apply to {}",
        quote(&address)
    );
    let identity = match find_identity(stack, configured) {
        Some(Identity { id, .. }) => format!("its identity is `{id}`, without a realm"),
        None => "its identity won't include a realm".to_owned(),
    };
    let mut finding = CHECK
        .finding(
            snapshot.resource_location(stack, configured.resource_id)?,
            title,
        )
        .with_label(tag_keys::describe_support(
            resource_type,
            tag.tagging,
            &tag.evidence,
        ))
        .with_note("an object with the same ID in another stack would be reported as a duplicate")
        .with_detail(identity)
        .with_help(if is_editable(&block.file.path) {
            tag_keys::advise_ignore_comment()
        } else {
            "to suppress duplicates in this module, add an ignore comment above the module call"
                .to_owned()
        });
    finding.other_evidence_stacks = vec![stack.id];
    finding.address = Some(address);
    finding.parties = vec![match configured.row {
        Some(row) => RowRef {
            stack: stack.id,
            row,
        }
        .into(),
        None => stack.id.into(),
    }];
    let related = match &tag.provider {
        Some(provider) => format!("provider `{provider}` sets the {declaration} here"),
        None => format!("the shared map sets the {declaration} here"),
    };
    Some(finding.with_related(related, tag.location.clone()))
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let mut fixes = fixes::ignore_fixes(snapshot, finding);
    if finding.fix_data != FixData::WithoutSharedFix {
        fixes.extend(ignore_all_fix(snapshot, finding));
    }
    fixes
}

/// Builds a fix that adds an ignore comment to every resource in the finding's file that can't
/// inherit the realm or opt-out tag. Returns `None` unless there are at least two.
pub(crate) fn ignore_all_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let path = &finding.location.path;
    let stacks = match &finding.fix_data {
        FixData::UnreachedIn(stacks) => stacks.clone(),
        _ => finding.stack().into_iter().collect::<BTreeSet<_>>(),
    };
    let mut blocks = BTreeMap::new();
    let mut sections = BTreeSet::new();
    for id in stacks {
        let stack = snapshot.stacks.plan(id);
        for configured in &stack.resource_configs {
            let block = stack.resource(configured.resource_id).base();
            if block.file.path == *path
                && !blocks.contains_key(&block.block().span)
                && let Some(tag) = find_unreached_tag(snapshot, stack, configured)
                && is_effective(snapshot, id, &tag)
            {
                sections.insert(tag.scheme.defaults_name());
                blocks.insert(block.block().span, block);
            }
        }
    }
    let comments = blocks
        .into_values()
        .filter_map(|block| fixes::ignore_comment_fix(snapshot, block));
    let edits: Vec<_> = comments.flat_map(|fix| fix.edits).collect();
    let count = edits.len();
    let sections = sections.into_iter().collect::<Vec<_>>().join(" and ");
    let title = format!("Ignore all {count} resources in this file that can't inherit {sections}");
    (count > 1).then(|| Fix::new(title, edits))
}
