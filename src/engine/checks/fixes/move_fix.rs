//! Builds the "Finish the move" fix, for a resource that the user has cut from one stack and pasted
//! into another. It adds the blocks that transfer the existing object:
//!
//! ```hcl
//! # The old stack would otherwise destroy the table.
//! removed {
//!   from = aws_dynamodb_table.orders
//!   lifecycle { destroy = false }
//! }
//!
//! # The new stack would otherwise create it.
//! import {
//!   to = aws_dynamodb_table.orders
//!   id = "orders"
//! }
//! ```
//!
//! All stacks in a directory, such as its workspaces, share these blocks. The fix therefore
//! finishes either all the moves between two directories or none of them.

mod batch;
mod environments;
mod imports;
mod leftovers;
mod providers;
mod refusal;
mod removals;

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::{Snapshot, StackMove, find_move_candidates, stack_moves};
use gantrycd_base::text::{count_noun, describe_stacks};
use gantrycd_claims::RowRef;
use gantrycd_identity::ProviderRules;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::terragrunt::UNIT_FILES;
use gantrycd_plan::moves::{DestinationAction, PlacementMatch};
use gantrycd_plan::{Action, LazyStack, Stack};

use super::forget_fix::{append_block, can_write_blocks_to};
use super::{Edit, Fix, FixKind, UnsoundState};
use refusal::{MoveObstacle, Obstacles};

pub use batch::finish_together;
pub use refusal::MoveRefusal;

/// All the moves from stacks in one directory to stacks in another, which have to be finished
/// together.
pub struct DirectoryMove<'a> {
    snapshot: &'a Snapshot,
    /// One entry per pair of stacks. Never empty.
    moves: Vec<&'a StackMove>,
}

impl<'a> DirectoryMove<'a> {
    /// Collects all moves with the same source and destination directories as `first`.
    pub fn new(snapshot: &'a Snapshot, first: &'a StackMove) -> Self {
        let wanted = directories(snapshot, first);
        let moves = stack_moves(snapshot)
            .iter()
            .filter(|it| directories(snapshot, it) == wanted)
            .collect();
        Self { snapshot, moves }
    }

    /// Collects the moves between the directories of two stacks. Returns `None` if nothing moves
    /// from the first stack to the second.
    pub fn between(snapshot: &'a Snapshot, [from, to]: [StackId; 2]) -> Option<Self> {
        let all = stack_moves(snapshot);
        let position = all.binary_search_by_key(&(from, to), |it| (it.from, it.to));
        Some(Self::new(snapshot, &all[position.ok()?]))
    }

    /// Whether any of the moves also appears in the base revision. See [`StackMove::is_in_base`].
    pub(crate) fn is_in_base(&self) -> bool {
        self.moves.iter().any(|found| found.is_in_base)
    }

