//! The quick fix that makes a stack forget an object instead of destroying it.

use crate::base::text::Span;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::fixes::tag_fix::append_to_body;
use crate::engine::checks::{Edit, Fix};
use crate::engine::claims::RowRef;
use crate::engine::plan::{Action, Stack};
use crate::inputs::config::{BlockRef, ConfigFile, is_override};
use crate::inputs::project::{NodeId, ResourceId, StackTool, is_editable};
use crate::language::eval::constant;

/// Keeps the object of a row with a `removed` block, and also those of its settings that other stacks
/// have too. `None` where Terraform refuses such a block.
pub(crate) fn forget_fix(snapshot: &Snapshot, at: RowRef) -> Option<Fix> {
    let stack = snapshot.stack(at);
    if snapshot.row(at).change.action != Action::Destroy || !can_forget(stack) {
        return None;
    }
    let mut edits = RemovalEdits::default();
    edits.add(snapshot, at)?;
    for setting in shared_settings(snapshot, at) {
        // A setting that cannot be kept still has its own finding.
        _ = edits.add(snapshot, setting);
    }
    let settings = match edits.addresses.len() - 1 {
        0 => String::new(),
        1 => " and its setting".to_owned(),
        count => format!(" and its {count} settings"),
    };
    if !edits.new_blocks.is_empty() {
        let blocks = edits.new_blocks.join("\n\n");
        edits.edits.push(add_to_stack(snapshot, at, &blocks)?);
    }
    let title = format!(
        "Keep the object: remove {}{settings} from {} with destroy = false",
        edits.addresses[0], stack.name
    );
    Some(Fix::new(title, edits.edits))
}

/// The edits that make one stack forget some resources.
#[derive(Default)]
struct RemovalEdits {
    addresses: Vec<String>,
    edits: Vec<Edit>,
    /// They become one edit, because they go to one place.
    new_blocks: Vec<String>,
}

impl RemovalEdits {
    fn add(&mut self, snapshot: &Snapshot, at: RowRef) -> Option<()> {
        // A `removed` block cannot name single instances.
        let (row, address) = (snapshot.row(at), snapshot.planned_address(at));
        let modules = address.module.steps().iter();
        let modules: String = modules.map(|(name, _)| format!("module.{name}.")).collect();
        let resource = format!("{}.{}", address.resource_type, address.name);
        let whole = format!("{modules}{resource}");
        if self.addresses.contains(&whole) {
            return Some(());
        }
        let edit = match (row.resource_id, &row.refactoring_block) {
            (Some(id), _) => Some(replace_unused_block(snapshot, at, id, &resource)?),
            (None, Some(removed)) => Some(turn_off_destroy(removed)?),
            (None, None) => None,
        };
        match edit {
            // One `removed` block can name a whole module.
            Some(edit) if self.edits.contains(&edit) => {}
            Some(edit) => self.edits.push(edit),
            None => self.new_blocks.push(removed_block(&whole)),
        }
        self.addresses.push(whole);
        Some(())
    }
}

/// The settings of an object that the apply also destroys, although another stack has them too.
fn shared_settings(snapshot: &Snapshot, parent: RowRef) -> impl Iterator<Item = RowRef> {
    let contents = snapshot.claims.own_contents(parent).into_iter();
    contents.filter(|&row| {
        let is_duplicate = snapshot
            .duplicate_of(row)
            .is_some_and(|it| it.caused_by(row).is_some());
        snapshot.row(row).change.action == Action::Destroy
            && (is_duplicate || snapshot.claims.slot_overlaps(row).next().is_some())
    })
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

pub(crate) fn removed_block(from: &str) -> String {
    format!("removed {{\n  from = {from}\n  lifecycle {{\n    destroy = false\n  }}\n}}")
}

/// Whether a fix may write blocks into a file. A linked file also belongs to other modules.
pub(crate) fn takes_blocks(snapshot: &Snapshot, file: &ConfigFile) -> bool {
    let name = file.path.file_name().unwrap_or_default().to_string_lossy();
    file.syntax().is_some()
        && is_editable(&file.path)
        && !is_override(&name)
        && snapshot.generator(&file.path).is_none()
        && !snapshot.has_other_names(&file.path)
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
    let (block, module) = (resource.base(), stack.node_module(id.module_node));
    let count = resource.attribute("count")?;
    if stack
        .rows_of_resource(id)
        .any(|row| stack.rows[row].keeps_object())
    {
        return None;
    }
    let is_zero = constant(&count.value, &count.file.path).as_integer() == Some(0)
        // In a called module, other callers may pass other values.
        || id.module_node == NodeId::ROOT && snapshot.nodes_of_file(&block.file).len() == 1 && snapshot.instance_count(block)? == 0;
    // Terraform refuses an import into a resource that is not declared.
    let imports = stack.imports_of(snapshot.planned_address(at));
    let is_replaceable = is_zero
        && imports.is_empty()
        && !resource.has_overrides()
        && takes_blocks(snapshot, &block.file);
    (is_replaceable && module.references_to(block)?.is_empty())
        .then(|| write_lines(&block.file, block.block().span, &removed_block(from)))
}

fn turn_off_destroy(removed: &BlockRef) -> Option<Edit> {
    let (file, body) = (&removed.file, removed.body());
    let edit = match body.blocks("lifecycle").next() {
        Some(lifecycle) => Edit::in_file(file, lifecycle.body.attribute("destroy")?.span, "false"),
        None => append_to_body(removed, "lifecycle {\n  destroy = false\n}")?,
    };
    is_editable(&file.path).then_some(edit)
}

/// Adds a block to the root module: where the user deleted the block of the row, or else at the end of
/// a file. The file with the finding is the first choice.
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

/// Inserts a block at the start of a line. `None` inside of another block, and after the last one.
fn insert_block(file: &ConfigFile, line: Span, block: &str) -> Option<Edit> {
    let next = file.blocks().find(|next| next.span.end > line.start)?;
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

fn append_block(file: &ConfigFile, block: &str) -> Edit {
    let text = file.source().text();
    // The last line end stays, because Neovim adds an empty line after an edit behind it.
    let before_last = text.strip_suffix(file.source().line_ending());
    let blank = Span::new(text.trim_end().len(), before_last.unwrap_or(text).len());
    let separator = if blank.start == 0 { "" } else { "\n\n" };
    let end = if before_last.is_some() { "" } else { "\n" };
    write_lines(file, blank, &format!("{separator}{block}{end}"))
}
