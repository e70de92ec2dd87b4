//! Updates a renamed root module output in the downstream stacks that read it through
//! `terraform_remote_state` or `tfe_outputs`.
//!
//! For each such data source, we determine whether it reads the state of an *owner*, a stack whose
//! output is being renamed. Reads that certainly do are edited. The rename is refused if a read of
//! the old name only might, if it has a fallback that would hide the missing output, or if it is in
//! another repository.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_base::text::describe_stacks;
use gantrycd_identity::InstanceKey;
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_language::eval::Location;
use gantrycd_plan::{OutputSource, PossibleState};
use gantrycd_views::ide::Namespace;
use gantrycd_views::report::block_relations_elsewhere;

use super::Renamer;
use super::code_index::has_word;
use super::refusal::{Obstacle, Outcome};
use super::selections::{AttributeSelection, Route, RouteStep, find_selections, written_keys};
use super::state_mocks::MockedReader;

/// Whether a data source reads a state that contains the renamed output.
#[derive(Clone, Copy, PartialEq, Eq)]
enum StateMatch {
    Always,
    Never,
    Perhaps,
}

impl StateMatch {
    /// Combines two matches. The result is `Perhaps` if they differ.
    fn join(self, other: Self) -> Self {
        if self == other { self } else { Self::Perhaps }
    }
}

impl<'a> Renamer<'a> {
    pub(super) fn output_owners(&self) -> BTreeSet<StackId> {
        if *self.namespace != Namespace::Output {
            return BTreeSet::new();
        }
        self.root_stacks().into_keys().collect()
    }

    pub(super) fn rename_in_other_stacks(&mut self) -> Outcome {
        let owners = self.output_owners();
        if owners.is_empty() {
            return Ok(());
        }
        self.check_readers_elsewhere()?;
        self.check_broken_files("outputs")?;
        let index = self.index;
        let edit_count = self.edits.len();
        for directory in index.directories() {
            for (_, block) in index.modules(directory).flat_map(|it| it.data_sources()) {
                self.rename_in_reader(&owners, directory, block)?;
            }
            self.check_scoped_readers(directory)?;
        }
        self.rename_in_dependent_units()?;
        if self.edits.len() > edit_count {
            let owners = describe_stacks(owners.iter());
            self.notes.push(format!(
                "Apply {owners} first. Downstream stacks can't plan until then."
            ));
        }
        Ok(())
    }

    fn check_readers_elsewhere(&self) -> Outcome {
        let blocks = self
            .declarations
            .iter()
            .filter_map(|it| self.snapshot.block_at(it));
        let mut readers =
            blocks.flat_map(|it| block_relations_elsewhere(self.snapshot, &it.file, &it.block()));
        readers.next().map_or(Ok(()), |it| {
            Err(Obstacle::ReaderElsewhere(it.row.describe()).into())
        })
    }

    fn rename_in_reader(
        &mut self,
        owners: &BTreeSet<StackId>,
        directory: &'a Path,
        block: &MergedBlock,
    ) -> Outcome {
        let Some((_, kind, name)) = block.base().resource() else {
            return Ok(());
        };
        let Some(source) = OutputSource::from_type(kind) else {
            return Ok(());
        };
        for (instances, state_match) in self.match_instances(owners, directory, block) {
            let code = self.index.joined_code(directory)?;
            for attribute in source.attributes() {
                let route = Route::new(["data", kind, name]).then(instances.clone());
                let route = route
                    .then([(*attribute).into()])
                    .certain_if(state_match == StateMatch::Always);
                self.visit_reads(find_selections(&code, route))?;
            }
            let is_certain =
                state_match == StateMatch::Always && instances == RouteStep::to_instances(block);
            self.rename_in_state_mocks(&MockedReader {
                directory,
                kind,
                name,
                source,
                is_certain,
            })?;
            if let Some(defaults) = block.attribute("defaults") {
                let mut keys = written_keys(&defaults.value).into_iter();
                if keys.any(|key| key.is_none_or(|(name, _)| name == self.old || name == self.new))
                {
                    return Err(Obstacle::Fallback
                        .at(Location::new(&defaults.file.path, defaults.value.span)));
                }
            }
        }
        Ok(())
    }

