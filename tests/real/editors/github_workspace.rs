//! Creates a workspace in which a GitHub workflow passes a malformed realm from the GitHub settings
//! file to a stack.

use gantrycd_support::example::Example;
use indoc::indoc;

const HCL: &str = indoc! {r#"
    environments {
      prune = true
      items = [
        { name = "production", variables = [{ name  = "REALM", value = "live/eu" }] },
      ]
    }
"#};

const YAML: &str = "environments:
  prune: true
  items:
    - name: production
      variables:
        - { name: REALM, value: live/eu }
";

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

const CACHE: &str = indoc! {r#"
    {"version": 1, "repository": "acme/infra", "scopes": [
      {"environment": "production", "read_at": 0, "variables": {"REALM": "old"}}]}"#};

/// `extension` is that of the settings file.
pub fn create(extension: &str) -> Example {
    let workspace = Example::empty();
    let settings = if extension == "hcl" { HCL } else { YAML };
    workspace.write(&format!(".github/settings.{extension}"), settings);
    workspace.write(".github/workflows/deploy.yml", WORKFLOW);
    workspace.write(".gantrycd/github.json", CACHE);
    workspace.write("gantrycd.hcl", "");
    workspace.write("web/main.tf", STACK);
    workspace
}
