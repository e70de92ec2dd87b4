//! A dependency points to a Terragrunt unit or state that matches no stack.
//!
//! Deleting or renaming a directory, or changing a backend key, can leave references dangling.
//! Terragrunt then fails or applies units in the wrong order, while `terraform_remote_state`
//! returns stale outputs and fails once the old state is deleted.
//!
//! # Example
//!
//! You renamed the `ecr` directory to `registry`:
//!
//! ```hcl
//! #- live/registry/main.tf
//! resource "aws_ecr_repository" "web" {}
//! #- live/registry/terragrunt.hcl
//! inputs = {}
//! #- live/web/main.tf
//! resource "aws_ecs_service" "web" {}
//! #- live/web/terragrunt.hcl
//! dependency "ecr" {
//!   config_path = "../ecr"
//!                  ^^^^^^ missing-stack: Stack `live/web` depends on `live/ecr`, which isn't a Terragrunt unit
//! }
//! ```
//!
//! # Fixed
//!
//! Remove the dependency, or correct its address:
//!
//! ```hcl
//! #- live/web/terragrunt.hcl
//! dependency "ecr" {
//!   config_path = "../registry"
//! }
//! ```

mod absent_units;

use std::collections::BTreeMap;
use std::path::Path;

use gantrycd_analysis::{
    FormerAddress, FormerObject, ObjectChange, Snapshot, find_abandoned_copy,
    find_stacks_relocated_from_copy, former_objects, is_state_written,
};
use gantrycd_base::text::{capitalize, describe_stacks, quote};
use gantrycd_claims::{AffectedConsumer, HarmUncertainty, RowOrStack, RowRef};
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_inputs::terragrunt::DeclaredDependency;
use gantrycd_language::eval::Location;
use gantrycd_plan::{IdentityAfter, LazyStack};
use rustc_hash::FxHashMap;

use super::abandoned_state::takes_other_state;
use crate::evidence::certainty::describe_assumed_link;
use crate::model::notes::{describe_assumed_apply, describe_assumed_scope};
use crate::model::steps::{Add, Backend, ConsumerUpdate, Step};
use crate::model::{Check, CheckScope, Finding, FindingNote, Severity, codes, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: codes::MISSING_STACK,
    page: include_str!("../../../../../docs/checks/missing-stack.md"),
    severity: Severity::Warning,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let mut addresses: Vec<_> = snapshot.claims.states.addresses_without_owner().collect();
    let mut findings = absent_units::findings(snapshot);
    findings.extend(object_findings(snapshot));
    if addresses.is_empty() {
        return merge_by_location(snapshot, findings);
    }
    addresses.sort_unstable();
    let former_owners: FxHashMap<&str, &LazyStack> = snapshot
        .stacks
        .iter_lazy()
        .filter_map(|stack| {
            let address = find_abandoned_copy(snapshot, stack)?
                .file
                .address
                .as_ref()?;
            Some((&*address.digest, &**stack))
        })
        .collect();
    for address in addresses {
        if let StateAddress::Unit(directory) = address {
            findings.extend(unit_findings(snapshot, address, directory));
        } else if let Some(former) = FormerOwner::find(snapshot, address, &former_owners)
            && !is_state_written(snapshot, address)
        {
            findings.extend(state_findings(snapshot, address, &former));
        }
    }
    merge_by_location(snapshot, findings)
}

/// The stack that previously wrote to a state address.
struct FormerOwner<'a> {
    stack: StackId,
    /// The stacks that have the former owner's configuration, but a different state address. Empty
    /// if the configuration was deleted.
    relocated_stacks: Vec<StackId>,
    /// The base revision in which the stack used the address, or `None` if we know this from cached
    /// state.
    revision: Option<&'a str>,
}

