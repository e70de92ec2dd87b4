//! Builds the edits that make a stack forget an object (drop it from the state) instead of
//! destroying it, which is what's needed when another stack still manages that object.
//!
//! ```hcl
//! # The user has deleted `aws_s3_bucket.logs`. The edits add:
//! removed {
//!   from = aws_s3_bucket.logs
//!   lifecycle {
//!     destroy = false
//!   }
//! }
//! ```
//!
//! If the whole module call was deleted, the `removed` block names the call instead. An existing
//! `removed` block is changed to `destroy = false`, and an unreferenced block with `count = 0` is
//! replaced by one.
//!
//! This file also contains the helpers that other fixes use to insert and delete top-level blocks.

use std::collections::{HashMap, HashSet};

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::is_ignored_by_git;
use gantrycd_base::text::Span;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, ModulePath, ModuleStep};
use gantrycd_inputs::config::{
    BlockRef, ConfigFile, MergedBlock, Module, MoveEndpoint, is_override,
};
use gantrycd_inputs::project::{NodeId, ResourceId, RowId, StackTool, is_editable};
use gantrycd_language::eval::constant;
use gantrycd_plan::{Action, IdentityAfter, Stack};

use super::forget_obstacle::ForgetObstacle;
use crate::fixes::tag_fix::append_to_body;
use crate::model::Edit;

/// Accumulates the edits that make one stack forget a set of resources.
#[derive(Default)]
pub(super) struct RemovalEdits {
    /// The addresses of the forgotten resources and module calls.
    pub(super) addresses: Vec<String>,
    /// The module calls that are forgotten as a whole.
    calls: HashSet<ModulePath>,
    pub(super) edits: Vec<Edit>,
    /// The `removed` blocks that still have to be added to the root module.
    pub(super) new_blocks: Vec<String>,
    known_addresses: HashSet<String>,
    known_edits: HashSet<Edit>,
    has_new_unread_call: Option<bool>,
}

impl RemovalEdits {
    /// Adds the edits that forget the resource containing instance `at`, or its entire module call
    /// if that call is gone.
    pub(super) fn add(&mut self, snapshot: &Snapshot, at: RowRef) -> Result<(), ForgetObstacle> {
        let stack = snapshot.stack(at);
        let row = snapshot.row(at);
        let address = row.planned_address();
        if self.has_call_of(address) && row.extras.refactoring_block.is_none() {
            return Ok(());
        }
        // A saved plan also lists a deletion when the provider merely forgets the object.
        let is_deleted = matches!(row.change.action, Action::Destroy | Action::Forget);
        let is_gone = is_deleted && row.change.identity_after == IdentityAfter::Gone;
        if !is_gone && !row.has_uncertain_removal() {
            return Err(ForgetObstacle::for_declared(stack.id, address));
        }
        if !can_forget(stack) {
            return Err(ForgetObstacle::OldTool(stack.id));
        }
        if row.extras.refactoring_block.is_none()
            && let Some(call) = GoneCall::find(stack, address)
        {
            return self.add_call(snapshot, stack, call);
        }
        let resource = format!("{}.{}", address.resource_type, address.name);
        let whole = address.without_keys().to_string();
        if self.known_addresses.contains(&whole) {
            return Ok(());
        }
        let edit = match (row.resource_id, &row.extras.refactoring_block) {
            (Some(id), _) => {
                let edit = replace_unused_block(snapshot, at, id, &resource);
                Some(edit.ok_or(ForgetObstacle::BlockInUse(stack.id))?)
            }
            (None, Some(removed)) => {
                Some(turn_off_destroy(snapshot, removed).ok_or_else(|| {
                    let path = snapshot.relative(&removed.file.path);
                    ForgetObstacle::ForeignFile(
                        path,
                        "set `lifecycle { destroy = false }` in its `removed` block",
                    )
                })?)
            }
            (None, None) => None,
        };
        self.push(snapshot, stack, whole, edit)
    }

    fn add_call(
        &mut self,
        snapshot: &Snapshot,
        stack: &Stack,
        call: GoneCall,
    ) -> Result<(), ForgetObstacle> {
        // The call may just have been renamed, in which case `init` hasn't installed its module
        // yet.
        if call.block.is_none()
            && stack.plan.is_none()
            && *self
                .has_new_unread_call
                .get_or_insert_with(|| !stack.new_unread_calls().is_empty())
        {
            return Err(ForgetObstacle::UnreadCall(stack.id));
        }
        let edit = match call.block {
            Some((module, block)) => {
                let from = format!(
                    "module.{}",
                    block.base().block().label().unwrap_or_default()
                );
                let edit = replace_with_removed_block(snapshot, module, block, &from);
                Some(edit.ok_or(ForgetObstacle::BlockInUse(stack.id))?)
            }
            None => None,
        };
        self.push(snapshot, stack, call.path.to_string(), edit)?;
        self.calls.insert(call.path);
        Ok(())
    }

