//! The inputs of a stack: a root module, one of its states, and the values of its variables.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{FileBoundary, Overlay, ReadLog};
use gantrycd_base::text::Span;
use gantrycd_identity::replacement::ProviderVersion;
use gantrycd_identity::{Address, ProviderRules};
use gantrycd_language::eval::{Location, Value};

use crate::config::{BackendConfig, MergedBlock, Module};
use crate::github::paths::find_repository_root;
use crate::project::discovery::provider_version::find_provider_version;
use crate::project::loading::manifest::allows_only_older;
use crate::project::loading::schemas::{ProviderSchema, locked_providers};
use crate::project::states::state_selection::StateSelection;
use crate::project::{
    AddressOutputs, Completeness, DEFAULT_WORKSPACE, InputVariables, ReadableStates,
    StackDefinition,
};
use crate::settings::{StackScopes, Tool};
use crate::state::RecordedRows;

use super::tool::{StackTool, Toolchain, tool_files};
use super::tree::{ModuleTree, NodeId, ResourceId};

index_vec::define_index_type! {
    /// A row, by its position in its stack. The recorded rows come first, in the order of the state.
    pub struct RowId = u32;
}

/// A definition with the contents of the files that it names. Equal inputs give an equal
/// [`Stack`](gantrycd_plan::Stack).
#[derive(Clone, PartialEq, Debug)]
pub struct StackInput {
    pub definition: Arc<StackDefinition>,
    /// `None` for a stack without configuration.
    pub tree: Option<Arc<ModuleTree>>,
    /// Where the state is stored. `None` without a `backend` or `cloud` block.
    pub backend: Option<Arc<BackendConfig>>,
    pub state_selection: StateSelection,
    pub completeness: Completeness,
    /// The cached schemas of its providers.
    pub schemas: Box<[Arc<ProviderSchema>]>,
    /// The values of its root variables.
    pub input_variables: Arc<InputVariables>,
    pub readable_states: ReadableStates,
    /// It follows from the other fields, and is known before any stack is planned.
    pub address_outputs: Option<Arc<AddressOutputs>>,
    /// Only for a trial: the values that data sources return after the applies of other stacks.
    pub read_values: Option<Arc<BTreeMap<Address, Value>>>,
    /// The root of the workspace.
    pub root: Arc<Path>,
    /// The tool that `gantrycd.hcl` sets for the stack.
    pub tool_setting: Option<Tool>,
    /// The versions of the files that its expressions read.
    pub overlay: Overlay,
    /// The evaluator records each read here: for the plan, and for every later query.
    pub read_log: ReadLog,
    pub scopes: StackScopes,
}

/// The fields of the definition can be used like those of the input.
impl Deref for StackInput {
    type Target = StackDefinition;

    fn deref(&self) -> &StackDefinition {
        &self.definition
    }
}

impl StackInput {
    pub fn file_boundary(&self) -> FileBoundary {
        FileBoundary::new(&self.root, find_repository_root(&self.root))
    }

    /// Reads from files which tool applies the stack. `None` if only `PATH` decides.
    pub fn read_tool(&self) -> Option<StackTool> {
        StackTool::find(self.tool_setting, &self.root, &self.directory)
    }

    /// Whether `required_version` or a version file asks for Terraform 0.11 or older.
    pub fn uses_old_syntax(&self) -> bool {
        self.needs_tool_older_than((0, 12))
    }

    /// Whether `required_version` or a version file rules out this version and all later ones.
    pub fn needs_tool_older_than(&self, version @ (major, minor): (u32, u32)) -> bool {
        let mut required = self
            .module()
            .into_iter()
            .flat_map(|it| it.required_versions());
        required.any(|constraint| allows_only_older(constraint, &format!("{major}.{minor}.0")))
            || self.read_tool().is_some_and(|it| it.is_older_than(version))
    }

    /// Whether the lock file or `required_providers` rules out this version and all later ones.
    pub fn needs_provider_older_than(&self, rules: &ProviderRules, version: &str) -> bool {
        ProviderVersion::parse(version).is_some_and(|version| {
            find_provider_version(self, &self.read_toolchain(), rules, version) < version
        })
    }

    /// Whether a resource without a row certainly is not applied yet.
    pub fn knows_all_rows(&self) -> bool {
        self.plan.is_some() || self.local_state().is_some() || self.is_never_applied()
    }

