//! A stack: a root module, one state of it, and the identity of each resource.

use std::collections::{BTreeSet, HashMap};
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use index_vec::IndexVec;

use crate::identity::{Address, Realm, TagScheme};
use crate::inputs::project::{
    FileStamp, NodeId, ResourceId, RowId, StackInput, StackTool, StateAddress,
};
use crate::language::eval::Location;

use super::evaluation::{LimitUse, StatePlacement};
use super::id_arguments::IdArgument;
use super::resource_config::{ProviderConfig, ResourceConfig};
use super::rows::{PlannedRow, ResolvedRow};
use super::search_index::SearchIndex;
use super::successor::{Successor, SuccessorsByName};
use super::tag_support::ObservedTypes;
use super::{DataFiles, OutputRead, OverlapUse, RemoteState, StackOutputs};

/// A stack with the identity of each resource.
#[derive(Debug)]
pub struct Stack {
    pub(crate) input: StackInput,
    /// One for each recorded row, in the order of the state, then one for each planned row.
    pub rows: IndexVec<RowId, ResolvedRow>,
    /// The resources that the next apply will create.
    pub planned_rows: Vec<PlannedRow>,
    /// The slots, lists and parents of its rows, sorted by row.
    pub(crate) overlap_uses: Arc<[OverlapUse]>,
    /// New objects that have the same type as a removed object.
    pub(crate) successors: Box<[Successor]>,
    pub(super) unplanned_successors: OnceLock<SuccessorsByName>,
    /// Evaluated by the first search.
    pub(super) id_arguments: OnceLock<Vec<IdArgument>>,
    /// The evaluated tags of the resources, if the configuration has gantrycd tags.
    pub resource_configs: Vec<ResourceConfig>,
    /// The evaluated tags of the provider blocks.
    pub provider_configs: Vec<ProviderConfig>,
    /// The address of its own state, if that is known.
    pub state_address: Option<StateAddress>,
    /// The states whose outputs its data sources read.
    pub remote_states: Vec<RemoteState>,
    /// Its references to the outputs of these states, sorted by location.
    pub(crate) output_reads: Vec<OutputRead>,
    /// The positions in `output_reads`, sorted by name. Built by the first search.
    pub(super) reads_by_name: OnceLock<Box<[usize]>>,
    /// Its own outputs.
    pub(crate) outputs: StackOutputs,
    /// All realms of its rows after the next apply.
    pub realms: BTreeSet<Realm>,
    /// The resource types that have tags in the state.
    pub observed_types: Arc<ObservedTypes>,
    /// The placement on which all recorded rows agree, as far as it was needed.
    pub(super) state_placement: Arc<StatePlacement>,
    /// The files that expressions read, with their stamp at that time.
    pub(crate) file_dependencies: Box<[(PathBuf, Option<FileStamp>)]>,
    /// The decoded YAML files among `file_dependencies`. Findings can be located in them.
    pub(crate) data_files: DataFiles,
    /// Whether a file or an input variable mentions a gantrycd tag, or a data file may have one.
    pub(super) mentions_gantrycd: bool,
    /// Modules whose outputs are used elsewhere in the stack, sorted. An edit in one of them
    /// invalidates the whole stack.
    pub(super) modules_with_used_outputs: Box<[NodeId]>,
    /// The declared rows, sorted by resource.
    rows_by_resource: Box<[RowId]>,
    /// Whether a result in one module depends on the resources of all others.
    pub(super) depends_on_all_modules: bool,
    pub(super) limit_use: LimitUse,
    /// Read when a result first depends on it.
    tool: OnceLock<Option<StackTool>>,
    /// Built by the first search.
    search_index: OnceLock<SearchIndex>,
    /// The strictest spelling that the realm at each location must suit. Built by the first fix.
    pub(crate) realm_schemes: OnceLock<HashMap<Location, &'static TagScheme>>,
    /// Whether its objects are in an emulator. Decided by the first fix.
    pub(crate) uses_emulator: OnceLock<bool>,
}

/// The fields of the input can be used like those of the stack.
impl Deref for Stack {
    type Target = StackInput;

    fn deref(&self) -> &StackInput {
        &self.input
    }
}

impl From<StackInput> for Stack {
    fn from(input: StackInput) -> Self {
        Self::new(input)
    }
}

