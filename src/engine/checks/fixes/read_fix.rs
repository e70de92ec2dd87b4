//! Builds the "Replace with a data source" quick fix. When two stacks manage the same object,
//! it resolves the duplicate by turning one of the resources into a data source.
//!
//! ```hcl
//! # Another stack manages the queue too. These blocks replace the `resource` block:
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! removed {
//!   from = aws_sqs_queue.jobs
//!   lifecycle { destroy = false }
//! }
//! ```
//!
//! The fix also prefixes each reference to the resource with `data.`, and deletes its `import`
//! blocks. It also gives up the duplicated resources that [configure the object](settings).

mod settings;

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{ClaimedObjects, ModuleNodeRef, Snapshot};
use gantrycd_base::text::{Span, count_noun, quote};
use gantrycd_claims::{ClaimIndex, ObjectKey, RowRef};
use gantrycd_identity::{Arn, DataSourceType, IdOrigin, IdPart, InstanceKey, ResourceType};
use gantrycd_inputs::config::{BlockRef, MergedBlock, Module, ModuleReference, ReferencedPart};
use gantrycd_inputs::project::{StackId, StackOrigin};
use gantrycd_language::eval::{Location, has_holes};
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::argument_values;

use super::UnsoundState;
use super::forget_fix::{
    can_forget, can_write_blocks_to, delete_block, removed_block, write_lines,
};
use super::opt_out::has_caller_without_duplicates;
use crate::fixes::tag_reach::unreached_tag;
use crate::model::{Edit, Fix};
use settings::{Setting, list_other_managers, list_planned_rows, list_settings};

/// The maximum number of resource instances to examine among those that manage one object.
const MAX_EXAMINED_ROWS: usize = 64;

/// A `for_each` expression longer than this many bytes is left in place instead of being copied
/// into the edit.
const LONG_FOR_EACH: usize = 200;

/// Argument names paired with the source text of their values.
type Arguments<'a> = Vec<(&'a str, String)>;

/// Builds the fix for the resource block at `location`, if another stack manages all of its objects
/// and their settings.
pub(crate) fn read_fix(snapshot: &Snapshot, location: &Location) -> Option<Fix> {
    let resource = ReadableResource::at(snapshot, location)?;
    let owner = match Vec::from_iter(resource.owners())[..] {
        [] => return None,
        [only] => only.to_string(),
        [first, second] => format!("{first} or {}", quote(second.name())),
        _ => "another stack".to_owned(),
    };
    let settings = match resource.settings.len() {
        0 => String::new(),
        count => format!(" and {}", count_noun(count, "attached resource")),
    };
    Some(Fix::new(
        format!("Replace with a data source, and keep it{settings} in {owner}"),
        resource.edits(&resource.data_body()?)?,
    ))
}

/// Whether [`read_fix`] has a fix for the block of `row`. Every duplicate's help needs to know, so
/// this avoids evaluating the block's arguments where it can.
pub(crate) fn has_read_fix(snapshot: &Snapshot, row: RowRef) -> bool {
    let resource = (snapshot.location(row)).and_then(|it| ReadableResource::at(snapshot, &it));
    resource.is_some_and(|it| {
        !it.owners().is_empty()
            && it.edits("").is_some()
            && (it.lookup_by_arn().is_some() || it.lookup_by_arguments().is_some())
    })
}

/// Whether a stack is just a state that lies in the workspace, as after its code was deleted. Unlike
/// for an `external` one, nothing says that any code still declares its objects.
pub(crate) fn is_stray_state(snapshot: &Snapshot, stack: StackId) -> bool {
    let stack = snapshot.stacks.get_lazy(stack);
    stack.is_some_and(|it| it.has_only_state() || matches!(it.origin, StackOrigin::StateOnly(_)))
}

/// A resource block whose type has a corresponding data source.
struct ReadableResource<'a> {
    snapshot: &'a Snapshot,
    module: &'a Module,
    resource: &'a MergedBlock,
    data_source: &'static DataSourceType,
    /// The block's instances after the next apply, across all stacks.
    rows: Vec<RowRef>,
    references: Vec<ModuleReference>,
    settings: Vec<Setting>,
}

