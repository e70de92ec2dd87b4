//! Runs a program in tmux, so that a test can type into it and read its screen.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

/// Generous enough for any step to finish on the slowest machine.
const TIMEOUT: Duration = Duration::from_secs(180);

/// A private tmux server that runs one program, which is killed on drop.
pub struct Terminal {
    socket: PathBuf,
}

impl Terminal {
    /// Starts `program`, a command followed by its arguments, in a terminal of 48 rows.
    /// `socket` is an unused path at which tmux creates its socket.
    pub fn start(
        socket: PathBuf,
        columns: u16,
        directory: &Path,
        environment: &[(&str, OsString)],
        program: &[&str],
    ) -> Self {
        let terminal = Self { socket };
        // Ignore the user's tmux configuration, and start detached.
        let mut tmux = terminal.tmux(&["-f", "/dev/null", "new-session", "-d"]);
        tmux.args(["-x", &columns.to_string(), "-y", "48"])
            .args(program);
        tmux.current_dir(directory)
            .env_remove("TMUX")
            .env_remove("XDG_CONFIG_HOME")
            .envs(environment.iter().map(|(name, value)| (name, value)));
        let status = tmux.status();
        assert!(status.is_ok_and(|it| it.success()), "failed to start tmux");
        terminal
    }

    /// Sends keystrokes. Each element is a tmux key name such as `Enter`, or literal text.
    pub fn press(&self, keys: &[&str]) {
        let status = self.tmux(&["send-keys"]).args(keys).status().unwrap();
        assert!(status.success(), "the program ended before {keys:?}");
    }

    /// Waits until the text on the screen satisfies `condition`. On timeout, panics with
    /// `description` and the screen's contents.
    pub fn wait_until(&self, description: &str, condition: impl Fn(&str) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let screen = self.tmux(&["capture-pane", "-p"]).output().unwrap().stdout;
            let screen = String::from_utf8_lossy(&screen);
            if condition(&screen) {
                return;
            }
            assert!(
                Instant::now() < deadline,
                "timed out waiting for: {description}\n{screen}"
            );
            thread::sleep(Duration::from_millis(20));
        }
    }

    /// Waits until `text` appears on the screen.
    pub fn wait_for(&self, text: &str) {
        self.wait_until(text, |screen| screen.contains(text));
    }

    /// Returns a tmux command that talks to this terminal's server.
    fn tmux(&self, arguments: &[&str]) -> Command {
        let mut tmux = Command::new("tmux");
        tmux.arg("-S").arg(&self.socket).args(arguments);
        tmux
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        _ = self.tmux(&["kill-server"]).status();
    }
}
