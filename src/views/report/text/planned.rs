//! Writes the "Planned" section of `explain`'s text output.
//!
//! The section shows the identity and realm tags in a resource's configuration and where their
//! values come from. It then states the identity that the resource will have after the next apply,
//! or why that is unknown. This comes either from our own prediction or from a saved Terraform
//! plan.

use gantrycd_base::text::quote;
use gantrycd_identity::{Section, TagScheme};
use gantrycd_plan::{Action, Change, IdentityAfter, PlanReason, ResolvedTagValue};

use super::super::{ConfiguredTag, ConfiguredTags, Explanation, IdentityStatus, Markup};
use super::ReportPrinter;

impl ReportPrinter<'_> {
    pub(super) fn write_planned(&mut self, explanation: &Explanation) {
        if explanation.report.is_none() && explanation.tags.is_none() {
            return;
        }
        let scheme = explanation.scheme();
        self.write_heading(&format!(
            "  Planned: {}s in the configuration, and the identity after the next apply",
            scheme.noun
        ));
        if let Some(tags) = &explanation.tags {
            self.write_configured_tags(tags, scheme);
        }
        if let Some((support, evidence)) = &explanation.tag_support {
            let support = support.describe(&explanation.address.resource_type);
            self.write_inner_field("type", &format!("{support} ({evidence})"));
        }
        if let Some(unreached) = &explanation.unreached_tag {
            let location = self.describe_location(&unreached.location);
            let declaration = &unreached.declaration;
            let text = format!("the {declaration} at {location} doesn't apply to this resource");
            self.write_inner_field("", &text);
        }
        let text = match (explanation.plan_reason, &explanation.report) {
            (Some(reason), _) => describe_outcome(explanation, reason),
            (None, Some(report)) => {
                describe_saved_plan_change(&self.snapshot.row(report.row).change, report.planned)
            }
            (None, None) => match self.find_planned_no_identity_reason(explanation) {
                Some(reason) => format!("no identity: {reason} ({})", reason.name()),
                None if self.has_state(explanation) => "unknown until it is created".to_owned(),
                None => "unknown".to_owned(),
            },
        };
        self.write_inner_field("after apply", &text);
        let row = explanation.report.as_ref().map(|it| it.row);
        if let Some(address) = row.and_then(|row| self.snapshot.row(row).extras.moved_to.as_ref()) {
            self.write_inner_field("", &format!("moved to {}", quote(address)));
        }
        for (limit, location) in self
            .snapshot
            .stacks
            .plan(explanation.stack)
            .exceeded_limits()
        {
            let location = self.describe_location(&location);
            let text = format!(
                "the stack exceeds {limit} ({location}), so some of its values are unknown"
            );
            self.write_inner_field("limit", &text);
        }
    }

    fn write_configured_tags(&mut self, configured: &ConfiguredTags, scheme: &TagScheme) {
        for tag in &configured.tags {
            self.write_tag(tag, scheme);
        }
        let ignoring = [
            ("ignore_changes", &configured.ignore_changes),
            ("ignore_tags", &configured.ignore_tags),
        ];
        for (label, location) in ignoring {
            if let Some(location) = location {
                let location = self.describe_location(location);
                let text = format!("may apply to its {}s ({location})", scheme.noun);
                self.write_inner_field(label, &text);
            }
        }
    }

    /// Writes a tag's value, followed by where it is written or why it is unknown.
    fn write_tag(&mut self, configured: &ConfiguredTag, scheme: &TagScheme) {
        let value = match &configured.tag.value {
            ResolvedTagValue::Text(text, _) => format!("= {text:?}"),
            ResolvedTagValue::Sensitive => "= (sensitive value)".to_owned(),
            ResolvedTagValue::Unknown(_) => "is unknown".to_owned(),
            ResolvedTagValue::Absent => return,
        };
        let label = match configured.section {
            Section::Own => scheme.own,
            Section::Default => scheme.defaults_name(),
        };
        let mark = if configured.is_effective {
            "   <- takes effect"
        } else {
            ""
        };
        self.write_line(&format!("    {label:<14} {} {value}{mark}", configured.key));
        if let Some(unknown) = configured.tag.unknown_references().and_then(<[_]>::first) {
            self.write_inner_field("", &format!("{} {}", unknown.reference, unknown.reason));
        } else if let Some(location) = configured.tag.location() {
            let location = self.describe_location(location);
            self.write_inner_field("", &format!("set at {location}"));
        }
    }
}

/// Describes the identity and action according to a saved Terraform plan.
fn describe_saved_plan_change(change: &Change, planned: Option<IdentityStatus>) -> String {
    let status = match (planned, change.action, &change.identity_after) {
        (_, Action::Unknown, _) => return "unknown: the plan doesn't show the result".to_owned(),
        (_, Action::Create, IdentityAfter::UnknownId) => "unknown until it is created".to_owned(),
        (Some(planned), ..) => planned.describe(Markup::Plain),
        (None, ..) => "unchanged".to_owned(),
    };
    let cause = change
        .evidence
        .describe_cause()
        .map(|cause| format!(", because {cause}"));
    format!(
        "{status}: the plan {}s it{}",
        change.action.as_str(),
        cause.unwrap_or_default()
    )
}

/// Describes the identity that we predict after the next apply, and the reason for it.
fn describe_outcome(explanation: &Explanation, reason: PlanReason) -> String {
    let planned = explanation.report.as_ref().and_then(|it| it.planned);
    let report = explanation.report.as_ref();
    let is_table_based =
        report.is_some_and(|it| it.snapshot.row(it.row).change.replacement().is_some());
    let replacement = report.and_then(|it| it.describe_replacement(Markup::Plain));
    match (replacement, planned) {
        (Some(text), None) if explanation.replacement_uncertainty.is_some() => {
            return format!("unknown: {text}");
        }
        (Some(text), None) if is_table_based => return format!("unchanged: {text}"),
        (Some(text), Some(planned)) if is_table_based => {
            return format!("{}: {text}", planned.describe(Markup::Plain));
        }
        _ => {}
    }
    let status = match (planned, reason) {
        (Some(IdentityStatus::NoIdentity(reason)), _) => {
            return format!("no identity: {reason} ({})", reason.name());
        }
        (Some(planned), _) => planned.describe(Markup::Plain),
        (
            None,
            PlanReason::DataSource
            | PlanReason::NoConfiguration
            | PlanReason::BlockNotFound(_)
            | PlanReason::UnknownTool
            | PlanReason::UnreadFiles(_),
        ) => "unknown".to_owned(),
        (None, PlanReason::UnknownTags | PlanReason::DefaultsOnly | PlanReason::IgnoresTags) => {
            "probably unchanged".to_owned()
        }
        (None, _) => "unchanged".to_owned(),
    };
    format!("{status}: {}", reason.describe(explanation.scheme()))
}
