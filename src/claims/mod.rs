//! Finds duplicates and dependencies: objects that several resources claim, and data sources that
//! read an object of another stack.
//!
//! A claim is a managed row with an identity. Claims with equal id, realm and resource type are
//! about one object.
//!
//! One index holds the claims of all stacks. An edit replaces the entries of its own stacks and
//! updates only the objects of these entries. Cloning the index is cheap, so each snapshot has its
//! own.

mod dependencies;
mod duplicates;
mod entries;
mod families;
mod harm;
mod state_owners;
mod table;

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::sync::Arc;

use arcstr::ArcStr;
use imbl::OrdMap;
use rayon::prelude::*;
use rustc_hash::FxHashSet;

use crate::config::BackendConfig;
use crate::identity::Realm;
use crate::plan::Stacks;
use crate::project::{StackId, StateAddress};

use duplicates::find_duplicates;
use entries::{
    REALM_AND_TYPE_MASK, changed_rows, claimed_identities, entry_key, id_hash, object_key,
    reader_stacks, row_entries, stack_entries, to_object_key,
};
use state_owners::{StateOwners, state_readers};
use table::{ClaimRole, ClaimTable};

pub use dependencies::StackDependency;
pub use duplicates::{Claimants, DuplicateGroup};
pub use harm::Harm;

/// A row of a snapshot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RowRef {
    pub stack: StackId,
    /// Position in [`Stack::rows`].
    pub row: usize,
}

/// A row, or a whole stack.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct RowOrStack {
    pub stack: StackId,
    row: Option<usize>,
}

impl RowOrStack {
    /// `None` for a whole stack.
    pub fn row(self) -> Option<RowRef> {
        let stack = self.stack;
        self.row.map(|row| RowRef { stack, row })
    }
}

impl From<RowRef> for RowOrStack {
    fn from(RowRef { stack, row }: RowRef) -> Self {
        let row = Some(row);
        Self { stack, row }
    }
}

/// Identifies a cloud object. All claims on it have the same key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ObjectKey {
    pub id: ArcStr,
    pub realm: Option<Realm>,
    pub resource_type: ArcStr,
}

/// When a duplicate or a dependency exists.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Timing {
    /// Now, and after the next apply.
    Always,
    /// Only until the next apply, which resolves it.
    UntilApply,
    /// Only after the next apply, which creates it.
    AfterApply,
}

impl Timing {
    /// At least one argument must be true.
    fn new(is_recorded: bool, is_planned: bool) -> Self {
        match (is_recorded, is_planned) {
            (true, false) => Timing::UntilApply,
            (false, _) => Timing::AfterApply,
            (true, true) => Timing::Always,
        }
    }

    /// The union of two timings.
    pub(crate) fn or(self, other: Self) -> Self {
        Self::new(
            self.is_recorded() || other.is_recorded(),
            self.is_planned() || other.is_planned(),
        )
    }

    pub fn is_recorded(self) -> bool {
        self != Timing::AfterApply
    }

    pub fn is_planned(self) -> bool {
        self != Timing::UntilApply
    }
}

/// All rows that claim or read an id, in any realm and of any type. Sorted by stack and row.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct IdentityMatches {
    /// Rows that claim it now.
    pub recorded: Vec<RowRef>,
    /// Rows that claim it only after the next apply.
    pub planned: Vec<RowRef>,
    /// Data sources that read it.
    pub readers: Vec<RowRef>,
}

/// The claims, duplicates and dependencies of all stacks.
#[derive(Clone, Default, Debug)]
pub(super) struct ClaimIndex {
    entries: ClaimTable,
    pub(super) state_owners: StateOwners,
    pub(super) duplicates: OrdMap<ObjectKey, Arc<DuplicateGroup>>,
    families: families::Families,
    /// By the stack of the reader, sorted by address.
    dependencies: OrdMap<StackId, Arc<[StackDependency]>>,
}

/// The changes of an index update.
#[derive(Default)]
pub(super) struct ClaimIndexDiff {
    pub(super) duplicates: BTreeSet<ObjectKey>,
    pub(super) dependencies_changed: bool,
}

