//! Tests that dev-dependencies enable no extra features in the product's dependencies, so that
//! `cargo run` and `cargo test` can share one build.

use std::collections::BTreeSet;
use std::process::Command;

use gantrycd_support::tools;

/// Lists each crate with its version and enabled features. `kinds` is passed to `cargo tree
/// --edges`.
fn list_crates(kinds: &str) -> BTreeSet<String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .args(["tree", "--frozen", "--color=never", "--prefix=none"])
        .args(["--format={p} {f}", "--edges", kinds]);
    let tree = tools::run(&mut cargo);
    // Cargo appends `(*)` to a crate that it has already listed.
    let crates = tree.lines().map(|line| line.trim_end_matches(" (*)"));
    crates.map(str::to_owned).collect()
}

#[test]
fn dev_dependencies_enable_no_extra_cargo_features_in_regular_dependencies() {
    let (product, tests) = (list_crates("normal,build"), list_crates("normal,build,dev"));
    // Make sure that the output was parsed, so that the test can't pass vacuously.
    assert!(product.iter().any(|line| line.starts_with("tokio ")));
    // A crate that gains a feature has a different line in `tests`, so its original line is
    // missing.
    let changed = Vec::from_iter(product.difference(&tests));
    assert!(
        changed.is_empty(),
        "Tests enable extra features in these crates, so `cargo test` compiles the library again. \
         `cargo tree --edges features --invert CRATE` shows the cause: {changed:#?}"
    );
}