impl<'a> FormerOwner<'a> {
    /// Finds the stack that previously wrote to `address`, using cached state or else the base
    /// revision. `stored` maps the address digest of each abandoned cached state to its stack.
    fn find(
        snapshot: &'a Snapshot,
        address: &StateAddress,
        stored: &FxHashMap<&str, &LazyStack>,
    ) -> Option<Self> {
        let digest = address.to_stored(&snapshot.root).map(|it| it.digest);
        if let Some(stack) = digest.and_then(|digest| stored.get(&*digest)) {
            let mut relocated_stacks = find_stacks_relocated_from_copy(snapshot, stack);
            if relocated_stacks.is_empty()
                && let Some(revision) = &snapshot.revision
                && revision.former_owner(address).is_some()
            {
                relocated_stacks = revision.relocated_stacks(stack.id);
            }
            return Some(Self {
                stack: stack.id,
                relocated_stacks,
                revision: None,
            });
        }
        let revision = snapshot.revision.as_ref()?;
        let stack = revision.former_owner(address)?;
        Some(Self {
            stack,
            relocated_stacks: revision.relocated_stacks(stack),
            revision: snapshot.base_of(stack),
        })
    }
}

/// Reports Terragrunt dependencies on a directory that isn't a unit.
fn unit_findings(snapshot: &Snapshot, address: &StateAddress, directory: &Path) -> Vec<Finding> {
    if snapshot.may_be_unit(directory) {
        return Vec::new();
    }
    let name = snapshot.relative(directory);
    let mut findings = Vec::new();
    for &reader in snapshot.claims.states.readers(address) {
        let unit = snapshot.stacks.lazy(reader).unit.iter();
        let dependencies = unit
            .filter(|unit| !unit.is_excluded)
            .flat_map(|unit| &unit.dependencies);
        for dependency in dependencies.filter(|it| *it.directory == *directory) {
            let title = capitalize(&format!(
                "{reader} depends on {}, which isn't a Terragrunt unit",
                quote(&name)
            ));
            let mut finding = CHECK
                .finding(dependency.path_location.clone(), title)
                .with_label(describe_failure(dependency))
                .with_step(Add::Update(vec![reader], ConsumerUpdate::DependencyPath));
            finding.parties.push(reader.into());
            if let Some(revision) = &snapshot.revision {
                finding
                    .moved_stacks
                    .extend(revision.successor_by_name(&name));
            }
            findings.push(finding);
        }
    }
    findings
}

fn describe_failure(dependency: &DeclaredDependency) -> &'static str {
    if dependency.fetches_outputs {
        "that directory has no `terragrunt.hcl`, so every plan fails"
    } else {
        "that directory has no `terragrunt.hcl`, so Terragrunt fails or ignores the dependency"
    }
}

/// Reports the data sources that read a state which its former owner no longer writes to.
fn state_findings(
    snapshot: &Snapshot,
    address: &StateAddress,
    former: &FormerOwner,
) -> Vec<Finding> {
    let owner = former.stack;
    let name = quote(address.describe(&snapshot.root));
    let describe = |reader: RowRef| match former.relocated_stacks.len() {
        1 if takes_other_state(snapshot, &former.relocated_stacks) => (
            format!(
                "{owner} used to write the state {name}, but now points to another stack's state"
            ),
            Step::from(Backend::RestoreAddress(owner)),
        ),
        1.. => (
            format!("{owner} used to write the state {name}, but its backend has changed"),
            Add::Update(
                vec![reader.stack],
                ConsumerUpdate::NewState(former.relocated_stacks.clone()),
            )
            .into(),
        ),
        0 => (
            format!(
                "{owner} used to write the state {name}, but its configuration has been deleted"
            ),
            Add::Update(vec![reader.stack], ConsumerUpdate::Dependency(owner)).into(),
        ),
    };
    let rows = snapshot
        .claims
        .states
        .readers(address)
        .iter()
        .flat_map(|&stack| {
            let rows = snapshot
                .stacks
                .plan(stack)
                .remote_states
                .iter()
                .filter_map(|read| read.row.filter(|_| read.address == *address));
            rows.map(move |row| RowRef { stack, row })
        });
    let rows = rows.filter(|row| snapshot.row(*row).change.identity_after != IdentityAfter::Gone);
    let findings = rows.filter_map(|row| {
        let (label, help) = describe(row);
        let title = format!("{} reads a state that {owner} no longer writes", row.stack);
        let mut finding = CHECK
            .finding(snapshot.location(row)?, capitalize(&title))
            .with_row(snapshot, row)
            .with_label(label)
            .with_note(format!(
                "{} keeps reading the old outputs, and its plan fails once that state is deleted",
                row.stack
            ))
            .with_caveats(former.revision.map(describe_assumed_apply))
            .with_step(help);
        let stored = former.revision.is_none().then_some(owner);
        finding.other_evidence_stacks.extend(stored);
        finding.moved_stacks.clone_from(&former.relocated_stacks);
        Some(finding)
    });
    findings.collect()
}

