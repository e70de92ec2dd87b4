//! Runs all searches for conflicts, and locates their victims.

use std::sync::Arc;

use crate::engine::claims::{
    Conflict, ConflictSubject, IndexSubject, MissingOutput, ObjectKey, RowRef, SharedKey, Victim,
};
use crate::engine::plan::IdMention;

use super::Snapshot;

impl Snapshot {
    /// All conflicts about an object, a key or a state: within the workspace, and with other
    /// repositories.
    pub(crate) fn conflicts(&self, key: &SharedKey) -> Vec<Conflict> {
        let indexes = || self.claim_indexes();
        let mut conflicts = Vec::new();
        match key {
            SharedKey::Object(key) => {
                let duplicates = indexes().filter_map(|claims| claims.duplicates.get(key));
                conflicts.extend(duplicates.flat_map(|it| &it.conflicts).cloned());
                if self.claims.removed_objects.contains(key) {
                    let mut arguments = self.claims.alias_readers(key, self.stacks.ids());
                    arguments.extend(self.arguments_with_id(key));
                    conflicts.extend(indexes().flat_map(|it| it.broken_readers(key, &arguments)));
                }
            }
            SharedKey::Overlap(key) => {
                conflicts.extend(indexes().flat_map(|claims| claims.reported_overlaps(*key)));
            }
            SharedKey::State(address) => {
                conflicts.extend(indexes().flat_map(|claims| claims.missing_outputs(address)));
                conflicts.extend(self.state_conflicts(address));
            }
        }
        conflicts.iter_mut().for_each(|it| self.locate_victims(it));
        conflicts
    }

    /// The arguments whose value is the id of an object.
    fn arguments_with_id(&self, object: &ObjectKey) -> Vec<Victim> {
        let mention = IdMention::new(&object.id);
        let stacks = self.stacks.iter_lazy().filter(|stack| {
            let realms = &stack.outline.realms;
            // An id in an argument has no realm of its own.
            let realm = object.realm.as_ref();
            realm.map_or(realms.is_empty(), |realm| realms.contains(realm))
                && stack.id_mentions().contains(&mention)
        });
        let mut victims = Vec::new();
        for stack in stacks.map(|stack| stack.force()) {
            for argument in stack.arguments_with_id(&object.id) {
                let (record, row) = (stack.record(argument.row), argument.row);
                if record.is_none_or(|record| self.supports(Some(&record.row.provider))) {
                    victims.push(Victim {
                        party: RowRef {
                            stack: stack.id,
                            row,
                        }
                        .into(),
                        part: Some(argument.name.to_string().into()),
                        is_new: record.is_none(),
                        doubt: None,
                        location: Some(self.written_location(argument.location.clone())),
                    });
                }
            }
        }
        victims
    }

    fn locate_victims(&self, conflict: &mut Conflict) {
        match &conflict.subject {
            // Each of these victims has a finding of its own.
            ConflictSubject::Duplicate(_) | ConflictSubject::State => {}
            ConflictSubject::Overlap(_) | ConflictSubject::ReadObject(_) => {
                let victims = Arc::make_mut(&mut conflict.victims).iter_mut();
                for victim in victims.filter(|victim| victim.location.is_none()) {
                    victim.location = self.target_location(victim.party);
                }
            }
            ConflictSubject::Output(output) => {
                let state = IndexSubject::state(&output.state);
                if let Some(row) = state.and_then(|it| self.use_elsewhere(output.owner, &it)) {
                    conflict.causes = [row.into()].into();
                }
                for victim in Arc::make_mut(&mut conflict.victims) {
                    self.locate_read(output, victim);
                }
            }
        }
    }

    /// Finds the first read of an output. In another repository, that is a published row.
    fn locate_read(&self, output: &MissingOutput, victim: &mut Victim) {
        if let Some(reader) = self.stacks.get(victim.party.stack) {
            let reads = reader.reads_of_output(&output.state, &output.name);
            let reads = reads.filter(|read| read.is_required || read.doubt.is_some());
            let read = reads.min_by_key(|read| !read.is_required);
            let location = read.map(|read| &read.location).or_else(|| {
                let mut reads = reader.possible_reads.iter();
                Some(
                    &reads
                        .find(|(read, _)| read.may_read(&output.state, &output.name))?
                        .1,
                )
            });
            victim.location = location.map(|location| self.written_location(location.clone()));
        } else if let Some(subject) = IndexSubject::output(&output.state, &output.name)
            && let Some(row) = self.use_elsewhere(victim.party.stack, &subject)
        {
            victim.party = row.into();
        }
    }
}
