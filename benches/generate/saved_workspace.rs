//! Writes a generated workspace to a temporary directory, and afterward either removes it or keeps
//! it for the next run.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, io};

use gantrycd_base::files::canonical_path;

use super::{Answers, Shape, generate};

/// A generated workspace in the directory for temporary files, with the expected results.
pub struct SavedWorkspace {
    root: PathBuf,
    pub answers: Answers,
    is_kept: bool,
}

/// The source code of the generator. If it changes, a kept workspace is written again.
const SOURCES: &str = concat!(
    include_str!("mod.rs"),
    include_str!("blocks.rs"),
    include_str!("kinds.rs"),
    include_str!("known.rs"),
    include_str!("random.rs"),
    include_str!("settled.rs"),
    include_str!("stack.rs"),
    include_str!("state.rs"),
    include_str!("writer.rs"),
);

impl SavedWorkspace {
    /// Writes a workspace. Dropping the value removes it, unless `is_kept` is true. A kept workspace
    /// is used again if the shape is the same.
    ///
    /// # Errors
    /// A file cannot be written.
    pub fn new(shape: Shape, is_kept: bool) -> io::Result<Self> {
        let owner = if is_kept {
            "kept".to_owned()
        } else {
            std::process::id().to_string()
        };
        let kind = if shape.is_settled {
            "settled"
        } else {
            "stacks"
        };
        let name = format!("gantrycd-ls-{}-{kind}-{owner}", shape.stacks);
        let directory = std::env::temp_dir().join(name);
        let root = directory.join("workspace");
        let hash = fingerprint(&format!("{shape:?}{SOURCES}"));
        let notes = directory.join(format!("answers-{hash:016x}.json"));
        let written = fs::read(&notes).ok();
        let answers = match written.and_then(|it| serde_json::from_slice(&it).ok()) {
            Some(answers) => answers,
            None => {
                _ = fs::remove_dir_all(&directory);
                fs::create_dir_all(&root)?;
                let answers = generate(&root, shape)?;
                fs::write(notes, serde_json::to_vec(&answers)?)?;
                // The product does not cache files that are newer than this.
                std::thread::sleep(Duration::from_secs(2));
                answers
            }
        };
        // the server and the editors use the real path; the temporary directory can be a symbolic link
        Ok(Self {
            root: canonical_path(root)?,
            answers,
            is_kept,
        })
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The time that the program `cat` needs for all files.
    ///
    /// # Errors
    /// It cannot be started.
    pub fn time_cat(&self) -> io::Result<Duration> {
        let (mut files, mut directories) = (Vec::new(), vec![self.root.clone()]);
        while let Some(directory) = directories.pop() {
            for entry in fs::read_dir(directory)? {
                let entry = entry?;
                if entry.file_name() == ".git" {
                    continue;
                }
                let is_directory = entry.file_type()?.is_dir();
                let list = if is_directory {
                    &mut directories
                } else {
                    &mut files
                };
                list.push(entry.path());
            }
        }
        let start = Instant::now();
        // The arguments of one process have a limit.
        for files in files.chunks(5000) {
            let status = Command::new("cat")
                .args(files)
                .stdout(Stdio::null())
                .status()?;
            assert!(status.success(), "cat failed");
        }
        Ok(start.elapsed())
    }

    /// Creates an empty directory beside the workspace.
    ///
    /// # Errors
    /// It cannot be created.
    pub fn beside(&self, name: &str) -> io::Result<PathBuf> {
        let directory = self.root.with_file_name(name);
        _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(&directory)?;
        Ok(directory)
    }
}

impl Drop for SavedWorkspace {
    fn drop(&mut self) {
        if let Some(directory) = self.root.parent().filter(|_| !self.is_kept) {
            _ = fs::remove_dir_all(directory);
        }
    }
}

/// Restores the text of a file when it is dropped.
pub struct Restored {
    path: PathBuf,
    text: String,
}

impl Restored {
    pub fn new(path: PathBuf) -> Self {
        let text = std::fs::read_to_string(&path).unwrap();
        Self { path, text }
    }
}

impl Drop for Restored {
    fn drop(&mut self) {
        _ = std::fs::write(&self.path, &self.text);
    }
}

/// FNV-1a: the same in every version of Rust.
fn fingerprint(text: &str) -> u64 {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    text.bytes().fold(0xcbf2_9ce4_8422_2325, step)
}
