//! gantrycd does not know this tag or label.
//!
//! gantrycd reads only `gantrycd:resource-identity` and `gantrycd:resource-identity-realm`. Google
//! refuses `:` in a label, so its keys start with `gantrycd_`. Any other key has no effect.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! resource "aws_sqs_queue" "jobs" {
//!   tags = {
//!     "gantrycd:resource-identity-relam" = "localstack-alice"
//!     ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag
//!   }
//! }
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- main.tf
//! resource "aws_sqs_queue" "jobs" {
//!   tags = {
//!     "gantrycd:resource-identity-realm" = "localstack-alice"
//!   }
//! }
//! ```

use crate::engine::analysis::Snapshot;
use crate::engine::checks::fixes::key_uses::is_key_used;
use crate::engine::checks::fixes::object_editor::{ObjectEditor, is_unescaped};
use crate::engine::checks::fixes::opt_out::may_opt_out_at;
use crate::engine::checks::{Check, CheckScope, Edit, Finding, Fix, Severity, StackFindings};
use crate::engine::plan::UnrecognizedKey;
use crate::identity::{LookalikeKey, TagScheme};
use crate::inputs::project::{StackId, is_editable};
use crate::language::eval::Location;
use crate::language::syntax::{EntryExpression, string_literal};

use super::tag_keys;

pub(crate) const CHECK: Check = Check {
    code: "unknown-gantrycd-tag",
    page: include_str!("../../../../../docs/checks/unknown-gantrycd-tag.md"),
    severity: Severity::Warning,
    scope: CheckScope::Stack(check),
    fixes: |snapshot, finding| Vec::from_iter(fix(snapshot, finding)),
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = &snapshot.stacks[stack];
    let mut counts = tag_keys::ResourceCounts::default();
    for (tags, scheme, source) in tag_keys::sections(stack) {
        for unrecognized in &tags.unrecognized_keys {
            let location = &unrecognized.location;
            if is_editable(&location.path) && !is_being_typed(snapshot, location) {
                let finding = finding(unrecognized, scheme);
                findings.report_for_resources(finding, counts.take(snapshot, stack, location));
            }
        }
        // The same entry may also reach a provider with another spelling.
        for key in tag_keys::known_keys(tags) {
            if snapshot.supports(source) {
                findings.suppress(key.clone());
            }
        }
    }
}

fn finding(unrecognized: &UnrecognizedKey, scheme: &TagScheme) -> Finding {
    let advice = match unrecognized.intended_key {
        Some(intended) => format!("did you mean {intended}?"),
        None => format!("write {}", scheme.keys().join(" or ")),
    };
    let (noun, key) = (scheme.noun, &unrecognized.key);
    let consequence = if scheme.has_strict_values && key.contains(':') {
        "the apply would fail, because a key cannot contain `:`"
    } else {
        "it has no effect"
    };
    let title = format!("gantrycd does not read the {noun} {key:?}");
    CHECK
        .finding(unrecognized.location.clone(), title)
        .with_label(consequence)
        .with_help(advice)
}

/// Whether a syntax error touches the key, such as a quote that is still open.
fn is_being_typed(snapshot: &Snapshot, location: &Location) -> bool {
    let file = snapshot.file(&location.path);
    let mut errors = file.into_iter().flat_map(|it| it.syntax_errors());
    errors.any(|error| location.span.touches(error.span().start))
}

/// Replaces the key, unless another entry has or means the correct one, or the entry reaches
/// providers with different spellings.
fn fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let location = &finding.location;
    let file = snapshot.file(&location.path)?;
    let found = file.entry_at(location.span)?;
    let stacks = snapshot.stacks_affected_by(&location.path).into_iter();
    let sections = stacks.flat_map(|stack| tag_keys::sections(&snapshot.stacks[stack]));
    let is_reported = |key: &UnrecognizedKey| key.location == *location;
    let mut sections = sections.filter(|(tags, ..)| tags.unrecognized_keys.iter().any(is_reported));
    let (_, scheme, _) = sections.next()?;
    if sections.any(|(_, other, _)| other.keys() != scheme.keys()) {
        return None;
    }
    let (written, _) = found.entry().key.literal()?;
    let intended = LookalikeKey::detect(written, scheme)?.intended?;
    let has_same_meaning = |entry: &&EntryExpression| {
        let key = entry.key.literal().map_or("", |(name, _)| name);
        key == intended
            || LookalikeKey::detect(key, scheme)
                .is_some_and(|lookalike| lookalike.intended == Some(intended))
    };
    if found.entries().iter().filter(has_same_meaning).count() > 1
        || !is_unescaped(file, location.span)
        || [written, intended]
            .iter()
            .any(|key| is_key_used(snapshot, &location.path, key))
        || !may_opt_out_at(snapshot, location)
    {
        return None;
    }
    let new_text = string_literal(intended);
    let edits = match ObjectEditor::new(file, &found.object) {
        Some(object) => object.replace_key(found.index, &new_text),
        None => vec![Edit::new(location.clone(), new_text)],
    };
    // In default tags, an id would take the identity from every resource of the provider.
    let is_safe =
        intended != scheme.identity_key || !tag_keys::reaches_default_tags(snapshot, location);
    Some(Fix::new(format!("Write {intended}"), edits).safe_if(is_safe))
}

