//! Finds the cloud objects that a block represents, so that hovers, code lenses and references
//! agree on how the block relates to other stacks.
//!
//! A `resource` or `data` block represents its instances, whereas a module call or a Terragrunt
//! unit represents all the managed resources inside it. Most are identified by a
//! [row](gantrycd_identity::StateRow). Those without one are only known through links, which record
//! that another stack uses their name or ID.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_analysis::{ModuleNodeRef, Snapshot, configured_uses};
use gantrycd_claims::{Confidence, Link, LinkEnd, RowRef, links_to_blocks};
use gantrycd_identity::{Address, Mode, ModulePath};
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::{ModuleTree, NodeId, StackId};
use gantrycd_language::eval::Location;
use gantrycd_plan::uses::LinkedBlock;

use super::related::{RelatedRow, RowRelation, group_links, list_stacks, related_rows};

#[derive(Clone, Default)]
pub(crate) struct BlockObjects {
    /// The resource instances, sorted. For a module call or a unit, data sources are left out.
    pub rows: Vec<RowRef>,
    /// The links to instances that have no row, which is most of them when no state is available.
    links: Vec<Link>,
    /// The Terragrunt units that the block represents, whose state other stacks may read.
    units: Vec<StackId>,
}

impl BlockObjects {
    /// Finds the objects of a block. The result is empty unless the block is a resource, data
    /// source or module call, or represents a Terragrunt unit.
    pub(crate) fn new(snapshot: &Snapshot, file: &ConfigFile, block: &BlockHeader) -> Self {
        if snapshot.is_terragrunt_file(&file.path) {
            return Self::for_units(snapshot, snapshot.units_of_block(file, block));
        }
        match (block.keyword, block.label()) {
            ("module", Some(name)) => Self::for_call(snapshot, file, name),
            _ if block.resource().is_some() => Self::for_resource(snapshot, file, block),
            _ => Self::default(),
        }
    }

    /// Finds the objects of every block in a file. All module calls share a single pass over each
    /// stack's resource instances.
    pub(crate) fn list<'a>(
        snapshot: &Snapshot,
        file: &'a ConfigFile,
    ) -> impl Iterator<Item = (BlockHeader<'a>, Self)> {
        let mut calls = None;
        file.blocks().map(move |block| {
            let objects = match (block.keyword, block.label()) {
                ("module", Some(name)) => {
                    let calls = calls.get_or_insert_with(|| Self::by_call(snapshot, file, None));
                    calls.get(name).cloned().unwrap_or_default()
                }
                _ => Self::new(snapshot, file, &block),
            };
            (block, objects)
        })
    }

    /// Finds the objects inside the module call `name` in `file`'s module, including those in
    /// nested modules.
    pub(crate) fn for_call(snapshot: &Snapshot, file: &ConfigFile, name: &str) -> Self {
        let mut calls = Self::by_call(snapshot, file, Some(name));
        calls.remove(name).unwrap_or_default()
    }

    pub(crate) fn for_units(snapshot: &Snapshot, mut units: Vec<StackId>) -> Self {
        units.retain(|unit| snapshot.claims.has_stack(*unit));
        let rows = units
            .iter()
            .flat_map(|unit| list_managed_rows(snapshot, *unit));
        let links = units.iter().flat_map(|unit| {
            let configured = configured_uses(snapshot);
            links_to_blocks(&snapshot.claims, *unit, configured, |_| true)
        });
        Self {
            rows: rows.collect(),
            links: links.collect(),
            units,
        }
    }

    fn for_resource(snapshot: &Snapshot, file: &ConfigFile, block: &BlockHeader) -> Self {
        let header = Location::new(&file.path, block.header);
        let is_own = |linked: &LinkedBlock| linked.location.as_ref() == Some(&header);
        let links = list_stacks(snapshot, file).into_iter().flat_map(|stack| {
            let configured = configured_uses(snapshot);
            links_to_blocks(&snapshot.claims, stack, configured, is_own)
        });
        Self {
            rows: snapshot.rows_of(file, block.id),
            links: links.collect(),
            units: Vec::new(),
        }
    }

    /// Groups objects by the name of the call in `file`'s module that contains them. If `only` is
    /// set, other calls are skipped.
    fn by_call(
        snapshot: &Snapshot,
        file: &ConfigFile,
        only: Option<&str>,
    ) -> BTreeMap<String, Self> {
        let mut calls: BTreeMap<String, Self> = BTreeMap::new();
        for callers in snapshot
            .nodes_of_file(file)
            .chunk_by(|a, b| a.stack == b.stack)
        {
            let stack = callers[0].stack;
            if !snapshot.claims.has_stack(stack) {
                continue;
            }
            let Some(tree) = snapshot.stacks.lazy(stack).tree.as_ref() else {
                continue;
            };
            let find_call = |path: &ModulePath| {
                let name = find_call(tree, callers, path)?;
                only.is_none_or(|it| it == name).then(|| name.to_owned())
            };
            for row in list_managed_rows(snapshot, stack) {
                if let Some(name) = find_call(&snapshot.planned_address(row).module) {
                    calls.entry(name).or_default().rows.push(row);
                }
            }
            let call_of_block = |block: &LinkedBlock| find_call(&parse_module_path(block)?);
            let configured = configured_uses(snapshot);
            let is_inside = |block: &LinkedBlock| call_of_block(block).is_some();
            for link in links_to_blocks(&snapshot.claims, stack, configured, is_inside) {
                if let Some(name) = link.owner.block.as_deref().and_then(call_of_block) {
                    calls.entry(name).or_default().links.push(link);
                }
            }
        }
        calls
    }

    /// Lists the resources and blocks that manage, read, use or own the objects, including those
    /// that read a unit's state.
    pub(crate) fn related(&self, snapshot: &Snapshot) -> Vec<RelatedRow> {
        let mut related = related_rows(snapshot, &self.rows);
        related.extend(group_links(self.links.iter().cloned(), RowRelation::User));
        related.extend(list_state_readers(snapshot, &self.units));
        related
    }
}

