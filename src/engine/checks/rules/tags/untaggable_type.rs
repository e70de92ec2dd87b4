//! A resource has a gantrycd tag or label, but its type doesn't support them.
//!
//! gantrycd can't read the tag, so it has no effect. If the type has no `tags` argument at all, the
//! plan fails too.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! resource "aws_autoscaling_group" "web" {
//!   min_size = 1
//!   max_size = 3
//!
//!   tag {
//!     key                 = "gantrycd:resource-identity"
//!                            ^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: defines tags as blocks
//!     value               = "null"
//!     propagate_at_launch = false
//!   }
//! }
//! ```
//!
//! # Fixed
//!
//! Delete the tag. To opt the resource out, use an ignore comment instead:
//!
//! ```hcl
//! #- main.tf
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_autoscaling_group" "web" {
//!   min_size = 1
//!   max_size = 3
//! }
//! ```

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::{NoIdentity, TagScheme};
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::{ResourceId, StackId, TagSupport, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::ExpressionKind;
use gantrycd_plan::missing_support;
use rustc_hash::FxHashMap;

use super::tag_keys;
use crate::fixes;
use crate::fixes::tag_reach;
use crate::fixes::tag_reach::UnreadTags;
use crate::model::{Check, CheckScope, Edit, Finding, Fix, Severity, StackFindings};
use crate::rules::comments::unused_ignore;

pub(crate) const CHECK: Check = Check {
    code: "untaggable-type",
    page: include_str!("../../../../../docs/checks/untaggable-type.md"),
    severity: Severity::Warning,
    scope: CheckScope::Stack(check),
    fixes,
};

fn check(snapshot: &Snapshot, stack_id: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack_id);
    // A block can have thousands of instances, so work out only once per block whether they all
    // lack an identity anyway.
    let mut refusals: FxHashMap<ResourceId, Option<NoIdentity>> = FxHashMap::default();
    for configured in &stack.resource_configs {
        let keys = configured
            .written_tags()
            .filter_map(|(key, tag)| Some((key, tag.key.as_ref()?)));
        // Report misspelled keys too, since correcting the spelling wouldn't help on this type.
        // Skip keys defined outside the block, because a shared map may be useful elsewhere.
        let misspelled = configured
            .own_tags
            .unrecognized_keys
            .iter()
            .filter_map(|key| {
                let block = stack.resource(configured.resource_id).base();
                let is_own = key.location.path == block.file.path
                    && block.block().span.contains(key.location.span);
                is_own.then_some((key.intended_key?, &key.location))
            });
        let keys: Vec<_> = keys
            .chain(misspelled)
            .filter(|(_, location)| is_editable(&location.path))
            .collect();
        if keys.is_empty() {
            continue;
        }
        let id = configured.resource_id;
        let (Err(UnreadTags::Untaggable(tagging, evidence)), Some((_, resource_type, _))) = (
            tag_reach::check_tags_read(snapshot, stack, configured),
            stack.resource(id).base().resource(),
        ) else {
            continue;
        };
        let refusal = refusals.entry(id).or_insert_with(|| {
            let rows = stack.rows_of_resource(id).map(|row| RowRef {
                stack: stack_id,
                row,
            });
            unused_ignore::no_identity_reason_for_all(snapshot, rows)
        });
        let argument = configured.scheme.own;
        let fails = tagging == TagSupport::None && stack.resource(id).attribute(argument).is_some();
        for (key, location) in keys {
            let mut finding = CHECK
                .finding(location.clone(), format!("`{key}` has no effect"))
                .with_label(tag_keys::describe_support(
                    resource_type,
                    tagging,
                    &evidence,
                ));
            if fails {
                finding = finding
                    .with_note(format!(
                        "the plan fails, because `{argument}` is an unsupported argument"
                    ))
                    .with_help(format!("delete `{argument}`"));
            }
            let mut finding = match refusal {
                None if fails => finding,
                None => finding
                    .with_note("the resource is checked for duplicates as if this tag weren't set")
                    .with_help(tag_keys::advise_ignore_comment()),
                Some(reason) => {
                    finding.with_note(format!("this resource has no identity anyway: {reason}"))
                }
            };
            let related = tag_keys::related_resource(snapshot, stack, configured, &finding);
            finding.text.related.extend(related);
            finding.address = configured.row.map(|row| stack.address(row).to_string());
            findings.report_for_resources(finding, 1);
        }
    }
    for key in tag_reach::effective_keys(snapshot, stack) {
        findings.suppress(key.clone());
    }
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let related = finding.text.related.iter().map(|related| &related.location);
    let locations = [&finding.location].into_iter().chain(related);
    let fixes = locations.filter_map(|it| block_fixes(snapshot, &snapshot.block_at(it)?));
    fixes.flatten().collect()
}

