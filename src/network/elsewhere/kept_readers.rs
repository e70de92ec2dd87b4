//! Keeps the published readers of a stack that this checkout cannot evaluate. A publication
//! replaces all rows of its stack, so it would otherwise erase them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::quote;
use gantrycd_claims::{IndexSubject, RowRef};
use gantrycd_identity::Mode;
use gantrycd_inputs::project::StateAddress;
use gantrycd_inputs::published::{IndexKey, IndexUsage};
use gantrycd_plan::{Stack, Uncertainty};
use regex::Regex;

use crate::organization_index::{RowToPublish, StackToPublish};

use super::publication::sort_rows;

/// The reasons why the new rows of a stack may lack readers.
#[derive(Default)]
pub struct ReaderUncertainties {
    /// The doubt about code that may read any output.
    unread_code: Option<Uncertainty>,
    /// The doubt about a data source that may read any state besides `known_states`.
    unknown_state: Option<Uncertainty>,
    known_states: BTreeSet<StateAddress>,
    /// The recorded data sources that were not evaluated, by address. The flag is true if the block
    /// was read.
    data_sources: BTreeMap<String, (Uncertainty, bool)>,
    /// The outputs that the stack may need.
    outputs: BTreeMap<IndexKey, Uncertainty>,
}

/// The readers that a publication takes from the index.
pub struct KeptReaders {
    pub count: usize,
    /// The reason for the first one.
    pub uncertainty: Uncertainty,
}

impl ReaderUncertainties {
    /// Finds the reasons why a stack may read more than the analysis has found. Returns `None` if
    /// all readers of the stack were evaluated, or if it is destroyed.
    pub fn find(snapshot: &Snapshot, stack: &Stack) -> Option<Self> {
        if snapshot.claims.facts(stack.id).has_empty_state {
            return None;
        }
        let states = stack.remote_states.iter();
        let outputs = stack.output_reads.iter().filter_map(|read| {
            let uncertainty = read.uncertainty.clone()?;
            Some((
                IndexSubject::output(&read.state, &read.name)?.key(),
                uncertainty,
            ))
        });
        let mut uncertainties = Self {
            unread_code: find_unread_code(stack).or_else(|| find_unknown_output_name(stack)),
            known_states: states.map(|state| state.address.clone()).collect(),
            outputs: outputs.collect(),
            ..Self::default()
        };
        uncertainties.add_data_sources(snapshot, stack);
        let has_uncertainty = uncertainties.unread_code.is_some()
            || uncertainties.unknown_state.is_some()
            || !uncertainties.data_sources.is_empty()
            || !uncertainties.outputs.is_empty();
        has_uncertainty.then_some(uncertainties)
    }

    fn add_data_sources(&mut self, snapshot: &Snapshot, stack: &Stack) {
        let state_readers: Vec<_> = stack.state_readers().collect();
        let located: BTreeSet<_> = stack.remote_states.iter().filter_map(|it| it.row).collect();
        for (id, row) in stack.rows.unpack_all().iter_enumerated() {
            let address = snapshot.address(RowRef {
                stack: stack.id,
                row: id,
            });
            if address.mode != Mode::Data || located.contains(&id) {
                continue;
            }
            let uncertainty =
                if let Some(id) = row.resource_id.filter(|it| state_readers.contains(it)) {
                    let block = stack.resource(id);
                    let uncertainty = if block.is_complete() {
                        Uncertainty::UnknownArgument(
                            format!("an argument of {}", quote(address)).into(),
                        )
                    } else {
                        Uncertainty::for_syntax_error(stack, &block.base().file.path)
                    };
                    Some(&*self.unknown_state.insert(uncertainty))
                } else if let Some(name) = &row.extras.lookup_name {
                    name.uncertainty.as_ref()
                } else {
                    if row.resource_id.is_none() {
                        self.unread_code.as_ref()
                    } else {
                        None
                    }
                };
            if let Some(uncertainty) = uncertainty
                && stack.record(id).is_some()
            {
                let entry = (uncertainty.clone(), row.resource_id.is_some());
                self.data_sources.insert(address.to_string(), entry);
            }
        }
    }

