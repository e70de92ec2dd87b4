//! Builds the family of environments that a stack's variable files describe.
//!
//! It can only be exhaustive if it accounts for every value in the code. With `dev.tfvars`,
//! `qa.tfvars` and a test for `var.env == "prod"`, production's file may just not be committed.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::project::{EnvironmentFiles, FileEnvironment, StackInput};
use gantrycd_language::eval::Value;
use gantrycd_plan::causes::{EnvironmentLabel, Input};

use super::family::{Basis, Environment, Family, MAX_ENVIRONMENTS, assume};
use super::own_names::{OwnNames, is_named};
use super::values::{Choice, Rest, is_known, read_default};

pub(super) struct FileFamily<'c> {
    pub(super) family: Family,
    /// The choices that the files leave open, each of which is a family of its own.
    pub(super) open_choices: Vec<&'c Choice>,
    pub(super) coverage: FileCoverage,
}

#[derive(Default)]
pub(crate) struct FileCoverage {
    /// The variable files whose edits the comparison accounts for.
    pub(crate) compared: BTreeSet<Arc<Path>>,
    /// The files of environments that the stack's name rules out.
    pub(crate) ruled_out: BTreeSet<Arc<Path>>,
}

pub(super) fn build_file_family<'c>(
    basis: &Basis,
    files: &EnvironmentFiles,
    choices: &'c [Choice],
) -> FileFamily<'c> {
    let (stack, inputs) = (basis.stacks.new, basis.sources.inputs);
    let has_unread = [inputs.old, inputs.new]
        .iter()
        .any(|it| it.has_unread_variables(&stack.directory));
    let (mut kept, others): (Vec<_>, Vec<_>) = (files.environments.iter())
        .partition(|it| !it.files.old.is_empty() && !it.files.new.is_empty());
    let count = kept.len();
    kept.retain(|it| !it.has_syntax_error);
    kept.sort_by_key(|it| !is_edited(basis, it));
    kept.truncate(MAX_ENVIRONMENTS);
    kept.sort_by_key(|it| &it.name);

    let mut all = Family {
        environments: kept.iter().map(|it| build_environment(basis, it)).collect(),
        is_exhaustive: files.is_complete && !has_unread && kept.len() == count,
    };
    let open_choices = choices.iter().filter(|it| !decide(&mut all, it)).collect();

    let names = OwnNames::new(basis.sources.snapshot, stack, !files.are_own);
    let pairs = names.select(kept.iter().copied().zip(all.environments), |it| &it.0.name);
    let (own, environments): (Vec<_>, Vec<_>) = pairs.into_iter().unzip();
    let has_edit = own.iter().any(|it| is_edited(basis, it));
    let are_all = match &environments[..] {
        [] => false,
        // A lone file may only hold production's exceptions, while another environment needs none.
        [only] if count == 1 => {
            has_edit && (!edits_code(basis) || sets_required_variable(only, stack))
        }
        _ => has_edit || files.are_own,
    };
    // A file that can no longer be read looks deleted.
    let retired = others
        .into_iter()
        .filter(|it| it.files.new.is_empty() && !has_unread);
    let compared = list_paths(own.into_iter().chain(retired));
    FileFamily {
        family: Family {
            environments,
            is_exhaustive: all.is_exhaustive && are_all,
        },
        open_choices,
        coverage: FileCoverage {
            ruled_out: &list_paths(kept.into_iter()) - &compared,
            compared,
        },
    }
}

fn list_paths<'a>(environments: impl Iterator<Item = &'a FileEnvironment>) -> BTreeSet<Arc<Path>> {
    environments
        .flat_map(FileEnvironment::list_files)
        .cloned()
        .collect()
}

pub(super) fn is_edited(basis: &Basis, files: &FileEnvironment) -> bool {
    files.list_files().any(|it| basis.sources.changed.has(it))
}

/// Whether the stack's own code changes in a way that may affect a store.
fn edits_code(basis: &Basis) -> bool {
    let digests = basis.stacks.map(|stack| {
        let nodes = stack.tree.iter().flat_map(|it| it.nodes());
        Vec::from_iter(nodes.map(|it| it.module.digest()))
    });
    basis.edits_stores && digests.old != digests.new
}

