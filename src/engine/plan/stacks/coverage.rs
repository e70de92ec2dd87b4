//! Counts how many of a stack's resources can be compared with other stacks, and records why the
//! rest can't, so that reports can say what wasn't checked. The resources skipped for one reason
//! form a [gap](crate::GapReason).
//!
//! ```hcl
//! variable "name" {}
//! resource "aws_s3_bucket" "logs" { bucket = "logs" }
//! resource "aws_s3_bucket" "site" { bucket = var.name }
//! ```
//!
//! If `logs` has been applied and `site` is new, only `logs` is compared. `site` could be another
//! stack's bucket, so it falls into the `unknown-value` gap, with `var.name` as the cause.
//!
//! A [row](gantrycd_identity::StateRow) is compared if its next apply can be predicted and it has
//! either an identity or an overlap key, which matches up resources that write to the same thing,
//! such as one bucket's policy. For a new resource, the key must also be able to detect a second
//! resource for the same object, unless a second one would be harmless.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::overlap::RuleId;
use gantrycd_identity::{
    Address, IdentityRegistry, Mode, NoIdentity, ProviderRules, ResourceType, Support,
};
use gantrycd_inputs::config::{ConfigFile, MissingFiles, Module};
use gantrycd_inputs::project::{ModuleTree, ResourceId, RowId, is_editable, relative};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use crate::evaluation::{ModuleCall, find_unread_call};
use crate::model::{
    GapReason, IdentityAfter, PendingImport, ResolvedRow, Stack, Uncertainty,
    UnidentifiedInstances, overlap_uses_of_row,
};

/// How much of one stack can be compared, assuming that its state is up to date.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct StackCoverage {
    pub compared: usize,
    pub gaps: BTreeMap<GapReason, GapExtent>,
    /// The types of the resources counted in `gaps`.
    pub uncompared_types: BTreeSet<ArcStr>,
    /// Compared resource instances that the next apply may or may not replace. Each is reported as
    /// not checked if another stack depends on it.
    pub uncertain_rows: Vec<(RowId, Address)>,
    /// Child resources whose parent's name is hidden in the state. They are reported as not checked
    /// when another stack removes a parent of that kind.
    pub hidden_parents: Vec<(RuleId, Address)>,
}

/// The resources and modules that couldn't be compared for one particular reason.
#[derive(Clone, Default, PartialEq, Debug, Serialize, Deserialize)]
pub struct GapExtent {
    /// The number of resource instances. A module whose resources are unknown is counted as one.
    pub resources: usize,
    /// The variables, files, providers, scopes or resource types responsible for the gap.
    pub causes: BTreeSet<Box<str>>,
}

impl GapExtent {
    pub fn add_cause(&mut self, cause: &str) {
        if !self.causes.contains(cause) {
            self.causes.insert(cause.into());
        }
    }
}

/// Whether a resource can be compared with those of other stacks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResourceCoverage {
    Compared,
    NotCompared(GapReason),
    /// The resource isn't counted, because there is nothing to compare or the user opted it out.
    LeftOut,
}

impl ResourceCoverage {
    pub fn gap(self) -> Option<GapReason> {
        match self {
            Self::NotCompared(reason) => Some(reason),
            Self::Compared | Self::LeftOut => None,
        }
    }
}

impl StackCoverage {
    pub(crate) fn new(stack: &Stack, registry: &IdentityRegistry) -> Self {
        let mut coverage = Self {
            hidden_parents: stack.key_gaps.hidden_parents.clone(),
            ..Self::default()
        };
        let mut calls_with_rows = FxHashSet::default();
        for (id, row) in stack.rows.unpack_all().iter_enumerated() {
            match stack.row_coverage(id, registry) {
                ResourceCoverage::Compared => {
                    coverage.compared += 1;
                    if row.extras.replacement_uncertainty.is_some() {
                        coverage.uncertain_rows.push((id, row.address.clone()));
                    }
                }
                ResourceCoverage::NotCompared(reason) => {
                    coverage.add_resources(reason, &row.address.resource_type, 1);
                    let tree = stack.tree.as_deref();
                    calls_with_rows
                        .extend(tree.and_then(|it| find_unread_call(it, row.planned_address())));
                }
                ResourceCoverage::LeftOut => {}
            }
        }
        for instances in &stack.unidentified {
            coverage.add_new_instances(stack, instances, registry);
        }
        for (address, import) in &stack.imports.by_address {
            if stack.is_unconfirmed(import) {
                let gap = coverage.gap(GapReason::UnconfirmedImport);
                for path in &import.risks.unconfirmed {
                    gap.add_cause(&format!("{}.{path}", address.resource_type));
                }
            }
        }
        for limit in stack.exceeded_limits().keys() {
            coverage.gap(GapReason::Limit).add_cause(&limit.to_string());
        }
        let endpoints = &stack.key_gaps.missing_scopes;
        if let Some(gap) = coverage.gaps.get_mut(&GapReason::UnknownEndpoint) {
            endpoints.iter().for_each(|key| gap.add_cause(key.as_str()));
        }
        // These gaps don't apply to a saved plan, since Terraform had every module, file and
        // variable.
        if let Some(tree) = stack.tree.as_deref()
            && stack.plan.is_none()
        {
            coverage.add_unread_modules(stack, tree, &calls_with_rows);
            coverage.add_unreadable_files(stack, tree);
            coverage.add_outside_reads(stack);
            for name in &stack.footprint.unset_variables {
                let gap = coverage.gap(GapReason::UnknownValue);
                gap.add_cause(&format!("var.{name}"));
            }
        }
        coverage
    }

