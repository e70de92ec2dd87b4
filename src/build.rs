//! Gives each version of the source an id. That id is part of every key in the cache, so a pipeline
//! can install the program again and keep its cache. It also sets the size of the stack on Windows.
//!
//! The binary passes the id to the cache at its start. As a constant in `base`, the id would make
//! each edit compile all layers.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// The files that decide the results of the program.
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

/// Gives the main thread the stack that it has on Linux and macOS. The default of Windows is 1 MB.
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
