//! Lets a task check either all invariants or just `truth`, which compares our findings with the
//! real outcome and is much faster.

use rayon::prelude::*;

use crate::tools::provider::judge::laws::{self, BATCH_SIZE, Judgement, compare_with_truth};
use crate::tools::provider::judge::recording::Recording;
use crate::tools::provider::judge::workspace::{Backend, Workspace};

/// Which invariants to check.
#[derive(Clone, Copy, PartialEq)]
pub enum Laws {
    /// Only compare our findings with the real outcome, which is about ten times faster.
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
                compare_with_truth(batch, &Workspace::create(batch, Backend::Local), &[])
            })
            .collect(),
    }
}
