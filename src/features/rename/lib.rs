//! Renames a resource, module call, data source, local value, variable or output without causing
//! any plan to change a resource.
//!
//! Besides the references in the module, this can involve `moved` blocks, callers, variable files,
//! tests and other stacks that read an output. The submodules each handle one such concern by
//! extending [`Renamer`]. If any of them can't do so safely, it returns an `Obstacle` and the whole
//! rename is refused.
//!
//! Uses are found from the syntax, not by evaluation, because a conditional branch that no stack
//! currently takes needs the new name too.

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
mod unread_files;
mod variables;
mod workflows;

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_checks::Edit;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_views::ide::Namespace;

use code_index::CodeIndex;
use cursor::{RenamedSymbol, SymbolHome};
pub use refusal::RenameRefusal;
use refusal::{Obstacle, Outcome};
use selections::{AttributeSelection, SelectionKind};
use unread_files::check_unread_files;

/// Names that a variable can't have, because `module` blocks reserve them for their own arguments.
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

/// The result of a successful rename.
#[derive(Debug)]
pub struct Rename {
    /// The edits, sorted and non-overlapping. They target real files instead of symbolic links.
    pub edits: Vec<Edit>,
    /// Messages for the user about next steps and about places that weren't searched.
    pub notes: Vec<String>,
    /// The stacks whose output is being renamed. Other repositories may read these outputs.
    pub owners: BTreeSet<StackId>,
}

/// Checks whether the name at byte `offset` can be renamed, and returns its span. Returns `None` if
/// there is no renamable name there.
///
/// # Errors
/// Fails if the rename would be refused even for a valid, unused name.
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

/// Renames the name at byte `offset` to `new_name`. Returns `None` if there is no renamable name
/// there.
///
/// # Errors
/// Fails if `new_name` is invalid or taken, if a use of the old name could be missed, or if a plan
/// could change.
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

/// A rename in progress, which accumulates edits and notes.
struct Renamer<'a> {
    index: &'a CodeIndex<'a>,
    snapshot: &'a Snapshot,
    namespace: &'a Namespace,
    old: &'a str,
    new: &'a str,
    /// The module directories in which the name changes. There can be several when they share files
    /// through symbolic links or Terragrunt.
    directories: BTreeSet<&'a Path>,
    /// The location of the name in each block that declares or overrides it.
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
        check_unread_files(self.index, &self.directories, self.namespace, self.old)?;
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
        // Variables and outputs can appear as object keys, and `for` as the first key would start a
        // `for` expression.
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

    /// Handles one occurrence of a name in the renamed namespace. The old name is replaced, and the
    /// new name causes a refusal because it is already in use.
    fn visit_name(&mut self, name: &str, location: Location) -> Outcome {
        if name == self.new {
            return Err(Obstacle::NameInUse.at(location));
        }
        if name == self.old {
            self.edits.push(Edit::new(location, self.new));
        }
        Ok(())
    }

    /// Handles the uses of an object that contains the renamed name as an attribute, such as
    /// `module.network` for an output. Refuses any use that might depend on the name but can't be
    /// safely rewritten.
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
