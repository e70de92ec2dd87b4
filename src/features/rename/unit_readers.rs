//! Updates a renamed output in downstream Terragrunt units, both in
//! `dependency.NAME.outputs.OUTPUT` references and in `mock_outputs`.
//!
//! Units often share included files, so the rename is refused if one unit needs an edit that would
//! be wrong for another. The *owners* are the units whose output is being renamed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_inputs::terragrunt::{OutputNeed, Unit};
use gantrycd_language::eval::Location;

use super::Renamer;
use super::code_index::{Code, check_syntax};
use super::refusal::{Obstacle, Outcome};
use super::selections::{Route, find_selections};

/// A `dependency` block that may point to a unit with the renamed output.
struct OwnerDependency<'a> {
    label: String,
    /// If the block points to a `terragrunt.stack.hcl`, the label of the upstream unit within it.
    member: Option<&'a str>,
    is_certain: bool,
}

impl<'a> Renamer<'a> {
    pub(super) fn rename_in_dependent_units(&mut self) -> Outcome {
        let owners = self
            .root_stacks()
            .into_values()
            .filter(|it| it.unit.is_some());
        let owners: BTreeSet<_> = owners.map(|stack| &*stack.directory).collect();
        if owners.is_empty() {
            return Ok(());
        }
        let mut edits_by_unit = Vec::new();
        for (stack, unit) in self.index.units() {
            let start = self.edits.len();
            self.rename_in_unit(&owners, unit)?;
            let edited = self.edits[start..].iter().map(|it| it.location.clone());
            edits_by_unit.push((stack, unit, edited.into_iter().collect::<BTreeSet<_>>()));
        }
        // A `dependency` in a shared file can resolve differently for each unit, so every unit that
        // reads an edited file must need the same edits.
        let mut by_file: BTreeMap<&Path, BTreeSet<&Location>> = BTreeMap::new();
        for location in edits_by_unit.iter().flat_map(|(.., edited)| edited) {
            by_file.entry(&location.path).or_default().insert(location);
        }
        for (stack, unit, own) in &edits_by_unit {
            let mut read = unit
                .read_files()
                .filter_map(|it| by_file.get(&**it))
                .flatten()
                .copied();
            Obstacle::SharedText(stack.to_string())
                .refuse_at(read.find(|it| !own.contains(it)).cloned())?;
        }
        Ok(())
    }

    fn rename_in_unit(&mut self, owners: &BTreeSet<&Path>, unit: &'a Unit) -> Outcome {
        for dependency in self.find_dependencies(owners, unit) {
            for code in self.index.unit_code(unit) {
                check_syntax(code.file)?;
                for route in dependency.routes(&code) {
                    self.visit_reads(find_selections(std::slice::from_ref(&code), route))?;
                }
                self.rename_mock_outputs(&code, &dependency)?;
            }
        }
        // Only evaluation can tell whether a mock would substitute for a missing output.
        for read in unit
            .output_reads
            .iter()
            .filter(|it| it.output.is_literal && owners.contains(&*it.directory))
        {
            let location = read.output.location.clone();
            if *read.output.text == *self.old && read.need == OutputNeed::Optional {
                return Err(Obstacle::Fallback.at(location));
            }
            self.visit_name(&read.output.text, location)?;
        }
        Ok(())
    }

    fn find_dependencies(
        &self,
        owners: &BTreeSet<&Path>,
        unit: &'a Unit,
    ) -> Vec<OwnerDependency<'a>> {
        let known = unit
            .dependencies
            .iter()
            .filter(|it| owners.contains(&*it.directory));
        let known = known.filter_map(|dependency| {
            let mut names = dependency.name.as_ref()?.split(".outputs.");
            Some(OwnerDependency {
                label: names.next()?.to_owned(),
                member: names.next(),
                is_certain: true,
            })
        });
        let unknown = unit.unknown_dependencies.iter().filter_map(|location| {
            let label = self
                .snapshot
                .block_at(location)?
                .block()
                .label()?
                .to_owned();
            Some(OwnerDependency {
                label,
                member: None,
                is_certain: false,
            })
        });
        known.chain(unknown).collect()
    }

    fn rename_mock_outputs(&mut self, code: &Code, dependency: &OwnerDependency) -> Outcome {
        let mocks = code.body.argument_paths().into_iter().filter(|path| {
            let mut labels = path
                .blocks
                .last()
                .into_iter()
                .flat_map(|block| &block.labels);
            path.attribute.name.text == "mock_outputs"
                && labels.any(|it| it.text == dependency.label)
        });
        if dependency.is_certain {
            for mock in mocks.map(|it| it.expression) {
                let of_member = dependency.member.and_then(|member| mock.get(member));
                self.rename_in_mock(code, of_member.unwrap_or(mock))?;
            }
        }
        Ok(())
    }
}

impl OwnerDependency<'_> {
    /// Returns the routes to the dependency's outputs: the direct `dependency.NAME.outputs`, plus
    /// one through each local value in `code` that calls `read_terragrunt_config`.
    fn routes(&self, code: &Code) -> Vec<Route> {
        let names = ["dependency", &self.label, "outputs"]
            .into_iter()
            .chain(self.member);
        let direct = Route::new(names).certain_if(self.is_certain);
        let locals = code
            .body
            .blocks("locals")
            .flat_map(|it| &it.body.attributes);
        let configs = locals.filter(|it| it.value.call_of("read_terragrunt_config").is_some());
        let indirect = configs.map(|it| direct.clone().behind(&*it.name.text).behind("local"));
        indirect.chain([direct.clone()]).collect()
    }
}
