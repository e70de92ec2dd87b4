//! A resource has tags or labels, but its type doesn't support them.
//!
//! If the type has no `tags` argument, the plan fails. This is reported on any block, even in a
//! module that nothing calls.
//!
//! If your lock file or version constraint selects a provider that our table doesn't cover, this is
//! only a note, because a few types gain tags every year. After `init`, run `gantrycd-ls refresh` to
//! let your provider's own schema decide.
//!
//! Some types do take tags, but in a form that gantrycd can't read, such as `tag` blocks. A gantrycd
//! tag has no effect there.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! resource "aws_kms_alias" "main" {
//!   name = "alias/main"
//!   tags = { Env = "dev" }
//!   ^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: doesn't support tags
//! }
//!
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
//! Delete the tags. To opt the resource out, use an ignore comment instead:
//!
//! ```hcl
//! #- main.tf
//! resource "aws_kms_alias" "main" {
//!   name = "alias/main"
//! }
//!
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_autoscaling_group" "web" {
//!   min_size = 1
//!   max_size = 3
//! }
//! ```

mod rejected_argument;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::{NoIdentity, TagScheme};
use gantrycd_inputs::config::{BlockRef, mentions_gantrycd_tag};
use gantrycd_inputs::project::{ResourceId, StackId, is_editable};
use rustc_hash::FxHashMap;

use super::tag_keys;
use crate::fixes;
use crate::fixes::tag_reach;
use crate::fixes::tag_reach::UnreadTags;
use crate::model::{Check, CheckScope, Finding, Fix, Severity, StackFindings};
use crate::rules::comments::unused_ignore;

pub(crate) const CHECK: Check = Check {
    code: "untaggable-type",
    page: include_str!("../../../../../docs/checks/untaggable-type.md"),
    severity: Severity::Warning,
    scope: CheckScope::StackOrFile(check, rejected_argument::check_file),
    fixes,
};

fn check(snapshot: &Snapshot, stack_id: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack_id);
    let mut warned = Vec::new();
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
        let id = configured.resource_id;
        let module = stack.node_module(id.module_node);
        // An argument that is certainly rejected has its own warning, whatever keys it contains.
        if keys.is_empty()
            || rejected_argument::find_rejection(
                &snapshot.registry,
                stack,
                module,
                stack.resource(id),
            )
            .is_some_and(|it| it.is_certain)
        {
            continue;
        }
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
        for (key, location) in keys {
            let finding = CHECK
                .finding(location.clone(), format!("`{key}` has no effect"))
                .with_label(tag_keys::describe_support(
                    resource_type,
                    tagging,
                    &evidence,
                ));
            let mut finding = match refusal {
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
            warned.push(location.clone());
        }
    }
    rejected_argument::check_stack(&snapshot.registry, stack, &warned, findings);
    for key in tag_reach::effective_keys(snapshot, stack) {
        findings.suppress(key.clone());
    }
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let related = finding.text.related.iter().map(|related| &related.location);
    let locations = [&finding.location].into_iter().chain(related);
    let is_at_key = !rejected_argument::is_at_argument(snapshot, &finding.location);
    let fixes =
        locations.filter_map(|it| block_fixes(snapshot, &snapshot.block_at(it)?, is_at_key));
    fixes.flatten().collect()
}

/// Builds the fixes for a resource block: deleting the tags argument if Terraform would reject it,
/// and replacing a gantrycd tag with an ignore comment unless none of the block's instances has an
/// identity anyway.
fn block_fixes(snapshot: &Snapshot, block: &BlockRef, is_at_key: bool) -> Option<Vec<Fix>> {
    let (_, resource_type, name) = block.resource()?;
    let rows = snapshot.rows_of(&block.file, block.id());
    let text = block.file.source().slice(block.block().span);
    let needs_comment = (is_at_key || mentions_gantrycd_tag(text))
        && unused_ignore::no_identity_reason_for_all(snapshot, rows).is_none();
    let mut ignore = needs_comment
        .then(|| fixes::ignore_comment_fix(snapshot, block))
        .flatten();
    let Some(deletions) = rejected_argument::delete_tags(snapshot, block) else {
        return is_at_key.then(|| ignore.into_iter().collect());
    };
    let argument = TagScheme::for_type(resource_type).own;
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
