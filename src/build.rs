//! The binary's build script. It computes a source ID and sets the main thread's stack size on
//! Windows.
//!
//! The source ID is a hash of the source code, and is part of every cache key. A different version
//! therefore doesn't reuse old results, while a CI pipeline that reinstalls the same version keeps
//! its cache.
//!
//! `main` passes the ID to the cache at startup. If it were a constant in the `base` crate, any
//! edit would recompile every layer.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// The paths that determine the program's results, and are therefore hashed into the source ID.
const SOURCES: [&str; 2] = ["src", "Cargo.lock"];

fn main() -> io::Result<()> {
    let mut hasher = DefaultHasher::new();
    for source in SOURCES {
        println!("cargo::rerun-if-changed={source}");
        hash_files(Path::new(source), &mut hasher)?;
    }
    println!("cargo::rustc-env=SOURCE_ID={:016x}", hasher.finish());
    set_stack_size();
    Ok(())
}

/// Raises the main thread's stack size on Windows from the default 1 MB to the 8 MB that Linux and
/// macOS provide.
fn set_stack_size() {
    const BYTES: usize = 8 << 20;
    let target = env::var("TARGET").unwrap_or_default();
    if target.ends_with("-windows-msvc") {
        println!("cargo::rustc-link-arg-bins=/STACK:{BYTES}");
    } else if target.ends_with("-windows-gnu") {
        println!("cargo::rustc-link-arg-bins=-Wl,--stack,{BYTES}");
    }
}

fn hash_files(path: &Path, hasher: &mut DefaultHasher) -> io::Result<()> {
    if path.is_file() {
        (path, fs::read(path)?).hash(hasher);
    } else if path.is_dir() {
        for entry in list_sorted(path)? {
            hash_files(&entry, hasher)?;
        }
    }
    Ok(())
}

fn list_sorted(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = fs::read_dir(directory)?.map(|entry| Ok(entry?.path()));
    let mut entries = entries.collect::<io::Result<Vec<_>>>()?;
    entries.sort();
    Ok(entries)
}
