//! Defines [`Stack`], our counterpart to the result of `terraform plan` for one root module and one
//! of its states.
//!
//! A stack has a row for each resource instance, which holds its identity and the change that the
//! next apply makes to it. It also records the other states that it reads, its own outputs, and the
//! other facts needed to compare it with other stacks.
//!
//! A *realm* is the optional part of an identity: a tag value that tells apart objects with equal
//! IDs.

use std::collections::{BTreeSet, HashMap};
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use arcstr::ArcStr;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{
    Address, IdHash, IdentityRegistry, Mode, ProviderRules, Realm, ResourceType, StateRow,
    TagScheme,
};
use gantrycd_inputs::project::{ResourceId, RowId, StateAddress};
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::Location;
use index_vec::IndexVec;

use super::change::Action;
use super::configs::{ProviderConfig, ResourceConfig};
use super::content::declares_content;
use super::context::StackContext;
use super::footprint::{ExceededLimits, Footprint};
use super::gap::{KeyGaps, UnidentifiedInstances};
use super::imports::PendingImports;
use super::lookup_name::LookupName;
use super::new_read::NewRead;
use super::outputs::{OutputRead, RemoteState, StackOutputs};
use super::overlap_use::{OverlapUse, overlap_uses_of_row};
use super::place::{ObjectScope, Place};
use super::possible_read::PossibleRead;
use super::query_cache::QueryCache;
use super::related_removals::RelatedRemovals;
use super::resolved_rows::ResolvedRows;
use super::row::ResolvedRow;
use super::scopes::{NewName, ShownScope};
use super::servers::RowServers;
use super::successor::{Successor, Successors};

/// A stack together with the predicted result of its next apply.
#[derive(Clone, Debug)]
pub struct Stack {
    pub(crate) context: StackContext,
    pub rows: ResolvedRows,
    /// The slots, lists and parents that the stack's resources use, sorted by row. These are the
    /// ways in which different resources can conflict, such as a bucket's only policy, a route
    /// table's routes or a record's DNS zone.
    pub overlap_uses: Arc<[OverlapUse]>,
    /// The overlap uses hidden by an ignore comment. They only matter if another stack destroys the
    /// object.
    pub ignored_overlap_uses: Arc<[OverlapUse]>,
    /// The new resources whose identity is unknown, sorted by block.
    pub(crate) unidentified: Box<[UnidentifiedInstances]>,
    /// The names of the `unidentified` resources, where they are comparable.
    pub new_names: Box<[NewName]>,
    /// Replaces `new_names` in a stack that may never be deployed. These only produce notes.
    pub tentative_names: Box<[NewName]>,
    pub imports: PendingImports,
    pub key_gaps: KeyGaps,
    pub(crate) shown_scopes: Box<[ShownScope]>,
    /// New objects that have the same type as a removed object.
    pub successors: Successors,
    /// The scope of each object that exists after a change in a saved plan.
    pub(crate) planned_scopes: Arc<HashMap<Address, ObjectScope>>,
    pub servers: RowServers,
    /// The accounts and regions named by the root module's provider blocks and by the settings.
    pub(crate) provider_places: Box<[Place]>,
    /// The names that resource instances lose in the next apply even though their blocks remain.
    /// The list is sorted.
    pub(crate) ended_names: Box<[(RowId, IdHash)]>,
    /// The data sources that look up an object they haven't read before.
    pub new_reads: Box<[NewRead]>,
    /// The evaluated tags of the resources, if the configuration has gantrycd tags.
    pub resource_configs: Vec<ResourceConfig>,
    /// The evaluated tags of the provider blocks.
    pub provider_configs: Vec<ProviderConfig>,
    /// Where the stack's own state is stored, if known.
    pub state_address: Option<StateAddress>,
    /// The states whose outputs or parameters the stack may evaluate, sorted.
    pub read_states: Arc<[StateAddress]>,
    /// The states whose outputs the stack's data sources read.
    pub remote_states: Vec<RemoteState>,
    /// The references to outputs of `remote_states`, sorted by location.
    pub output_reads: Vec<OutputRead>,
    /// The output references whose state or output name is unknown, sorted.
    pub possible_reads: Vec<(PossibleRead, Location)>,
    /// The outputs of the stack's root module.
    pub outputs: StackOutputs,
    /// The realms that the stack's resource instances will be in after the next apply.
    pub realms: BTreeSet<Realm>,
    pub(crate) footprint: Footprint,
    /// The rows that belong to a resource block, sorted by `ResourceId`.
    rows_by_resource: Box<[RowId]>,
    /// Lazily computed query results, shared by all copies of the stack.
    pub(crate) query_cache: Arc<QueryCache>,
    /// The strictest tag scheme that the realm at each location must satisfy. Built when a fix
    /// first needs it.
    pub realm_schemes: OnceLock<HashMap<Location, &'static TagScheme>>,
    /// Whether a provider endpoint or a resource in the state shows that the stack uses an
    /// emulator.
    pub uses_emulator: bool,
}

