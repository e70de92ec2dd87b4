//! The findings of a shared file after an edit, before all its stacks are planned.
//!
//! One stack gives the findings at the edit. The rest of the file keeps its previous findings.

use crate::engine::analysis::Preview;
use crate::inputs::settings::Settings;

use super::{Check, CheckScope, Finding, Findings, FindingsByFile};

/// `before` are the findings of the snapshot without the edit.
pub(crate) fn preview_findings(
    preview: &Preview,
    before: &FindingsByFile,
    editor: &Settings,
) -> Vec<Finding> {
    let old = before.with_relocated(&preview.path);
    let old = old.filter(|finding| !needs_no_stack(finding));
    let mut findings = Vec::from_iter(old.filter_map(|it| it.moved(&preview.path, preview.change)));

    let fresh = Findings::for_preview(preview, editor);
    for finding in fresh.by_file().in_file(&preview.path) {
        let is_same = |it: &Finding| it.code == finding.code && it.location == finding.location;
        if needs_no_stack(finding)
            || preview.change.touches(finding.location.span) && !findings.iter().any(is_same)
        {
            findings.push(finding.clone());
        }
    }
    findings.sort_by(|a, b| a.sort_key().cmp(&b.sort_key()));
    findings
}

fn needs_no_stack(finding: &Finding) -> bool {
    Check::by_code(finding.code).is_some_and(|it| matches!(it.scopes()[0], CheckScope::File(_)))
}

#[cfg(test)]
mod tests {
    use std::fmt::Write as _;

    use super::*;
    use crate::base::text::Source;
    use crate::engine::analysis::build_preview;
    use crate::engine::analysis::is_widely_shared;
    use crate::fixture::Fixture;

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
            let describe =
                |it: &Finding| format!("{} {}", it.code, &text[it.location.span.range()]);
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
}
