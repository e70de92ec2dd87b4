//! Applies settings to checks and their findings.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::engine::analysis::Snapshot;
use crate::inputs::config::ConfigFile;
use crate::inputs::project::StackDefinition;
use crate::inputs::settings::{Settings, SettingsProblem, SeveritySetting, StateSettings};
use crate::inputs::state::StateFormat;

use super::{ALL, Check, Finding, Severity};

/// The codes of all checks, for the table of settings.
pub const CHECK_CODES: &[&str] = &{
    let mut codes = [""; ALL.len()];
    let mut index = 0;
    while index < codes.len() {
        codes[index] = ALL[index].code;
        index += 1;
    }
    codes
};

/// What is wrong in `gantrycd.hcl`, except for syntax errors.
pub(super) fn settings_problems(snapshot: &Snapshot) -> Vec<SettingsProblem> {
    let stacks: Vec<_> = snapshot
        .stacks
        .iter_lazy()
        .map(|it| it.settings_name())
        .collect();
    let file = snapshot.workspace_file();
    file.map_or_else(Vec::new, |file| {
        Settings::find_problems(file, CHECK_CODES, &stacks)
    })
}

/// Whether `gantrycd.hcl` cannot be read, or has a mistake. The name of a stack that this checkout
/// does not know is none.
pub(crate) fn has_settings_errors(snapshot: &Snapshot) -> bool {
    let has_errors = |file: &Arc<ConfigFile>| {
        !file.syntax_errors().is_empty() || Settings::has_problems(file, CHECK_CODES)
    };
    snapshot.unread_workspace_file().is_some() || snapshot.workspace_file().is_some_and(has_errors)
}

impl Settings {
    /// Reads the settings of an editor. Also returns a sentence for each mistake in them.
    pub fn of_editor(json: &serde_json::Value) -> (Self, Vec<String>) {
        Self::read_editor(json, CHECK_CODES)
    }

    /// The settings of `gantrycd.hcl`, with those of an editor on top.
    pub fn merged(snapshot: &Snapshot, editor: &Settings) -> Self {
        match snapshot.workspace_file() {
            Some(_) => snapshot.settings().clone().with_editor(editor),
            None => editor.clone(),
        }
    }

    /// Whether a check is turned off.
    pub(super) fn is_off(&self, check: &Check) -> bool {
        self.severity(check.code) == Some(SeveritySetting::Off)
    }

    fn severity(&self, code: &str) -> Option<SeveritySetting> {
        self.check(code)?.severity
    }

    /// Gives a finding the severity that is set for its check. A finding that is less severe than
    /// its check never becomes more severe.
    pub(super) fn apply_severity(&self, finding: &mut Finding) {
        let severity = self.severity(finding.code).and_then(|it| it.severity());
        let (Some(severity), Some(check)) = (severity, Check::by_code(finding.code)) else {
            return;
        };
        finding.has_custom_severity = true;
        finding.severity = if finding.severity < check.severity {
            finding.severity.min(severity)
        } else {
            severity
        };
    }

    /// Whether a finding is in a file that is excluded for its check.
    pub(super) fn excludes(&self, snapshot: &Snapshot, finding: &Finding) -> bool {
        let exclude = self.check(finding.code).and_then(|it| it.exclude.as_ref());
        exclude.is_some_and(|globs| globs.is_match(&snapshot.relative(&finding.location.path)))
    }
}

impl SeveritySetting {
    /// The severity; `None` if the check is off.
    pub fn severity(self) -> Option<Severity> {
        match self {
            SeveritySetting::Off => None,
            SeveritySetting::Hint => Some(Severity::Hint),
            SeveritySetting::Information => Some(Severity::Information),
            SeveritySetting::Warning => Some(Severity::Warning),
            SeveritySetting::Error => Some(Severity::Error),
        }
    }
}

impl StateSettings {
    /// The maximum age in days, if the cached state of a stack is older.
    pub(crate) fn is_old(&self, stack: &StackDefinition, now: SystemTime) -> Option<u64> {
        let state = stack.state.as_ref().or(stack.absent_state.as_ref())?;
        // A local state is not a copy, so it is current at any age.
        if state.file.format == StateFormat::StateV4 && !stack.origin.is_external() {
            return None;
        }
        self.exceeded_days(now.duration_since(state.modified?).ok()?)
    }