    /// Returns the kind of scope, such as "account", that both stacks must share for the imports to
    /// find their objects. Returns `None` unless that is still unproven for some object.
    pub(crate) fn find_unproven_scope(&self) -> Option<&'static str> {
        self.moves
            .iter()
            .flat_map(|found| &found.objects)
            .filter(|object| {
                !object.is_certain()
                    && !object.has_import()
                    && object.placement == PlacementMatch::Unknown
            })
            .map(|object| ProviderRules::for_type(&object.new_address.resource_type))
            .find(|provider| provider.has_identities() || provider.endpoint().is_some())
            .map(|provider| provider.behavior.scope_noun())
    }

    /// Returns the source and destination directories.
    pub(crate) fn directories(&self) -> [&'a Path; 2] {
        directories(self.snapshot, self.moves[0])
    }

    /// Iterates over the stacks in both directories, all of which are affected by the new blocks.
    pub fn stacks(&self) -> impl Iterator<Item = &'a LazyStack> {
        let all = self.snapshot.stacks.iter_lazy();
        let directories = self.directories();
        all.filter(move |it| directories.contains(&&*it.directory))
            .map(|it| &**it)
    }

    /// Describes the moves, for example "3 resources from stack `shop` to stack `orders`".
    pub fn describe(&self) -> String {
        let list = |end: fn(&StackMove) -> StackId| {
            let stacks: BTreeSet<_> = self.moves.iter().map(|it| end(it)).collect();
            describe_stacks(stacks.iter())
        };
        let count = self.moves.iter().map(|it| it.objects.len()).sum();
        format!(
            "{} from {} to {}",
            count_noun(count, "resource"),
            list(|it| it.from),
            list(|it| it.to)
        )
    }

    /// Builds the fix without validating it.
    ///
    /// # Errors
    ///
    /// Fails if the move is too uncertain, if the applies would still lose something, or if there
    /// is no file to write the blocks to.
    pub(crate) fn draft(&self) -> Result<Fix, MoveRefusal> {
        let kind = FixKind::Move([self.moves[0].from, self.moves[0].to]);
        let mut title = format!("Finish the move of {}", self.describe());
        if let Some(scope) = self.find_unproven_scope() {
            title += &format!(" (only if both stacks use the same {scope})");
        }
        Ok(Fix::new(title, self.draft_edits()?).with_kind(kind))
    }

    /// Builds the edits for both directories. This doesn't replan any stack, so it is cheap enough
    /// for a check to call.
    fn draft_edits(&self) -> Result<Vec<Edit>, MoveRefusal> {
        if let Some(state) = (self.stacks()).find_map(|it| UnsoundState::find(self.snapshot, it.id))
        {
            return Err(state.into());
        }
        let mut obstacles = Obstacles::default();
        for found in &self.moves {
            let old = self.snapshot.stacks.plan(found.from);
            if self
                .snapshot
                .stacks
                .plan(found.to)
                .needs_named_workspace_like(old)
            {
                return Err(MoveRefusal::NoWorkspace(
                    found.to,
                    old.workspace.to_string(),
                ));
            }
            if found.may_mix_environments() {
                return Err(MoveRefusal::OtherEnvironment(found.from, found.to));
            }
            if let Some(origin) = found.other_origin {
                return Err(MoveRefusal::OtherOrigin(origin));
            }
            if let Some(rival) = found.rival {
                return Err(MoveRefusal::Ambiguous(rival));
            }
            if old.assumed.is_some() || old.published.is_some() && old.plan.is_none() {
                return Err(MoveRefusal::NoState(found.from));
            }
            let has_assumed_scope =
                |id: &StackId| self.snapshot.stacks.lazy(*id).scopes.has_assumption();
            if let Some(stack) = [found.from, found.to].into_iter().find(has_assumed_scope) {
                return Err(MoveRefusal::NoState(stack));
            }
            if found.has_other_login {
                return Err(MoveRefusal::OtherLogin(found.from, found.to));
            }
            if let Some(stack) = environments::find_split(self, found) {
                return Err(MoveRefusal::SplitEnvironments(stack));
            }
            self.add_parts_left_behind(found, &mut obstacles);
            providers::add_missing_providers(old, found, &mut obstacles);
        }
        let ids = imports::find_ids(self, &mut obstacles);
        let ignored = imports::find_ignored_arguments(self, &mut obstacles);
        let removals = removals::find_removals(self, &mut obstacles)?;
        let deletions = leftovers::delete_old_blocks(self, &mut obstacles);
        obstacles.into_result()?;
        let mut edits = removals::write(self, removals)?;
        edits.extend(deletions);
        edits.extend(ignored.into_edits());
        edits.extend(imports::write(self, &ids)?);
        Ok(edits)
    }

    /// Adds an obstacle for each part of a moved object that the old stack would destroy. For
    /// example, a bucket moved without its versioning resource loses versioning, and a table
    /// becomes unreadable without its encryption key.
    fn add_parts_left_behind(&self, found: &StackMove, obstacles: &mut Obstacles) {
        let old = self.snapshot.stacks.plan(found.from);
        let mut parts = old.destroyed_parts(&found.objects.iter().map(|it| it.old_row).collect());
        for other in stack_moves(self.snapshot)
            .iter()
            .filter(|it| it.from == found.from)
        {
            for object in other.objects.iter().chain(&other.accepted) {
                parts.remove(&object.old_row);
            }
        }
        // An explicit `removed` block shows that the user intends to destroy the part.
        parts.retain(|row| old.rows[*row].extras.refactoring_block.is_none());
        for row in parts {
            obstacles.add(
                old.address(row),
                MoveObstacle::LeftBehind(found.from, found.to),
            );
        }
    }

    /// Whether [`Self::check_result`] accepts `after`, the snapshot with only this fix applied.
    pub(super) fn is_finished_in(&self, after: &Snapshot) -> bool {
        // Try the candidates between these two directories first, since other moves can only take
        // objects away from them. Finding all moves for every fix would be slow when a stack is
        // split into hundreds.
        let candidates = find_move_candidates(after, |stacks| self.has_stacks(stacks));
        self.check_result(after, &candidates).is_ok()
            || self.check_result(after, stack_moves(after)).is_ok()
    }

    fn has_stacks(&self, stacks: [StackId; 2]) -> bool {
        stacks.map(|id| &*self.snapshot.stacks.lazy(id).directory) == self.directories()
    }

    /// Verifies that the edits finish the moves, and that no stack forgets an object that isn't
    /// moving. General fix validation only shows that they cause no new problems. `moves` must come
    /// from `after`.
    pub(super) fn check_result(
        &self,
        after: &Snapshot,
        moves: &[StackMove],
    ) -> Result<(), MoveRefusal> {
        let own = moves.iter().filter(|it| self.has_stacks([it.from, it.to]));
        let mut obstacles = find_unfinished(own);
        let moving = moving_rows(self.snapshot);
        // Skip stacks with a saved plan, whose `RowId`s don't match those predicted in `after`.
        for old in self
            .stacks_in(self.directories()[0])
            .filter(|it| it.plan.is_none())
        {
            for (row, _) in old.records_enumerated() {
                let was_forgotten = old.rows[row].change.action == Action::Forget;
                let is_forgotten =
                    after.stacks.plan(old.id).rows[row].change.action == Action::Forget;
                if is_forgotten
                    && !was_forgotten
                    && !moving.contains(&RowRef { stack: old.id, row })
                {
                    obstacles.add(old.address(row), MoveObstacle::Orphaned(old.id));
                }
            }
        }
        obstacles.into_result()
    }

    fn stacks_in(&self, directory: &Path) -> impl Iterator<Item = &'a Stack> {
        self.snapshot
            .stacks
            .iter_lazy()
            .filter(move |it| *it.directory == *directory)
            .map(|it| &**it.force())
    }
}