    pub fn read_toolchain(&self) -> Toolchain {
        Toolchain {
            tool: self.read_tool(),
            providers: locked_providers(&self.directory).into(),
        }
    }

    /// The files that decide which tool applies the stack, if they exist.
    pub fn tool_files(&self) -> Vec<PathBuf> {
        tool_files(&self.root, &self.directory)
    }

    /// Drops the parsed bodies of the root module's blocks.
    pub fn drop_root_bodies(&self) {
        for file in self.module().into_iter().flat_map(|it| &it.files) {
            // Otherwise the check for syntax errors would parse the bodies again.
            file.syntax_errors();
            file.drop_bodies();
        }
    }

    /// Drops the parsed bodies of all modules' blocks.
    pub fn drop_parsed_bodies(&self) {
        let modules = self.tree.iter().flat_map(|tree| tree.distinct_modules());
        let files = modules.flat_map(|module| &module.files);
        files.for_each(|it| it.drop_bodies());
    }

    /// The block of a resource.
    pub fn resource(&self, resource_id: ResourceId) -> &MergedBlock {
        &self.node_module(resource_id.module_node).resources()[resource_id.position()]
    }

    /// The module of a node in the stack's tree.
    pub fn node_module(&self, node: NodeId) -> &Module {
        let tree = self.tree.as_ref().expect("a node belongs to a tree");
        &tree.nodes()[node].module
    }

    /// Whether an ignore comment opts out the resource with this address.
    pub fn has_ignore_comment(&self, address: &Address) -> bool {
        let node = self.tree.as_ref().and_then(|it| it.find(&address.module));
        let module = node.map(|node| self.node_module(node));
        let resource =
            module.and_then(|it| it.resource(address.mode, &address.resource_type, &address.name));
        resource.is_some_and(|resource| resource.base().is_opted_out())
    }

    /// The Terraform workspace, if it is certain. A state of a remote backend may belong to any
    /// workspace, and HCP Terraform has no workspace called `default`.
    pub fn known_workspace(&self) -> Option<&str> {
        let is_used = self.is_declared || self.state.is_some() && self.assumed.is_none();
        let is_known = match &self.backend {
            Some(backend) if backend.is_local() => true,
            Some(backend) if backend.is_cloud() => is_used && &*self.workspace != DEFAULT_WORKSPACE,
            Some(_) => is_used,
            None => is_used || self.has_all_files(),
        };
        is_known.then_some(&*self.workspace)
    }

    /// The rows of its state. Those that the caller unpacks are freed with the result.
    pub fn temporary_records(&self) -> RecordedRows {
        match &self.state {
            Some(state) => state.file.rows.temporary(),
            None => Vec::new().into(),
        }
    }

    /// The number of recorded rows. It unpacks none of them.
    pub fn record_count(&self) -> usize {
        self.state.as_ref().map_or(0, |state| state.file.rows.len())
    }

    /// Whether the stack has a root module, and all files of it were read.
    pub fn has_all_files(&self) -> bool {
        self.tree.is_some() && !self.completeness.files.is_partial()
    }

    /// The root module.
    pub fn module(&self) -> Option<&Arc<Module>> {
        Some(self.tree.as_ref()?.root_module())
    }

    /// The location for problems with the stack's state: its backend block, or the first line of
    /// its first file. A unit shares these with others, so it has its own location.
    pub fn backend_location(&self) -> Option<Location> {
        let module = self.module()?;
        if let Some(unit) = &self.unit
            && module
                .backend()
                .is_none_or(|it| it.file.path.parent() != Some(&self.directory))
        {
            return Some(unit.location.clone());
        }
        if let Some(backend) = module.backend() {
            return Some(Location::new(&backend.file.path, backend.block.header));
        }
        let first_file = module.files.iter().min_by_key(|it| it.path.clone())?;
        let line = first_file
            .source()
            .text()
            .lines()
            .next()
            .unwrap_or_default();
        Some(Location::new(&first_file.path, Span::new(0, line.len())))
    }

    /// The backend block or the first file. If the stack has no configuration, its state.
    pub fn location(&self) -> Option<Location> {
        self.backend_location().or_else(|| {
            let state = self.state.as_ref().map(|state| &state.path);
            let unreadable = self.unreadable.first().map(|state| &state.path);
            Some(Location::new(state.or(unreadable)?, Span::empty_at(0)))
        })
    }
}
