//! Explains why a block that reads another stack's state couldn't be matched to any stack.
//!
//! A `terraform_remote_state` or `tfe_outputs` data source, or a Terragrunt dependency, normally
//! resolves to an owner: the stack that writes that state. If it doesn't, perhaps because its `key`
//! is unknown or the state belongs to another repository, the user is shown the reason. An
//! `AddressGap` means that the state's address itself couldn't be determined.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{count_noun, quote};
use gantrycd_identity::Address;
use gantrycd_inputs::project::{AddressGap, ResourceId, StateAddress};
use gantrycd_inputs::terragrunt::Unit;
use gantrycd_language::eval::Location;
use gantrycd_plan::{OutputSource, ReadTarget, Stack, UnknownReference, read_targets};
use serde_json::{Value, json};

use super::describe_gap;

/// Why no stack was found for an instance of a `terraform_remote_state` or `tfe_outputs` block, or
/// for a Terragrunt dependency.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct MissingOwner {
    /// The kind of reason, as it appears in JSON output.
    code: &'static str,
    /// The explanation, as one or more clauses without a final period.
    pub message: String,
}

impl MissingOwner {
    /// Collects the distinct reasons across a block's instances. The result is empty if every
    /// instance has an owner, or if there are no instances.
    ///
    /// If `address` matches a specific instance, only that instance is considered.
    pub fn find(
        snapshot: &Snapshot,
        stack: &Stack,
        block: ResourceId,
        address: Option<&Address>,
    ) -> BTreeSet<Self> {
        let mut targets = read_targets(stack, block);
        if address.is_some() && targets.iter().any(|(own, _)| own.as_ref() == address) {
            targets.retain(|(own, _)| own.as_ref() == address);
        }
        let reasons = targets
            .iter()
            .map(|(_, target)| Self::new(snapshot, stack, target));
        reasons.flatten().collect()
    }

    /// Like [`Self::find`], but also gives a reason if the block has no dependency because it is
    /// ignored or has no instances. Returns nothing for a block that doesn't read state.
    pub(crate) fn explain(
        snapshot: &Snapshot,
        stack: &Stack,
        block: ResourceId,
        address: Option<&Address>,
    ) -> BTreeSet<Self> {
        let header = stack.resource(block).base().block();
        if header.keyword != "data" || header.label().and_then(OutputSource::from_type).is_none() {
            return BTreeSet::new();
        }
        let mut reasons = Self::find(snapshot, stack, block, address);
        let mut readers = snapshot
            .dependencies_of(stack.id)
            .iter()
            .filter_map(|it| it.reader.row());
        let has_owner = readers.any(|row| snapshot.row(row).resource_id == Some(block));
        if reasons.is_empty() && !has_owner {
            let (code, message) = if header.is_opted_out {
                ("ignored", "an ignore comment turns off this dependency")
            } else {
                ("no-instance", "the block has no instances")
            };
            let message = message.to_owned();
            reasons.insert(Self { code, message });
        }
        reasons
    }

    /// Lists a Terragrunt unit's dependencies that don't resolve to a stack, each with its location
    /// and reason.
    pub fn find_in_unit<'a>(
        snapshot: &'a Snapshot,
        unit: &'a Unit,
    ) -> impl Iterator<Item = (&'a Location, Self)> {
        let absent = unit.dependencies.iter().filter_map(|dependency| {
            let state = StateAddress::Unit(dependency.directory.to_path_buf());
            snapshot.state_owners(&state).is_empty().then(|| {
                let directory = state.describe(&snapshot.root);
                let message = format!("{directory} isn't a Terragrunt unit in this workspace");
                (&dependency.location, "no-stack", message)
            })
        });
        let unknown = unit.unknown_dependencies.iter().map(|location| {
            let message = "the dependency's path or its `enabled` value is unknown";
            (location, "unknown-address", message.to_owned())
        });
        let reasons = absent.chain(unknown);
        reasons.map(|(location, code, message)| (location, Self { code, message }))
    }

    pub fn to_json(&self) -> Value {
        json!({ "code": self.code, "message": self.message })
    }

    fn new(snapshot: &Snapshot, stack: &Stack, target: &ReadTarget) -> Option<Self> {
        let (code, message) = match target {
            ReadTarget::Known {
                state,
                is_sensitive,
            } => {
                let workspace_owner = snapshot.claims.states.workspace_owner(state);
                let owners = snapshot.state_owners(state).iter().chain(&workspace_owner);
                let owners: Vec<_> = owners.collect();
                let name = if *is_sensitive {
                    "at this sensitive address".to_owned()
                } else {
                    state.describe(&snapshot.root)
                };
                match owners[..] {
                    [] => ("no-stack", describe_search(snapshot, &name)),
                    _ if owners.contains(&&stack.id) => (
                        "own-state",
                        format!("the state {name} belongs to this stack's own backend"),
                    ),
                    _ => return None,
                }
            }
            ReadTarget::Gap(gap, references) => {
                let code = match gap {
                    AddressGap::Unsupported => "unsupported-backend",
                    AddressGap::Arguments { .. } => "unknown-address",
                };
                (
                    code,
                    with_causes(describe_gap("the block", gap), references),
                )
            }
            ReadTarget::UnknownInstances(references) => {
                let message = "the block's instances can't be determined".to_owned();
                ("unknown-instances", with_causes(message, references))
            }
            ReadTarget::Unreadable => {
                let message =
                    "the block has a syntax error, or uses a `config` block from Terraform 0.11";
                ("unreadable", message.to_owned())
            }
            ReadTarget::OutdatedModule => (
                "outdated-module",
                "the installed module is outdated, so the next `init` may replace it".to_owned(),
            ),
        };
        Some(Self { code, message })
    }
}

/// Says that no stack owns `state`, and counts the stacks that still might because their state
/// location is unknown.
fn describe_search(snapshot: &Snapshot, state: &str) -> String {
    let message = format!("no stack in this workspace owns the state {state}");
    let stacks = snapshot.stacks.iter_lazy();
    match stacks
        .filter(|it| it.backend.is_some() && snapshot.claims.facts(it.id).state.address.is_none())
        .count()
    {
        0 => message,
        count => format!(
            "{message}, but the state location is unknown for {} (see `gantrycd-ls status`)",
            count_noun(count, "stack")
        ),
    }
}

fn with_causes(message: String, references: &[UnknownReference]) -> String {
    let causes = references
        .iter()
        .map(|it| format!("{} {}", quote(&it.reference), it.reason));
    let causes: Vec<_> = causes
        .into_iter()
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect();
    if causes.is_empty() {
        message
    } else {
        format!("{message}: {}", causes.join("; "))
    }
}
