//! Applies a rename to resource addresses, such as `module.a.aws_vpc.main` in an `import` or
//! `removed` block or in a test.
//!
//! Unlike a reference, an address can reach into child modules, so renaming a resource may affect
//! addresses in any of the module's callers. Each address is resolved one module call at a time to
//! see whether it passes through the renamed block.

use std::path::{Path, PathBuf};

use compact_str::CompactString;
use gantrycd_base::text::Span;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Expression, ExpressionKind, NestedBlock};
use gantrycd_views::ide::{ArgumentKind, Namespace};

use super::Renamer;
use super::code_index::{Code, CodeIndex, has_word};
use super::refusal::Outcome;

/// One module call or resource within an address. `module.a.aws_vpc.main` has two steps.
pub(super) struct AddressStep {
    /// The directory of the module that declares the call or resource.
    pub directory: PathBuf,
    pub namespace: Namespace,
    pub name: CompactString,
    pub location: Location,
    /// Whether the address ends with this step.
    pub is_last: bool,
}

/// An existing `moved` block. `from` and `to` are the steps of its addresses that are in the
/// renamed module and namespace, if any.
pub(super) struct WrittenMove {
    pub from: Option<AddressStep>,
    pub to: Option<AddressStep>,
    /// Whether the block is in the module that declares the renamed name, as opposed to one of its
    /// callers.
    pub is_in_module: bool,
    /// Whether either address ends with an instance key.
    pub moves_instance: bool,
}

impl CodeIndex<'_> {
    /// Splits an address written in the module at `start` into its steps, following it for as long
    /// as it stays within local modules.
    pub(super) fn resolve_address(
        &self,
        start: &Path,
        code: &Code,
        address: &Expression,
    ) -> Vec<AddressStep> {
        let mut steps = Vec::new();
        let mut next = Some(start.to_owned());
        let mut names = list_names(address);
        while let Some(directory) = next.take()
            && let Some((namespace, (name, span))) = Namespace::split_reference(&names)
        {
            names.retain(|(_, other)| other.end > span.end && other.start > span.start);
            if namespace == Namespace::Call {
                next = self.called_directory(&directory, name);
            }
            steps.push(AddressStep {
                directory,
                namespace,
                name: name.into(),
                location: code.location(span),
                is_last: names.is_empty(),
            });
        }
        steps
    }

    /// Finds the directory of the local module that the call `name` refers to. The call may be in
    /// `caller`, or in a file that Terragrunt combines with it.
    pub(super) fn called_directory(&self, caller: &Path, name: &str) -> Option<PathBuf> {
        let find = |directory| Some(self.find_call(directory, name)?.called);
        find(caller).or_else(|| self.joined_directories(caller).into_iter().find_map(find))
    }
}

impl Renamer<'_> {
    /// Applies the rename to all addresses outside `moved` blocks, and returns the `moved` blocks
    /// for the caller to handle.
    pub(super) fn rename_in_addresses(&mut self) -> Outcome<Vec<WrittenMove>> {
        let mut moves = Vec::new();
        for directory in self.index.directories() {
            if !self.directories.contains(directory) && !self.may_have_address(directory) {
                continue;
            }
            let edit_count = self.edits.len();
            for code in self.index.readable_code(directory) {
                self.rename_plain_addresses(directory, &code)?;
                moves.extend(
                    code.body
                        .blocks("moved")
                        .filter_map(|it| self.read_move(directory, &code, it)),
                );
            }
            if self.edits.len() > edit_count {
                self.index.code(directory)?;
            }
        }
        Ok(moves)
    }

    fn may_have_address(&self, directory: &Path) -> bool {
        self.index.files_of(directory).any(|file| {
            let mut keywords = file.blocks().map(|block| block.keyword);
            let has_addresses = |keyword: &str| {
                matches!(keyword, "moved" | "removed" | "import" | "run")
                    || keyword.starts_with("override_")
            };
            keywords.any(has_addresses) && (has_word(file, self.old) || has_word(file, self.new))
        })
    }

    fn rename_plain_addresses(&mut self, directory: &Path, code: &Code) -> Outcome {
        for path in code.body.argument_paths() {
            if ArgumentKind::at(&path) != ArgumentKind::Address || path.keywords() == ["moved"] {
                continue;
            }
            for address in path.expression.elements().iter().chain([path.expression]) {
                if let Some(step) = self.find_step(directory, code, address) {
                    self.visit_name(&step.name, step.location)?;
                }
            }
        }
        Ok(())
    }

    fn read_move(&self, directory: &Path, code: &Code, block: &NestedBlock) -> Option<WrittenMove> {
        let addresses = [block.body.attribute("from")?, block.body.attribute("to")?];
        let [from, to] = addresses.map(|address| self.find_step(directory, code, address));
        Some(WrittenMove {
            from,
            to,
            is_in_module: self.directories.contains(directory),
            moves_instance: addresses
                .iter()
                .any(|it| matches!(it.kind, ExpressionKind::Index(..))),
        })
    }

    fn find_step(
        &self,
        directory: &Path,
        code: &Code,
        address: &Expression,
    ) -> Option<AddressStep> {
        self.index
            .resolve_address(directory, code, address)
            .into_iter()
            .find(|it| it.namespace == *self.namespace && self.directories.contains(&*it.directory))
    }
}

/// Splits an address into its dot-separated names, dropping instance keys.
fn list_names(address: &Expression) -> Vec<(&str, Span)> {
    match &address.kind {
        ExpressionKind::Variable(name) => vec![(name, address.span)],
        ExpressionKind::Index(source, _) => list_names(source),
        ExpressionKind::Attribute(source, name) => {
            [list_names(source), vec![(&*name.text, name.span)]].concat()
        }
        _ => Vec::new(),
    }
}
