//! Models `.github/settings.hcl` (or `.github/settings.yml`), which declares a repository's GitHub
//! environments and Actions variables. `github plan` and `github apply` compare these declarations
//! with GitHub, and leave alone anything that the file doesn't manage.
//!
//! `SettingsFile` holds the declarations and any errors, and maps each setting back to its source
//! location. The submodules read, validate, format and edit the file.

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

/// The error reported for a YAML settings file when the repository also has an HCL one.
pub const TWO_SETTINGS_FILES: &str = "The repository has two settings files, so `github apply` \
    rejects both. Move these settings to `settings.hcl`, then delete this file.";

/// A repository's parsed and validated GitHub settings file.
#[derive(Debug)]
pub struct SettingsFile {
    /// The file's path and contents.
    pub file: Arc<ConfigFile>,
    /// The valid declarations. Invalid ones are left out, so if the file [has
    /// errors](Self::has_errors), a name that is missing here may still be declared.
    pub settings: RepositorySettings,
    /// The errors, in source order.
    pub problems: Vec<SettingsProblem>,
    tree: Expression,
    provenance: Provenance,
}

/// Formats an error in a settings file as a message that says what is wrong, that `github apply`
/// rejects the file, and how to fix it.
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

    /// Returns where a setting's value is written, excluding a string's quotes but including an
    /// object's braces. If the file doesn't contain the setting, returns the object that would
    /// contain it.
    ///
    /// The indices in `path` refer to the items in [`Self::settings`], as in
    /// `environments.3.variables.0.name`.
    pub fn location(&self, path: &SettingPath) -> Location {
        let value = self.provenance.resolve(path).find_in(&self.tree);
        Location::new(&self.file.path, value.text_span())
    }
}

/// The environments and variables that a settings file declares.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct RepositorySettings {
    /// The deployment environments, or `None` if the file has no `environments` section.
    pub environments: Option<SettingsSection<Environment>>,
    /// The repository-level variables, or `None` if the file has no `variables` section.
    pub variables: Option<SettingsSection<Variable>>,
}

/// A list of declarations, such as a top-level section, and whether it is exhaustive.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct SettingsSection<T> {
    /// Whether `github apply` deletes items that exist on GitHub but aren't in `items`.
    pub prune: bool,
    /// The declared items, in source order.
    pub items: Vec<T>,
}

/// The repository or an environment, together with the variables that the file declares for it.
#[derive(Debug)]
pub struct ManagedScope {
    pub scope: SettingScope,
    /// The logical path of the variable list, such as `environments.0.variables`.
    pub path: SettingPath,
    /// The declared variables. For an environment, `prune` is inherited from the `environments`
    /// section.
    pub variables: SettingsSection<Variable>,
}

impl RepositorySettings {
    pub fn declared_environments(&self) -> &[Environment] {
        self.environments
            .as_ref()
            .map_or(&[], |section| &section.items)
    }

    /// Whether the `environments` section sets `prune = true`.
    pub fn prunes_environments(&self) -> bool {
        self.environments
            .as_ref()
            .is_some_and(|section| section.prune)
    }

    /// Returns each scope for which the file declares a list of variables: first the repository,
    /// then the environments.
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

/// A GitHub Actions variable.
#[derive(Clone, PartialEq, Eq, Debug, serde::Deserialize)]
pub struct Variable {
    /// The name as written. GitHub compares names case-insensitively, in uppercase.
    pub name: String,
    pub value: String,
}