impl ClaimIndex {
    /// Builds the index from all stacks.
    pub(crate) fn new(stacks: &Stacks) -> Self {
        let all = stacks.par_iter();
        let all = all.flat_map_iter(|stack| stack_entries(stack.id, stack));
        let mut index = Self {
            entries: ClaimTable::new(all.collect()),
            state_owners: StateOwners::new(stacks),
            ..Self::default()
        };
        let mut readers: BTreeSet<StackId> = state_readers(stacks).collect();
        let mut groups = Vec::new();
        for same in index.entries.by_hash().filter(|entries| entries.len() > 1) {
            groups.extend(find_duplicates(stacks, same));
            readers.extend(reader_stacks(same));
        }
        index.duplicates = groups.into_iter().collect();
        index.update_families(&index.duplicates.keys().cloned().collect());
        for reader in readers {
            index.update_dependencies(stacks, reader);
        }
        index
    }

    /// Updates the index after some stacks changed. Their positions must stay the same.
    pub(super) fn update_stacks(
        &mut self,
        before: &Stacks,
        stacks: &Stacks,
        changed: &BTreeSet<StackId>,
    ) -> ClaimIndexDiff {
        let mut diff = ClaimIndexDiff::default();
        // Report known duplicates of these stacks as changed, because the locations of their blocks
        // may have moved.
        for (key, group) in &self.duplicates {
            let mut rows = group.recorded.rows.iter().chain(&group.planned.rows);
            if rows.any(|row| changed.contains(&row.stack)) {
                diff.duplicates.insert(key.clone());
            }
        }
        let (mut old, mut new) = (Vec::new(), Vec::new());
        for at in changed {
            let rows = changed_rows(&before[*at], &stacks[*at]);
            old.extend(row_entries(*at, &before[*at], rows.iter().copied()));
            new.extend(row_entries(*at, &stacks[*at], rows.iter().copied()));
        }
        for entry in old
            .iter()
            .filter(|entry| self.entries.with_hash(entry.hash).len() > 1)
        {
            let group = entry_key(before, entry).map(to_object_key);
            diff.duplicates
                .extend(group.filter(|key| self.duplicates.remove(key).is_some()));
        }
        self.entries.replace(&old, &new);
        let hashes: FxHashSet<u64> = old.iter().chain(&new).map(|it| it.hash).collect();
        let mut readers: BTreeSet<StackId> =
            reader_stacks(&old).chain(reader_stacks(&new)).collect();
        readers.extend(self.state_owners.update(before, stacks, changed));
        for hash in hashes {
            let same = self.entries.with_hash(hash);
            // These data sources may have another owner now.
            readers.extend(reader_stacks(same));
            for (key, group) in find_duplicates(stacks, same) {
                diff.duplicates.insert(key.clone());
                self.duplicates.insert(key, group);
            }
        }
        let relatives = self.update_families(&diff.duplicates);
        diff.duplicates.extend(relatives);
        for reader in readers {
            let before = self.dependencies.get(&reader).cloned();
            self.update_dependencies(stacks, reader);
            diff.dependencies_changed |= before.as_ref() != self.dependencies.get(&reader);
        }
        diff
    }

    /// Finds the rows that claim or read an id.
    pub(super) fn identity_matches(&self, stacks: &Stacks, id: &str) -> IdentityMatches {
        let mut matches = IdentityMatches::default();
        let first = id_hash(id);
        for entry in self
            .entries
            .in_hash_range(first, first | REALM_AND_TYPE_MASK)
        {
            if entry_key(stacks, entry).is_none_or(|(other, ..)| *other != *id) {
                continue;
            }
            let rows = match entry.role() {
                ClaimRole::ClaimsUntilApply | ClaimRole::ChangesIdentity | ClaimRole::Claims => {
                    &mut matches.recorded
                }
                ClaimRole::ClaimsAfterApply => &mut matches.planned,
                ClaimRole::Reads | ClaimRole::ReadsAfterApply => &mut matches.readers,
            };
            rows.push(entry.row_ref());
        }
        let IdentityMatches {
            recorded,
            planned,
            readers,
        } = &mut matches;
        // A row that only changes its realm has two entries.
        planned.retain(|it| !recorded.contains(it));
        let all = [recorded, planned, readers];
        all.into_iter().for_each(|rows| {
            rows.sort();
            rows.dedup();
        });
        matches
    }

