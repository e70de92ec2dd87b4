//! Implements go to definition for paths in Terragrunt files.
//!
//! An `include` block leads to the included file, the `source` of a `terraform` block to the
//! module's main file, and the `source` of a `unit` block to the unit's own configuration. A shared
//! file is evaluated separately for each unit (a directory that Terragrunt can apply), so one path
//! can have several targets.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::file_name;
use gantrycd_base::text::Span;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::terragrunt::Unit;
use gantrycd_language::eval::Location;

use super::definition::Definition;
use super::target::sorted_targets;

/// Finds the files that the path under the cursor refers to, across all units that evaluate it.
pub(super) fn path_definition(
    snapshot: &Snapshot,
    file: &ConfigFile,
    offset: u32,
) -> Option<Definition> {
    let block = file.block_at(offset)?;
    let argument = |name: &str| {
        let attribute = file.attribute_at(offset)?;
        let span = Span::from(attribute.name.span.start..attribute.value.span.end);
        (attribute.name.text == name).then_some(span)
    };
    let units_of_block = || {
        let stacks = snapshot.units_of_block(file, &block).into_iter();
        stacks.filter_map(|stack| snapshot.stacks.lazy(stack).unit.as_deref())
    };
    let (span, paths): (Span, Vec<&Arc<Path>>) = match block.keyword {
        "include" => {
            let header = Some(block.header).filter(|it| it.touches(offset));
            let units = snapshot.units_reading(&file.path);
            let includes = units.flat_map(|(_, unit)| unit.located_includes());
            let own =
                includes.filter(|(at, _)| at.path == file.path && block.span.contains(at.span));
            let span = header.or_else(|| argument("path"))?;
            (span, own.map(|(_, path)| path).collect())
        }
        "terraform" => {
            let span = argument("source")?;
            let files = units_of_block().filter_map(|unit| find_main_file(snapshot, unit));
            (span, files.collect())
        }
        "unit" => {
            let span = argument("source")?;
            (span, units_of_block().filter_map(Unit::own_file).collect())
        }
        _ => return None,
    };
    let starts = paths.iter().map(|it| Location::new(it, Span::empty_at(0)));
    let targets = sorted_targets(snapshot, starts);
    (!targets.is_empty()).then_some(Definition { span, targets })
}

/// Finds the file to open for a unit's `source`: `main.tf` or another `main.*` file, or else the
/// first file by name. Returns `None` if the source module wasn't loaded.
fn find_main_file<'a>(snapshot: &Snapshot, unit: &'a Unit) -> Option<&'a Arc<Path>> {
    let directory = &*unit.module.directory;
    // If the source wasn't loaded, the module only contains the files next to `terragrunt.hcl`.
    let is_read = unit.local_source.is_some() || Some(directory) != unit.own_file()?.parent();
    let paths = unit.module.files.iter().map(|file| &file.path);
    let in_source = paths.filter(|path| {
        is_read && path.parent() == Some(directory) && !snapshot.is_generated_in_memory(path)
    });
    in_source.min_by_key(|path| (!file_name(path).starts_with("main."), *path))
}
