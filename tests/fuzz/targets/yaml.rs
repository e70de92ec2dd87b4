//! Fuzzes the YAML parser, and the readers for GitHub settings and workflows that build on it.
//! Every span (a byte range) must be a valid slice of the source, and a string written as YAML must
//! read back unchanged.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::file::SettingsFile;
use gantrycd_inputs::github::workflows::Workflow;
use gantrycd_language::syntax::{find_ignored_yaml, parse_yaml, yaml_key_path, yaml_string};

use super::spans::{
    assert_expression_spans, assert_file_spans, assert_github_settings, assert_valid_span,
};
use super::{Target, parse_file};

pub const TARGET: Target = Target {
    name: "yaml",
    check,
    // All the seed inputs are in `fuzz/seeds/yaml`.
    fixtures: Vec::new,
};

fn check(input: &[u8]) {
    let Some(file) = parse_file("/.github/settings.yml", input) else {
        return;
    };
    let source = file.source();
    assert_file_spans(&file);
    assert_expression_spans(source, file.yaml().unwrap());
    // This finds the first construct that the parser doesn't interpret, such as a second document.
    if let Some((_, span)) = find_ignored_yaml(source) {
        assert_valid_span(source, span);
    }
    // Completion uses this to find the keys that enclose the cursor. It only has to not panic.
    yaml_key_path(source.text());
    assert_github_settings(&SettingsFile::read(&file));
    assert_workflow_spans(&file);

    // Quoting the whole input as a YAML string, and parsing that, must give the input back.
    let (parsed, error) = parse_yaml(&Source::new(&yaml_string(source.text())));
    assert_eq!(error, None);
    assert_eq!(parsed.literal().unwrap().0, source.text());
}

/// Reads the file as a GitHub workflow, and checks the spans of its jobs, and of the inputs that
/// its steps pass to `terraform apply`.
pub(super) fn assert_workflow_spans(file: &Arc<ConfigFile>) {
    // Use a repository that doesn't exist, so that the input can't make the reader open a real
    // script.
    let workflow = Workflow::read(file, Path::new("/nonexistent/repository"));
    let source = file.source();
    for job in &workflow.jobs {
        let names = job.variables.iter().map(|name| name.span);
        for span in names.chain(job.environment_span).chain([job.span]) {
            assert_valid_span(source, span);
        }
    }
    for apply in &workflow.applies {
        for input in apply.inputs.values() {
            assert_valid_span(source, input.text.span);
        }
    }
}
