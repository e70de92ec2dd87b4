//! `check --stats`, which prints input sizes, work counters, the time spent in each phase and peak
//! memory use, to help diagnose a slow run.

use std::fmt;
use std::time::Duration;

use gantrycd_analysis::Snapshot;
use gantrycd_base::work::Work;
use gantrycd_inputs::project::{Phase, Workspace};

/// The counts and phase timings for one run of `check`, in display order.
pub(super) struct Stats {
    counts: Vec<(&'static str, u64)>,
    phases: Vec<(&'static str, Duration)>,
}

impl Stats {
    /// Records the input sizes and loading times of `workspace`. `took` is the time spent computing
    /// `snapshot`.
    pub(super) fn new(workspace: &Workspace, snapshot: &Snapshot, took: Duration) -> Self {
        let [bytes, state_bytes] = workspace.bytes();
        let rows = snapshot.stacks.iter_lazy().map(|it| it.record_count());
        let phase = |phase| workspace.progress().duration(phase);
        Self {
            counts: vec![
                ("files", workspace.file_count() as u64),
                ("bytes", bytes),
                ("blocks", workspace.block_count() as u64),
                ("states", workspace.state_count() as u64),
                ("bytes of states", state_bytes),
                ("resources", rows.sum::<usize>() as u64),
            ],
            phases: vec![
                ("listing", phase(Phase::Listing)),
                ("configuration", phase(Phase::Configuration)),
                ("states", phase(Phase::States)),
                ("snapshot", took),
            ],
        }
    }

    pub(super) fn add_phase(&mut self, name: &'static str, took: Duration) {
        self.phases.push((name, took));
    }

    /// Adds the counters for work that was done on demand, the time not spent in any phase, and the
    /// total.
    pub(super) fn finish(&mut self, snapshot: &Snapshot, total: Duration) {
        let planned = snapshot.stacks.iter_lazy().filter_map(|it| it.if_planned());
        let kept = snapshot
            .stacks
            .iter_lazy()
            .map(|it| it.unpacked_row_count());
        self.counts
            .extend(Work::ALL.map(|work| (work.name(), work.count())));
        self.counts.extend([
            ("stacks planned", planned.count() as u64),
            ("resources kept", kept.sum::<usize>() as u64),
        ]);
        let in_phases = self.phases.iter().map(|(_, took)| took).sum();
        self.add_phase("other", total.saturating_sub(in_phases));
        self.add_phase("total", total);
    }
}

impl fmt::Display for Stats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (name, count) in &self.counts {
            writeln!(f, "{name:<16}{count:>12}")?;
        }
        for (name, took) in &self.phases {
            writeln!(f, "{name:<16}{:>12.1} ms", took.as_secs_f64() * 1e3)?;
        }
        match peak_memory() {
            Some(peak) => writeln!(f, "{:<16}{:>12.1} MB", "peak memory", peak as f64 / 1e6),
            None => Ok(()),
        }
    }
}

/// Returns this process's peak resident memory in bytes. Only available on Linux.
fn peak_memory() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|it| it.strip_prefix("VmHWM:"))?;
    let kilobytes: u64 = line.trim().strip_suffix(" kB")?.trim().parse().ok()?;
    Some(kilobytes * 1024)
}