    /// The maximum age in days, if `age` is more.
    pub(super) fn exceeded_days(&self, age: Duration) -> Option<u64> {
        let days = self.max_age_days?;
        (age > Duration::from_secs(days.saturating_mul(24 * 60 * 60))).then_some(days)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::base::text::Source;
    use crate::fixture::{Fixture, check, check_with};

    /// Two stacks that manage one bucket, with these settings.
    fn duplicate(settings: &str, marks: [&str; 2]) -> String {
        let [a, b] = marks;
        format!(
            r#"
#- gantrycd.hcl
{settings}
#- live/a/main.tf
resource "aws_s3_bucket" "b" {{}}
{a}
#- live/a/terraform.tfstate
aws_s3_bucket.b arn=arn:aws:s3:::x
#- sandbox/deep/b/main.tf
resource "aws_s3_bucket" "b" {{}}
{b}
#- sandbox/deep/b/terraform.tfstate
aws_s3_bucket.b arn=arn:aws:s3:::x
"#
        )
    }

    const ERROR: &str = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ error duplicate-identity";
    const WARNING: &str = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ warning duplicate-identity";
    const HINT: &str = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ hint duplicate-identity";

    #[test]
    fn a_half_typed_code_changes_no_check() {
        let read = |checks: &str| {
            let fixture = Fixture::new(&format!("#- gantrycd.hcl\nchecks {{\n  {checks}\n}}\n"));
            fixture.snapshot().settings().clone()
        };
        let is_same = |checks| read("").has_same_checks(&read(checks), CHECK_CODES);
        assert!(is_same("bare-nul = \"off\""));
        assert!(!is_same("bare-null = \"off\""));
    }

    #[test]
    fn a_severity_replaces_the_default() {
        let check_set = |value: &str, mark: &str| {
            let settings = format!("checks {{\n  duplicate-identity = {value}\n}}");
            check(&duplicate(&settings, [mark, mark]));
        };
        check(&duplicate("", [ERROR, ERROR]));
        check_set("\"hint\"", HINT);
        check_set("\"information\"", &HINT.replace("hint", "information"));
        check_set("\"warning\"", WARNING);
        check_set("\"error\"", ERROR);
        check_set("\"off\"", "");
        check_set("{ severity = \"off\" }", "");
        check_set("{ \"severity\" = \"warning\", exclude = [] }", WARNING);
        check_set("null", ERROR);
    }

    #[test]
    fn excluded_files_have_no_findings_but_take_part_in_duplicates() {
        let check_exclude = |globs: &str, marks: [&str; 2]| {
            let settings =
                format!("checks {{\n  duplicate-identity = {{ exclude = [{globs}] }}\n}}");
            check(&duplicate(&settings, marks));
        };
        check_exclude("\"sandbox/**\"", [ERROR, ""]);
        check_exclude("\"**/b/*.tf\"", [ERROR, ""]);
        check_exclude("\"**/main.tf\"", ["", ""]);
        check_exclude("\"sandbox/deep/b/main.tf\"", [ERROR, ""]);
        check_exclude("\"nowhere/**\", \"{live,test}/**\"", ["", ERROR]);
        // `*` stays within one directory, and a glob for a directory does not match its files
        check_exclude("\"sandbox/*\"", [ERROR, ERROR]);
        check_exclude("\"sandbox\"", [ERROR, ERROR]);
        check_exclude("\"*\"", [ERROR, ERROR]);
        check_exclude("\"andbox/**\"", [ERROR, ERROR]);
    }

    #[test]
    fn settings_beside_a_mistake_apply() {
        check(&duplicate(
            r#"nothing {}
^^^^^^^ workspace-file
checks {
  everything         = "off"
  ^^^^^^^^^^ workspace-file
  duplicate-identity = { severity = "hint", exclude = ["[", "sandbox/**"], level = 1 }
                                                        ^ workspace-file
                                                                           ^^^^^ workspace-file
}
checks {
  duplicate-identity = "off"
  syntax             = )
                       ^ workspace-file: A value is missing here. Note: this block is ignored.
}"#,
            [HINT, ""],
        ));
    }

