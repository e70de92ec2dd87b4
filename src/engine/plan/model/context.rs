//! The part of a stack that exists before it is planned.
//!
//! It has the modules, the variables and the state, and knows whether Terraform or OpenTofu applies
//! them, and with which provider versions.

use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use arcstr::ArcStr;
use gantrycd_base::cache::DigestBuilder;
use gantrycd_identity::replacement::{
    ComparedArgument, ProviderVersion, ReplacementTable, ValueDigest,
};
use gantrycd_identity::{Address, Mode, PlacementPart, ProviderRules, StateRow};
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::{
    ResourceId, RowId, StackInput, StackTool, Toolchain, find_provider_version,
};
use gantrycd_inputs::state::{RecordedRow, RecordedRows};
use parking_lot::Mutex;
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::query_cache::QueryCache;

/// The inputs of a stack, and the facts that follow from its state and its tool alone.
#[derive(Clone, Debug)]
pub struct StackContext {
    pub input: StackInput,
    /// The rows of the state. The workspace shares that state, so it must not keep them unpacked.
    pub(crate) records: RecordedRows,
    /// The tag support of the types in the state.
    pub(crate) observed_types: Arc<FxHashMap<ArcStr, TagObservation>>,
    pub(crate) state_placement: Arc<StatePlacement>,
    /// The results that follow from the state alone, so that an edit leaves them valid.
    pub(crate) state_query_cache: Arc<QueryCache>,
    /// Read when a result first depends on it, also a result of a copy.
    toolchain: Arc<OnceLock<Toolchain>>,
    /// By the name of the cloud, as far as they were needed.
    provider_versions: Arc<Mutex<FxHashMap<&'static str, ProviderVersion>>>,
}

