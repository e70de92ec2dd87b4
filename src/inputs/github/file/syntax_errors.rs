//! Reports the parts of the GitHub settings file (`.github/settings.hcl` or `.yml`) that can't be
//! read: syntax errors, and YAML features that our parser would silently ignore. Either one makes
//! `github apply` reject the file, instead of applying something other than what the user wrote.

use gantrycd_base::text::{Span, capitalize};
use gantrycd_language::syntax::{IgnoredYaml, find_ignored_yaml};

use crate::config::ConfigFile;
use crate::settings::{SettingsFix, SettingsValidator};

/// Reports the file's syntax errors. A workflow expression such as `${{ vars.X }}` in an HCL file
/// gets a dedicated message, and a fix that escapes it.
pub(super) fn report_syntax_errors(file: &ConfigFile, validator: &mut SettingsValidator) {
    let source = file.source();
    for (error, span) in file.main_syntax_errors() {
        let start = source.line_start(span.start) as usize;
        let line = source.text()[start..].lines().next().unwrap_or_default();
        let mut templates = line.match_indices("${{").map(|(at, _)| at);
        let unescaped = templates.find(|at| !line[..*at].ends_with('$'));
        let workflow_expression = unescaped.map(|at| start + at);
        match workflow_expression {
            Some(start) if file.yaml().is_none() => {
                let title = "`${{` starts an interpolation in HCL";
                let span = Span::new(start, start + 3);
                let problem = validator.report_with_help(
                    span,
                    title,
                    "escape it as `$${{` to get a literal `${{`",
                );
                problem.fix = Some(SettingsFix::escape_template(start, true));
            }
            _ => {
                let title = capitalize(&error.to_string());
                validator.report_with_help(span, &title, "fix the syntax error");
            }
        }
    }
}

/// Reports a YAML tag or a non-empty second document, since the parser would drop its meaning.
pub(super) fn report_ignored_yaml(file: &ConfigFile, validator: &mut SettingsValidator) {
    let ignored = file.yaml().and_then(|_| find_ignored_yaml(file.source()));
    let Some((ignored, span)) = ignored else {
        return;
    };
    let (title, help) = match ignored {
        IgnoredYaml::Tag => (
            "YAML tags are not supported",
            "remove the tag, or quote the value",
        ),
        IgnoredYaml::Document if is_empty_document(file.source().slice(span)) => return,
        IgnoredYaml::Document => (
            "Multiple YAML documents are not supported",
            "merge the documents",
        ),
    };
    validator.report_with_help(span, title, help);
}

/// Whether `text` consists only of YAML document markers, comments and blank lines.
fn is_empty_document(text: &str) -> bool {
    let mut lines = text.lines().filter_map(|line| line.split('#').next());
    lines.all(|line| matches!(line.trim(), "" | "---" | "..."))
}