/// The results that the planner collects for [`Stack::new`].
#[derive(Default)]
pub(crate) struct StackPlan {
    pub rows: IndexVec<RowId, ResolvedRow>,
    pub overlap_uses: Vec<OverlapUse>,
    pub unidentified: Vec<UnidentifiedInstances>,
    pub new_names: Vec<NewName>,
    pub tentative_names: Vec<NewName>,
    pub imports: PendingImports,
    pub key_gaps: KeyGaps,
    pub shown_scopes: Vec<ShownScope>,
    pub successors: Vec<Successor>,
    pub planned_scopes: HashMap<Address, ObjectScope>,
    pub servers: RowServers,
    pub provider_places: Vec<Place>,
    pub ended_names: Vec<(RowId, IdHash)>,
    pub read_parameters: Vec<ArcStr>,
    pub new_reads: Vec<NewRead>,
    pub resource_configs: Vec<ResourceConfig>,
    pub provider_configs: Vec<ProviderConfig>,
    pub remote_states: Vec<RemoteState>,
    pub output_reads: Vec<OutputRead>,
    pub possible_reads: Vec<(PossibleRead, Location)>,
    pub footprint: Footprint,
}

/// Indices into [`Stack::output_reads`], sorted by output name.
struct ReadsByName(Box<[usize]>);

/// Makes the fields of the context and its input accessible directly on the stack.
impl Deref for Stack {
    type Target = StackContext;

    fn deref(&self) -> &StackContext {
        &self.context
    }
}

impl Stack {
    /// Returns the resource instances in the state that lose their object, a name or an overlap key
    /// in the next apply.
    pub fn losing_rows(&self) -> impl Iterator<Item = RowId> {
        self.rows.indices().take(self.record_count()).filter(|row| {
            let action = self.rows.change(*row).action;
            let mut uses = [&self.overlap_uses, &self.ignored_overlap_uses]
                .into_iter()
                .flat_map(|all| overlap_uses_of_row(all, *row));
            action.removes_object()
                || self
                    .ended_names
                    .binary_search_by_key(row, |it| it.0)
                    .is_ok()
                || action != Action::Forget && uses.any(|used| used.is_removal() || !used.stays())
        })
    }

    /// Whether the next apply adds resources that have no row, because their identity is unknown.
    pub fn has_unidentified_resources(&self) -> bool {
        !self.unidentified.is_empty()
    }

    /// Returns the resource instances whose object has contents, such as data, and is destroyed or
    /// replaced by the next apply. Deposed objects are skipped, because an earlier apply already
    /// replaced them.
    pub fn rows_that_lose_data(&self) -> impl Iterator<Item = RowId> {
        self.rows.indices().filter(|row| self.loses_data(*row))
    }

    /// Whether a resource instance is among [`Self::rows_that_lose_data`].
    pub fn loses_data(&self, id: RowId) -> bool {
        matches!(
            self.rows.change(id).action,
            Action::Destroy | Action::Replace
        ) && self.record(id).is_some_and(|RecordedRow { row, .. }| {
            let resource_type = &row.address.resource_type;
            let block = self.rows.resource_id(id).map(|it| self.resource(it));
            let has_content = ResourceType::find(resource_type).has_content()
                || block.is_some_and(declares_content);
            row.deposed.is_none()
                && row.address.mode == Mode::Managed
                && has_content
                && !row.attributes.holds_no_data
                && !is_only_archived(row)
        })
    }

    /// Returns the rows of the resources that the next apply creates or imports. Not every new
    /// resource has a row.
    pub(crate) fn arriving_rows(&self) -> impl Iterator<Item = RowId> {
        let arriving =
            self.rows
                .unpack_all()
                .iter_enumerated()
                .filter(|(_, row)| match row.change.action {
                    Action::Create | Action::Import => !row.extras.is_tentative,
                    Action::Replace => self.imports.by_address.contains_key(&row.address),
                    _ => false,
                });
        arriving.map(|(id, _)| id)
    }

    pub(crate) fn unidentified_blocks(&self) -> impl Iterator<Item = ResourceId> {
        self.unidentified.iter().map(|instances| instances.block)
    }

