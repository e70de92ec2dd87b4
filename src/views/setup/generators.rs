//! Detects tools such as Atmos and Terramate, which generate backend configuration and variables at
//! run time.
//!
//! We don't evaluate their files, so we may be unable to locate a stack's state or to tell what an
//! edit changes. Recognizing the tool lets us name it as the reason, and recommend `import-state`
//! when state is missing.

use std::ffi::OsString;
use std::path::Path;

use parking_lot::Mutex;
use rustc_hash::FxHashMap;

/// A tool that generates stacks from files that gantrycd-ls doesn't read.
pub(super) struct StackGenerator {
    pub(super) name: &'static str,
    /// Relative paths of files, any of which marks the root of one of the tool's projects.
    markers: &'static [&'static str],
    /// The name suffixes of the files that describe the tool's stacks.
    endings: &'static [&'static str],
}

const GENERATORS: &[StackGenerator] = &[
    StackGenerator {
        name: "Atmos",
        markers: &[
            "atmos.yaml",
            "atmos.yml",
            ".atmos.yaml",
            "rootfs/usr/local/etc/atmos/atmos.yaml",
        ],
        endings: &[".yaml", ".yml", ".yaml.tmpl"],
    },
    StackGenerator {
        name: "Terramate",
        markers: &["terramate.tm.hcl", "terramate.tm", "stack.tm.hcl"],
        endings: &[".tm.hcl", ".tm", ".tmgen"],
    },
    StackGenerator {
        name: "Terraspace",
        markers: &["config/app.rb"],
        endings: &[".rb", ".tf", ".tfvars"],
    },
    StackGenerator {
        name: "CDK for Terraform",
        markers: &["cdktf.json"],
        endings: &["cdktf.json", ".ts", ".py", ".go", ".java", ".cs"],
    },
    StackGenerator {
        name: "Fogg",
        markers: &["fogg.yml"],
        endings: &["fogg.yml"],
    },
];

/// Looks up the generator for many directories, caching the results so that each directory is only
/// listed once.
#[derive(Default)]
pub(super) struct GeneratorSearch(Mutex<FxHashMap<OsString, Option<usize>>>);

impl GeneratorSearch {
    /// Returns the generator whose project contains `directory`, searching upward as far as `root`.
    /// If there are several, the first in [`GENERATORS`] wins.
    pub(super) fn find(&self, root: &Path, directory: &Path) -> Option<&'static StackGenerator> {
        let mut known = self.0.lock();
        let directories = directory.ancestors().take_while(|it| it.starts_with(root));
        let positions = directories.filter_map(|directory| {
            let entry = known.entry(directory.as_os_str().to_owned());
            *entry.or_insert_with(|| find_marker(directory))
        });
        positions.min().map(|position| &GENERATORS[position])
    }
}

/// Returns the index in [`GENERATORS`] of the first tool with a marker file in `directory`.
fn find_marker(directory: &Path) -> Option<usize> {
    let entries = directory.read_dir().ok()?.flatten();
    let names: Vec<_> = entries.map(|entry| entry.file_name()).collect();
    let exists = |marker: &&str| {
        let first = marker.split('/').next().unwrap_or(marker);
        names.iter().any(|name| name == first) && directory.join(marker).is_file()
    };
    GENERATORS
        .iter()
        .position(|it| it.markers.iter().any(exists))
}

impl StackGenerator {
    /// Returns the generator that may use `file` as input, judging by its name and the project it
    /// is in.
    pub(super) fn find_for_input_file(root: &Path, file: &Path) -> Option<&'static Self> {
        let name = file.file_name()?.to_str()?;
        let mut readers = GENERATORS
            .iter()
            .filter(|it| it.endings.iter().any(|end| name.ends_with(end)));
        readers.find(|it| it.markers.contains(&name) || it.has_project_at(root, file))
    }

    fn has_project_at(&self, root: &Path, path: &Path) -> bool {
        let mut directories = path.ancestors().take_while(|it| it.starts_with(root));
        directories.any(|directory| self.markers.iter().any(|it| directory.join(it).is_file()))
    }
}
