//! Tests the on-disk cache across simulated runs: which files are rewritten, when entries are
//! dropped, and what happens if a file is damaged, replaced or unwritable.

use std::fs::{self, File};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use super::{Cache, Digest, StoredBytes};

struct Disk(tempfile::TempDir);

impl Disk {
    /// Creates a temporary cache with an entry for each number.
    fn new(numbers: Range<u32>) -> Self {
        let disk = Self(tempfile::tempdir().unwrap());
        disk.run(numbers);
        disk
    }

    fn directory(&self) -> PathBuf {
        self.0.path().join("a/b")
    }

    fn open(&self) -> Cache {
        Cache::open(&self.directory(), Path::new("/w"))
    }

    /// Simulates a run that looks up each number and then saves the cache. Returns the numbers that
    /// weren't cached.
    fn run(&self, numbers: Range<u32>) -> Vec<u32> {
        let cache = self.open();
        let mut computed = Vec::new();
        for number in numbers {
            let value = cache.get_or_insert(Digest::new(number), || {
                computed.push(number);
                format!("value {number}")
            });
            assert_eq!(value, format!("value {number}"));
        }
        cache.save();
        computed
    }

    /// Returns the contents of the large and small cache files.
    fn contents(&self) -> [Option<Vec<u8>>; 2] {
        self.open().paths.map(|path| fs::read(path).ok())
    }
}

#[test]
fn a_few_new_entries_leave_the_large_file_alone() {
    let disk = Disk::new(0..100);
    let [large, small] = disk.contents();
    assert!(large.is_some() && small.is_none());
    assert_eq!(disk.run(0..100), [0; 0]);
    assert_eq!(disk.run(1..102), [100, 101]);
    assert_eq!(disk.run(1..103), [102]);
    assert_eq!(disk.run(0..103), [0; 0]);
    assert_eq!(disk.contents()[0], large);
    assert!(disk.contents()[1].is_some());
}

#[test]
fn unused_entries_are_deleted() {
    let disk = Disk::new(0..100);
    disk.run(0..101);
    disk.run(10..200);
    assert_eq!(disk.contents()[1], None);
    assert_eq!(disk.run(0..200), Vec::from_iter(0..10));
    // Unused entries are dropped even if the run adds nothing.
    disk.run(50..60);
    assert_eq!(disk.run(49..61), [49, 60]);
}

#[test]
fn a_damaged_file_gives_no_wrong_value_and_is_mended() {
    let disk = Disk::new(0..3);
    let path = &disk.open().paths[0];
    let bytes = fs::read(path).unwrap();
    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= 0x41;
        for damaged in [&changed[..], &bytes[..at], &bytes[at + 1..]] {
            fs::write(path, damaged).unwrap();
            assert_ne!(disk.run(0..3), [0; 0], "{at}");
            assert_eq!(disk.run(0..3), [0; 0], "{at}");
        }
    }
}

#[test]
fn an_open_cache_survives_the_replacement_of_its_file() {
    let disk = Disk::new(0..3);
    let cache = disk.open();
    cache.save();
    disk.run(10..20);
    assert_eq!(cache.get(Digest::new(1_u32)), Some("value 1".to_owned()));
}

#[test]
fn the_cache_of_another_workspace_is_not_read() {
    let disk = Disk::new(0..3);
    let open = || Cache::open(&disk.directory(), Path::new("/other"));
    fs::copy(&disk.open().paths[0], &open().paths[0]).unwrap();
    assert_eq!(open().get_bytes(Digest::new(1_u32)), None);
}

#[test]
fn only_old_files_of_other_workspaces_are_deleted() {
    let disk = Disk::new(0..3);
    let [old, new] = [("old", 31), ("new", 29)].map(|(name, days)| {
        let path = disk.directory().join(name);
        let written = SystemTime::now() - Duration::from_secs(days * 24 * 60 * 60);
        File::create(&path).unwrap().set_modified(written).unwrap();
        path
    });
    disk.run(0..10);
    assert_eq!((old.exists(), new.exists()), (false, true));
}

#[cfg(unix)]
#[test]
fn only_the_user_can_read_the_cache() {
    use std::os::unix::fs::PermissionsExt as _;

    let disk = Disk::new(0..100);
    disk.run(0..101);
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!(disk.open().paths.map(|path| mode(&path)), [0o600; 2]);
    assert_eq!(mode(&disk.directory()), 0o700);
}

#[test]
fn an_unwritable_directory_is_left_alone() {
    let disk = Disk(tempfile::tempdir().unwrap());
    let file = disk.0.path().join("a");
    fs::write(&file, "").unwrap();
    assert_eq!([disk.run(0..1), disk.run(0..1)], [[0], [0]]);
    assert_eq!(fs::read(&file).unwrap(), b"");
}

#[test]
fn stored_bytes_outlast_the_files_of_the_cache() {
    let disk = Disk::new(0..3);
    let key = Digest::new("key");
    let cache = disk.open();
    let new = cache.store(key, b"abcdef".to_vec());
    assert_eq!(new.read(1..3).unwrap(), &b"bc"[..]);
    cache.save();
    // A saved cache accepts no more entries, so these bytes stay in memory.
    let late = cache.store(Digest::new("late"), b"abcdef".to_vec());
    let (_, old) = disk.open().get_stored(key).unwrap();
    _ = fs::remove_dir_all(disk.directory());
    for (stored, is_in_file) in [(new, true), (old, true), (late, false)] {
        assert_eq!(stored.read(2..6).unwrap(), &b"cdef"[..]);
        assert_eq!(matches!(stored, StoredBytes::InFile { .. }), is_in_file);
    }
}
