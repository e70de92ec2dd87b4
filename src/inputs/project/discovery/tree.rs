//! The module tree of a stack: its root module and all module calls below it.

use std::ops::Range;
use std::sync::Arc;
use std::time::SystemTime;

use arcstr::ArcStr;
use compact_str::CompactString;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use gantrycd_base::limits::Limit;
use gantrycd_identity::{Address, ModulePath};
use gantrycd_language::eval::Location;
use index_vec::{IndexSlice, IndexVec};

use crate::config::{
    BlockRef, MergedBlock, Module, PassedProviders, ProviderInstance, ProviderRef, passed_providers,
};
use crate::settings::Tool;

use super::called_modules::AvailableModules;
use super::computed_calls::{CallEvaluator, ModuleRequest};
use super::module_sources::{PossibleModules, is_local, is_path};
use crate::project::is_editable;

index_vec::define_index_type! {
    /// A module node, by its position in [`ModuleTree::nodes`].
    pub struct NodeId = u32;
}

impl NodeId {
    /// The root module.
    pub const ROOT: Self = Self::from_raw_unchecked(0);
}

/// A resource block, by its module in the stack's tree.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ResourceId {
    pub module_node: NodeId,
    /// Position in the module's resources.
    position: u32,
}

impl ResourceId {
    pub fn new(module_node: NodeId, position: usize) -> Self {
        Self {
            module_node,
            position: position as u32,
        }
    }

    pub fn position(self) -> usize {
        self.position as usize
    }
}

#[derive(Clone, Debug)]
pub struct ModuleTree {
    nodes: IndexVec<NodeId, ModuleNode>,
    /// Whether the directory of a module has `.tofu` files, so that the tree depends on the tool.
    pub has_tofu_files: bool,
    /// The tool that the tree was built for. Terraform skips `.tofu` files.
    pub(crate) tool: Tool,
    /// The first node whose calls were left out, and the reason.
    pub truncated_node: Option<(NodeId, Limit)>,
    /// Whether a source or a version is no literal, so that each stack needs its own tree.
    pub(super) has_computed_calls: bool,
    /// The modules that computed sources may name.
    pub possible_modules: PossibleModules,
    /// The sources and versions of remote calls, without the literal ones in downloaded modules.
    pub remote_calls: Vec<(ArcStr, Option<ArcStr>)>,
    /// Whether the state of one stack has made nodes outdated, so that no other can use the tree.
    pub(super) has_old_copies: bool,
}

