//! Renders an [`Explanation`] as JSON for the `explain` command.
//!
//! The document describes one resource: its identity in the state (`recorded`) and after the next
//! apply (`planned`), its configured tags, and its relations to other stacks. Scripts rely on the
//! keys and values, so they must stay stable even where they differ from the names in the code.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::Timing;
use gantrycd_identity::{IdOrigin, IdentityResult, Section, SectionValue, TagScheme, Trace};
use gantrycd_inputs::project::TagSupport;
use gantrycd_inputs::state::{identity_json, merge_objects, no_identity_json};
use gantrycd_language::eval::Location;
use gantrycd_plan::{Action, IdentityAfter, ResolvedTagValue};
use serde_json::{Value, json};

use super::json::{location_json, row_name_json, timed_state_json};
use super::uses::end_json;
use super::{ConfiguredTag, Explanation, GapRow, MissingOwner, RowRelation};

/// Converts everything known about a resource to a JSON object.
pub fn explanation_json(snapshot: &Snapshot, explanation: &Explanation) -> Value {
    let location = |it: &Location| location_json(snapshot, it);
    let related = |relation, has_timing: fn(Timing) -> bool| -> Vec<Value> {
        let rows = explanation.related(relation, has_timing);
        let states = explanation.read_states.iter().flat_map(|states| &states.0);
        let states =
            states.filter(|(_, timing)| relation == RowRelation::Owner && has_timing(**timing));
        let all = rows.map(Into::into).chain(states.map(|(owner, _)| *owner));
        all.map(|it| row_name_json(snapshot, it)).collect()
    };
    let uses = |relation| {
        let rows = explanation
            .related
            .iter()
            .filter(|it| it.relation == relation);
        rows.map(|related| {
            let attributes =
                json!({ "attributes": related.attributes, "grade": related.confidence.as_str() });
            merge_objects([end_json(&related.end, snapshot), attributes])
        })
        .collect::<Value>()
    };
    let record = explanation.record();
    let report = explanation.report.as_ref();
    let row = report.map(|it| snapshot.row(it.row));
    let recorded = if record.is_some() { row } else { None };
    let claim = recorded.and_then(|row| row.claim.as_ref());
    let origin = claim
        .and_then(|claim| claim.as_ref().ok())
        .map(|claim| claim.origin);
    let looks_up = recorded.and_then(|it| it.lookup.as_deref());
    let state = snapshot.stacks.plan(explanation.stack).state.as_ref();
    let block = explanation.block.as_ref().map(|it| it.header_location());
    let other_realms = explanation.other_realms.iter().map(|related| {
        let realm = related.identity.realm.as_ref().map(|it| it.as_str());
        let fields = json!({ "relation": related.relation.name(), "cloud_identity_realm": realm });
        merge_objects([row_name_json(snapshot, related.row), fields])
    });
    let findings = explanation.findings.iter().map(|finding| {
        let fields = json!({
            "code": finding.code,
            "severity": finding.severity.as_str(),
            "message": finding.message(),
        });
        merge_objects([fields, location(&finding.location)])
    });
    let limits = snapshot.stacks.plan(explanation.stack).exceeded_limits();
    let limits = limits.iter().map(|(limit, source)| {
        merge_objects([json!({ "limit": limit.to_string() }), location(source)])
    });
    let fields = json!({
        "stack": explanation.stack.name(),
        "address": explanation.address.to_string(),
        "relation": explanation.relation.name(),
        "mode": explanation.address.mode.as_str(),
        "type": *explanation.address.resource_type,
        "provider": explanation.provider_source.as_deref(),
        "deposed": record.and_then(|it| it.row.deposed.as_deref()),
        "state": state.map(|it| timed_state_json(snapshot, it)),
        "not_compared": explanation.gap.map(|reason| GapRow::of(reason).code),
        "is_recorded": record.is_some(),
        "source": block.as_ref().map(location),
        "call": explanation.module_call.as_ref().map(location),
        "origin": origin.map(|origin| match origin {
            IdOrigin::Declared => "declared",
            IdOrigin::Discovered => "discovered",
            IdOrigin::Inventory => "unstated",
        }),
        "looks_up": looks_up.map(|identity| identity_json(Some(identity))),
        "recorded": explanation.recorded_trace.as_ref().map(|trace| json!({
            "steps": steps_json(snapshot, explanation, trace),
            "not_reached": trace.unreached_rules.iter().map(|it| it.name).collect::<Vec<_>>(),
        })),
        "planned": planned_json(snapshot, explanation),
        "configured": explanation.tags.as_ref().map(|tags| json!({
            "provider": tags.provider.as_ref().map(|block| location(&block.header_location())),
            "tags": tags.tags.iter().map(|it| tag_json(snapshot, it)).collect::<Vec<_>>(),
            "ignore_changes": tags.ignore_changes.as_ref().map(location),
            "ignore_tags": tags.ignore_tags.as_ref().map(location),
        })),
        "takes_tags": explanation.tag_support.as_ref().map(|(support, evidence)| json!({
            "takes": *support == TagSupport::Map,
            "how": tag_support_value(*support, &explanation.address.resource_type),
            "evidence": evidence.to_string(),
        })),
        "unreached": explanation.unreached_tag.as_ref().map(|tag| json!({
            "declaration": tag.declaration,
            "source": location(&tag.location),
        })),
        "claimed_by": related(RowRelation::Claimant, Timing::is_recorded),
        "claimed_after_apply_by": related(RowRelation::Claimant, Timing::is_planned),
        "overlaps_with": related(RowRelation::Overlapping, |_| true),
        "read_by": related(RowRelation::Reader, Timing::is_recorded),
        "read_after_apply_by": related(RowRelation::Reader, Timing::is_planned),
        "owned_by": related(RowRelation::Owner, Timing::is_recorded),
        "owned_after_apply_by": related(RowRelation::Owner, Timing::is_planned),
        "no_owner": Vec::from_iter(explanation.missing_owners.iter().map(MissingOwner::to_json)),
        "near": other_realms.collect::<Vec<_>>(),
        "findings": findings.collect::<Vec<_>>(),
        "limits": limits.collect::<Vec<_>>(),
    });
    let uses = json!({ "used_by": uses(RowRelation::User), "uses": uses(RowRelation::Used) });
    let endpoint = json!({ "endpoint": explanation.endpoint.as_ref().map(|it| it.to_json()) });
    merge_objects([fields, uses, endpoint, result_json(claim)])
}

