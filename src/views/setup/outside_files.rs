//! Recognizes files that can affect a stack even though its configuration doesn't refer to them,
//! such as a `prod.tfvars` that a pipeline passes with `-var-file`.
//!
//! If such a file changes and no stack is known to use it, we can't tell what the change affects.
//! `affected` and the list of unchecked edits use the file's kind to warn about that and suggest a
//! fix.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::{WORKSPACE_FILE, is_variables_file};

use super::file_pattern::words;
use super::generators::StackGenerator;
use super::repository::ValueFile;

/// Suffixes of HCL files that don't belong to Terragrunt. Other HCL files are assumed to.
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

/// Extensions commonly used for backend files, in addition to `tfbackend`.
const BACKEND_EXTENSIONS: &[&str] = &["backend", "cfg", "conf", "config", "hcl", "tfvars"];

/// A kind of file that affects stacks from outside their configuration: a `-var-file`, a
/// `-backend-config` file, a Terragrunt file, or an input of the named stack generator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum OutsideFile {
    Variables,
    Backend,
    Terragrunt,
    Generator(&'static str),
}

impl OutsideFile {
    /// Classifies the file at `path`, which may have been deleted. Returns `None` if it isn't one
    /// of these kinds.
    pub fn recognize(snapshot: &Snapshot, path: &Path) -> Option<Self> {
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
        if let Some(generator) = StackGenerator::find_for_input_file(&snapshot.root, path) {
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

    /// Whether files of this kind are passed to Terraform on the command line. These are the kinds
    /// that `gantrycd-ls init` looks for.
    pub fn is_passed(self) -> bool {
        matches!(self, Self::Variables | Self::Backend)
    }

    /// Returns the advice to show when no stack is known to use `file`, as an imperative clause.
    pub fn advice(self, file: &str) -> String {
        let list = |option, key| {
            format!(
                "if you pass {file} with `{option}`, add `stack \"DIRECTORY\" {{ {key} = \
                 [\"PATH\"] }}` to {WORKSPACE_FILE}, with a path relative to that directory"
            )
        };
        match self {
            Self::Variables => list("-var-file", "var_files"),
            Self::Backend => list("-backend-config", "backend_files"),
            Self::Terragrunt => format!(
                "if Terragrunt reads {file}, use Terragrunt to find the affected units, or plan \
                 all units"
            ),
            Self::Generator(name) => format!(
                "use {name} to find the affected stacks, because gantrycd-ls doesn't read its files"
            ),
        }
    }
}
