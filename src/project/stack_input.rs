//! The inputs of a stack: a root module, one of its states, and the values of its variables.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use crate::config::{BackendConfig, MergedBlock, Module};
use crate::eval::Location;
use crate::github::inputs::SiblingStacks;
use crate::identity::Address;
use crate::settings::{Tool, stack_directory};
use crate::state::{RecordedRow, State};
use crate::text::Span;

use super::is_same_arc;
use super::schemas::ProviderSchema;
use super::stack_id::StackId;
use super::tool::{StackTool, tool_files};
use super::tree::{ModuleTree, ResourceId};
use super::variables::InputVariables;

/// The inputs from which a [`Stack`](crate::plan::Stack) is planned.
#[derive(Clone, Debug)]
pub struct StackInput {
    pub id: StackId,
    /// The directory below the workspace root. A backend file or a workspace other than `default`
    /// adds `@NAME`. A state without configuration is named after its file.
    pub name: Box<str>,
    /// The absolute directory.
    pub directory: Arc<Path>,
    /// The Terraform workspace.
    pub workspace: Box<str>,
    /// `None` for a stack without configuration.
    pub tree: Option<Arc<ModuleTree>>,
    /// Where the state is stored. `None` without a `backend` or `cloud` block.
    pub backend: Option<Arc<BackendConfig>>,
    /// The files that complete the backend block. Later files win.
    pub backend_files: Box<[Arc<Path>]>,
    /// The files that the user passes with `-var-file`. `None` without the setting `var_files`.
    pub var_files: Option<Box<[Arc<Path>]>>,
    /// The current state.
    pub state: Option<StackState>,
    /// States that exist but could not be read.
    pub unreadable: Vec<UnreadableState>,
    /// Whether this certainly is a root module. A directory that no module calls may still be a
    /// module that other repositories call.
    pub is_confirmed_root: bool,
    /// The cached schemas of its providers.
    pub(crate) schemas: Box<[Arc<ProviderSchema>]>,
    /// The values of its root variables.
    pub(crate) input_variables: Arc<InputVariables>,
    /// The other stacks of its directory.
    pub(crate) siblings: SiblingStacks,
    /// The root of the workspace.
    pub(crate) root: Arc<Path>,
    /// The tool that `gantrycd.hcl` sets for the stack.
    pub(crate) tool_setting: Option<Tool>,
}

/// The state of a stack.
#[derive(Clone, Debug)]
pub struct StackState {
    /// The absolute path of the file.
    pub path: Arc<Path>,
    pub file: Arc<State>,
    /// When this was the current state: the time in the inventory, or the file's modification time.
    pub modified: Option<SystemTime>,
}

/// A state that could not be read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UnreadableState {
    /// The absolute path of the file.
    pub path: Arc<Path>,
    /// One line with the reason and the remedy.
    pub problem: String,
    /// The file's modification time.
    pub modified: Option<SystemTime>,
}

impl UnreadableState {
    /// Whether the user has imported a copy of the state since this file was written. Compares
    /// whole seconds, because inventories have no fractions.
    pub(super) fn is_superseded_by(&self, copy: &StackState) -> bool {
        let seconds = |time: Option<SystemTime>| {
            let since = time?.duration_since(SystemTime::UNIX_EPOCH).ok()?;
            Some(since.as_secs())
        };
        match (seconds(self.modified), seconds(copy.modified)) {
            (Some(written), Some(copied)) => written <= copied,
            _ => false,
        }
    }
}

impl StackInput {
    pub(crate) fn new(
        name: Box<str>,
        directory: Arc<Path>,
        workspace: &str,
        tree: Option<Arc<ModuleTree>>,
        (state, unreadable): (Option<StackState>, Vec<UnreadableState>),
    ) -> Self {
        Self {
            id: StackId::new(&name),
            name,
            directory,
            workspace: workspace.into(),
            tree,
            backend: None,
            backend_files: Box::default(),
            var_files: None,
            state,
            unreadable,
            is_confirmed_root: false,
            schemas: Box::default(),
            input_variables: Arc::default(),
            siblings: SiblingStacks::None,
            root: Path::new("").into(),
            tool_setting: None,
        }
    }

    /// The `NAME` of `DIRECTORY@NAME`.
    pub(crate) fn name_suffix(&self) -> Option<&str> {
        self.name[stack_directory(&self.name).len()..].strip_prefix('@')
    }

    /// Whether a backend file makes this a stack of its own, `DIRECTORY@NAME`.
    pub(crate) fn has_own_backend_file(&self) -> bool {
        !self.backend_files.is_empty()
            && *self.workspace == *"default"
            && self.name_suffix().is_some()
    }

