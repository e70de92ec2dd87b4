//! Reads `.github/settings.hcl` or `.github/settings.yml`. The commands change nothing on GitHub that
//! the file does not declare.

mod edit;
mod environment;
mod field_diff;
mod format;
pub mod keys;
mod limits;
mod other_tools;
pub(crate) mod path;
mod read;
mod syntax_errors;
mod update;

use std::sync::Arc;

use gantrycd_base::text::{capitalize, end_sentence};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::Expression;

use crate::config::ConfigFile;
use crate::settings::SettingsProblem;

use super::scope::SettingScope;

pub use environment::{BranchPolicy, Environment, Reviewer};
pub use field_diff::FieldDiff;
pub use format::SettingsFormat;
pub use limits::max_variables;
pub use other_tools::is_for_other_tool;
pub use path::SettingPath;

use path::Provenance;

/// The error for a YAML file beside an HCL file.
pub const TWO_SETTINGS_FILES: &str = "The repository has two settings files, so `github apply` \
    rejects both. Move these settings to `settings.hcl`, then delete this file.";

/// A settings file of a repository.
#[derive(Debug)]
pub struct SettingsFile {
    /// The text and its path.
    pub file: Arc<ConfigFile>,
    /// The declarations. Those with an error are left out, so a name that is missing
    /// here may be declared if the file [has errors](Self::has_errors).
    pub settings: RepositorySettings,
    /// The errors, in order.
    pub problems: Vec<SettingsProblem>,
    tree: Expression,
    provenance: Provenance,
}

/// A mistake in a settings file, its consequence and the help, as sentences.
pub fn rejection_message(problem: &SettingsProblem) -> String {
    let title = &problem.title;
    let help = end_sentence(capitalize(&problem.details()));
    format!("{title}, so `github apply` rejects the file. {help}")
}

impl SettingsFile {
    /// Whether `github plan` and `github apply` reject the file.
    pub fn has_errors(&self) -> bool {
        !self.problems.is_empty()
    }

    /// Where a setting is written: a text without its quotes, an object with its braces. `path`
    /// counts the items of [`Self::settings`], as in `environments.3.variables.0.name`. If the file
    /// does not have the setting, it is the object that would contain it.
    pub fn location(&self, path: &SettingPath) -> Location {
        let value = self.provenance.resolve(path).find_in(&self.tree);
        Location::new(&self.file.path, value.text_span())
    }
}

/// The declared settings of a repository.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct RepositorySettings {
    /// `None` if the file has no section `environments`.
    pub environments: Option<SettingsSection<Environment>>,
    /// The variables of the repository. `None` if the file has no section `variables`.
    pub variables: Option<SettingsSection<Variable>>,
}

/// A list at the top level.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct SettingsSection<T> {
    /// Whether `github apply` deletes what exists on GitHub, but not in `items`.
    pub prune: bool,
    /// In the order of the file.
    pub items: Vec<T>,
}

/// A scope whose variables the file declares.
#[derive(Debug)]
pub struct ManagedScope {
    pub scope: SettingScope,
    /// The logical path of the list.
    pub path: SettingPath,
    /// For an environment, `prune` is that of the section `environments`.
    pub variables: SettingsSection<Variable>,
}

impl RepositorySettings {
    pub fn declared_environments(&self) -> &[Environment] {
        self.environments
            .as_ref()
            .map_or(&[], |section| &section.items)
    }

    /// Whether the section `environments` has `prune = true`.
    pub fn prunes_environments(&self) -> bool {
        self.environments
            .as_ref()
            .is_some_and(|section| section.prune)
    }

    /// The repository and the environments that have a list of variables, in this order.
    pub fn managed_scopes(&self) -> Vec<ManagedScope> {
        let repository = self.variables.clone().map(|variables| ManagedScope {
            scope: SettingScope::Repository,
            path: SettingPath::new("variables"),
            variables,
        });
        let environments = self.declared_environments().iter().enumerate();
        let environments = environments.filter_map(|(index, environment)| {
            Some(ManagedScope {
                scope: environment.scope(),
                path: SettingPath::new("environments")
                    .join(index)
                    .join("variables"),
                variables: SettingsSection {
                    prune: self.prunes_environments(),
                    items: environment.variables.clone()?,
                },
            })
        });
        repository.into_iter().chain(environments).collect()
    }
}

/// An Actions variable.
#[derive(Clone, PartialEq, Eq, Debug, serde::Deserialize)]
pub struct Variable {
    /// As written. GitHub compares names in upper case.
    pub name: String,
    /// The exact value.
    pub value: String,
}