/// Returns the identity fields and `no_identity`, the reason for having no identity. Whichever
/// doesn't apply is null.
fn result_json(result: Option<&IdentityResult>) -> Value {
    let identity = result.and_then(|result| result.as_ref().ok());
    let reason = result.and_then(|result| result.as_ref().err());
    merge_objects([
        identity_json(identity),
        json!({ "no_identity": reason.map(no_identity_json) }),
    ])
}

fn steps_json(snapshot: &Snapshot, explanation: &Explanation, trace: &Trace) -> Vec<Value> {
    let comment = explanation.ignore_comment.as_ref();
    let steps = trace.steps.iter().map(|step| {
        let consulted = step.consulted.iter().map(|section| {
            let (value, absent) = match &section.value {
                SectionValue::Text(text) => (Some(&**text), None),
                SectionValue::Absent(how) => (None, Some(how)),
            };
            let comment = if section.section == "comment" {
                comment
            } else {
                None
            };
            json!({
                "section": section.section,
                "key": section.key,
                "value": value,
                "absent": absent,
                "counts": section.is_decisive,
                "source": comment.map(|it| location_json(snapshot, it)),
            })
        });
        let fields = json!({
            "rule": step.rule.name,
            "question": (step.rule.question)(explanation.scheme()),
            "consulted": consulted.collect::<Vec<_>>(),
            "outcome": if step.result.is_some() { "decided" } else { "passed" },
        });
        merge_objects([fields, result_json(step.result.as_ref())])
    });
    steps.collect()
}

