//! Walks through the steps of each GitHub Actions job to find the ones that apply a stack, and with
//! which inputs.
//!
//! A job is simulated once per matrix combination, tracking the checkouts, environment variables,
//! `init` options and workspace selections that precede each `plan` or `apply`. Variables are fixed
//! at plan time, so `apply tfplan` takes its inputs from the matching `plan -out=tfplan`, which may
//! be in another job.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use gantrycd_base::files::clean_path;
use gantrycd_base::text::Source;
use gantrycd_language::syntax::Expression;
use regex::Regex;

use super::backend_options::{BackendOptions, read_init_options};
use super::directory::{CommandDirectory, StepCheckout, join};
use super::environment_variables::EnvironmentVariables;
use super::matrix::{MatrixRun, matrix_runs};
use super::mentions::{MentionedInputs, MentionsByDirectory};
use super::scripts::ScriptFiles;
use super::shell::UNKNOWN;
use super::step_effects::StepEffects;
use super::terraform_call::{InputOptions, TerraformCall, TerraformCommand, find_terraform_calls};
use super::text::{TextPart, WorkflowText, evaluate};
use super::{JobEnvironment, SelectedWorkspace, StackApply, UnknownSource};

/// Matches an `if` condition that is `false` or reads `matrix`, `vars` or `env`, and so may skip
/// the step for some sets of input values.
static EXCLUDING_CONDITION: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?i)(^|\{\{|&&)\s*false\b|\b(matrix|vars|env)[.\[]").unwrap());

/// Environment variables that add options to `plan` or `apply`.
const OPTION_VARIABLES: &[&str] = &["TF_CLI_ARGS", "TF_CLI_ARGS_plan", "TF_CLI_ARGS_apply"];

/// A `plan` or `apply` command for one stack.
struct StackCall {
    stack: StackApply,
    /// The plan file that the command writes or applies, relative to the stack's directory.
    plan_file: Option<String>,
}

/// The Terraform commands found in one run of a job.
#[derive(Default)]
struct JobCalls {
    plans: Vec<StackCall>,
    applies: Vec<StackCall>,
    /// The directory and workspace of each `workspace select` or `workspace new`, in order.
    workspaces: Vec<(CommandDirectory, SelectedWorkspace)>,
    /// For each directory, the `-backend-config` options of the most recent `init` that passed any.
    backend_options: BTreeMap<PathBuf, BackendOptions>,
    /// The kinds of `.tfvars` files that the job or its scripts may have generated.
    generated_files: BTreeSet<UnknownSource>,
    /// The directories of all Terraform commands.
    reached: BTreeSet<CommandDirectory>,
}

/// Returns every step in the workflow that applies a stack, and the inputs that its jobs mention,
/// grouped by the directories in which those jobs may run Terraform.
pub(super) fn find_applies(
    workflow: &Expression,
    source: &Source,
    root: &Path,
    scripts: &mut ScriptFiles,
) -> (Vec<StackApply>, MentionsByDirectory) {
    let shared = MentionedInputs::find_in_workflow(workflow, source);
    let mut mentioned = MentionsByDirectory::new();
    let mut runs = Vec::new();
    for job in list_jobs(workflow) {
        let steps = JobRun::new(workflow, job, source, &MatrixRun::default())
            .list_step_effects(root, scripts);
        let mut reached = BTreeSet::new();
        for matrix in matrix_runs(job, source) {
            let mut run = JobRun::new(workflow, job, source, &matrix).follow_steps(&steps);
            reached.append(&mut run.reached);
            runs.push(run);
        }
        let mut own = MentionedInputs::find_in_job(job, list_steps(job), source);
        steps.iter().for_each(|step| own.merge(&step.mentioned));
        // We don't read called workflows. And if a job names inputs but runs no command that we
        // recognize, they must be meant for an unknown wrapper.
        if job.get("uses").is_some()
            || steps.iter().any(|step| step.may_wrap_terraform)
            || reached.is_empty() && own.names_input()
        {
            reached = [CommandDirectory::anywhere()].into();
        }
        own.merge(&shared);
        for directory in reached {
            mentioned.entry(directory).or_default().merge(&own);
        }
    }
    if mentioned.is_empty() {
        mentioned.insert(CommandDirectory::anywhere(), shared);
    }
    (match_plans(&runs), mentioned)
}

/// Lists the applies in `runs`. An apply of a saved plan takes the inputs of each step that may
/// have created that plan.
fn match_plans(runs: &[JobCalls]) -> Vec<StackApply> {
    let mut applies = Vec::new();
    for run in runs {
        for apply in &run.applies {
            let plans_in = |run: &JobCalls| {
                let plans = run.plans.iter().filter(|plan| is_plan_of(plan, apply));
                plans.map(|plan| plan.stack.clone()).collect::<Vec<_>>()
            };
            let mut steps = plans_in(run);
            if steps.is_empty() && apply.plan_file.is_some() {
                // A job can apply a plan that another job uploaded.
                steps.extend(runs.iter().flat_map(plans_in));
            }
            if steps.is_empty() {
                let mut step = apply.stack.clone();
                step.may_have_other_inputs |= apply.plan_file.is_some();
                if apply.plan_file.is_some() && !step.may_be_below {
                    step.unknown_sources.insert(UnknownSource::Options);
                }
                steps.push(step);
            }
            for step in &mut steps {
                step.is_directory_known &= apply.stack.is_directory_known;
                step.may_be_skipped |= apply.stack.may_be_skipped;
                step.may_have_other_inputs |= apply
                    .plan_file
                    .as_ref()
                    .is_some_and(|file| file.contains(UNKNOWN));
            }
            applies.extend(steps);
        }
    }
    applies
}

pub(super) fn list_jobs(workflow: &Expression) -> impl Iterator<Item = &Expression> {
    let jobs = workflow.get("jobs").map(Expression::entries);
    jobs.unwrap_or_default().iter().map(|job| &job.value)
}

pub(super) fn list_steps(job: &Expression) -> &[Expression] {
    job.get("steps").map_or(&[], Expression::elements)
}

/// Returns the YAML value that names a job's environment: either `environment` itself or its `name`
/// key.
pub(super) fn environment_name(job: &Expression) -> Option<&Expression> {
    let environment = job.get("environment")?;
    Some(environment.get("name").unwrap_or(environment))
}

/// Returns the GitHub environments that a job uses across all of its matrix combinations.
pub(super) fn job_environments(
    workflow: &Expression,
    job: &Expression,
    source: &Source,
) -> BTreeSet<JobEnvironment> {
    matrix_runs(job, source)
        .into_iter()
        .map(|matrix| JobRun::new(workflow, job, source, &matrix).environment)
        .collect()
}

/// Whether `plan` may write the plan file that `apply` applies.
fn is_plan_of(plan: &StackCall, apply: &StackCall) -> bool {
    plan.plan_file == apply.plan_file && plan.stack.directory == apply.stack.directory
}

/// One run of a job. A job runs once for each combination in its matrix.
struct JobRun<'a> {
    source: &'a Source,
    matrix: &'a MatrixRun<'a>,
    workflow: &'a Expression,
    job: &'a Expression,
    environment: JobEnvironment,
}

impl<'a> JobRun<'a> {
    fn new(
        workflow: &'a Expression,
        job: &'a Expression,
        source: &'a Source,
        matrix: &'a MatrixRun<'a>,
    ) -> Self {
        let mut run = Self {
            source,
            matrix,
            workflow,
            job,
            environment: JobEnvironment::None,
        };
        if let Some(name) = environment_name(job) {
            let name = evaluate(
                name,
                source,
                &run.variables(None, &MentionedInputs::default()),
            );
            run.environment = match name.as_literal() {
                Some(name) if name.is_empty() => JobEnvironment::None,
                Some(name) => JobEnvironment::Named(name),
                None => JobEnvironment::Unknown,
            };
        }
        run
    }

    fn variables<'b>(
        &'b self,
        step: Option<&'b Expression>,
        earlier_steps: &'b MentionedInputs,
    ) -> EnvironmentVariables<'b> {
        EnvironmentVariables {
            source: self.source,
            matrix: self.matrix,
            earlier_steps,
            step: step.and_then(|it| it.get("env")),
            job: self.job.get("env"),
            workflow: self.workflow.get("env"),
        }
    }

    fn list_step_effects(&self, root: &Path, scripts: &mut ScriptFiles) -> Vec<StepEffects> {
        let nothing = MentionedInputs::default();
        let effects = list_steps(self.job).iter().map(|step| {
            let start = self.working_directory(step, &self.variables(Some(step), &nothing));
            let directory = root.join(start.unwrap_or_default().path);
            StepEffects::find(step, self.source, root, &directory, scripts)
        });
        effects.collect()
    }

    /// Finds the job's Terraform commands. `effects` has an entry for each step.
    fn follow_steps(&self, effects: &[StepEffects]) -> JobCalls {
        let mut calls = JobCalls::default();
        let mut earlier = MentionedInputs::default();
        let mut checkouts = Vec::new();
        for (step, effects) in list_steps(self.job).iter().zip(effects) {
            checkouts.extend(
                step.get("with")
                    .and_then(|inputs| self.checkout(step, inputs)),
            );
            calls.generated_files.extend(&effects.generated_files);
            let Some(run) = step.get("run") else {
                earlier.merge(&effects.mentioned);
                continue;
            };
            let variables = self.variables(Some(step), &earlier);
            let script = to_script(&evaluate(run, self.source, &variables));
            let mut init_options = None;
            for call in find_terraform_calls(&script) {
                let options = matches!(call.command, TerraformCommand::Init(_)).then(|| {
                    let directory = self.written_directory(step);
                    let read = || read_init_options(run, directory, &variables).into_iter();
                    init_options.get_or_insert_with(read).next()
                });
                let options = options.flatten().filter(|options| !options.is_empty());
                let directories = self
                    .working_directory(step, &variables)
                    .into_iter()
                    .flat_map(|start| start.after_changes(&call.directory_changes))
                    .filter_map(|directory| directory.enter(&call.directory));
                for directory in directories.filter_map(|it| it.in_repository(&checkouts)) {
                    if let Some(options) = &options {
                        calls
                            .backend_options
                            .insert(directory.path.clone(), options.clone());
                    }
                    calls.reached.insert(directory.clone());
                    let own = &effects.mentioned;
                    self.add_call(&call, directory, step, own, &variables, &mut calls);
                }
            }
            earlier.merge(&effects.mentioned);
        }
        calls
    }

    /// Whether the step or its job has an [excluding condition](EXCLUDING_CONDITION).
    fn may_skip(&self, step: &Expression) -> bool {
        let mut conditions = [step, self.job].into_iter().filter_map(|it| it.get("if"));
        conditions
            .any(|condition| EXCLUDING_CONDITION.is_match(self.source.slice(condition.text_span())))
    }

    /// Records a `plan` or `apply` command with its inputs, or a workspace selection that affects
    /// later commands. `own` is what the command's step mentions.
    fn add_call(
        &self,
        call: &TerraformCall,
        directory: CommandDirectory,
        step: &Expression,
        own: &MentionedInputs,
        variables: &EnvironmentVariables,
        calls: &mut JobCalls,
    ) {
        let is_directory_known = call.directory_changes.is_empty() && !directory.may_be_below;
        let may_be_skipped = self.may_skip(step);
        let (options, plan_file, stack_calls) = match call.command.clone() {
            TerraformCommand::SelectWorkspace(name) => {
                let workspace = if is_directory_known && !may_be_skipped {
                    SelectedWorkspace::from_name(name)
                } else {
                    SelectedWorkspace::Unknown
                };
                calls.workspaces.push((directory, workspace));
                return;
            }
            TerraformCommand::Init(_) | TerraformCommand::Other => return,
            TerraformCommand::Plan(options, file) => (options, Some(file), &mut calls.plans),
            TerraformCommand::Apply(options, file) => (options, file, &mut calls.applies),
        };
        let selected = calls
            .workspaces
            .iter()
            .rfind(|(other, _)| other.may_equal(&directory));
        let workspace = match (variables.get("TF_WORKSPACE"), selected) {
            _ if own.environment.contains("TF_WORKSPACE") => SelectedWorkspace::Unknown,
            (Some(variable), _) => SelectedWorkspace::from_name(to_script(&variable.text)),
            (None, Some(_)) if directory.may_be_below => SelectedWorkspace::Unknown,
            (None, Some((_, workspace))) => workspace.clone(),
            (None, None) => SelectedWorkspace::Unselected,
        };
        let mut stack = StackApply {
            backend_options: calls
                .backend_options
                .get(&directory.path)
                .cloned()
                .unwrap_or_default(),
            directory: directory.path,
            may_be_below: directory.may_be_below,
            is_directory_known,
            may_be_skipped,
            workspace,
            environment: self.environment.clone(),
            inputs: BTreeMap::new(),
            overridden: BTreeSet::new(),
            variable_files: Vec::new(),
            may_have_other_inputs: false,
            unknown_sources: calls.generated_files.clone(),
        };
        add_inputs(&mut stack, options, own, variables);
        let plan_file = plan_file.map(|file| clean_path(&file));
        stack_calls.push(StackCall { stack, plan_file });
    }

    /// Returns the directory that a step starts in, or `None` if it's outside the repository.
    fn working_directory(
        &self,
        step: &Expression,
        variables: &EnvironmentVariables,
    ) -> Option<CommandDirectory> {
        let directory = self.written_directory(step);
        let path = directory.map(|path| to_script(&evaluate(path, self.source, variables)));
        CommandDirectory::default().enter(&path.unwrap_or_default())
    }

    /// Returns a step's unevaluated `working-directory`, falling back to the job's and then the
    /// workflow's `defaults`.
    fn written_directory<'b>(&'b self, step: &'b Expression) -> Option<&'b Expression> {
        let of_defaults =
            |parent: &'b Expression| parent.get("defaults")?.get("run")?.get("working-directory");
        step.get("working-directory")
            .or_else(|| of_defaults(self.job))
            .or_else(|| of_defaults(self.workflow))
    }

    /// Returns the checkout made by an `actions/checkout` step. Returns `None` for other steps, and
    /// for the usual checkout of this repository into the default directory.
    fn checkout(&self, step: &Expression, inputs: &Expression) -> Option<StepCheckout> {
        let action = step.get("uses")?.literal()?.0;
        if !action.starts_with("actions/checkout@") {
            return None;
        }
        let path = inputs.get("path");
        inputs.get("repository").or(path)?;
        let path = path.and_then(|path| evaluate(path, self.source, &()).as_literal());
        Some(StepCheckout {
            is_own: path.is_some() && inputs.get("repository").or(inputs.get("ref")).is_none(),
            path: join(Path::new(""), &path.unwrap_or_default())?,
        })
    }
}

