//! Checks the findings of gantrycd-ls for randomly generated changes, given recordings of what the
//! real tools did with them.
//!
//! The checks are invariants, which the code calls *laws*. The main one, `truth`, requires the
//! findings to match what really broke. The others require consistent findings, for example between
//! `check` and the language server.

use rayon::prelude::*;

use crate::tools::provider::judge::laws::{self, BATCH_SIZE, Judgement, compare_with_truth};
use crate::tools::provider::judge::recording::Recording;
use crate::tools::provider::judge::workspace::{Backend, Workspace};

/// Which invariants to check.
#[derive(Clone, Copy, PartialEq)]
pub enum Laws {
    /// Only `truth`, which is about ten times faster.
    OnlyTruth,
    All,
}

/// Checks the invariants, and returns one judgment per recording, in the same order.
pub fn judge(recordings: &[Recording], laws: Laws) -> Vec<Judgement> {
    match laws {
        Laws::All => laws::judge(recordings),
        Laws::OnlyTruth => recordings
            .par_chunks(BATCH_SIZE)
            .flat_map(|batch| {
                let workspace = Workspace::create(batch, Backend::Local);
                let plan_options = [];
                compare_with_truth(batch, &workspace, &plan_options)
            })
            .collect(),
    }
}
