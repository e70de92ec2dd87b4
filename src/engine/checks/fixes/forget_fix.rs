//! Writes the edits that make a stack forget an object instead of destroying it.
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
//! If the whole module call is gone, the block names that call. An existing `removed` block gets
//! `destroy = false`, and an unused block with `count = 0` is replaced.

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

/// The edits that make one stack forget some resources.
#[derive(Default)]
pub(super) struct RemovalEdits {
    /// The forgotten resources and module calls.
    pub(super) addresses: Vec<String>,
    /// The forgotten module calls.
    calls: HashSet<ModulePath>,
    pub(super) edits: Vec<Edit>,
    /// The `removed` blocks to add to the root module.
    pub(super) new_blocks: Vec<String>,
    known_addresses: HashSet<String>,
    known_edits: HashSet<Edit>,
    has_new_unread_call: Option<bool>,
}

impl RemovalEdits {
    /// Forgets the resource of a row, or its whole module call if that is gone.
    pub(super) fn add(&mut self, snapshot: &Snapshot, at: RowRef) -> Result<(), ForgetObstacle> {
        let stack = snapshot.stack(at);
        let row = snapshot.row(at);
        let address = row.planned_address();
        if self.has_call_of(address) && row.extras.refactoring_block.is_none() {
            return Ok(());
        }
        // A plan also lists a deletion if the provider only forgets the object.
        let is_deleted = matches!(row.change.action, Action::Destroy | Action::Forget);
        let is_gone = is_deleted && row.change.identity_after == IdentityAfter::Gone;
        if !is_gone && !row.has_open_removal() {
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
        let whole = whole_resource(address);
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
        // The call may only have a new name, and then `init` has not installed its module yet.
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

    /// Records that an address is forgotten, and deletes its `import` blocks. Without an `edit`,
    /// the address gets a new `removed` block.
    fn push(
        &mut self,
        snapshot: &Snapshot,
        stack: &Stack,
        address: String,
        edit: Option<Edit>,
    ) -> Result<(), ForgetObstacle> {
        // Terraform refuses an import into a resource that is not declared.
        let query_cache = &snapshot.stacks.lazy(stack.id).query_cache;
        let ImportBlocks(imports) = query_cache.get_or_init(|| index_imports(stack));
        let imports = imports.get(&address).into_iter().flatten();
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
        // One `removed` block can name a whole module.
        if edit.is_none_or(|edit| self.add_edit(edit)) {
            self.addresses.push(address.clone());
        }
        self.known_addresses.insert(address);
        for deletion in deletions {
            self.add_edit(deletion);
        }
        Ok(())
    }

    /// Adds an edit once, and returns whether it is new.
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

    /// Whether a forgotten module call contains an address.
    pub(super) fn has_call_of(&self, address: &Address) -> bool {
        enclosing_calls(address).any(|call| self.calls.contains(&call))
    }
}

/// Whether the block of a row stays, and only `count` or `for_each` leaves out its key.
pub(crate) fn is_excluded_instance(stack: &Stack, row: RowId) -> bool {
    let row = &stack.rows[row];
    row.resource_id.is_some()
        && row.change.identity_after == IdentityAfter::Gone
        && row.extras.moved_to.is_none()
        && has_keys(&row.address)
}

/// Whether `count` or `for_each` repeats a resource, or a module call above it.
pub(crate) fn has_keys(address: &Address) -> bool {
    let mut calls = address.module.steps().iter();
    address.key.is_some() || calls.any(|(_, key)| key.is_some())
}

fn enclosing_calls(address: &Address) -> impl Iterator<Item = ModulePath> {
    let steps = address.module.steps();
    (1..=steps.len()).map(|length| without_keys(&steps[..length]))
}

/// The address of all instances of a resource, in all instances of its module.
fn whole_resource(address: &Address) -> String {
    let module = without_keys(address.module.steps());
    Address {
        module,
        key: None,
        ..address.clone()
    }
    .to_string()
}

/// The `import` blocks of a stack, by each address with which a `removed` block can cover their
/// target.
struct ImportBlocks(HashMap<String, Vec<BlockRef>>);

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
        for address in calls.chain([whole_resource(&target)]) {
            imports.entry(address).or_default().push(block.clone());
        }
    }
    ImportBlocks(imports)
}

/// A module call that is deleted, or whose `count` is 0 in all stacks.
struct GoneCall<'a> {
    path: ModulePath,
    /// The call with `count`, and the module that has it.
    block: Option<(&'a Module, &'a MergedBlock)>,
}

