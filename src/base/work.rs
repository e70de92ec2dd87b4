//! Counts the expensive work of this process, for `check --stats`. Unlike a time, a count does not
//! depend on the load of the machine, so tests can compare it.

use std::sync::atomic::{AtomicU64, Ordering};

#[derive(Clone, Copy)]
pub enum Work {
    /// A body that was dropped and parsed again counts twice.
    ParsedBlocks,
    /// The steps of all evaluations.
    EvaluationSteps,
    /// Each plan of a stack, also for a trial or an older revision.
    Plans,
    UnpackedRows,
    /// The fixes that were tried on a copy of the snapshot.
    Trials,
    /// The state files whose rows were read, also from the cache.
    LoadedStates,
}

static COUNTS: [AtomicU64; Work::ALL.len()] = [const { AtomicU64::new(0) }; Work::ALL.len()];

impl Work {
    pub const ALL: [Self; 6] = [
        Self::ParsedBlocks,
        Self::EvaluationSteps,
        Self::Plans,
        Self::UnpackedRows,
        Self::Trials,
        Self::LoadedStates,
    ];

    pub fn add(self, count: usize) {
        COUNTS[self as usize].fetch_add(count as u64, Ordering::Relaxed);
    }

    pub fn count(self) -> u64 {
        COUNTS[self as usize].load(Ordering::Relaxed)
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::ParsedBlocks => "blocks parsed",
            Self::EvaluationSteps => "evaluation steps",
            Self::Plans => "plans",
            Self::UnpackedRows => "resources unpacked",
            Self::Trials => "trials",
            Self::LoadedStates => "loaded states",
        }
    }
}
