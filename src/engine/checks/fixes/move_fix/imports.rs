//! Writes the destination side of a move between stacks: the `import` blocks that adopt the
//! existing objects, and any `ignore_changes` entries they need.
//!
//! A directory with a single stack gets a plain `to` and `id`. Several workspaces in one directory
//! share the block, but each has to import its own object:
//!
//! ```hcl
//! import {
//!   for_each = {
//!     for name, id in { "dev" = "orders-dev", "prod" = "orders-prod" } :
//!     name => id if name == terraform.workspace
//!   }
//!   to = aws_dynamodb_table.orders
//!   id = each.value
//! }
//! ```

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::declaration_locations;
use gantrycd_base::text::join_with;
use gantrycd_base::text::secrets::is_secret_name;
use gantrycd_identity::Address;
use gantrycd_inputs::project::{DEFAULT_WORKSPACE, StackId};
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::moves::{DestinationAction, Mismatch, MovedObject, PlacementMatch};
use gantrycd_plan::{Stack, Uncertainty};

use super::refusal::{MoveObstacle, MoveRefusal, Obstacles};
use super::{BlockTarget, DirectoryMove};
use crate::fixes::ignore_changes_fix::IgnoredArguments;
use crate::model::Edit;

/// The first Terraform versions that support `import` blocks, and `for_each` inside them. OpenTofu
/// is checked against the same numbers.
const FIRST_IMPORTING_VERSION: (u32, u32) = (1, 5);
const FIRST_REPEATING_VERSION: (u32, u32) = (1, 7);

/// For each address, the ID that each destination stack imports there.
pub(super) type ImportIds<'a> = BTreeMap<&'a Address, BTreeMap<StackId, String>>;

/// Finds the import IDs of the objects that don't have an `import` block yet, and adds an obstacle
/// for each one that can't be imported safely.
pub(super) fn find_ids<'a>(all: &DirectoryMove<'a>, obstacles: &mut Obstacles) -> ImportIds<'a> {
    let mut ids = ImportIds::new();
    for found in &all.moves {
        for object in found.objects.iter().filter(|it| !it.has_import()) {
            match find_id(found.to, object) {
                Ok(id) => {
                    _ = ids
                        .entry(&object.new_address)
                        .or_default()
                        .insert(found.to, id)
                }
                Err(obstacle) => obstacles.add(&object.new_address, obstacle),
            }
        }
    }
    ids
}

fn find_id(new: StackId, object: &MovedObject) -> Result<String, MoveObstacle> {
    if let DestinationAction::Replaced(cause) = &object.arrival {
        return Err(MoveObstacle::Replaced(cause.clone()));
    }
    if object.placement >= PlacementMatch::Unlikely {
        return Err(MoveObstacle::OtherPlacement(new));
    }
    match object.mismatch {
        Some(Mismatch::OtherValues) => return Err(MoveObstacle::OtherValues(new)),
        Some(Mismatch::EqualBlocks) => return Err(MoveObstacle::EqualBlocks),
        None => {}
    }
    match &object.uncertainty {
        // At worst the apply replaces the object, which would also happen without the import.
        Some(Uncertainty::UnknownName(_)) if !object.is_irreplaceable() => {}
        Some(Uncertainty::UnknownName(_)) => return Err(MoveObstacle::UnknownName(new)),
        Some(uncertainty) => return Err(MoveObstacle::Unknown(uncertainty.clone(), new)),
        None => {}
    }
    object.import_id.clone().map_err(MoveObstacle::NoImportId)
}

/// Collects the moved resources' arguments that an import can't read, and that therefore need
/// `ignore_changes`.
pub(super) fn find_ignored_arguments<'a>(
    all: &DirectoryMove<'a>,
    obstacles: &mut Obstacles,
) -> IgnoredArguments<'a> {
    let mut ignored = IgnoredArguments::default();
    for found in &all.moves {
        let stack = all.snapshot.stacks.plan(found.to);
        for object in &found.objects {
            let address = &object.new_address;
            if let Err(refusal) = ignored.add(all.snapshot, stack, address, &object.risks.unread) {
                obstacles.add(address, MoveObstacle::Unread(refusal));
            }
        }
    }
    ignored
}

/// Builds a warning comment for each import whose resource sets arguments that no real import has
/// been confirmed to read.
fn describe_unconfirmed<'a>(all: &DirectoryMove<'a>) -> BTreeMap<&'a Address, String> {
    let mut paths = BTreeMap::<_, BTreeSet<_>>::new();
    for object in all.moves.iter().flat_map(|found| &found.objects) {
        for path in &object.risks.unconfirmed {
            let quoted = format!("`{path}`");
            paths.entry(&object.new_address).or_default().insert(quoted);
        }
    }
    let comments = paths.into_iter().map(|(address, paths)| {
        let paths = join_with("and", paths);
        let text = format!("# Check the plan: it is not confirmed that an import reads {paths}.\n");
        (address, text)
    });
    comments.collect()
}

