//! Caches the rows of all states in the user's cache directory, so that the next start reads only
//! changed state files.
//!
//! The file has the encoded states, their index, the position of the index, and a checksum. Only the
//! index stays in memory. A damaged cache is ignored and written again.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};
use std::thread::{self, JoinHandle};
use std::time::SystemTime;

use etcetera::BaseStrategy as _;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::files::{self, FileStamp};
use crate::state::binary::{decode, encode};
use crate::state::{State, binary};

/// If this environment variable is set and not empty, there is no cache.
const DISABLE_VARIABLE: &str = "GANTRYCD_LS_NO_CACHE";

/// The cached states of one workspace.
pub(super) struct StateCache {
    path: PathBuf,
    opened_at: SystemTime,
    /// Stays open, because another process may replace the file.
    file: Option<Mutex<File>>,
    states: CachedStates,
}

/// The position of each encoded state in the cache, by the path of its state file.
type CachedStates = BTreeMap<String, (FileStamp, Range<u64>)>;

/// A cache that is being written. Dropping it waits for the end.
pub(super) struct CacheWriteTask(Option<JoinHandle<()>>);

impl Drop for CacheWriteTask {
    fn drop(&mut self) {
        // Without a cache the next start is slower, but correct.
        _ = self.0.take().map(JoinHandle::join);
    }
}

/// The index of the cache file.
#[derive(Serialize, Deserialize)]
struct CacheIndex {
    /// The program's version. Other versions ignore the cache.
    version: String,
    /// The root of the workspace.
    root: String,
    states: CachedStates,
}

impl StateCache {
    /// Opens the cache of a workspace. `None` if caching is off or impossible.
    pub(super) fn open_default(root: &Path) -> Option<Self> {
        if std::env::var_os(DISABLE_VARIABLE).is_some_and(|it| !it.is_empty()) {
            return None;
        }
        let directory = etcetera::choose_base_strategy().ok()?.cache_dir();
        let directory = directory.join("gantrycd-ls/states");
        directory
            .is_absolute()
            .then(|| Self::open(&directory, root))?
    }

    fn open(directory: &Path, root: &Path) -> Option<Self> {
        let root = root.to_str()?;
        let name = Sha256::digest(root)
            .iter()
            .take(16)
            .fold(String::new(), |name, byte| name + &format!("{byte:02x}"));
        let path = directory.join(name);
        let mut file = files::open(&path).ok();
        let index = file.as_mut().and_then(CacheIndex::read);
        let index = index.filter(|index| index.version == version() && index.root == root);
        Some(Self {
            path,
            opened_at: SystemTime::now(),
            file: file.map(Mutex::new),
            states: index.map(|it| it.states).unwrap_or_default(),
        })
    }

    /// The cached state of a file with this stamp.
    pub(super) fn state(&self, path: &Path, stamp: Option<FileStamp>) -> Option<Arc<State>> {
        let (cached_stamp, range) = self.states.get(path.to_str()?)?;
        self.cacheable_stamp(stamp)
            .filter(|it| it == cached_stamp)?;
        let bytes = read_range(&mut self.file.as_ref()?.lock(), range.clone())?;
        decode(&bytes).map(Arc::new)
    }

    /// `None` if the file is too new.
    fn cacheable_stamp(&self, stamp: Option<FileStamp>) -> Option<FileStamp> {
        stamp.filter(|it| !it.is_too_new(self.opened_at))
    }

    /// Runs [`Self::write`] in a background thread.
    pub(super) fn write_in_background(
        self,
        root: Arc<Path>,
        states: Vec<(Arc<Path>, Option<FileStamp>, Arc<State>)>,
    ) -> CacheWriteTask {
        let write = move || {
            let states = states.iter();
            self.write(
                &root,
                states.map(|(path, stamp, state)| (&**path, *stamp, state)),
            );
        };
        CacheWriteTask(Some(thread::spawn(write)))
    }

