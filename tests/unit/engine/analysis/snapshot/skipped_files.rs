//! Tests that when a `.tofu` file and a `.tf` file have the same name, only the one that the
//! stack's tool would read has findings. OpenTofu prefers the `.tofu` file, and Terraform ignores
//! it.
//!
//! In a fixture, `#- path` starts a file, and the state lists resource addresses.

use gantrycd_analysis::Analyzer;
use gantrycd_checks::CheckRunner;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

#[test]
fn file_has_no_findings_if_the_stack_uses_its_tf_or_tofu_counterpart_instead() {
    // Both forms cause a finding, because `a/b` is not a valid value for this tag.
    let hcl = indoc! {r#"
        resource "aws_vpc" "v" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
        }
        locals { a = }
    "#};
    let json = r#"{"resource": {"aws_vpc": {"v": {"tags": {"gantrycd:resource-identity-realm": "a/b"}}}}}"#;
    for (text, [tf, tofu]) in [
        (hcl, ["main.tf", "main.tofu"]),
        (json, ["main.tf.json", "main.tofu.json"]),
    ] {
        let fixture = Fixture::new(&formatdoc! {"
            #- {tf}
            {text}
            #- terraform.tfstate
            aws_vpc.v
        "});
        let (mut workspace, mut analyzer, settings) = (
            fixture.workspace(),
            Analyzer::default(),
            Settings::default(),
        );
        let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
        // Each step adds a file, and names the only file that should have findings afterwards.
        for (new_file, content, file_in_use) in [
            (tofu, text, tofu),
            // A version file shows which tool the stack uses.
            (".terraform-version", "1.11.0", tf),
            (".opentofu-version", "1.11.0", tofu),
        ] {
            std::fs::write(fixture.path(new_file), content).unwrap();
            workspace.reload();
            let (snapshot, diff) = analyzer.update(&mut workspace);
            findings.update_single_stack(&snapshot, &diff, &settings);
            // The incremental update and a full run must agree.
            for findings in [&findings, &CheckRunner::new(&snapshot, &settings)] {
                let found =
                    [tf, tofu].map(|it| findings.by_file().in_file(&fixture.path(it)).count());
                let expected = [tf, tofu].map(|it| it == file_in_use);
                assert_eq!(found.map(|it| it > 0), expected, "{tf} {new_file}");
            }
        }
    }
}