    fn add_new_instances(
        &mut self,
        stack: &Stack,
        instances: &UnidentifiedInstances,
        registry: &IdentityRegistry,
    ) {
        let count = stack.count_without_row(instances);
        match stack.block_coverage(instances.block, registry) {
            ResourceCoverage::Compared => self.compared += count,
            ResourceCoverage::NotCompared(reason) => {
                self.add_resources(reason, stack.resource_type(instances.block), count);
                // `count` excludes instances that have a row because of an overlap key, such as
                // their parent's. The causes apply to those too.
                let mut rows = stack.rows_of_resource(instances.block);
                let is_in_gap = |row| stack.row_coverage(row, registry).gap() == Some(reason);
                if reason == instances.gap.reason && (count > 0 || rows.any(is_in_gap)) {
                    let gap = self.gap(reason);
                    (instances.gap.causes.iter()).for_each(|cause| gap.add_cause(cause));
                }
            }
            ResourceCoverage::LeftOut => {}
        }
    }

    fn gap(&mut self, reason: GapReason) -> &mut GapExtent {
        self.gaps.entry(reason).or_default()
    }

    fn add_resources(&mut self, reason: GapReason, resource_type: &str, count: usize) {
        if count == 0 {
            return;
        }
        if !self.uncompared_types.contains(resource_type) {
            self.uncompared_types.insert(resource_type.into());
        }
        let gap = self.gap(reason);
        gap.resources += count;
        match reason {
            GapReason::NoRule => gap.add_cause(resource_type),
            GapReason::UnsupportedProvider => gap.add_cause(first_word(resource_type)),
            _ => {}
        }
    }

    fn add_unread_modules(
        &mut self,
        stack: &Stack,
        tree: &ModuleTree,
        calls_with_rows: &FxHashSet<ModuleCall>,
    ) {
        if let Some(gap) = stack.unit.as_ref().and_then(|unit| unit.gap) {
            let has_resources = self.compared > 0 || !tree.root_module().resources().is_empty();
            let gap = self.gap(gap.into());
            gap.resources = gap.resources.max(usize::from(!has_resources));
        }
        for (id, node) in tree.current_nodes() {
            for call in node.module.calls.names().map(|name| (id, name)) {
                if let Some(uncertainty) = Uncertainty::for_call(stack, id, call.1) {
                    let gap = self.gap(uncertainty.gap());
                    gap.resources += usize::from(!calls_with_rows.contains(&call));
                }
            }
        }
    }

    fn add_outside_reads(&mut self, stack: &Stack) {
        let of_unit = stack.unit.iter().flat_map(|unit| &unit.outside_readers);
        for reader in stack.footprint.outside_readers.iter().chain(of_unit) {
            let reader = relative(&stack.root, reader);
            let cause = format!("{reader} reads a file outside the repository");
            self.gap(GapReason::UnknownValue).add_cause(&cause);
        }
    }

    fn add_unreadable_files(&mut self, stack: &Stack, tree: &ModuleTree) {
        let mut seen = FxHashSet::default();
        let modules = tree.current_nodes().map(|(_, node)| &node.module);
        let modules = modules.filter(|module| seen.insert(Arc::as_ptr(module)));
        for module in modules {
            let mut paths: Vec<_> = find_broken_files(module).map(|file| &file.path).collect();
            // The workspace already reports the user's own unreadable files, but not those in
            // downloaded modules.
            let lacks_file = module.missing_files == Some(MissingFiles::Unreadable);
            if lacks_file && paths.is_empty() && !is_editable(&module.directory) {
                paths.push(&module.directory);
            }
            for path in paths {
                let mut generated = stack.unit.iter().flat_map(|it| &it.generated);
                if generated.any(|it| it.file.path == *path && it.has_holes()) {
                    self.gap(GapReason::UnknownValue);
                } else {
                    let gap = self.gap(GapReason::UnreadableFile);
                    gap.add_cause(&relative(&stack.root, path));
                }
            }
        }
    }
}

