//! Serves the state files of a generated workspace from an S3 server on loopback.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;
use std::{env, io, thread};

use regex::Regex;

pub struct Bucket {
    rclone: PathBuf,
    server: Child,
    url: String,
}

/// The rclone of `.ci/install-programs`.
pub fn find_rclone() -> Option<PathBuf> {
    let default = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("programs");
    let programs = env::var_os("GANTRYCD_PROGRAMS").map_or(default, PathBuf::from);
    let installed = fs::read_dir(programs).ok()?.flatten();
    installed
        .map(|entry| entry.path().join("bin/rclone"))
        .find(|path| path.is_file())
}

/// Moves each local state into the bucket `states` in `disk`, and gives its stack a backend.
/// Returns the number of states.
pub fn move_states(workspace: &Path, disk: &Path) -> io::Result<usize> {
    let files = ignore::WalkBuilder::new(workspace)
        .standard_filters(false)
        .build();
    let paths = files.flatten().map(ignore::DirEntry::into_path);
    let states = Vec::from_iter(paths.filter(|path| path.ends_with("terraform.tfstate")));
    for state in &states {
        let key = state.strip_prefix(workspace).map_err(io::Error::other)?;
        let object = disk.join("states").join(key);
        fs::create_dir_all(object.with_file_name(""))?;
        fs::rename(state, object)?;
        let backend = format!(
            "terraform {{\n  backend \"s3\" {{\n    bucket = \"states\"\n    key = {key:?}\n    \
             region = \"eu-west-1\"\n    use_path_style = true\n  }}\n}}\n"
        );
        fs::write(state.with_file_name("s3_backend.tf"), backend)?;
    }
    Ok(states.len())
}

impl Bucket {
    pub fn serve(rclone: PathBuf, disk: &Path) -> io::Result<Self> {
        let log = disk.with_extension("log");
        let server = Command::new(&rclone)
            .env_clear()
            .args("serve s3 --config= --addr 127.0.0.1:0 --auth-key dummy,dummy".split(' '))
            .arg(disk)
            .stderr(File::create(&log)?)
            .spawn()?;
        let mut bucket = Self {
            rclone,
            server,
            url: String::new(),
        };
        let address = Regex::new(r"(http://127\.0\.0\.1:\d+)/").map_err(io::Error::other)?;
        while bucket.server.try_wait()?.is_none() {
            if let Some(found) = address.captures(&fs::read_to_string(&log)?) {
                bucket.url = found[1].to_owned();
                return Ok(bucket);
            }
            thread::sleep(Duration::from_millis(50));
        }
        Err(io::Error::other(fs::read_to_string(log)?))
    }

    /// A command that knows only this server and its login.
    pub fn client(&self, program: &Path, home: &Path) -> Command {
        let mut command = Command::new(program);
        command.env_clear().env("HOME", home).envs([
            ("AWS_ENDPOINT_URL", &*self.url),
            ("AWS_ACCESS_KEY_ID", "dummy"),
            ("AWS_SECRET_ACCESS_KEY", "dummy"),
            ("AWS_EC2_METADATA_DISABLED", "true"),
        ]);
        command
    }

    /// The command that downloads all states into a directory.
    pub fn copy_command(&self, directory: &Path) -> Command {
        let mut command = self.client(&self.rclone, directory);
        command.args("copy --transfers 16 --s3-provider Rclone --s3-env-auth".split(' '));
        command
            .args(["--s3-endpoint", &self.url, ":s3:states"])
            .arg(directory);
        command
    }
}

impl Drop for Bucket {
    fn drop(&mut self) {
        _ = self.server.kill();
        _ = self.server.wait();
    }
}
