//! Process-wide counters for expensive operations, reported by `check --stats`. Unlike timings,
//! counts don't depend on machine load, so tests can use them to catch performance regressions.

use std::sync::atomic::{AtomicU64, Ordering};

/// A kind of expensive operation that is counted.
#[derive(Clone, Copy)]
pub enum Work {
    /// Block bodies parsed. A body that is discarded and parsed again is counted twice.
    ParsedBlocks,
    /// Steps spent evaluating expressions.
    EvaluationSteps,
    /// Stacks planned, including plans made to validate a fix or analyze an older revision.
    Plans,
    UnpackedRows,
    /// Fixes validated by applying them to a copy of the snapshot.
    Trials,
    /// State files whose resource instances were loaded, including those served from the cache.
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
