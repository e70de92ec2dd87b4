//! Hover for GitHub Actions variables and environments, in the settings file or a workflow.
//!
//! It shows a variable's declared value next to the value last read from GitHub, followed by the
//! workflows and stacks that use it. Hovering over a key in the settings file shows that key's
//! documentation.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Encoding, count_noun, join_names, shorten};
use gantrycd_checks::format_age;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::repository::GithubRepository;
use gantrycd_inputs::github::workflows::{StackApply, TextPart};

use crate::ide::{Hover, LinkBuilder};
use crate::report::markdown;

use super::completion::find_cursor;
use super::{GithubSymbol, find_mentions, intersect, resolve, symbols_at, uses};

/// Names and values longer than this are truncated.
const MAX_CHARACTERS: usize = 200;

pub(in crate::ide) fn hover(
    snapshot: &Snapshot,
    repository: &GithubRepository,
    file: &ConfigFile,
    offset: u32,
    link: LinkBuilder,
) -> Option<Hover> {
    let Some((span, symbols)) = symbols_at(repository, &file.path, offset) else {
        return describe_key(file, offset);
    };
    let mut paragraphs: Vec<_> = symbols.iter().map(|it| describe(repository, it)).collect();
    let workflows = find_mentions(uses(repository), &symbols)
        .into_iter()
        .map(|target| {
            let location = &target.location;
            let source = repository.workflows[&location.path].file.source();
            let line = source.position(location.span.start, Encoding::Utf8).line + 1;
            let name = location.path.file_name().unwrap_or_default().display();
            markdown::link(&markdown::prose(&format!("{name}:{line}")), &link(location))
        });
    if workflows.len() > 0 {
        paragraphs.push(format!("Workflows: {}", join_names(workflows, ", ")));
    }
    let stacks = snapshot.stacks.iter_lazy().filter(|stack| {
        repository
            .applies
            .get(&*stack.directory)
            .into_iter()
            .flatten()
            .any(|(_, step)| {
                step.applies_to(&stack.as_applied()) == Some(true)
                    && intersect(&step_symbols(repository, step), &symbols)
            })
    });
    let stacks: Vec<_> = stacks
        .map(|stack| markdown::stack_name(&stack.name))
        .collect();
    if !stacks.is_empty() {
        paragraphs.push(format!("Stacks: {}", join_names(stacks.into_iter(), ", ")));
    }
    let markdown = paragraphs.join("\n\n");
    Some(Hover { markdown, span })
}

fn describe_key(file: &ConfigFile, offset: u32) -> Option<Hover> {
    let (cursor, position) = find_cursor(file, offset)?;
    let markdown = cursor.describe(position)?.to_owned();
    let span = cursor.word.span;
    Some(Hover { markdown, span })
}

/// Describes a variable or environment: its name, its declared value if any, and what was last read
/// from GitHub.
fn describe(
    repository: &GithubRepository,
    GithubSymbol { scope, variable }: &GithubSymbol,
) -> String {
    let mut lines = vec![match (variable.map(code), scope.environment().map(code)) {
        (Some(name), Some(environment)) => format!("Variable {name} in environment {environment}"),
        (Some(name), None) => format!("Repository variable {name}"),
        (None, environment) => format!("Environment {}", environment.unwrap_or_default()),
    }];
    let declared = variable.and_then(|name| repository.find_variable(scope, name));
    lines.extend(declared.map(|declared| format!("Declared: {}", code(&declared.value))));
    lines.push(match repository.cached(scope) {
        Some(cached) => {
            let value = match variable {
                Some(name) => cached.value(name).map_or("not set".to_owned(), code),
                None => count_noun(cached.names().count(), "variable"),
            };
            let age = format_age(cached.read_at().elapsed().unwrap_or_default());
            format!("On GitHub: {value}, as of {age} ago")
        }
        None => "On GitHub: unknown. Run `gantrycd-ls github export` to fetch it.".to_owned(),
    });
    lines.join("  \n")
}

/// Returns the environment that a workflow step runs in, and the variables it passes to the stack
/// it applies.
fn step_symbols<'a>(repository: &GithubRepository, step: &'a StackApply) -> Vec<GithubSymbol<'a>> {
    let parts = step.inputs.values().flat_map(|input| &input.text.parts);
    let variables = parts.flat_map(|part| match part {
        TextPart::Variable(name) => resolve(repository, &name.text, [&step.environment]),
        TextPart::Literal(_) | TextPart::Unknown => Vec::new(),
    });
    let environment = step.environment.scope().map(GithubSymbol::environment);
    variables.chain(environment).collect()
}

/// Formats `text` as inline code, truncated to [`MAX_CHARACTERS`].
fn code(text: &str) -> String {
    markdown::code(shorten(text, MAX_CHARACTERS))
}
