//! Gathers everything known about one resource: its identity before and after the next apply, the
//! rules and tags that determined it, related resources in other stacks, and its findings.
//!
//! The snapshot doesn't keep all of these details, so the resource's configuration is evaluated
//! again. This module only collects the facts, which `text` and `explanation_json` render for the
//! `explain` command. A resource that is only declared has no row (an instance in the state or
//! plan), so many of the fields are optional.
//!
//! An identity is an ID plus an optional *realm*, a tag value that tells apart objects with equal
//! IDs.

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

/// Everything known about a resource, as shown by `explain`.
pub struct Explanation<'a> {
    pub(crate) stack: StackId,
    /// The resource's address, which may lack instance keys if the resource has no row.
    pub address: Address,
    /// How the resource matched the query.
    pub(crate) relation: Relation,
    /// The resource's identity, or `None` if it is declared but has no row.
    pub(crate) report: Option<ResourceReport<'a>>,
    /// The provider's full source address, if known.
    pub(crate) provider_source: Option<ArcStr>,
    pub(crate) endpoint: Option<EndpointReport>,
    /// The block that declares the resource, or else the `removed` or `import` block that refers to
    /// it.
    pub(crate) block: Option<BlockRef>,
    /// The nearest location that the user can edit, if the block itself isn't editable. For a block
    /// under `.terraform`, this is a module call.
    pub(crate) module_call: Option<Location>,
    /// The ignore comment that opts the block out of having an identity.
    pub(crate) ignore_comment: Option<Location>,
    /// A step-by-step record of the identity rules, as applied to the state.
    pub(crate) recorded_trace: Option<Trace>,
    /// A step-by-step record of the identity rules, as applied to the configured tags.
    pub(crate) planned_trace: Option<Trace>,
    /// Why the next apply does or doesn't change the identity.
    pub(crate) plan_reason: Option<PlanReason>,
    /// Why the resource isn't compared with other stacks.
    pub(crate) gap: Option<GapReason>,
    /// Why we can't tell what the next apply does to the resource.
    pub(crate) uncertainty: Option<Uncertainty>,
    /// Why the next apply might replace the resource. An unknown argument value is only reported if
    /// another stack needs the object.
    pub(crate) replacement_uncertainty: Option<ReplacementUncertainty>,
    /// The configured tags of a managed resource. `None` for a data source, whose tags are only a
    /// filter.
    pub(crate) tags: Option<ConfiguredTags>,
    /// Whether the resource type supports tags, and how we know.
    pub(crate) tag_support: Option<(TagSupport, Evidence)>,
    /// A realm or opt-out in default tags or a shared tag map that has no effect on this resource.
    pub unreached_tag: Option<UnreachedTag>,
    /// The resources that manage, read, use or own the same object, and those whose objects this
    /// resource uses.
    pub(crate) related: Vec<RelatedRow>,
    /// For `terraform_remote_state` and `tfe_outputs`, the stacks whose state is read.
    pub(crate) read_states: Option<ReadStates>,
    /// For `terraform_remote_state` and `tfe_outputs`, the reasons why no known stack owns the
    /// state.
    pub(crate) missing_owners: BTreeSet<MissingOwner>,
    /// The resources with the same ID in a different realm.
    pub(crate) other_realms: Vec<OtherRealmRow<'a>>,
    /// The findings that concern the resource.
    pub(crate) findings: Vec<&'a Finding>,
}

/// The identity and realm tags that a resource receives from its configuration.
pub(crate) struct ConfiguredTags {
    /// The resource's own identity and realm tags, followed by the same two from the provider's
    /// default tags.
    pub tags: [ConfiguredTag; 4],
    /// The provider block that the resource uses.
    pub provider: Option<BlockRef>,
    /// The `ignore_changes` argument, if it may cover the resource's tags.
    pub ignore_changes: Option<Location>,
    /// The provider's `ignore_tags` block, if it may cover the gantrycd tags.
    pub ignore_tags: Option<Location>,
}

/// An identity or realm tag, as configured on the resource or in the default tags.
pub(crate) struct ConfiguredTag {
    /// Whether the tag is the resource's own or one of the provider's defaults.
    pub section: Section,
    pub key: &'static str,
    /// The tag's value and location.
    pub tag: Tag,
    /// Whether the tag takes effect: it is set, known and not overridden, and the resource type
    /// supports tags.
    pub is_effective: bool,
}

impl<'a> Explanation<'a> {
    /// Gathers the facts about `target`. Pass all of the snapshot's `findings`, from which the
    /// relevant ones are selected.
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
            other_realms: report.as_ref().map_or_default(|it| it.other_realms()),
            report,
            findings: Vec::new(),
        };
        explanation.findings = findings
            .iter()
            .filter(|it| explanation.is_affected_by(snapshot, it))
            .collect();
        explanation
    }

    /// Returns the tag keys and terminology that apply to the resource's type.
    pub(super) fn scheme(&self) -> &'static TagScheme {
        TagScheme::for_type(&self.address.resource_type)
    }

    /// Returns the resource's identity according to the state.
    pub(super) fn recorded(&self) -> IdentityStatus<'a> {
        let report = self.report.as_ref();
        report.map_or(IdentityStatus::NotInState, |it| it.recorded)
    }

    /// Returns the resource's entry in the state, if it has one.
    pub(crate) fn record(&self) -> Option<&'a RecordedRow> {
        let report = self.report.as_ref()?;
        report.snapshot.stack(report.row).record(report.row.row)
    }

    /// Lists the related resource instances that have the given `relation` and whose timing
    /// satisfies `has_timing`.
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

    /// Whether a finding names this resource, lies within its block, or points at one of its
    /// effective tags.
    ///
    /// Instances can share a block, so a finding about a duplicate only applies to those that are
    /// involved in it.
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
                && self.finding_affects_identity(snapshot, finding)
    }

    /// Whether a finding at one of the resource's tags is relevant to its identity. An invalid tag
    /// is irrelevant if an earlier identity rule already decided the result.
    fn finding_affects_identity(&self, snapshot: &Snapshot, finding: &Finding) -> bool {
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

/// Lists all rows at the same address as `row`, including deposed objects. A dependency refers to
/// only one of them.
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
    /// Collects a resource's configured tags. If `has_tags` is false, the type doesn't support
    /// tags, so none is marked as effective.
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
