//! Completes keys of the settings file, and names of environments and variables.

use std::collections::BTreeSet;

use crate::base::text::Span;
use crate::inputs::config::ConfigFile;
use crate::inputs::github::file::keys;
use crate::inputs::github::names::stored_variable_name;
use crate::inputs::github::paths::{is_settings_file, is_workflow};
use crate::inputs::github::repository::GithubRepository;
use crate::inputs::github::scope::SettingScope;
use crate::inputs::github::workflows::JobEnvironment;
use crate::inputs::settings::keys::{SettingsKey, SettingsKeys, SettingsValue};
use crate::language::syntax::{
    CursorWord, KeyPath, LIST_ITEM, WordKind, yaml_key_path, yaml_string,
};
use crate::views::ide::completion::{Completion, CompletionKind, name_at};

/// A cursor in HCL or YAML.
pub(super) struct KeyCursor<'a> {
    pub(super) path: KeyPath<'a>,
    pub(super) word: CursorWord,
}

impl<'a> KeyCursor<'a> {
    pub(super) fn find(file: &'a ConfigFile, offset: u32) -> Option<Self> {
        let source = file.source();
        let Some(syntax) = file.syntax() else {
            let span = word_at(source.text(), offset)?;
            let before = source.slice(0..span.start);
            let unquoted = before.strip_suffix(['"', '\'']);
            let kind = unquoted.map_or(WordKind::Name, |_| WordKind::Text(true));
            let path = yaml_key_path(unquoted.unwrap_or(before))?;
            return (!before.ends_with([':'])).then_some(Self {
                path,
                word: CursorWord { kind, span },
            });
        };
        let cursor = syntax.cursor_context(offset)?;
        let first_word = |words: &[CursorWord]| Some(source.slice(words.first()?.span));
        let mut keys = Vec::new();
        for open in &cursor.open_brackets {
            keys.extend(first_word(&open.words_before));
            keys.extend((open.bracket == b'[').then_some(LIST_ITEM));
        }
        keys.extend(first_word(&cursor.words_before));
        let innermost = cursor.open_brackets.last();
        let is_value = match &cursor.words_before[..] {
            [] if innermost.is_none_or(|open| open.bracket == b'{') => false,
            [_, equals] if equals.kind == WordKind::Equals => true,
            _ => return None,
        };
        let mut word = cursor.word;
        // without a closing quote, the string goes on to the end of the line
        if word.kind == WordKind::Text(false) {
            word.span.end = offset;
        }
        Some(Self {
            path: KeyPath { keys, is_value },
            word,
        })
    }

    /// The innermost key of a settings file around the cursor, and the keys within it.
    pub(super) fn find_in_table(
        &self,
        file: &ConfigFile,
    ) -> Option<(Option<&'static SettingsKey>, SettingsKeys)> {
        let (mut innermost, mut keys) = (None, is_settings_file(&file.path).then(keys::keys)?);
        for name in &self.path.keys {
            let key = match (*name, keys.find("items")) {
                // a section can be its list of items
                (LIST_ITEM, Some(items)) => items,
                (LIST_ITEM, None) => continue,
                _ => keys.find(name)?,
            };
            (innermost, keys) = (Some(key), keys.within(key));
        }
        Some((innermost, keys))
    }
}

/// The name that a cursor touches.
fn word_at(text: &str, offset: u32) -> Option<Span> {
    // a dash starts an item of a list
    name_at(text, offset).filter(|name| !text[name.range().start..].starts_with('-'))
}

pub(in crate::views::ide) fn complete(
    repository: &GithubRepository,
    file: &ConfigFile,
    offset: u32,
) -> Vec<Completion> {
    let completions = if is_workflow(&file.path) {
        complete_variable(repository, file, offset)
            .or_else(|| complete_environment(repository, file, offset))
    } else {
        complete_setting(repository, file, offset)
    };
    completions.unwrap_or_default()
}

/// After `vars.`: the variables that the job can read.
fn complete_variable(
    repository: &GithubRepository,
    file: &ConfigFile,
    offset: u32,
) -> Option<Vec<Completion>> {
    let source = file.source();
    let span = word_at(source.text(), offset)?;
    let line = source
        .slice(source.line_start(offset)..span.start)
        .strip_suffix("vars.")?;
    let is_expression = line.rfind("${{") > line.rfind("}}") || line.contains("if:");
    if !is_expression || !line.ends_with([' ', '{', '(', '!', ',']) {
        return None;
    }
    let jobs = &repository.workflows.get(&file.path)?.jobs;
    let job = jobs.iter().find(|job| job.span.touches(offset));
    let job = job.filter(|job| !job.environments.contains(&JobEnvironment::Unknown));
    let is_visible = |scope: &SettingScope| {
        let is_own =
            |environment: &JobEnvironment| environment.scope().is_some_and(|it| it.is_same(scope));
        *scope == SettingScope::Repository
            || job.is_none_or(|job| job.environments.iter().any(is_own))
    };
    let names = variable_names(repository, is_visible).into_iter();
    let completions = names.map(|name| Completion::new(&name, CompletionKind::Value, "", span));
    Some(completions.collect())
}

