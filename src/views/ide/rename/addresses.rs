//! Renames in addresses, such as `module.a.aws_vpc.main` in an `import` block. Unlike a reference,
//! an address leads into called modules.

use std::path::{Path, PathBuf};

use compact_str::CompactString;
use gantrycd_base::text::Span;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Expression, ExpressionKind, NestedBlock};

use crate::ide::file_syntax::ArgumentKind;
use crate::ide::namespace::Namespace;

use super::Renamer;
use super::code_index::{Code, CodeIndex, has_word};
use super::refusal::Outcome;

/// A module call or a resource in an address.
pub(super) struct AddressStep {
    /// The module that declares it.
    pub directory: PathBuf,
    pub namespace: Namespace,
    pub name: CompactString,
    pub location: Location,
    /// Whether no other step follows.
    pub is_last: bool,
}

/// A `moved` block, with the step of each address that is in the renamed namespace.
pub(super) struct WrittenMove {
    pub from: Option<AddressStep>,
    pub to: Option<AddressStep>,
    /// Whether it is in the module that declares the name, and not in a caller.
    pub is_in_module: bool,
    /// Whether an address ends with a key.
    pub moves_instance: bool,
}

impl CodeIndex<'_> {
    /// The steps of an address in the module at `start`, as far as it leads through local modules.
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

    /// Finds the directory of the local module that the call `name` leads to. The call may also be
    /// in a file that Terragrunt joins with those of `caller`.
    pub(super) fn called_directory(&self, caller: &Path, name: &str) -> Option<PathBuf> {
        let find = |directory| Some(self.find_call(directory, name)?.called);
        find(caller).or_else(|| self.joined_directories(caller).into_iter().find_map(find))
    }
}

impl Renamer<'_> {
    /// Renames in all addresses except those of `moved` blocks, which it returns.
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

/// The names of an address, without its keys.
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
