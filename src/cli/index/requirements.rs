//! Checks for `--require-states` and `--require-index` that can fail even though the organization
//! index (the database to which repositories publish their resources) was queried successfully.
//!
//! `--require-states` fails if the index has a higher serial than a stack's local state, which
//! proves that the local copy is out of date. `--require-index` fails if no stack has state or
//! published resources, because deletions can't be detected without them.

use std::collections::BTreeMap;
use std::fmt;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{describe_stack, escape_control_characters};
use gantrycd_base::text::{describe_stacks, shell_word};
use gantrycd_organization_index::client::{IndexConnection, IndexError};
use gantrycd_organization_index::elsewhere::{IndexedCheckout, OwnStackKeys};

/// A stack whose local or cached state has a lower serial than the version in the index.
pub(crate) struct OutdatedState {
    stack: String,
    serial: u64,
    published_serial: u64,
}

impl OutdatedState {
    pub(super) fn advice(&self) -> String {
        format!("Run `gantrycd-ls refresh {}`", shell_word(&self.stack))
    }
}

impl fmt::Display for OutdatedState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the state of {} has serial {}, but the index has serial {}",
            describe_stack(&self.stack),
            self.serial,
            self.published_serial
        )
    }
}

/// Finds the stacks whose local or cached state is older than the version in the index. Stacks with
/// a saved plan are skipped, because the plan's state is treated as current.
pub(super) async fn find_outdated_states(
    index: &IndexConnection,
    snapshot: &Snapshot,
    checkout: &IndexedCheckout,
) -> Result<Vec<OutdatedState>, IndexError> {
    let repository = checkout.repository(snapshot);
    let stacks = snapshot.stacks.iter_lazy().filter(|it| it.plan.is_none());
    let stacks = stacks.filter_map(|stack| {
        let serial = stack.local_state()?.file.serial?;
        let keys = OwnStackKeys::new(snapshot, checkout, repository.as_deref(), stack);
        Some((stack, keys, serial))
    });
    let stacks: Vec<_> = stacks.collect();
    let states: Vec<_> = stacks
        .iter()
        .filter_map(|(_, keys, _)| keys.state)
        .collect();
    let mut by_state: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for version in index.find_versions(&states).await? {
        by_state.entry(version.state_key).or_default().push(version);
    }
    let outdated = stacks.into_iter().filter_map(|(stack, keys, serial)| {
        let versions = by_state
            .get(&keys.state?)?
            .iter()
            .filter(|version| keys.has_state(version));
        let published_serial = versions.map(|version| version.serial).max()?;
        (published_serial > serial).then(|| OutdatedState {
            stack: escape_control_characters(&stack.name).to_string(),
            serial,
            published_serial,
        })
    });
    Ok(outdated.collect())
}

/// Enforces `--require-states` against the serials in the index.
///
/// # Errors
/// Fails if `outdated` isn't empty.
pub(crate) fn require_published_serials(outdated: &[OutdatedState]) -> Result<(), String> {
    if outdated.is_empty() {
        return Ok(());
    }
    Err(format!(
        "--require-states needs current state for every stack, but the index has newer state for \
         {}. Fetch it with `gantrycd-ls refresh`",
        describe_stacks(outdated.iter().map(|it| &it.stack))
    ))
}

/// Whether any stack in the checkout has state, either its own or from a saved plan or its
/// published resources.
pub(super) fn has_any_state(snapshot: &Snapshot) -> bool {
    snapshot
        .stacks
        .iter_lazy()
        .any(|stack| !stack.origin.is_external() && stack.state.is_some())
}

/// Enforces that `--require-index` has at least one stack whose existing resources are known.
///
/// # Errors
/// Fails if no stack has state or published resources, since deletions can't be detected then.
pub(crate) fn require_known_stack(snapshot: &Snapshot) -> Result<(), String> {
    if has_any_state(snapshot) {
        return Ok(());
    }
    let message = "--require-index found no stack with state or published resources, so \
                   deletions weren't checked. Run `gantrycd-ls publish` after an apply, set \
                   `index.repository` to the published name, or run \
                   `gantrycd-ls refresh --all`";
    Err(message.to_owned())
}