/// The value on which all rows of a provider agree, as far as it was needed.
type StatePlacement = Mutex<FxHashMap<(&'static str, PlacementPart), Option<Arc<str>>>>;

/// A recorded row that shows whether its type takes tags.
#[derive(Clone, Copy, Debug)]
pub(crate) enum TagObservation {
    Taken { record: RowId },
    NotTaken { record: RowId },
}

/// The fields of the input can be used like those of the context.
impl Deref for StackContext {
    type Target = StackInput;

    fn deref(&self) -> &StackInput {
        &self.input
    }
}

impl StackContext {
    /// Creates the context. It shares the facts from `before` an edit if the state is the same.
    pub(crate) fn new(input: StackInput, before: Option<&Self>) -> Self {
        let before = before.filter(|it| input.has_same_state(it));
        let observed_types = before.map(|it| it.observed_types.clone());
        let records = before.map_or_else(|| input.temporary_records(), |it| it.records.temporary());
        Self {
            observed_types: observed_types
                .unwrap_or_else(|| observe_types(records.unpack_all()).into()),
            records,
            state_placement: before
                .map(|it| it.state_placement.clone())
                .unwrap_or_default(),
            state_query_cache: before
                .map(|it| it.state_query_cache.clone())
                .unwrap_or_default(),
            input,
            toolchain: Arc::default(),
            provider_versions: Arc::default(),
        }
    }

    /// A context that serves only to evaluate expressions. It does not load the rows of the state.
    pub(crate) fn without_observed_types(input: StackInput) -> Self {
        Self {
            records: input.temporary_records(),
            input,
            observed_types: Arc::default(),
            state_placement: Arc::default(),
            state_query_cache: Arc::default(),
            toolchain: Arc::default(),
            provider_versions: Arc::default(),
        }
    }

    /// Sets a toolchain that was read earlier.
    pub(crate) fn with_toolchain(self, toolchain: &Toolchain) -> Self {
        Self {
            toolchain: Arc::new(toolchain.clone().into()),
            ..self
        }
    }

    pub(crate) fn toolchain(&self) -> &Toolchain {
        self.toolchain.get_or_init(|| self.read_toolchain())
    }

    /// The version that the next apply uses. `None` for a type of no cloud.
    pub(crate) fn provider_version(&self, resource_type: &str) -> Option<ProviderVersion> {
        let table = ReplacementTable::for_type(resource_type)?;
        let rules = ProviderRules::for_type(resource_type);
        let find = || find_provider_version(self, self.toolchain(), rules, table.version());
        Some(
            *self
                .provider_versions
                .lock()
                .entry(rules.name)
                .or_insert_with(find),
        )
    }

    /// The arguments that can replace an object at this address, with the provider in use.
    pub(crate) fn list_compared_arguments(
        &self,
        address: &Address,
    ) -> impl Iterator<Item = &'static ComparedArgument> {
        ComparedArgument::list(address.mode, &address.resource_type)
            .iter()
            .filter_map(|it| it.in_version(|| self.provider_version(&address.resource_type)))
    }

    /// The arguments that can replace the object of a row, each with its recorded values.
    pub(crate) fn list_recorded_arguments(
        &self,
        row: &StateRow,
    ) -> impl Iterator<Item = (&'static ComparedArgument, SmallVec<[ValueDigest; 4]>)> {
        row.compared_arguments().filter_map(|(argument, recorded)| {
            let version = || self.provider_version(&row.address.resource_type);
            Some((argument.in_version(version)?, recorded))
        })
    }

    /// Starts the digest of values that other stacks read. It stays equal after most edits of the
    /// code. A value can be a password from a variable, so the digest covers all variables: like
    /// the key of the stack in the cache, it confirms only a guess of all of them.
    pub fn start_value_digest(&self) -> DigestBuilder {
        let mut builder = DigestBuilder::default();
        builder.add((self.id, self.input_variables.digest()));
        builder
    }

    /// The tool that applies the stack. `None` if only `PATH` decides.
    pub fn tool(&self) -> Option<StackTool> {
        self.toolchain().tool
    }

    /// Whether the results so far are valid for the toolchain that the files name now.
    pub fn suits_current_toolchain(&self) -> bool {
        let used = self.toolchain.get();
        used.is_none_or(|used| *used == self.read_toolchain())
    }

    /// The recorded row. `None` for a row that the next apply will create.
    #[inline]
    pub fn record(&self, row: RowId) -> Option<&RecordedRow> {
        self.records.get(row.index())
    }

    /// The rows of the state. This call unpacks all of them. See
    /// [`Stack::temporary`](super::Stack::temporary).
    pub fn records(&self) -> std::slice::Iter<'_, RecordedRow> {
        self.records.unpack_all().iter()
    }

    /// The recorded rows with their ids.
    pub fn records_enumerated(&self) -> impl Iterator<Item = (RowId, &RecordedRow)> + Clone {
        (0..).map(RowId::new).zip(self.records())
    }

    /// Whether an ignore comment opts out a resource.
    pub fn is_ignored(&self, resource_id: Option<ResourceId>) -> bool {
        resource_id.is_some_and(|id| self.resource(id).base().is_opted_out())
    }

    /// The `import` blocks that may name an address, in its module and in those above it.
    pub fn imports_of(&self, address: &Address) -> Vec<BlockRef> {
        let blocks = self
            .tree
            .iter()
            .flat_map(|tree| tree.refactorings_of("import", address));
        blocks.cloned().collect()
    }
}

/// Finds a row for each resource type that shows whether the type takes tags.
fn observe_types(records: &[RecordedRow]) -> FxHashMap<ArcStr, TagObservation> {
    let mut observed = FxHashMap::default();
    for (record, RecordedRow { row, .. }) in (0..).map(RowId::new).zip(records) {
        let attributes = &row.attributes;
        let shown = match (row.address.mode, &attributes.tags_all) {
            (Mode::Managed, Some(_)) => TagObservation::Taken { record },
            (Mode::Managed, None) if attributes.is_complete && attributes.tags.is_none() => {
                TagObservation::NotTaken { record }
            }
            _ => continue,
        };
        let known = observed
            .entry(row.address.resource_type.clone())
            .or_insert(shown);
        if let (TagObservation::NotTaken { .. }, TagObservation::Taken { .. }) = (*known, shown) {
            *known = shown;
        }
    }
    observed
}
