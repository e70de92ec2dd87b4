//! Tests that when a `.tofu` file and a `.tf` file have the same name, only the one that Terraform
//! or OpenTofu would read has findings.

use gantrycd_analysis::Analyzer;
use gantrycd_checks::CheckRunner;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

#[test]
fn findings_are_in_the_tf_or_tofu_file_depending_on_which_one_is_read() {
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
        let (mut workspace, mut analyzer, editor) = (
            fixture.workspace(),
            Analyzer::default(),
            Settings::default(),
        );
        let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &editor);
        // Each step adds a file, and expects findings in the `.tf` or the `.tofu` file, in that
        // order.
        for (new_file, content, expected) in [
            (tofu, text, [false, true]),
            (".terraform-version", "1.11.0", [true, false]),
            (".opentofu-version", "1.11.0", [false, true]),
        ] {
            std::fs::write(fixture.path(new_file), content).unwrap();
            workspace.reload();
            let (snapshot, diff) = analyzer.update(&mut workspace);
            findings.update_single_stack(&snapshot, &diff, &editor);
            for findings in [&findings, &CheckRunner::new(&snapshot, &editor)] {
                let found =
                    [tf, tofu].map(|it| findings.by_file().in_file(&fixture.path(it)).count());
                assert_eq!(found.map(|it| it > 0), expected, "{tf} {new_file}");
            }
        }
    }
}
