//! A build script that embeds the JSON files in `providers/`, each of which describes one Terraform
//! provider.
//!
//! It writes their contents to `provider_files.rs` as an array of strings, so that adding a
//! provider takes a new JSON file and no code.

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=providers");
    let mut paths = Vec::new();
    for entry in fs::read_dir("providers")? {
        paths.push(entry?.path());
    }
    paths.retain(|path| path.extension().is_some_and(|it| it == "json"));
    paths.sort();
    let texts = paths.iter().map(fs::read_to_string);
    let texts = texts.collect::<io::Result<Vec<_>>>()?;
    let directory = env::var_os("OUT_DIR").ok_or(io::ErrorKind::NotFound)?;
    let list = Path::new(&directory).join("provider_files.rs");
    fs::write(list, format!("{texts:?}"))
}
