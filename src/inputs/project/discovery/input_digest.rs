//! Hashes a stack's inputs, such as its modules, variables and state. The digest is the cache key
//! for the stack's results, so a later run can reuse them if nothing has changed.
//!
//! The structs are destructured without `..` on purpose: adding a field causes a compile error
//! here, so a new input can't be forgotten.

use std::hash::Hash;
use std::sync::Arc;

use gantrycd_base::cache::{Cache, Digest, DigestBuilder};
use gantrycd_base::files::Overlay;
use gantrycd_identity::UserFile;

use crate::project::{ModuleNode, ModuleTree, StackDefinition, StackInput, Workspace};

impl Workspace {
    /// Returns a digest of the inputs shared by all stacks: the settings files, provider rules and
    /// provider schemas.
    pub fn settings_digest(&self) -> Digest {
        let files = self.workspace_file.with_nested().flat_map(|it| &it.file);
        let settings: Vec<_> = files.map(|file| file.digest()).collect();
        let providers = (&self.registry, UserFile::digest_all());
        Digest::new((settings, providers, self.schemas.all().collect::<Vec<_>>()))
    }
}

impl StackInput {
    /// Like `==`, but compares modules by content, so that a reparsed module is still equal. The
    /// caller must separately compare any files that expressions read.
    pub fn has_same_content(&self, other: &Self) -> bool {
        let mut alike = Self {
            tree: self.tree.clone(),
            overlay: self.overlay.clone(),
            ..other.clone()
        };
        let definition = Arc::make_mut(&mut alike.definition);
        if let Some((own, unit)) = self.unit.as_ref().zip(other.unit.as_ref())
            && own.has_same_content(unit, &self.overlay, &other.overlay)
        {
            definition.unit = Some(own.clone());
        }
        if definition.assumed.is_some() {
            // Assumed state is derived from the assumptions, so comparing those is enough.
            definition.state.clone_from(&self.state);
        }
        let digest = |input: &Self| {
            let tree = input.tree.as_ref().map(|tree| tree.digest());
            (tree, input.input_variables.digest())
        };
        *self == alike && digest(self) == digest(other)
    }

    /// Returns a digest of the stack's inputs, excluding the toolchain, the shared settings, and
    /// the files and remote state that expressions read.
    ///
    /// Returns `None` if the stack can't be cached, for example because it has a saved plan, uses a
    /// substitute for missing state, or depends on a file modified too recently for its timestamp
    /// to be trusted.
    pub fn digest(&self, cache: &Cache) -> Option<Digest> {
        let Self {
            definition,
            tree,
            backend,
            state_selection,
            completeness,
            schemas,
            input_variables,
            external_files,
            readable_states: _,
            address_outputs: _,
            read_values: _,
            root,
            tool_setting,
            overlay,
            read_log: _,
            scopes,
        } = self;
        let schemas = schemas
            .iter()
            .map(|it| (&it.provider, &it.provider_version));
        Some(Digest::new((
            definition.digest(cache, overlay)?,
            tree.as_ref().map(|tree| tree.digest()),
            backend,
            state_selection,
            completeness,
            schemas.into_iter().collect::<Vec<_>>(),
            input_variables.digest(),
            external_files,
            root,
            tool_setting,
            scopes,
        )))
    }
}

impl StackDefinition {
    fn digest(&self, cache: &Cache, overlay: &Overlay) -> Option<Digest> {
        let Self {
            id,
            origin,
            name,
            workspace,
            is_declared,
            directory,
            root_module,
            unit,
            backend_files,
            backend_arguments,
            var_files,
            siblings,
            state,
            absent_state,
            foreign_state: _,
            unreadable,
            plan: None,
            rejected_plan: _,
            published: None,
            assumed: None,
        } = self
        else {
            return None;
        };
        let mut builder = DigestBuilder::default();
        builder.add((id, origin, name, workspace, directory, root_module));
        builder.add((
            backend_files,
            backend_arguments,
            var_files,
            siblings,
            is_declared,
            unreadable,
        ));
        builder.add((unit.is_some(), state.is_some(), absent_state.is_some()));
        if let Some(unit) = unit {
            builder.add(unit.digest(cache, overlay)?);
        }
        if let Some(state) = state {
            builder.add((&state.path, state.file.digest?));
        }
        Some(builder.build())
    }
}

impl ModuleTree {
    fn digest(&self) -> Digest {
        let nodes: Vec<_> = self.nodes().iter().map(ModuleNode::hashed_parts).collect();
        Digest::new((nodes, self.has_tofu_files, self.tool, self.truncated_node))
    }
}

impl ModuleNode {
    fn hashed_parts(&self) -> impl Hash {
        let Self {
            module,
            caller,
            name,
            children,
            source,
            is_outdated,
            current_at: _,
        } = self;
        let caller = caller.as_ref().map(|(node, _)| node);
        (module.digest(), caller, name, children, source, is_outdated)
    }
}
