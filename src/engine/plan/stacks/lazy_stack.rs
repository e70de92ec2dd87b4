//! A stack that is planned when it is first needed.
//!
//! If the files and the state of `network` are the same as in the last `check`, the cache has its
//! results. It is planned only if, for example, a finding must describe its VPC.
//!
//! Each version of a stack is analysed once. Only these reasons plan an unedited one again, and
//! `check --stats` counts each plan:
//!
//! - A finding or a fix describes it.
//! - An apply removes an id that it has.
//! - An output or a parameter that it reads gets another value.
//! - It shares its state address with another stack, or names another stack's object by a short id.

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

/// The inputs and the outline of a stack. If the cache has the outline, the stack stays unplanned
/// until a query needs its rows.
#[derive(Clone)]
pub struct LazyStack {
    input: StackInput,
    pub outline: StackOutline,
    /// Stands for everything that its plan and its summary read. `None` if its results cannot be
    /// cached.
    pub digest: Option<Digest>,
    /// The number of read paths that the digest covers.
    digested_paths: usize,
    planning: Planning,
    /// The results of slow queries. The cache can have them without a plan.
    pub query_cache: Arc<QueryCache>,
}

#[derive(Clone)]
enum Planning {
    Done(Arc<Stack>),
    /// It keeps all that the plan has read from the disk. So a later plan has the same result.
    Deferred {
        registry: Arc<IdentityRegistry>,
        /// `None` if no earlier plan has read it.
        toolchain: Option<Toolchain>,
        files: PinnedFiles,
        stack: OnceLock<Arc<Stack>>,
    },
}

/// The files that the cached plan of a stack has read, as they were then.
#[derive(Clone, Default)]
pub struct PinnedFiles {
    /// `None` if its expressions have read no file.
    pub overlay: Option<Overlay>,
    pub data_files: DataFiles,
}

/// The fields of the input can be used without a plan.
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

    /// A stack that was never planned with these inputs. `outline` belongs to an earlier version.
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

    /// Plans the stack if that has not happened yet.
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

    /// Its inputs, with the files as its plan has read them.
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

    /// The same stack without its unpacked rows.
    pub fn into_packed(mut self, registry: &Arc<IdentityRegistry>) -> Self {
        if let Planning::Done(stack) = self.planning {
            let stack = Arc::unwrap_or_clone(stack).into_packed(registry);
            self.planning = Planning::Done(stack.into());
        }
        self
    }

    /// The same plan with the date of the latest fetch. `input` must equal its own.
    pub fn with_date_of(self: &Arc<Self>, input: &StackInput) -> Arc<Self> {
        if self.copied_at() == input.copied_at() {
            return self.clone();
        }
        self.with_input(StackInput {
            definition: input.definition.clone(),
            ..self.input.clone()
        })
    }

    /// The same plan for inputs with the same content.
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

    /// Drops the parsed bodies of its root module, unless the user is editing the stack.
    pub fn drop_inactive_bodies(&self) {
        if self.if_planned().is_none_or(|stack| stack.rows.is_packed()) {
            self.drop_root_bodies();
        }
    }

    /// The number of its rows that are in memory.
    pub fn unpacked_row_count(&self) -> usize {
        let of_state = self.state.as_ref().map(|it| it.file.rows.unpacked_count());
        let of_stack = self.if_planned().map(|it| it.unpacked_row_count());
        of_state.max(of_stack).unwrap_or(0)
    }

    /// Whether both versions of a stack lose, move and doubt the same rows.
    pub fn has_same_changes(&self, other: &Self) -> bool {
        self.has_same_state(other) && self.outline.changes == other.outline.changes
    }

    /// Whether planning with these inputs would give the same result.
    pub fn has_same_inputs(&self, other: &StackInput) -> bool {
        self.input == *other && self.file_dependencies_unchanged()
    }

    /// Sets the digest under which the results of the stack are cached. The digest must cover all
    /// files that the stack has read so far.
    pub fn set_digest(&mut self, digest: Option<Digest>) {
        self.digest = digest;
        self.digested_paths = self.read_log.path_count();
    }

    /// Whether a query has read a file that the digest does not cover.
    pub(crate) fn has_read_further_files(&self) -> bool {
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

    /// The files outside of the configuration in which its findings can be located.
    pub fn data_files(&self) -> Option<&DataFiles> {
        let files = match &self.planning {
            Planning::Done(stack) => &stack.footprint.data_files,
            Planning::Deferred { files, .. } => &files.data_files,
        };
        (!files.is_empty()).then_some(files)
    }

    /// The context with the facts from its state. It needs no plan.
    pub fn context(&self) -> StackContext {
        StackContext::new(self.pinned_input(), self.if_planned().map(|it| &it.context))
    }

    /// The context for an evaluation that needs no plan.
    pub fn evaluation_context(&self) -> StackContext {
        StackContext::without_observed_types(self.pinned_input())
    }

    /// How the provider configurations of its root module log in. It needs no plan.
    pub fn logins(&self) -> &[ProviderLogin] {
        self.query_cache.get_or_init::<Box<[ProviderLogin]>>(|| {
            let Some(tree) = &self.input.tree else {
                return Box::default();
            };
            let context = self.evaluation_context();
            Evaluation::new(tree, &self.input.input_variables, &context).list_logins()
        })
    }

    /// The login of the provider configuration that a block uses. Without an address, as for the
    /// input of an unread module, that is the default configuration.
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

    /// The digest of the stack for the key of a cached result. `None` if a result that depends on
    /// this stack must not be cached.
    pub fn cacheable_digest(&self) -> Option<Digest> {
        if self.has_read_further_files() {
            None
        } else {
            self.digest
        }
    }
}
