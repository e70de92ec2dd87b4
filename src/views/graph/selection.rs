//! Selects a part of a workspace's graph.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::quote;
use gantrycd_identity::Realm;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::{InvalidGlob, compile_glob};
use globset::GlobMatcher;

/// The default of `depth`.
pub const DEFAULT_DEPTH: usize = 1;

/// Selects a part of a workspace's graph. The default selects everything.
#[derive(Clone, Default, Debug)]
pub struct Selection {
    /// Globs for the names of stacks. Without any, all stacks are selected.
    stacks: Vec<GlobMatcher>,
    /// The longest distance of other stacks from a selected one, in lines.
    depth: usize,
    /// Only lines about objects of this realm. An empty text stands for objects without a realm.
    realm: Option<Box<str>>,
    /// Whether the direct neighbours in other repositories are selected too.
    pub has_neighbours: bool,
}

/// Why nothing can be selected.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum SelectionError {
    #[error(transparent)]
    InvalidGlob(#[from] InvalidGlob),
    #[error("no stack matches {}", quote(.0))]
    NoStack(String),
    #[error("no resource is in realm {0:?}")]
    NoRealm(String),
}

impl Selection {
    /// Selects stacks by globs, their neighbours up to a distance, and lines by realm.
    ///
    /// # Errors
    /// If a glob is invalid.
    pub fn new(
        stacks: &[String],
        depth: usize,
        realm: Option<&str>,
    ) -> Result<Self, SelectionError> {
        let stacks = stacks.iter().map(|text| compile_glob(text));
        Ok(Self {
            stacks: stacks.collect::<Result<_, _>>()?,
            depth,
            realm: realm.map(Into::into),
            has_neighbours: false,
        })
    }

    /// Whether lines about objects of a realm are selected.
    pub(super) fn includes_realm(&self, realm: Option<&Realm>) -> bool {
        let selected = self.realm.as_deref();
        selected.is_none_or(|selected| selected == realm.map_or("", Realm::as_str))
    }

    /// The selected stacks. `lines` has the stacks that each line connects.
    pub(super) fn select_stacks(
        &self,
        snapshot: &Snapshot,
        lines: &[Vec<StackId>],
    ) -> Result<BTreeSet<StackId>, SelectionError> {
        if let Some(realm) = self.realm.as_deref()
            && !has_realm(snapshot, realm)
        {
            return Err(SelectionError::NoRealm(realm.to_owned()));
        }
        if self.stacks.is_empty() {
            return Ok(match self.realm {
                Some(_) => lines.iter().flatten().copied().collect(),
                None => snapshot.stacks.ids().collect(),
            });
        }
        let mut selected = self.matching_stacks(snapshot)?;
        for _ in 0..self.depth {
            let touching = lines
                .iter()
                .filter(|line| line.iter().any(|it| selected.contains(it)));
            let extended: BTreeSet<_> = touching
                .flatten()
                .copied()
                .chain(selected.clone())
                .collect();
            if extended.len() == selected.len() {
                break;
            }
            selected = extended;
        }
        Ok(selected)
    }

    fn matching_stacks(&self, snapshot: &Snapshot) -> Result<BTreeSet<StackId>, SelectionError> {
        let mut selected = BTreeSet::new();
        for glob in &self.stacks {
            let stacks = snapshot.stacks.ids();
            let matching = stacks.filter(|stack| glob.is_match(stack.name()));
            let matching: Vec<_> = matching.collect();
            if matching.is_empty() {
                return Err(SelectionError::NoStack(glob.glob().glob().to_owned()));
            }
            selected.extend(matching);
        }
        Ok(selected)
    }
}

/// Whether any object is in a realm, recorded or planned. Always true for an empty text, which
/// stands for objects without a realm.
fn has_realm(snapshot: &Snapshot, realm: &str) -> bool {
    let is_in_realm = |found: &Realm| found.as_str() == realm;
    realm.is_empty()
        || snapshot.stacks.plan_all().any(|stack| {
            let stack = stack.temporary();
            let mut objects = stack
                .rows
                .unpack_all()
                .iter()
                .flat_map(|row| row.objects())
                .flatten();
            objects.any(|object| object.realm.as_ref().is_some_and(is_in_realm))
        })
}
