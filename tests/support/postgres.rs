//! Runs a real PostgreSQL server on the loopback interface, with its own data directory.

use std::fs;
use std::io::Write as _;
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use indoc::indoc;

use super::tools;

/// A shell script that runs the server command in its arguments, and stops it when a line arrives
/// on standard input. If the input closes instead, the test process has exited without cleaning up,
/// so the script deletes the server's directory too.
const WATCHDOG: &str = indoc! {r#"
    "$@" 2>>log &
    read -r _ || abandoned_directory=$PWD
    kill -QUIT $!
    wait
    rm -rf "${abandoned_directory:-none}"
"#};

/// The users that can log in without a password.
const TRUSTED_USERS: &str = "postgres,publisher,reader,auditor";

/// A server that stops on drop, or when the test process exits.
pub struct Postgres {
    directory: PathBuf,
    /// The TCP port, or 0 until the server is first started.
    pub port: u16,
    settings: Vec<String>,
    watchdog: Option<Child>,
}

impl Postgres {
    /// Creates the data directory, with `postgres` as the superuser, but doesn't start the server.
    /// Each of `settings` is a `NAME=VALUE` server parameter.
    pub fn create(settings: &[&str]) -> Self {
        tools::require(&["postgresql"]);
        let postgres = Self {
            directory: tempfile::tempdir().unwrap().keep(),
            port: 0,
            settings: settings.iter().map(ToString::to_string).collect(),
            watchdog: None,
        };
        postgres.chown_to_server_user();
        let mut initdb = postgres.command(program("initdb"));
        tools::run(initdb.args([
            "-U",
            "postgres",
            "-E",
            "UTF8",
            "--no-locale",
            "--no-sync",
            "data",
        ]));
        let rules = format!(
            "host all {TRUSTED_USERS} 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n"
        );
        fs::write(postgres.path("data/pg_hba.conf"), rules).unwrap();
        postgres
    }

    /// Creates and starts a server with the default settings.
    pub fn started() -> Self {
        let mut postgres = Self::create(&[]);
        postgres.start();
        postgres
    }

    /// Starts the server and waits until it accepts connections. It picks a free port the first
    /// time, and reuses it after a restart.
    pub fn start(&mut self) {
        if self.port == 0 {
            self.port = free_port();
        }
        self.chown_to_server_user();
        let mut server = self.command("sh");
        server.args(["-c", WATCHDOG, "sh"]).arg(program("postgres"));
        // `-F` turns off `fsync`, and the empty `-k` turns off Unix sockets.
        server.args([
            "-D",
            "data",
            "-F",
            "-h",
            "127.0.0.1",
            "-k",
            "",
            "-p",
            &self.port.to_string(),
        ]);
        server.args(self.settings.iter().flat_map(|setting| ["-c", setting]));
        server
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        _ = fs::remove_file(self.path("log"));
        self.watchdog = Some(server.spawn().unwrap());
        let deadline = Instant::now() + Duration::from_secs(300);
        loop {
            let log = fs::read_to_string(self.path("log")).unwrap_or_default();
            if log.contains("ready to accept connections") {
                return;
            }
            // A client that connects too early also logs a `FATAL` line, which is harmless.
            let is_fatal =
                |line: &str| line.contains("FATAL") && !line.contains("database system is");
            assert!(
                !log.lines().any(is_fatal) && Instant::now() < deadline,
                "{log}"
            );
            thread::sleep(Duration::from_millis(10));
        }
    }

    /// Stops the server, and keeps its data.
    pub fn stop(&mut self) {
        if let Some(mut watchdog) = self.watchdog.take() {
            _ = watchdog.stdin.take().unwrap().write_all(b"\n");
            _ = watchdog.wait();
        }
    }

    /// Returns a path in the server's temporary directory, which contains `data` and `log`.
    pub fn path(&self, file: &str) -> PathBuf {
        self.directory.join(file)
    }

    /// Returns the connection URL for `login`, which is `USER` or `USER:PASSWORD`.
    pub fn url(&self, login: &str, database: &str) -> String {
        format!("postgres://{login}@127.0.0.1:{}/{database}", self.port)
    }

    /// Runs SQL as the superuser, and returns the resulting rows as [`psql`] does.
    pub fn sql(&self, database: &str, statements: &str) -> String {
        psql(&self.url("postgres", database), statements).unwrap()
    }

    /// Returns a command that runs `program` in the server's directory, as the user who owns the
    /// server.
    pub fn command(&self, program: impl Into<PathBuf>) -> Command {
        // PostgreSQL refuses to run as root.
        let mut command = Command::new(if is_root() { "setpriv" } else { "env" });
        if is_root() {
            command.args(["--reuid=nobody", "--regid=nogroup", "--clear-groups"]);
        }
        command.arg(program.into()).current_dir(&self.directory);
        command
    }

    /// When running as root, transfers the directory to `nobody`, the user that the server runs as.
    fn chown_to_server_user(&self) {
        if is_root() {
            tools::run(
                Command::new("chown")
                    .args(["-R", "nobody"])
                    .arg(&self.directory),
            );
        }
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        self.stop();
        _ = fs::remove_dir_all(&self.directory);
    }
}

/// Runs SQL with `psql`. Returns one line per row with `|` between the columns, or the error
/// output.
pub fn psql(url: &str, statements: &str) -> Result<String, String> {
    let mut script = tempfile::NamedTempFile::new().unwrap();
    script.write_all(statements.as_bytes()).unwrap();
    let mut psql = Command::new(program("psql"));
    // Skip `.psqlrc`, print only unaligned rows, and never prompt for a password.
    psql.args(["-XAtqw", "-v", "ON_ERROR_STOP=1", url, "-f"]);
    let output = psql.arg(script.path()).output().unwrap();
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end().to_owned();
    let rows = output.status.success().then(|| text(&output.stdout));
    rows.ok_or_else(|| text(&output.stderr))
}

pub fn free_port() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.local_addr().unwrap().port()
}

/// Returns the path of a PostgreSQL program, such as `initdb`.
fn program(name: &str) -> PathBuf {
    tools::postgresql().unwrap().join(name)
}

fn is_root() -> bool {
    tools::run(Command::new("id").arg("-u")) == "0\n"
}