impl<'a> ReadableResource<'a> {
    fn at(snapshot: &'a Snapshot, location: &Location) -> Option<Self> {
        if has_caller_without_duplicates(snapshot, location) {
            return None;
        }
        let block = snapshot.block_at(location)?;
        let (_, resource_type, _) = block.resource()?;
        let data_source = ResourceType::find(resource_type).data_source.as_ref()?;
        let rows = list_planned_rows(snapshot, &block);
        let first = *rows.first()?;
        let stack = snapshot.stack(first);
        let id = snapshot.row(first).resource_id?;
        let module = stack.node_module(id.module_node);
        let references = module.references_to(&block)?;
        let settings = list_settings(snapshot, &rows, &references)?;
        Some(Self {
            snapshot,
            module,
            references,
            settings,
            resource: stack.resource(id),
            data_source,
            rows,
        })
    }

    /// Finds the stacks that also manage every instance's object and its settings, and that the fix
    /// doesn't modify.
    fn owners(&self) -> BTreeSet<StackId> {
        let users = self.snapshot.stacks_of(&self.resource.base().file);
        let of_objects = self.rows.iter().map(|row| {
            let indexes = self.snapshot.claim_indexes();
            (indexes.filter_map(|claims| self.owners_of(claims, *row, &users)))
                .flatten()
                .collect()
        });
        let settings = self.settings.iter().flat_map(|it| &it.rows);
        let mut all =
            of_objects.chain(settings.map(|row| list_other_managers(self.snapshot, *row)));
        let mut owners: BTreeSet<_> = all.next().unwrap_or_default();
        while !owners.is_empty()
            && let Some(others) = all.next()
        {
            owners = &owners & &others;
        }
        // A stack with unreliable state may have given up the object, which would leave it
        // unmanaged.
        owners.retain(|owner| UnsoundState::find(self.snapshot, *owner).is_none());
        owners
    }

    fn owners_of(
        &self,
        claims: &ClaimIndex,
        at: RowRef,
        users: &BTreeSet<StackId>,
    ) -> Option<BTreeSet<StackId>> {
        let snapshot = self.snapshot;
        let claim = snapshot.row(at).planned_claim()?;
        let group = claims.duplicates.get(&ObjectKey {
            id: claim.id.clone(),
            realm: claim.realm.clone(),
            resource_type: snapshot.address(at).resource_type.clone(),
        })?;
        // If distinct objects merely share an identity, the fix would leave this one unmanaged.
        if group.has_several_servers()
            || ClaimedObjects::find(snapshot, &group.key, &group.planned.rows)
                != ClaimedObjects::One
        {
            return None;
        }
        let rows = group.planned.rows.iter();
        // The objects may differ if a realm tag fails to reach a resource, or if a stack uses an
        // emulator without a realm.
        let may_differ = |row: &RowRef| {
            unreached_tag(snapshot, *row).is_some()
                || claim.realm.is_none() && snapshot.stack(*row).uses_emulator
        };
        let own_rows = rows.clone().filter(|row| !row.stack.is_elsewhere());
        let mut own_rows = own_rows.take(MAX_EXAMINED_ROWS).chain([&at]);
        if own_rows.any(may_differ) {
            return None;
        }
        // A stack doesn't manage the object if it has no code, or if it is only about to create an
        // object that already exists.
        let manages = |row: &&RowRef| {
            row.stack.is_elsewhere()
                || !is_stray_state(snapshot, row.stack)
                    && (group.recorded.rows.is_empty()
                        || snapshot.row(**row).change.on_conflict.is_none())
        };
        let owners =
            rows.filter(|row| !users.contains(&row.stack) && claims.compares(at.stack, row.stack));
        let owners = owners.filter(manages).take(MAX_EXAMINED_ROWS);
        Some(owners.map(|row| row.stack).collect())
    }

    /// Builds the edits that replace the block with a data source that has this `body`, update
    /// references to it and delete its imports. Returns `None` if that isn't safe.
    fn edits(&self, body: &str) -> Option<Vec<Edit>> {
        let snapshot = self.snapshot;
        let module = self.module;
        let block = self.resource.base();
        let (_, resource_type, name) = block.resource()?;
        let nodes = snapshot.nodes_of_file(&block.file);
        let mut stacks = nodes.iter().map(|it| &**snapshot.stacks.plan(it.stack));
        if !can_write_blocks_to(snapshot, &block.file)
            || (nodes.iter()).any(|it| UnsoundState::find(snapshot, it.stack).is_some())
            || self.resource.has_overrides()
            || self.resource.lifecycle("enabled").is_some()
            || module.has_data_source(resource_type, name)
            || self.may_delay_data_sources(nodes)
            || snapshot.instance_count(block)? != self.rows.len()
            || !stacks.all(can_forget)
        {
            return None;
        }
        // Add the `removed` block even if the resource isn't in the cached state, since it may have
        // been applied after the last fetch.
        let removed = removed_block(&format!("{resource_type}.{name}"));
        let text = format!("data {resource_type:?} {name:?} {{\n{body}}}\n\n{removed}");
        let mut edits = self.replace_block(&text);
        for reference in (self.references.iter()).filter(|it| !self.is_in_setting(&it.location)) {
            let Location { path, span } = &reference.location;
            if !has_part(self.data_source, &reference.part) || snapshot.is_symlink_or_target(path) {
                return None;
            }
            let start = Location::new(path, Span::empty_at(span.range().start));
            edits.push(Edit::new(start, "data."));
        }
        for setting in &self.settings {
            edits.push(self.forget_setting(&setting.block, setting.rows.len())?);
        }
        // Terraform rejects an `import` block whose target isn't declared.
        for import in self.imports().values() {
            edits.push(delete_block(snapshot, import)?);
        }
        Some(edits)
    }

