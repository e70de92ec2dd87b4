//! Everything known about one resource. For this, its configuration is evaluated again.

use std::collections::BTreeSet;

use arcstr::ArcStr;
use gantrycd_analysis::{Snapshot, row_coverage};
use gantrycd_checks::{Finding, UnreachedTag, unreached_tag};
use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, Mode, NoIdentity, Section, TagScheme, Trace};
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::{StackId, TagSupport};
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::Location;
use gantrycd_plan::{
    Evidence, GapReason, IdentityAfter, PlanReason, PlannedOutcome, ReplacementUncertainty,
    ResourceConfig, ResourceCoverage, Tag, Uncertainty, find_support, may_ignore_tag_changes,
};

use super::{
    EndpointReport, IdentityStatus, MissingOwner, OtherRealmRow, ReadStates, RelatedRow, Relation,
    ResourceMatch, ResourceReport, RowRelation, related::linked_to_address, related_and_used_rows,
};

/// Everything known about a resource, for `explain`.
pub struct Explanation<'a> {
    pub(crate) stack: StackId,
    /// Its address; without keys if no state has an instance of its block.
    pub address: Address,
    /// How it is related to the query.
    pub(crate) relation: Relation,
    /// Its identity; `None` if it is declared, but neither recorded nor planned.
    pub(crate) report: Option<ResourceReport<'a>>,
    /// Its full provider source, if it is known.
    pub(crate) provider_source: Option<ArcStr>,
    pub(crate) endpoint: Option<EndpointReport>,
    /// The block that declares it; without one, the `removed` or `import` block about it.
    pub(crate) block: Option<BlockRef>,
    /// For a block under `.terraform`: the call of its module that a user can edit.
    pub(crate) module_call: Option<Location>,
    /// The ignore comment that opts its block out.
    pub(crate) ignore_comment: Option<Location>,
    /// The identity rules, applied to the state.
    pub(crate) recorded_trace: Option<Trace>,
    /// The identity rules, applied to the configured tags.
    pub(crate) planned_trace: Option<Trace>,
    /// Why the next apply changes its identity or not.
    pub(crate) plan_reason: Option<PlanReason>,
    /// Why it is not compared with other stacks.
    pub(crate) gap: Option<GapReason>,
    /// Why its next apply is unknown.
    pub(crate) uncertainty: Option<Uncertainty>,
    /// Why its next apply may replace it. An unknown value counts only if another stack needs it.
    pub(crate) replacement_uncertainty: Option<ReplacementUncertainty>,
    /// The configured tags of a managed resource. A data source uses tags as a filter.
    pub(crate) tags: Option<ConfiguredTags>,
    /// Whether its type has tags, and how that is known.
    pub(crate) tag_support: Option<(TagSupport, Evidence)>,
    /// The realm or opt-out in default tags that does not reach it.
    pub unreached_tag: Option<UnreachedTag>,
    /// Rows that claim, read, use or own the same object, and those whose objects it uses.
    pub(crate) related: Vec<RelatedRow>,
    /// For `terraform_remote_state`: the stacks whose state it reads.
    pub(crate) read_states: Option<ReadStates>,
    /// For `terraform_remote_state`: why it, or one of its instances, reads no known stack.
    pub(crate) missing_owners: BTreeSet<MissingOwner>,
    /// Rows with the same id in another realm.
    pub(crate) other_realms: Vec<OtherRealmRow<'a>>,
    /// The findings about it.
    pub(crate) findings: Vec<&'a Finding>,
}

/// The gantrycd tags that the configuration gives a resource.
pub(crate) struct ConfiguredTags {
    /// Both tags in both sections: own before default, identity before realm.
    pub tags: [ConfiguredTag; 4],
    /// The provider block of the resource.
    pub provider: Option<BlockRef>,
    /// The `ignore_changes` that covers its tags, or may do so.
    pub ignore_changes: Option<Location>,
    /// The `ignore_tags` of its provider that covers its tags, or may do so.
    pub ignore_tags: Option<Location>,
}

/// One tag in one section of the configuration.
pub(crate) struct ConfiguredTag {
    /// The section.
    pub section: Section,
    /// The key of the tag.
    pub key: &'static str,
    /// Its value and location.
    pub tag: Tag,
    /// Whether it decides the identity.
    pub is_effective: bool,
}