/// A tree equals only itself. The analysis reuses it until one of its modules changes.
impl PartialEq for ModuleTree {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

/// A module in a stack's tree. The instances of `count` and `for_each` share one node.
#[derive(Clone, Debug)]
pub struct ModuleNode {
    pub module: Arc<Module>,
    /// The calling node, and its `module` block. `None` for the root module.
    pub caller: Option<(NodeId, MergedBlock)>,
    /// The name of the call. Empty for the root module.
    pub name: CompactString,
    /// The nodes that it calls, sorted by name.
    pub(crate) children: Range<NodeId>,
    /// The source of the call, if it is known.
    pub source: Option<ArcStr>,
    /// Whether this may not be the called module, here or in a caller. The module that the next `init`
    /// installs is unknown.
    pub is_outdated: bool,
    /// The time of the download, for a stored copy of a branch or of a range of versions.
    pub(super) current_at: Option<SystemTime>,
}

impl ModuleNode {
    /// The nodes that it calls, sorted by name.
    pub fn children(&self) -> impl Iterator<Item = NodeId> + use<> {
        (self.children.start.index()..self.children.end.index()).map(NodeId::new)
    }
}

fn as_read_by(tool: Tool, module: &Arc<Module>) -> Arc<Module> {
    match &module.without_tofu_files {
        Some(module) if tool == Tool::Terraform => module.clone(),
        _ => module.clone(),
    }
}

impl ModuleTree {
    /// Builds the tree by following the module calls from `root`. Without an `evaluator`, calls
    /// with a computed source or version are left out.
    pub(super) fn new(
        root: &Arc<Module>,
        available: &AvailableModules,
        tool: Tool,
        evaluator: Option<&CallEvaluator>,
    ) -> Self {
        let mut tree = Self {
            nodes: index_vec::index_vec![ModuleNode {
                module: as_read_by(tool, root),
                caller: None,
                name: CompactString::default(),
                children: NodeId::ROOT..NodeId::ROOT,
                source: None,
                is_outdated: false,
                current_at: None,
            }],
            has_tofu_files: root.without_tofu_files.is_some(),
            tool,
            truncated_node: None,
            has_computed_calls: false,
            possible_modules: PossibleModules::default(),
            remote_calls: Vec::new(),
            has_old_copies: false,
        };
        let mut pending = vec![(NodeId::ROOT, 0)];
        while let Some((at, depth)) = pending.pop() {
            let module = tree.nodes[at].module.clone();
            if module.calls.is_empty() {
                continue;
            }
            let sizes = [
                (Limit::ModuleDepth, depth + 1),
                (
                    Limit::ModuleCalls,
                    tree.nodes.len() - 1 + module.calls.len(),
                ),
            ];
            if let Some((limit, _)) = sizes.into_iter().find(|(limit, size)| !limit.allows(*size)) {
                tree.truncated_node.get_or_insert((at, limit));
                continue;
            }
            let first_child = tree.nodes.next_idx();
            // Many calls usually share a source.
            let mut by_local_source = FxHashMap::default();
            for (name, call) in module.calls.iter() {
                let Some(mut request) = tree.read_call(at, name, evaluator) else {
                    continue;
                };
                if let Some(pattern) = request.alternatives.take() {
                    tree.possible_modules.add(pattern, available.modules);
                }
                tree.add_remote_call(at, name, &request);
                let call_path = || {
                    let mut path = tree.call_path(at);
                    path.push(name.into());
                    path.join(".")
                };
                let find = || available.find(&module, &request, call_path);
                let found = match &request.source {
                    Some(source) if is_local(source) && !request.is_guess => {
                        *by_local_source.entry(source.clone()).or_insert_with(find)
                    }
                    _ => find(),
                };
                let Some(found) = found else {
                    continue;
                };
                tree.has_tofu_files |= found.module.without_tofu_files.is_some();
                let called = as_read_by(tool, found.module);
                if tree.is_within(at, &called) {
                    continue;
                }
                let child = tree.nodes.push(ModuleNode {
                    module: called,
                    caller: Some((at, call.clone())),
                    name: name.into(),
                    children: NodeId::ROOT..NodeId::ROOT,
                    source: request.source,
                    is_outdated: found.is_outdated || tree.nodes[at].is_outdated,
                    current_at: found.current_at,
                });
                pending.push((child, depth + 1));
            }
            tree.nodes[at].children = first_child..tree.nodes.next_idx();
        }
        tree.nodes.shrink_to_fit();
        tree
    }

    /// The request of the call `name` in the module of `node`.
    fn read_call(
        &mut self,
        node: NodeId,
        name: &str,
        evaluator: Option<&CallEvaluator>,
    ) -> Option<ModuleRequest> {
        let module = &self.nodes[node].module;
        if !module.computed_sources().contains_key(name) {
            return Some(ModuleRequest::literal(module, name));
        }
        self.has_computed_calls = true;
        let mut path: Vec<_> = self.with_callers(node).collect();
        path.reverse();
        evaluator?.evaluate(&path, name)
    }

    /// Adds a request to [`Self::remote_calls`] if it belongs there.
    fn add_remote_call(&mut self, node: NodeId, name: &str, request: &ModuleRequest) {
        let caller = &self.nodes[node].module;
        let source = request.source.as_ref().filter(|it| !is_path(it));
        if let Some(source) = source
            && !request.is_unknown
            && (node == NodeId::ROOT
                || caller.computed_sources().contains_key(name)
                || is_editable(&caller.directory))
        {
            self.remote_calls
                .push((source.clone(), request.version.clone()));
        }
    }

