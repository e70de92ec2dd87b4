use std::fmt::Write as _;

use gantrycd_analysis::{build_preview, is_widely_shared};
use gantrycd_base::text::Source;
use gantrycd_checks::{Finding, Findings, preview_findings};
use gantrycd_fixture::Fixture;
use gantrycd_inputs::settings::Settings;

const MODULE: &str = r#"resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = "fine" }
}
resource "aws_sqs_queue" "shared" {}
"#;

/// The last two stacks manage one queue.
fn workspace(stacks: usize) -> Fixture {
    let mut text = format!("#- m/main.tf\n{MODULE}");
    for stack in 0..stacks {
        let queue = stack.min(stacks - 2);
        _ = write!(
            text,
            "#- s{stack:02}/main.tf\nmodule \"m\" {{\n  source = \"../m\"\n}}\n\
             #- s{stack:02}/terraform.tfstate\n\
             module.m.aws_sqs_queue.shared arn=arn:aws:sqs:eu-west-1:111122223333:{queue}\n"
        );
    }
    Fixture::new(&text)
}

#[test]
fn one_stack_checks_the_edit_and_other_findings_move() {
    let fixture = workspace(16);
    let (snapshot, path) = (fixture.snapshot(), fixture.path("m/main.tf"));
    let settings = Settings::default();
    let before = Findings::new(&snapshot, &settings);
    let after_edit = |text: &str| {
        let preview = build_preview(&snapshot, &path, &Source::new(text))?;
        let findings = preview_findings(&preview, before.by_file(), &settings);
        let describe = |it: &Finding| format!("{} {}", it.code, &text[it.location.span.range()]);
        let mut lines = Vec::from_iter(findings.iter().map(describe));
        lines.dedup();
        Some(lines)
    };
    let duplicate = r#"duplicate-identity resource "aws_sqs_queue" "shared""#;
    assert_eq!(after_edit(&format!("# é\n{MODULE}")).unwrap(), [duplicate]);
    assert_eq!(
        after_edit(&MODULE.replace("fine", "not fine")).unwrap(),
        ["malformed-realm not fine", duplicate]
    );
    // Only all stacks can say whether the renamed block is a duplicate.
    assert_eq!(
        after_edit(&MODULE.replace("shared", "own")).unwrap(),
        [""; 0]
    );
    assert_eq!(after_edit(&format!("{MODULE}module \"n\" {{}}\n")), None);
    for end in 0..MODULE.len() {
        assert!(after_edit(&MODULE[..end]).is_some());
        assert!(after_edit(&MODULE[end..]).is_some());
    }
}

#[test]
fn only_a_module_with_many_stacks_needs_a_preview() {
    let needs_preview = |stacks| {
        let fixture = workspace(stacks);
        is_widely_shared(&fixture.snapshot(), &fixture.path("m/main.tf"))
    };
    assert!(needs_preview(16));
    assert!(!needs_preview(15));
}
