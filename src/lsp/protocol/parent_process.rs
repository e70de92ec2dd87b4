//! Detects when the editor process that started the server has exited, so that the server can exit
//! too.
//!
//! Normally our input pipe closes at that point, but it stays open if another process has inherited
//! it. We therefore also poll the process ID that the client sent in `initialize`.

use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) async fn wait_for_exit(id: u32) {
    while is_running(id) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Whether a process is still running. A zombie is treated as having exited.
#[cfg(target_os = "linux")]
pub(crate) fn is_running(id: u32) -> bool {
    // The format is `pid (name) state …`, where the name can contain arbitrary bytes.
    let stat = match std::fs::read(format!("/proc/{id}/stat")) {
        Ok(stat) => String::from_utf8_lossy_owned(stat),
        Err(error) => return error.kind() != std::io::ErrorKind::NotFound,
    };
    let state = stat.rsplit_once(')').map(|(_, rest)| rest.trim_start());
    !state.is_some_and(|state| state.starts_with(['Z', 'X']))
}

#[cfg(all(unix, not(target_os = "linux")))]
pub(crate) fn is_running(id: u32) -> bool {
    use rustix::process::{Pid, test_kill_process};
    let id = i32::try_from(id).ok().and_then(Pid::from_raw);
    // Any other error means that the process exists but belongs to another user.
    id.is_some_and(|id| test_kill_process(id) != Err(rustix::io::Errno::SRCH))
}

/// Returns `false`, because the parent process isn't watched on this platform.
#[cfg(not(unix))]
pub(crate) fn is_running(_: u32) -> bool {
    false
}

#[cfg(all(test, unix))]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn process_runs_until_it_ends() {
        assert!(is_running(std::process::id()));
        let mut child = Command::new("sleep").arg("1000").spawn().unwrap();
        assert!(is_running(child.id()));
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(!is_running(child.id()));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_process_may_have_any_name() {
        use std::os::unix::ffi::OsStrExt as _;
        use std::os::unix::process::CommandExt as _;
        let directory = tempfile::tempdir().unwrap();
        // The kernel truncates long names, even in the middle of a UTF-8 character.
        let name = directory
            .path()
            .join(std::ffi::OsStr::from_bytes(b") x\xc3"));
        std::os::unix::fs::symlink("/bin/sleep", &name).unwrap();
        let mut command = Command::new(name);
        let mut child = command.arg0("sleep").arg("1000").spawn().unwrap();
        let is_running = is_running(child.id());
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(is_running);
    }
}
