//! A stack's module tree: the root module and every module it calls, directly or indirectly.
//!
//! The tree maps addresses such as `module.app.aws_s3_bucket.logs` to the blocks that declare them,
//! and resolves provider configurations through module calls. There is one node per `module` block,
//! regardless of `count` or `for_each`. A call whose module isn't available has no node, and a node
//! is marked *outdated* if our copy of its module may differ from what the next apply uses.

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
    /// Identifies a module in the tree by its index in [`ModuleTree::nodes`].
    pub struct NodeId = u32;
    MAX_INDEX = u32::MAX as usize;
}

impl NodeId {
    /// The root module's node.
    pub const ROOT: Self = Self::from_raw_unchecked(0);
}

/// Identifies a resource block within a stack's module tree.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ResourceId {
    pub module_node: NodeId,
    /// The block's index among its module's resources.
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

/// A stack's root module and all the modules it calls. The nodes are stored in a flat list, in
/// which callers precede the modules they call and siblings are contiguous.
#[derive(Clone, Debug)]
pub struct ModuleTree {
    nodes: IndexVec<NodeId, ModuleNode>,
    /// Whether any module has `.tofu` files, in which case the tree differs between Terraform and
    /// OpenTofu.
    pub has_tofu_files: bool,
    /// The tool that the tree was built for. Terraform skips `.tofu` files.
    pub(crate) tool: Tool,
    /// The first node whose calls were omitted because of a limit, and the limit in question.
    pub truncated_node: Option<(NodeId, Limit)>,
    /// Whether any call's `source` or `version` is an expression, in which case each stack needs
    /// its own tree.
    pub(super) has_computed_calls: bool,
    /// The modules that computed sources could refer to.
    pub possible_modules: PossibleModules,
    /// The source and version of each remote module call, for `refresh --modules` to download.
    /// Literal calls inside downloaded child modules aren't included.
    pub remote_calls: Vec<(ArcStr, Option<ArcStr>)>,
    /// Whether nodes were marked outdated because one stack's state is newer than their download.
    /// Other stacks can't share such a tree.
    pub(super) has_old_copies: bool,
}

/// Trees are compared by pointer. That's sufficient because the analysis reuses a tree until one of
/// its modules changes.
impl PartialEq for ModuleTree {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

/// A module in a stack's tree. All instances of a call with `count` or `for_each` share one node.
#[derive(Clone, Debug)]
pub struct ModuleNode {
    pub module: Arc<Module>,
    /// The calling node and the `module` block in it, or `None` for the root module.
    pub caller: Option<(NodeId, MergedBlock)>,
    /// The name of the module call. Empty for the root module.
    pub name: CompactString,
    /// The nodes of the modules that this one calls, sorted by name.
    pub(crate) children: Range<NodeId>,
    /// The call's `source`, if known.
    pub source: Option<ArcStr>,
    /// Whether this module, or one of its callers, may differ from the one that the next `init`
    /// installs.
    pub is_outdated: bool,
    /// The download time, if this is a downloaded copy of a branch or version range.
    pub(super) current_at: Option<SystemTime>,
}

impl ModuleNode {
    /// Returns the nodes of the modules that this one calls, sorted by name.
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
            // Many calls usually share a source, so look up each local one only once.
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

    /// Returns the source and version of the call `name` in the module of `node`. Returns `None` if
    /// they're computed and there is no `evaluator`.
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

    /// Records a call in [`Self::remote_calls`] if its source is known and remote, unless it's a
    /// literal call inside a downloaded child module.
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

    /// Returns a copy of the tree in which the `old` nodes and their descendants are marked
    /// outdated. `old` must be sorted.
    pub(super) fn with_old_copies(&self, old: &[NodeId]) -> Self {
        let mut tree = self.clone();
        tree.has_old_copies = true;
        // One pass is enough, because callers precede the nodes they call.
        for id in self.nodes.indices() {
            let caller = self.nodes[id].caller.as_ref();
            let is_below_old = caller.is_some_and(|(it, _)| tree.nodes[*it].is_outdated);
            tree.nodes[id].is_outdated |= is_below_old || old.binary_search(&id).is_ok();
        }
        tree
    }

    /// Returns a copy of the tree with a new version of one module. The new version must make the
    /// same module calls.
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

    /// Returns a copy of the tree with `edit` applied to each module, dropping the calls that no
    /// longer exist. `root` replaces the root module of a Terragrunt unit.
    ///
    /// Returns `None` if the tree has to be rebuilt, for example because a call was added or its
    /// source or version changed.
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
        // With fewer calls, a limit would truncate the tree at a different node.
        (self.truncated_node.is_none() || tree.nodes.len() == self.nodes.len()).then_some(tree)
    }

    /// Whether `node` or any of its callers is `module`, in which case calling `module` from there
    /// would recurse forever.
    fn is_within(&self, node: NodeId, module: &Arc<Module>) -> bool {
        self.with_callers(node)
            .any(|it| Arc::ptr_eq(&it.module, module))
    }