    /// Whether the user passes a file to this stack, with `-backend-config` or `-var-file`.
    pub(crate) fn is_passed(&self, path: &Path) -> bool {
        let mut files = self.var_files.iter().flatten().chain(&self.backend_files);
        files.any(|file| **file == *path)
    }

    /// Reads from files which tool applies the stack. `None` if only `PATH` decides.
    pub(crate) fn read_tool(&self) -> Option<StackTool> {
        StackTool::find(self.tool_setting, &self.root, &self.directory)
    }

    /// The files that decide which tool applies the stack, if they exist.
    pub(crate) fn tool_files(&self) -> Vec<PathBuf> {
        tool_files(&self.root, &self.directory)
    }

    /// Whether both have the same version of the same state file.
    pub(crate) fn has_same_state(&self, other: &Self) -> bool {
        let path = |stack: &Self| stack.state.as_ref().map(|it| it.path.clone());
        let file = |stack: &Self| stack.state.as_ref().map(|it| it.file.clone());
        path(self) == path(other) && is_same_arc(file(self).as_ref(), file(other).as_ref())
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
    pub(crate) fn drop_parsed_bodies(&self) {
        let nodes = self.tree.iter().flat_map(|it| it.nodes());
        let files = nodes.flat_map(|it| &it.module.files);
        files.for_each(|it| it.drop_bodies());
    }

    /// The recorded row. `None` for a row that the next apply will create.
    pub fn record(&self, row: usize) -> Option<&RecordedRow> {
        self.state.as_ref()?.file.rows.get(row)
    }

    /// The block of a resource.
    pub fn resource(&self, resource_id: ResourceId) -> &MergedBlock {
        &self.node_module(resource_id.module_node).resources()[resource_id.resource]
    }

    /// The module of a node in the stack's tree.
    pub fn node_module(&self, node: usize) -> &Module {
        let tree = self.tree.as_ref().expect("a node belongs to a tree");
        &tree.nodes()[node].module
    }

    /// Whether an ignore comment opts out the resource with this address.
    pub fn has_ignore_comment(&self, address: &Address) -> bool {
        let module = self.tree.as_ref().and_then(|tree| {
            let node = tree.find(&address.module)?;
            Some(&tree.nodes()[node].module)
        });
        let resource =
            module.and_then(|it| it.resource(address.mode, &address.resource_type, &address.name));
        resource.is_some_and(|resource| resource.base().is_opted_out())
    }

    /// The Terraform workspace, if it is certain. A state of a remote backend may belong to any
    /// workspace, and HCP Terraform has no workspace called `default`.
    pub(crate) fn known_workspace(&self) -> Option<&str> {
        let is_known = match &self.backend {
            Some(backend) if backend.is_local() => true,
            Some(backend) if backend.is_cloud() => {
                self.state.is_some() && &*self.workspace != "default"
            }
            Some(_) => self.state.is_some(),
            None => self.state.is_some() || self.module().is_some_and(|it| !it.has_unread_files),
        };
        is_known.then_some(&*self.workspace)
    }

    pub fn records(&self) -> std::slice::Iter<'_, RecordedRow> {
        let records = self.state.as_ref().map(|state| &state.file.rows[..]);
        records.unwrap_or_default().iter()
    }

    /// Whether the stack certainly is applied with the known values: it has a state, a backend, or a
    /// configured provider.
    pub(crate) fn is_applied(&self) -> bool {
        let Some(module) = self.module() else {
            return self.state.is_some();
        };
        // The pipeline passes other values for each backend file. With the defaults, all these
        // stacks would seem to create the same objects.
        let lacks_values =
            self.has_own_backend_file() && self.var_files.is_none() && !module.variables.is_empty();
        !lacks_values
            && (self.state.is_some() || module.backend().is_some() || module.configures_provider())
    }

    /// Whether the real state may have more rows than were read. A copy of a remote state can be
    /// missing or outdated.
    pub(crate) fn may_have_unseen_rows(&self) -> bool {
        self.state.is_none()
            || !self.unreadable.is_empty()
            || self.backend.as_ref().is_some_and(|it| !it.is_local())
            || self.module().is_some_and(|it| it.has_unread_files)
    }

    /// The root module.
    pub fn module(&self) -> Option<&Arc<Module>> {
        Some(&self.tree.as_ref()?.nodes()[0].module)
    }

    /// The location for problems with the stack's state: its backend block, or the first line of
    /// its first file.
    pub fn backend_location(&self) -> Option<Location> {
        let module = self.module()?;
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
