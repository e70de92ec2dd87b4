//! Groups duplicates (objects managed by several resources) into *families*, so that one mistake
//! produces one finding. A family is a parent object plus the resources that configure it, its
//! *settings*.
//!
//! ```hcl
//! # Stacks `account` and `legacy` have both applied these two blocks.
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! resource "aws_s3_bucket_policy" "logs" { bucket = aws_s3_bucket.logs.id }
//! ```
//!
//! Both the bucket and its policy are duplicates. The bucket's finding lists the policy, which
//! isn't reported separately.

use std::collections::BTreeSet;

use gantrycd_identity::ParentObject;

use crate::index::ClaimIndex;
use crate::model::{Duplicate, DuplicateFamily, ObjectKey, RowRef};

/// Updates the families of the `changed` duplicates. Returns every member of those families,
/// because each member's finding depends on the others.
pub(crate) fn update_families(
    claims: &mut ClaimIndex,
    changed: &BTreeSet<ObjectKey>,
) -> Vec<ObjectKey> {
    let mut touched = BTreeSet::new();
    for key in changed {
        let Some(parent) = ParentObject::for_claim(&key.resource_type, &key.id) else {
            continue;
        };
        let family = claims.families.entry(parent.clone()).or_default();
        let members = if key.resource_type == parent.resource_type {
            &mut family.parents
        } else {
            &mut family.settings
        };
        if claims.duplicates.contains_key(key) {
            members.insert(key.clone());
        } else {
            members.remove(key);
        }
        if family.parents.is_empty() && family.settings.is_empty() {
            claims.families.remove(&parent);
        }
        touched.insert(parent);
    }
    let families = touched.iter().filter_map(|it| claims.families.get(it));
    families
        .flat_map(|family| family.parents.iter().chain(&family.settings))
        .cloned()
        .collect()
}

/// Returns the duplicated settings that are listed in `parent`'s finding instead of being reported
/// separately.
pub fn listed_settings<'a>(claims: &'a ClaimIndex, parent: &Duplicate) -> Vec<&'a Duplicate> {
    let family = find_family(claims, parent).filter(|family| family.parents.contains(&parent.key));
    let settings = family.into_iter().flat_map(|it| &it.settings);
    let settings = settings.map(|key| &*claims.duplicates[key]);
    settings.filter(|setting| lists(parent, setting)).collect()
}

/// Whether a duplicate is a setting that its parent's finding already lists.
pub fn is_listed_setting(claims: &ClaimIndex, setting: &Duplicate) -> bool {
    let family =
        find_family(claims, setting).filter(|family| family.settings.contains(&setting.key));
    let mut parents = family.into_iter().flat_map(|it| &it.parents);
    parents.any(|key| lists(&claims.duplicates[key], setting))
}

fn find_family<'a>(claims: &'a ClaimIndex, group: &Duplicate) -> Option<&'a DuplicateFamily> {
    claims.families.get(&ParentObject::for_claim(
        &group.key.resource_type,
        &group.key.id,
    )?)
}

/// Whether `parent`'s finding also covers `setting`, which requires the same stacks to manage both
/// during the same period. A setting that the apply destroys or renames needs its own error and
/// fix.
fn lists(parent: &Duplicate, setting: &Duplicate) -> bool {
    let stacks = |rows: &[RowRef]| rows.iter().map(|it| it.stack).collect::<BTreeSet<_>>();
    parent.timing() == setting.timing()
        && parent.is_tentative == setting.is_tentative
        && stacks(&parent.claimants().rows) == stacks(&setting.claimants().rows)
        && !setting.is_loss()
}
