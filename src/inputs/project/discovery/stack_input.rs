//! Bundles everything needed to predict one stack's next apply: its module tree, backend, variable
//! values, provider schemas and state. This is what discovery hands to the planner.
//!
//! Because the prediction is determined by these inputs, the analysis can compare them to tell
//! which stacks need to be planned again after an edit.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{FileBoundary, Overlay, ReadLog};
use gantrycd_base::text::Span;
use gantrycd_identity::replacement::ProviderVersion;
use gantrycd_identity::{Address, ProviderRules, StateRow};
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
use crate::state::{RecordedRows, StateFormat};

use super::tool::{StackTool, Toolchain, tool_files};
use super::tree::{ModuleTree, NodeId, ResourceId};

index_vec::define_index_type! {
    /// Identifies a row by its position within its stack. The rows in the state come first, in
    /// their original order.
    pub struct RowId = u32;
    MAX_INDEX = u32::MAX as usize;
}

/// A stack's definition together with the contents of the files it refers to. Equal inputs produce
/// an equal [`Stack`](gantrycd_plan::Stack).
#[derive(Clone, PartialEq, Debug)]
pub struct StackInput {
    pub definition: Arc<StackDefinition>,
    /// The module tree, or `None` for a stack without configuration.
    pub tree: Option<Arc<ModuleTree>>,
    /// Where the state is stored, or `None` if no backend is configured.
    pub backend: Option<Arc<BackendConfig>>,
    pub state_selection: StateSelection,
    pub completeness: Completeness,
    /// The cached schemas of the stack's providers.
    pub schemas: Box<[Arc<ProviderSchema>]>,
    /// The values of the root module's variables.
    pub input_variables: Arc<InputVariables>,
    /// The files outside the repository that supply the stack with values, which must not be shown.
    pub external_files: Arc<BTreeSet<Arc<Path>>>,
    pub readable_states: ReadableStates,
    /// The outputs that contain the address of a cluster or server. They're derived from the other
    /// fields before any stack is planned.
    pub address_outputs: Option<Arc<AddressOutputs>>,
    /// The values that data sources will return once other stacks have been applied. This is only
    /// set when simulating those applies.
    pub read_values: Option<Arc<BTreeMap<Address, Value>>>,
    /// The workspace root.
    pub root: Arc<Path>,
    /// Whether `gantrycd.hcl` selects Terraform or OpenTofu for the stack.
    pub tool_setting: Option<Tool>,
    /// The file versions to use when an expression reads a file.
    pub overlay: Overlay,
    /// A log of the files that the evaluator reads, both while planning and in later queries.
    pub read_log: ReadLog,
    pub scopes: StackScopes,
}