/// After `environment:` in a job: the declared and the cached environments.
fn complete_environment(
    repository: &GithubRepository,
    file: &ConfigFile,
    offset: u32,
) -> Option<Vec<Completion>> {
    let cursor = KeyCursor::find(file, offset).filter(|cursor| cursor.path.is_value)?;
    let (["jobs", _, "environment"] | ["jobs", _, "environment", "name"]) = cursor.path.keys[..]
    else {
        return None;
    };
    let declared = repository.environments().map(|(name, _)| name.to_owned());
    let names = declared.chain(undeclared_environments(
        repository,
        cached_scopes(repository),
    ));
    Some(complete_texts(file, cursor.word, names))
}

fn complete_setting(
    repository: &GithubRepository,
    file: &ConfigFile,
    offset: u32,
) -> Option<Vec<Completion>> {
    let cursor = KeyCursor::find(file, offset)?;
    let (key, keys) = cursor.find_in_table(file)?;
    let span = cursor.word.span;
    let Some(key) = key.filter(|_| cursor.path.is_value) else {
        let completions = keys
            .iter()
            .map(|(name, key)| Completion::new(name, CompletionKind::Key, key.about, span));
        return Some(completions.collect());
    };
    let jobs = repository
        .workflows
        .values()
        .flat_map(|workflow| &workflow.jobs);
    let texts = match (key.name, &key.value) {
        ("name", _) if cursor.path.keys.contains(&"variables") => {
            let mut names = variable_names(repository, |_| true);
            names.remove(&stored_variable_name(file.source().slice(span)));
            names.extend(
                jobs.flat_map(|job| &job.variables)
                    .map(|it| stored_variable_name(&it.text)),
            );
            names
        }
        ("name", _) => {
            let used = jobs
                .flat_map(|job| &job.environments)
                .filter_map(JobEnvironment::scope);
            undeclared_environments(repository, used.chain(cached_scopes(repository)))
        }
        (_, SettingsValue::Bool(_)) => {
            let complete = |word| Completion::new(word, CompletionKind::Value, "", span);
            return Some(["true", "false"].map(complete).into());
        }
        (_, value) => value
            .words()
            .iter()
            .map(|word| word.name.to_owned())
            .collect(),
    };
    Some(complete_texts(file, cursor.word, texts.into_iter()))
}

/// The declared and the cached names in some scopes.
fn variable_names(
    repository: &GithubRepository,
    is_included: impl Fn(&SettingScope) -> bool,
) -> BTreeSet<String> {
    let declared = repository
        .variables
        .iter()
        .filter(|it| is_included(&it.scope));
    let scopes = cached_scopes(repository).filter(&is_included);
    let cached = scopes
        .filter_map(|scope| repository.cached(&scope))
        .flat_map(|it| it.names());
    declared
        .map(|it| &*it.name)
        .chain(cached)
        .map(stored_variable_name)
        .collect()
}

fn cached_scopes(repository: &GithubRepository) -> impl Iterator<Item = SettingScope> {
    repository.cache.iter().flat_map(|cache| cache.scopes())
}

fn undeclared_environments(
    repository: &GithubRepository,
    scopes: impl Iterator<Item = SettingScope>,
) -> BTreeSet<String> {
    let names = scopes.filter_map(|scope| scope.environment().map(str::to_owned));
    names
        .filter(|name| repository.find_environment(name).is_none())
        .collect()
}

/// Completions with the quotes that are still missing.
fn complete_texts(
    file: &ConfigFile,
    word: CursorWord,
    texts: impl Iterator<Item = String>,
) -> Vec<Completion> {
    let completions = texts.map(|text| Completion {
        new_text: match (file.syntax(), word.kind) {
            (None, WordKind::Name) => yaml_string(&text),
            (_, kind) => kind.complete_string(&text),
        },
        ..Completion::new(&text, CompletionKind::Value, "", word.span)
    });
    completions.collect()
}