#[cfg(test)]
mod tests {
    use crate::fixture::{Fixture, TWO_STACKS, check, check_action, check_no_action};

    #[test]
    fn keys_that_gantrycd_does_not_read() {
        check(
            r#"
#- main.tf
resource "aws_sqs_queue" "q" {
  tags = {
    "gantrycd:resource-identiy" = "net/a"
    ^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag: gantrycd does not read the tag "gantrycd:resource-identiy": it has no effect. Help: did you mean gantrycd:resource-identity?
    "Gantrycd:Owner"            = "team é"
    ^^^^^^^^^^^^^^^^ unknown-gantrycd-tag: write gantrycd:resource-identity or gantrycd:resource-identity-realm.
    gantrycd-team               = "x"
    ^^^^^^^^^^^^^ unknown-gantrycd-tag
    Name                        = "q"
  }
}
provider "aws" {
  default_tags {
    tags = { "gantrcyd:resource-identity-realm" = "x" }
             ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag: did you mean gantrycd:resource-identity-realm?
  }
}
"#,
        );
    }

    #[test]
    fn once_in_a_module_of_two_stacks_and_where_it_was_written() {
        check(&format!(
            r#"{TWO_STACKS}#- m/main.tf
locals {{
  tags = merge({{ "gantrycd:realm" = "x" }}, {{ a = 1 }})
                 ^^^^^^^^^^^^^^^^ unknown-gantrycd-tag
}}
resource "aws_sqs_queue" "q" {{
  for_each = toset(["a", "b"])
  tags     = local.tags
}}
"#
        ));
    }

    #[test]
    fn in_json() {
        check(
            r#"
#- main.tf.json
{"resource": {"aws_sqs_queue": {"q": {"tags": {"gantrycd:resource.identity": "x"}}}}}
                                               ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag
"#,
        );
    }

    #[test]
    fn silent_for_other_keys() {
        check(
            r#"
#- main.tf
locals {
  unused = { "gantrycd:nothing" = 1 }
}
resource "aws_sqs_queue" "q" {
  name = "gantrycd:resource-identiy"
  tags = {
    gantrycd                           = "x"
    "gantrycd:resource-identity"       = "x"
    "gantrycd:resource-identity-realm" = "x"
    "kubernetes.io/gantrycd:owner"     = "x"
    Name                               = "gantrycd:resource-identiy"
  }
}
resource "aws_ssm_parameter" "p" {
  insecure_value = jsonencode({ "gantrycd:other" = 1 })
}
"#,
        );
    }

    #[test]
    fn fix_writes_the_intended_key() {
        check_action(
            r#"
#- main.tf
resource "aws_sqs_queue" "q" {
  tags = {
    # é
    Name                        = "q"
    "gantrycd$0:resource-idntity" = "x"
  }
}
"#,
            "Write gantrycd:resource-identity",
            r#"resource "aws_sqs_queue" "q" {
  tags = {
    # é
    Name                         = "q"
    "gantrycd:resource-identity" = "x"
  }
}
"#,
        );
        // Entries that were not aligned stay so.
        check_action(
            "#- main.tf\r\nresource \"aws_sqs_queue\" \"q\" {\r\n  tags = {\r\n    Name = \"q\"\r\n    gantrycd-resource-identity-realm$0 = \"x\"\r\n  }\r\n}\r\n",
            "Write",
            "resource \"aws_sqs_queue\" \"q\" {\r\n  tags = {\r\n    Name = \"q\"\r\n    \"gantrycd:resource-identity-realm\" = \"x\"\r\n  }\r\n}\r\n",
        );
    }

    #[test]
    fn unsafe_fixes_in_json_templates_and_default_tags() {
        check_no_action(
            "#- main.tf.json\n{\"resource\": {\"aws_sqs_queue\": {\"q\": {\"tags\": \"${merge({}, { \\\"gantrycd:resource-$0identiy\\\" = \\\"x\\\" })}\"}}}}\n",
        );
        let safe = |key: &str| {
            let text = format!(
                "#- main.tf\nprovider \"aws\" {{\n  default_tags {{\n    tags = {{ \"{key}\" = \"x\" }}\n  }}\n}}\n"
            );
            let snapshot = Fixture::new(&text).snapshot();
            let findings = crate::engine::checks::run(&snapshot, &Default::default());
            findings[0].fixes(&snapshot)[0].is_safe
        };
        assert!(safe("gantrycd:resource-identity-relam"));
        assert!(!safe("gantrycd:resource-identiy"));
    }

    #[test]
    fn no_fix_without_a_unique_key() {
        for entry in [
            "\"gantrycd:owner$0\" = 1",
            "\"gantrycd:resource-identiy$0\" = 1, \"gantrycd:resource-identity\" = 2",
            "\"gantrycd:resource-identiy$0\" = 1, \"gantrycd.resource-identity\" = 2",
            "($0local.key) = 1",
        ] {
            check_no_action(&format!(
                "#- main.tf\nlocals {{\n  key = \"gantrycd:resource-identiy\"\n}}\nresource \"aws_sqs_queue\" \"q\" {{\n  tags = {{ {entry} }}\n}}\n"
            ));
        }
    }
}
