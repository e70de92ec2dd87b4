//! Low-level file handling for the cache in `.gantrycd`. Its `state` directory holds one
//! *inventory* per stack, which is the subset of the stack's state that we keep.
//!
//! Since the files are derived from state, only the user may read them. They are replaced
//! atomically, and we refuse to write through symlinks, which could redirect a write to somewhere
//! outside the cache.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Component, Path, PathBuf};

use gantrycd_base::files;
use gantrycd_inputs::state;
use serde_json::{Map, Value};

/// The name of the cache directory in the workspace root.
const CACHE_DIRECTORY: &str = ".gantrycd";

/// Why newly fetched state must not overwrite the cached state.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ReplacementRefusal {
    /// The cache has a newer version of the same state.
    CacheIsNewer { cached_serial: u64, new_serial: u64 },
    /// The cached state has a different lineage, so the two are unrelated.
    OtherLineage,
}

/// Returns the path of a stack's inventory, such as `.gantrycd/state/live/account.json`.
pub(super) fn inventory_path(root: &Path, stack: &str) -> PathBuf {
    let parts: Vec<_> = stack.split('/').map(file_name).collect();
    root.join(CACHE_DIRECTORY)
        .join("state")
        .join(parts.join("/") + ".json")
}

/// Percent-encodes one segment of a stack name as a valid file name, keeping distinct segments
/// distinct.
fn file_name(part: &str) -> String {
    if part.is_empty() {
        return "%".to_owned();
    }
    let mut name = String::new();
    for (at, c) in part.char_indices() {
        let rest = &part[at + c.len_utf8()..];
        let must_escape = match c {
            '%' | '<' | '>' | ':' | '"' | '\\' | '|' | '?' | '*' => true,
            // Avoid hidden files, trailing dots, and directories whose names collide with an
            // inventory's.
            '.' => at == 0 || rest.is_empty() || rest.eq_ignore_ascii_case("json"),
            ' ' => rest.is_empty(),
            other => other.is_control(),
        };
        if must_escape {
            name.extend(c.to_string().bytes().map(|byte| format!("%{byte:02X}")));
        } else {
            name.push(c);
        }
    }
    name
}

/// Whether a stack has an inventory other than a record that no state exists. An unreadable
/// inventory is assumed to hold state.
pub(super) fn may_have_state(root: &Path, stack: &str) -> bool {
    let path = inventory_path(root, stack);
    path.exists() && read_inventory(&path).is_none_or(|cached| !cached.is_absent)
}

/// Reads an inventory's metadata. Only the header is parsed if possible, so the result may not
/// include the resource instances.
pub(super) fn read_inventory(path: &Path) -> Option<state::State> {
    let bytes = files::read(path).ok()?;
    let header = state::InventoryHeader::read(&bytes);
    header
        .map(|header| header.state)
        .or_else(|| state::read(&bytes).ok())
}

/// Checks whether `state` may replace `cached`, and returns the reason if not. The output of
/// `show -json` has no lineage, so it is never refused.
pub(super) fn refuse_replacement(
    cached: &state::State,
    state: &state::State,
    address: Option<&state::StoredAddress>,
) -> Option<ReplacementRefusal> {
    let mut addresses = cached.address.iter().zip(address);
    if addresses.any(|(old, new)| old.digest != new.digest) {
        // The stack's state address has changed, so the cached state no longer applies.
        return None;
    }
    let lineage = |state: &state::State| state.lineage.clone().filter(|it| !it.is_empty());
    if lineage(cached)? != lineage(state)? {
        return Some(ReplacementRefusal::OtherLineage);
    }
    let cached_serial = cached.serial?;
    let new_serial = state.serial?;
    (cached_serial > new_serial).then_some(ReplacementRefusal::CacheIsNewer {
        cached_serial,
        new_serial,
    })
}

/// Opens an inventory so that its header can be updated in place. Returns `None` if it can't be
/// opened or is a symlink.
pub(super) fn open_inventory(root: &Path, path: &Path) -> Option<File> {
    fs::symlink_metadata(path)
        .ok()
        .filter(fs::Metadata::is_file)?;
    // This rejects symlinked directories, and makes restored directories private again.
    create_cache_directory(root, path.parent()?).ok()?;
    File::options().read(true).write(true).open(path).ok()
}