    #[test]
    fn the_last_of_two_values_applies() {
        check(&duplicate(
            r#"checks {
  duplicate-identity = { severity = "hint", exclude = ["sandbox/**"] }
}
checks {
^^^^^^ workspace-file: `checks` is in this file twice. Note: if both set a key, the last one counts.
  duplicate-identity = "warning"
}
checks {
  duplicate-identity = "off"
  duplicate-identity = "hint"
  ^^^^^^^^^^^^^^^^^^ workspace-file: This argument is already set. Note: this block is ignored.
}"#,
            [WARNING, ""],
        ));
    }

    #[test]
    fn the_editor_wins_key_by_key() {
        let file = r#"checks {
  duplicate-identity = { severity = "hint", exclude = ["sandbox/**"] }
}"#;
        let over = |of_check, marks| {
            let editor = json!({ "checks": { "duplicate-identity": of_check } });
            check_with(&editor, &duplicate(file, marks));
        };
        over(json!("warning"), [WARNING, ""]);
        over(json!({ "severity": "warning" }), [WARNING, ""]);
        over(json!({ "exclude": [] }), [HINT, HINT]);
        over(json!({ "exclude": ["live/**"] }), ["", HINT]);
        over(
            json!({ "severity": "error", "exclude": ["live/**"] }),
            ["", ERROR],
        );
        over(json!("off"), ["", ""]);
        over(json!({}), [HINT, ""]);
        over(json!(null), [HINT, ""]);
        let other = json!({ "checks": { "syntax": "off" } });
        check_with(&other, &duplicate(file, [HINT, ""]));
        check_with(&json!({}), &duplicate(file, [HINT, ""]));
    }

    #[test]
    fn findings_that_the_next_apply_resolves_do_not_get_more_severe() {
        let text = |severity: &str, shown: &str| {
            let mark = format!(
                "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ {shown} duplicate-identity: the next apply resolves this"
            );
            let settings = format!("checks {{\n  duplicate-identity = \"{severity}\"\n}}");
            let text = duplicate(&settings, [&mark, &mark]);
            let (before, after) = text.split_once("{}").unwrap();
            let tags = "{ tags = { \"gantrycd:resource-identity\" = \"other\" } }";
            [before, tags, after].concat()
        };
        check(&text("error", "information"));
        check(&text("warning", "information"));
        check(&text("hint", "hint"));
    }

    #[test]
    fn syntax_errors_are_hints_in_editors_by_default() {
        let severities = |settings: &str| {
            let text = format!("#- gantrycd.hcl\n{settings}\n#- main.tf\nlocals {{\n  x = )\n}}\n");
            let fixture = Fixture::new(&text);
            let findings = super::super::run(&fixture.snapshot(), &Settings::default());
            let [finding] = &findings[..] else {
                panic!("{findings:#?}");
            };
            (finding.severity, finding.severity_in_editor())
        };
        assert_eq!(severities(""), (Severity::Warning, Severity::Hint));
        for severity in [Severity::Hint, Severity::Warning, Severity::Error] {
            let settings = format!("checks {{\n  syntax = \"{}\"\n}}", severity.as_str());
            assert_eq!(severities(&settings), (severity, severity));
        }
    }

    #[test]
    fn unsaved_text_of_the_settings_file_applies() {
        let fixture = Fixture::new(&duplicate("", ["", ""]));
        let mut workspace = fixture.workspace();
        let mut analyzer = crate::engine::analysis::Analyzer::default();
        let mut severities = |workspace: &mut crate::inputs::project::Workspace| {
            let (snapshot, _) = analyzer.update(workspace);
            let findings = super::super::run(&snapshot, &Settings::default());
            findings.iter().map(|it| it.severity).collect::<Vec<_>>()
        };
        assert_eq!(severities(&mut workspace), [Severity::Error; 2]);
        let path = fixture.path("gantrycd.hcl");
        let text = "checks {\n  duplicate-identity = \"hint\"\n}\n";
        assert!(workspace.open_document(&path, Source::new(text)));
        assert_eq!(severities(&mut workspace), [Severity::Hint; 2]);
        workspace.close_document(&path);
        assert_eq!(severities(&mut workspace), [Severity::Error; 2]);
        let below = fixture.path("live/gantrycd.hcl");
        assert!(!workspace.open_document(&below, Source::new(text)));
        assert_eq!(severities(&mut workspace), [Severity::Error; 2]);
    }

    #[test]
    fn an_editor_can_set_variables() {
        let editor = json!({ "variables": { "who": "c/d" } });
        let text = |settings: &str, a: &str, b: &str| {
            let stack = |mark: &str| {
                let mark = match mark {
                    "" => String::new(),
                    realm => {
                        format!(
                            "^^^^^^^^^^^^^^ malformed-realm: The realm evaluates to \"{realm}\"\n"
                        )
                    }
                };
                format!(
                    "variable \"who\" {{}}\n{mark}resource \"aws_sqs_queue\" \"q\" {{\n  tags = {{ \
                     \"gantrycd:resource-identity-realm\" = var.who }}\n}}\n"
                )
            };
            let (a, b) = (stack(a), stack(b));
            format!("#- gantrycd.hcl\n{settings}\n#- a/main.tf\n{a}\n#- b/main.tf\n{b}\n")
        };
        check_with(&json!({}), &text("", "", ""));
        check_with(&editor, &text("", "c/d", "c/d"));
        // they override the file's variables for all stacks, but not those for one stack
        check_with(
            &editor,
            &text("variables = { who = \"fine\" }", "c/d", "c/d"),
        );
        let own = "stack \"a\" {\n  variables = { who = \"fine\" }\n}";
        check_with(&editor, &text(own, "", "c/d"));
    }
}
