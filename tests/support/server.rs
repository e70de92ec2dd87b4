//! Starts and stops external services that tests need, such as cloud emulators. For the language
//! server, see `test_editor`.

use std::fs::File;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use regex::Regex;

use super::example::Example;

/// Generous enough for any server to start on the slowest machine.
const START_TIMEOUT: Duration = Duration::from_secs(600);

/// A server process that picks its own address, and is killed on drop.
pub struct Server {
    process: Child,
    pub address: String,
    /// A temporary directory that serves as `HOME` and `TMPDIR`, and holds the log.
    home: Example,
}

impl Server {
    /// Spawns `command` with dummy AWS credentials, and waits until its output matches the regex
    /// `pattern`, whose first group must capture the address.
    pub fn start(command: &mut Command, pattern: &str) -> Self {
        let home = Example::empty();
        let log = File::create(home.path("log")).unwrap();
        command
            .envs([("HOME", home.root()), ("TMPDIR", home.root())])
            .envs([
                ("AWS_ACCESS_KEY_ID", "test"),
                ("AWS_SECRET_ACCESS_KEY", "test"),
            ])
            .env("AWS_EC2_METADATA_DISABLED", "true")
            .stdin(Stdio::null())
            .stdout(log.try_clone().unwrap())
            .stderr(log);
        let mut server = Self {
            process: command.spawn().unwrap(),
            address: String::new(),
            home,
        };
        let pattern = Regex::new(pattern).unwrap();
        let deadline = Instant::now() + START_TIMEOUT;
        loop {
            let log = server.log();
            if let Some(found) = pattern.captures(&log) {
                server.address = found[1].to_owned();
                return server;
            }
            let is_running = server.process.try_wait().unwrap().is_none();
            assert!(
                is_running && Instant::now() < deadline,
                "{command:?}:\n{log}"
            );
            thread::sleep(Duration::from_millis(100));
        }
    }

    /// Returns everything that the server has printed so far.
    pub fn log(&self) -> String {
        self.home.read("log")
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // If the server has already exited, its log probably explains why the test failed.
        if let Ok(Some(status)) = self.process.try_wait() {
            println!("the server exited early with {status}:\n{}", self.log());
        }
        _ = self.process.kill();
        _ = self.process.wait();
    }
}