    /// Replaces a setting with a `removed` block. Returns `None` if it is in another module, has
    /// more instances than the `known` ones, or is needed by a block that stays.
    fn forget_setting(&self, setting: &BlockRef, known: usize) -> Option<Edit> {
        let file = &setting.file;
        let (mode, resource_type, name) = setting.resource()?;
        let declared = self.module.resource(mode, resource_type, name)?;
        let references = self.module.references_to(setting)?;
        let is_replaceable = declared.base().file.path == file.path
            && !declared.has_overrides()
            && can_write_blocks_to(self.snapshot, file)
            && self.snapshot.instance_count(setting)? == known
            && references.iter().all(|it| self.is_in_setting(&it.location));
        let removed = removed_block(&format!("{resource_type}.{name}"));
        is_replaceable.then(|| write_lines(file, setting.block().span, &removed))
    }

    fn is_in_setting(&self, Location { path, span }: &Location) -> bool {
        let mut blocks = self.settings.iter().map(|it| &it.block);
        blocks.any(|it| it.file.path == *path && it.block().span.contains(*span))
    }

    /// Builds the edits that replace the block with `text`. A long `for_each` expression is left in
    /// place and edited around, because the output repeats the fix for every instance.
    fn replace_block(&self, text: &str) -> Vec<Edit> {
        let base = self.resource.base();
        let file = &base.file;
        let block = base.block().span;
        let around_keys = self.resource.attribute("for_each").and_then(|each| {
            let keys = self.source_text("for_each")?;
            if keys.len() <= LONG_FOR_EACH {
                return None;
            }
            let (before, after) = text.split_once(&keys)?;
            let start = each.value.span.start;
            Some(vec![
                write_lines(file, (block.start..start).into(), before),
                write_lines(file, (start + keys.len() as u32..block.end).into(), after),
            ])
        });
        around_keys.unwrap_or_else(|| vec![write_lines(file, block, text)])
    }

    /// Whether the new data source might not be read until the apply. Its values would then be
    /// unknown in the plan, so Terraform might replace the resources that use them.
    fn may_delay_data_sources(&self, nodes: &[ModuleNodeRef]) -> bool {
        let arguments = ["count", "for_each", "region"];
        arguments.iter().any(|it| self.waits_for_resource(it))
            || nodes.iter().any(|at| {
                let tree = self.snapshot.stacks.lazy(at.stack).tree.as_ref();
                tree.is_some_and(|it| it.has_depends_on_above(at.node))
            })
    }

    /// Whether an argument refers to a managed resource, which would make a data source wait for
    /// that resource's changes.
    fn waits_for_resource(&self, argument: &str) -> bool {
        let argument = self.resource.attribute(argument);
        argument.is_some_and(|it| self.module.refers_to_resource(&it.value))
    }

    /// Collects the `import` blocks that target any instance of the block or its settings.
    fn imports(&self) -> BTreeMap<Location, BlockRef> {
        let mut imports = BTreeMap::new();
        let settings = self.settings.iter().flat_map(|it| &it.rows);
        for row in self.rows.iter().chain(settings) {
            let address = self.snapshot.planned_address(*row);
            let blocks = self.snapshot.stack(*row).imports_of(address).into_iter();
            imports.extend(blocks.map(|block| (block.header_location(), block)));
        }
        imports
    }

    fn data_body(&self) -> Option<String> {
        let kept = |names: &[&'static str]| -> Arguments {
            names
                .iter()
                .filter_map(|name| Some((*name, self.source_text(name)?)))
                .collect()
        };
        let mut lookup = self
            .lookup_by_arguments()
            .or_else(|| self.lookup_by_arn())?;
        lookup.extend(kept(&["region"]));
        let paragraphs = [kept(&["provider", "count", "for_each"]), lookup];
        let paragraphs = paragraphs.iter().filter(|it| !it.is_empty());
        Some(
            paragraphs
                .map(format_arguments)
                .collect::<Vec<_>>()
                .join("\n"),
        )
    }

