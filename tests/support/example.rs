//! Creates test workspaces in temporary directories, either empty or copied from a directory such
//! as `tests/example`.

use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_base::files::canonical_path;
use indoc::indoc;
use tempfile::TempDir;

use super::paths;

/// A workspace that is deleted when it is dropped.
pub struct Example {
    root: PathBuf,
    _directory: TempDir,
}

impl Example {
    /// A copy of `tests/example`, without its `gantrycd.hcl`.
    pub fn copy() -> Self {
        let example = Self::copy_of(&original());
        example.remove("gantrycd.hcl");
        example
    }

    /// A copy of a directory, outside of this repository and its `.git`.
    pub fn copy_of(directory: &Path) -> Self {
        let example = Self::empty();
        copy(directory, &example.root);
        example
    }

    /// One stack with a backend file.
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

    /// A copy in which `live/web/remote.tf` reads an output of `live/account/remote.tf`.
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

    /// An empty directory.
    pub fn empty() -> Self {
        let directory = tempfile::tempdir().unwrap();
        // the server and editors resolve links, and the temporary directory may be one
        let root = canonical_path(directory.path()).unwrap();
        Self {
            root,
            _directory: directory,
        }
    }

    /// Copies the files to a directory that outlives this workspace.
    pub fn copy_to(&self, directory: &Path) {
        copy(&self.root, directory);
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

    /// Writes a file, and creates its directory.
    pub fn write(&self, file: &str, content: impl AsRef<[u8]>) {
        let path = self.path(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    /// Replaces a file as Terraform does with states: a new file gets the name of the old one.
    pub fn replace(&self, file: &str, content: impl AsRef<[u8]>) {
        let new = self.path(&format!("{file}.new"));
        fs::write(&new, content).unwrap();
        fs::rename(new, self.path(file)).unwrap();
    }

    pub fn remove(&self, file: &str) {
        fs::remove_file(self.path(file)).unwrap();
    }
}

/// The path of the example workspace.
pub fn original() -> PathBuf {
    paths::repository().join("tests/example")
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let to = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &to)
        } else {
            fs::copy(entry.path(), to).unwrap();
        }
    }
}
