//! The `default_tags` or `default_labels` of a provider set an id.
//!
//! The id would be that of every resource of the provider, so gantrycd ignores it: no resource that
//! inherits it has an identity. Set the id in the `tags` or `labels` of one resource. As a default,
//! only a realm is useful, or `"null"` to opt out the whole stack.
//!
//! # Example
//!
//! ```hcl
//! #- network/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = {
//!       "gantrycd:resource-identity" = "net/main"
//!                                       ^^^^^^^^ identity-in-default-tags: The id "net/main"
//!     }
//!   }
//! }
//!
//! resource "aws_vpc" "main" {
//!   cidr_block = "10.0.0.0/16"
//! }
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- network/main.tf
//! provider "aws" {}
//!
//! resource "aws_vpc" "main" {
//!   cidr_block = "10.0.0.0/16"
//!   tags = {
//!     "gantrycd:resource-identity" = "net/main"
//!   }
//! }
//! ```

use crate::engine::analysis::Snapshot;
use crate::engine::checks::{Check, CheckScope, Severity, StackFindings, no_fixes};
use crate::identity::opts_out;
use crate::inputs::project::StackId;

use super::tag_keys;

pub(crate) const CHECK: Check = Check {
    code: "identity-in-default-tags",
    page: include_str!("../../../../../docs/checks/identity-in-default-tags.md"),
    severity: Severity::Error,
    scope: CheckScope::Stack(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    for provider in tag_keys::supported_providers(snapshot, &snapshot.stacks[stack]) {
        let tag = &provider.default_tags.identity;
        if let Some(id) = tag.text().filter(|id| !opts_out(id))
            && let Some(location) = tag.location()
            && let Some(location) = tag_keys::editable_location(location, provider)
        {
            let (defaults, own) = (provider.scheme.defaults_name(), provider.scheme.own);
            let mut finding = CHECK
                .finding(
                    location,
                    format!("The id {id:?} in {defaults} applies to every resource"),
                )
                .with_label("gantrycd gives no resource of this provider an identity")
                .with_help(format!("set the id in the {own} of one resource"));
            finding.related.push(tag_keys::related_provider(provider));
            findings.report(finding);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::{TWO_STACKS, check};

    #[test]
    fn an_id_names_one_resource_only() {
        check(
            r#"
#- main.tf
provider "aws" {
  default_tags {
    tags = {
      "gantrycd:resource-identity" = "net/a"
                                      ^^^^^ identity-in-default-tags: The id "net/a" in default_tags applies to every resource: gantrycd gives no resource of this provider an identity. Help: set the id in the tags of one resource.
    }
  }
}
"#,
        );
    }

    #[test]
    fn silent_for_an_opt_out() {
        check(
            r#"
#- a/main.tf
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity" = "null" }
  }
}
#- b/main.tf
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity" = "" }
  }
}
#- c/main.tf
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity" = null }
                                            ^^^^ bare-null
  }
}
#- d/main.tf
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity" = local.id }
  }
}
#- e/main.tf
provider "aws" {
  default_tags {
    tags = local.tags
  }
}
provider "oracle" {
  default_tags {
    tags = { "gantrycd:resource-identity" = "x" }
             ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
  }
}
"#,
        );
    }

    #[test]
    fn through_evaluation_and_once_for_two_stacks() {
        check(&format!(
            r#"{TWO_STACKS}#- m/main.tf
locals {{
  common = {{ Team = "x" }}
  id     = "é"
            ^ identity-in-default-tags: The id "é"
}}
provider "aws" {{
  default_tags {{
    tags = merge(local.common, {{ "gantrycd:resource-identity" = local.id }})
  }}
}}
"#
        ));
    }

    #[test]
    fn in_json() {
        check(
            r#"
#- main.tf.json
{"provider": {"aws": {"default_tags": {"tags": {"gantrycd:resource-identity": "net/a"}}}}}
                                                                               ^^^^^ identity-in-default-tags
"#,
        );
    }
}
