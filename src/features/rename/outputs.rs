//! Updates the uses of a renamed output: `module.NAME.OUTPUT` in calling modules, and
//! `run.NAME.OUTPUT` and `override_module` mocks in tests.
//!
//! A `Route` describes how to reach the object that holds the outputs, so that `find_selections`
//! can trace it through locals and loops. Reads from other stacks are handled in
//! `state_readers.rs`.

use std::path::PathBuf;

use gantrycd_language::syntax::Expression;

use super::Renamer;
use super::code_index::{Code, CodeIndex, LocalCall};
use super::refusal::{Obstacle, Outcome};
use super::selections::{Route, RouteStep, find_selections, written_keys};

impl LocalCall<'_> {
    pub(super) fn route_to_outputs(&self) -> Route {
        Route::new(["module", self.name]).then(RouteStep::to_instances(self.block))
    }
}

impl CodeIndex<'_> {
    /// For each `run` block in a test file, returns the module under test and the route to the
    /// run's outputs.
    pub(super) fn run_outputs(&self, test: &Code) -> Vec<(PathBuf, Route)> {
        let runs = test.body.blocks("run").filter_map(|run| {
            let route = Route::new(["run", &run.labels.first()?.text]);
            Some((self.module_of_block(test.file, run), route))
        });
        runs.collect()
    }

    /// For each `override_module` block in a test file, returns the overridden module's directory
    /// and the `outputs` expression that mocks it.
    pub(super) fn mocked_outputs<'c>(&self, test: &'c Code) -> Vec<(PathBuf, &'c Expression)> {
        let mocks = test.body.argument_paths().into_iter().filter_map(|path| {
            let block = path
                .blocks
                .last()
                .filter(|it| it.keyword.text == "override_module")?;
            if path.attribute.name.text != "outputs" {
                return None;
            }
            let target = block.body.attribute("target")?;
            let tested = self.module_of_block(test.file, path.blocks[0]);
            let call = self.resolve_address(&tested, test, target).pop()?;
            Some((
                self.called_directory(&call.directory, &call.name)?,
                path.expression,
            ))
        });
        mocks.collect()
    }
}

impl Renamer<'_> {
    pub(super) fn rename_output_reads(&mut self) -> Outcome {
        for call in self.find_calls()? {
            let code = self.index.joined_code(call.caller)?;
            self.visit_selections(find_selections(&code, call.route_to_outputs()))?;
        }
        for file in self.index.test_files() {
            self.rename_in_test(&self.index.read(file))?;
        }
        self.note_unknown_callers();
        self.rename_in_other_stacks()
    }

    fn rename_in_test(&mut self, test: &Code) -> Outcome {
        for (module, route) in self.index.run_outputs(test) {
            if self.is_declaring(&module) {
                self.visit_selections(find_selections(std::slice::from_ref(test), route))?;
            }
        }
        for (module, outputs) in self.index.mocked_outputs(test) {
            if self.is_declaring(&module) {
                self.rename_in_mock(test, outputs)?;
            }
        }
        Ok(())
    }

    /// Renames the output's key in an object of mocked outputs. Refuses the rename if any key is
    /// computed.
    pub(super) fn rename_in_mock(&mut self, code: &Code, outputs: &Expression) -> Outcome {
        written_keys(outputs).into_iter().try_for_each(|key| {
            let (name, span) =
                key.ok_or_else(|| Obstacle::ComputedMock.at(code.location(outputs.span)))?;
            self.visit_name(name, code.location(span))
        })
    }
}
