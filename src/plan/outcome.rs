//! The identity that a resource will have after the next apply, and the reason.

use crate::identity;

use super::change::{Action, IdentityAfter};
use super::resource_config::ResourceConfig;

/// The identity that a resource will have after the next apply, and the reason.
#[derive(Debug)]
pub struct PlannedOutcome {
    pub planned: IdentityAfter,
    pub reason: PlanReason,
    pub(super) action: Action,
    /// The configuration of the resource, if it was needed.
    pub config: Option<ResourceConfig>,
    /// The row with its planned tags, if these decide its identity.
    pub planned_row: Option<identity::StateRow>,
}

/// Why a resource will have its planned identity.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PlanReason {
    /// Its configured tags are known and decide.
    Configured,
    /// A relevant tag is unknown.
    UnknownTags,
    /// A relevant tag depends on the default of a variable. A recorded tag is stronger evidence.
    DefaultsOnly,
    /// The stack's configuration has no gantrycd tags.
    NoGantrycdTags,
    /// Its type has no tags in the state.
    TakesNoTags,
    /// Its block has `ignore_changes` for the tags.
    IgnoresChanges,
    /// Its provider has `ignore_tags` for the tags.
    IgnoresTags,
    /// The inventory contains only the result of the identity rules.
    Inventory,
    /// A plan reads the data source again.
    DataSource,
    /// The `arn` argument of a data source is known.
    ArnArgument,
    /// The apply removes a deposed object from the state.
    Deposed,
    /// `count`, `for_each` or `enabled` of its block or of a module call excludes it.
    InstanceExcluded,
    /// A `removed` block covers it.
    Removed,
    /// The configuration does not declare it.
    Undeclared,
    /// Its block was not found, but some files could not be read.
    BlockNotFound,
    /// The installed module differs from the called one.
    OutdatedModule,
    /// The stack has no configuration.
    NoConfiguration,
    /// It does not exist yet, and its own tag declares its id.
    Declared,
    /// It does not exist yet, and an `import` block names its id.
    Imported,
    /// It does not exist yet, and its arguments decide its ARN.
    Named,
    /// The apply replaces its tainted object.
    Tainted,
    /// The apply replaces its object, because its arguments give another ARN.
    Replaced,
    /// The apply renames its object.
    Renamed,
    /// Its provider has another region or account than its recorded ARN.
    OtherRegionOrAccount,
    /// A module call above it gained or lost `count`, and the tool is unknown.
    UnknownTool,
    /// Its block excludes it, but a file that could not be read may move it.
    UnreadFiles,
    /// The configuration asks to destroy its object, but `prevent_destroy` makes the plan fail.
    PreventDestroy,
}

impl PlanReason {
    /// The name in JSON output.
    pub fn name(self) -> &'static str {
        match self {
            PlanReason::Configured => "configured",
            PlanReason::UnknownTags => "not-known",
            PlanReason::DefaultsOnly => "defaults-only",
            PlanReason::NoGantrycdTags => "unspoken",
            PlanReason::TakesNoTags => "takes-no-tags",
            PlanReason::IgnoresChanges => "ignores-changes",
            PlanReason::IgnoresTags => "ignores-tags",
            PlanReason::Inventory => "inventory",
            PlanReason::DataSource => "data-source",
            PlanReason::ArnArgument => "reads",
            PlanReason::Deposed => "deposed",
            PlanReason::InstanceExcluded => "counted-out",
            PlanReason::Removed => "removed",
            PlanReason::Undeclared => "undeclared",
            PlanReason::BlockNotFound => "unfound",
            PlanReason::OutdatedModule => "outdated",
            PlanReason::NoConfiguration => "no-configuration",
            PlanReason::Declared => "declared",
            PlanReason::Imported => "imported",
            PlanReason::Named => "named",
            PlanReason::Tainted => "tainted",
            PlanReason::Replaced => "replaced",
            PlanReason::Renamed => "renamed",
            PlanReason::OtherRegionOrAccount => "other-region-or-account",
            PlanReason::UnknownTool => "unknown-tool",
            PlanReason::UnreadFiles => "unread-files",
            PlanReason::PreventDestroy => "prevent-destroy",
        }
    }

    /// See [`ChangeEvidence::describe_cause`](super::ChangeEvidence::describe_cause).
    pub(super) fn describe_cause(self) -> Option<String> {
        let cause = match self {
            PlanReason::Deposed => "it is deposed",
            PlanReason::InstanceExcluded => "count or for_each excludes it",
            PlanReason::Removed => "a removed block covers it",
            PlanReason::Undeclared => "its block is gone",
            PlanReason::Tainted => "it is tainted",
            PlanReason::Replaced | PlanReason::Renamed => "its name changes",
            _ => return None,
        };
        Some(cause.to_owned())
    }

    /// A sentence without its full stop.
    pub fn describe(self, scheme: &identity::TagScheme) -> String {
        scheme.reword(match self {
            PlanReason::Configured => "from its configured tags",
            PlanReason::UnknownTags => {
                "its configured tags are unknown before the apply, so the recorded ones count"
            }
            PlanReason::DefaultsOnly => {
                "its configured tags depend on the default of a variable, which the environment can \
                 override, so the recorded ones count"
            }
            PlanReason::NoGantrycdTags => "this stack's configuration has no gantrycd tags",
            PlanReason::TakesNoTags => "its type has no tags_all, so no tag reaches the state",
            PlanReason::IgnoresChanges => "ignore_changes keeps recorded tags",
            PlanReason::IgnoresTags => "ignore_tags of its provider may hide its tags",
            PlanReason::Inventory => "an inventory has the identity, but not the tags behind it",
            PlanReason::DataSource => "every plan reads the data source again",
            PlanReason::ArnArgument => "from its arn argument",
            PlanReason::Deposed => "its object is deposed",
            PlanReason::InstanceExcluded => "count, for_each or enabled excludes this instance",
            PlanReason::UnreadFiles => {
                "its block excludes it, but a file that could not be read may move it"
            }
            PlanReason::Removed => "a removed block covers it",
            PlanReason::Undeclared => "the configuration does not declare it",
            PlanReason::BlockNotFound => {
                "its block was not found, but some files could not be read"
            }
            PlanReason::OutdatedModule => {
                "the installed module differs from the called one, so the recorded identity counts \
                 until the next init"
            }
            PlanReason::NoConfiguration => "its stack has no configuration in this workspace",
            PlanReason::Declared => "its own tag declares an id",
            PlanReason::Imported => "an import block names its id",
            PlanReason::Named => "its arguments decide its ARN",
            PlanReason::Tainted => "its object is tainted, so the apply replaces it",
            PlanReason::Replaced => "its arguments give another ARN, so the apply replaces its object",
            PlanReason::PreventDestroy => "the plan fails, because prevent_destroy protects its object",
            PlanReason::Renamed => "the apply renames its object",
            PlanReason::OtherRegionOrAccount => "its provider has another region or account than its object",
            PlanReason::UnknownTool => {
                "a module call gained or lost count, so OpenTofu moves it and Terraform destroys it"
            }
        })
    }
}

