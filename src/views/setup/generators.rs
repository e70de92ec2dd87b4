//! Recognises the tools that generate backends and variables when they run.

use std::ffi::OsString;
use std::path::Path;

use parking_lot::Mutex;
use rustc_hash::FxHashMap;

/// A tool whose files gantrycd-ls does not read.
pub(super) struct StackGenerator {
    pub(super) name: &'static str,
    /// One of these files is at the root of its project.
    markers: &'static [&'static str],
    /// The endings of the files that describe its stacks.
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

/// Finds the generators of many directories, and lists each directory once.
#[derive(Default)]
pub(super) struct GeneratorSearch(Mutex<FxHashMap<OsString, Option<usize>>>);

impl GeneratorSearch {
    /// The generator whose project contains a directory of the workspace.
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

/// The position of the first generator whose project has its root in a directory.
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
    /// The generator that may read a file.
    pub(super) fn find_reader(root: &Path, file: &Path) -> Option<&'static Self> {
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