/// Makes the definition's fields and methods available directly on the input.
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

    /// Determines from the settings and the files on disk whether Terraform or OpenTofu applies the
    /// stack. Returns `None` if that depends only on `PATH`.
    pub fn read_tool(&self) -> Option<StackTool> {
        StackTool::find(self.tool_setting, &self.root, &self.directory)
    }

    /// Whether `required_version` or a version file requires Terraform 0.11 or older.
    pub fn uses_old_syntax(&self) -> bool {
        self.needs_tool_older_than((0, 12))
    }

    /// Whether `required_version` or a version file restricts Terraform or OpenTofu to releases
    /// before `version`.
    pub fn needs_tool_older_than(&self, version @ (major, minor): (u32, u32)) -> bool {
        let mut required = self
            .module()
            .into_iter()
            .flat_map(|it| it.required_versions());
        required.any(|constraint| allows_only_older(constraint, &format!("{major}.{minor}.0")))
            || self.read_tool().is_some_and(|it| it.is_older_than(version))
    }

    /// Whether the lock file or `required_providers` restricts a provider to releases before
    /// `version`.
    pub fn needs_provider_older_than(&self, rules: &ProviderRules, version: &str) -> bool {
        ProviderVersion::parse(version).is_some_and(|version| {
            find_provider_version(self, &self.read_toolchain(), rules) < version
        })
    }

    /// Whether we know the stack's real state, so that a resource missing from it can be treated as
    /// not yet applied.
    pub fn knows_all_rows(&self) -> bool {
        self.plan.is_some() || self.local_state().is_some() || self.is_never_applied()
    }

    /// Whether the stack is deployed, or a lock file or `stack` block suggests that a platform
    /// supplies its backend. That is enough to warn about a loss, but not about a duplicate.
    pub fn is_applied_somewhere(&self) -> bool {
        self.completeness.is_deployed()
            || self.completeness.is_confirmed
            || !self.unreadable.is_empty()
            || !locked_providers(&self.directory, &self.overlay).is_empty()
    }

    /// Whether the stack's state has to be fetched, because it isn't a file in the workspace. This
    /// includes a Terragrunt unit whose local state lives in Terragrunt's cache.
    pub fn has_remote_state(&self) -> bool {
        let backend = self.backend.as_deref();
        let has_file = self
            .state
            .as_ref()
            .is_some_and(|it| it.file.format != StateFormat::Inventory);
        let is_in_cache = self.unit.as_ref().is_some_and(|unit| !unit.is_excluded)
            && !has_file
            && backend.is_none_or(|it| it.text("path").is_none());
        is_in_cache || backend.is_some_and(|it| !it.is_local())
    }

    pub fn read_toolchain(&self) -> Toolchain {
        Toolchain {
            tool: self.read_tool(),
            providers: locked_providers(&self.directory, &self.overlay).into(),
        }
    }

    /// Returns the paths of the version files and lock file that would select Terraform or
    /// OpenTofu. The files needn't exist.
    pub fn tool_files(&self) -> Vec<PathBuf> {
        tool_files(&self.root, &self.directory)
    }

    /// Frees the parsed block bodies of the root module to save memory.
    pub fn drop_root_bodies(&self) {
        for file in self.module().into_iter().flat_map(|it| &it.files) {
            // Compute the syntax errors now, or checking for them later would parse the bodies
            // again.
            file.syntax_errors();
            file.drop_bodies();
        }
    }

    /// Frees the parsed block bodies of every module in the stack to save memory.
    pub fn drop_parsed_bodies(&self) {
        let modules = self.tree.iter().flat_map(|tree| tree.distinct_modules());
        let files = modules.flat_map(|module| &module.files);
        files.for_each(|it| it.drop_bodies());
    }

    /// Returns the block that declares a resource.
    pub fn resource(&self, resource_id: ResourceId) -> &MergedBlock {
        &self.node_module(resource_id.module_node).resources()[resource_id.position()]
    }

    /// Returns the module at a node in the stack's tree. Panics if the stack has no configuration.
    pub fn node_module(&self, node: NodeId) -> &Module {
        let tree = self.tree.as_ref().expect("a node belongs to a tree");
        &tree.nodes()[node].module
    }

    /// Whether the resource at `address` has an ignore comment that opts it out of having an
    /// identity.
    pub fn has_ignore_comment(&self, address: &Address) -> bool {
        let node = self.tree.as_ref().and_then(|it| it.find(&address.module));
        let module = node.map(|node| self.node_module(node));
        let resource =
            module.and_then(|it| it.resource(address.mode, &address.resource_type, &address.name));
        resource.is_some_and(|resource| resource.base().is_opted_out())
    }

    /// Returns the value of `terraform.workspace`, if it's certain. With a remote backend, the
    /// stack could be applied in any workspace, so this requires real state or a declaration in the
    /// settings. HCP Terraform has no workspace called `default`.
    pub fn known_workspace(&self) -> Option<&str> {
        let is_used = self.is_declared || self.state.is_some() && self.assumed.is_none();
        let is_known = match &self.backend {
            Some(backend) if backend.is_local() => true,
            Some(backend) if backend.is_cloud() => is_used && &*self.workspace != DEFAULT_WORKSPACE,
            Some(_) => is_used,
            None => is_used || self.has_all_files(),
        };
        let assumed = self.input_variables.assumed_workspace.as_deref();
        assumed.or(is_known.then_some(&*self.workspace))
    }

    /// Whether the code mentions `terraform.workspace` or `tofu.workspace`. A mention may be in an
    /// unused local value and prove nothing, but it is enough reason to look for other workspaces.
    pub fn names_workspace(&self) -> bool {
        let modules = self.tree.iter().flat_map(|tree| tree.distinct_modules());
        modules.flat_map(|it| &it.files).any(|file| {
            ["terraform.workspace", "tofu.workspace"]
                .iter()
                .any(|name| file.source().text().contains(name) && file.code().contains(name))
        })
    }

    /// Returns the resource instances in the stack's state. Any that the caller unpacks are freed
    /// along with the result instead of staying in memory.
    pub fn temporary_records(&self) -> RecordedRows {
        match &self.state {
            Some(state) => state.file.rows.temporary(),
            None => Vec::new().into(),
        }
    }

    /// Returns the resource instance that the state has at `address`, with its position.
    pub fn find_record(&self, address: &Address) -> Option<(usize, StateRow)> {
        let records = self.temporary_records();
        let mut rows = records.unpack_all().iter().map(|it| &it.row).enumerate();
        let (position, row) = rows.find(|(_, it)| it.address == *address)?;
        Some((position, row.clone()))
    }

    /// Returns the number of resource instances in the state, without unpacking them.
    pub fn record_count(&self) -> usize {
        self.state.as_ref().map_or(0, |state| state.file.rows.len())
    }

    /// Whether the stack has a root module and all of that module's files were read.
    pub fn has_all_files(&self) -> bool {
        self.tree.is_some() && !self.completeness.files.is_partial()
    }

    /// Returns the root module, or `None` for a stack without configuration.
    pub fn module(&self) -> Option<&Arc<Module>> {
        Some(self.tree.as_ref()?.root_module())
    }

    /// Returns where to report problems with the stack's state: the backend block, or else the
    /// first line of the root module's first file. A Terragrunt unit may share those files with
    /// other units, so its own location is used unless the backend block is in its directory.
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

    /// Returns a location that represents the stack: [`Self::backend_location`], or the state file
    /// if the stack has no configuration.
    pub fn location(&self) -> Option<Location> {
        self.backend_location().or_else(|| {
            let state = self.state.as_ref().map(|state| &state.path);
            let unreadable = self.unreadable.first().map(|state| &state.path);
            Some(Location::new(state.or(unreadable)?, Span::empty_at(0)))
        })
    }
}