impl<'a> GoneCall<'a> {
    /// Finds the outermost such call that contains an address.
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

/// Turns `module.app["a"]` into `module.app`, because a `removed` block cannot name single
/// instances.
fn without_keys(steps: &[ModuleStep]) -> ModulePath {
    steps.iter().map(|(name, _)| (name.clone(), None)).collect()
}

fn has_zero_count(block: &MergedBlock) -> bool {
    let count = block.attribute("count");
    count.is_some_and(|count| constant(&count.value, &count.file.path).as_integer() == Some(0))
}

/// Whether the tool of a stack accepts [`removed_block`], as far as is known.
pub(crate) fn can_forget(stack: &Stack) -> bool {
    let mut required = stack
        .module()
        .into_iter()
        .flat_map(|it| it.required_versions());
    stack.tool().is_none_or(StackTool::can_forget)
        && required.all(|constraint| StackTool::may_forget_with(stack.tool(), constraint))
}

pub fn removed_block(from: &str) -> String {
    format!("removed {{\n  from = {from}\n  lifecycle {{\n    destroy = false\n  }}\n}}")
}

/// Whether a fix may write blocks into a file. A linked file also belongs to other modules. An
/// apply in another checkout would lack the blocks of a file that git ignores.
pub(crate) fn takes_blocks(snapshot: &Snapshot, file: &ConfigFile) -> bool {
    let name = file.path.file_name().unwrap_or_default().to_string_lossy();
    file.syntax().is_some()
        && is_editable(&file.path)
        && !is_override(&name)
        && snapshot.generator(&file.path).is_none()
        && !snapshot.has_other_names(&file.path)
        && !is_ignored_by_git(snapshot.top_of(&file.path), &file.path)
}

/// Replaces a span with lines, which get the line ends of the file.
pub(crate) fn write_lines(file: &ConfigFile, span: Span, lines: &str) -> Edit {
    let text = lines
        .replace("\r\n", "\n")
        .replace('\n', file.source().line_ending());
    Edit::in_file(file, span, text)
}

/// Replaces a resource block with a `removed` block, if its `count` is 0 in all stacks and nothing
/// refers to it.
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
        // In a called module, other callers may pass other values. So may a workspace without a
        // state.
        || id.module_node == NodeId::ROOT
            && snapshot.nodes_of_file(&block.file).len() == 1
            && !stack.seems_to_use_workspaces()
            && snapshot.instance_count(block)? == 0;
    if !is_zero {
        return None;
    }
    replace_with_removed_block(snapshot, module, resource, from)
}

/// Replaces a resource or a module call with a `removed` block. Returns `None` if another block
/// refers to it.
fn replace_with_removed_block(
    snapshot: &Snapshot,
    module: &Module,
    declared: &MergedBlock,
    from: &str,
) -> Option<Edit> {
    let block = declared.base();
    let is_replaceable = !declared.has_overrides() && takes_blocks(snapshot, &block.file);
    (is_replaceable && module.references_to(block)?.is_empty())
        .then(|| write_lines(&block.file, block.block().span, &removed_block(from)))
}

/// Sets `destroy = false` in a `removed` block. Returns `None` if the file takes no such edit.
fn turn_off_destroy(snapshot: &Snapshot, removed: &BlockRef) -> Option<Edit> {
    const LIFECYCLE: &str = "lifecycle {\n  destroy = false\n}";
    let file = &removed.file;
    let body = removed.body();
    let is_lasting = is_editable(&file.path)
        && snapshot.generator(&file.path).is_none()
        && !is_ignored_by_git(snapshot.top_of(&file.path), &file.path);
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

/// Adds lines to any block. One such as `removed { from = X }` is unfolded, because HCL allows only
/// one argument on that line.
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

/// Adds a block to the root module: where the user deleted the block of the row, or else at the end
/// of a file. The file with the finding is the first choice.
pub(super) fn add_to_stack(snapshot: &Snapshot, row: RowRef, block: &str) -> Option<Edit> {
    let files = &snapshot.stack(row).module()?.files;
    let finding = snapshot.change_location(row)?;
    let with_finding = files.iter().filter(|file| file.path == finding.path);
    let file = with_finding
        .chain(files)
        .find(|file| takes_blocks(snapshot, file))?;
    let deletion = snapshot
        .deletion_location(row)
        .filter(|location| location.path == file.path);
    let inserted = deletion.and_then(|location| insert_block(file, location.span, block));
    Some(inserted.unwrap_or_else(|| append_block(file, block)))
}

/// Inserts a block at the start of a line. Returns `None` inside of another block, and after the
/// last one.
fn insert_block(file: &ConfigFile, line: Span, block: &str) -> Option<Edit> {
    let next = file.blocks().find(|next| next.span.end > line.start)?;
    // The same fix may delete the blank lines around this one.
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
    // The user may have turned the old block into a comment.
    (!before_next.contains("*/")).then(|| write_lines(file, line, &format!("{block}{end}")))
}

/// Deletes a block with the blank lines before it, so that [`append_block`] can edit the same file.
pub(super) fn delete_block(snapshot: &Snapshot, block: &BlockRef) -> Option<Edit> {
    let file = &block.file;
    let span = block.block().span.range();
    let text = file.source().text();
    let start = text[..span.start].trim_end().len();
    let mut end = span.end;
    // A file should not start with blank lines. But the deletion of the next block would take them
    // too.
    if start == 0
        && file
            .blocks()
            .nth(1)
            .is_some_and(|it| !may_be_deleted(it.keyword))
    {
        end = text.len() - text[end..].trim_start().len();
    }
    takes_blocks(snapshot, file).then(|| Edit::in_file(file, Span::new(start, end), ""))
}

/// Whether fixes use [`delete_block`] for blocks with this keyword.
fn may_be_deleted(keyword: &str) -> bool {
    matches!(keyword, "import" | "moved")
}

pub(super) fn append_block(file: &ConfigFile, block: &str) -> Edit {
    let text = file.source().text();
    // The last line end stays, because Neovim adds an empty line after an edit behind it.
    let before_last = text.strip_suffix(file.source().line_ending());
    let blank = Span::new(text.trim_end().len(), before_last.unwrap_or(text).len());
    let separator = if blank.start == 0 { "" } else { "\n\n" };
    let end = if before_last.is_some() { "" } else { "\n" };
    write_lines(file, blank, &format!("{separator}{block}{end}"))
}