    /// Whether the module at `node` or any of its callers may have files that weren't read.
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
                        .data_or_module_depends_on_call(&called.name)
            })
        })
    }

    /// Given a location in the module of `node`, returns it if the user can edit that file. For a
    /// downloaded module, returns the nearest enclosing `module` call that is editable instead.
    pub fn editable_location(&self, node: NodeId, location: Location) -> Option<Location> {
        let calls = self.with_callers(node).filter_map(|it| it.caller.as_ref());
        let calls = calls.map(|(_, call)| call.base().header_location());
        std::iter::once(location)
            .chain(calls)
            .find(|location| is_editable(&location.path))
    }

    /// Finds the block that declares a resource instance, along with the block's ID.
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

    /// Yields a node, then its caller, and so on up to the root module.
    pub fn with_callers(&self, node: NodeId) -> impl Iterator<Item = &ModuleNode> {
        std::iter::successors(Some(&self.nodes[node]), |called| {
            Some(&self.nodes[called.caller.as_ref()?.0])
        })
    }

    /// Returns all nodes, starting with the root module.
    pub fn nodes(&self) -> &IndexSlice<NodeId, [ModuleNode]> {
        &self.nodes
    }

    /// Yields each module once, even if it's called several times, starting with the root module.
    pub fn distinct_modules(&self) -> impl Iterator<Item = &Arc<Module>> {
        let mut seen = FxHashSet::default();
        let modules = self.nodes.iter().map(|node| &node.module);
        modules.filter(move |module| seen.insert(Arc::as_ptr(module)))
    }

    pub fn root_module(&self) -> &Arc<Module> {
        &self.nodes[NodeId::ROOT].module
    }

    /// Yields the nodes that aren't marked outdated.
    pub fn current_nodes(&self) -> impl Iterator<Item = (NodeId, &ModuleNode)> {
        let nodes = self.nodes.iter_enumerated();
        nodes.filter(|(_, it)| !it.is_outdated)
    }

    /// Returns the names of the module calls leading from the root module to `node`.
    pub fn call_path(&self, node: NodeId) -> Vec<Box<str>> {
        let called = self.with_callers(node).filter(|it| it.caller.is_some());
        let mut names: Vec<Box<str>> = called.map(|it| it.name.as_str().into()).collect();
        names.reverse();
        names
    }

    /// Finds the node for a module path such as `module.app[0].module.db`, ignoring instance keys.
    pub fn find(&self, path: &ModulePath) -> Option<NodeId> {
        path.steps()
            .iter()
            .try_fold(NodeId::ROOT, |node, (name, _)| self.child(node, name))
    }

    /// Finds the node for the call `name` in the module of `node`.
    pub fn child(&self, node: NodeId, name: &str) -> Option<NodeId> {
        let children = &self.nodes[node].children;
        let found =
            self.nodes[children.clone()].binary_search_by_key(&name, |child| child.name.as_str());
        Some(children.start + found.ok()?)
    }

    /// Returns the `import` or `removed` blocks, depending on `keyword`, that may refer to
    /// `address`. Searches every module from the root down to the one that contains the resource,
    /// in that order.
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

    /// Whether a module path goes through a remote module that isn't installed.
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

    /// Whether a call has a literal source that has to be downloaded.
    pub fn is_remote_call(&self, caller: NodeId, name: &str) -> bool {
        let source = self.nodes[caller].module.call_source(name);
        source.is_some_and(|it| !is_path(it))
    }

    /// Whether a call's source points into another call's download, as in
    /// `./.terraform/modules/lib/queue`, and `init` hasn't installed that other module.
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

    /// Finds the provider configuration that a resource in `node` uses, following inheritance and
    /// `providers` maps up through the calling modules.
    pub fn lookup_provider(&self, node: NodeId, wanted: ProviderRef) -> ProviderLookup {
        self.find_provider(node, wanted)
            .unwrap_or(ProviderLookup::Unknown)
    }

    /// Returns the `provider` block that a [`ProviderLookup::Block`] refers to.
    pub fn provider(&self, node: NodeId, position: usize) -> &MergedBlock {
        &self.nodes[node].module.providers()[position]
    }

    fn find_provider(&self, mut node: NodeId, wanted: ProviderRef) -> Option<ProviderLookup> {
        // Match providers by source address, because each module has its own local names for them.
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

/// Returns the provider configuration that `call` explicitly passes to `module` for a given source
/// and alias. The result is `Some(None)` if it passes none, and `None` if that can't be determined.
///
/// A `providers` map that omits the default configuration doesn't stop it from being inherited:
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

/// The result of looking up which provider configuration a resource uses.
#[derive(Clone, Debug)]
pub enum ProviderLookup {
    /// The configuration comes from a `provider` block.
    Block {
        /// The node whose module contains the block.
        node: NodeId,
        /// The block's index among that module's `provider` blocks.
        position: usize,
        /// The selected instance, if the block uses `for_each`.
        instance: ProviderInstance,
    },
    /// There's no `provider` block, so Terraform uses an empty default configuration.
    Implicit,
    /// The configuration can't be determined.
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
