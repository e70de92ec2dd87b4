//! Manages the files that the soak test changes during its long random editing session, and
//! remembers their original contents so that steps can restore them.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_base::files::canonical_path;
use tempfile::TempDir;

use crate::soak::generate::{Shape, generate};

/// The folders that the editor may open. The last one is inside the first.
pub const FOLDERS: [&str; 3] = ["one", "two", "one/live"];

/// A temporary directory with two generated workspaces, `one` and `two`.
pub struct Disk {
    root: PathBuf,
    /// The initial contents of each file, by relative path.
    pub original: BTreeMap<String, Vec<u8>>,
    /// Contains `root` and the caches, and deletes them on drop.
    directory: TempDir,
}

impl Disk {
    /// Generates the workspaces. `seed` determines the names and values in them.
    pub fn new(seed: u64) -> Self {
        let directory = tempfile::tempdir().unwrap();
        // The server resolves symlinks, and the temporary directory may be one.
        let root = canonical_path(directory.path()).unwrap().join("workspace");
        for (folder, stacks) in [("one", 40), ("two", 10)] {
            let shape = Shape {
                // A settled workspace would have no duplicates to report.
                is_settled: false,
                stacks,
                files_per_stack: 5,
                // The number of resource instances in each state.
                rows_per_stack: 16,
                state_bytes: 38_000,
                // Queues that several stacks manage, which are reported as duplicates.
                shared_queues: stacks / 10,
                largest_file: 20_000,
                seed,
            };
            fs::create_dir_all(root.join(folder)).unwrap();
            generate(&root.join(folder), shape).unwrap();
        }
        let mut disk = Self {
            root,
            original: BTreeMap::new(),
            directory,
        };
        for file in disk.all_files() {
            disk.original
                .insert(file.clone(), fs::read(disk.path(&file)).unwrap());
        }
        disk
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the path of a cache directory outside the workspaces, where no step changes it.
    pub fn cache(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub fn path(&self, file: &str) -> PathBuf {
        self.root.join(file)
    }

    pub fn all_files(&self) -> Vec<String> {
        self.files("")
    }

    /// Lists the relative paths that end with `suffix`, sorted.
    pub fn files(&self, suffix: &str) -> Vec<String> {
        let mut directories = vec![self.root.clone()];
        let mut files = Vec::new();
        while let Some(directory) = directories.pop() {
            for entry in fs::read_dir(directory).unwrap() {
                let path = entry.unwrap().path();
                if path.ends_with(".git") {
                    // Git's object names differ between runs, which would make the steps differ
                    // too.
                    continue;
                }
                if path.is_dir() {
                    directories.push(path);
                    continue;
                }
                let file = path.strip_prefix(&self.root).unwrap();
                files.push(file.to_str().unwrap().to_owned());
            }
        }
        files.retain(|it| it.ends_with(suffix));
        files.sort();
        files
    }

    /// Reads a file, or returns an empty string if it is missing or isn't UTF-8.
    pub fn text(&self, file: &str) -> String {
        let bytes = fs::read(self.path(file)).unwrap_or_default();
        String::from_utf8(bytes).unwrap_or_default()
    }

    /// Writes a file, and creates its directory.
    pub fn write(&self, file: &str, content: &[u8]) {
        let path = self.path(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    /// Replaces a file atomically, by renaming a new file over it.
    pub fn replace(&self, file: &str, content: &[u8]) {
        let new = format!("{file}.new");
        self.write(&new, content);
        fs::rename(self.path(&new), self.path(file)).unwrap();
    }

    /// Deletes a file or a whole directory.
    pub fn remove(&self, file: &str) {
        let path = self.path(file);
        if path.is_dir() {
            fs::remove_dir_all(path).unwrap()
        } else {
            fs::remove_file(path).unwrap()
        }
    }
}