fn directories<'a>(snapshot: &'a Snapshot, found: &StackMove) -> [&'a Path; 2] {
    [found.from, found.to].map(|stack| &*snapshot.stacks.lazy(stack).directory)
}

/// Collects an obstacle for each object that would be destroyed, replaced or not fully imported.
fn find_unfinished<'a>(moves: impl Iterator<Item = &'a StackMove>) -> Obstacles {
    let mut obstacles = Obstacles::default();
    for found in moves {
        for object in &found.objects {
            let obstacle = match &object.arrival {
                _ if object.is_destroyed => MoveObstacle::StillDestroyed(found.from),
                DestinationAction::Replaced(cause) => MoveObstacle::Replaced(cause.clone()),
                DestinationAction::Created(_) | DestinationAction::ImportedInPart => {
                    MoveObstacle::NotImported(found.to)
                }
                DestinationAction::Imported => continue,
            };
            obstacles.add(&object.new_address, obstacle);
        }
    }
    obstacles
}

/// Returns every moving resource instance, as it appears in its old stack.
fn moving_rows(snapshot: &Snapshot) -> BTreeSet<RowRef> {
    stack_moves(snapshot)
        .iter()
        .flat_map(|found| found.objects.iter().map(|it| found.old_row(it)))
        .collect()
}

/// The file to which new blocks for a stack's root module are added.
enum BlockTarget<'a> {
    Module(&'a ConfigFile),
    /// A Terragrunt unit's configuration file. Other units may share the module, so the blocks go
    /// into a `generate` block in this unit.
    Unit(&'a ConfigFile),
}

impl<'a> BlockTarget<'a> {
    /// Finds an editable file that is only used by stacks in this stack's directory, choosing
    /// `preferred` if possible.
    fn find(
        snapshot: &'a Snapshot,
        stack: &'a Stack,
        preferred: Option<&Path>,
    ) -> Result<Self, MoveRefusal> {
        let files = stack.module().into_iter().flat_map(|module| &module.files);
        let own = files.filter(|file| {
            file.path.parent() == Some(&*stack.directory)
                && !snapshot.is_generated_in_memory(&file.path)
                && can_write_blocks_to(snapshot, file)
        });
        let has_source = stack
            .unit
            .as_ref()
            .is_some_and(|unit| unit.source.is_some());
        let (target, file) = match own.min_by_key(|file| Some(&*file.path) != preferred) {
            Some(file) if !has_source => (Self::Module(file), file),
            _ => {
                let mut files = UNIT_FILES
                    .iter()
                    .filter_map(|name| snapshot.file(&stack.directory.join(name)));
                let file =
                    files.find(|file| stack.unit.is_some() && can_write_blocks_to(snapshot, file));
                let file = file.ok_or(MoveRefusal::NoFile(stack.id))?;
                (Self::Unit(file), file)
            }
        };
        let mut users = snapshot.stacks_of(file).into_iter();
        match users.find(|user| snapshot.stacks.lazy(*user).directory != stack.directory) {
            Some(user) => Err(MoveRefusal::SharedFile(stack.id, user)),
            None => Ok(target),
        }
    }

    /// Appends blocks to the file. For a Terragrunt unit, they are wrapped in a `generate` block
    /// whose label and file name are based on `name`.
    fn append(&self, name: &str, blocks: &str) -> Edit {
        let file = match self {
            Self::Module(file) => return append_block(file, blocks),
            Self::Unit(file) => file,
        };
        let mut label = name.to_owned();
        let mut number = 1;
        while file.source().text().contains(&format!("\"{label}\"")) {
            number += 1;
            label = format!("{name}_{number}");
        }
        let contents = blocks.replace("${", "$${").replace("%{", "%%{");
        let block = format!(
            "generate \"{label}\" {{\n  path      = \"{label}.tf\"\n  \
             if_exists = \"overwrite_terragrunt\"\n  contents  = <<EOF\n{contents}\nEOF\n}}"
        );
        append_block(file, &block)
    }
}