    /// Adds the rows of `published` that may still be true. They replace the guesses of this
    /// checkout.
    pub fn keep(
        &self,
        stack: &mut StackToPublish,
        published: Vec<RowToPublish>,
    ) -> Option<KeptReaders> {
        let mut kept: Option<KeptReaders> = None;
        let readers = stack.rows.extract_if(.., |row| row.details.usage.is_read());
        let mut readers: BTreeMap<_, _> = readers.map(|row| (reader_key(&row), row)).collect();
        for old in published {
            let new = readers.get(&reader_key(&old));
            let Some(uncertainty) = self.find_reason_to_keep(&old, new) else {
                continue;
            };
            let uncertainty = uncertainty.clone();
            kept.get_or_insert(KeptReaders {
                count: 0,
                uncertainty,
            })
            .count += 1;
            let object = new.map_or_else(|| old.object.clone(), |new| new.object.clone());
            readers.insert(reader_key(&old), RowToPublish { object, ..old });
        }
        stack.rows.extend(readers.into_values());
        sort_rows(&mut stack.rows);
        kept
    }

    fn find_reason_to_keep(
        &self,
        old: &RowToPublish,
        new: Option<&RowToPublish>,
    ) -> Option<&Uncertainty> {
        let IndexUsage::ReadsOutput { is_required } = old.details.usage else {
            // The state shows which object it has found, but only the block shows how it asks.
            let (uncertainty, has_block) = self.data_sources.get(&old.address)?;
            let is_better = new.is_none_or(|new| new.key == old.key && !has_block);
            return is_better.then_some(uncertainty);
        };
        let required = IndexUsage::ReadsOutput { is_required: true };
        if new.is_some_and(|new| !is_required || new.details.usage == required) {
            return None;
        }
        let name = old.address.strip_prefix("outputs.")?;
        let has_known_state = self
            .known_states
            .iter()
            .any(|state| IndexSubject::output(state, name).is_some_and(|it| it.key() == old.key));
        let unknown_state = if has_known_state {
            None
        } else {
            self.unknown_state.as_ref()
        };
        let uncertainty = self.outputs.get(&old.key).or(self.unread_code.as_ref());
        uncertainty.or(unknown_state)
    }
}

/// Returns the key that distinguishes the readers of a stack. A data source has one row. The
/// address of an output lacks its state.
fn reader_key(row: &RowToPublish) -> (String, Option<IndexKey>) {
    let is_output = matches!(row.details.usage, IndexUsage::ReadsOutput { .. });
    (row.address.clone(), is_output.then_some(row.key))
}

fn find_unread_code(stack: &Stack) -> Option<Uncertainty> {
    let Some(tree) = &stack.tree else {
        return Some(Uncertainty::NoConfiguration);
    };
    tree.nodes().iter_enumerated().find_map(|(id, node)| {
        if node.is_outdated {
            return Some(Uncertainty::for_outdated_module(stack, id));
        }
        if !node.module.is_complete() || node.module.has_invalid_blocks {
            return Some(Uncertainty::for_incomplete_module(stack, &node.module));
        }
        let mut calls = node.module.calls.iter().map(|(name, _)| name);
        let unread = calls.find(|name| tree.child(id, name).is_none())?;
        Some(Uncertainty::for_unread_call(stack, id, unread))
    })
}

/// Returns a doubt if the stack reads an output by an unknown name. The analysis records no read
/// for `outputs[var.name]` if the name is unknown.
fn find_unknown_output_name(stack: &Stack) -> Option<Uncertainty> {
    static COMPUTED_NAME: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\.outputs\s*\[").expect("the pattern is valid"));
    if stack.remote_states.is_empty() {
        return None;
    }
    let tree = stack.tree.as_ref()?;
    let mut files = tree
        .nodes()
        .iter()
        .flat_map(|node| node.module.files.iter());
    let has_unknown_name = files.any(|file| {
        let reads = stack
            .output_reads
            .iter()
            .filter(|read| read.location.path == file.path);
        let is_read = |offset: usize| {
            let mut spans = reads.clone().map(|read| read.reference);
            spans.any(|span| (span.start as usize..span.end as usize).contains(&offset))
        };
        COMPUTED_NAME.is_match(file.source().text())
            && COMPUTED_NAME
                .find_iter(&file.code())
                .any(|found| !is_read(found.start()))
    });
    has_unknown_name.then(|| Uncertainty::UnknownArgument("a key of `outputs`".into()))
}