    /// Replaces the cache by these states, unless it already has them.
    fn write<'a>(
        self,
        root: &Path,
        states: impl Iterator<Item = (&'a Path, Option<FileStamp>, &'a Arc<State>)>,
    ) {
        let states: Vec<_> = states
            .filter_map(|(path, stamp, state)| {
                Some((path.to_str()?, self.cacheable_stamp(stamp)?, state))
            })
            .filter(|(_, _, state)| binary::is_storable(state))
            .collect();
        let cached = self
            .states
            .iter()
            .map(|(path, (stamp, _))| (&**path, *stamp));
        if cached.eq(states.iter().map(|(path, stamp, _)| (*path, *stamp))) {
            return;
        }
        // Without a cache the next start is slower, but correct.
        _ = self.rewrite(root, &states);
    }

    /// Writes a new file and moves it into place, because other processes may use the old one.
    fn rewrite(self, root: &Path, states: &[(&str, FileStamp, &Arc<State>)]) -> io::Result<()> {
        let directory = self.path.parent().unwrap_or(Path::new("/"));
        create_private(directory)?;
        // Windows may refuse to replace an open file.
        drop(self.file);
        files::write_privately(&self.path, |file| Self::write_states(file, root, states))
    }

    fn write_states(
        file: &mut dyn Write,
        root: &Path,
        states: &[(&str, FileStamp, &Arc<State>)],
    ) -> io::Result<()> {
        let (mut checksum, mut end) = (crc32fast::Hasher::new(), 0);
        let mut append = |bytes: &[u8]| {
            let start = end;
            end += bytes.len() as u64;
            checksum.update(bytes);
            file.write_all(bytes).map(|()| start..end)
        };
        let mut index = CacheIndex {
            version: version(),
            root: root.to_string_lossy().into_owned(),
            states: CachedStates::new(),
        };
        for &(path, stamp, state) in states {
            if let Some(bytes) = encode(state) {
                index.states.insert(path.into(), (stamp, append(&bytes)?));
            }
        }
        let position = append(&postcard::to_allocvec(&index).map_err(io::Error::other)?)?;
        append(&position.start.to_le_bytes())?;
        file.write_all(&checksum.finalize().to_le_bytes())
    }
}

impl CacheIndex {
    /// `None` if any part of the file is damaged.
    fn read(file: &mut File) -> Option<Self> {
        const PART: u64 = 64 * 1024;
        let length = file.metadata().ok()?.len();
        let checksum_at = length.checked_sub(4)?;
        let position_at = checksum_at.checked_sub(8)?;
        let mut checksum = crc32fast::Hasher::new();
        for start in (0..checksum_at).step_by(PART as usize) {
            checksum.update(&read_range(file, start..checksum_at.min(start + PART))?);
        }
        if read_range(file, checksum_at..length)? != checksum.finalize().to_le_bytes() {
            return None;
        }
        let position = read_range(file, position_at..checksum_at)?;
        let position = u64::from_le_bytes(position.try_into().ok()?);
        postcard::from_bytes(&read_range(file, position..position_at)?).ok()
    }
}

fn read_range(file: &mut File, range: Range<u64>) -> Option<Vec<u8>> {
    let mut bytes = vec![0; range.end.checked_sub(range.start)? as usize];
    file.seek(SeekFrom::Start(range.start)).ok()?;
    file.read_exact(&mut bytes).ok()?;
    Some(bytes)
}

/// Two builds with one version can read a state differently, so the program's own stamp counts too.
fn version() -> String {
    static PROGRAM: LazyLock<Option<FileStamp>> =
        LazyLock::new(|| FileStamp::from_path(&std::env::current_exe().ok()?));
    format!(
        "{} {} {:?}",
        env!("CARGO_PKG_VERSION"),
        binary::BINARY_VERSION,
        *PROGRAM
    )
}