impl SelectedWorkspace {
    fn from_name(name: String) -> Self {
        if name.contains(UNKNOWN) {
            SelectedWorkspace::Unknown
        } else {
            SelectedWorkspace::Named(name)
        }
    }
}

/// Records the `TF_VAR_NAME` values in `stack`, along with the options and files that may override
/// them. `own` is what the step itself mentions.
fn add_inputs(
    stack: &mut StackApply,
    mut options: InputOptions,
    own: &MentionedInputs,
    variables: &EnvironmentVariables,
) {
    // Whatever the step's own script exports replaces the values in `env`.
    let computed = own.unknown_sources.get(&UnknownSource::ComputedName);
    options.unknown_sources.extend(computed);
    stack.may_have_other_inputs = options
        .unknown_sources
        .iter()
        .any(|it| !it.overrides_files());
    stack.unknown_sources.append(&mut options.unknown_sources);
    let exported = variables.earlier_steps.unknown_sources.iter();
    stack
        .unknown_sources
        .extend(exported.filter(|it| !it.overrides_files()));
    stack.overridden = options.variables;
    stack
        .overridden
        .extend(own.exported_variables().map(str::to_owned));
    for name in variables.names() {
        if let (Some(input), Some(variable)) = (name.strip_prefix("TF_VAR_"), variables.get(name)) {
            stack.inputs.insert(input.into(), variable);
        }
    }
    for name in OPTION_VARIABLES {
        let text = variables
            .get(name)
            .map(|it| format!(" {}", to_script(&it.text)));
        let text = text.unwrap_or_default();
        if text.contains(UNKNOWN) || text.contains("-var") || own.environment.contains(*name) {
            stack.unknown_sources.insert(UnknownSource::Options);
        }
        let named = MentionedInputs::find_in_text(&text).variables;
        stack.overridden.extend(named.into_iter().map(String::from));
    }
    for file in options.variable_files {
        match join(&stack.directory, &file) {
            Some(path) if !stack.may_be_below => stack.variable_files.push(path),
            // A stack already allows for any variable file below its own directory being passed.
            Some(_) if !file.contains("..") => {}
            _ => _ = stack.unknown_sources.insert(UnknownSource::Options),
        }
    }
}

/// Renders a workflow string as plain text, with [`UNKNOWN`] for each expression that has no
/// literal value.
pub(super) fn to_script(text: &WorkflowText) -> String {
    let mut script = String::new();
    for part in &text.parts {
        match part {
            TextPart::Literal(text) => script.push_str(text),
            TextPart::Variable(_) | TextPart::Unknown => script.push(UNKNOWN),
        }
    }
    script
}
