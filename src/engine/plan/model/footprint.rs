//! The data files, variables and limits that the plan of a stack has used.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use crate::base::limits::Limit;
use crate::base::text::Source;
use crate::language::eval::Location;

#[derive(Clone, Default, Debug)]
pub(crate) struct Footprint {
    /// The decoded YAML files. Findings can be located in them.
    pub data_files: DataFiles,
    /// The root variables that a result needed, and that have no known value.
    pub unset_variables: BTreeSet<Box<str>>,
    /// The files in which a function asks for a path outside of the repository.
    pub outside_readers: BTreeSet<Arc<Path>>,
    pub exceeded_limits: ExceededLimits,
}

/// Where a stack mentions gantrycd.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) enum TagMention {
    /// Most tags need no evaluation.
    #[default]
    None,
    /// Only in comments and unused locals. The checks of ignore comments need the tags.
    WithoutEffect,
    /// An expression or an input variable mentions a gantrycd tag, or a data file may have one.
    InCode,
}

/// The saved text of each data file, by its absolute path.
pub(crate) type DataFiles = BTreeMap<Arc<Path>, Source>;

/// The first location at which a stack exceeds each limit.
pub(crate) type ExceededLimits = BTreeMap<Limit, Location>;

#[cfg(test)]
mod tests {
    use crate::engine::analysis::Analyzer;
    use crate::fixture::{Fixture, check, check_no_action};

    const MAIN: &str = r#"
#- live/main.tf
resource "aws_sqs_queue" "q" {
  tags = yamldecode(file("${path.module}/../config.yaml")).tags
}
#- config.yaml
"#;

    #[test]
    fn findings_are_located_in_the_yaml_file() {
        check(&format!(
            r#"{MAIN}
# für alle
common: &common
  gantrycd:resource-identity-realm: not valid
                                    ^^^^^^^^^ malformed-realm: The realm "not valid" is malformed
tags:
  <<: *common
  created: 2024-01-01
  gantrycd:identity: x
  ^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag
"#
        ));
    }

    #[test]
    fn a_file_that_terraform_refuses_has_no_findings() {
        for rest in ["broken: [", "---\nsecond: document", "tagged: !secret x"] {
            check(&format!(
                "{MAIN}tags:\n  gantrycd:resource-identity-realm: a/b\nother: 1\n{rest}\n"
            ));
        }
    }

    #[test]
    fn a_tag_from_a_json_file_is_planned() {
        let tags = r#"{"tags": {"gantrycd:resource-identity-realm": "blue"}}"#;
        let state =
            "#- live/terraform.tfstate\naws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";
        let snapshot = Fixture::new(&format!(
            "{}{tags}\n{state}\n",
            MAIN.replace("yaml", "json")
        ))
        .snapshot();
        let planned = snapshot.stacks[0].rows[0].planned_claim().unwrap();
        assert_eq!(planned.realm.as_ref().unwrap().as_str(), "blue");
    }

    /// The editor may have a newer text of the file.
    #[test]
    fn a_data_file_gets_no_fixes() {
        check_no_action(&format!(
            "{MAIN}tags:\n  gantrycd:resource-identity-realm: \"a$0/b\"\n"
        ));
    }

    #[test]
    fn a_saved_change_is_read() {
        let fixture = Fixture::new(&format!("{MAIN}tags: {{}}\n"));
        let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
        analyzer.update(&mut workspace);
        let path = fixture.path("config.yaml");
        std::fs::write(&path, "tags:\n  gantrycd:resource-identity-realm: a/b\n").unwrap();
        workspace.reload_paths(&[path.clone()].into());
        let (snapshot, diff) = analyzer.update(&mut workspace);
        assert!(diff.files.contains(&*path));
        let findings = crate::engine::checks::run(&snapshot, &Default::default());
        assert_eq!(
            snapshot
                .source(&path)
                .unwrap()
                .slice(findings[0].location.span),
            "a/b"
        );
    }
}