    /// Records `address` as forgotten and deletes the `import` blocks that target it. If `edit` is
    /// `None`, a new `removed` block is added for the address.
    fn push(
        &mut self,
        snapshot: &Snapshot,
        stack: &Stack,
        address: String,
        edit: Option<Edit>,
    ) -> Result<(), ForgetObstacle> {
        // Terraform rejects an `import` block whose target isn't declared.
        let imports = find_import_blocks(snapshot, stack, &address).iter();
        let deletions = imports.map(|import| {
            delete_block(snapshot, import).ok_or_else(|| {
                let path = snapshot.relative(&import.file.path);
                ForgetObstacle::ForeignFile(path, "delete its old `import` block")
            })
        });
        let deletions: Vec<Edit> = deletions.collect::<Result<_, _>>()?;
        if edit.is_none() {
            self.new_blocks.push(removed_block(&address));
        }
        // One `removed` block can cover a whole module, so several resources may produce the same
        // edit.
        if edit.is_none_or(|edit| self.add_edit(edit)) {
            self.addresses.push(address.clone());
        }
        self.known_addresses.insert(address);
        for deletion in deletions {
            self.add_edit(deletion);
        }
        Ok(())
    }

    /// Adds an edit unless it is already present. Returns whether it was added.
    pub(super) fn add_edit(&mut self, edit: Edit) -> bool {
        let is_new = self.known_edits.insert(edit.clone());
        if is_new {
            self.edits.push(edit);
        }
        is_new
    }

    pub(super) fn has_calls(&self) -> bool {
        !self.calls.is_empty()
    }

    /// Whether an address is inside a module call that is already being forgotten.
    pub(super) fn has_call_of(&self, address: &Address) -> bool {
        enclosing_calls(address).any(|call| self.calls.contains(&call))
    }
}

/// Whether a resource instance is removed because `count` or `for_each` no longer includes its key,
/// even though its block still exists.
pub(crate) fn is_excluded_instance(stack: &Stack, row: RowId) -> bool {
    let row = &stack.rows[row];
    row.resource_id.is_some()
        && row.change.identity_after == IdentityAfter::Gone
        && row.extras.moved_to.is_none()
        && has_keys(&row.address)
}

/// Whether an address contains a `count` or `for_each` key, on either the resource or an enclosing
/// module call.
pub(crate) fn has_keys(address: &Address) -> bool {
    let mut calls = address.module.steps().iter();
    address.key.is_some() || calls.any(|(_, key)| key.is_some())
}

fn enclosing_calls(address: &Address) -> impl Iterator<Item = ModulePath> {
    let steps = address.module.steps();
    (1..=steps.len()).map(|length| without_keys(&steps[..length]))
}

/// A stack's `import` blocks, indexed by each `removed` address that would cover their target: the
/// resource and its enclosing module calls.
struct ImportBlocks(HashMap<String, Vec<BlockRef>>);

/// Returns the `import` blocks that target a whole resource or module call, even if they have
/// already been applied.
pub(crate) fn find_import_blocks<'a>(
    snapshot: &'a Snapshot,
    stack: &Stack,
    address: &str,
) -> &'a [BlockRef] {
    let query_cache = &snapshot.stacks.lazy(stack.id).query_cache;
    let ImportBlocks(imports) = query_cache.get_or_init(|| index_imports(stack));
    imports.get(address).map_or(&[], Vec::as_slice)
}

fn index_imports(stack: &Stack) -> ImportBlocks {
    let mut imports: HashMap<String, Vec<BlockRef>> = HashMap::new();
    for (_, block) in stack
        .tree
        .iter()
        .flat_map(|it| it.refactoring_blocks("import"))
    {
        let target = MoveEndpoint::from_target(block);
        let Some(target) = target.and_then(|it| it.instance_address(&ModulePath::default())) else {
            continue;
        };
        let calls = enclosing_calls(&target).map(|call| call.to_string());
        for address in calls.chain([target.without_keys().to_string()]) {
            imports.entry(address).or_default().push(block.clone());
        }
    }
    ImportBlocks(imports)
}

/// A module call that was deleted, or whose `count` is a constant 0.
struct GoneCall<'a> {
    path: ModulePath,
    /// The calling module and its block with `count = 0`, or `None` if the call was deleted.
    block: Option<(&'a Module, &'a MergedBlock)>,
}

