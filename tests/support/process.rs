//! Measures a process's memory and CPU time. On systems other than Linux, both are reported as 0.

use std::fs;
use std::time::{Duration, UNIX_EPOCH};

/// The memory of a process in bytes.
pub fn memory(process: u32) -> u64 {
    status(process, "VmRSS:")
}

/// The largest amount of memory that a process has used, in bytes.
pub fn peak_memory(process: u32) -> u64 {
    status(process, "VmHWM:")
}

fn status(process: u32, key: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default();
    let line = status.lines().find_map(|it| it.strip_prefix(key));
    let kilobytes = line.and_then(|it| it.trim().trim_end_matches(" kB").parse().ok());
    kilobytes.unwrap_or(0) * 1024
}

/// The processor time of a process, in all its threads.
pub fn processor_time(process: u32) -> Duration {
    time_in_stat(&fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default())
}

/// A clock that runs only while this thread computes, so the machine's load does not advance it.
/// Systems other than Linux get the time of day.
pub fn thread_clock() -> Duration {
    let stat = fs::read_to_string("/proc/thread-self/stat");
    stat.map_or_else(|_| UNIX_EPOCH.elapsed().unwrap(), |it| time_in_stat(&it))
}

fn time_in_stat(stat: &str) -> Duration {
    // the name in parentheses may hold spaces; `utime` and `stime` are fields 14 and 15
    let fields = stat.rsplit_once(')').map_or("", |(_, it)| it);
    let ticks = fields.split_ascii_whitespace().skip(11).take(2);
    let ticks: u64 = ticks.filter_map(|it| it.parse::<u64>().ok()).sum();
    // `USER_HZ` is 100 on every Linux
    Duration::from_millis(ticks * 10)
}