impl<'a> Explanation<'a> {
    /// Explains a resource. `findings` are those of the snapshot.
    pub fn new(snapshot: &'a Snapshot, findings: &'a [Finding], target: &ResourceMatch) -> Self {
        let stack = snapshot.stacks.plan(target.stack);
        let address = &target.address;
        let row = target.row.map(|at| snapshot.row(at));
        let outcome = target.row.map(|it| snapshot.planned_outcome(it));
        let (plan_reason, planned_row, config) = match outcome {
            Some(PlannedOutcome {
                change,
                planned_row,
                config,
                ..
            }) => (change.reason(), planned_row, config),
            None => (None, None, snapshot.declared_config(target.stack, address)),
        };
        let resource_id = match row {
            Some(row) => row.resource_id,
            None => config.as_ref().map(|it| it.resource_id),
        };
        let block = match resource_id {
            Some(id) => Some(stack.resource(id).base().clone()),
            None => row.and_then(|row| row.extras.refactoring_block.as_deref().cloned()),
        };
        let is_opted_out = block.as_ref().is_some_and(|block| block.is_opted_out());
        let record = target.row.and_then(|it| stack.record(it.row));
        let configured_source = || config.as_ref()?.provider.source.as_deref().map(Into::into);
        let provider_source = record.map_or_else(configured_source, |record| {
            Some(record.row.provider.clone())
        });
        let is_managed = address.mode == Mode::Managed;
        let source = if is_managed {
            provider_source.as_ref()
        } else {
            None
        };
        let tag_support = source.and_then(|it| find_support(stack, &address.resource_type, it));
        let has_tags = tag_support
            .as_ref()
            .is_none_or(|(support, _)| *support == TagSupport::Map);
        let is_gone = row.is_some_and(|it| matches!(it.change.identity_after, IdentityAfter::Gone));
        let tags = match config {
            Some(config) if is_managed && !is_gone => Some(ConfiguredTags::new(
                snapshot,
                target.stack,
                &config,
                has_tags,
            )),
            _ => None,
        };
        let shown_at = resource_id.and_then(|it| snapshot.resource_location(stack, it));
        let header = block.as_ref().map(BlockRef::header_location);
        let report = target.row.map(|it| ResourceReport::new(snapshot, it));
        let read_states = ReadStates::new(snapshot, target.row.as_slice());
        let missing_owners = if read_states.is_none() {
            resource_id
        } else {
            None
        };
        let missing_owners =
            missing_owners.map(|it| MissingOwner::explain(snapshot, stack, it, Some(address)));
        let coverage = match target.row {
            Some(at) => Some(row_coverage(snapshot, at)),
            None => resource_id.map(|id| stack.block_coverage(id, &snapshot.registry)),
        };
        let mut explanation = Self {
            stack: target.stack,
            address: address.clone(),
            relation: target.relation,
            module_call: shown_at
                .filter(|location| header.as_ref().is_some_and(|header| header != location)),
            ignore_comment: block
                .as_ref()
                .and_then(|block| block.ignore_comments().next()),
            block,
            recorded_trace: target.row.and_then(|it| snapshot.trace(it)),
            planned_trace: planned_row
                .map(|row| snapshot.registry.rule_input(&row, is_opted_out).trace()),
            plan_reason,
            gap: coverage.and_then(ResourceCoverage::gap),
            replacement_uncertainty: report
                .as_ref()
                .and_then(ResourceReport::replacement_uncertainty),
            uncertainty: target
                .row
                .and_then(|row| snapshot.row(row).extras.uncertainty.clone()),
            tags,
            tag_support,
            provider_source,
            endpoint: EndpointReport::new(
                snapshot,
                target.stack,
                row.map_or(address, |it| it.planned_address()),
            ),
            unreached_tag: target.row.and_then(|it| unreached_tag(snapshot, it)),
            read_states,
            missing_owners: missing_owners.unwrap_or_default(),
            related: match target.row {
                Some(_) => {
                    related_and_used_rows(snapshot, &rows_at_same_address(snapshot, target.row))
                }
                None => linked_to_address(snapshot, target.stack, address),
            },
            other_realms: report
                .as_ref()
                .map_or_else(Vec::new, |it| it.other_realms()),
            report,
            findings: Vec::new(),
        };
        explanation.findings = findings
            .iter()
            .filter(|it| explanation.is_affected_by(snapshot, it))
            .collect();
        explanation
    }

