//! Defers planning a stack (working out what its next apply does) until the plan is needed, which
//! keeps large workspaces fast.
//!
//! If the files and state of `network` haven't changed since the last `check`, its results come
//! from the cache. It is only planned if, for example, a finding has to describe its VPC.
//!
//! Each version of a stack is analyzed once. An unedited stack is only planned again for the
//! following reasons, and `check --stats` counts every plan:
//!
//! - A finding or a fix describes the stack.
//! - An apply removes an object whose ID the stack refers to.
//! - An output or parameter that the stack reads changes its value.
//! - The stack shares its state address with another stack, or refers to another stack's object by
//!   a short ID.

use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use gantrycd_base::cache::Digest;
use gantrycd_base::files::Overlay;
use gantrycd_identity::{Address, IdentityRegistry};
use gantrycd_inputs::project::{StackInput, Toolchain};

use crate::evaluation::Evaluation;
use crate::model::{DataFiles, ProviderLogin, QueryCache, ScopeKey, Stack, StackContext};

use super::outline::StackOutline;
use super::planning::plan_in_context;

/// A stack's inputs and outline, plus a plan that is computed on demand. If the outline was cached,
/// the stack stays unplanned until a query needs its resource instances.
#[derive(Clone)]
pub struct LazyStack {
    input: StackInput,
    pub outline: StackOutline,
    /// A hash of everything that the stack's plan and summary depend on. `None` if its results
    /// can't be cached.
    pub digest: Option<Digest>,
    /// How many paths in the read log `digest` covers.
    digested_paths: usize,
    planning: Planning,
    /// Memoized results of slow queries. They can be loaded from the cache without planning the
    /// stack.
    pub query_cache: Arc<QueryCache>,
}

#[derive(Clone)]
enum Planning {
    Done(Arc<Stack>),
    /// The stack is planned on first use. Whatever its cached plan read from disk is kept here, so
    /// that planning it later produces the same result.
    Deferred {
        registry: Arc<IdentityRegistry>,
        /// The Terraform or OpenTofu and provider versions that the cached plan used. `None` if
        /// there is no cached plan.
        toolchain: Option<Toolchain>,
        files: PinnedFiles,
        stack: OnceLock<Arc<Stack>>,
    },
}

/// The files that a stack's cached plan read, with the contents they had at the time.
#[derive(Clone, Default)]
pub struct PinnedFiles {
    /// The files that the stack's expressions read, or `None` if there were none.
    pub overlay: Option<Overlay>,
    pub data_files: DataFiles,
}

/// Exposes the input's fields, which are available without planning the stack.
impl Deref for LazyStack {
    type Target = StackInput;

    fn deref(&self) -> &StackInput {
        &self.input
    }
}

impl LazyStack {
    pub fn planned(stack: Stack, registry: &IdentityRegistry, digest: Option<Digest>) -> Self {
        let input = stack.input.clone();
        let outline = StackOutline::new(&stack, registry);
        Self::new(input, outline, digest, Planning::Done(stack.into()))
    }

    pub fn deferred(
        input: StackInput,
        (outline, digest): (StackOutline, Digest),
        registry: &Arc<IdentityRegistry>,
        toolchain: Toolchain,
        files: PinnedFiles,
    ) -> Self {
        let planning = Planning::Deferred {
            registry: registry.clone(),
            toolchain: Some(toolchain),
            files,
            stack: OnceLock::new(),
        };
        Self::new(input, outline, Some(digest), planning)
    }

    /// Creates a stack that has never been planned with these inputs. `outline` comes from an
    /// earlier version of the stack.
    pub fn unplanned(
        input: StackInput,
        outline: StackOutline,
        registry: &Arc<IdentityRegistry>,
    ) -> Self {
        let planning = Planning::Deferred {
            registry: registry.clone(),
            toolchain: None,
            files: PinnedFiles::default(),
            stack: OnceLock::new(),
        };
        Self::new(input, outline, None, planning)
    }

    fn new(
        input: StackInput,
        outline: StackOutline,
        digest: Option<Digest>,
        planning: Planning,
    ) -> Self {
        Self {
            digested_paths: input.read_log.path_count(),
            input,
            outline,
            digest,
            planning,
            query_cache: Arc::default(),
        }
    }

    /// Returns the planned stack, planning it first if necessary.
    pub fn force(&self) -> &Arc<Stack> {
        match &self.planning {
            Planning::Done(stack) => stack,
            Planning::Deferred {
                registry,
                toolchain,
                stack,
                ..
            } => stack.get_or_init(|| {
                let mut context = StackContext::new(self.pinned_input(), None);
                if let Some(toolchain) = toolchain {
                    context = context.with_toolchain(toolchain);
                }
                let stack = plan_in_context(context, registry);
                stack.drop_root_bodies();
                stack.into_packed(registry).into()
            }),
        }
    }

    /// Returns the stack's inputs, with files pinned to the contents that its cached plan saw.
    pub fn pinned_input(&self) -> StackInput {
        let mut input = self.input.clone();
        if let Planning::Deferred { files, .. } = &self.planning
            && let Some(overlay) = &files.overlay
        {
            input.overlay = overlay.clone();
        }
        input
    }

    pub fn if_planned(&self) -> Option<&Arc<Stack>> {
        match &self.planning {
            Planning::Done(stack) => Some(stack),
            Planning::Deferred { stack, .. } => stack.get(),
        }
    }