/// Lists the `dependency` blocks and data sources that read the state of any stack in `owners`,
/// which must be sorted.
pub(crate) fn list_state_readers(snapshot: &Snapshot, owners: &[StackId]) -> Vec<RelatedRow> {
    // Most blocks don't represent a unit, so avoid scanning every dependency for them.
    if owners.is_empty() {
        return Vec::new();
    }
    let dependencies = snapshot.dependencies().filter(|dependency| {
        dependency.owner.row().is_none() && owners.binary_search(&dependency.owner.stack).is_ok()
    });
    let readers = dependencies.map(|dependency| {
        let block = dependency.is_declared().then(|| {
            Arc::new(LinkedBlock {
                address: snapshot.reader_name(dependency).into(),
                location: snapshot.reader_location(dependency),
            })
        });
        RelatedRow {
            end: LinkEnd::new(dependency.reader, block.as_ref()),
            confidence: Confidence::Proven,
            relation: RowRelation::Reader,
            timing: dependency.timing,
            attributes: Vec::new(),
            ends_with_harm: false,
        }
    });
    readers.collect()
}

fn list_managed_rows(snapshot: &Snapshot, stack: StackId) -> impl Iterator<Item = RowRef> {
    let rows = snapshot.stacks.plan(stack).rows.indices();
    let rows = rows.map(move |row| RowRef { stack, row });
    rows.filter(|row| snapshot.address(*row).mode == Mode::Managed)
}

/// Returns the name of the module call that `path` goes through in one of the `callers` modules.
/// This works even if the called module wasn't loaded.
fn find_call<'a>(
    tree: &ModuleTree,
    callers: &[ModuleNodeRef],
    path: &'a ModulePath,
) -> Option<&'a str> {
    let mut node = NodeId::ROOT;
    for (name, _) in path.steps() {
        if callers.iter().any(|caller| caller.node == node) {
            return Some(name.as_str());
        }
        node = tree.child(node, name)?;
    }
    None
}

/// Extracts the module path from a block's address. A call to a module that wasn't loaded
/// represents the resources inside it, so its whole address is the path.
fn parse_module_path(block: &LinkedBlock) -> Option<ModulePath> {
    ModulePath::parse(&block.address).or_else(|| Some(Address::parse(&block.address)?.module))
}
