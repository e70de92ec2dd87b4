//! Queries to the organization index, the database where repositories publish what their stacks
//! manage and use, and the answers to them.
//!
//! A query lists hashed keys, such as that of a bucket's identity, and each answer holds the
//! published rows for one key. Answers are timestamped and saved in the user's cache directory, so
//! that later runs can reuse them.

use std::collections::BTreeMap;
use std::fs::DirBuilder;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use etcetera::BaseStrategy as _;
use gantrycd_base::files;
use gantrycd_inputs::published::{IndexKey, IndexRow};
use serde::{Deserialize, Serialize};

use super::IndexServer;

/// How long an answer is kept if it isn't refreshed.
const MAX_AGE: Duration = Duration::from_hours(30 * 24);

/// The keys to look up in the organization index.
#[derive(Default)]
pub struct IndexQuery {
    /// Requests the rows that have any of these keys.
    pub keys: Vec<IndexKey>,
    /// The stacks whose rows are excluded from the answers for `keys`.
    pub own_stacks: Vec<IndexKey>,
    /// Requests all rows published by these stacks.
    pub stacks: Vec<IndexKey>,
}

/// The index's answer for each key that was looked up. Most answers are empty.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct IndexAnswers {
    pub by_key: BTreeMap<IndexKey, IndexAnswer>,
    pub(crate) by_stack: BTreeMap<IndexKey, IndexAnswer>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct IndexAnswer {
    pub rows: Arc<[IndexRow]>,
    pub answered_at: SystemTime,
}

impl IndexQuery {
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty() && self.stacks.is_empty()
    }
}

impl IndexAnswers {
    pub fn merge(&mut self, newer: Self) {
        self.by_key.extend(newer.by_key);
        self.by_stack.extend(newer.by_stack);
    }

    pub(crate) fn has_key(&self, key: IndexKey, since: SystemTime) -> bool {
        self.by_key
            .get(&key)
            .is_some_and(|it| it.answered_at >= since)
    }

    pub(crate) fn has_stack(&self, key: IndexKey, since: SystemTime) -> bool {
        self.by_stack
            .get(&key)
            .is_some_and(|it| it.answered_at >= since)
    }

    /// Returns the time of the most recent answer.
    pub fn answered_at(&self) -> Option<SystemTime> {
        let answers = self.by_key.values().chain(self.by_stack.values());
        answers.map(|answer| answer.answered_at).max()
    }

    pub fn drop_old(&mut self) {
        for answers in [&mut self.by_key, &mut self.by_stack] {
            answers.retain(|_, answer| answer.answered_at.elapsed().unwrap_or_default() < MAX_AGE);
        }
    }
}

/// The file that caches one database's latest answers for one workspace.
#[derive(Clone)]
pub struct AnswerFile(PathBuf);

impl AnswerFile {
    /// Locates the cache file for a server and workspace. Returns `None` if the user has no cache
    /// directory.
    pub fn new(server: &IndexServer, workspace: &Path) -> Option<Self> {
        let cache = etcetera::choose_base_strategy().ok()?.cache_dir();
        let workspace = IndexKey::new([&*workspace.to_string_lossy()]);
        let path = cache.join(format!(
            "gantrycd-ls/index/{}-{workspace}.json",
            server.key()
        ));
        path.is_absolute().then_some(Self(path))
    }

    /// Reads the cached answers. Returns `None` if the file is missing, corrupt or in an
    /// incompatible format.
    pub fn read(&self) -> Option<IndexAnswers> {
        serde_json::from_slice(&files::read(&self.0).ok()?).ok()
    }

    pub fn write(&self, answers: &IndexAnswers) -> io::Result<()> {
        let mut builder = DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        if let Some(directory) = self.0.parent() {
            builder.recursive(true).create(directory)?;
        }
        files::write_privately(&self.0, |file| Ok(serde_json::to_writer(file, answers)?))
    }
}