    /// The same tree, in which these nodes and all below them are outdated. `old` is sorted.
    pub(super) fn with_old_copies(&self, old: &[NodeId]) -> Self {
        let mut tree = self.clone();
        tree.has_old_copies = true;
        // A caller precedes the nodes that it calls.
        for id in self.nodes.indices() {
            let caller = self.nodes[id].caller.as_ref();
            let is_below_old = caller.is_some_and(|(it, _)| tree.nodes[*it].is_outdated);
            tree.nodes[id].is_outdated |= is_below_old || old.binary_search(&id).is_ok();
        }
        tree
    }

    /// The same tree with a new version of one module, which has the same calls.
    pub fn with_module(&self, module: &Arc<Module>) -> Self {
        let mut tree = self.clone();
        let uses_module = |node: &ModuleNode| node.module.directory == module.directory;
        for node in &mut tree.nodes {
            if uses_module(node) {
                node.module = module.clone();
            }
            let Some((caller, call)) = &mut node.caller else {
                continue;
            };
            if uses_module(&self.nodes[*caller])
                && let Some(new_call) = module.calls.get(&node.name)
            {
                *call = new_call.clone();
            }
        }
        tree
    }

    /// The same tree with the new version of each module, and without the calls that these lack. `root`
    /// is the new root module of a unit. `None` if a call is new or has another source.
    pub fn with_edited_modules(
        &self,
        root: Option<&Arc<Module>>,
        mut edit: impl FnMut(&Arc<Module>) -> Arc<Module>,
    ) -> Option<Self> {
        let mut tree = self.clone();
        tree.nodes.truncate(1);
        let mut pending = vec![(NodeId::ROOT, NodeId::ROOT)];
        while let Some((old_id, id)) = pending.pop() {
            let old = &self.nodes[old_id];
            let module = match root {
                Some(root) if id == NodeId::ROOT => as_read_by(self.tool, root),
                _ => edit(&old.module),
            };
            let is_known = |name: &str| {
                old.module.calls.contains(name)
                    && old.module.call_source(name) == module.call_source(name)
                    && old.module.call_version(name) == module.call_version(name)
            };
            if !module.calls.names().all(is_known) {
                return None;
            }
            let first_child = tree.nodes.next_idx();
            for child in old.children() {
                let mut node = self.nodes[child].clone();
                if let Some(call) = module.calls.get(&node.name) {
                    node.caller = Some((id, call.clone()));
                    pending.push((child, tree.nodes.push(node)));
                }
            }
            tree.nodes[id].children = first_child..tree.nodes.next_idx();
            tree.nodes[id].module = module;
        }
        // With fewer calls, a limit would cut the tree at another node.
        (self.truncated_node.is_none() || tree.nodes.len() == self.nodes.len()).then_some(tree)
    }

    /// Whether the node is inside of the module, at any depth. Calling the module there would never
    /// end.
    fn is_within(&self, node: NodeId, module: &Arc<Module>) -> bool {
        self.with_callers(node)
            .any(|it| Arc::ptr_eq(&it.module, module))
    }

    /// Whether a file of the node or of one of its callers could not be read.
    pub fn has_unread_files_above(&self, node: NodeId) -> bool {
        self.with_callers(node)
            .any(|it| it.module.missing_files.is_some())
    }

    /// Whether a module call that leads to `node` has `depends_on`, or is in the `depends_on` of a
    /// `data` or `module` block.
    pub fn has_depends_on_above(&self, node: NodeId) -> bool {
        self.with_callers(node).any(|called| {
            called.caller.as_ref().is_some_and(|(caller, call)| {
                call.attribute("depends_on").is_some()
                    || self.nodes[*caller]
                        .module
                        .data_may_wait_for_call(&called.name)
            })
        })
    }

    /// A location in the module of `node`. If the user cannot edit it, the nearest `module` call
    /// that the user can edit.
    pub fn editable_location(&self, node: NodeId, location: Location) -> Option<Location> {
        let calls = self.with_callers(node).filter_map(|it| it.caller.as_ref());
        let calls = calls.map(|(_, call)| call.base().header_location());
        std::iter::once(location)
            .chain(calls)
            .find(|location| is_editable(&location.path))
    }

