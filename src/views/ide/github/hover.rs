//! Hover for GitHub Actions variables and environments, in the settings file or a workflow.
//!
//! It shows a variable's declared value next to the value last read from GitHub. Hovering over a
//! key in the settings file shows that key's documentation.

use gantrycd_base::text::{count_noun, shorten};
use gantrycd_checks::format_age;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::repository::GithubRepository;

use crate::ide::Hover;
use crate::report::markdown;

use super::completion::find_cursor;
use super::{GithubSymbol, symbols_at};

/// Names and values longer than this are truncated.
const MAX_CHARACTERS: usize = 200;

pub(in crate::ide) fn hover(
    repository: &GithubRepository,
    file: &ConfigFile,
    offset: u32,
) -> Option<Hover> {
    let Some((span, symbols)) = symbols_at(repository, &file.path, offset) else {
        return describe_key(file, offset);
    };
    let paragraphs: Vec<_> = symbols.iter().map(|it| describe(repository, it)).collect();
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

/// Formats `text` as inline code, truncated to [`MAX_CHARACTERS`].
fn code(text: &str) -> String {
    markdown::code(shorten(text, MAX_CHARACTERS))
}