/// Whether `environment` has a value for a variable that the `plain` stack can't be applied
/// without.
fn sets_required_variable(environment: &Environment, plain: &StackInput) -> bool {
    let mut variables = plain
        .module()
        .into_iter()
        .flat_map(|it| it.variables.iter());
    variables.any(|(name, variable)| {
        variable.attribute("default").is_none()
            && !is_known(plain, name)
            && is_known(&environment.stacks.new, name)
    })
}

fn build_environment(basis: &Basis, files: &FileEnvironment) -> Environment {
    let sides = basis
        .stacks
        .zip(basis.sources.inputs)
        .zip(files.files.as_ref());
    let stacks = sides.map(|((plain, inputs), paths)| {
        let mut stack = inputs.resolve_environment(plain, Some(paths));
        let variables = Arc::make_mut(&mut stack.input_variables);
        for name in &files.unknown_variables {
            let is_own = variables.values.get(name).and_then(Value::first_location);
            let is_own = is_own.is_some_and(|it| paths.contains(&it.path));
            if !is_own && !is_known(plain, name) {
                variables.set(name, Value::unknown());
            }
        }
        plain.with_input(stack)
    });
    // A known value shows its own edit, but one that is unknown in either revision doesn't.
    let is_unknown = |name: &&str| {
        let values = [&stacks.old, &stacks.new].map(|it| it.input_variables.input(name));
        values.iter().flatten().any(|it| !it.is_wholly_known())
    };
    let edited = (files.list_files()).flat_map(|it| basis.sources.changed.list_edited_names(it));
    let mut input_edits = basis.input_edits.clone();
    (input_edits.variables).extend(edited.filter(is_unknown).map(Box::from));
    Environment {
        label: EnvironmentLabel::File {
            name: files.name.clone(),
            path: files.main_file.clone(),
        },
        stacks,
        input_edits,
        may_change: basis.edits_stores || is_edited(basis, files),
    }
}

/// Lets the files decide an input, and returns whether they do: because they set it, are named
/// after its values, or all leave its default alone.
fn decide(family: &mut Family, Choice { input, named, rest }: &Choice) -> bool {
    let all = &mut family.environments;
    let stacks = || all.iter().flat_map(|it| [&it.stacks.old, &it.stacks.new]);
    let is_set = stacks().any(|it| matches!(input, Input::Variable(name) if is_known(it, name)));
    let has_file = |value: &Arc<str>| all.iter().any(|it| is_named(it.label.name(), value));
    if !is_set && all.len() > 1 && !named.is_empty() && named.iter().all(has_file) {
        family.is_exhaustive &= !matches!(rest, Rest::Default(Some(it)) if !has_file(it));
        for environment in all {
            let value = name_value(environment.label.name(), named);
            environment.stacks = assume(environment.stacks.as_ref(), input, value);
        }
        return true;
    }
    let taken: Vec<_> = stacks().map(|it| read_value(it, input)).collect();
    let is_taken = |value: &Arc<str>| taken.iter().flatten().any(|it| it.as_text() == Some(value));
    family.is_exhaustive &= named.iter().all(is_taken);
    is_set || all.len() > 1 && taken.iter().all(Option::is_some)
}

/// Returns the value that an environment is named after, in the code's spelling if that has one.
fn name_value<'a>(environment: &'a str, named: &'a BTreeSet<Arc<str>>) -> &'a str {
    let matching = named
        .iter()
        .map(|it| &**it)
        .filter(|it| is_named(environment, it));
    let best = matching.min_by_key(|it| *it != environment);
    best.or(environment.rsplit('/').next())
        .unwrap_or(environment)
}

/// Returns an input's value or default, or `None` if it is unknown.
fn read_value(stack: &StackInput, input: &Input) -> Option<Value> {
    let Input::Variable(name) = input else {
        return None;
    };
    let value = stack.input_variables.input(name);
    value
        .or_else(|| read_default(stack, input))
        .filter(Value::is_known)
}