    /// Packs the planned stack's rows into their compact encoding to save memory.
    pub fn into_packed(mut self, registry: &Arc<IdentityRegistry>) -> Self {
        if let Planning::Done(stack) = self.planning {
            let stack = Arc::unwrap_or_clone(stack).into_packed(registry);
            self.planning = Planning::Done(stack.into());
        }
        self
    }

    /// Returns the same stack with the state fetch time from `input`, without planning it again.
    /// `input` must otherwise equal the stack's own input.
    pub fn with_date_of(self: &Arc<Self>, input: &StackInput) -> Arc<Self> {
        if self.copied_at() == input.copied_at() {
            return self.clone();
        }
        self.with_input(StackInput {
            definition: input.definition.clone(),
            ..self.input.clone()
        })
    }

    /// Returns a copy that uses `input` but keeps the existing plan. The old and new inputs must
    /// have the same contents.
    pub fn with_input(&self, mut input: StackInput) -> Arc<Self> {
        input.read_log = self.read_log.clone();
        let mut renewed = Self {
            input,
            ..self.clone()
        };
        let pinned = renewed.pinned_input();
        let planned = match &mut renewed.planning {
            Planning::Done(stack) => Some(stack),
            Planning::Deferred { stack, .. } => stack.get_mut(),
        };
        if let Some(stack) = planned {
            Arc::make_mut(stack).context.input = pinned;
        }
        renewed.into()
    }

    /// Frees the parsed block bodies of the root module, unless the user is editing the stack.
    pub fn drop_inactive_bodies(&self) {
        if self.if_planned().is_none_or(|stack| stack.rows.is_packed()) {
            self.drop_root_bodies();
        }
    }

    /// The number of rows that are currently unpacked in memory.
    pub fn unpacked_row_count(&self) -> usize {
        let of_state = self.state.as_ref().map(|it| it.file.rows.unpacked_count());
        let of_stack = self.if_planned().map(|it| it.unpacked_row_count());
        of_state.max(of_stack).unwrap_or(0)
    }

    /// Whether two versions of a stack have the same state, and agree on which resource instances
    /// are removed, moved or uncertain.
    pub fn has_same_changes(&self, other: &Self) -> bool {
        self.has_same_state(other) && self.outline.changes == other.outline.changes
    }

    /// Whether planning the stack with `other` would produce the same result.
    pub fn has_same_inputs(&self, other: &StackInput) -> bool {
        self.input == *other && self.file_dependencies_unchanged()
    }

    /// Sets the digest under which the stack's results are cached. It must cover every file that
    /// the stack has read so far.
    pub fn set_digest(&mut self, digest: Option<Digest>) {
        self.digest = digest;
        self.digested_paths = self.read_log.path_count();
    }

    /// Whether a query has read a file that `digest` doesn't cover.
    pub(crate) fn has_read_additional_files(&self) -> bool {
        self.read_log.path_count() > self.digested_paths
    }

    pub fn file_dependencies_unchanged(&self) -> bool {
        let has_same_toolchain = match &self.planning {
            Planning::Done(stack) => stack.suits_current_toolchain(),
            Planning::Deferred { toolchain, .. } => {
                toolchain.iter().all(|it| *it == self.read_toolchain())
            }
        };
        has_same_toolchain && self.read_log.is_unchanged()
    }

    /// Returns the data files, such as decoded YAML, in which the stack's findings can be located.
    /// `None` if there are none.
    pub fn data_files(&self) -> Option<&DataFiles> {
        let files = match &self.planning {
            Planning::Done(stack) => &stack.footprint.data_files,
            Planning::Deferred { files, .. } => &files.data_files,
        };
        (!files.is_empty()).then_some(files)
    }

    /// Builds the stack's context, including the facts derived from its state, without planning the
    /// stack.
    pub fn context(&self) -> StackContext {
        StackContext::new(self.pinned_input(), self.if_planned().map(|it| &it.context))
    }

    /// Builds a cheaper context for evaluating expressions, which skips the facts derived from the
    /// state.
    pub fn evaluation_context(&self) -> StackContext {
        StackContext::without_observed_types(self.pinned_input())
    }

    /// Returns the credential settings of the root module's provider configurations, without
    /// planning the stack.
    pub fn logins(&self) -> &[ProviderLogin] {
        self.query_cache.get_or_init::<Box<[ProviderLogin]>>(|| {
            let Some(tree) = &self.input.tree else {
                return Box::default();
            };
            let context = self.evaluation_context();
            Evaluation::new(tree, &self.input.input_variables, &context).list_logins()
        })
    }

    /// Returns the credential settings of the provider configuration that the block at `address`
    /// uses. Without an address, as for the input of a module that wasn't loaded, the default
    /// configuration is used.
    pub fn find_login(&self, provider: &str, address: Option<&Address>) -> Option<&ProviderLogin> {
        let mut logins = self
            .logins()
            .iter()
            .filter(|it| it.key.provider() == provider);
        let tree = self.input.tree.as_ref()?;
        let has_choice = logins.clone().count() > 1
            || tree
                .nodes()
                .iter()
                .any(|it| it.caller.is_some() && !it.module.providers().is_empty());
        let key = match address {
            Some(address) if has_choice => {
                let context = self.evaluation_context();
                Evaluation::new(tree, &self.input.input_variables, &context)
                    .find_scope_key(address)?
            }
            _ => ScopeKey::new(provider, None),
        };
        logins.find(|it| it.key == key)
    }

    /// Returns the stack's digest for use in a cache key, or `None` if results that depend on this
    /// stack must not be cached.
    pub fn cacheable_digest(&self) -> Option<Digest> {
        if self.has_read_additional_files() {
            None
        } else {
            self.digest
        }
    }
}