impl<'a> GoneCall<'a> {
    /// Finds the outermost deleted or disabled call that contains `address`.
    fn find(stack: &'a Stack, address: &Address) -> Option<Self> {
        let tree = stack.tree.as_ref()?;
        let steps = address.module.steps();
        let mut node = NodeId::ROOT;
        for (depth, (name, _)) in steps.iter().enumerate() {
            let module = stack.node_module(node);
            let call = module.calls.get(name);
            if call.is_none_or(has_zero_count) {
                return Some(Self {
                    path: without_keys(&steps[..=depth]),
                    block: call.map(|call| (module, call)),
                });
            }
            node = tree.child(node, name)?;
        }
        None
    }
}

/// Turns `module.app["a"]` into `module.app`, because a `removed` block can't refer to individual
/// instances.
fn without_keys(steps: &[ModuleStep]) -> ModulePath {
    steps.iter().map(|(name, _)| (name.clone(), None)).collect()
}

fn has_zero_count(block: &MergedBlock) -> bool {
    let count = block.attribute("count");
    count.is_some_and(|count| constant(&count.value, &count.file.path).as_integer() == Some(0))
}

/// Whether the stack's Terraform or OpenTofu version supports the block written by
/// [`removed_block`], as far as we know.
pub(crate) fn can_forget(stack: &Stack) -> bool {
    let mut required = stack
        .module()
        .into_iter()
        .flat_map(|it| it.required_versions());
    // A state doesn't tell us the tool's version, so there is no need to unpack it.
    let tool = stack.declared_tool();
    tool.is_none_or(StackTool::can_forget)
        && required.all(|it| StackTool::constraint_allows_removed_without_destroy(tool, it))
}

pub fn removed_block(from: &str) -> String {
    format!("removed {{\n  from = {from}\n  lifecycle {{\n    destroy = false\n  }}\n}}")
}

/// Whether a fix may write blocks into a file.
///
/// This rules out JSON, downloaded, generated and override files. It also rules out symlinked
/// files, which belong to other modules too, and Git-ignored files, whose blocks would be missing
/// when applying from another checkout.
pub(crate) fn can_write_blocks_to(snapshot: &Snapshot, file: &ConfigFile) -> bool {
    let name = file.path.file_name().unwrap_or_default().to_string_lossy();
    file.syntax().is_some()
        && is_editable(&file.path)
        && !is_override(&name)
        && snapshot.generator(&file.path).is_none()
        && !snapshot.is_symlink_or_target(&file.path)
        && !is_ignored_by_git(snapshot.top_directory_of(&file.path), &file.path)
}

/// Builds an edit that replaces `span` with `lines`, converted to the file's line endings.
pub(crate) fn write_lines(file: &ConfigFile, span: Span, lines: &str) -> Edit {
    let text = lines
        .replace("\r\n", "\n")
        .replace('\n', file.source().line_ending());
    Edit::in_file(file, span, text)
}

/// Replaces a resource block with a `removed` block, provided that its `count` is 0 in every stack
/// and nothing refers to it.
fn replace_unused_block(
    snapshot: &Snapshot,
    at: RowRef,
    id: ResourceId,
    from: &str,
) -> Option<Edit> {
    let stack = snapshot.stack(at);
    let resource = stack.resource(id);
    let block = resource.base();
    let module = stack.node_module(id.module_node);
    resource.attribute("count")?;
    if stack
        .rows_of_resource(id)
        .any(|row| stack.rows[row].keeps_object())
    {
        return None;
    }
    let is_zero = has_zero_count(resource)
        // A computed `count` is only trusted in a root module with one stack. Other callers, or a
        // Terraform workspace whose state we lack, may use different values.
        || id.module_node == NodeId::ROOT
            && snapshot.nodes_of_file(&block.file).len() == 1
            && !stack.seems_to_use_workspaces()
            && snapshot.instance_count(block)? == 0;
    if !is_zero {
        return None;
    }
    replace_with_removed_block(snapshot, module, resource, from)
}

/// Replaces a resource or module call with a `removed` block. Returns `None` if another block
/// refers to it or overrides it, or if its file can't be edited.
fn replace_with_removed_block(
    snapshot: &Snapshot,
    module: &Module,
    declared: &MergedBlock,
    from: &str,
) -> Option<Edit> {
    let block = declared.base();
    let is_replaceable = !declared.has_overrides() && can_write_blocks_to(snapshot, &block.file);
    (is_replaceable && module.references_to(block)?.is_empty())
        .then(|| write_lines(&block.file, block.block().span, &removed_block(from)))
}

