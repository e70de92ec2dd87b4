//! Measures the CPU time and peak memory of a process.
//!
//! The operating system includes a parent's memory in the peak of a newly spawned child. To avoid
//! that, the benchmark starts a fresh copy of itself, and that small process starts the binary.

use std::ffi::OsString;
use std::path::Path;
use std::process::{Command, ExitCode};
use std::{env, fs, io};

use tempfile::NamedTempFile;
use wait4::Wait4 as _;

const REPORT_FILE: &str = "GANTRYCD_GROWTH_REPORT";

/// The resources that a process has used.
#[derive(Clone, Copy)]
pub struct Cost {
    pub seconds: f64,
    pub megabytes: f64,
}

impl Cost {
    pub fn min(self, other: Self) -> Self {
        Self {
            seconds: self.seconds.min(other.seconds),
            megabytes: self.megabytes.min(other.megabytes),
        }
    }
}

/// Passes a command to `run`, and returns its result with the cost of the process.
pub fn measure<T>(program: &Path, run: impl FnOnce(Command) -> T) -> io::Result<(T, Cost)> {
    let report = NamedTempFile::new()?;
    let mut command = Command::new(env::current_exe()?);
    command.arg(program).env(REPORT_FILE, report.path());
    command.env("GANTRYCD_LS_NO_CACHE", "1");
    let result = run(command);
    let (seconds, megabytes) = serde_json::from_slice(&fs::read(report.path())?)?;
    Ok((result, Cost { seconds, megabytes }))
}

/// If [`measure`] started this process, runs the measured program.
pub fn run_as_meter() -> Option<io::Result<ExitCode>> {
    let report = env::var_os(REPORT_FILE)?;
    let arguments: Vec<OsString> = env::args_os().skip(1).collect();
    let run = || {
        let child = Command::new(&arguments[0]).args(&arguments[1..]).spawn()?;
        let ended = child.wait4()?;
        let seconds = (ended.rusage.utime + ended.rusage.stime).as_secs_f64();
        let megabytes = ended.rusage.maxrss as f64 / 1e6;
        fs::write(report, serde_json::to_vec(&(seconds, megabytes))?)?;
        Ok(ExitCode::from(ended.status.code().unwrap_or(255) as u8))
    };
    Some(run())
}
