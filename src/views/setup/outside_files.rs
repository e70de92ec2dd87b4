//! Recognises the files that can change a stack, although its configuration does not name them.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::{WORKSPACE_FILE, is_variables_file};

use super::file_pattern::words;
use super::generators::StackGenerator;
use super::repository::ValueFile;

/// The endings of HCL files that belong to other tools than Terragrunt.
const OTHER_HCL_FILES: &[&str] = &[
    ".nomad.hcl",
    ".pkr.hcl",
    ".pkrvars.hcl",
    ".terraform.lock.hcl",
    ".tflint.hcl",
    ".tfmock.hcl",
    ".tftest.hcl",
    ".tofutest.hcl",
    WORKSPACE_FILE,
];

/// The extensions that users give backend files, besides `tfbackend`.
const BACKEND_EXTENSIONS: &[&str] = &["backend", "cfg", "conf", "config", "hcl", "tfvars"];

/// A kind of file that reaches stacks from outside of their configuration.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum OutsideFile {
    Variables,
    Backend,
    Terragrunt,
    Generator(&'static str),
}

impl OutsideFile {
    /// The kind of a file, which may have been deleted.
    pub fn recognise(snapshot: &Snapshot, path: &Path) -> Option<Self> {
        let name = path.file_name()?.to_str()?;
        let relative = snapshot.relative(path).to_lowercase();
        if relative.starts_with(".github/") && !is_variables_file(name) {
            return None;
        }
        let has_backend_name = words(&relative).any(|it| matches!(it, "backend" | "backends"))
            && path
                .extension()
                .is_none_or(|own| BACKEND_EXTENSIONS.iter().any(|it| own == *it));
        let is_backend_file = match ValueFile::read(snapshot, path) {
            Some(file) => {
                !file.backends.is_empty() && (has_backend_name || !file.is_variables_file())
            }
            None => has_backend_name && !path.exists() || name.ends_with(".backend"),
        };
        if let Some(generator) = StackGenerator::find_reader(&snapshot.root, path) {
            Some(Self::Generator(generator.name))
        } else if is_backend_file || name.ends_with(".tfbackend") {
            Some(Self::Backend)
        } else if is_variables_file(name) {
            Some(Self::Variables)
        } else {
            let is_hcl = name.ends_with(".hcl") || name.ends_with(".hcl.json");
            (is_hcl && !OTHER_HCL_FILES.iter().any(|it| name.ends_with(it)))
                .then_some(Self::Terragrunt)
        }
    }

    /// Whether `init` looks for such files.
    pub fn is_passed(self) -> bool {
        matches!(self, Self::Variables | Self::Backend)
    }

    /// What the user can do if no stack is known to use such a file.
    pub fn advice(self) -> String {
        let list = |option, key| {
            format!("If you pass it with `{option}`, add it to `{key}` in {WORKSPACE_FILE}")
        };
        match self {
            Self::Variables => list("-var-file", "var_files"),
            Self::Backend => list("-backend-config", "backend_files"),
            Self::Terragrunt => {
                "If Terragrunt reads it, use Terragrunt to find the affected units, or plan all \
                 units"
                    .to_owned()
            }
            Self::Generator(name) => format!(
                "gantrycd-ls doesn't read {name} files, so use {name} to find the affected stacks"
            ),
        }
    }
}