fn planned_json(snapshot: &Snapshot, explanation: &Explanation) -> Option<Value> {
    let row = snapshot.row(explanation.report.as_ref()?.row);
    let (outcome, result, looks_up) = match &row.change.identity_after {
        IdentityAfter::Unchanged => ("same", None, None),
        IdentityAfter::Changed(result) => ("changed", Some(result), None),
        IdentityAfter::Reads(identity) => ("changed", None, identity.as_ref()),
        IdentityAfter::UnknownId => ("changed", None, None),
        IdentityAfter::Gone => ("gone", None, None),
    };
    let trace = explanation.planned_trace.as_ref();
    let steps = trace.map(|it| steps_json(snapshot, explanation, it));
    let action = match explanation.replacement_uncertainty {
        Some(_) if matches!(row.change.action, Action::Keep | Action::Update) => Action::Unknown,
        _ => row.change.action,
    };
    // Scripts compare this string, so the backticks around argument names are stripped below.
    let cause = row.change.evidence.describe_cause();
    let fields = json!({
        "outcome": outcome,
        "why": explanation.plan_reason.map_or("plan", |reason| reason.name()),
        "action": action.as_str(),
        "may_replace": explanation.replacement_uncertainty.map(|it| it.describe()),
        "cause": cause.map(|text| text.replace('`', "")),
        "moved_to": row.extras.moved_to.as_ref().map(|it| it.to_string()),
        "looks_up": looks_up.map(|identity| identity_json(Some(identity))),
        "steps": steps.unwrap_or_default(),
    });
    Some(merge_objects([fields, result_json(result)]))
}

fn tag_json(snapshot: &Snapshot, configured: &ConfiguredTag) -> Value {
    let location = |it: &Location| location_json(snapshot, it);
    let with_location = |fields, source| merge_objects([fields, location(source)]);
    let (kind, value, origin) = match &configured.tag.value {
        ResolvedTagValue::Absent => ("absent", None, None),
        ResolvedTagValue::Text(text, origin) => ("text", Some(&**text), origin.as_ref()),
        ResolvedTagValue::Sensitive => ("sensitive", None, None),
        ResolvedTagValue::Unknown(_) => ("unknown", None, None),
    };
    let references = origin.into_iter().flat_map(|it| it.references());
    let references = references
        .map(|step| with_location(json!({ "reference": *step.reference }), &step.location));
    let unknowns = configured.tag.unknown_references().unwrap_or_default();
    let unknowns = unknowns.iter().map(|unknown| {
        let fields = json!({ "reference": *unknown.reference, "why": unknown.reason.to_string() });
        with_location(fields, &unknown.location)
    });
    json!({
        "section": match configured.section {
            Section::Own => "tags",
            Section::Default => "default_tags",
        },
        "key": configured.key,
        "says": kind,
        "value": value,
        "counts": configured.is_effective,
        "key_source": configured.tag.key.as_ref().map(location),
        "source": origin.map(|it| location(&it.location)),
        "computed": origin.is_some_and(|it| it.is_computed),
        "through": references.collect::<Vec<_>>(),
        "unknown": unknowns.collect::<Vec<_>>(),
    })
}

/// Returns the value of `takes_tags.how`. Scripts may compare it, so the released wording must not
/// change.
fn tag_support_value(support: TagSupport, resource_type: &str) -> String {
    let noun = TagScheme::for_type(resource_type).noun;
    match support {
        TagSupport::Map => format!("takes {noun}s"),
        TagSupport::None => format!("takes no {noun}s"),
        TagSupport::Blocks => format!("takes {noun}s as blocks, which gantrycd does not read"),
        TagSupport::Selector => format!("uses its {noun}s to select other objects"),
        TagSupport::Other => format!("has no {noun}s that gantrycd reads"),
    }
}
