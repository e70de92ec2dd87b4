//! Reads the projects in `atlantis.yaml`, so that `init` can propose the backend options, workspace
//! and variable files that Atlantis uses for each directory.
//!
//! The options are extracted from the `plan` steps of each project's workflow. See
//! <https://www.runatlantis.io/docs/repo-level-atlantis-yaml.html> for the format.

use std::io;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Source;
use gantrycd_inputs::github::workflows::{BackendOptions, option_values, split_commands};
use gantrycd_inputs::project::{DEFAULT_WORKSPACE, normalize};
use gantrycd_inputs::settings::Tool;
use gantrycd_language::syntax::{Expression, parse_yaml};

use super::Proposal;
use super::pipelines::{PipelineRun, select_arguments};

const FILE_NAME: &str = "atlantis.yaml";

/// Returns one pipeline run for each Atlantis project. If the file exists but can't be read, a
/// question is added to `proposal` instead.
pub(super) fn read_runs(snapshot: &Snapshot, proposal: &mut Proposal) -> Vec<PipelineRun> {
    let path = snapshot.root.join(FILE_NAME);
    if !path.exists() {
        return Vec::new();
    }
    match read_settings(&path) {
        Ok(settings) => {
            let projects = settings
                .get("projects")
                .map_or_default(Expression::elements);
            projects
                .iter()
                .filter_map(|it| read_project(snapshot, &settings, it))
                .collect()
        }
        Err(reason) => {
            proposal.ask(
                format!("The Atlantis projects couldn't be read: {reason}"),
                FILE_NAME,
            );
            Vec::new()
        }
    }
}

fn read_settings(path: &Path) -> io::Result<Expression> {
    let text = gantrycd_base::files::read_text(path)?;
    match parse_yaml(&Source::new(&text)) {
        (settings, None) => Ok(settings),
        (_, Some(error)) => Err(io::Error::other(error.to_string())),
    }
}

fn text<'a>(object: &'a Expression, key: &str) -> Option<&'a str> {
    Some(object.get(key)?.literal()?.0)
}

fn read_project(
    snapshot: &Snapshot,
    settings: &Expression,
    project: &Expression,
) -> Option<PipelineRun> {
    let root = &snapshot.root;
    let directory = normalize(&root.join(text(project, "dir")?));
    let workspace = text(project, "workspace").unwrap_or(DEFAULT_WORKSPACE);
    let workflow = text(project, "workflow").unwrap_or("default");
    let steps = settings
        .get("workflows")
        .and_then(|it| it.get(workflow)?.get("plan")?.get("steps"));
    let relative = snapshot.relative(&directory);
    let variables = [
        ("REPO_REL_DIR", &*relative),
        ("WORKSPACE", workspace),
        ("PROJECT_NAME", text(project, "name").unwrap_or_default()),
    ];
    let scripts = steps
        .into_iter()
        .flat_map(Expression::elements)
        .filter_map(to_script);
    let words: Vec<_> = scripts
        .flat_map(|it| split_commands(&substitute(it, variables)))
        .flatten()
        .collect();
    let absolute = |file: &str| normalize(&directory.join(file));
    let options = BackendOptions::read(&words);

    let mut var_files: Vec<_> = option_values(&words, "var-file").map(absolute).collect();
    // Atlantis's built-in `plan` step passes `env/WORKSPACE.tfvars` last, if that file exists.
    let is_plan = |step: &Expression| {
        step.get("plan").is_some() || step.literal().is_some_and(|it| it.0 == "plan")
    };
    let of_workspace = directory.join(format!("env/{workspace}.tfvars"));
    if steps.is_none_or(|it| it.elements().iter().any(is_plan))
        && of_workspace.is_file()
        && !var_files.contains(&of_workspace)
    {
        var_files.push(of_workspace);
    }
    Some(PipelineRun {
        source: root.join(FILE_NAME),
        workspace: workspace.to_owned(),
        backend_files: options.files.iter().map(|it| absolute(it)).collect(),
        arguments: select_arguments(snapshot, &directory, &options, ""),
        var_files,
        tool: match text(project, "terraform_distribution") {
            Some("opentofu") => Some(Tool::Tofu),
            Some("terraform") => Some(Tool::Terraform),
            _ => None,
        },
        directory,
    })
}

/// Returns the shell code for a workflow step: the command of a `run` step, or the `extra_args` of
/// an `init` or `plan` step, which Atlantis also passes through a shell.
fn to_script(step: &Expression) -> Option<String> {
    if let Some(command) = text(step, "run").or_else(|| text(step.get("run")?, "command")) {
        return Some(command.to_owned());
    }
    let arguments = step
        .get("init")
        .or(step.get("plan"))?
        .get("extra_args")?
        .elements();
    let arguments = arguments.iter().filter_map(|it| Some(it.literal()?.0));
    Some(arguments.into_iter().collect::<Vec<_>>().join(" "))
}

fn substitute(script: String, variables: [(&str, &str); 3]) -> String {
    variables.into_iter().fold(script, |script, (name, value)| {
        script
            .replace(&format!("${{{name}}}"), value)
            .replace(&format!("${name}"), value)
    })
}
