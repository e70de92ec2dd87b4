//! Renames a resource, a module call, a data source, a local, a variable or an output, so that no
//! plan changes a resource. A rename is complete, or it is refused.
//!
//! It follows the syntax, not the values: a branch that no stack takes needs the new name too.

mod addresses;
mod code_index;
mod cursor;
mod edits;
mod modules;
mod move_risks;
mod moves;
mod outputs;
mod refusal;
mod root_variables;
mod selections;
mod state_mocks;
mod state_readers;
mod unit_readers;
mod units;
mod variables;
mod workflows;

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_checks::Edit;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use super::namespace::Namespace;

use code_index::CodeIndex;
use cursor::{RenamedSymbol, SymbolHome};
pub use refusal::RenameRefusal;
use refusal::{Obstacle, Outcome};
use selections::{AttributeSelection, SelectionKind};

/// A `module` block reserves these names for its own arguments.
const RESERVED_VARIABLES: [&str; 10] = [
    "_",
    "count",
    "depends_on",
    "for_each",
    "lifecycle",
    "locals",
    "provider",
    "providers",
    "source",
    "version",
];

/// The result of a rename.
#[derive(Debug)]
pub struct Rename {
    /// Sorted. They do not overlap, and none is in a symbolic link.
    pub edits: Vec<Edit>,
    /// Sentences about the user's next steps, and about places that were not searched.
    pub notes: Vec<String>,
    /// The stacks whose output gets the new name. Other repositories may read them.
    pub owners: BTreeSet<StackId>,
}

/// The name at byte `offset` of a file. `None` if it is no name that a module declares.
///
/// # Errors
/// If the rename would be refused even for a valid, unused name.
pub fn prepare_rename(
    snapshot: &Snapshot,
    path: &Path,
    offset: u32,
) -> Result<Option<Span>, RenameRefusal> {
    let index = CodeIndex::new(snapshot);
    let Some(symbol) = cursor::find_symbol(&index, path, offset) else {
        return Ok(None);
    };
    rename_symbol(&index, &symbol, "gantrycd_unused_name")?;
    Ok(Some(symbol.location.span))
}

/// Renames the name at byte `offset` of a file. `None` if it is no name that a module declares.
///
/// # Errors
/// If a use of the name could be missed, or if a plan could change.
pub fn rename(
    snapshot: &Snapshot,
    path: &Path,
    offset: u32,
    new_name: &str,
) -> Result<Option<Rename>, RenameRefusal> {
    let index = CodeIndex::new(snapshot);
    let symbol = cursor::find_symbol(&index, path, offset);
    symbol
        .map(|symbol| rename_symbol(&index, &symbol, new_name))
        .transpose()
}

fn rename_symbol(
    index: &CodeIndex,
    symbol: &RenamedSymbol,
    new: &str,
) -> Result<Rename, RenameRefusal> {
    let renamer = Renamer {
        index,
        snapshot: index.snapshot,
        namespace: &symbol.namespace,
        old: &symbol.name,
        new,
        directories: BTreeSet::new(),
        declarations: Vec::new(),
        declaring_directories: BTreeSet::new(),
        edits: Vec::new(),
        notes: Vec::new(),
    };
    let subject = symbol.namespace.reference(&symbol.name);
    (renamer.run(symbol))
        .map_err(|obstacle| RenameRefusal::new(index.snapshot, &subject, &obstacle))
}

/// One rename while its edits are collected.
struct Renamer<'a> {
    index: &'a CodeIndex<'a>,
    snapshot: &'a Snapshot,
    namespace: &'a Namespace,
    old: &'a str,
    new: &'a str,
    /// The directories in which the name changes. Links and Terragrunt can join several.
    directories: BTreeSet<&'a Path>,
    /// The names in the blocks that declare or override it.
    declarations: Vec<Location>,
    declaring_directories: BTreeSet<&'a Path>,
    edits: Vec<Edit>,
    notes: Vec<String>,
}

impl<'a> Renamer<'a> {
    fn run(mut self, symbol: &'a RenamedSymbol) -> Outcome<Rename> {
        if self.new != self.old {
            self.check_new_name()?;
            match &symbol.home {
                SymbolHome::Module(directory) => self.rename_module_symbol(directory)?,
                SymbolHome::TerragruntFile(file) => self.rename_terragrunt_local(file)?,
                SymbolHome::UnreadModule => return Err(Obstacle::UnreadModule.into()),
            }
        }
        Ok(Rename {
            edits: self.finish_edits()?,
            owners: self.output_owners(),
            notes: self.notes,
        })
    }

    fn rename_module_symbol(&mut self, directory: &'a Path) -> Outcome {
        self.rename_within_modules(directory)?;
        self.check_units()?;
        self.note_workflows();
        match self.namespace {
            Namespace::Local | Namespace::Ephemeral(_) => Ok(()),
            Namespace::Data(_) => self.rename_in_addresses().map(drop),
            Namespace::Resource(_) | Namespace::Call => self.move_objects(),
            Namespace::Variable => self.rename_inputs(),
            Namespace::Output => self.rename_output_reads(),
        }
    }

    fn check_new_name(&self) -> Outcome {
        // As the first key of an object, `for` starts a loop.
        let is_reserved = match self.namespace {
            Namespace::Variable => self.new == "for" || RESERVED_VARIABLES.contains(&self.new),
            Namespace::Output => self.new == "for",
            _ => false,
        };
        match hcl::Identifier::new(self.new) {
            Err(_) => Err(Obstacle::InvalidName.into()),
            Ok(_) if is_reserved => Err(Obstacle::ReservedName.into()),
            Ok(_) => Ok(()),
        }
    }

    /// Handles any name of the namespace: replaces the old one, and refuses the new one.
    fn visit_name(&mut self, name: &str, location: Location) -> Outcome {
        if name == self.new {
            return Err(Obstacle::NameInUse.at(location));
        }
        if name == self.old {
            self.edits.push(Edit::new(location, self.new));
        }
        Ok(())
    }

    /// Handles the uses of an object that has the renamed attribute.
    fn visit_selections(&mut self, selections: Vec<AttributeSelection>) -> Outcome {
        selections
            .into_iter()
            .try_for_each(|selection| match &selection.kind {
                SelectionKind::Name(name) if name == self.old && !selection.is_certain => {
                    Err(Obstacle::AmbiguousRead.at(selection.location))
                }
                SelectionKind::Name(name) => self.visit_name(name, selection.location),
                SelectionKind::ComputedKey => Err(Obstacle::ComputedKey.at(selection.location)),
                SelectionKind::Whole => Err(Obstacle::WholeUse.at(selection.location)),
            })
    }
}
