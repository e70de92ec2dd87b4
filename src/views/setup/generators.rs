//! Recognises the tools that generate backends and variables when they run.

use std::path::Path;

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

impl StackGenerator {
    /// The generator whose project contains a directory of the workspace.
    pub(super) fn find(root: &Path, directory: &Path) -> Option<&'static Self> {
        GENERATORS
            .iter()
            .find(|it| it.has_project_at(root, directory))
    }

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
