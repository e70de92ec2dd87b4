//! Narrows the stack dependency graph to the part that the user asked for, since a large workspace
//! is hard to read as a whole.
//!
//! Stacks are selected by name, together with everything within a given number of hops. Connections
//! can also be limited to one realm, the tag that tells apart objects with the same ID. A *line* is
//! one connection between stacks: a dependency or a conflict.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::quote;
use gantrycd_identity::Realm;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::{InvalidGlob, compile_glob};
use globset::GlobMatcher;

/// By default, the graph includes the direct neighbors of the matching stacks.
pub const DEFAULT_DEPTH: usize = 1;

/// A filter for the graph. The default value selects the whole workspace.
#[derive(Clone, Default, Debug)]
pub struct Selection {
    /// Glob patterns for stack names. If empty, stacks aren't filtered by name.
    stacks: Vec<GlobMatcher>,
    /// How many lines to follow outward from the matching stacks.
    depth: usize,
    /// If set, only lines that concern objects in this realm are shown. The empty string selects
    /// objects without a realm.
    realm: Option<Box<str>>,
    /// Whether to include directly connected stacks from other repositories.
    pub has_neighbors: bool,
}

/// Why a [`Selection`] is invalid or matches nothing.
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
    /// Selects the stacks that match the globs in `stacks`, and those up to `depth` hops away. If
    /// `realm` is given, only lines in that realm are included.
    ///
    /// # Errors
    /// Fails if a glob is invalid.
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
            has_neighbors: false,
        })
    }

    pub(super) fn has_realm(&self) -> bool {
        self.realm.is_some()
    }

    /// Whether the selection includes lines that concern objects in `realm`.
    pub(super) fn includes_realm(&self, realm: Option<&Realm>) -> bool {
        let selected = self.realm.as_deref();
        selected.is_none_or(|selected| selected == realm.map_or("", Realm::as_str))
    }

    /// Resolves the selection to a set of stacks. Each element of `lines` lists the stacks that one
    /// line connects.
    ///
    /// Fails if a glob matches no stack, or if no object is in the selected realm.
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

/// Whether any object is in `realm`, either in the state or after the next apply. Always true for
/// the empty string, which stands for objects without a realm.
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