    /// The block that declares a resource instance, with its position in the tree.
    pub fn find_resource(&self, address: &Address) -> Option<(ResourceId, &MergedBlock)> {
        let node = self.find(&address.module)?;
        let module = &self.nodes[node].module;
        let position =
            module.resource_index(address.mode, &address.resource_type, &address.name)?;
        Some((
            ResourceId::new(node, position),
            &module.resources()[position],
        ))
    }

    /// A node, its caller, and so on up to the root module.
    pub fn with_callers(&self, node: NodeId) -> impl Iterator<Item = &ModuleNode> {
        std::iter::successors(Some(&self.nodes[node]), |called| {
            Some(&self.nodes[called.caller.as_ref()?.0])
        })
    }

    /// All modules, the root module first.
    pub fn nodes(&self) -> &IndexSlice<NodeId, [ModuleNode]> {
        &self.nodes
    }

    /// Each module once, the root module first.
    pub fn distinct_modules(&self) -> impl Iterator<Item = &Arc<Module>> {
        let mut seen = FxHashSet::default();
        let modules = self.nodes.iter().map(|node| &node.module);
        modules.filter(move |module| seen.insert(Arc::as_ptr(module)))
    }

    pub fn root_module(&self) -> &Arc<Module> {
        &self.nodes[NodeId::ROOT].module
    }

    /// The nodes whose module is up to date.
    pub fn current_nodes(&self) -> impl Iterator<Item = (NodeId, &ModuleNode)> {
        let nodes = self.nodes.iter_enumerated();
        nodes.filter(|(_, it)| !it.is_outdated)
    }

    /// The names of the calls from the root module to a node.
    pub fn call_path(&self, node: NodeId) -> Vec<Box<str>> {
        let called = self.with_callers(node).filter(|it| it.caller.is_some());
        let mut names: Vec<Box<str>> = called.map(|it| it.name.as_str().into()).collect();
        names.reverse();
        names
    }

    /// The node of a module path in the state.
    pub fn find(&self, path: &ModulePath) -> Option<NodeId> {
        path.steps()
            .iter()
            .try_fold(NodeId::ROOT, |node, (name, _)| self.child(node, name))
    }

    /// The node of a module call in the module of `node`.
    pub fn child(&self, node: NodeId, name: &str) -> Option<NodeId> {
        let children = &self.nodes[node].children;
        let found =
            self.nodes[children.clone()].binary_search_by_key(&name, |child| child.name.as_str());
        Some(children.start + found.ok()?)
    }

    /// The `import` or the `removed` blocks that may name an address, in its module and in those
    /// above it. Those of the root module come first.
    pub fn refactorings_of(&self, keyword: &str, address: &Address) -> Vec<&BlockRef> {
        let steps = address.module.steps();
        let mut found = Vec::new();
        let mut node = NodeId::ROOT;
        for depth in 0..=steps.len() {
            let module = &self.nodes[node].module;
            if !module.refactorings.is_empty() {
                let relative = Address {
                    module: steps[depth..].iter().cloned().collect(),
                    ..address.clone()
                };
                found.extend(module.refactorings_of(keyword, &relative));
            }
            match steps
                .get(depth)
                .and_then(|(name, _)| self.child(node, name))
            {
                Some(child) => node = child,
                None => break,
            }
        }
        found
    }

    /// Whether a module path leads through the call of a remote module that is not installed.
    pub fn needs_install(&self, path: &ModulePath) -> bool {
        let mut node = NodeId::ROOT;
        for (name, _) in path.steps() {
            let Some(child) = self.child(node, name) else {
                return self.is_remote_call(node, name);
            };
            node = child;
        }
        false
    }

    /// Whether the source of a call is a literal that needs a download.
    pub fn is_remote_call(&self, caller: NodeId, name: &str) -> bool {
        let source = self.nodes[caller].module.call_source(name);
        source.is_some_and(|it| !is_path(it))
    }

