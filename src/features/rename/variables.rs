//! Updates the places that set a renamed variable: the arguments of `module` blocks that call its
//! module, and the `variables` blocks in tests.
//!
//! It then hands over to `root_variables.rs`, which covers variable files and other inputs to a
//! root module.

use gantrycd_language::syntax::NestedBlock;

use super::Renamer;
use super::code_index::Code;
use super::refusal::Outcome;

impl Renamer<'_> {
    pub(super) fn rename_inputs(&mut self) -> Outcome {
        for calls in self.find_calls()?.chunk_by(|a, b| a.caller == b.caller) {
            // Each caller's calls are sorted by name, which allows a binary search.
            let is_call = |name: &str| calls.binary_search_by_key(&name, |it| it.name).is_ok();
            for code in self.index.joined_code(calls[0].caller)? {
                let blocks = code.body.blocks("module");
                for block in blocks.filter(|it| it.labels.iter().any(|name| is_call(&name.text))) {
                    self.rename_arguments(&code, block)?;
                }
            }
        }
        for directory in self.declaring_directories.clone() {
            for test in self.index.code(directory)?.iter().filter(|it| it.is_test()) {
                let runs = test.body.blocks("run").map(|run| &run.body);
                for block in runs
                    .chain([&*test.body])
                    .flat_map(|it| it.blocks("variables"))
                {
                    self.rename_arguments(test, block)?;
                }
            }
        }
        self.note_unknown_callers();
        self.rename_root_inputs()
    }

    fn rename_arguments(&mut self, code: &Code, block: &NestedBlock) -> Outcome {
        let mut names = block.body.attributes.iter().map(|it| &it.name);
        names.try_for_each(|name| self.visit_name(&name.text, code.location(name.span)))
    }
}
