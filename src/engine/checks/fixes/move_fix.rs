//! The fix "Finish the move", for a resource that the user has cut from one stack and pasted into
//! another. It writes these blocks:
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
//! The stacks of one directory share these blocks. So the fix finishes all moves between two
//! directories, or none.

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

use super::forget_fix::{append_block, takes_blocks};
use super::{Edit, Fix, FixKind, UnsoundState};
use refusal::{MoveObstacle, Obstacles};

pub use batch::finish_together;
pub use refusal::MoveRefusal;

/// All moves from one directory to another.
pub struct DirectoryMove<'a> {
    snapshot: &'a Snapshot,
    /// Never empty.
    moves: Vec<&'a StackMove>,
}

impl<'a> DirectoryMove<'a> {
    /// The moves that have the directories of `first`.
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

    /// Whether the base has one of the moves too. See [`StackMove::is_in_base`].
    pub(crate) fn is_in_base(&self) -> bool {
        self.moves.iter().any(|found| found.is_in_base)
    }

    /// The kind of scope that both stacks must share for the imports to find their objects, if no
    /// ID or setting proves that they do.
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

    /// The old and the new directory.
    pub(crate) fn directories(&self) -> [&'a Path; 2] {
        directories(self.snapshot, self.moves[0])
    }

    /// The stacks of both directories. All of them get the blocks.
    pub fn stacks(&self) -> impl Iterator<Item = &'a LazyStack> {
        let all = self.snapshot.stacks.iter_lazy();
        let directories = self.directories();
        all.filter(move |it| directories.contains(&&*it.directory))
            .map(|it| &**it)
    }

    /// Describes the moves: "3 resources from stack `shop` to stack `orders`".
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

    /// Builds the fix, without its trial.
    ///
    /// # Errors
    /// The applies would still lose something, or no file can take the blocks.
    pub(crate) fn draft(&self) -> Result<Fix, MoveRefusal> {
        let kind = FixKind::Move([self.moves[0].from, self.moves[0].to]);
        let mut title = format!("Finish the move of {}", self.describe());
        if let Some(scope) = self.find_unproven_scope() {
            title += &format!(" (only if both stacks use the same {scope})");
        }
        Ok(Fix::new(title, self.draft_edits()?).with_kind(kind))
    }

    /// Writes the edits for both directories. It plans no stack again, so a check can call it.
    fn draft_edits(&self) -> Result<Vec<Edit>, MoveRefusal> {
        if let Some(state) = (self.stacks()).find_map(|it| UnsoundState::find(self.snapshot, it.id))
        {
            return Err(state.into());
        }
        let mut obstacles = Obstacles::default();
        for found in &self.moves {
            let old = self.snapshot.stacks.plan(found.from);
            if self.snapshot.stacks.plan(found.to).awaits_workspace_of(old) {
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

    /// Adds an obstacle for each part of a moved object that the old stack destroys. A bucket that
    /// moves without its versioning loses it, and a table becomes unreadable without its key.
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
        // A `removed` block shows that the user wants the destruction.
        parts.retain(|row| old.rows[*row].extras.refactoring_block.is_none());
        for row in parts {
            obstacles.add(
                old.address(row),
                MoveObstacle::LeftBehind(found.from, found.to),
            );
        }
    }

    /// Whether [`Self::check_result`] accepts the snapshot after this fix alone.
    pub(super) fn is_finished_in(&self, after: &Snapshot) -> bool {
        // Other moves only take objects away from these. Comparing all of them for each fix would
        // be slow, because a stack can be split into hundreds.
        let candidates = find_move_candidates(after, |stacks| self.has_stacks(stacks));
        self.check_result(after, &candidates).is_ok()
            || self.check_result(after, stack_moves(after)).is_ok()
    }

    fn has_stacks(&self, stacks: [StackId; 2]) -> bool {
        stacks.map(|id| &*self.snapshot.stacks.lazy(id).directory) == self.directories()
    }

    /// Checks that the edits finish the moves, and that no stack forgets an object which does not
    /// move. The trial only shows that they do no new harm. `moves` belong to `after`.
    pub(super) fn check_result(
        &self,
        after: &Snapshot,
        moves: &[StackMove],
    ) -> Result<(), MoveRefusal> {
        let own = moves.iter().filter(|it| self.has_stacks([it.from, it.to]));
        let mut obstacles = find_unfinished(own);
        let moving = moving_rows(self.snapshot);
        // The rows of a real plan have other positions than those of its prediction.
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

/// The objects that would not arrive intact.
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

/// The old rows of all moves.
fn moving_rows(snapshot: &Snapshot) -> BTreeSet<RowRef> {
    stack_moves(snapshot)
        .iter()
        .flat_map(|found| found.objects.iter().map(|it| found.old_row(it)))
        .collect()
}

/// The file that takes new blocks for the root module of a stack.
enum BlockTarget<'a> {
    Module(&'a ConfigFile),
    /// Other units can have the same module, so the blocks go into a `generate` block of this one.
    Unit(&'a ConfigFile),
}

impl<'a> BlockTarget<'a> {
    /// Finds an editable file that only the stacks of this directory use. The file at `preferred`
    /// is the first choice.
    fn find(
        snapshot: &'a Snapshot,
        stack: &'a Stack,
        preferred: Option<&Path>,
    ) -> Result<Self, MoveRefusal> {
        let files = stack.module().into_iter().flat_map(|module| &module.files);
        let own = files.filter(|file| {
            file.path.parent() == Some(&*stack.directory)
                && !snapshot.is_generated_in_memory(&file.path)
                && takes_blocks(snapshot, file)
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
                let file = files.find(|file| stack.unit.is_some() && takes_blocks(snapshot, file));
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

    /// Adds blocks at the end of the file. For a unit, they go into a `generate` block, and `name`
    /// names the generated file.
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