/// Creates a directory that only the user can access.
fn create_private(directory: &Path) -> io::Result<()> {
    fs::create_dir_all(directory)?;
    #[cfg(unix)]
    fs::set_permissions(
        directory,
        std::os::unix::fs::PermissionsExt::from_mode(0o700),
    )?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;
    use crate::state::read;

    const LONG_AGO: u64 = 1_700_000_000;

    struct CacheFixture {
        directory: tempfile::TempDir,
        states: Vec<(PathBuf, Option<FileStamp>, Arc<State>)>,
    }

    impl CacheFixture {
        /// A cache with these states. Each has one row with this ARN.
        fn new(arns: &[&str]) -> Self {
            let states = arns.iter().enumerate().map(|(at, arn)| {
                let text = format!(
                    r#"{{"version": 4, "resources": [{{"mode": "managed", "type": "aws_vpc",
                        "name": "v", "instances": [{{"attributes": {{"arn": "{arn}"}}}}]}}]}}"#
                );
                let state = Arc::new(read(text.as_bytes()).unwrap());
                (
                    PathBuf::from(format!("/w/{at}.tfstate")),
                    stamp(LONG_AGO),
                    state,
                )
            });
            let disk = Self {
                directory: tempfile::tempdir().unwrap(),
                states: states.collect(),
            };
            disk.write();
            disk
        }

        fn cache(&self) -> StateCache {
            StateCache::open(&self.directory.path().join("a/states"), Path::new("/w")).unwrap()
        }

        fn write(&self) {
            let states = self.states.iter();
            self.cache().write(
                Path::new("/w"),
                states.map(|(path, stamp, state)| (&**path, *stamp, state)),
            );
        }

        fn path(&self) -> PathBuf {
            self.cache().path
        }

        /// The ARN in each cached state.
        fn cached_arns(&self) -> Vec<Option<String>> {
            let cache = self.cache();
            let states = self.states.iter();
            let states = states.map(|(path, stamp, _)| cache.state(path, *stamp));
            states
                .map(|state| Some(state?.rows[0].row.attributes.arn.as_ref()?.to_string()))
                .collect()
        }
    }

    fn stamp(seconds: u64) -> Option<FileStamp> {
        Some(FileStamp {
            modified: Some(UNIX_EPOCH + Duration::from_secs(seconds)),
            length: 100,
            inode: Some((1, UNIX_EPOCH)),
        })
    }

    #[test]
    fn a_state_is_cached_until_its_file_changes() {
        let mut disk = CacheFixture::new(&["arn:a", "arn:b"]);
        let [a, b] = ["arn:a", "arn:b"].map(|arn| Some(arn.to_owned()));
        assert_eq!(disk.cached_arns(), [a.clone(), b]);
        disk.states[1].1 = stamp(LONG_AGO + 1);
        assert_eq!(disk.cached_arns(), [a.clone(), None]);
        disk.states[1].1.as_mut().unwrap().length += 1;
        disk.write();
        let b = disk.cached_arns()[1].clone();
        assert_eq!(b.as_deref(), Some("arn:b"));
        // Removed files leave the cache.
        disk.states.remove(0);
        disk.write();
        assert_eq!(disk.cached_arns(), [b]);
        let cache = disk.cache();
        assert_eq!(cache.states.len(), 1);
    }

    #[test]
    fn an_unchanged_cache_is_not_rewritten() {
        let disk = CacheFixture::new(&["arn:a"]);
        let written = || fs::metadata(disk.path()).unwrap().modified().unwrap();
        let marked = UNIX_EPOCH + Duration::from_secs(LONG_AGO);
        fs::File::options()
            .write(true)
            .open(disk.path())
            .unwrap()
            .set_modified(marked)
            .unwrap();
        disk.write();
        assert_eq!(written(), marked);
    }

    #[test]
    fn a_recently_written_file_is_not_cached() {
        let mut disk = CacheFixture::new(&["arn:a", "arn:b"]);
        let now = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap()
            .as_secs();
        disk.states[0].1 = stamp(now);
        disk.states[1].1 = stamp(now + 1000);
        disk.write();
        assert_eq!(disk.cached_arns(), [None, None]);
        assert!(disk.cache().states.is_empty());
        // `cp -p` has just restored an old modification time.
        disk.states[0].1 = stamp(LONG_AGO);
        disk.states[0].1.as_mut().unwrap().inode = Some((1, SystemTime::now()));
        disk.write();
        assert!(disk.cache().states.is_empty());
    }

    #[test]
    fn a_damaged_cache_is_ignored_and_rewritten() {
        let disk = CacheFixture::new(&["arn:a", "arn:b"]);
        let [a, b] = ["arn:a", "arn:b"].map(|arn| Some(arn.to_owned()));
        let bytes = fs::read(disk.path()).unwrap();
        for at in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[at] ^= 0x41;
            for damaged in [&damaged[..], &bytes[..at], &bytes[at..]] {
                fs::write(disk.path(), damaged).unwrap();
                let stored = disk.cached_arns();
                let expected = [&a, &b];
                let is_ours =
                    |(found, expected): (&Option<_>, _)| found.is_none() || found == expected;
                assert!(stored.iter().zip(expected).all(is_ours), "{at} {stored:?}");
            }
        }
        fs::write(disk.path(), "garbage").unwrap();
        disk.write();
        assert_eq!(disk.cached_arns(), [a, b]);
    }

    #[test]
    fn another_workspaces_cache_is_not_read() {
        let disk = CacheFixture::new(&["arn:a"]);
        let other =
            StateCache::open(&disk.directory.path().join("a/states"), Path::new("/x")).unwrap();
        assert_ne!(other.path, disk.path());
        fs::copy(disk.path(), &other.path).unwrap();
        let other =
            StateCache::open(&disk.directory.path().join("a/states"), Path::new("/x")).unwrap();
        assert!(other.states.is_empty());
    }

    #[cfg(unix)]
    #[test]
    fn only_the_user_can_read_the_cache() {
        use std::os::unix::fs::PermissionsExt as _;

        let disk = CacheFixture::new(&["arn:a"]);
        let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!(mode(&disk.path()), 0o600);
        assert_eq!(mode(disk.path().parent().unwrap()), 0o700);
    }

    #[test]
    fn an_unwritable_directory_is_left_alone() {
        let disk = CacheFixture::new(&["arn:a"]);
        let file = disk.directory.path().join("file");
        fs::write(&file, "").unwrap();
        let cache = StateCache::open(&file.join("states"), Path::new("/w")).unwrap();
        let states = disk.states.iter();
        cache.write(
            Path::new("/w"),
            states.map(|(path, stamp, state)| (&**path, *stamp, state)),
        );
        assert_eq!(fs::read(&file).unwrap(), b"");
    }
}