    pub(crate) fn new(
        mut context: StackContext,
        mut plan: StackPlan,
        outputs: StackOutputs,
    ) -> Self {
        let read_states = list_read_states(&context, &plan);
        context.input.readable_states = context.readable_states.select(&read_states);
        plan.resource_configs.shrink_to_fit();
        for (position, config) in (0..).zip(&plan.resource_configs) {
            if let Some(row) = config.row {
                plan.rows[row].config_index = Some(position);
            }
        }
        let rows = plan.rows.iter_enumerated();
        let mut declared: Vec<_> = rows
            .filter_map(|(id, row)| Some((row.resource_id?, id)))
            .collect();
        declared.sort_unstable();
        let ignored_overlap_uses = plan
            .overlap_uses
            .extract_if(.., |used| {
                !used.is_removal() && context.is_ignored(plan.rows[used.row].resource_id)
            })
            .collect();
        let claims = plan.rows.iter().filter_map(ResolvedRow::planned_claim);
        Self {
            uses_emulator: uses_emulator(&context, &plan.provider_configs),
            state_address: context.find_state_address(),
            context,
            realms: claims.filter_map(|claim| claim.realm.clone()).collect(),
            rows_by_resource: declared.into_iter().map(|(_, id)| id).collect(),
            rows: plan.rows.into(),
            overlap_uses: plan.overlap_uses.into(),
            ignored_overlap_uses,
            unidentified: plan.unidentified.into(),
            new_names: plan.new_names.into(),
            tentative_names: plan.tentative_names.into(),
            imports: plan.imports,
            key_gaps: plan.key_gaps,
            shown_scopes: plan.shown_scopes.into(),
            successors: Successors::new(plan.successors),
            planned_scopes: plan.planned_scopes.into(),
            servers: plan.servers,
            provider_places: plan.provider_places.into(),
            ended_names: plan.ended_names.into(),
            new_reads: plan.new_reads.into(),
            resource_configs: plan.resource_configs,
            provider_configs: plan.provider_configs,
            read_states,
            remote_states: plan.remote_states,
            output_reads: plan.output_reads,
            possible_reads: plan.possible_reads,
            outputs,
            footprint: plan.footprint,
            query_cache: Arc::default(),
            realm_schemes: OnceLock::new(),
        }
    }

    /// Packs the rows to save memory. A stack with a saved plan is left as it is, because the plan
    /// determines identities that can't be recomputed from the state.
    pub(crate) fn into_packed(mut self, registry: &Arc<IdentityRegistry>) -> Self {
        if self.plan.is_none() {
            let records = self.records.packed();
            self.rows = self.rows.packed(&self.context, &records, registry);
            self.context.records = records;
        }
        self
    }

    /// Returns a copy for processing all rows. The rows that it unpacks are freed when the copy is
    /// dropped.
    pub fn temporary(&self) -> Self {
        let mut copy = self.clone();
        copy.context.records = self.records.temporary();
        copy.rows = self.rows.temporary(&copy.records);
        copy
    }

