//! An ignore comment has a typo.
//!
//! It has no effect, so the resource keeps its identity. The only valid form is
//! `gantrycd:resource-identity: ignore=true`. Short forms such as `gantrycd: ignore` do not work.
//! The quick fix corrects the comment if its meaning is clear.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! # gantrycd.resource-identity: ignore=true
//!   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore: the key is `gantrycd:resource-identity`
//! resource "aws_autoscaling_group" "web" {
//!   min_size = 1
//! }
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- main.tf
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_autoscaling_group" "web" {
//!   min_size = 1
//! }
//! ```

use std::path::Path;
use std::sync::Arc;

use crate::engine::analysis::Snapshot;
use crate::engine::checks::fixes::opt_out::{may_opt_out, may_opt_out_at};
use crate::engine::checks::{Check, CheckScope, Finding, Fix, Severity};
use crate::identity::comment::{IGNORE_FALSE, IGNORE_TRUE, IgnoreDirective, parse_directives};
use crate::inputs::config::BlockRef;
use crate::language::eval::Location;
use crate::language::syntax::CommentPosition;

pub(crate) const CHECK: Check = Check {
    code: "malformed-ignore",
    page: include_str!("../../../../../docs/checks/malformed-ignore.md"),
    severity: Severity::Warning,
    scope: CheckScope::File(check),
    fixes: |snapshot, finding| Vec::from_iter(fix(snapshot, finding)),
};

fn check(snapshot: &Snapshot, path: &Arc<Path>) -> Vec<Finding> {
    let comments = snapshot.file(path).into_iter().flat_map(|it| &it.comments);
    let findings = comments.filter_map(|comment| {
        let IgnoreDirective::NearMiss { error, .. } = &comment.directive else {
            return None;
        };
        let finding = CHECK.finding(Location::new(path, comment.span), super::NO_EFFECT);
        let help = format!("write `{IGNORE_TRUE}`");
        Some(finding.with_label(error).with_help(help))
    });
    findings.collect()
}

/// The correct comment. `None` if the meaning is not clear, if the comment would hide harm, or if
/// the rest of the line would break it again.
fn fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let location = &finding.location;
    let file = snapshot.file(&location.path)?;
    let mut comments = file.comments.iter();
    let comment = comments.find(|comment| comment.span == location.span)?;
    let IgnoreDirective::NearMiss { intended, .. } = comment.directive else {
        return None;
    };
    let may_ignore = || match comment.placement {
        CommentPosition::Above(block) => may_opt_out(snapshot, &BlockRef::new(file, block)),
        _ => may_opt_out_at(snapshot, location),
    };
    let intended = intended.filter(|ignores| !ignores || may_ignore())?;
    let new_text = if intended { IGNORE_TRUE } else { IGNORE_FALSE };
    let following = file.source().text().get(location.span.end as usize..)?;
    let line = following.lines().next().unwrap_or_default();
    let parsed = parse_directives(&format!("{new_text}{line}"));
    let is_valid = matches!(
        parsed.into_iter().next(),
        Some(IgnoreDirective::Ignore { ignore, .. }) if ignore == intended
    );
    let title = format!("Write `{new_text}`");
    is_valid.then(|| Fix::replacing(title, location.clone(), new_text).safe_if(true))
}

#[cfg(test)]
mod tests {
    use crate::fixture::{TWO_STACKS, check, check_action, check_no_action};

    #[test]
    fn misspelled_comments_in_all_positions() {
        check(
            r#"
#- main.tf
# gantrycd.resource-identity: ignore=true
  ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore: This comment has no effect: the key is `gantrycd:resource-identity`, not `gantrycd.resource-identity`. Help: write `gantrycd:resource-identity: ignore=true`.
resource "aws_vpc" "v" { # gantrycd:resource-identity: ignore=yes
                           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore: takes `true` or `false`, not `yes`
  # é gantrycd:resource-identity ignore=true
      ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore: a colon is missing
}
locals {
  x = 1 /* gantrycd:resource-identity: skip=true */
           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore: the only parameter is `ignore`, not `skip`
}
"#,
        );
    }

    #[test]
    fn silent_for_prose_strings_and_heredocs() {
        check(
            r#"
#- main.tf
# The tag gantrycd:resource-identity names the object; see the handbook.
# "gantrycd:resource-identity" = "null"
locals {
  x = "gantrycd.resource-identity: ignore=true"
  y = <<EOT
    # gantrycd.resource-identity: ignore=true
  EOT
  z = "${upper(" # gantrycd.resource-identity: ignore=true ")}"
}
"#,
        );
    }

    #[test]
    fn once_in_a_module_of_two_stacks() {
        check(&format!(
            r#"{TWO_STACKS}#- m/main.tf
locals {{
  # é gantrycd:resource-identity: ignore=yes
      ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore
}}
"#
        ));
    }

    #[test]
    fn fix_writes_the_intended_comment() {
        let check = |comment: &str, title: &str, fixed: &str| {
            let file =
                |comment: &str| format!("# café\n{comment}\nresource \"aws_vpc\" \"v\" {{}}\n");
            let marked = format!("#- main.tf\n{}", file(comment));
            check_action(&marked, title, &file(fixed));
        };
        let ignore = "Write `gantrycd:resource-identity: ignore=true`";
        let not = "Write `gantrycd:resource-identity: ignore=false`";
        check(
            "# $0gantrycd.resource-identity: ignore=true",
            ignore,
            "# gantrycd:resource-identity: ignore=true",
        );
        check(
            "# tfsec:ignore:x gantrycd:resource-identity$0: ignore=yes # of team a",
            ignore,
            "# tfsec:ignore:x gantrycd:resource-identity: ignore=true # of team a",
        );
        check(
            "/*Gantrycd_Resource-Identity IGNORE=\"Off\"$0*/",
            not,
            "/*gantrycd:resource-identity: ignore=false*/",
        );
        check(
            "//gantrycd:resource-identity: ignore: no$0",
            not,
            "//gantrycd:resource-identity: ignore=false",
        );
        check(
            "# gantrycd:resource-identity $0ignore = true, and more",
            ignore,
            "# gantrycd:resource-identity: ignore=true, and more",
        );
    }

    #[test]
    fn fix_keeps_line_endings_and_byte_order_mark() {
        check_action(
            "#- main.tf\n\u{feff}# gantrycd:$0resource_identity: ignore=true\r\nlocals {}\r\n",
            "Write",
            "\u{feff}# gantrycd:resource-identity: ignore=true\r\nlocals {}\r\n",
        );
    }

    #[test]
    fn no_fix_if_the_meaning_is_ambiguous() {
        for comment in [
            "gantrycd:resource-identity: skip=true",
            "gantrycd.resource-identity: ignore=maybe",
            "gantrycd:resource-identity: ignore=",
            "gantrycd:resource-identity: ignore",
            "gantrycd.resource-identity: ignore no longer needed",
            "gantrycd:resource-identity: ignore: true/false",
        ] {
            check_no_action(&format!("#- main.tf\n# $0{comment}\nlocals {{}}\n"));
        }
    }

    #[test]
    fn no_fix_in_an_installed_module() {
        let manifest = r#"{"Modules":[{"Key":"m","Source":"x","Dir":".terraform/modules/m"}]}"#;
        check_no_action(&format!(
            "#- main.tf\nmodule \"m\" {{\n  source = \"x\"\n}}\n#- .terraform/modules/modules.json\n\
             {manifest}\n#- .terraform/modules/m/main.tf\n# $0gantrycd.resource-identity: ignore=true\n"
        ));
    }
}
