//! Reads the versions of files that a commit has.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::PathBuf;
use std::process::Stdio;
use std::thread;

use gantrycd_base::files::{FileVersion, normalize};
use gantrycd_base::limits::Limit;
use gantrycd_base::pool::RefusedThread;
use gantrycd_base::versions::Versions;
use gantrycd_inputs::project::is_module_file;

use super::{Git, GitError};

const LINK_MODE: &str = "120000";

/// A file of a commit.
pub(super) struct Blob {
    pub path: PathBuf,
    pub id: String,
    is_link: bool,
}

/// A file that differs.
pub(super) struct DiffEntry<'a> {
    pub name: &'a str,
    pub modes: Versions<&'a str>,
    pub ids: Versions<&'a str>,
}

/// Reads the output of a diff with `-z --raw --no-renames`.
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
    /// Reads the blobs with one call of git, and passes each to `insert`. Returns `None` if the
    /// clone lacks one.
    pub(super) fn read_blobs(
        &self,
        blobs: &[Blob],
        mut insert: impl FnMut(&Blob, FileVersion),
    ) -> Result<Option<()>, GitError> {
        if blobs.is_empty() {
            return Ok(Some(()));
        }
        let mut command = self.command(&["cat-file", "--batch", "--buffer"])?;
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.stderr(Stdio::null()).spawn()?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (mut input, output) = pipes.ok_or(io::Error::from(io::ErrorKind::BrokenPipe))?;
        let ids: String = blobs.iter().flat_map(|blob| [&blob.id, "\n"]).collect();
        let result = thread::scope(|scope| {
            // If git ends early, its answers show that.
            let write = move || input.write_all(ids.as_bytes());
            thread::Builder::new()
                .spawn_scoped(scope, write)
                .map_err(RefusedThread)?;
            let mut output = BufReader::new(output);
            for blob in blobs {
                let Some(version) = blob.read_version(&mut output)? else {
                    return Ok(None);
                };
                insert(blob, version);
            }
            Ok(Some(()))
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

    /// Reads one answer of `cat-file --batch`. `None` if git lacks the blob.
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
        // A line end follows the content.
        output.read_exact(&mut [0])?;
        Ok(Some(if !is_read {
            // The value of a missing file is unknown, like that of a large one.
            FileVersion::Missing
        } else if self.is_link {
            let target = self.path.with_file_name(&*String::from_utf8_lossy(&bytes));
            FileVersion::Link(normalize(&target))
        } else {
            FileVersion::Content(bytes.into())
        }))
    }
}