/// Sets `destroy = false` in a `removed` block. Returns `None` if the file can't be edited or the
/// edit wouldn't last.
fn turn_off_destroy(snapshot: &Snapshot, removed: &BlockRef) -> Option<Edit> {
    const LIFECYCLE: &str = "lifecycle {\n  destroy = false\n}";
    let file = &removed.file;
    let body = removed.body();
    let is_lasting = is_editable(&file.path)
        && snapshot.generator(&file.path).is_none()
        && !is_ignored_by_git(snapshot.top_directory_of(&file.path), &file.path);
    if !is_lasting {
        return None;
    }
    let Some(lifecycle) = body.blocks("lifecycle").next() else {
        return append_lines(removed, LIFECYCLE);
    };
    if let Some(destroy) = lifecycle.body.attribute("destroy") {
        return Some(Edit::in_file(file, destroy.span, "false"));
    }
    file.syntax()?;
    let text = file.source().text();
    let header_end = lifecycle.header.range().end;
    let start = header_end + text[header_end..].find('{')? + 1;
    let rest = text[start..].trim_start_matches([' ', '\t']);
    let end = if rest.starts_with(['\r', '\n']) {
        ""
    } else {
        "\n  "
    };
    let blank = Span::new(start, text.len() - rest.len());
    Some(write_lines(
        file,
        blank,
        &format!("\n    destroy = false{end}"),
    ))
}

/// Appends lines to a block's body. A single-line block such as `removed { from = X }` is expanded
/// first, because HCL allows only one argument in that form.
pub(super) fn append_lines(block: &BlockRef, text: &str) -> Option<Edit> {
    if let Some(edit) = append_to_body(block, text) {
        return Some(edit);
    }
    let file = &block.file;
    let body = file.syntax()?.block(block.id()).body?;
    let argument = file.source().slice(body).trim();
    let added = text.replace('\n', "\n  ");
    Some(write_lines(
        file,
        body,
        &format!("\n  {argument}\n\n  {added}\n"),
    ))
}

/// Adds a block to the root module, at the spot where the user deleted the block for `row` or
/// otherwise at the end of a file. Prefers the file that contains the finding.
pub(super) fn add_to_stack(snapshot: &Snapshot, row: RowRef, block: &str) -> Option<Edit> {
    let files = &snapshot.stack(row).module()?.files;
    let finding = snapshot.change_location(row)?;
    let with_finding = files.iter().filter(|file| file.path == finding.path);
    let file = with_finding
        .chain(files)
        .find(|file| can_write_blocks_to(snapshot, file))?;
    let deletion = snapshot
        .deletion_location(row)
        .filter(|location| location.path == file.path);
    let inserted = deletion.and_then(|location| insert_block(file, location.span, block));
    Some(inserted.unwrap_or_else(|| append_block(file, block)))
}

/// Inserts a block at the start of a line. Returns `None` if that isn't safe, for example inside
/// another block or after the last one.
fn insert_block(file: &ConfigFile, line: Span, block: &str) -> Option<Edit> {
    let next = file.blocks().find(|next| next.span.end > line.start)?;
    // The same fix may delete a nearby block along with the blank lines around this position.
    if may_be_deleted(next.keyword) || may_be_deleted(file.blocks().next()?.keyword) {
        return None;
    }
    let before_next = file
        .source()
        .text()
        .get(line.start as usize..next.span.start as usize)?;
    let end = if before_next.starts_with(['\r', '\n']) {
        "\n"
    } else {
        "\n\n"
    };
    // The user may have commented out the old block, so avoid inserting inside `/* ... */`.
    (!before_next.contains("*/")).then(|| write_lines(file, line, &format!("{block}{end}")))
}

/// Deletes a block together with the blank lines before it. Leaving those after it means that the
/// edit doesn't overlap one from [`append_block`].
pub(super) fn delete_block(snapshot: &Snapshot, block: &BlockRef) -> Option<Edit> {
    let file = &block.file;
    let span = block.block().span.range();
    let text = file.source().text();
    let start = text[..span.start].trim_end().len();
    let mut end = span.end;
    // Don't leave blank lines at the start of the file, unless the next block may be deleted too,
    // since that edit would cover the same lines.
    if start == 0
        && file
            .blocks()
            .nth(1)
            .is_some_and(|it| !may_be_deleted(it.keyword))
    {
        end = text.len() - text[end..].trim_start().len();
    }
    can_write_blocks_to(snapshot, file).then(|| Edit::in_file(file, Span::new(start, end), ""))
}

/// Whether fixes may call [`delete_block`] on blocks with this keyword.
fn may_be_deleted(keyword: &str) -> bool {
    matches!(keyword, "import" | "moved")
}

pub(super) fn append_block(file: &ConfigFile, block: &str) -> Edit {
    let text = file.source().text();
    // Keep the final line ending, because Neovim adds an empty line after an edit that extends past
    // it.
    let before_last = text.strip_suffix(file.source().line_ending());
    let blank = Span::new(text.trim_end().len(), before_last.unwrap_or(text).len());
    let separator = if blank.start == 0 { "" } else { "\n\n" };
    let end = if before_last.is_some() { "" } else { "\n" };
    write_lines(file, blank, &format!("{separator}{block}{end}"))
}
