//! Applies the edits of typical pull requests to a settled workspace, which is one that has no
//! duplicates and whose stacks pass values to each other.

use std::path::Path;
use std::{fs, io};

use gantrycd_support::git;

use super::saved_workspace::Restored;
use super::settled::{CONSUMERS, MODULE, OWNERS, READER, TOPIC, calls_module};
use super::stack::Stack;

#[derive(Clone, Copy, PartialEq, Debug)]
pub enum PullRequest {
    /// An argument of a stack whose parameter and output many others read.
    OwnerArgument,
    /// An argument of a stack that reads several others.
    ReaderArgument,
    /// That owner gets an output that no stack reads.
    NewOutput,
    /// A topic that other stacks read is deleted.
    Deletion,
    /// The readers of a parameter fail with its new value.
    ParameterValue,
    OutputValue,
    ModuleTag,
    /// No resource changes, so all are compared.
    ModuleComment,
}

pub const CONSUMER_COUNT: usize = CONSUMERS.len();

pub fn count_callers(stacks: usize) -> usize {
    (0..stacks).filter(|stack| calls_module(*stack)).count()
}

impl PullRequest {
    pub const ALL: [Self; 8] = [
        Self::OwnerArgument,
        Self::ReaderArgument,
        Self::NewOutput,
        Self::Deletion,
        Self::ParameterValue,
        Self::OutputValue,
        Self::ModuleTag,
        Self::ModuleComment,
    ];

    pub fn is_harmful(self) -> bool {
        matches!(
            self,
            Self::Deletion | Self::ParameterValue | Self::OutputValue
        )
    }

    /// Dropping the result undoes the edit.
    pub fn apply(self, root: &Path) -> io::Result<Restored> {
        let [owner, reader] = [OWNERS[0], READER].map(|it| Stack::new(it).directory + "/main.tf");
        let (file, old, new) = match self {
            Self::OwnerArgument => (&*owner, "\"Before\"", "\"Afterwards\""),
            Self::ReaderArgument => (&*reader, "\"Before\"", "\"Afterwards\""),
            Self::NewOutput => (
                &*owner,
                "output \"ports\"",
                "output \"new\" {\n  value = 1\n}\n\noutput \"ports\"",
            ),
            Self::Deletion => (&*owner, TOPIC, ""),
            Self::ParameterValue => (&*owner, "\"a,b\"", "\"a\""),
            Self::OutputValue => (&*owner, "\"80,443\"", "\"80\""),
            Self::ModuleTag => (MODULE, "\"shared\"", "\"common\""),
            Self::ModuleComment => (MODULE, "resource", "# For the pager.\nresource"),
        };
        let path = root.join(file);
        let (restored, text) = (Restored::new(path.clone()), fs::read_to_string(&path)?);
        assert!(text.contains(old), "{file} lacks {old}");
        fs::write(path, text.replacen(old, new, 1))?;
        Ok(restored)
    }
}

/// Makes a workspace a git repository, whose last commit has all files but the states.
pub fn commit_all(root: &Path) -> io::Result<()> {
    git::run(root, "init");
    // A collection in the background would slow the measurement.
    git::run(root, "config gc.auto 0");
    fs::create_dir_all(root.join(".git/info"))?;
    fs::write(root.join(".git/info/exclude"), "*.tfstate\n.gantrycd\n")?;
    git::commit_all(root);
    Ok(())
}

/// Copies the cache of the default branch for a pull request.
pub fn copy_cache(from: &Path, to: &Path) -> io::Result<()> {
    let [from, to] = [from, to].map(|it| it.join("gantrycd-ls/states"));
    fs::create_dir_all(&to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        fs::copy(entry.path(), to.join(entry.file_name()))?;
    }
    Ok(())
}

/// A number that `check --stats` has printed.
pub fn read_stat(stats: &[u8], name: &str) -> Option<f64> {
    let stats = String::from_utf8_lossy(stats);
    let mut lines = stats.lines().filter_map(|line| line.strip_prefix(name));
    lines.find_map(|rest| rest.split_whitespace().next()?.parse().ok())
}