    /// Whether the source of a call is a path to the download of another call, as in
    /// `./.terraform/modules/lib/queue`, and the tool has not installed that one.
    pub fn calls_into_download(&self, caller: NodeId, name: &str) -> bool {
        let source = self.nodes[caller].module.call_source(name);
        let path = source.and_then(|source| source.split_once(".terraform/modules/"));
        let download = path.and_then(|(_, path)| path.split(['/', '.']).next());
        download.is_some_and(|call| {
            let child = self.child(NodeId::ROOT, call).map(|it| &self.nodes[it]);
            let is_installed =
                |node: &ModuleNode| (node.module.directory.iter()).any(|step| step == ".terraform");
            self.root_module().calls.contains(call) && !child.is_some_and(is_installed)
        })
    }

    /// Finds the provider configuration that serves a resource: a block in this module or in a
    /// caller, by inheritance or `providers` maps.
    pub fn lookup_provider(&self, node: NodeId, wanted: ProviderRef) -> ProviderLookup {
        self.find_provider(node, wanted)
            .unwrap_or(ProviderLookup::Unknown)
    }

    /// The block that a [`ProviderLookup::Block`] names.
    pub fn provider(&self, node: NodeId, position: usize) -> &MergedBlock {
        &self.nodes[node].module.providers()[position]
    }

    fn find_provider(&self, mut node: NodeId, wanted: ProviderRef) -> Option<ProviderLookup> {
        // Each module has its own local names for providers.
        let mut source = self.nodes[node].module.provider_source(&wanted.name)?;
        let mut alias = wanted.alias;
        let mut instance = wanted.instance;
        loop {
            let here = &self.nodes[node];
            let own = here
                .module
                .providers_for_source(&source, alias.as_deref())?;
            let own = match own[..] {
                [] => None,
                [only] => Some(only),
                _ => return None,
            };
            let block = own.map(|position| ProviderLookup::Block {
                node,
                position,
                instance: instance.clone(),
            });
            let (caller, call) = match &here.caller {
                Some(passed) if own.is_none_or(|it| is_proxy(self.provider(node, it))) => passed,
                _ => return block.or(alias.is_none().then_some(ProviderLookup::Implicit)),
            };
            match passed_provider(&here.module, call, &source, alias.as_deref())? {
                Some(outer) => {
                    source = self.nodes[*caller].module.provider_source(&outer.name)?;
                    alias = outer.alias;
                    instance = outer.instance;
                }
                // If the caller passes nothing, an empty provider block is the module's own
                // configuration.
                None if block.is_some() => return block,
                // The default configuration is inherited even if the caller passes others.
                None if alias.is_none() => {}
                None => return None,
            }
            node = *caller;
        }
    }
}

/// The configuration that the caller passes to the module. `None` if it is unknown. A `providers`
/// map without the default configuration does not end its inheritance:
/// <https://github.com/hashicorp/terraform/issues/35781>.
fn passed_provider(
    module: &Module,
    call: &MergedBlock,
    source: &str,
    alias: Option<&str>,
) -> Option<Option<ProviderRef>> {
    let map = match passed_providers(call) {
        PassedProviders::Inherited => return Some(None),
        PassedProviders::Unknown => return None,
        PassedProviders::Map(map) => map,
    };
    for (inner, outer) in map {
        if inner.alias.as_deref() == alias && module.provider_source(&inner.name)? == source {
            return Some(Some(outer));
        }
    }
    Some(None)
}

/// The provider configuration that serves a resource.
#[derive(Clone, Debug)]
pub enum ProviderLookup {
    /// A `provider` block.
    Block {
        /// The node with the block.
        node: NodeId,
        /// The position among the provider blocks of its module.
        position: usize,
        /// The instance of a block with `for_each`.
        instance: ProviderInstance,
    },
    /// The default configuration without a block.
    Implicit,
    /// It cannot be determined.
    Unknown,
}

/// Whether a provider block in a called module is only a placeholder for a configuration that the
/// caller passes:
/// <https://developer.hashicorp.com/terraform/language/modules/develop/providers#legacy-shared-modules-with-provider-configurations>.
fn is_proxy(provider: &MergedBlock) -> bool {
    let body = provider.base().body();
    let is_setting = |name: &str| !matches!(name, "alias" | "version");
    provider.is_complete()
        && body.blocks.is_empty()
        && !provider.attribute_names().iter().any(|it| is_setting(it))
}
