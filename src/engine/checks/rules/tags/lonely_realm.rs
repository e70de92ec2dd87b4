//! Only one stack uses this realm, and other stacks use one that is nearly the same.
//!
//! This may be a typo. For gantrycd, these are two different realms: it finds no duplicates and no
//! dependencies between them.
//!
//! # Example
//!
//! Each directory is a stack; its resources are left out.
//!
//! ```hcl
//! #- a/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = { "gantrycd:resource-identity-realm" = "localstack-bob" }
//!   }
//! }
//!
//! #- b/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = { "gantrycd:resource-identity-realm" = "localstack-bob" }
//!   }
//! }
//!
//! #- c/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = { "gantrycd:resource-identity-realm" = "localstck-bob" }
//!                                                    ^^^^^^^^^^^^^ lonely-realm
//!   }
//! }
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
//! ```

use std::collections::{BTreeMap, BTreeSet};

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::fixes::realm_fix::realm_fix;
use crate::engine::checks::{Check, CheckScope, Finding, Fix, Severity};
use crate::engine::claims::RowRef;
use crate::identity::Realm;
use crate::inputs::project::{StackId, is_editable};
use crate::language::eval::Location;

pub(crate) const CHECK: Check = Check {
    code: "lonely-realm",
    page: include_str!("../../../../../docs/checks/lonely-realm.md"),
    severity: Severity::Hint,
    scope: CheckScope::Workspace(check),
    fixes: |snapshot, finding| Vec::from_iter(fix(snapshot, finding)),
};

/// Shorter realms, such as `eu` and `au`, are often one edit apart on purpose.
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

/// Among the realms that differ in one letter, the one that most stacks use. Realms that differ in
/// a digit, such as `emulator-1` and `emulator-2`, are different on purpose.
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
    let name = |stack: StackId| &snapshot.stacks.lazy(stack).name;
    let names = others.iter().map(|stack| name(*stack).to_string());
    let names = join_briefly(others.len(), names);
    let mut finding = CHECK
        .finding(
            location.clone(),
            format!("Only this stack uses the realm {realm:?}"),
        )
        .with_label(format!("{names} use {similar:?}"))
        .with_note("gantrycd finds no duplicates between different realms")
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
    let (location, usages) = (&finding.location, find_usages(snapshot));
    let written = snapshot.file(&location.path)?.source().slice(location.span);
    // A computed realm is not written there.
    let (realm, _) = usages.get_key_value(written)?;
    let (similar, _) = similar_realm(&usages, realm)?;
    realm_fix(snapshot, location, similar)
}