    /// The objects that a row claims, recorded and planned.
    pub(super) fn object_keys(stacks: &Stacks, at: RowRef) -> impl Iterator<Item = ObjectKey> {
        let row = &stacks[at.stack].rows[at.row];
        let resource_type = &stacks[at.stack].address(at.row).resource_type;
        claimed_identities(row)
            .map(move |identity| to_object_key(object_key(identity, resource_type)))
    }
}

/// Identifies a state, to recognise stacks that share one.
#[derive(PartialEq, Eq, Hash)]
enum StateKey<'a> {
    /// Two stacks share a state file, for example through `local` backends with the same path.
    File(&'a OsStr),
    /// Each stack has its own copy of one remote state, for example two checkouts of a repository.
    SameAddress {
        lineage: &'a str,
        address: &'a StateAddress,
    },
    /// The same, if the backend block has only a part of the address.
    SameBackend {
        lineage: &'a str,
        backend: &'a BackendConfig,
        workspace: &'a str,
    },
    /// The stack has no state.
    NoState(StackId),
}

fn state_key(stacks: &Stacks, at: StackId) -> StateKey<'_> {
    let stack = &stacks[at];
    let Some(state) = &stack.state else {
        return StateKey::NoState(at);
    };
    if let (Some(lineage), Some(address @ StateAddress::Remote(_))) =
        (&state.file.lineage, &stack.state_address)
    {
        return StateKey::SameAddress { lineage, address };
    }
    match (&state.file.lineage, &stack.backend) {
        // Without the full backend configuration, the location of the state is unknown.
        (Some(lineage), Some(backend)) if backend.has_remote_location() => StateKey::SameBackend {
            lineage,
            backend,
            workspace: &stack.workspace,
        },
        _ => StateKey::File(state.path.as_os_str()),
    }
}

pub(super) fn is_same_state(stacks: &Stacks, a: StackId, b: StackId) -> bool {
    a == b || state_key(stacks, a) == state_key(stacks, b)
}

#[cfg(test)]
mod tests {
    use crate::fixture::Fixture;

    #[test]
    fn a_row_of_a_shared_state_is_one_claim() {
        let stack = |name: &str| {
            format!(
                r#"
#- {name}/main.tf
terraform {{
  backend "local" {{
    path = "../shared.tfstate"
  }}
}}
resource "aws_s3_bucket" "b" {{}}
data "aws_s3_bucket" "b" {{}}
"#
            )
        };
        let shared = "#- shared.tfstate\naws_s3_bucket.b arn=arn:aws:s3:::b\ndata.aws_s3_bucket.b arn=arn:aws:s3:::b\n";
        let text = [&*stack("x"), &*stack("y"), shared].concat();
        let snapshot = Fixture::new(&text).snapshot();
        assert_eq!(snapshot.stacks.len(), 2);
        assert_eq!(snapshot.duplicates().count(), 0);
        assert_eq!(snapshot.dependencies().count(), 0);

        // Together with another stack it is a duplicate, and so is a second address in the shared
        // state.
        let other = "#- z/terraform.tfstate\naws_s3_bucket.b arn=arn:aws:s3:::b\n";
        let snapshot = Fixture::new(&[&*text, other].concat()).snapshot();
        let group = snapshot.duplicates().next().unwrap();
        assert_eq!(
            (group.recorded.rows.len(), group.recorded.across_stacks),
            (2, true)
        );
        let twice = text.replace("\ndata.", "\naws_s3_bucket.c arn=arn:aws:s3:::b\ndata.");
        let snapshot = Fixture::new(&twice).snapshot();
        let group = snapshot.duplicates().next().unwrap();
        assert_eq!(
            (group.recorded.rows.len(), group.recorded.across_stacks),
            (2, false)
        );
    }

