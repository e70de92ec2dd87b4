//! The last stage of a rename, which validates and deduplicates the collected edits.
//!
//! The rename is refused if an edit wouldn't persist, for example in generated code or a downloaded
//! module. It is also refused if an edit would break another module that shares the same text,
//! through a symbolic link or a common test file.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_base::files::file_name;
use gantrycd_base::text::quote;
use gantrycd_checks::Edit;
use gantrycd_inputs::config::{ConfigFile, is_test_file};
use gantrycd_inputs::project::{is_editable, is_module_file};
use gantrycd_language::eval::Location;
use gantrycd_views::ide::{Namespace, list_declarations};

use super::Renamer;
use super::code_index::{Code, parent};
use super::refusal::{Obstacle, Outcome};
use super::selections::{Route, find_selections};

impl Renamer<'_> {
    /// Validates the edits and maps them from symbolic links to the real files. The result is
    /// sorted and has no duplicates.
    pub(super) fn finish_edits(&self) -> Outcome<Vec<Edit>> {
        let mut edited_names: BTreeMap<_, BTreeSet<&Path>> = BTreeMap::new();
        for Edit { location, new_text } in &self.edits {
            self.check_shared_test_block(location)?;
            let real = self.snapshot.resolve_symlink(&location.path);
            let names = edited_names
                .entry((real, location.span, new_text))
                .or_default();
            names.insert(&location.path);
        }
        let edits = edited_names.into_iter().map(|((real, span, text), names)| {
            let location = Location::new(&real.into(), span);
            self.check_editable(&location)?;
            self.check_links(&location, &names)?;
            Ok(Edit::new(location, text))
        });
        edits.collect()
    }

    pub(super) fn check_editable(&self, location: &Location) -> Outcome {
        let snapshot = self.snapshot;
        let path = &location.path;
        let obstacle =
            if snapshot.is_generated_in_memory(path) || snapshot.generator(path).is_some() {
                Obstacle::GeneratedCode
            } else if !is_editable(path) {
                Obstacle::InstalledModule
            } else if snapshot.source(path).is_none()
                || !snapshot
                    .top_directories()
                    .iter()
                    .any(|top| path.starts_with(top))
            {
                Obstacle::OutsideFile
            } else {
                return Ok(());
            };
        Err(obstacle.at(location.clone()))
    }

    /// Refuses an edit to a symlinked file unless it suits every module that shares the file. Each
    /// of them must need the same edit and must have seen the same text. `edited` contains the
    /// paths through which the edit was requested.
    fn check_links(&self, real: &Location, edited: &BTreeSet<&Path>) -> Outcome {
        let text = |path| self.snapshot.source(path).map(|source| source.text());
        let other = self.index.paths_to_file(&real.path).find(|&name| {
            let is_link = *name != *real.path;
            if edited.contains(name) {
                return is_link && text(name) != text(&real.path);
            }
            is_module_file(name)
                && (is_link || !self.snapshot.nodes_of_directory(parent(name)).is_empty())
        });
        other.map_or(Ok(()), |name| {
            Err(Obstacle::SharedText(quote(self.snapshot.relative(name))).at(real.clone()))
        })
    }

    /// Refuses an edit to a shared test block that another module may depend on. Blocks outside
    /// `run` apply to all runs in the file, including those that test other modules.
    fn check_shared_test_block(&self, location: &Location) -> Outcome {
        // A shared block only refers to an output together with its module, so other modules aren't
        // affected.
        if !is_test_file(file_name(&location.path)) || *self.namespace == Namespace::Output {
            return Ok(());
        }
        let block = self.snapshot.block_at(location);
        let Some(shared) = block.filter(|it| it.block().keyword != "run") else {
            return Ok(());
        };
        self.check_other_runs(&shared.file, location)
    }

    /// Refuses an edit that affects all runs in a test file if one of them tests another module
    /// that depends on the name.
    pub(super) fn check_other_runs(&self, test: &ConfigFile, location: &Location) -> Outcome {
        for run in self.index.read(test).body.blocks("run") {
            let module = self.index.module_of_block(test, run);
            if !self.directories.contains(&*module)
                && self
                    .index
                    .code(&module)?
                    .iter()
                    .any(|it| self.has_own_use(it))
            {
                return Err(Obstacle::SharedText(quote(self.snapshot.relative(&module)))
                    .at(location.clone()));
            }
        }
        Ok(())
    }

    /// Whether `code`, from a module that isn't being renamed, declares the old or the new name, or
    /// uses the old name in a `run` block.
    fn has_own_use(&self, code: &Code) -> bool {
        if !code.is_test() {
            return list_declarations(&code.body).iter().any(|it| {
                it.namespace == *self.namespace && [self.old, self.new].contains(&&*it.name.text)
            });
        }
        let uses = find_selections(
            std::slice::from_ref(code),
            Route::new(self.namespace.prefix()),
        );
        let old = uses.iter().filter(|it| it.has_name(self.old));
        old.filter_map(|it| code.file.block_at(it.location.span.start))
            .any(|it| it.keyword == "run")
    }
}
