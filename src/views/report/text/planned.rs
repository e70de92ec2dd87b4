//! Writes the "Planned" section of `explain`'s text output.
//!
//! The section shows the identity and realm tags in a resource's configuration and where their
//! values come from. It then states the identity that the resource will have after the next apply,
//! or why that is unknown. This comes either from our own prediction or from a saved Terraform
//! plan.

use gantrycd_base::text::quote;
use gantrycd_identity::{DefaultTagsSyntax, TagScheme};
use gantrycd_plan::{Action, Change, IdentityAfter, PlanReason, ResolvedTagValue};

use super::super::{ConfiguredTag, ConfiguredTags, Explanation, IdentityStatus, Markup};
use super::{EFFECTIVE_MARK, ReportPrinter};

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
        let (own, default) = configured.tags.split_at(2);
        self.write_section(scheme, scheme.own, own, None);
        let provider = match &configured.provider {
            Some(block) => {
                let name = block.block().label().unwrap_or_default().to_owned();
                let location = self.describe_location(&block.header_location());
                format!("from provider {name:?} at {location}")
            }
            None if default
                .iter()
                .any(|tag| tag.tag.unknown_references().is_some()) =>
            {
                "from an unknown provider block".to_owned()
            }
            None => "there is no provider block".to_owned(),
        };
        if scheme.defaults != DefaultTagsSyntax::None {
            self.write_section(scheme, scheme.defaults_name(), default, Some(&provider));
        }
        if let Some(location) = &configured.ignore_changes {
            let location = self.describe_location(location);
            let text = format!("may apply to its {}s ({location})", scheme.noun);
            self.write_inner_field("ignore_changes", &text);
        }
        if let Some(location) = &configured.ignore_tags {
            let location = self.describe_location(location);
            let text = format!(
                "in its provider block may apply to its {}s ({location})",
                scheme.noun
            );
            self.write_inner_field("ignore_tags", &text);
        }
    }

    /// Writes either the resource's own tags or the default tags. For the latter, `provider`
    /// describes the provider block that sets them.
    fn write_section(
        &mut self,
        scheme: &TagScheme,
        label: &str,
        tags: &[ConfiguredTag],
        provider: Option<&str>,
    ) {
        let present: Vec<_> = tags.iter().filter(|it| !it.tag.is_absent()).collect();
        match present[..] {
            [] => {
                let provider = provider
                    .map(|text| format!(" ({text})"))
                    .unwrap_or_default();
                return self
                    .write_inner_field(label, &format!("no gantrycd {}{provider}", scheme.noun));
            }
            // A single unknown reference usually makes both tags unknown, so report it once.
            [a, b]
                if a.tag.unknown_references().is_some()
                    && a.tag.unknown_references() == b.tag.unknown_references() =>
            {
                self.write_inner_field(
                    label,
                    &format!("unknown, so it may include gantrycd {}s", scheme.noun),
                );
                self.write_unknowns(a);
            }
            _ => {
                for (index, tag) in present.into_iter().enumerate() {
                    self.write_tag(if index == 0 { label } else { "" }, tag);
                }
            }
        }
        if let Some(provider) = provider {
            self.write_inner_field("", provider);
        }
    }

    fn write_tag(&mut self, label: &str, configured: &ConfiguredTag) {
        let mark = if configured.is_effective {
            EFFECTIVE_MARK
        } else {
            ""
        };
        let key = configured.key;
        let value = match &configured.tag.value {
            ResolvedTagValue::Text(text, _) => format!("= {text:?}{mark}"),
            ResolvedTagValue::Sensitive => format!("= (sensitive value){mark}"),
            ResolvedTagValue::Unknown(_) => "is unknown".to_owned(),
            ResolvedTagValue::Absent => return,
        };
        self.write_line(&format!("    {label:<14} {key} {value}"));
        if let ResolvedTagValue::Text(_, origin) = &configured.tag.value {
            let Some(origin) = origin else {
                return;
            };
            let verb = if origin.is_computed {
                "computed"
            } else {
                "written"
            };
            let location = self.describe_location(&origin.location);
            self.write_inner_field("", &format!("{verb} at {location}"));
            for step in origin.references() {
                let location = self.describe_location(&step.location);
                self.write_inner_field("", &format!("through {} at {location}", step.reference));
            }
        } else if let Some(key) = &configured.tag.key {
            let location = self.describe_location(key);
            self.write_inner_field("", &format!("its key is at {location}"));
        }
        self.write_unknowns(configured);
    }

    fn write_unknowns(&mut self, configured: &ConfiguredTag) {
        for unknown in configured.tag.unknown_references().unwrap_or_default() {
            let reference = &unknown.reference;
            let location = self.describe_location(&unknown.location);
            self.write_inner_field("", &format!("{reference} {} ({location})", unknown.reason));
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