impl Stack {
    /// Decides whether a resource instance can be compared with other stacks, and if not, why.
    pub fn row_coverage(&self, id: RowId, registry: &IdentityRegistry) -> ResourceCoverage {
        let row = &self.rows[id];
        let record = self.record(id);
        let is_deposed = record.is_some_and(|it| it.row.deposed.is_some());
        if row.address.mode == Mode::Data || is_deposed || self.is_ignored(row.resource_id) {
            return ResourceCoverage::LeftOut;
        }
        // Knowing which cluster or server a resource is on isn't enough to detect a second resource
        // for the same object.
        let uses = overlap_uses_of_row(&self.overlap_uses, id)
            .iter()
            .filter(|used| !used.rule().is_for_host() && !used.is_alternative_key());
        // For a new resource, knowing its parent isn't enough either.
        let is_untested = record.is_none() && !has_harmless_duplicates(&row.address.resource_type);
        let uses = uses.filter(|used| !is_untested || used.rule().detects_duplicates());
        let has_id = row.recorded_claim().or(row.predicted_claim()).is_some()
            || row.extras.short_id.is_some();
        let has_only_lookups = !has_id && uses.clone().all(|used| used.has_lookup());
        let mut gap = has_only_lookups.then_some(GapReason::NoState);
        if !has_id && uses.count() == 0 {
            let resource_type = &row.address.resource_type;
            let source = match record {
                Some(record) => record.row.provider.clone(),
                None => self.provider_source(row.resource_id, resource_type),
            };
            gap = match (registry.support(resource_type, &source), refusal(row)) {
                (Support::NothingToCompare, _) | (_, Some(NoIdentity::OptedOutByTag(_))) => {
                    return ResourceCoverage::LeftOut;
                }
                (Support::NoRules, _) => {
                    // Terraform 0.12 recorded `provider.aws` instead of a source address.
                    let is_legacy = !source.contains('/')
                        && ProviderRules::for_type(resource_type).has_identities();
                    let reason = if is_legacy {
                        GapReason::LegacyProvider
                    } else {
                        GapReason::UnsupportedProvider
                    };
                    return ResourceCoverage::NotCompared(reason);
                }
                (Support::Rules, Some(NoIdentity::OlderInventory)) => Some(GapReason::OldState),
                (
                    Support::Rules,
                    Some(NoIdentity::MalformedRealm(_) | NoIdentity::IdentityInDefaultTags(_)),
                ) => Some(GapReason::InvalidTag),
                (Support::Rules, _) => match self.key_gaps.by_row.get(&id) {
                    Some(None) => return ResourceCoverage::LeftOut,
                    Some(reason) => *reason,
                    None if record.is_none() => self.explain_new_row(row),
                    None => Some(GapReason::NoRule),
                },
            };
        }
        let gap = match row.extras.uncertainty.as_ref().map(Uncertainty::gap) {
            // Prefer the earlier reason, since supplying a value wouldn't help a resource that has
            // no ID or key.
            Some(GapReason::UnknownValue) => gap.or(Some(GapReason::UnknownValue)),
            Some(unread) => Some(unread),
            None => gap.or_else(|| *self.key_gaps.by_row.get(&id)?),
        };
        let import = self.imports.by_address.get(&row.address);
        if gap.is_none() && import.is_some_and(|it| self.is_unconfirmed(it)) {
            return ResourceCoverage::NotCompared(GapReason::UnconfirmedImport);
        }
        gap.map_or(ResourceCoverage::Compared, ResourceCoverage::NotCompared)
    }

    /// Explains why a new resource instance with no identity or usable key isn't compared. Returns
    /// `None` if it needs no comparison.
    fn explain_new_row(&self, row: &ResolvedRow) -> Option<GapReason> {
        let instances = row.resource_id.and_then(|id| self.find_unidentified(id));
        let reason = instances.map_or(GapReason::NoRule, |it| it.gap.reason);
        unless_harmless(reason, &row.address.resource_type)
    }

    fn find_unidentified(&self, block: ResourceId) -> Option<&UnidentifiedInstances> {
        let position = self
            .unidentified
            .binary_search_by_key(&block, |it| it.block);
        Some(&self.unidentified[position.ok()?])
    }

    /// Whether an import is reported as not checked because it may fail to read an argument that
    /// its block sets. Without state this is false: the import has probably been applied already,
    /// and the missing state is reported anyway.
    fn is_unconfirmed(&self, import: &PendingImport) -> bool {
        !import.risks.unconfirmed.is_empty() && self.knows_all_rows()
    }

