//! Tests that `unreadable-file` reports the files that a stack needs but that can't be decoded, and
//! that the findings are updated as files change on disk.
//!
//! In a fixture, `#- path` starts a file. The state only serves to make `a` a stack.

use gantrycd_analysis::Analyzer;
use gantrycd_checks::CheckRunner;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

#[test]
fn findings_are_updated_as_files_become_unreadable_or_readable() {
    let fixture = Fixture::new(indoc! {r#"
        #- a/terraform.tfstate
        aws_vpc.v id=x
        #- a/main.tf
        resource "aws_vpc" "v" {}
        #- a/more.tf
        locals {}
    "#});
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Settings::default();
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    // Terraform can't read UTF-16.
    let utf16: &[u8] = b"\xff\xfe#\0\n\0";
    // Each step writes one file and gives the total number of findings afterwards.
    for (file, content, expected) in [
        ("a/more.tf", utf16, 1),
        // Terraform accepts invalid UTF-8 inside a comment.
        ("a/more.tf", b"# \xe9\n", 0),
        // No stack is known to use this file until the next step lists it in `var_files`.
        ("a/prod.tfvars", utf16, 0),
        (
            "gantrycd.hcl",
            b"stack \"a\" { var_files = [\"prod.tfvars\"] }\n",
            1,
        ),
        // Terraform loads this file automatically.
        ("a/terraform.tfvars", utf16, 2),
        ("a/prod.tfvars", b"", 1),
    ] {
        std::fs::write(fixture.path(file), content).unwrap();
        workspace.reload();
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &settings);
        let codes: Vec<_> = findings.by_file().all().map(|it| it.code).collect();
        assert_eq!(codes, vec!["unreadable-file"; expected], "{file}");
    }
}