    #[test]
    fn two_copies_of_a_remote_state_are_one_claim() {
        let stack = |name: &str, backend: &str| {
            format!(
                "#- {name}/main.tf\nterraform {{\n  {backend}\n}}\nresource \"aws_s3_bucket\" \"b\" {{}}\n"
            )
        };
        let state = |name: &str, lineage: &str, serial: u64| {
            let bucket = r#"{"address": "aws_s3_bucket.b", "provider": "registry.terraform.io/hashicorp/aws", "attributes": {"arn": "arn:aws:s3:::b"}}"#;
            format!(
                r#"
#- .gantrycd/state/{name}.json
{{"version": 1, "name": "{name}", "state": {{"path": "", "format": "state-v4", "serial": {serial}, "lineage": "{lineage}"}}, "resources": [{bucket}]}}
"#
            )
        };
        let s3 = |key: &str| {
            format!("backend \"s3\" {{\n    bucket = \"states\"\n    key = \"{key}\"\n  }}")
        };
        let duplicates = |a: &str, b: &str, lineages: [&str; 2]| {
            let parts = [
                stack("a", a),
                stack("b", b),
                state("a", lineages[0], 1),
                state("b", lineages[1], 2),
            ];
            Fixture::new(&parts.concat())
                .snapshot()
                .duplicates()
                .count()
        };
        let same = ["l", "l"];
        let otherwise = "backend \"s3\" {\n    key = \"k\" # of both\n    bucket = \"states\"\n  }";
        assert_eq!(duplicates(&s3("k"), &s3("k"), same), 0);
        assert_eq!(duplicates(&s3("k"), otherwise, same), 0);
        // A copied state is another state.
        assert_eq!(duplicates(&s3("k"), &s3("other"), same), 1);
        assert_eq!(duplicates(&s3("k"), &s3("k"), ["l", "m"]), 1);
        assert_eq!(
            duplicates("backend \"local\" {}", "backend \"local\" {}", same),
            1
        );
        let s3 = "backend \"s3\" {}";
        assert_eq!(duplicates(s3, s3, same), 1);
        assert_eq!(duplicates("", "", same), 1);
    }

    #[test]
    fn an_id_matches_rows_of_all_realms_and_types() {
        let text = r#"
#- a/main.tf
resource "aws_sns_topic" "moves" {
  tags = { "gantrycd:resource-identity" = "x", "gantrycd:resource-identity-realm" = "two" }
}
resource "aws_s3_bucket" "new" {
  tags = { "gantrycd:resource-identity" = "x" }
}
#- a/terraform.tfstate
aws_sqs_queue.q id=x
aws_sns_topic.moves id=x realm=one
aws_sqs_queue.other id=y
aws_s3_bucket.new arn=arn:aws:s3:::new
#- b/terraform.tfstate
aws_iam_role.r id=x realm=two
data.aws_iam_role.d id=x
data.aws_iam_role.e id=xy
"#;
        let snapshot = Fixture::new(text).snapshot();
        let matches = snapshot.identity_matches("x");
        let names = |rows: &[super::RowRef]| {
            let one = |row: &super::RowRef| snapshot.address(*row).to_string();
            rows.iter().map(one).collect::<Vec<_>>()
        };
        // The topic appears once, although it has two realms.
        assert_eq!(
            names(&matches.recorded),
            ["aws_sqs_queue.q", "aws_sns_topic.moves", "aws_iam_role.r"]
        );
        assert_eq!(names(&matches.planned), ["aws_s3_bucket.new"]);
        assert_eq!(names(&matches.readers), ["data.aws_iam_role.d"]);
        assert_eq!(
            snapshot.identity_matches("X"),
            super::IdentityMatches::default()
        );
        assert_eq!(
            snapshot.identity_matches(""),
            super::IdentityMatches::default()
        );
    }
}