impl Stack {
    /// A stack that is not planned yet.
    pub(crate) fn new(input: StackInput) -> Self {
        Self {
            state_address: input.find_state_address(),
            remote_states: Vec::new(),
            output_reads: Vec::new(),
            reads_by_name: OnceLock::new(),
            outputs: StackOutputs::default(),
            input,
            rows: IndexVec::new(),
            planned_rows: Vec::new(),
            overlap_uses: Arc::default(),
            successors: Box::default(),
            unplanned_successors: OnceLock::new(),
            id_arguments: OnceLock::new(),
            resource_configs: Vec::new(),
            provider_configs: Vec::new(),
            realms: BTreeSet::new(),
            observed_types: Arc::default(),
            state_placement: Arc::default(),
            file_dependencies: Box::default(),
            data_files: DataFiles::new(),
            mentions_gantrycd: false,
            modules_with_used_outputs: Box::default(),
            rows_by_resource: Box::default(),
            depends_on_all_modules: false,
            limit_use: LimitUse::default(),
            tool: OnceLock::new(),
            search_index: OnceLock::new(),
            realm_schemes: OnceLock::new(),
            uses_emulator: OnceLock::new(),
        }
    }

    /// The same with a tool that was read earlier.
    pub(super) fn with_tool(self, tool: Option<StackTool>) -> Self {
        Self {
            tool: tool.into(),
            ..self
        }
    }

    pub(crate) fn file_dependencies_unchanged(&self) -> bool {
        let mut files = self.file_dependencies.iter();
        files.all(|(path, stamp)| FileStamp::from_file_or_directory(path) == *stamp)
            && self.tool.get().is_none_or(|tool| *tool == self.read_tool())
    }

    /// The tool that applies the stack. `None` if only `PATH` decides.
    pub fn tool(&self) -> Option<StackTool> {
        *self.tool.get_or_init(|| self.read_tool())
    }

    /// Whether the results from `before` an edit are valid for the tool of this stack.
    pub(super) fn has_tool_of(&self, before: &Self) -> bool {
        before.tool.get().is_none_or(|tool| *tool == self.tool())
    }

    /// Builds the index for [`Self::rows_of_resource`].
    pub(super) fn index_rows(&mut self) {
        let rows = self.rows.iter_enumerated();
        let mut declared: Vec<_> = rows
            .filter_map(|(at, row)| Some((row.resource_id?, at)))
            .collect();
        declared.sort_unstable();
        self.rows_by_resource = declared.into_iter().map(|(_, at)| at).collect();
    }

    /// The rows that a resource block declares.
    pub(crate) fn rows_of_resource(&self, resource: ResourceId) -> impl Iterator<Item = RowId> {
        let resource_of = |at: &RowId| self.rows[*at].resource_id;
        let from = self
            .rows_by_resource
            .partition_point(|row| resource_of(row) < Some(resource));
        let rows = self.rows_by_resource[from..].iter();
        let rows = rows.take_while(move |row| resource_of(row) == Some(resource));
        rows.copied()
    }

    pub(crate) fn search_index(&self) -> &SearchIndex {
        self.search_index.get_or_init(|| SearchIndex::new(self))
    }

    pub fn address(&self, row: RowId) -> &Address {
        match self.record(row) {
            Some(record) => &record.row.address,
            None => &self.planned_rows[row.index() - self.records().len()].address,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::Fixture;
    use crate::identity::Address;

    #[test]
    fn the_workspace_is_known_unless_a_service_keeps_the_state() {
        let is_known = |settings: &str, name: &str| {
            let text = format!(
                r#"
#- a/main.tf
terraform {{
  {settings} {{}}
}}
resource "aws_vpc" "v" {{
  cidr_block = terraform.workspace
}}
#- .gantrycd/state/a.json
{{"version": 1, "name": "{name}", "resources": [{{"address": "aws_vpc.v", "attributes": {{}}}}]}}
"#
            );
            let snapshot = Fixture::new(&text).snapshot();
            let at = snapshot.stack_id(name);
            let address = Address::parse("aws_vpc.v").unwrap();
            let value = snapshot.argument_value(at.unwrap(), &address, "cidr_block");
            value.unwrap().is_wholly_known()
        };
        assert!(is_known("backend \"s3\"", "a"));
        assert!(is_known("backend \"local\"", "a"));
        assert!(is_known("cloud", "a@dev"));
        assert!(!is_known("cloud", "a"));
        assert!(!is_known("backend \"remote\"", "a"));
    }
}
