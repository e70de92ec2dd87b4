//! Navigation, hover and completion for GitHub Actions environments and variables.
//!
//! They are declared in the settings file (`.github/settings.hcl` or `.yml`) and used in workflows,
//! as `environment: prod` or `vars.REGION`. This module resolves both kinds of occurrence to
//! symbols, so that go to definition and find references can match them up. A variable's *scope* is
//! either one environment or the whole repository.

mod completion;
mod hover;

use std::path::Path;

use gantrycd_base::text::Span;
use gantrycd_inputs::github::repository::GithubRepository;
use gantrycd_inputs::github::scope::SettingScope;
use gantrycd_inputs::github::workflows::JobEnvironment;
use gantrycd_language::eval::Location;

use super::{Definition, NavigationTarget};

pub(super) use completion::complete;
pub(super) use hover::hover;

/// A GitHub environment, or a variable in a particular scope.
#[derive(Clone)]
struct GithubSymbol<'a> {
    scope: SettingScope,
    /// The variable's name, or `None` if the symbol is the environment itself.
    variable: Option<&'a str>,
}

/// One occurrence of an environment or variable name. In a matrix job, it can refer to several
/// symbols.
struct Mention<'a> {
    location: Location,
    symbols: Vec<GithubSymbol<'a>>,
}

impl GithubSymbol<'_> {
    fn environment(scope: SettingScope) -> Self {
        let variable = None;
        Self { scope, variable }
    }

    fn is_same(&self, other: &Self) -> bool {
        let own_name = self.variable.unwrap_or_default();
        let other_name = other.variable.unwrap_or_default();
        own_name.eq_ignore_ascii_case(other_name) && self.scope.is_same(&other.scope)
    }
}

/// Lists the environments and variables declared in the settings file.
fn declarations(repository: &GithubRepository) -> impl Iterator<Item = Mention<'_>> {
    let mention = |location, scope, variable| Mention {
        location,
        symbols: vec![GithubSymbol { scope, variable }],
    };
    let environments = repository.environments().map(move |(name, location)| {
        mention(location, SettingScope::Environment(name.to_owned()), None)
    });
    environments.chain(repository.variables.iter().map(move |variable| {
        mention(
            variable.name_location.clone(),
            variable.scope.clone(),
            Some(&*variable.name),
        )
    }))
}

/// Lists the references to environments and variables in all workflows.
fn uses(repository: &GithubRepository) -> Vec<Mention<'_>> {
    let mut mentions = Vec::new();
    for (path, workflow) in &repository.workflows {
        let mut add = |span, symbols| {
            mentions.push(Mention {
                location: Location::new(path, span),
                symbols,
            })
        };
        for job in &workflow.jobs {
            for name in &job.variables {
                add(
                    name.span,
                    resolve(repository, &name.text, &job.environments),
                );
            }
            if let Some(span) = job.environment_span {
                let scopes = job.environments.iter().filter_map(JobEnvironment::scope);
                add(span, scopes.map(GithubSymbol::environment).collect());
            }
        }
    }
    mentions
}

/// Finds the variables that `vars.NAME` may refer to in a job that runs in any of `environments`.
/// An environment's variable takes precedence over the repository's.
fn resolve<'a, 'e>(
    repository: &GithubRepository,
    name: &'a str,
    environments: impl IntoIterator<Item = &'e JobEnvironment>,
) -> Vec<GithubSymbol<'a>> {
    let has_name = |scope: &SettingScope| {
        repository.find_variable(scope, name).is_some()
            || repository
                .cached(scope)
                .is_some_and(|cached| cached.value(name).is_some())
    };
    let mut scopes = Vec::new();
    for environment in environments {
        if *environment == JobEnvironment::Unknown {
            scopes.extend(repository.variables_named(name).map(|it| it.scope.clone()));
        }
        let mut visible = environment
            .scope()
            .into_iter()
            .chain([SettingScope::Repository]);
        scopes.extend(visible.find(has_name));
    }
    scopes.sort_by_cached_key(SettingScope::key);
    scopes.dedup_by(|a, b| a.is_same(b));
    let variable = Some(name);
    scopes
        .into_iter()
        .map(|scope| GithubSymbol { scope, variable })
        .collect()
}

/// Returns the span at the cursor and the symbols it refers to. A variable's declared value also
/// resolves to that variable.
fn symbols_at<'a>(
    repository: &'a GithubRepository,
    path: &Path,
    offset: u32,
) -> Option<(Span, Vec<GithubSymbol<'a>>)> {
    let is_at_cursor =
        |location: &Location| location.span.touches(offset) && *location.path == *path;
    if let Some(declared) = repository
        .variables
        .iter()
        .find(|it| is_at_cursor(&it.value_location))
    {
        let scope = declared.scope.clone();
        let variable = Some(&*declared.name);
        return Some((
            declared.value_location.span,
            vec![GithubSymbol { scope, variable }],
        ));
    }
    let mention = declarations(repository)
        .chain(uses(repository))
        .find(|mention| is_at_cursor(&mention.location))?;
    (!mention.symbols.is_empty()).then_some((mention.location.span, mention.symbols))
}

/// Returns the sorted locations of the `mentions` that refer to any of `symbols`.
fn find_mentions<'a>(
    mentions: impl IntoIterator<Item = Mention<'a>>,
    symbols: &[GithubSymbol],
) -> Vec<NavigationTarget> {
    let matching = mentions
        .into_iter()
        .filter(|mention| intersect(&mention.symbols, symbols));
    let targets = matching.map(|Mention { location, .. }| NavigationTarget {
        block_span: location.span,
        location,
    });
    let mut targets: Vec<_> = targets.collect();
    targets.sort();
    targets.dedup();
    targets
}

fn intersect(a: &[GithubSymbol], b: &[GithubSymbol]) -> bool {
    a.iter()
        .any(|symbol| b.iter().any(|other| other.is_same(symbol)))
}

pub(super) fn definition(
    repository: &GithubRepository,
    path: &Path,
    offset: u32,
) -> Option<Definition> {
    let (span, symbols) = symbols_at(repository, path, offset)?;
    let targets = find_mentions(declarations(repository), &symbols);
    (!targets.is_empty()).then_some(Definition { span, targets })
}

pub(super) fn references(
    repository: &GithubRepository,
    path: &Path,
    offset: u32,
    with_declarations: bool,
) -> Vec<NavigationTarget> {
    let Some((_, symbols)) = symbols_at(repository, path, offset) else {
        return Vec::new();
    };
    let declarations = declarations(repository).filter(|_| with_declarations);
    find_mentions(declarations.chain(uses(repository)), &symbols)
}