/// Reports the blocks that depend on an object from a stack which the change deletes. This requires
/// a base revision.
fn object_findings(snapshot: &Snapshot) -> Vec<Finding> {
    let objects = former_objects(snapshot).iter();
    let deleted = objects.filter(|it| it.change_kind == ObjectChange::StackDeleted);
    let uses = deleted.flat_map(|object| object.consumers.iter().map(move |it| (object, it)));
    let harmed = uses
        .filter(|(_, it)| it.is_harmed() || it.uncertainty == Some(HarmUncertainty::EmptyState));
    harmed
        .filter_map(|(object, used)| object_finding(snapshot, object, used))
        .collect()
}

fn object_finding(
    snapshot: &Snapshot,
    former: &FormerObject,
    used: &AffectedConsumer,
) -> Option<Finding> {
    let (user, owner) = (used.party.stack, former.owner);
    let (verb, result) = if used.is_read || matches!(former.address, FormerAddress::Output(_)) {
        ("reads", "every plan fails")
    } else {
        ("uses", "that object will be gone")
    };
    let stacks = [
        snapshot.stacks.lazy(user),
        snapshot.revision.as_ref()?.find_deleted(owner)?,
    ];
    let scope = stacks.iter().find_map(|it| it.scopes.assumed().next());
    let assumption =
        describe_assumed_link(used).or(scope.map(|it| describe_assumed_scope(it.provider())));
    let doubt = match &used.uncertainty {
        Some(HarmUncertainty::Use(it)) => {
            Some(FindingNote::from(format!("this assumes that {user} still needs it")).because(it))
        }
        _ => None,
    };
    let title = format!(
        "{user} {verb} {} from {}",
        former.address.describe(),
        owner.describe_deleted()
    );
    let mut finding = CHECK
        .finding(used.location.clone()?, capitalize(&title))
        .with_label(format!("{result} once {owner} is destroyed"))
        .with_caveats(snapshot.base_of(owner).map(describe_assumed_apply))
        .with_caveats(assumption)
        .with_caveats(doubt)
        .with_step(Add::Update(vec![user], ConsumerUpdate::Dependency(owner)));
    finding.parties.push(user.into());
    finding.address = used.part.as_deref().map(String::from);
    Some(finding)
}

/// Merges the findings of stacks that share a module or an included file. The merged finding
/// describes the first stack whose state isn't empty, and is only informational if all of them are.
fn merge_by_location(snapshot: &Snapshot, findings: Vec<Finding>) -> Vec<Finding> {
    let is_destroyed = |party: RowOrStack| snapshot.claims.facts(party.stack).has_empty_state;
    let mut groups: BTreeMap<Location, Vec<Finding>> = BTreeMap::new();
    for finding in findings {
        let group = groups.entry(finding.location.clone()).or_default();
        group.push(finding);
    }
    let merged = groups.into_values().map(|mut group| {
        group.sort_by_key(|finding| (is_destroyed(finding.parties[0]), finding.parties[0]));
        group.dedup_by_key(|finding| finding.stack());
        let mut first = group.remove(0);
        if is_destroyed(first.parties[0]) {
            first.severity = Severity::Information;
        }
        first.parties.extend(group.iter().map(|it| it.parties[0]));
        first
            .moved_stacks
            .extend(group.iter().flat_map(|it| &it.moved_stacks));
        let others = first.parties[1..].iter().map(|party| party.stack.name());
        let others = (!group.is_empty()).then(|| describe_stacks(others));
        first.with_notes(others.map(|names| format!("this also affects {names}")))
    });
    merged.collect()
}