    /// Whether both stacks come from the same planning run, even if one is a packed copy.
    pub fn is_same_plan(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.query_cache, &other.query_cache)
    }

    /// The number of rows that are currently unpacked.
    pub(crate) fn unpacked_row_count(&self) -> usize {
        let records = self.records.unpacked_count();
        records.max(self.rows.unpacked_count())
    }

    /// Returns a resource instance's evaluated tags, if planning needed them.
    pub fn row_config(&self, row: RowId) -> Option<&ResourceConfig> {
        Some(&self.resource_configs[self.rows.config_index(row)? as usize])
    }

    /// Returns the evaluated tags for an element of [`Self::rows`], if planning needed them.
    pub fn config_of(&self, row: &ResolvedRow) -> Option<&ResourceConfig> {
        Some(&self.resource_configs[row.config_index? as usize])
    }

    /// Returns the realms set by provider blocks and by resources that have no row, with their
    /// locations.
    pub fn realms_without_row<'a>(
        &'a self,
        registry: &'a IdentityRegistry,
    ) -> impl Iterator<Item = (&'a str, Location)> {
        let is_supported = |source: Option<&str>| source.is_some_and(|it| registry.supports(it));
        let providers = self.provider_configs.iter().filter_map(move |provider| {
            let realm = provider.default_tags.realm.as_realm(provider.scheme)?;
            is_supported(provider.source.as_deref()).then_some((realm, &provider.block))
        });
        let configs = self.resource_configs.iter().filter(|it| it.row.is_none());
        let resources = configs.filter_map(move |config| {
            let realm = config.own_tags.realm.as_realm(config.scheme)?;
            let block = self.resource(config.resource_id).base();
            let counts = is_supported(config.provider.source.as_deref()) && !block.is_opted_out();
            counts.then_some((realm, block))
        });
        providers
            .chain(resources)
            .map(|((realm, location), block)| {
                (realm, location.unwrap_or_else(|| block.header_location()))
            })
    }

    /// Returns the rows for the instances of a resource block.
    pub fn rows_of_resource(&self, resource: ResourceId) -> impl Iterator<Item = RowId> {
        let resource_of = |at: &RowId| self.rows.resource_id(*at);
        let from = self
            .rows_by_resource
            .partition_point(|row| resource_of(row) < Some(resource));
        let rows = self.rows_by_resource[from..]
            .iter()
            .take_while(move |row| resource_of(row) == Some(resource));
        rows.copied()
    }

    pub fn address(&self, row: RowId) -> &Address {
        &self.rows[row].address
    }

    /// Returns the addresses of the successors (new objects that may replace a removed one) that
    /// have no row of their own and whose name may match `id`.
    pub(crate) fn unplanned_successors(&self, id: &str) -> impl Iterator<Item = &Address> {
        let unplanned = self.query_cache.get_or_init(|| {
            self.successors
                .without_rows(self.temporary().rows.unpack_all())
        });
        unplanned
            .find(&LookupName::certain(id))
            .into_iter()
            .filter_map(|successor| successor.address.as_ref())
    }

    pub fn related_removals(&self) -> &RelatedRemovals {
        self.query_cache
            .get_or_init(|| RelatedRemovals::new(&self.temporary()))
    }

    /// Returns this stack's references to the output `name` of another state.
    pub fn reads_of_output(
        &self,
        state: &StateAddress,
        name: &str,
    ) -> impl Iterator<Item = &OutputRead> {
        let reads = &self.output_reads;
        let ReadsByName(by_name) = self.query_cache.get_or_init(|| {
            let mut positions: Box<[usize]> = (0..reads.len()).collect();
            positions.sort_by_key(|at| &reads[*at].name);
            ReadsByName(positions)
        });
        let first = by_name.partition_point(|at| *reads[*at].name < *name);
        (by_name[first..].iter().map(move |at| &reads[*at]))
            .take_while(move |read| read.name == name)
            .filter(move |read| *read.state == *state)
    }

    /// Returns the output references whose output name is at exactly `location`.
    pub fn reads_at(&self, location: &Location) -> &[OutputRead] {
        let reads = &self.output_reads;
        let first = reads.partition_point(|read| read.location < *location);
        let end = reads.partition_point(|read| read.location <= *location);
        &reads[first..end]
    }

    /// Returns the limits that were exceeded, leaving part of the stack unknown.
    pub fn exceeded_limits(&self) -> ExceededLimits {
        let cut_call = self.tree.as_ref().and_then(|tree| {
            let (node, limit) = tree.truncated_node?;
            let call = tree.nodes()[node].module.calls.blocks().next()?;
            let location = tree.editable_location(node, call.base().header_location())?;
            Some((limit, location))
        });
        let mut exceeded = self.footprint.exceeded_limits.clone();
        exceeded.extend(cut_call);
        exceeded
    }
}

fn uses_emulator(stack: &StackContext, providers: &[ProviderConfig]) -> bool {
    providers.iter().any(|provider| provider.emulator.is_some())
        || stack.records().any(|RecordedRow { row, .. }| {
            let rules = ProviderRules::for_type(&row.address.resource_type);
            rules.behavior.is_in_emulator(row)
        })
}

fn list_read_states(stack: &StackContext, plan: &StackPlan) -> Arc<[StateAddress]> {
    let units = stack
        .unit
        .iter()
        .filter(|it| !it.dependent_inputs.is_empty() || !it.dependent_pieces.is_empty());
    let dependencies = units.flat_map(|unit| &unit.dependencies);
    let addresses = dependencies
        .map(|dependency| StateAddress::Unit(dependency.directory.to_path_buf()))
        .chain(plan.remote_states.iter().map(|read| read.address.clone()))
        .chain(
            plan.read_parameters
                .iter()
                .cloned()
                .map(StateAddress::Parameter),
        );
    addresses
        .into_iter()
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect()
}

/// Whether an argument such as `archive_on_destroy` makes the provider keep a destroyed object.
fn is_only_archived(row: &StateRow) -> bool {
    let known = OverlapType::find(&row.address.resource_type).into_iter();
    let rules = known.flat_map(|it| &it.rules);
    let mut flags = rules.filter_map(|id| id.rule().survives_with);
    flags.any(|name| row.attributes.text(name).is_some_and(|it| it == "true"))
}
