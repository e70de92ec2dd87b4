//! Views one repository within a snapshot that spans several.
//!
//! An editor window may contain both the `infra` and `apps` repositories. The stack that the
//! snapshot calls `infra/live/db` is then named `live/db` in the settings of `infra`, and in
//! commands that are run there.

use std::path::Path;
use std::sync::Arc;

use gantrycd_claims::ClaimIndex;
use gantrycd_inputs::project::{StackId, StackInput};
use gantrycd_plan::{LazyStack, Stacks};

use crate::snapshot::Snapshot;

impl Snapshot {
    /// Returns the workspace root, or each repository's root if an editor window contains several.
    pub fn top_directories(&self) -> Vec<&Path> {
        self.sources
            .layout
            .repositories
            .extent
            .top_directories(&self.root)
    }

    pub fn top_directory_of(&self, path: &Path) -> &Path {
        self.sources
            .layout
            .repositories
            .extent
            .top_directory_of(&self.root, path)
    }

    /// Returns a stack's name as used by the settings and commands in its own repository.
    pub fn name_in_repository(&self, stack: &StackInput) -> String {
        match stack.origin.below(&self.relative(&stack.root)) {
            Some(origin) => origin.to_string(),
            None => stack.name.to_string(),
        }
    }

    /// Returns a snapshot with the stacks and settings of the repository at `top`, as `refresh`
    /// would see them there. Like [`Self::without_plans`], the result isn't suitable for running
    /// checks.
    pub fn of_repository(&self, top: &Arc<Path>) -> Self {
        if *top == self.root {
            return self.clone();
        }
        let settings = self.settings_files().at(top).unnested();
        let registry = Arc::new(
            self.registry
                .without(|it| settings.settings.identity.is_off(it)),
        );
        let base = self.relative(top);
        let mut stacks = Vec::new();
        for stack in self.stacks.iter_lazy() {
            let Some(origin) = stack.origin.below(&base) else {
                continue;
            };
            let mut input = StackInput::clone(stack);
            let definition = Arc::make_mut(&mut input.definition);
            definition.name = origin.to_string().into();
            definition.id = StackId::new(&definition.name);
            definition.origin = origin;
            stacks.push(Arc::new(LazyStack::unplanned(
                input,
                stack.outline.clone(),
                &registry,
            )));
        }
        stacks.sort_by_key(|stack| stack.id);
        let mut sources = self.sources.clone();
        Arc::make_mut(&mut sources).workspace_file = settings;
        Self {
            root: top.clone(),
            stacks: Stacks::new(stacks),
            claims: ClaimIndex::default(),
            module_nodes: Default::default(),
            packages: Arc::default(),
            registry,
            sources,
            ..self.clone()
        }
    }
}