impl PlannedOutcome {
    pub(crate) fn new(planned: IdentityAfter, reason: PlanReason) -> Self {
        Self {
            planned,
            reason,
            action: Action::Unknown,
            config: None,
            planned_row: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::claims::RowRef;
    use crate::fixture::Fixture;

    /// The reason for the planned identity of the first row of stack `a`.
    fn reason_name(configuration: &str, row: &str) -> &'static str {
        let text = format!("#- a/main.tf\n{configuration}\n#- a/terraform.tfstate\n{row}\n");
        let snapshot = Fixture::new(&text).snapshot();
        snapshot
            .planned_outcome(RowRef {
                stack: snapshot.stacks[0].id,
                row: 0,
            })
            .reason
            .name()
    }

    #[test]
    fn reasons_of_planned_outcomes() {
        let queue = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";
        let tagged = |tags: &str| format!("resource \"aws_sqs_queue\" \"q\" {{\n  {tags}\n}}");
        let realm =
            |value: &str| format!("tags = {{ \"gantrycd:resource-identity-realm\" = {value} }}");
        let own = tagged(&realm("\"r\""));
        let variable = "variable \"r\" {\n  default = \"r\"\n}\n";
        let ignoring = "provider \"aws\" {\n  ignore_tags {\n    keys = [var.x]\n  }\n}\n";
        let with = |more: &str| format!("{queue} {more}");
        for (configuration, row, expected) in [
            (own.clone(), queue.to_owned(), "configured"),
            (
                format!("{variable}{}", tagged(&realm("var.r"))),
                queue.to_owned(),
                "configured",
            ),
            // The state is stronger evidence than a default.
            (
                format!("{variable}{}", tagged(&realm("var.r"))),
                with("realm=s"),
                "defaults-only",
            ),
            (tagged(&realm("var.x")), queue.to_owned(), "not-known"),
            (tagged(""), queue.to_owned(), "unspoken"),
            (own.clone(), with("untaggable"), "takes-no-tags"),
            (
                tagged(&format!(
                    "{}\n  lifecycle {{\n    ignore_changes = all\n  }}",
                    realm("\"r\"")
                )),
                queue.to_owned(),
                "ignores-changes",
            ),
            (format!("{ignoring}{own}"), queue.to_owned(), "ignores-tags"),
            (tagged("count = 0"), queue.to_owned(), "counted-out"),
            (own.clone(), with("deposed=abcd1234"), "deposed"),
            (
                "removed {\n  from = aws_sqs_queue.q\n}".to_owned(),
                queue.to_owned(),
                "removed",
            ),
            ("locals {}".to_owned(), queue.to_owned(), "undeclared"),
            (
                "resource \"aws_sqs_queue\" {".to_owned(),
                queue.to_owned(),
                "unfound",
            ),
            (
                "data \"aws_sqs_queue\" \"q\" {}".to_owned(),
                format!("data.{queue}"),
                "data-source",
            ),
        ] {
            assert_eq!(
                reason_name(&configuration, &row),
                expected,
                "{configuration}\n{row}"
            );
        }
    }
}
