//! Creates a workspace for testing the editor support for the GitHub settings file and workflows.
//! The settings file sets the variable `REALM` to `live/eu`, and a workflow passes it to the stack
//! `web` as its realm tag, where the slash makes it malformed.

use gantrycd_support::example::Example;
use indoc::indoc;

const HCL_SETTINGS: &str = indoc! {r#"
    environments {
      prune = true
      items = [
        { name = "production", variables = [{ name  = "REALM", value = "live/eu" }] },
      ]
    }
"#};

const YAML_SETTINGS: &str = indoc! {"
    environments:
      prune: true
      items:
        - name: production
          variables:
            - { name: REALM, value: live/eu }
"};

/// The job `other` uses an environment that the settings file doesn't declare.
const WORKFLOW: &str = indoc! {r#"
    jobs:
      deploy:
        environment: production
        env: { TF_VAR_realm: "${{ vars.REALM }}" }
        steps:
          - run: tofu -chdir=web apply
      other:
        environment: typo
"#};

const STACK: &str = indoc! {r#"
    variable "realm" {}
    provider "aws" {
      default_tags {
        tags = { "gantrycd:resource-identity-realm" = var.realm }
      }
    }
    resource "aws_vpc" "main" {}
"#};

/// The cached copy of the values on GitHub, where `REALM` is still `old`.
const CACHE: &str = indoc! {r#"
    {"version": 1, "repository": "acme/infra", "scopes": [
      {"environment": "production", "read_at": 0, "variables": {"REALM": "old"}}]}"#};

/// Creates the workspace. `extension` selects the format of the settings file: `hcl` or `yml`.
pub fn create(extension: &str) -> Example {
    let workspace = Example::empty();
    let settings = if extension == "hcl" {
        HCL_SETTINGS
    } else {
        YAML_SETTINGS
    };
    workspace.write(&format!(".github/settings.{extension}"), settings);
    workspace.write(".github/workflows/deploy.yml", WORKFLOW);
    workspace.write(".gantrycd/github.json", CACHE);
    workspace.write("gantrycd.hcl", "");
    workspace.write("web/main.tf", STACK);
    workspace
}
