//! Everything we know about a stack before predicting its next apply.
//!
//! A [`StackContext`] wraps the stack's modules, variables and state, and lazily determines its
//! *toolchain*: whether Terraform or OpenTofu applies it, and with which provider versions. It also
//! caches facts derived from the state's [rows](gantrycd_identity::StateRow), so that they survive
//! edits to the configuration.

use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use arcstr::ArcStr;
use gantrycd_base::cache::DigestBuilder;
use gantrycd_identity::replacement::{
    AppliedArgument, ComparedArgument, ProviderVersion, ReplacementTable,
};
use gantrycd_identity::{Address, Mode, PlacementPart, ProviderRules, StateRow};
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::{
    ResourceId, RowId, StackInput, StackTool, Toolchain, find_provider_version,
};
use gantrycd_inputs::state::{RecordedRow, RecordedRows};
use parking_lot::Mutex;
use rustc_hash::FxHashMap;

use super::query_cache::QueryCache;

/// A stack's inputs, plus cached facts that depend just on its state and toolchain.
#[derive(Clone, Debug)]
pub struct StackContext {
    pub input: StackInput,
    /// The resource instances in the state. This is a private copy, so that unpacking them doesn't
    /// keep them in memory in the state that the workspace shares.
    pub(crate) records: RecordedRows,
    /// What the state reveals about each resource type's support for tags.
    pub(crate) observed_types: Arc<FxHashMap<ArcStr, TagObservation>>,
    pub(crate) state_placement: Arc<StatePlacement>,
    /// Caches results that depend only on the state, and therefore remain valid after an edit.
    pub(crate) state_query_cache: Arc<QueryCache>,
    /// Read from disk the first time a result depends on it, and shared with clones of this
    /// context.
    toolchain: Arc<OnceLock<Toolchain>>,
    /// Provider versions by cloud name, filled in on demand.
    provider_versions: Arc<Mutex<FxHashMap<&'static str, ProviderVersion>>>,
}

