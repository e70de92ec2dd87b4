//! Preserves a stack's published dependencies when the current checkout can't evaluate them.
//!
//! Publishing replaces all of a stack's rows (records) in the organization index, including its
//! *readers*: its data sources and its reads of other stacks' outputs. If a module hasn't been
//! downloaded, for example, the reads inside it would vanish from the index, and other repositories
//! would no longer be warned before breaking them. Previously published readers are therefore kept
//! if we can't rule them out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::quote;
use gantrycd_claims::IndexSubject;
use gantrycd_identity::Mode;
use gantrycd_inputs::project::StateAddress;
use gantrycd_inputs::published::{IndexKey, IndexUsage};
use gantrycd_plan::{Stack, Uncertainty};
use regex::Regex;

use crate::client::{RowToPublish, StackToPublish};

use super::publication::sort_rows;

/// The reasons why a stack may read more than the rows about to be published show.
#[derive(Default)]
pub struct ReaderUncertainties {
    /// Set if the stack may read any output, because some code wasn't read or an output name is
    /// unknown.
    unread_code: Option<Uncertainty>,
    /// Set if a remote state data source has an unknown address, so it may read a state that isn't
    /// in `known_states`.
    unknown_state: Option<Uncertainty>,
    known_states: BTreeSet<StateAddress>,
    /// The data sources in the state that couldn't be evaluated, by address. The flag is true if
    /// the data source's block was found in the configuration.
    data_sources: BTreeMap<String, (Uncertainty, bool)>,
    /// The outputs that the stack may or may not need, by index key.
    outputs: BTreeMap<IndexKey, Uncertainty>,
}

/// A summary of the previously published readers that were kept.
pub struct KeptReaders {
    pub count: usize,
    /// Why the first of them was kept.
    pub uncertainty: Uncertainty,
}

impl ReaderUncertainties {
    /// Finds the reasons why a stack may read more than the analysis found. Returns `None` if all
    /// of its reads were evaluated, or if the stack has been destroyed.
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
        uncertainties.add_data_sources(stack);
        let has_uncertainty = uncertainties.unread_code.is_some()
            || uncertainties.unknown_state.is_some()
            || !uncertainties.data_sources.is_empty()
            || !uncertainties.outputs.is_empty();
        has_uncertainty.then_some(uncertainties)
    }

    fn add_data_sources(&mut self, stack: &Stack) {
        let state_readers: Vec<_> = stack.state_readers().collect();
        let located: BTreeSet<_> = stack.remote_states.iter().filter_map(|it| it.row).collect();
        for (id, row) in stack.rows.unpack_all().iter_enumerated() {
            let address = stack.address(id);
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

    /// Copies the readers in `published` that may still be valid into `stack`, replacing any less
    /// precise rows derived from this checkout. Returns `None` if none were kept.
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
            // The state shows which object a data source found, but only its block shows how it
            // does the lookup.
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

/// Returns a key that is unique among a stack's readers. A data source is identified by its
/// address. An output read also needs its index key, because `outputs.NAME` doesn't say which state
/// it comes from.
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

/// Returns an uncertainty if the stack reads an output whose name is unknown, as in
/// `outputs[var.name]`. The analysis records no read in that case, so this searches the source
/// text.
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
