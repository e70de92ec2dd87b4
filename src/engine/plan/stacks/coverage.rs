//! Counts the resources of one stack that are compared, and gives a reason for each other one.
//!
//! ```hcl
//! variable "name" {}
//! resource "aws_s3_bucket" "logs" { bucket = "logs" }
//! resource "aws_s3_bucket" "site" { bucket = var.name }
//! ```
//!
//! If `logs` is applied and `site` is new, only `logs` is compared. `site` could be the bucket of
//! another stack, so it counts in the gap `unknown-value`, with `var.name` as the cause.
//!
//! A resource is compared if it has an identity or a key, and its next apply is predicted. The key
//! of a new resource must also show a second resource for its object, unless that would be
//! harmless.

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

/// The coverage of one stack, if its state is current.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct StackCoverage {
    pub compared: usize,
    pub gaps: BTreeMap<GapReason, GapExtent>,
    /// The types of the resources in these gaps.
    pub uncompared_types: BTreeSet<ArcStr>,
    /// The compared rows that the next apply may replace. Those that other stacks need are a gap.
    pub uncertain_rows: Vec<(RowId, Address)>,
    /// The contents whose state hides the name of their parent. They are a gap while another stack
    /// removes such a parent.
    pub hidden_parents: Vec<(RuleId, Address)>,
}

/// The resources and modules that are not compared for one reason.
#[derive(Clone, Default, PartialEq, Debug, Serialize, Deserialize)]
pub struct GapExtent {
    /// A module without known resources counts as one.
    pub resources: usize,
    /// The module calls that were not read, with the root modules of Terragrunt units.
    pub modules: usize,
    /// The variables, files, providers, scopes or types that cause the gap.
    pub causes: BTreeSet<Box<str>>,
}

impl GapExtent {
    pub fn add_cause(&mut self, cause: &str) {
        if !self.causes.contains(cause) {
            self.causes.insert(cause.into());
        }
    }
}

/// The coverage of one resource.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResourceCoverage {
    Compared,
    NotCompared(GapReason),
    /// It has nothing to compare, or the user opts it out.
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
        // A real plan has all modules, files and variables.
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
                // An instance with another key, such as that of its parent, has a row.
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
            gap.modules += 1;
            gap.resources = gap.resources.max(usize::from(!has_resources));
        }
        for (id, node) in tree.current_nodes() {
            for call in node.module.calls.names().map(|name| (id, name)) {
                if let Some(uncertainty) = Uncertainty::for_call(stack, id, call.1) {
                    let gap = self.gap(uncertainty.gap());
                    gap.modules += 1;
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
            // The workspace lists only the unreadable files of the user.
            let lacks_file = module.missing_files == Some(MissingFiles::Unreadable);
            if lacks_file && paths.is_empty() && !is_editable(&module.directory) {
                paths.push(&module.directory);
            }
            for path in paths {
                let gap = self.gap(GapReason::UnreadableFile);
                gap.add_cause(&relative(&stack.root, path));
            }
        }
    }
}

impl Stack {
    pub fn row_coverage(&self, id: RowId, registry: &IdentityRegistry) -> ResourceCoverage {
        let row = &self.rows[id];
        let record = self.record(id);
        let is_deposed = record.is_some_and(|it| it.row.deposed.is_some());
        if row.address.mode == Mode::Data || is_deposed || self.is_ignored(row.resource_id) {
            return ResourceCoverage::LeftOut;
        }
        // Its cluster alone does not show a second resource for the same object.
        let uses = overlap_uses_of_row(&self.overlap_uses, id)
            .iter()
            .filter(|used| !used.rule().is_for_host() && !used.is_further_key());
        // Nor does the parent of a new resource.
        let is_untested = record.is_none() && !has_harmless_second(&row.address.resource_type);
        let uses = uses.filter(|used| !is_untested || used.rule().finds_second_resource());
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
                    // Terraform 0.12 recorded `provider.aws` in place of a source.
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
            // A value would not help a resource that lacks an id or a key.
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

    /// The gap of a new row that no key compares.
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

    /// Whether an import counts as a gap, because it may not read an argument of its block. Without
    /// a state, the import is probably applied, and the stack has a gap anyway.
    fn is_unconfirmed(&self, import: &PendingImport) -> bool {
        !import.risks.unconfirmed.is_empty() && self.knows_all_rows()
    }

    /// The coverage of the new instances of a block that have no row.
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

    /// Why some instance of a block isn't compared.
    pub fn find_block_gap(
        &self,
        block: ResourceId,
        registry: &IdentityRegistry,
    ) -> Option<GapReason> {
        let mut rows = self.rows_of_resource(block);
        let of_new_instances = self.block_coverage(block, registry).gap();
        of_new_instances.or_else(|| rows.find_map(|row| self.row_coverage(row, registry).gap()))
    }

    /// Whether a resource type manages anything outside of its state, unlike `null_resource`.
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

    /// The provider of a new resource. If its block does not show it, the type does.
    fn provider_source(&self, block: Option<ResourceId>, resource_type: &str) -> ArcStr {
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

/// Whether a second resource of this type with the same arguments does no harm.
fn has_harmless_second(resource_type: &str) -> bool {
    ResourceType::find(resource_type).second_resource.is_some()
}

/// Returns the gap of a new resource, if it has one. A new resource needs no rule if a second one
/// would do no harm.
fn unless_harmless(reason: GapReason, resource_type: &str) -> Option<GapReason> {
    (reason != GapReason::NoRule || !has_harmless_second(resource_type)).then_some(reason)
}

/// Finds the files of a module that have syntax errors. Parsing a whole downloaded module is slow,
/// so only its data sources are checked here. A broken resource has its own gap.
fn find_broken_files(module: &Module) -> impl Iterator<Item = &Arc<ConfigFile>> {
    let files = module.files.iter().filter(|file| {
        !file.is_complete() || is_editable(&file.path) && !file.syntax_errors().is_empty()
    });
    let readers = module.data_sources().filter(|(_, it)| !it.is_complete());
    files.chain(readers.map(|(_, block)| &block.base().file))
}

/// Why a row has no identity, now or after the next apply.
fn refusal(row: &ResolvedRow) -> Option<&NoIdentity> {
    match (&row.change.identity_after, &row.claim) {
        (IdentityAfter::Changed(Err(reason)), _) | (_, Some(Err(reason))) => Some(reason),
        _ => None,
    }
}

/// The usual name of the provider of a type.
fn first_word(resource_type: &str) -> &str {
    resource_type.split('_').next().unwrap_or_default()
}