    /// Returns the coverage of a block's new instances that have no row because their identity is
    /// unknown.
    pub fn block_coverage(&self, id: ResourceId, registry: &IdentityRegistry) -> ResourceCoverage {
        let instances = match self.find_unidentified(id) {
            Some(instances) if !self.is_ignored(Some(id)) && !instances.are_opted_out => instances,
            _ => return ResourceCoverage::LeftOut,
        };
        let resource_type = self.resource_type(id);
        let source = self.provider_source(Some(id), resource_type);
        let gap = match registry.support(resource_type, &source) {
            Support::NothingToCompare => return ResourceCoverage::LeftOut,
            Support::NoRules => Some(GapReason::UnsupportedProvider),
            Support::Rules if self.resource(id).is_complete() => {
                unless_harmless(instances.gap.reason, resource_type)
            }
            Support::Rules => Some(GapReason::UnreadableFile),
        };
        gap.map_or(ResourceCoverage::Compared, ResourceCoverage::NotCompared)
    }

    /// Returns the reason that some instance of a block isn't compared, if there is one.
    pub fn find_block_gap(
        &self,
        block: ResourceId,
        registry: &IdentityRegistry,
    ) -> Option<GapReason> {
        let mut rows = self.rows_of_resource(block);
        let of_new_instances = self.block_coverage(block, registry).gap();
        of_new_instances.or_else(|| rows.find_map(|row| self.row_coverage(row, registry).gap()))
    }

    /// Whether every instance of a block is compared, if only by its arguments.
    pub fn compares_all_instances(&self, block: ResourceId, registry: &IdentityRegistry) -> bool {
        let mut rows = self.rows_of_resource(block);
        (self.find_unidentified(block)).is_none_or(|it| self.count_without_row(it) == 0)
            && rows.all(|row| self.row_coverage(row, registry).gap().is_none())
    }

    /// Whether a resource type manages anything outside the state, which `null_resource`, for
    /// example, doesn't.
    pub fn has_objects(&self, resource_type: &str, registry: &IdentityRegistry) -> bool {
        let source = self.provider_source(None, resource_type);
        !matches!(
            registry.support(resource_type, &source),
            Support::NothingToCompare
        )
    }

    fn count_without_row(&self, instances: &UnidentifiedInstances) -> usize {
        let rows = self.rows_of_resource(instances.block);
        let counted = rows
            .map(|id| &self.rows[id])
            .filter(|row| row.has_only_keys() || row.extras.is_tentative);
        instances.count.saturating_sub(counted.count())
    }

    fn resource_type(&self, id: ResourceId) -> &str {
        self.resource(id).base().block().label().unwrap_or_default()
    }

    /// Returns a new resource's provider source address. If the configuration doesn't determine it,
    /// it is inferred from the resource type.
    pub fn provider_source(&self, block: Option<ResourceId>, resource_type: &str) -> ArcStr {
        let configured = block.and_then(|id| {
            let module = &self.tree.as_ref()?.nodes()[id.module_node].module;
            module.provider_source(&module.provider_of(self.resource(id))?.name)
        });
        let source = configured.or_else(|| ProviderRules::for_type(resource_type).public_source());
        let implied = || {
            format!(
                "registry.terraform.io/hashicorp/{}",
                first_word(resource_type)
            )
        };
        source.unwrap_or_else(implied).into()
    }
}

/// Whether it is harmless to declare a second resource of this type with the same arguments.
fn has_harmless_duplicates(resource_type: &str) -> bool {
    ResourceType::find(resource_type).second_resource.is_some()
}

/// Returns `reason`, unless it is `NoRule` for a type whose duplicates are harmless and which
/// therefore needs no rule.
fn unless_harmless(reason: GapReason, resource_type: &str) -> Option<GapReason> {
    (reason != GapReason::NoRule || !has_harmless_duplicates(resource_type)).then_some(reason)
}

/// Finds the files in a module that are incomplete or have syntax errors. Fully parsing a
/// downloaded module is slow, so only its data source bodies are checked here. A broken resource
/// block is reported separately.
fn find_broken_files(module: &Module) -> impl Iterator<Item = &Arc<ConfigFile>> {
    let files = module.files.iter().filter(|file| {
        !file.is_complete() || is_editable(&file.path) && !file.syntax_errors().is_empty()
    });
    let readers = module.data_sources().filter(|(_, it)| !it.is_complete());
    files.chain(readers.map(|(_, block)| &block.base().file))
}

/// Returns the reason that a resource instance has no identity, either after the next apply or in
/// the state.
fn refusal(row: &ResolvedRow) -> Option<&NoIdentity> {
    match (&row.change.identity_after, &row.claim) {
        (IdentityAfter::Changed(Err(reason)), _) | (_, Some(Err(reason))) => Some(reason),
        _ => None,
    }
}

/// Returns a resource type's prefix, which is usually the provider name: `aws` for `aws_vpc`.
fn first_word(resource_type: &str) -> &str {
    resource_type.split('_').next().unwrap_or_default()
}
