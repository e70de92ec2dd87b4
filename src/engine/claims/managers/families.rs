//! Groups duplicates into families: an object and its settings, such as a bucket and its policy.
//!
//! ```hcl
//! # Both account and legacy have applied these two blocks.
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! resource "aws_s3_bucket_policy" "logs" { bucket = aws_s3_bucket.logs.id }
//! ```
//!
//! These are two duplicates, but one mistake. So the finding of the bucket lists the policy, which
//! gets no finding of its own.

use std::collections::BTreeSet;

use gantrycd_identity::ParentObject;

use crate::index::ClaimIndex;
use crate::model::{Duplicate, DuplicateFamily, ObjectKey, RowRef};

/// Updates the families of changed duplicates. Returns all their members, because the finding
/// of each depends on the others.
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

/// The settings that the finding of a duplicate lists.
pub fn listed_settings<'a>(claims: &'a ClaimIndex, parent: &Duplicate) -> Vec<&'a Duplicate> {
    let family = find_family(claims, parent).filter(|family| family.parents.contains(&parent.key));
    let settings = family.into_iter().flat_map(|it| &it.settings);
    let settings = settings.map(|key| &*claims.duplicates[key]);
    settings.filter(|setting| lists(parent, setting)).collect()
}

/// Whether the finding of another duplicate lists this one as a setting.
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

/// Whether the finding of an object can replace that of its setting: the same stacks manage both,
/// and the next apply treats them alike. A setting that the apply destroys needs its own error and
/// fix.
fn lists(parent: &Duplicate, setting: &Duplicate) -> bool {
    let stacks = |rows: &[RowRef]| rows.iter().map(|it| it.stack).collect::<BTreeSet<_>>();
    parent.timing() == setting.timing()
        && parent.is_tentative == setting.is_tentative
        && stacks(&parent.claimants().rows) == stacks(&setting.claimants().rows)
        && !setting.is_loss()
}