/// The locations of a realm in a stack: where it is written, or else the blocks that have it.
fn realm_locations(snapshot: &Snapshot, id: StackId, realm: &str) -> BTreeSet<Location> {
    let stack = snapshot.stacks[id].temporary();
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

#[cfg(test)]
mod tests {
    use crate::fixture::{check, check_action};

    /// Stacks that each have a realm in their default tags.
    fn stacks(realms: &[(&str, &str)]) -> String {
        let stack = |(name, realm): &(&str, &str)| {
            format!(
                "#- {name}/main.tf\nprovider \"aws\" {{\n  default_tags {{\n    tags = {{ \"gantrycd:resource-identity-realm\" = \"{realm}\" }}\n  }}\n}}\n"
            )
        };
        realms.iter().map(stack).collect()
    }

    const TWO: &[(&str, &str)] = &[("a", "live-eu"), ("b", "live-eu")];

    #[test]
    fn one_edit_away_from_what_others_use() {
        let two = stacks(TWO);
        for typo in [
            "live-ue", "live-eu.", "live_eu", "liv-eu", "Live-eu", "live-eux",
        ] {
            let mark = "^".repeat(typo.len());
            check(&format!(
                r#"{two}#- c/main.tf
provider "aws" {{
  default_tags {{
    tags = {{ "gantrycd:resource-identity-realm" = "{typo}" }}
                                                   {mark} lonely-realm: Only this stack uses the realm "{typo}": a and b use "live-eu". Note: gantrycd finds no duplicates between different realms. Help: if this is a typo, write "live-eu".
  }}
}}
"#
            ));
        }
    }

    #[test]
    fn in_evaluated_tags_and_in_states() {
        check(&format!(
            r#"{}#- c/main.tf
module "m" {{
  source = "../m"
  realm  = "live-eü"
            ^^^^^^^ malformed-realm
}}
module "n" {{
  source = "../m"
  realm  = "live-e"
            ^^^^^^ lonely-realm
}}
#- m/main.tf
variable "realm" {{}}
resource "aws_sqs_queue" "q" {{
  tags = {{ "gantrycd:resource-identity-realm" = var.realm }}
}}
#- d/main.tf
variable "outside" {{}}
resource "aws_sqs_queue" "q" {{
^^^^^^^^^^^^^^^^^^^^^^^^^^^^ lonely-realm
  tags = {{ "gantrycd:resource-identity-realm" = var.outside }}
}}
#- d/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:us-east-1:111122223333:q realm=live-u
"#,
            stacks(TWO)
        ));
    }

    #[test]
    fn in_json() {
        check(&format!(
            r#"{}#- c/main.tf.json
{{"provider": {{"aws": {{"default_tags": {{"tags": {{"gantrycd:resource-identity-realm": "live-eU"}}}}}}}}}}
                                                                                     ^^^^^^^ lonely-realm
"#,
            stacks(TWO)
        ));
    }

    #[test]
    fn silent_for_deliberately_different_realms() {
        for others in [
            // only one other stack uses it
            &[("a", "live-eu"), ("c", "live-ue")][..],
            // used by two stacks itself
            &[("a", "x"), ("b", "x"), ("c", "y"), ("d", "y")],
            // only digits differ
            &[
                ("a", "emulator-1"),
                ("b", "emulator-1"),
                ("c", "emulator-2"),
            ],
            &[("a", "emulator"), ("b", "emulator"), ("c", "emulator2")],
            // two edits
            &[("a", "live-eu"), ("b", "live-eu"), ("c", "live-us1")],
            &[("a", "live-eu"), ("b", "live-eu"), ("c", "dive-ue")],
        ] {
            check(&stacks(others));
        }
    }

    #[test]
    fn silent_after_the_typo_is_fixed_in_the_editor() {
        check(&format!(
            r#"{}#- c/main.tf
resource "aws_sqs_queue" "q" {{
  tags = {{ "gantrycd:resource-identity-realm" = "live-eu" }}
}}
#- c/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:us-east-1:111122223333:q realm=live-e
"#,
            stacks(TWO)
        ));
    }

    #[test]
    fn fix_writes_the_common_realm() {
        let two = stacks(TWO);
        let own = |realm: &str| {
            format!(
                "resource \"aws_sqs_queue\" \"q\" {{\r\n  tags = {{\r\n    \"gantrycd:resource-identity-realm\" = \"{realm}\" # é\r\n  }}\r\n}}\r\n"
            )
        };
        check_action(
            &format!("{two}#- c/main.tf\n\u{feff}{}", own("live-$0e")),
            "Write",
            &format!("\u{feff}{}", own("live-eu")),
        );
    }

    #[test]
    fn short_realms_are_skipped() {
        for (common, lonely, count) in [
            ("dev", "dex", 1),
            ("eu", "au", 0),
            ("dev", "de", 0),
            ("us", "aus", 0),
        ] {
            let stacks = [("a", common), ("b", common), ("c", lonely)].map(|(name, realm)| {
                format!("#- {name}/main.tf\nresource \"aws_vpc\" \"v\" {{\n  tags = {{ \"gantrycd:resource-identity-realm\" = \"{realm}\" }}\n}}\n")
            });
            let snapshot = crate::fixture::Fixture::new(&stacks.concat()).snapshot();
            assert_eq!(super::check(&snapshot).len(), count, "{lonely}");
        }
    }
}
