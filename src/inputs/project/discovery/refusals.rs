//! Detects configuration errors that make Terraform refuse to plan: invalid `moved`, `removed` and
//! `import` blocks, and resources that are declared twice.
//!
//! For example, a `removed` block is rejected while the resource it names is still declared. A
//! stack with one of these errors can't be applied as written.

use std::collections::{BTreeSet, HashMap, HashSet};

use gantrycd_base::text::quote;

use crate::config::{BlockRef, MoveEndpoint, MovedBlock};

use super::tree::{ModuleTree, NodeId};

/// A reason why Terraform refuses to plan. The address is relative to the module that contains the
/// offending block.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, thiserror::Error)]
pub enum Refusal {
    #[error("the `moved` blocks for {} are ambiguous", quote(.0))]
    AmbiguousMoves(String),
    #[error("{} is still declared, although a `moved` block moves it", quote(.0))]
    MovedButDeclared(String),
    #[error("{} is still declared, although a `removed` block removes it", quote(.0))]
    RemovedButDeclared(String),
    #[error("the import target {} isn't declared", quote(.0))]
    ImportWithoutTarget(String),
    #[error("{} is imported twice", quote(.0))]
    ImportedTwice(String),
    #[error("the `import` block for {} is in a child module", quote(.0))]
    ImportInModule(String),
    #[error("{} is declared twice", quote(.0))]
    DeclaredTwice(String),
}

impl ModuleTree {
    /// Finds the errors that will certainly make the plan fail. Nothing is assumed about modules
    /// that weren't read, since they could declare anything.
    pub fn find_refusals(&self) -> BTreeSet<Refusal> {
        let mut refusals: BTreeSet<_> = self.find_refused_moves().into_iter().collect();
        let mut imported = HashSet::new();
        for (node, block) in self.refactoring_blocks("import") {
            refusals.extend(self.check_import(node, block, &mut imported));
        }
        for (node, block) in self.refactoring_blocks("removed") {
            if let Some(from) = MoveEndpoint::from_target(block)
                && self.declares(node, &from) == Some(true)
            {
                refusals.insert(Refusal::RemovedButDeclared(from.to_string()));
            }
        }
        for [previous, next] in self
            .distinct_modules()
            .flat_map(|it| it.resources().array_windows())
        {
            if let Some(first @ (_, resource_type, name)) = previous.base().resource()
                && next.base().resource() == Some(first)
            {
                refusals.insert(Refusal::DeclaredTwice(format!("{resource_type}.{name}")));
            }
        }
        refusals
    }

    /// Returns the blocks of one type (`moved`, `removed` or `import`) from all modules that aren't
    /// outdated.
    pub fn refactoring_blocks(&self, keyword: &str) -> impl Iterator<Item = (NodeId, &BlockRef)> {
        let nodes = self.current_nodes();
        let blocks =
            nodes.flat_map(|(id, node)| node.module.refactorings.iter().map(move |it| (id, it)));
        blocks.filter(move |(_, block)| block.block().keyword == keyword)
    }

    /// Yields `address` relative to the module of `node`, and then relative to each called module
    /// along its path. For example, `module.a.aws_vpc.main` is followed by `aws_vpc.main` in the
    /// node for `module.a`.
    pub fn relative_addresses(
        &self,
        node: NodeId,
        address: &MoveEndpoint,
    ) -> impl Iterator<Item = (NodeId, MoveEndpoint)> {
        std::iter::successors(Some((node, address.clone())), |(node, address)| {
            Some((
                self.child(*node, address.first_call()?)?,
                address.inside_first_call()?,
            ))
        })
    }

    fn check_import(
        &self,
        node: NodeId,
        block: &BlockRef,
        imported: &mut HashSet<MoveEndpoint>,
    ) -> Option<Refusal> {
        let to = MoveEndpoint::from_target(block)?;
        if node != NodeId::ROOT {
            return Some(Refusal::ImportInModule(to.to_string()));
        }
        if self.declares(node, &to) == Some(false) {
            return Some(Refusal::ImportWithoutTarget(to.to_string()));
        }
        // Blocks with `for_each` are exempt, because the collection may be empty.
        let body = block.body();
        let is_repeated = body.attribute("for_each").is_none()
            && !imported.insert(MoveEndpoint::from_expression(body.attribute("to")?)?);
        is_repeated.then(|| Refusal::ImportedTwice(to.to_string()))
    }

    fn find_refused_moves(&self) -> Vec<Refusal> {
        let blocks = self.refactoring_blocks("moved");
        let moves: Vec<_> = blocks
            .filter_map(|(node, it)| Some((node, MovedBlock::from_block(it)?)))
            .collect();
        let mut refusals = Vec::new();
        for (node, moved) in &moves {
            // The block can remain declared if only one of its instances, or one instance of an
            // enclosing module call, is moved.
            let is_whole_block = !moved.moves_instance() && !moved.from.has_call_key();
            if is_whole_block && self.declares(*node, &moved.from) == Some(true) {
                refusals.push(Refusal::MovedButDeclared(moved.from.to_string()));
            }
        }
        let forwards = moves
            .iter()
            .map(|(node, it)| (*node, it.moves_instance(), [&it.from, &it.to]));
        let backwards = moves
            .iter()
            .map(|(node, it)| (*node, it.moves_instance(), [&it.to, &it.from]));
        refusals.extend(self.find_forks(forwards));
        refusals.extend(self.find_forks(backwards));
        refusals
    }

    /// Finds addresses that `moves` map to two different addresses. Moving a single instance
    /// doesn't conflict with moving the whole block.
    fn find_forks<'a>(
        &self,
        moves: impl Iterator<Item = (NodeId, bool, [&'a MoveEndpoint; 2])> + Clone,
    ) -> Vec<Refusal> {
        let ends = moves
            .clone()
            .map(|(node, is_instance, [start, end])| ((node, is_instance, start.clone()), end));
        let ends: HashMap<_, _> = ends.collect();
        let mut forks = Vec::new();
        for (node, is_instance, [start, end]) in moves {
            for (inner, relative) in self.relative_addresses(node, start) {
                if let Some(&other) = ends.get(&(inner, is_instance, relative))
                    && !self
                        .relative_addresses(node, end)
                        .any(|(at, own)| at == inner && own == *other)
                {
                    forks.push(Refusal::AmbiguousMoves(start.to_string()));
                }
            }
        }
        forks
    }

    /// Whether the resource or module call at `address` is declared, or `None` if its module is
    /// outdated or wasn't fully read.
    pub fn declares(&self, node: NodeId, address: &MoveEndpoint) -> Option<bool> {
        let (node, address) = self.relative_addresses(node, address).last()?;
        let node = &self.nodes()[node];
        if node.is_outdated {
            return None;
        }
        if !address.starts_in(&node.module) {
            return node.module.has_all_blocks().then_some(false);
        }
        address.inside_first_call().is_none().then_some(true)
    }
}
