//! Measures a process's memory and CPU time. On systems other than Linux, both are reported as 0.

use std::fs;
use std::time::{Duration, UNIX_EPOCH};

/// Returns the resident memory of the process with this ID, in bytes.
pub fn memory(pid: u32) -> u64 {
    status(pid, "VmRSS:")
}

/// Returns the peak resident memory of the process with this ID, in bytes.
pub fn peak_memory(pid: u32) -> u64 {
    status(pid, "VmHWM:")
}

/// Reads a size from `/proc/PID/status`, and converts it to bytes.
fn status(pid: u32, key: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let line = status.lines().find_map(|it| it.strip_prefix(key));
    let kilobytes = line.and_then(|it| it.trim().trim_end_matches(" kB").parse().ok());
    kilobytes.unwrap_or(0) * 1024
}

/// Returns the CPU time used by all threads of the process with this ID.
pub fn processor_time(pid: u32) -> Duration {
    time_in_stat(&fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default())
}

/// Reads a clock that only advances while this thread is running, so that load on the machine
/// doesn't affect it. Falls back to the wall clock on systems other than Linux.
pub fn thread_clock() -> Duration {
    let stat = fs::read_to_string("/proc/thread-self/stat");
    stat.map_or_else(|_| UNIX_EPOCH.elapsed().unwrap(), |it| time_in_stat(&it))
}

/// Adds up the user and system time in the contents of a `/proc/PID/stat` file.
fn time_in_stat(stat: &str) -> Duration {
    // `utime` and `stime` are fields 14 and 15. Start at field 3, after the parenthesized process
    // name, because that name may contain spaces.
    let fields = stat.rsplit_once(')').map_or("", |(_, it)| it);
    let ticks = fields.split_ascii_whitespace().skip(11).take(2);
    let ticks: u64 = ticks.filter_map(|it| it.parse::<u64>().ok()).sum();
    // A tick is 10 ms, because Linux's `USER_HZ` is 100.
    Duration::from_millis(ticks * 10)
}
