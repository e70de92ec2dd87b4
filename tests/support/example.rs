//! Creates test workspaces (directories of Terraform stacks) in temporary directories. They either
//! start empty, or as a copy of a directory such as `tests/example`, the workspace shown in the
//! README.

use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_base::files::canonical_path;
use indoc::indoc;
use tempfile::TempDir;

use super::paths;

/// Any test workspace in a temporary directory, which is deleted on drop. Methods take file paths
/// relative to its root.
pub struct Example {
    root: PathBuf,
    _directory: TempDir,
}

impl Example {
    /// Copies `tests/example`, leaving out its `gantrycd.hcl`.
    pub fn copy() -> Self {
        let example = Self::copy_of(&original());
        example.remove("gantrycd.hcl");
        example
    }

    /// Copies `directory` to a temporary location, where this repository's `.git` can't affect it.
    pub fn copy_of(directory: &Path) -> Self {
        let example = Self::empty();
        copy_recursively(directory, &example.root);
        example
    }

    /// Creates a stack `a` with an empty `s3` backend block, whose key is in `a/prod.tfbackend`.
    pub fn with_backend_file() -> Self {
        let workspace = Self::empty();
        workspace.write("gantrycd.hcl", "");
        workspace.write(
            "a/main.tf",
            indoc! {r#"
                terraform {
                  backend "s3" {}
                }
                resource "aws_vpc" "v" {}
            "#},
        );
        workspace.write("a/prod.tfbackend", "key = \"prod\"\n");
        workspace
    }

    /// Like [`Self::copy`], but stack `live/web` also reads an output of `live/account`. Both new
    /// blocks are in files named `remote.tf`.
    pub fn with_remote_state() -> Self {
        let example = Self::copy();
        example.write(
            "live/account/remote.tf",
            "\noutput \"shop\" { value = 1 }\n",
        );
        example.write(
            "live/web/remote.tf",
            indoc! {r#"
                locals { shop = data.terraform_remote_state.account.outputs.shop }
                data "terraform_remote_state" "account" {
                  backend = "local"
                  config  = { path = "../account/terraform.tfstate" }
                }
            "#},
        );
        example
    }

    /// Creates an empty workspace.
    pub fn empty() -> Self {
        let directory = tempfile::tempdir().unwrap();
        // The temporary directory may be behind a symlink, which the language server and editors
        // resolve.
        let root = canonical_path(directory.path()).unwrap();
        Self {
            root,
            _directory: directory,
        }
    }

    /// Copies the files to a directory that outlives this workspace.
    pub fn copy_to(&self, directory: &Path) {
        copy_recursively(&self.root, directory);
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    pub fn path(&self, file: &str) -> PathBuf {
        self.root.join(file)
    }

    pub fn read(&self, file: &str) -> String {
        fs::read_to_string(self.path(file)).unwrap()
    }

    /// Writes a file, creating its directory if necessary.
    pub fn write(&self, file: &str, content: impl AsRef<[u8]>) {
        let path = self.path(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    /// Replaces a file atomically, by writing a new one and renaming it over the old one.
    pub fn replace(&self, file: &str, content: impl AsRef<[u8]>) {
        let new = self.path(&format!("{file}.new"));
        fs::write(&new, content).unwrap();
        fs::rename(new, self.path(file)).unwrap();
    }

    pub fn remove(&self, file: &str) {
        fs::remove_file(self.path(file)).unwrap();
    }
}

/// Returns the path of `tests/example` itself.
pub fn original() -> PathBuf {
    paths::repository().join("tests/example")
}

fn copy_recursively(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let to = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy_recursively(&entry.path(), &to)
        } else {
            fs::copy(entry.path(), to).unwrap();
        }
    }
}
