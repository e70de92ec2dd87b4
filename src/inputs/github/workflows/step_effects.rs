//! Summarizes what a workflow step may do besides running the Terraform commands that we evaluate,
//! judging by its text and that of the scripts it names.
//!
//! The summary errs on the side of knowing too little. For example, a step that runs `make` may set
//! any environment variable, and may run Terraform in any directory.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;

use gantrycd_base::text::{Source, without_hash_comments};
use gantrycd_language::syntax::Expression;
use regex::Regex;

use super::UnknownSource;
use super::mentions::MentionedInputs;
use super::scripts::ScriptFiles;
use super::shell::{UNKNOWN, split_commands};

/// Matches a word or an action's name that suggests a wrapper around Terraform.
static WRAPPER: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?i)terra|tofu|digger|\btf|\b(apply|deploy|plan)\b|-var\b").unwrap()
});

/// Programs whose arguments often match [`WRAPPER`], but which aren't used to run other programs.
const PLAIN_PROGRAMS: &str = "[ [[ aws az cat cd chmod cp curl echo export gcloud gh git grep helm \
    jq kubectl ls mkdir mv printf pushd rm sed tee terraform test tflint tfsec tofu unzip wget";

/// Matches a command that runs code from a file that it locates itself, such as a `Makefile`.
static TASK_RUNNER: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^(make|just|task|rake|yarn|(cargo|go|mise|p?npm|poetry|uv) run)( |$)").unwrap()
});

/// Matches the name or the inputs of an action that probably sets environment variables, such as
/// `owner/dotenv@v1` or `toJSON(secrets)`.
static EXPORTING_ACTION: LazyLock<Regex> = LazyLock::new(|| {
    let name = r"^\w[^@\s]*[/_-](dot|dir|set)?env(vars?|file)?[/_@-]";
    let inputs = r"tojson\(\s*(vars|secrets|inputs|matrix|needs\.)";
    Regex::new(&format!("(?i){name}|{inputs}")).unwrap()
});

#[derive(Default)]
pub(super) struct StepEffects {
    /// The inputs that the step's command, action or scripts mention. Its `env` is evaluated
    /// instead, so it isn't included.
    pub(super) mentioned: MentionedInputs,
    /// The kinds of `.tfvars` files that the step may generate.
    pub(super) generated_files: BTreeSet<UnknownSource>,
    /// Whether the step may run Terraform through a script, an action or a wrapper.
    pub(super) may_wrap_terraform: bool,
}

impl StepEffects {
    /// `directory` is where the step starts, and must be absolute, like the repository's `root`.
    pub(super) fn find(
        step: &Expression,
        source: &Source,
        root: &Path,
        directory: &Path,
        files: &mut ScriptFiles,
    ) -> Self {
        let literal = |key| Some(step.get(key)?.literal()?.0);
        let script = literal("run").unwrap_or_default();
        let action = literal("uses").unwrap_or_default();
        let inputs = step.get("with").map_or("", |it| source.slice(it.span));
        let is_local = action.starts_with("./");
        let commands = split_commands(script);
        let runs_task = commands
            .iter()
            .any(|it| TASK_RUNNER.is_match(&it.join(" ")));
        let named = files.find_named(if is_local { action } else { script }, root, directory);

        let mut effects = Self::default();
        for text in named.texts.iter().map(|it| &**it).chain([script, inputs]) {
            effects
                .mentioned
                .merge(&MentionedInputs::find_in_text(text));
            effects.generated_files.extend(find_generated_files(text));
        }
        let runs_unread_code =
            runs_task || named.is_incomplete || is_local && named.texts.is_empty();
        let may_export = runs_unread_code
            || EXPORTING_ACTION.is_match(&without_hash_comments(&format!("{action}\n{inputs}")));
        let sources = &mut effects.mentioned.unknown_sources;
        sources.extend(may_export.then_some(UnknownSource::Environment));
        effects.may_wrap_terraform = runs_unread_code
            || named.texts.iter().any(|it| WRAPPER.is_match(it))
            || WRAPPER.is_match(action) && !action.contains("setup")
            || commands.iter().any(|words| may_be_wrapper(words));
        effects
    }
}

fn may_be_wrapper(words: &[String]) -> bool {
    !PLAIN_PROGRAMS.split(' ').any(|it| it == words[0])
        && (words[0].contains(UNKNOWN) || words.iter().any(|it| WRAPPER.is_match(it)))
}

/// Finds lines that mention a `.tfvars` file without `-var-file`, since they may be generating it.
/// Terraform loads some of these files automatically, whereas the others must be passed.
fn find_generated_files(text: &str) -> BTreeSet<UnknownSource> {
    without_hash_comments(text)
        .lines()
        .filter(|line| line.contains(".tfvars") && !line.contains("-var-file"))
        .map(|line| {
            if line.contains(".auto.tfvars") || line.contains("terraform.tfvars") {
                UnknownSource::ComputedValues
            } else {
                UnknownSource::Options
            }
        })
        .collect()
}