    /// The spelling of its tags.
    pub(super) fn scheme(&self) -> &'static TagScheme {
        TagScheme::for_type(&self.address.resource_type)
    }

    /// The recorded identity.
    pub(super) fn recorded(&self) -> IdentityStatus<'a> {
        let report = self.report.as_ref();
        report.map_or(IdentityStatus::NotInState, |it| it.recorded)
    }

    /// Its row in the state; `None` before the first apply.
    pub(crate) fn record(&self) -> Option<&'a RecordedRow> {
        let report = self.report.as_ref()?;
        report.snapshot.stack(report.row).record(report.row.row)
    }

    /// The related rows that `relation` and `has_timing` select.
    pub(super) fn related(
        &self,
        relation: RowRelation,
        has_timing: fn(gantrycd_claims::Timing) -> bool,
    ) -> impl Iterator<Item = RowRef> {
        let related = self.related.iter();
        related
            .filter(move |related| related.relation == relation && has_timing(related.timing))
            .filter_map(|it| it.end.row())
    }

    /// Whether a finding names this resource, or is in its block or at one of its tags. A duplicate
    /// concerns only the rows that take part in it.
    fn is_affected_by(&self, snapshot: &Snapshot, finding: &Finding) -> bool {
        let named_stack = finding.stack().filter(|it| snapshot.claims.has_stack(*it));
        let is_named = |stack: StackId, address: &Address| {
            named_stack.is_some_and(|it| snapshot.is_same_state(it, stack))
                && finding.address.as_ref() == Some(&address.to_string())
        };
        if is_named(self.stack, &self.address) {
            return true;
        }
        let is_in_block = self.block.as_ref().is_some_and(|block| {
            block.file.path == finding.location.path
                && block.block().span.contains(finding.location.span)
        });
        if finding.code.starts_with("duplicate-") && named_stack.is_some() {
            let mut claimants = self.related(RowRelation::Claimant, |_| true);
            return (is_in_block || self.module_call.as_ref() == Some(&finding.location))
                && claimants.any(|row| is_named(row.stack, snapshot.address(row)));
        }
        let tags = self.tags.iter().flat_map(|it| &it.tags);
        let mut locations = tags
            .filter(|it| it.is_effective)
            .flat_map(|configured| configured.tag.key.iter().chain(configured.tag.location()));
        is_in_block
            || locations.any(|location| *location == finding.location)
                && self.is_decided_by(snapshot, finding)
    }

    /// Whether a finding at one of its tags affects its identity. A finding about an invalid tag has
    /// no effect if an earlier rule decides.
    fn is_decided_by(&self, snapshot: &Snapshot, finding: &Finding) -> bool {
        let Some(row) = self.report.as_ref().map(|it| snapshot.row(it.row)) else {
            return true;
        };
        let planned = match &row.change.identity_after {
            IdentityAfter::Changed(Err(reason)) => Some(reason.name()),
            _ => None,
        };
        let recorded = row
            .claim
            .as_ref()
            .and_then(|claim| claim.as_ref().err())
            .map(NoIdentity::name);
        NoIdentity::from_name(finding.code, None, self.scheme()).is_none()
            || [recorded, planned].contains(&Some(finding.code))
    }
}

/// A row, and deposed objects at its address. A dependency names only one of them.
fn rows_at_same_address(snapshot: &Snapshot, row: Option<RowRef>) -> Vec<RowRef> {
    let Some(own) = row else {
        return Vec::new();
    };
    snapshot
        .stack(own)
        .rows
        .indices()
        .map(|row| RowRef { row, ..own })
        .filter(|row| snapshot.address(*row) == snapshot.address(own))
        .collect()
}

impl ConfiguredTags {
    /// Reads the tags of a resource. No tag is effective if its type has no tags.
    fn new(snapshot: &Snapshot, stack: StackId, config: &ResourceConfig, has_tags: bool) -> Self {
        let [identity_key, realm_key] = config.scheme.keys();
        let own = &config.own_tags;
        let default = &config.provider.default_tags;
        let tag = |section, key, tag: &Tag, overriding: Option<&Tag>| ConfiguredTag {
            section,
            key,
            tag: tag.clone(),
            is_effective: has_tags
                && !tag.is_absent()
                && tag.unknown_references().is_none()
                && overriding.is_none_or(Tag::is_absent),
        };
        let resource = snapshot.stacks.plan(stack).resource(config.resource_id);
        let ignore_changes = if may_ignore_tag_changes(resource) {
            resource.lifecycle("ignore_changes")
        } else {
            None
        };
        let provider = config.provider.block.clone();
        let ignoring_provider = if config.provider.ignored_tags.may_ignore_gantrycd_tags() {
            provider.as_ref()
        } else {
            None
        };
        ConfiguredTags {
            tags: [
                tag(Section::Own, identity_key, &own.identity, None),
                tag(Section::Own, realm_key, &own.realm, None),
                tag(
                    Section::Default,
                    identity_key,
                    &default.identity,
                    Some(&own.identity),
                ),
                tag(
                    Section::Default,
                    realm_key,
                    &default.realm,
                    Some(&own.realm),
                ),
            ],
            ignore_changes: ignore_changes
                .map(|argument| Location::new(&argument.file.path, argument.value.span)),
            ignore_tags: ignoring_provider.map(|provider| {
                let body = provider.body();
                let block = body.blocks("ignore_tags").next();
                let span = block.map_or(provider.block().header, |it| it.header);
                Location::new(&provider.file.path, span)
            }),
            provider,
        }
    }
}
