//! Updates a renamed root module output in the tests of downstream stacks.
//!
//! A test can mock a data source such as `terraform_remote_state` with `override_data` or
//! `mock_data`, and the mock lists the upstream outputs by name. If such a key might belong to a
//! different stack's state, the rename is refused.

use std::path::Path;

use gantrycd_language::syntax::{Expression, SyntaxPath};
use gantrycd_plan::OutputSource;
use gantrycd_views::ide::Namespace;

use super::Renamer;
use super::code_index::{Code, check_syntax, has_word};
use super::refusal::{Obstacle, Outcome};
use super::selections::written_keys;

/// A data source that may read the renamed output, and whose mocks therefore need checking.
pub(super) struct MockedReader<'a> {
    pub directory: &'a Path,
    pub kind: &'a str,
    pub name: &'a str,
    pub source: OutputSource,
    /// Whether all of the data source's instances read a state that has the renamed output.
    pub is_certain: bool,
}

impl Renamer<'_> {
    pub(super) fn rename_in_state_mocks(&mut self, reader: &MockedReader) -> Outcome {
        for file in self
            .index
            .test_files()
            .filter(|it| has_word(it, reader.kind))
        {
            check_syntax(file)?;
            let test = self.index.read(file);
            for path in test.body.argument_paths() {
                let is_certain = match (&path.keywords()[..], &*path.attribute.name.text) {
                    ([.., "override_data"], "values") if self.overrides(&test, &path, reader) => {
                        reader.is_certain
                    }
                    // These defaults apply to every data source of this type, including those that
                    // read other stacks.
                    ([_, "mock_data"], "defaults")
                        if path.blocks[1]
                            .labels
                            .iter()
                            .any(|it| it.text == reader.kind) =>
                    {
                        false
                    }
                    _ => continue,
                };
                let outputs = find_outputs(path.expression, reader.source);
                let location = test.location(path.expression.span);
                for outputs in outputs.ok_or_else(|| Obstacle::ComputedMock.at(location.clone()))? {
                    let edit_count = self.edits.len();
                    self.rename_in_mock(&test, outputs)?;
                    if !is_certain && self.edits.len() > edit_count {
                        return Err(Obstacle::AmbiguousRead.at(location));
                    }
                }
            }
        }
        Ok(())
    }

    /// Whether the `override_data` block that encloses `path` targets `reader`.
    fn overrides(&self, test: &Code, path: &SyntaxPath, reader: &MockedReader) -> bool {
        let Some(target) = path
            .blocks
            .last()
            .and_then(|it| it.body.attribute("target"))
        else {
            return false;
        };
        // A block outside `run` applies to every run, each of which may test a different module.
        let mut scopes = vec![path.blocks[0]];
        if path.blocks[0].keyword.text != "run" {
            scopes.extend(test.body.blocks("run").map(|run| &**run));
        }
        scopes.into_iter().any(|scope| {
            let tested = self.index.module_of_block(test.file, scope);
            let last = self.index.resolve_address(&tested, test, target).pop();
            last.is_some_and(|step| {
                step.directory == reader.directory
                    && step.name == reader.name
                    && step.namespace == Namespace::Data(reader.kind.into())
            })
        })
    }
}

/// Finds the mocked attributes that hold outputs, such as `outputs`. Returns `None` unless
/// `attributes` is written with literal keys.
fn find_outputs(attributes: &Expression, source: OutputSource) -> Option<Vec<&Expression>> {
    if written_keys(attributes).len() != attributes.entries().len() {
        return None;
    }
    let mut outputs = Vec::new();
    for entry in attributes.entries() {
        if source.attributes().contains(&entry.key.literal()?.0) {
            outputs.push(&entry.value);
        }
    }
    Some(outputs)
}
