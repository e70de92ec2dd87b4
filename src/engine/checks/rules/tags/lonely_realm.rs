//! A realm used by only one stack closely resembles one that other stacks use.
//!
//! If this is a typo, you'll miss duplicates and dependencies, because different realms aren't
//! compared.
//!
//! # Example
//!
//! ```hcl
//! #- a/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = { "gantrycd:resource-identity-realm" = "localstack-bob" }
//!   }
//! }
//! resource "aws_vpc" "main" {}
//!
//! #- b/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = { "gantrycd:resource-identity-realm" = "localstack-bob" }
//!   }
//! }
//! resource "aws_vpc" "main" {}
//!
//! #- c/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = { "gantrycd:resource-identity-realm" = "localstck-bob" }
//!                                                    ^^^^^^^^^^^^^ lonely-realm
//!   }
//! }
//! resource "aws_vpc" "main" {}
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- c/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = { "gantrycd:resource-identity-realm" = "localstack-bob" }
//!   }
//! }
//! resource "aws_vpc" "main" {}
//! ```

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::describe_stacks;
use gantrycd_claims::RowRef;
use gantrycd_identity::Realm;
use gantrycd_inputs::project::{StackId, is_editable};
use gantrycd_language::eval::Location;

use crate::fixes::realm_fix::realm_fix;
use crate::model::{Check, CheckScope, Finding, Fix, Severity};

pub(crate) const CHECK: Check = Check {
    code: "lonely-realm",
    page: include_str!("../../../../../docs/checks/lonely-realm.md"),
    severity: Severity::Hint,
    scope: CheckScope::Workspace(check),
    fixes: |snapshot, finding| fix(snapshot, finding).into_iter().collect::<Vec<_>>(),
};

/// The minimum length of the realms to compare. Shorter ones, such as `eu` and `au`, often differ
/// by one character on purpose.
const MIN_LENGTH: usize = 3;

/// The stacks that use a realm.
type RealmUsage = BTreeSet<StackId>;

fn find_usages(snapshot: &Snapshot) -> BTreeMap<&str, RealmUsage> {
    let mut usages: BTreeMap<&str, RealmUsage> = BTreeMap::new();
    for stack in snapshot.stacks.iter_lazy() {
        let without_row = stack.outline.realms_without_row.iter().map(|it| &**it);
        let realms = stack.outline.realms.iter().map(Realm::as_str);
        for realm in realms.chain(without_row) {
            usages.entry(realm).or_default().insert(stack.id);
        }
    }
    usages.retain(|realm, _| realm.len() >= MIN_LENGTH);
    usages
}

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let usages = find_usages(snapshot);
    let mut findings = Vec::new();
    for (realm, usage) in &usages {
        if let Some(&stack) = usage.first()
            && usage.len() == 1
            && let Some(similar) = similar_realm(&usages, realm)
        {
            let locations = realm_locations(snapshot, stack, realm);
            let editable = locations.iter().filter(|it| is_editable(&it.path));
            findings.extend(editable.map(|it| finding(snapshot, it, (stack, realm), similar)));
        }
    }
    findings
}

/// Finds the realm that `realm` is most likely a typo of: the most widely used one that is a single
/// edit away and shared by several stacks. Realms that only differ in digits, such as `emulator-1`
/// and `emulator-2`, are assumed to be distinct on purpose.
fn similar_realm<'a>(
    usages: &'a BTreeMap<&str, RealmUsage>,
    realm: &str,
) -> Option<(&'a str, &'a RealmUsage)> {
    let without_digits =
        |realm: &str| -> String { realm.chars().filter(|it| !it.is_ascii_digit()).collect() };
    let similar = usages.iter().filter(|(other, usage)| {
        usage.len() > 1
            && other.len().abs_diff(realm.len()) <= 1
            && strsim::damerau_levenshtein(other, realm) == 1
            && without_digits(other) != without_digits(realm)
    });
    let (similar, usage) = similar.max_by_key(|(_, usage)| usage.len())?;
    Some((similar, usage))
}

fn finding(
    snapshot: &Snapshot,
    location: &Location,
    (stack, realm): (StackId, &str),
    (similar, others): (&str, &RealmUsage),
) -> Finding {
    let names = describe_stacks(others.iter());
    let mut finding = CHECK
        .finding(
            location.clone(),
            format!("Only this stack uses the realm {realm:?}"),
        )
        .with_label(format!("{names} use {similar:?}"))
        .with_note("resources in different realms are never reported as duplicates")
        .with_help(format!("if this is a typo, write {similar:?}"));
    finding.parties = vec![stack.into()];
    let first_use = |stack: &StackId| realm_locations(snapshot, *stack, similar).pop_first();
    if let Some(example) = others.iter().find_map(first_use) {
        let message = format!("{similar:?} is used here");
        finding = finding.with_related(message, example);
    }
    finding
}

fn fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let location = &finding.location;
    let usages = find_usages(snapshot);
    let written = snapshot.file(&location.path)?.source().slice(location.span);
    // If the realm is computed, the source text isn't a realm name, and no fix is offered.
    let (realm, _) = usages.get_key_value(written)?;
    let (similar, _) = similar_realm(&usages, realm)?;
    realm_fix(snapshot, location, similar)
}

/// Locates each place where a stack sets `realm`. If the value can't be traced to its source text,
/// the location of the resource is used instead.
fn realm_locations(snapshot: &Snapshot, id: StackId, realm: &str) -> BTreeSet<Location> {
    let stack = snapshot.stacks.plan(id).temporary();
    let of_rows = stack
        .rows
        .unpack_all()
        .iter_enumerated()
        .filter_map(|(row, resolved)| {
            if resolved.planned_claim()?.realm.as_ref()?.as_str() != realm {
                return None;
            }
            let config = stack.config_of(resolved);
            match config.and_then(|config| config.realm_tag().as_realm(config.scheme)) {
                Some((written, Some(location))) if written == realm => Some(location),
                _ => snapshot.location(RowRef { stack: id, row }),
            }
        });
    stack
        .realms_without_row(&snapshot.registry)
        .filter(|(other, _)| *other == realm)
        .map(|(_, location)| location)
        .chain(of_rows)
        .collect()
}