    /// Checks output reads made through data sources nested in `check` blocks. Those aren't
    /// evaluated, so we have to assume that they could read any state.
    fn check_scoped_readers(&mut self, directory: &Path) -> Outcome {
        let files = self.index.files_of(directory);
        for file in files.filter(|file| file.blocks().any(|it| it.keyword == "check")) {
            let code = self.index.read(file);
            for data in code
                .body
                .blocks("check")
                .flat_map(|it| it.body.blocks("data"))
            {
                let [kind, name] = &data.labels[..] else {
                    continue;
                };
                for attribute in
                    OutputSource::from_type(&kind.text).map_or_default(OutputSource::attributes)
                {
                    let route =
                        Route::new(["data", &kind.text, &name.text, attribute]).certain_if(false);
                    self.visit_reads(find_selections(std::slice::from_ref(&code), route))?;
                }
            }
        }
        Ok(())
    }

    /// Renames reads of the output, but refuses if one has a fallback such as `try`. The upstream
    /// state won't contain the new name until it is applied, and in the meantime a consumer must
    /// fail instead of continuing with the fallback.
    pub(super) fn visit_reads(&mut self, reads: Vec<AttributeSelection>) -> Outcome {
        let guarded = reads
            .iter()
            .find(|it| it.has_name(self.old) && it.has_fallback);
        Obstacle::Fallback.refuse_at(guarded.map(|it| it.location.clone()))?;
        self.visit_selections(reads)
    }

    /// Determines which instances of a data source may read the state of one of the `owners`,
    /// considering every stack that uses the module.
    ///
    /// Usually one entry covers all instances. If they differ and their keys are known, each
    /// matching key has its own entry.
    fn match_instances(
        &self,
        owners: &BTreeSet<StackId>,
        directory: &Path,
        block: &MergedBlock,
    ) -> Vec<(Option<RouteStep>, StateMatch)> {
        let mut by_key: BTreeMap<Option<InstanceKey>, StateMatch> = BTreeMap::new();
        for at in self.snapshot.nodes_of_directory(directory) {
            for (key, state) in self
                .snapshot
                .stacks
                .lazy(at.stack)
                .possible_states(at.node, block)
            {
                let found = self.match_state(owners, &state);
                by_key
                    .entry(key)
                    .and_modify(|it| *it = it.join(found))
                    .or_insert(found);
            }
        }
        let overall = by_key.values().copied().reduce(StateMatch::join);
        let overall = overall.unwrap_or_else(|| self.match_unused_module(directory, block));
        let mut found = vec![(RouteStep::to_instances(block), overall)];
        if overall == StateMatch::Perhaps && by_key.len() > 1 && !by_key.contains_key(&None) {
            let to_step = |key| match key {
                InstanceKey::Index(index) => RouteStep::from(&*index.to_string()),
                InstanceKey::Name(name) => RouteStep::from(&*name),
            };
            found = by_key
                .into_iter()
                .map(|(key, it)| (key.map(to_step), it))
                .collect();
        }
        found.retain(|(_, state_match)| *state_match != StateMatch::Never);
        found
    }

    /// Decides whether a data source in a module that no stack uses may read the renamed output.
    /// Its state is unknown, so it may if the module mentions the old name. A file that is the
    /// target of a symbolic link is instead checked in the modules that link to it.
    fn match_unused_module(&self, directory: &Path, block: &MergedBlock) -> StateMatch {
        let is_link_target = self.index.paths_to_file(&block.base().file.path).count() > 1;
        if !is_link_target
            && self
                .index
                .files_of(directory)
                .any(|it| has_word(it, self.old))
        {
            StateMatch::Perhaps
        } else {
            StateMatch::Never
        }
    }

    fn match_state(&self, owners: &BTreeSet<StackId>, state: &PossibleState) -> StateMatch {
        let claims = &self.snapshot.claims;
        let may_match = |is_possible: &dyn Fn(&StateAddress) -> bool| {
            let mut addresses = owners
                .iter()
                .map(|it| claims.facts(*it).state.address.as_ref());
            if addresses.any(|it| it.is_none_or(is_possible)) {
                StateMatch::Perhaps
            } else {
                StateMatch::Never
            }
        };
        match state {
            PossibleState::Known(address) => {
                let writers = claims.states.owners(address).iter().copied();
                let writers = writers.chain(claims.states.workspace_owner(address));
                let matches = writers.map(|it| {
                    if owners.contains(&it) {
                        StateMatch::Always
                    } else {
                        StateMatch::Never
                    }
                });
                matches
                    .reduce(StateMatch::join)
                    .unwrap_or_else(|| may_match(&|_| false))
            }
            PossibleState::Matching(glob) => may_match(&|address| glob.may_match(address)),
            PossibleState::Any => StateMatch::Perhaps,
        }
    }
}