/// Flags an inventory as no longer matching the backend. Returns whether the file was changed.
pub(super) fn mark_outdated(root: &Path, path: &Path) -> io::Result<bool> {
    // An unreadable inventory needs no flag, since no command treats it as current.
    if read_inventory(path).is_none_or(|cached| cached.is_outdated) {
        return Ok(false);
    }
    if let Some(file) = open_inventory(root, path)
        && state::InventoryHeader::mark_outdated(file)?
    {
        return Ok(true);
    }
    // An older release or another program wrote this file, so its header has no room for the flag.
    // Rewrite the whole file.
    let fields: Option<Map<String, Value>> = files::read_json(path);
    let mut fields = fields.ok_or(io::ErrorKind::InvalidData)?;
    fields.remove("checksum");
    fields.insert("outdated".to_owned(), true.into());
    write_private(root, path, |file| Ok(serde_json::to_writer(file, &fields)?))?;
    Ok(true)
}

/// Renames an inventory to `*.json.deleted`, which keeps the data but hides it from all commands.
pub(super) fn retire_inventory(root: &Path, path: &Path) -> io::Result<()> {
    // This rejects symlinked directories.
    create_cache_directory(root, path.parent().unwrap_or(path))?;
    fs::rename(path, path.with_extension("json.deleted"))
}

/// Atomically writes a cache file that only the user can read, creating its directories as needed.
///
/// # Errors
/// Fails if the file can't be written or a directory on its path is a symlink.
pub fn write_private(
    root: &Path,
    path: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    create_cache_directory(root, path.parent().unwrap_or(path))?;
    files::write_privately(path, write)
}

/// Creates a private cache directory and its parents below `root`, and makes sure that Git ignores
/// the cache.
///
/// # Errors
/// Fails if `path` is outside `root`, or if one of the directories is a symlink or can't be
/// created.
pub(super) fn create_cache_directory(root: &Path, path: &Path) -> io::Result<()> {
    let relative = path.strip_prefix(root).map_err(io::Error::other)?;
    let mut directory = root.to_path_buf();
    for part in relative.components() {
        let Component::Normal(part) = part else {
            return Err(io::Error::other("the path is outside the workspace"));
        };
        directory.push(part);
        create_private_directory(&directory)?;
    }
    write_gitignore(root)
}

/// Creates a directory that only the user can access. If it already exists, removes other users'
/// permissions.
fn create_private_directory(directory: &Path) -> io::Result<()> {
    let builder = &mut fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(builder, 0o700);
    let metadata = match fs::symlink_metadata(directory) {
        Ok(metadata) => metadata,
        Err(_) => match builder.create(directory) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                fs::symlink_metadata(directory)?
            }
            result => return result,
        },
    };
    if !metadata.is_dir() {
        let message = format!("{} is not a directory", directory.display());
        return Err(io::Error::other(message));
    }
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt as _;
        if metadata.permissions().mode() & 0o077 != 0 {
            fs::set_permissions(directory, fs::Permissions::from_mode(0o700))?;
        }
    }
    Ok(())
}

/// Writes a `.gitignore` that excludes the cache from Git, unless the file already exists.
fn write_gitignore(root: &Path) -> io::Result<()> {
    let path = root.join(CACHE_DIRECTORY).join(".gitignore");
    if path.symlink_metadata().is_ok() {
        return Ok(());
    }
    files::write_privately(&path, |file| {
        file.write_all(b"# stored states of gantrycd-ls\n*\n")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_stack_has_a_file_of_its_own() {
        let path = |stack: &str| {
            let path = inventory_path(Path::new("/w"), stack);
            let below = path.strip_prefix("/w/.gantrycd/state").unwrap();
            below.to_str().unwrap().to_owned()
        };
        assert_eq!(path("live/account"), "live/account.json");
        assert_eq!(path("live/net@blue"), "live/net@blue.json");
        assert_eq!(path("."), "%2E.json");
        assert_eq!(path(".@dev"), "%2E@dev.json");
        assert_eq!(path("a/.b/c"), "a/%2Eb/c.json");
        assert_eq!(path("a.json/b"), "a%2Ejson/b.json");
        assert_eq!(path("a:b/%2E/x*"), "a%3Ab/%252E/x%2A.json");
        assert_eq!(path("../x"), "%2E%2E/x.json");
        assert_eq!(path("v1.2/é"), "v1.2/é.json");
        assert_eq!(path("a@b//c"), "a@b/%/c.json");
        assert_eq!(path("a@b/"), "a@b/%.json");
    }

    #[cfg(unix)]
    #[test]
    fn a_named_pipe_is_not_opened() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a.json");
        let made = std::process::Command::new("mkfifo").arg(&path).status();
        assert!(made.unwrap().success());
        let (done, is_done) = std::sync::mpsc::channel();
        std::thread::spawn(move || _ = done.send(read_inventory(&path).is_none()));
        let limit = std::time::Duration::from_secs(180);
        assert_eq!(is_done.recv_timeout(limit), Ok(true));
    }
}
