//! The quick fix "Read it here, manage it in STACK": it turns a resource into a data source.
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
//! Each reference gets the prefix `data.`.

use super::opt_out::has_correct_caller;
use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{ClaimedObjects, ModuleNodeRef, Snapshot};
use gantrycd_base::text::Span;
use gantrycd_claims::{ClaimIndex, ObjectKey, RowRef};
use gantrycd_identity::placeholder::has_placeholder;
use gantrycd_identity::{Arn, DataSourceType, IdOrigin, IdPart, InstanceKey, ResourceType};
use gantrycd_inputs::config::{BlockRef, MergedBlock, Module, ReferencedPart};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::{IdentityAfter, argument_values};

use super::UnsoundState;
use super::forget_fix::{can_forget, delete_block, removed_block, takes_blocks, write_lines};
use crate::fixes::tag_reach::unreached_tag;
use crate::model::{Edit, Finding, Fix};

/// If more stacks manage the object, only the first ones are offered.
const MAX_OWNERS: usize = 5;

/// Of the rows that manage one object, only this many are examined.
const MAX_EXAMINED_ROWS: usize = 64;

/// The fix does not copy a `for_each` expression that has more bytes than this.
const LONG_FOR_EACH: usize = 200;

/// The names of arguments, with their values as source text.
type Arguments<'a> = Vec<(&'a str, String)>;

/// Builds one fix for each other stack that manages all instances of the block with the finding.
pub(crate) fn read_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    if has_correct_caller(snapshot, &finding.location) {
        return Vec::new();
    }
    let Some(resource) = ReadableResource::at(snapshot, &finding.location) else {
        return Vec::new();
    };
    let owners = resource.owners(finding.claim_index(snapshot));
    let Some(edits) = owners.first().and_then(|_| resource.edits()) else {
        return Vec::new();
    };
    let fix = |owner| Fix::new(format!("Read it here, manage it in {owner}"), edits.clone());
    owners.into_iter().take(MAX_OWNERS).map(fix).collect()
}

/// A resource block whose type has a data source.
struct ReadableResource<'a> {
    snapshot: &'a Snapshot,
    module: &'a Module,
    resource: &'a MergedBlock,
    data_source: &'static DataSourceType,
    /// Its rows after the next apply, in all stacks.
    rows: Vec<RowRef>,
}

impl<'a> ReadableResource<'a> {
    fn at(snapshot: &'a Snapshot, location: &Location) -> Option<Self> {
        let block = snapshot.block_at(location)?;
        let (_, resource_type, _) = block.resource()?;
        let data_source = ResourceType::find(resource_type).data_source.as_ref()?;
        let mut rows = snapshot.rows_of(&block.file, block.id());
        rows.retain(|row| snapshot.row(*row).change.identity_after != IdentityAfter::Gone);
        let first = *rows.first()?;
        let stack = snapshot.stack(first);
        let id = snapshot.row(first).resource_id?;
        Some(Self {
            snapshot,
            module: stack.node_module(id.module_node),
            resource: stack.resource(id),
            data_source,
            rows,
        })
    }

    /// The stacks that manage the objects of all rows, and that the fix does not change.
    fn owners(&self, claims: &ClaimIndex) -> BTreeSet<StackId> {
        let users = self.snapshot.stacks_of(&self.resource.base().file);
        let mut owners = self
            .owners_of(claims, self.rows[0], &users)
            .unwrap_or_default();
        for row in &self.rows[1..] {
            if !owners.is_empty() {
                owners = &owners & &self.owners_of(claims, *row, &users).unwrap_or_default();
            }
        }
        // Such a stack may have given up the object, and then no stack would manage it.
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
        // No stack would manage an object that only shares its identity with another one.
        if group.has_several_servers()
            || ClaimedObjects::find(snapshot, &group.key, &group.planned.rows)
                != ClaimedObjects::One
        {
            return None;
        }
        let rows = group.planned.rows.iter();
        // The objects may differ if a realm misses this resource, or if an emulator has no realm.
        let may_differ = |row: &RowRef| {
            unreached_tag(snapshot, *row).is_some()
                || claim.realm.is_none() && snapshot.stack(*row).uses_emulator
        };
        let own_rows = rows.clone().filter(|row| !row.stack.is_elsewhere());
        let mut own_rows = own_rows.take(MAX_EXAMINED_ROWS).chain([&at]);
        if own_rows.any(may_differ) {
            return None;
        }
        // A stack that wants to create an existing object does not manage it, nor does a deleted
        // one.
        let manages = |row: &&RowRef| {
            row.stack.is_elsewhere()
                || snapshot.stacks.lazy(row.stack).orphaned_copy().is_none()
                    && (group.recorded.rows.is_empty()
                        || snapshot.row(**row).change.on_conflict.is_none())
        };
        let owners =
            rows.filter(|row| !users.contains(&row.stack) && claims.compares(at.stack, row.stack));
        let owners = owners.filter(manages).take(MAX_EXAMINED_ROWS);
        Some(owners.map(|row| row.stack).collect())
    }