/// For each provider and placement part (such as the region), the value that all its resource
/// instances in the state agree on. Filled in on demand.
type StatePlacement = Mutex<FxHashMap<(&'static str, PlacementPart), Option<Arc<str>>>>;

/// A resource instance in the state that shows whether its type supports tags.
#[derive(Clone, Copy, Debug)]
pub(crate) enum TagObservation {
    Taken { record: RowId },
    NotTaken { record: RowId },
}

/// Exposes the fields of `StackInput` directly on the context.
impl Deref for StackContext {
    type Target = StackInput;

    fn deref(&self) -> &StackInput {
        &self.input
    }
}

impl StackContext {
    /// Creates a context. `before` is the context from before an edit, and its cached facts are
    /// reused if the state hasn't changed.
    pub(crate) fn new(input: StackInput, before: Option<&Self>) -> Self {
        let before = before.filter(|it| input.has_same_state(it));
        let observed_types = before.map(|it| it.observed_types.clone());
        let records = before.map_or_else(|| input.temporary_records(), |it| it.records.temporary());
        Self {
            observed_types: observed_types
                .unwrap_or_else(|| observe_types(records.unpack_all()).into()),
            records,
            state_placement: before.map_or_default(|it| it.state_placement.clone()),
            state_query_cache: before.map_or_default(|it| it.state_query_cache.clone()),
            input,
            toolchain: Arc::default(),
            provider_versions: Arc::default(),
        }
    }

    /// Creates a cheaper context that is only suitable for evaluating expressions. Unlike `new`,
    /// this doesn't unpack the state.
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

    /// Creates a context for evaluating the same stack with other inputs.
    pub fn with_input(&self, input: StackInput) -> Self {
        Self::without_observed_types(input).with_toolchain(self.toolchain())
    }

    /// Uses a previously read toolchain instead of reading it again.
    pub(crate) fn with_toolchain(self, toolchain: &Toolchain) -> Self {
        Self {
            toolchain: Arc::new(toolchain.clone().into()),
            ..self
        }
    }

    pub(crate) fn toolchain(&self) -> &Toolchain {
        self.toolchain.get_or_init(|| self.read_toolchain())
    }

    /// Returns the tool that the stack's settings, version file or lock file name.
    pub fn declared_tool(&self) -> Option<StackTool> {
        self.toolchain().tool
    }

    /// Returns the provider version that the next apply will use for a resource type, or `None` if
    /// the provider has no `ReplacementTable`.
    pub(crate) fn provider_version(&self, resource_type: &str) -> Option<ProviderVersion> {
        ReplacementTable::for_type(resource_type)?;
        let rules = ProviderRules::for_type(resource_type);
        let find = || find_provider_version(self, self.toolchain(), rules);
        Some(
            *self
                .provider_versions
                .lock()
                .entry(rules.name)
                .or_insert_with(find),
        )
    }

    /// Lists the arguments that can force replacement of the resource at `address`, given the
    /// provider version in use.
    pub(crate) fn list_compared_arguments(
        &self,
        address: &Address,
    ) -> impl Iterator<Item = &'static ComparedArgument> {
        ComparedArgument::list(address.mode, &address.resource_type)
            .iter()
            .filter_map(|it| it.in_version(|| self.provider_version(&address.resource_type)))
    }

    /// Lists the arguments that can force replacement of a resource instance, each with what the
    /// state says about it.
    pub(crate) fn list_recorded_arguments(
        &self,
        row: &StateRow,
    ) -> impl Iterator<Item = (&'static ComparedArgument, AppliedArgument)> {
        row.compared_arguments().filter_map(|(argument, recorded)| {
            let version = || self.provider_version(&row.address.resource_type);
            Some((argument.in_version(version)?, recorded))
        })
    }

    /// Starts a digest for values that other stacks read, such as outputs. Its seed is unaffected
    /// by most code edits.
    ///
    /// A value may be a password taken from a variable, so the digest is seeded with all of the
    /// stack's variables. As with the stack's cache key, it can then only confirm a guess of every
    /// variable at once.
    pub fn start_value_digest(&self) -> DigestBuilder {
        let mut builder = DigestBuilder::default();
        builder.add((self.id, self.input_variables.digest()));
        builder
    }

    /// Whether Terraform or OpenTofu applies this stack, or `None` if neither its files nor its
    /// state show that.
    pub fn tool(&self) -> Option<StackTool> {
        self.declared_tool().or_else(|| {
            let mut rows = self.real_state()?.managed_rows();
            rows.find_map(|row| StackTool::for_provider(&row.provider))
        })
    }

    /// Whether the results so far are still valid for the toolchain on disk, because it is
    /// unchanged or was never consulted.
    pub fn suits_current_toolchain(&self) -> bool {
        let used = self.toolchain.get();
        used.is_none_or(|used| *used == self.read_toolchain())
    }

    /// Returns a row's entry in the state, or `None` if the next apply will add the row.
    #[inline]
    pub fn record(&self, row: RowId) -> Option<&RecordedRow> {
        self.records.get(row.index())
    }

    /// Iterates over the resource instances in the state. This unpacks all of them, so consider
    /// calling it on [`Stack::temporary`](super::Stack::temporary).
    pub fn records(&self) -> std::slice::Iter<'_, RecordedRow> {
        self.records.unpack_all().iter()
    }

    /// Like `records`, but also yields each `RowId`.
    pub fn records_enumerated(&self) -> impl Iterator<Item = (RowId, &RecordedRow)> + Clone {
        (0..).map(RowId::new).zip(self.records())
    }

    /// Whether an ignore comment opts the resource out of having an identity.
    pub fn is_ignored(&self, resource_id: Option<ResourceId>) -> bool {
        resource_id.is_some_and(|id| self.resource(id).base().is_opted_out())
    }

    /// Lists the `import` blocks that may target `address`, from its own module and the modules
    /// above it.
    pub fn imports_of(&self, address: &Address) -> Vec<BlockRef> {
        let blocks = self
            .tree
            .iter()
            .flat_map(|tree| tree.refactorings_of("import", address));
        blocks.cloned().collect()
    }
}

/// Finds, for each resource type, an instance in the state that shows whether the type supports
/// tags. An instance with `tags_all` takes precedence over one without.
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