/// Builds the fixes for a resource block: deleting the tags argument if Terraform would reject it,
/// and adding an ignore comment unless none of the block's instances has an identity anyway.
fn block_fixes(snapshot: &Snapshot, block: &BlockRef) -> Option<Vec<Fix>> {
    let (_, resource_type, name) = block.resource()?;
    let rows = snapshot.rows_of(&block.file, block.id());
    let mut ignore = match unused_ignore::no_identity_reason_for_all(snapshot, rows) {
        Some(_) => None,
        None => fixes::ignore_comment_fix(snapshot, block),
    };
    let argument = TagScheme::for_type(resource_type).own;
    if block.body().attribute(argument).is_none() || !lacks_tags(snapshot, block, resource_type) {
        return Some(ignore.into_iter().collect());
    }
    let mut deletions = vec![delete_argument(block, argument)?];
    deletions.extend(remove_from_ignore_changes(block, argument));
    if let Some(ignore) = &mut ignore {
        ignore.title += &format!(", and delete its {argument}");
        ignore.edits.extend(deletions.clone());
    }
    let delete = Fix::new(
        format!("Delete the {argument} of {resource_type}.{name}"),
        deletions,
    );
    Some([delete].into_iter().chain(ignore).collect())
}

/// Whether a block's resource type lacks tags in every stack that uses the block. The stacks can
/// differ because they may use different provider versions.
fn lacks_tags(snapshot: &Snapshot, block: &BlockRef, resource_type: &str) -> bool {
    let mut supports = snapshot.nodes_of_linked_file(&block.file).map(|at| {
        let module = &snapshot.module_node(*at).module;
        let (mode, _, name) = block.resource()?;
        let provider = module.provider_of(module.resource(mode, resource_type, name)?)?;
        missing_support(
            snapshot.stacks.plan(at.stack),
            resource_type,
            &module.provider_source(&provider.name)?,
        )
    });
    supports.all(|support| matches!(support, Some((TagSupport::None, _))))
}

/// Removes the argument `name` from a block's `ignore_changes`, where Terraform would also reject
/// it.
fn remove_from_ignore_changes(block: &BlockRef, name: &str) -> Option<Edit> {
    let source = block.file.source();
    let body = block.body();
    let list = body
        .blocks("lifecycle")
        .next()?
        .body
        .attribute("ignore_changes")?;
    let ExpressionKind::Tuple(entries) = &list.kind else {
        return None;
    };
    let mut kept: Vec<_> = entries
        .iter()
        .map(|entry| source.slice(entry.span))
        .collect();
    kept.retain(|entry| entry.split(['.', '[']).next() != Some(name));
    (kept.len() < entries.len()).then(|| {
        Edit::new(
            Location::new(&block.file.path, list.span),
            format!("[{}]", kept.join(", ")),
        )
    })
}

/// Deletes an argument along with the whitespace before it. Returns `None` for JSON files.
fn delete_argument(block: &BlockRef, name: &str) -> Option<Edit> {
    let source = block.file.syntax()?.source();
    let body = block.body();
    let argument = body.attributes.iter().find(|it| it.name.text == name)?;
    let start = source.slice(0..argument.name.span.start).trim_end().len() as u32;
    let location = Location::new(&block.file.path, (start..argument.value.span.end).into());
    Some(Edit::new(location, ""))
}
