//! Reads `.github/settings.hcl` or `.github/settings.yml`. The commands change nothing on GitHub that
//! the file does not declare.

mod edit;
mod environment;
mod field_diff;
mod format;
pub mod keys;
mod limits;
mod other_tools;
mod path;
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
    let (title, help) = (&problem.title, end_sentence(capitalize(&problem.details())));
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
    pub(crate) variables: Option<SettingsSection<Variable>>,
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

#[cfg(test)]
mod tests {
    use gantrycd_base::text::Source;

    use super::*;

    fn read(path: &str, text: &str) -> SettingsFile {
        let file = ConfigFile::parse(std::path::Path::new(path).into(), Source::new(text));
        SettingsFile::read(&file.into())
    }

    /// The text at a logical path.
    #[track_caller]
    fn text_at<'f>(file: &'f SettingsFile, path: &str) -> &'f str {
        let location = file.location(&SettingPath::new(path));
        file.file.source().slice(location.span)
    }

    const HCL_BLOCK: &str = r#"
environments {
  prune = true
  items = [
    {
      name                     = "production"
      wait_timer               = 15
      reviewers                = [{ team = "platform" }, { user = "ada" }]
      prevent_self_review      = true
      can_admins_bypass        = false
      deployment_branch_policy = { branches = ["main"], tags = ["v*"] }
      variables = [{ name = "REALM", value = "live" }, { name = "VERSION", value = 1.10 }]
    },
    { name = "staging", deployment_branch_policy = null, variables = [] },
    { "name" = "test", deployment_branch_policy = "protected" },
  ]
}
variables = [{ name = "AWS_REGION", value = "eu-west-1" }]
"#;

    const YAML_OBJECT: &str = r#"
environments:
  prune: true
  items:
    - name: production
      wait_timer: 15
      reviewers: [{ team: platform }, { user: ada }]
      prevent_self_review: true
      can_admins_bypass: false
      deployment_branch_policy:
        branches: [main]
        tags: ["v*"]
      variables:
        - { name: REALM, value: live }
        - name: VERSION
          value: 1.10
    - { name: staging, deployment_branch_policy: null, variables: [] }
    - { name: test, deployment_branch_policy: protected }
variables:
  - { name: AWS_REGION, value: eu-west-1 }
labels:
  - name: bug
"#;

    fn variable(name: &str, value: &str) -> Variable {
        Variable {
            name: name.to_owned(),
            value: value.to_owned(),
        }
    }

    #[test]
    fn hcl_and_yaml_declare_the_same() {
        let environment = |name: &str| Environment {
            name: name.to_owned(),
            ..Environment::default()
        };
        let production = Environment {
            wait_timer: Some(15),
            reviewers: Some(vec![
                Reviewer::Team("platform".to_owned()),
                Reviewer::User("ada".to_owned()),
            ]),
            prevent_self_review: Some(true),
            can_admins_bypass: Some(false),
            deployment_branch_policy: Some(BranchPolicy::Custom {
                branches: Some(vec!["main".to_owned()]),
                tags: Some(vec!["v*".to_owned()]),
            }),
            variables: Some(vec![variable("REALM", "live"), variable("VERSION", "1.10")]),
            ..environment("production")
        };
        let staging = Environment {
            deployment_branch_policy: Some(BranchPolicy::Any),
            variables: Some(Vec::new()),
            ..environment("staging")
        };
        let test = Environment {
            deployment_branch_policy: Some(BranchPolicy::Protected),
            ..environment("test")
        };
        let expected = RepositorySettings {
            environments: Some(SettingsSection {
                prune: true,
                items: vec![production, staging, test],
            }),
            variables: Some(SettingsSection {
                prune: false,
                items: vec![variable("AWS_REGION", "eu-west-1")],
            }),
        };
        for (path, text) in [("/settings.hcl", HCL_BLOCK), ("/settings.yml", YAML_OBJECT)] {
            let file = read(path, text);
            assert!(file.problems.is_empty(), "{:#?}", file.problems);
            assert_eq!(file.settings, expected, "{path}");
            for (path, text) in [
                ("environments.0.name", "production"),
                ("environments.0.variables.1.value", "1.10"),
                ("environments.2.name", "test"),
                ("variables.0.value", "eu-west-1"),
            ] {
                assert_eq!(text_at(&file, path), text);
            }
            let object = text_at(&file, "environments.2.wait_timer");
            assert!(object.starts_with('{') && object.ends_with('}'), "{object}");
        }
    }

    #[test]
    fn anchors_and_comments_are_not_part_of_a_value() {
        for (path, text, expected) in [
            (
                "/settings.yml",
                "variables: [{ name: A, value: &a 1.10 }]",
                "1.10",
            ),
            (
                "/settings.yml",
                "variables: [{ name: A, value: &a True }]",
                "True",
            ),
            (
                "/settings.yml",
                "version: &a # b\n  12\nvariables: [{ name: A, value: *a }]",
                "12",
            ),
            (
                "/settings.hcl",
                "variables = [{ name = \"A\", value = - /* b */ 1.10 }]",
                "-1.10",
            ),
        ] {
            let variables = read(path, text).settings.variables.unwrap();
            assert_eq!(variables.items, [variable("A", expected)], "{text}");
        }
    }

    #[test]
    fn items_with_errors_are_left_out() {
        for (path, text) in [
            (
                "/settings.hcl",
                "environments = [{ variables = [{ name = 1 }, { name = \"A\", value = 1 }] }, 7, \
                 { name = \"b\", variables = [{}, { name = \"B\", value = 2 }] }]\n",
            ),
            (
                "/settings.yml",
                "environments:\n- variables: [{ name: 1 }, { name: A, value: 1 }]\n- 7\n\
                 - name: b\n  variables: [{}, { name: B, value: 2 }]\n",
            ),
        ] {
            let file = read(path, text);
            assert!(file.has_errors());
            let environments = &file.settings.environments.as_ref().unwrap().items;
            assert_eq!(environments.len(), 1);
            let variables = environments[0].variables.as_deref();
            assert_eq!(variables, Some(&[variable("B", "2")][..]));
            assert_eq!(text_at(&file, "environments.0.name"), "b");
            assert_eq!(text_at(&file, "environments.0.variables.0.value"), "2");
        }
    }

    #[test]
    fn missing_sections_and_keys_are_unmanaged() {
        for (path, text) in [
            ("/settings.hcl", ""),
            ("/settings.yml", ""),
            ("/settings.yml", "labels: []\n"),
        ] {
            let file = read(path, text);
            assert!(file.problems.is_empty(), "{:#?}", file.problems);
            assert_eq!(file.settings, RepositorySettings::default());
        }
    }
}
