//! Fuzzes YAML parsing for data files, workflows and GitHub settings. All spans must be valid, and
//! a string written as YAML must read back unchanged.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::file::SettingsFile;
use gantrycd_inputs::github::workflows::Workflow;
use gantrycd_language::syntax::{find_ignored_yaml, parse_yaml, yaml_key_path, yaml_string};

use super::spans::{assert_expression, assert_file, assert_github_settings, assert_span};
use super::{Target, parse_file};

pub const TARGET: Target = Target {
    name: "yaml",
    check,
    fixtures: Vec::new,
};

fn check(input: &[u8]) {
    let Some(file) = parse_file("/.github/settings.yml", input) else {
        return;
    };
    let source = file.source();
    assert_file(&file);
    assert_expression(source, file.yaml().unwrap());
    if let Some((_, span)) = find_ignored_yaml(source) {
        assert_span(source, span);
    }
    // This only has to not panic.
    yaml_key_path(source.text());
    assert_github_settings(&SettingsFile::read(&file));
    assert_workflow_spans(&file);

    let (written, error) = parse_yaml(&Source::new(&yaml_string(source.text())));
    assert_eq!(error, None);
    assert_eq!(written.literal().unwrap().0, source.text());
}

/// Reads the file as a GitHub workflow, and checks the spans of its jobs and apply steps.
pub(super) fn assert_workflow_spans(file: &Arc<ConfigFile>) {
    // Use a repository that doesn't exist, so that the input can't make the reader open a real
    // script.
    let workflow = Workflow::read(file, Path::new("/nonexistent/repository"));
    let source = file.source();
    for job in &workflow.jobs {
        let names = job.variables.iter().map(|name| name.span);
        for span in names.chain(job.environment_span).chain([job.span]) {
            assert_span(source, span);
        }
    }
    for apply in &workflow.applies {
        for input in apply.inputs.values() {
            assert_span(source, input.text.span);
        }
    }
}