    /// Replaces the block, updates its references and deletes its imports. Returns `None` if a data
    /// source cannot safely replace the resource.
    fn edits(&self) -> Option<Vec<Edit>> {
        let snapshot = self.snapshot;
        let module = self.module;
        let block = self.resource.base();
        let (_, resource_type, name) = block.resource()?;
        let nodes = snapshot.nodes_of_file(&block.file);
        let mut stacks = nodes.iter().map(|it| &**snapshot.stacks.plan(it.stack));
        if !takes_blocks(snapshot, &block.file)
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
        let body = self.data_body()?;
        // Even a resource that the state lacks may have been applied since the last fetch.
        let removed = removed_block(&format!("{resource_type}.{name}"));
        let text = format!("data {resource_type:?} {name:?} {{\n{body}}}\n\n{removed}");
        let mut edits = self.replace_block(&text);
        for reference in module.references_to(block)? {
            let Location { path, span } = &reference.location;
            if !has_part(self.data_source, &reference.part) || snapshot.has_other_names(path) {
                return None;
            }
            let start = Location::new(path, Span::empty_at(span.range().start));
            edits.push(Edit::new(start, "data."));
        }
        // Terraform refuses an import into a resource that is not declared.
        for import in self.imports().values() {
            edits.push(delete_block(snapshot, import)?);
        }
        Some(edits)
    }

    /// Replaces the block with a text. A long `for_each` stays where it is, because the output
    /// repeats the fix for each instance.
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

    /// Whether the fix may delay the read of a data source until the apply. Its values are then
    /// unknown in the plan, so Terraform may replace the resources that use them.
    fn may_delay_data_sources(&self, nodes: &[ModuleNodeRef]) -> bool {
        let arguments = ["count", "for_each", "region"];
        arguments.iter().any(|it| self.waits_for_resource(it))
            || nodes.iter().any(|at| {
                let tree = self.snapshot.stacks.lazy(at.stack).tree.as_ref();
                tree.is_some_and(|it| it.has_depends_on_above(at.node))
            })
    }

    /// Whether a data source with this argument would wait for the changes of a managed resource.
    fn waits_for_resource(&self, argument: &str) -> bool {
        let argument = self.resource.attribute(argument);
        argument.is_some_and(|it| self.module.refers_to_resource(&it.value))
    }

    /// The `import` blocks of all rows.
    fn imports(&self) -> BTreeMap<Location, BlockRef> {
        let mut imports = BTreeMap::new();
        for row in &self.rows {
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

    /// Copies the arguments by which the data source finds the object, such as `name`.
    fn lookup_by_arguments(&self) -> Option<Arguments<'static>> {
        let copy = |(name, source): (&'static String, &String)| {
            // If the block has `name_prefix`, an unknown `name` may be null.
            let prefix = self.resource.attribute(&format!("{source}_prefix"));
            let has_prefix = prefix.is_some();
            let may_be_null = |rows: &[RowRef]| {
                let addresses = rows.iter().map(|row| self.snapshot.planned_address(*row));
                argument_values(self.snapshot.stack(rows[0]), addresses, source).any(|value| {
                    value.is_none_or(|value| value.is_null() || has_prefix && !value.is_known())
                })
            };
            let mut by_stack = self.rows.chunk_by(|a, b| a.stack == b.stack);
            // With `ignore_changes`, the object may have another name than the argument says.
            let is_ignored = self.resource.may_ignore_changes(&|it, _| it == source);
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

    /// Finds the objects by literals. Returns `None` if an instance has different objects in two
    /// modules.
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
        (Arn::parse(arn).is_ok() && !has_placeholder(arn)).then_some(arn)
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

/// Writes arguments like `terraform fmt`, which aligns neighbouring values of one line.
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
