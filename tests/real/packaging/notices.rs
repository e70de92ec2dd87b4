//! Tests that the committed license notices cover every dependency that we distribute.

use std::process::Command;

use gantrycd_support::tools;
use serde_json::Value;

use crate::packaging::{in_repository, read};

const REMEDY: &str = "run .ci/update-notices";

#[test]
fn notices_of_the_binary_name_every_crate_that_it_links() {
    let notices = read("docs/THIRD-PARTY-NOTICES.txt");
    let mut tree = Command::new(env!("CARGO"));
    tree.args([
        "tree",
        "--frozen",
        "--edges=normal,no-proc-macro",
        "--prefix=none",
    ]);
    let tree = tools::run(tree.current_dir(in_repository("")));
    let crates: Vec<_> = tree
        .lines()
        .filter(|it| !it.starts_with("gantrycd-"))
        .collect();
    assert!(crates.iter().any(|it| it.starts_with("tokio v")), "{tree}");
    for line in crates {
        let name_and_version = line.trim_end_matches(" (*)").replace(" v", " ");
        assert!(
            notices.contains(&format!("\n{name_and_version}")),
            "{line}: {REMEDY}"
        );
    }
}

#[test]
fn notices_of_the_extension_name_every_npm_package_that_it_bundles() {
    let notices = read("editors/vscode/THIRD-PARTY-NOTICES.txt");
    let lock: Value = serde_json::from_str(&read("editors/vscode/package-lock.json")).unwrap();
    let packages = lock["packages"].as_object().unwrap().iter();
    let bundled: Vec<_> = packages
        .filter(|(path, it)| !path.is_empty() && it["dev"].is_null())
        .collect();
    assert!(!bundled.is_empty());
    for (path, package) in bundled {
        let name = path.rsplit("node_modules/").next().unwrap();
        let version = package["version"].as_str().unwrap();
        assert!(
            notices.contains(&format!("{name}@{version}")),
            "{name}: {REMEDY}"
        );
    }
}
