//! Reads files as they were in a commit, without checking it out.
//!
//! Comparing Terraform configuration with a base revision requires the other version of each
//! changed file. [`parse_diff`] extracts the blob IDs from a raw diff, and `read_blobs` loads their
//! contents through `git cat-file --batch`.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::PathBuf;
use std::process::Stdio;
use std::thread;

use gantrycd_base::files::{FileVersion, normalize};
use gantrycd_base::limits::Limit;
use gantrycd_base::pool::RefusedThread;
use gantrycd_base::versions::Versions;

use crate::project::is_module_file;

use super::{Git, GitError};

const LINK_MODE: &str = "120000";

/// A file in a commit: its path in the working tree, and the ID of its Git object.
pub(super) struct Blob {
    pub path: PathBuf,
    pub id: String,
    is_link: bool,
}

/// A changed file in a raw diff, with its file mode and object ID on each side.
pub(super) struct DiffEntry<'a> {
    pub name: &'a str,
    pub modes: Versions<&'a str>,
    pub ids: Versions<&'a str>,
}

/// Parses the output of a Git diff command that was run with `-z --raw --no-renames`.
pub(super) fn parse_diff(diff: &str) -> Vec<DiffEntry<'_>> {
    let mut fields = diff.split_terminator('\0');
    let mut entries = Vec::new();
    while let Some((entry, name)) = fields.next().zip(fields.next()) {
        let words: Vec<_> = entry.trim_start_matches(':').split(' ').collect();
        if let [old_mode, new_mode, old_id, new_id, ..] = words[..] {
            entries.push(DiffEntry {
                name,
                modes: Versions {
                    old: old_mode,
                    new: new_mode,
                },
                ids: Versions {
                    old: old_id,
                    new: new_id,
                },
            });
        }
    }
    entries
}

impl Git {
    /// Reads `blobs` through a single `git` process, passing each one's contents to `insert`.
    /// Returns the paths of the blobs that the clone lacks.
    pub(super) fn read_blobs(
        &self,
        blobs: &[Blob],
        mut insert: impl FnMut(&Blob, FileVersion),
    ) -> Result<Vec<PathBuf>, GitError> {
        if blobs.is_empty() {
            return Ok(Vec::new());
        }
        let mut command = self.command(&["cat-file", "--batch", "--buffer"])?;
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.stderr(Stdio::null()).spawn()?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (mut input, output) = pipes.ok_or(io::Error::from(io::ErrorKind::BrokenPipe))?;
        let ids: String = blobs.iter().flat_map(|blob| [&blob.id, "\n"]).collect();
        let result = thread::scope(|scope| {
            // Write errors can be ignored: if `git` exits early, its output will be incomplete.
            let write = move || input.write_all(ids.as_bytes());
            thread::Builder::new()
                .spawn_scoped(scope, write)
                .map_err(RefusedThread)?;
            let mut output = BufReader::new(output);
            let mut missing = Vec::new();
            for blob in blobs {
                match blob.read_version(&mut output)? {
                    Some(version) => insert(blob, version),
                    None => missing.push(blob.path.clone()),
                }
            }
            Ok(missing)
        });
        child.wait()?;
        result
    }
}

impl Blob {
    pub(super) fn new(path: PathBuf, id: &str, mode: &str) -> Self {
        Self {
            path,
            id: id.to_owned(),
            is_link: mode == LINK_MODE,
        }
    }

    /// Reads this blob's entry from the output of `cat-file --batch`. Returns `None` if Git doesn't
    /// have the blob.
    fn read_version(&self, output: &mut impl BufRead) -> io::Result<Option<FileVersion>> {
        let mut header = String::new();
        output.read_line(&mut header)?;
        let size = header.split_whitespace().nth(2);
        let Some(size) = size.and_then(|size| size.parse::<u64>().ok()) else {
            return Ok(None);
        };
        let mut content = output.by_ref().take(size);
        let mut bytes = Vec::new();
        let is_read = size <= Limit::FileSize.maximum() as u64 || is_module_file(&self.path);
        if is_read {
            content.read_to_end(&mut bytes)?;
        } else {
            io::copy(&mut content, &mut io::sink())?;
        }
        // Skip the newline that follows the content.
        output.read_exact(&mut [0])?;
        Ok(Some(if !is_read {
            // Treat an oversized file as missing, since the contents evaluate to unknown either
            // way.
            FileVersion::Missing
        } else if self.is_link {
            let target = self.path.with_file_name(&*String::from_utf8_lossy(&bytes));
            FileVersion::Link(normalize(&target))
        } else {
            FileVersion::Content(bytes.into())
        }))
    }
}
