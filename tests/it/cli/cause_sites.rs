//! Tests that the CI formats (GitHub, GitLab and SARIF) point at the edit that causes a problem,
//! such as a copied module call, while JSON output still points at the resource block.

use gantrycd_support::{example::Example, terraform::write_files};

use super::{json, run};

#[test]
fn duplicate_from_a_copied_module_call_is_annotated_on_the_call() {
    let workspace = Example::empty();
    // In this fixture, `a/store.tf` calls `modules/store`, whose two buckets have been applied.
    write_files(
        workspace.root(),
        include_str!("../../real/editors/session.txt"),
    );
    // Copying the call to stack `b` makes both buckets duplicates.
    workspace.write("b/store.tf", workspace.read("a/store.tf"));
    let check = |format| run(workspace.root(), &["check", "--format", format]);

    let github = check("github").out;
    assert_eq!(github.lines().count(), 1, "{github}");
    assert!(
        github.starts_with("::error file=b/store.tf,line=1,"),
        "{github}"
    );
    assert!(
        github.contains("creates 2 buckets that stack `a` already has"),
        "{github}"
    );
    assert_eq!(json(&check("gitlab"))[0]["location"]["path"], "b/store.tf");

    let sarif = json(&check("sarif"));
    let result = &sarif["runs"][0]["results"][0];
    let location = &result["locations"][0]["physicalLocation"];
    assert_eq!(location["artifactLocation"]["uri"], "b/store.tf");
    assert!(
        result["relatedLocations"]
            .to_string()
            .contains("modules/store/main.tf")
    );
    // SARIF and GitLab identify the problem by the same fingerprint.
    assert_eq!(
        result["partialFingerprints"]["gantrycdFinding/v2"],
        json(&check("gitlab"))[0]["fingerprint"]
    );

    // JSON has one finding per bucket, on the resource block inside the module.
    let report = json(&check("json"));
    let paths = report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .map(|finding| &finding["path"]);
    assert_eq!(Vec::from_iter(paths), ["modules/store/main.tf"; 2]);
}
