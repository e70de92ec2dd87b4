//! Tests for parsing the GitHub settings file, which declares a repository's environments and
//! Actions variables in HCL or YAML.

mod path;

use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::file::{
    BranchPolicy, Environment, RepositorySettings, Reviewer, SettingPath, SettingsFile,
    SettingsSection, Variable,
};
use indoc::indoc;

fn read(path: &str, text: &str) -> SettingsFile {
    let file = ConfigFile::parse(std::path::Path::new(path).into(), Source::new(text));
    SettingsFile::read(&file.into())
}

/// Returns the source text of the setting at `path`, such as `environments.0.name`, or that of its
/// parent if the setting is absent.
#[track_caller]
fn text_at<'f>(file: &'f SettingsFile, path: &str) -> &'f str {
    let location = file.location(&SettingPath::new(path));
    file.file.source().slice(location.span)
}

const HCL_SETTINGS: &str = indoc! {r#"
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
"#};

/// The same settings as [`HCL_SETTINGS`], plus `labels`, which belongs to another tool and is
/// ignored.
const YAML_SETTINGS: &str = indoc! {r#"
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
"#};

fn variable(name: &str, value: &str) -> Variable {
    Variable {
        name: name.to_owned(),
        value: value.to_owned(),
    }
}

#[test]
fn hcl_and_yaml_files_parse_to_the_same_settings() {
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
    for (path, text) in [
        ("/settings.hcl", HCL_SETTINGS),
        ("/settings.yml", YAML_SETTINGS),
    ] {
        let file = read(path, text);
        assert!(file.problems.is_empty(), "{:#?}", file.problems);
        assert_eq!(file.settings, expected, "{path}");
        // Each setting also knows where it is written.
        for (setting, written) in [
            ("environments.0.name", "production"),
            ("environments.0.variables.1.value", "1.10"),
            ("environments.2.name", "test"),
            ("variables.0.value", "eu-west-1"),
        ] {
            assert_eq!(text_at(&file, setting), written);
        }
        // This environment has no `wait_timer`, so the location is that of the whole environment.
        let object = text_at(&file, "environments.2.wait_timer");
        assert!(object.starts_with('{') && object.ends_with('}'), "{object}");
    }
}

/// A variable's value keeps its spelling, so that `1.10` doesn't become `1.1`. A YAML anchor (`&a`)
/// or a comment must not end up in that text.
#[test]
fn yaml_anchors_and_comments_do_not_end_up_in_a_github_variable_value() {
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
            r#"variables = [{ name = "A", value = - /* b */ 1.10 }]"#,
            "-1.10",
        ),
    ] {
        let variables = read(path, text).settings.variables.unwrap();
        assert_eq!(variables.items, [variable("A", expected)], "{text}");
    }
}

/// Only environment `b` and its variable `B` are valid, so they end up at index 0.
#[test]
fn invalid_environments_and_variables_are_skipped() {
    for (path, text) in [
        (
            "/settings.hcl",
            indoc! {r#"
                environments = [
                  { variables = [{ name = 1 }, { name = "A", value = 1 }] },
                  7,
                  { name = "b", variables = [{}, { name = "B", value = 2 }] },
                ]
            "#},
        ),
        (
            "/settings.yml",
            indoc! {"
                environments:
                - variables: [{ name: 1 }, { name: A, value: 1 }]
                - 7
                - name: b
                  variables: [{}, { name: B, value: 2 }]
            "},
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
fn file_without_environments_or_variables_parses_to_empty_settings() {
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