/// Builds the edit that adds the `import` blocks to the destination stack. Returns `None` if none
/// are missing.
pub(super) fn write(all: &DirectoryMove, ids: &ImportIds) -> Result<Option<Edit>, MoveRefusal> {
    let snapshot = all.snapshot;
    let new = all.snapshot.stacks.plan(all.moves[0].to);
    let Some(first) = ids.keys().next() else {
        return Ok(None);
    };
    let stacks: Vec<_> = all.stacks_in(&new.directory).collect();
    let (selector, version) = match stacks[..] {
        // Only a lone default workspace gets a plain block. A named workspace may have siblings
        // whose state hasn't been fetched.
        [only] if *only.workspace == *DEFAULT_WORKSPACE => (None, FIRST_IMPORTING_VERSION),
        _ => {
            let selector = StackSelector::find(&stacks).ok_or(MoveRefusal::NoSelector(new.id))?;
            (Some(selector), FIRST_REPEATING_VERSION)
        }
    };
    if new.needs_tool_older_than(version) {
        return Err(MoveRefusal::OldTool(
            new.id,
            "these `import` blocks, which need version 1.5, or 1.7 with `for_each`",
        ));
    }
    let mut comments = describe_unconfirmed(all);
    let mut blocks = Vec::new();
    for (address, by_stack) in ids {
        let block = match &selector {
            Some(selector) => selector.import_block(address, by_stack),
            None => format!(
                "import {{\n  to = {address}\n  id = {}\n}}",
                string_literal(&by_stack[&new.id])
            ),
        };
        blocks.push(comments.remove(address).unwrap_or_default() + &block);
    }
    let pasted = declaration_locations(snapshot, new.id, first);
    let target = BlockTarget::find(snapshot, new, pasted.first().map(|it| &*it.path))?;
    Ok(Some(target.append("moved_in", &blocks.join("\n\n"))))
}

/// An expression that has a different value in each of a directory's stacks, so that a shared
/// `import` block can tell them apart.
struct StackSelector {
    expression: String,
    values: BTreeMap<StackId, String>,
}

impl StackSelector {
    /// Chooses `terraform.workspace` if it distinguishes the stacks, and otherwise a non-secret
    /// variable that does.
    fn find(stacks: &[&Stack]) -> Option<Self> {
        let by_workspace = Self::new("terraform.workspace".to_owned(), stacks, |stack| {
            // In HCP Terraform, `terraform.workspace` depends on where the plan runs.
            let is_cloud = stack.backend.as_ref().is_some_and(|it| it.is_cloud());
            (!is_cloud).then(|| stack.workspace.to_string())
        });
        by_workspace.or_else(|| {
            let root = stacks.first()?.module()?;
            let inputs: BTreeMap<_, _> = stacks
                .iter()
                .map(|it| (it.id, it.input_variables.without_defaults(root)))
                .collect();
            let plain = root.variables.iter().filter(|(name, block)| {
                !is_secret_name(name)
                    && ["sensitive", "ephemeral"]
                        .iter()
                        .all(|it| block.attribute(it).is_none())
            });
            let selectors = plain.filter_map(|(name, _)| {
                Self::new(format!("var.{name}"), stacks, |stack| {
                    let value = inputs[&stack.id].input(name)?;
                    // A quoted number or Boolean may be converted to another type, and would then
                    // match no key.
                    let text = value.as_text().filter(|it| {
                        it.starts_with(char::is_alphabetic) && it.parse::<bool>().is_err()
                    });
                    text.map(String::from)
                })
            });
            // Prefer a variable whose values appear in the stack names. An environment name changes
            // less often than, say, an instance size.
            selectors.max_by_key(|it| {
                it.values
                    .iter()
                    .all(|(stack, value)| stack.name().contains(value))
            })
        })
    }

    /// Builds a selector from an expression and its value in each stack. Returns `None` unless the
    /// values are all known and distinct.
    fn new(
        expression: String,
        stacks: &[&Stack],
        value: impl Fn(&Stack) -> Option<String>,
    ) -> Option<Self> {
        let values = stacks.iter().map(|stack| Some((stack.id, value(stack)?)));
        let values: BTreeMap<_, _> = values.collect::<Option<_>>()?;
        let are_distinct = values.values().collect::<BTreeSet<_>>().len() == values.len();
        are_distinct.then_some(Self { expression, values })
    }

    /// Formats an `import` block that selects the right ID for each stack. A stack with no ID
    /// imports nothing, including any stack added later.
    fn import_block(&self, address: &Address, ids: &BTreeMap<StackId, String>) -> String {
        let entries = ids
            .iter()
            .map(|(stack, id)| {
                format!(
                    "{} = {}",
                    string_literal(&self.values[stack]),
                    string_literal(id)
                )
            })
            .collect::<Vec<_>>()
            .join(", ");
        let expression = &self.expression;
        format!(
            "import {{\n  for_each = {{ for name, id in {{ {entries} }} : name => id if name == \
             {expression} }}\n  to       = {address}\n  id       = each.value\n}}"
        )
    }
}