    fn source_text(&self, name: &str) -> Option<String> {
        let argument = self.resource.attribute(name)?;
        let text = argument.file.source().slice(argument.value.span);
        Some(text.trim_end().to_owned())
    }

    /// Copies the arguments that the data source uses to look up the object, such as `name`.
    /// Returns `None` if any of them is missing or unreliable.
    fn lookup_by_arguments(&self) -> Option<Arguments<'static>> {
        let copy = |(name, source): (&'static String, &String)| {
            // If the block sets `name_prefix`, an unknown `name` may turn out to be null.
            let prefix = self.resource.attribute(&format!("{source}_prefix"));
            let has_prefix = prefix.is_some();
            let may_be_null = |rows: &[RowRef]| {
                let addresses = rows.iter().map(|row| self.snapshot.planned_address(*row));
                argument_values(self.snapshot.stack(rows[0]), addresses, source).any(|value| {
                    value.is_none_or(|value| value.is_null() || has_prefix && !value.is_known())
                })
            };
            let mut by_stack = self.rows.chunk_by(|a, b| a.stack == b.stack);
            // With `ignore_changes`, the object's real name may differ from the argument.
            let is_ignored = self.resource.may_ignore_part_of(source);
            let text = self.source_text(source)?;
            if self.waits_for_resource(source) {
                return None;
            }
            (!is_ignored && !by_stack.any(may_be_null)).then_some((&**name, text))
        };
        let lookup = self.data_source.lookup.iter().map(copy);
        let lookup: Arguments = lookup.collect::<Option<_>>()?;
        (!lookup.is_empty()).then_some(lookup)
    }

    /// Builds a lookup argument from the objects' literal ARNs, or their last segments. Returns
    /// `None` if an ARN is unknown, or if one instance key refers to different objects in different
    /// stacks or module instances.
    fn lookup_by_arn(&self) -> Option<Arguments<'static>> {
        let (name, part) = self.data_source.fallback.as_ref()?;
        let mut literals = BTreeMap::new();
        for row in &self.rows {
            let arn = self.planned_arn(*row)?;
            let literal = string_literal(match part {
                IdPart::Whole => arn,
                IdPart::Last => arn.rsplit(['/', ':']).next()?,
            });
            let key = &self.snapshot.planned_address(*row).key;
            if *literals.entry(key).or_insert_with(|| literal.clone()) != literal {
                return None;
            }
        }
        let entries = literals.iter().map(|(key, literal)| match key {
            Some(InstanceKey::Name(key)) => format!("{} = {literal}", string_literal(key)),
            _ => literal.clone(),
        });
        let entries = entries.collect::<Vec<_>>().join(", ");
        let value = match literals.keys().next()? {
            None => entries,
            Some(InstanceKey::Index(_)) => format!("[{entries}][count.index]"),
            Some(InstanceKey::Name(_)) => format!("{{ {entries} }}[each.key]"),
        };
        Some(vec![(name, value)])
    }

    fn planned_arn(&self, at: RowRef) -> Option<&'a str> {
        let stack = self.snapshot.stack(at);
        let row = self.snapshot.row(at);
        let arn = match row.planned_claim()? {
            claim if claim.origin != IdOrigin::Declared => &claim.id,
            _ => stack.record(at.row)?.row.attributes.arn.as_ref()?,
        };
        (Arn::parse(arn).is_ok() && !has_holes(arn)).then_some(arn)
    }
}

fn has_part(data_source: &DataSourceType, part: &ReferencedPart) -> bool {
    match part {
        ReferencedPart::Nothing => true,
        ReferencedPart::Attribute(name) => {
            data_source.attributes.split(' ').any(|it| *it == **name)
        }
        ReferencedPart::Everything => false,
    }
}

/// Formats arguments like `terraform fmt`, aligning the `=` signs of consecutive single-line
/// values.
fn format_arguments(arguments: &Arguments) -> String {
    let mut text = String::new();
    for aligned in arguments.chunk_by(|(_, a), (_, b)| !a.contains('\n') && !b.contains('\n')) {
        let width = aligned
            .iter()
            .map(|(name, _)| name.len())
            .max()
            .unwrap_or(0);
        for (name, value) in aligned {
            text += &format!("  {name:width$} = {value}\n");
        }
    }
    text
}
