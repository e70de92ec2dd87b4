//! Creates a workspace for editor tests of GitHub workflows and `.github/settings.*`, the file from
//! which gantrycd-ls manages GitHub environments and variables. That file sets the variable `REALM`
//! to `live/eu`, and a workflow passes it to stack `web`, which uses it as its realm tag. A realm
//! can't contain a slash, so the editor has a malformed tag to report.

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

/// The same settings as [`HCL_SETTINGS`].
const YAML_SETTINGS: &str = indoc! {"
    environments:
      prune: true
      items:
        - name: production
          variables:
            - { name: REALM, value: live/eu }
"};

/// The job `deploy` applies stack `web`. The job `other` uses an environment that the settings file
/// doesn't declare, which is a second thing to report.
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

/// The cached copy of the values on GitHub. The settings file hasn't been applied yet, so `REALM`
/// still has the value `old` there.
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
