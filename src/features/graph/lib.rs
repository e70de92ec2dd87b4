//! Builds the graph of how stacks relate to each other, and renders it as DOT, Mermaid, JSON, SVG
//! or HTML for the `graph` command.
//!
//! Each stack is a node. A dependency edge leads from a consumer (the *reader*) to the stack whose
//! objects or state it uses (the *owner*). An undirected edge joins stacks that manage the same
//! object (a *duplicate*) or whose resources otherwise conflict (an *overlap*, such as two policies
//! for one bucket). The graph also marks dependency cycles and *harms*: the ways in which a stack's
//! next apply would break another stack.
//!
//! The graph can be limited to one *realm*, an optional tag value that tells apart objects with
//! equal IDs.

mod dot;
mod json;
mod layout;
mod mermaid;
mod neighbors;
mod overlaps;
mod page;
mod references;
mod selection;
mod svg;
mod unowned_readers;

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::OnceLock;

use clap::ValueEnum;
use gantrycd_analysis::Snapshot;
use gantrycd_base::text::count_noun;
use gantrycd_checks::{self as checks, CheckRunner, Finding};
use gantrycd_claims::{Conflict, Duplicate, StackDependency, Timing};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Stack;
use gantrycd_views::report::{self, json::write_json};
use gantrycd_views::setup::{Advisor, CoverageReport};
use serde::{Deserialize, Serialize};

use references::{References, ReferencesByEdge, UseCounts};
use unowned_readers::UnownedReader;

pub use page::DEFAULT_LINKS;
pub use selection::{DEFAULT_DEPTH, Selection, SelectionError};

/// The formats of a graph. The comments of the variants are help texts of the command line.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum GraphFormat {
    /// Graphviz DOT
    Dot,
    /// Mermaid flowchart, for example for GitHub comments
    Mermaid,
    /// Versioned JSON document
    Json,
    /// SVG image
    Svg,
    /// Self-contained interactive HTML page
    Html,
}

impl GraphFormat {
    /// Returns the usual file extension for this format.
    pub fn extension(self) -> &'static str {
        match self {
            GraphFormat::Dot => "dot",
            GraphFormat::Mermaid => "mmd",
            GraphFormat::Json => "json",
            GraphFormat::Svg => "svg",
            GraphFormat::Html => "html",
        }
    }
}

/// The largest number of stacks sharing a duplicate that we connect pairwise. In larger groups,
/// only the first stack is connected to the others, because the lines would otherwise obscure
/// everything else.
const MAX_FULLY_JOINED: usize = 6;

/// A workspace's stacks and the edges between them. The graph is deterministic for a given snapshot
/// and selection.
pub struct Graph<'a> {
    snapshot: &'a Snapshot,
    references: References<'a>,
    /// The findings for breaking changes that involve one of the graph's stacks, most severe first.
    pub(crate) harms: Vec<Finding>,
    /// The nodes, sorted by stack name.
    pub stacks: Vec<GraphNode>,
    /// The dependency edges, sorted by reader and then owner.
    pub dependencies: Vec<GraphDependency>,
    /// The objects that several of the stacks manage, sorted by ID.
    pub(crate) duplicates: Vec<&'a Duplicate>,
    /// The conflicts between different resources, such as two policies for one bucket, sorted by
    /// cause.
    pub(crate) overlaps: Vec<&'a Conflict>,
    /// The conflict edges. Pairs of stacks with duplicates come first, followed by pairs that only
    /// have overlaps. Each part is sorted.
    pub duplicate_lines: Vec<DuplicateLine>,
    /// The cycles that involve at least one of the graph's stacks, each listing the names of all
    /// its members.
    pub cycles: Vec<Vec<&'a str>>,
    /// The number of stacks in the workspace that aren't in the graph.
    pub left_out: usize,
    /// How much of the whole workspace could be checked, regardless of the selection.
    pub(crate) coverage: CoverageReport,
    unowned_readers: OnceLock<Vec<UnownedReader>>,
}

/// A stack in the graph.
#[derive(Debug)]
pub struct GraphNode {
    pub stack: StackId,
    /// The number of resource instances in the stack's state that have an identity.
    pub(crate) claims: usize,
    /// The index in [`Graph::cycles`] of the cycle that the stack belongs to, if any.
    pub cycle: Option<usize>,
}

/// An edge from a stack to another whose objects or state it depends on.
#[derive(Debug)]
pub struct GraphDependency {
    /// The downstream stack, as an index into [`Graph::stacks`].
    pub reader: usize,
    /// The upstream stack, as an index into [`Graph::stacks`].
    pub owner: usize,
    /// The index in [`Graph::cycles`] of the cycle that the edge belongs to, if any.
    pub cycle: Option<usize>,
    /// The dependencies through data sources or Terragrunt blocks, sorted by the addresses at both
    /// ends.
    pub(crate) reads: Vec<StackDependency>,
    /// The looser links to the owner's objects, such as an ID or name in an attribute. An edge that
    /// only has these doesn't imply an apply order, and isn't part of any cycle.
    pub(crate) uses: UseCounts,
}

impl GraphDependency {
    /// Returns the edge's label, such as `3` (for reads alone), `2 uses` or
    /// `3 reads, 2 uses, 1 possible use`.
    fn label(&self) -> String {
        let UseCounts {
            total, possible, ..
        } = self.uses;
        if total == 0 {
            return self.reads.len().to_string();
        }
        let counts = [
            (self.reads.len(), "read"),
            (total - possible, "use"),
            (possible, "possible use"),
        ];
        let counts = counts.into_iter().filter(|(count, _)| *count > 0);
        counts
            .map(|(count, noun)| count_noun(count, noun))
            .collect::<Vec<_>>()
            .join(", ")
    }

    fn is_only_possible(&self) -> bool {
        self.reads.is_empty() && self.uses.possible == self.uses.total
    }

    fn is_recorded(&self) -> bool {
        self.uses.is_recorded || self.reads.iter().any(|read| read.timing.is_recorded())
    }
}

/// An edge between two stacks that manage the same objects, or whose resources otherwise conflict.
#[derive(Debug)]
pub struct DuplicateLine {
    /// The two stacks as indices into [`Graph::stacks`], with the smaller one first.
    pub stacks: [usize; 2],
    /// Indices into [`Graph::duplicates`].
    pub duplicates: Vec<usize>,
    /// Indices into [`Graph::overlaps`].
    pub(crate) overlaps: Vec<usize>,
}

impl<'a> Graph<'a> {
    /// Builds the selected part of the graph. Cycles are marked even if they pass through stacks
    /// outside the selection.
    ///
    /// # Errors
    ///
    /// Fails if the selection doesn't match anything.
    pub fn new(snapshot: &'a Snapshot, selection: &Selection) -> Result<Self, SelectionError> {
        let elsewhere = if selection.has_neighbors {
            snapshot.claims_elsewhere()
        } else {
            None
        };
        let claims = elsewhere.unwrap_or(&snapshot.claims);
        let node_id = |stack| neighbors::node_id(snapshot, stack);
        let references = References {
            snapshot,
            claims,
            selection: selection.clone(),
        };
        let reads = references.by_edge();
        let groups = claims.duplicates.values().map(|it| &**it).filter(|group| {
            group.claimants().across_stacks && selection.includes_realm(group.key.realm.as_ref())
        });
        let groups: Vec<_> = groups.map(|group| (group, member_stacks(group))).collect();
        let overlaps = overlaps::find_overlaps(snapshot, claims, selection);
        let lines = reads.keys().map(|(reader, owner)| vec![*reader, *owner]);
        let lines: Vec<_> = lines
            .chain(groups.iter().map(|(_, stacks)| stacks.clone()))
            .chain(overlaps.iter().map(|it| overlaps::overlap_stacks(it)))
            .collect();
        let own_lines = neighbors::lines_within_workspace(&lines);
        let mut selected = selection.select_stacks(snapshot, &own_lines)?;
        let left_out = snapshot.stacks.len() - selected.len();
        let neighbors = neighbors::find_neighbors(&lines, &selected);
        selected.extend(neighbors.into_iter().map(node_id));

        let mut graph = Self {
            snapshot,
            references,
            harms: Vec::new(),
            left_out,
            stacks: selected
                .iter()
                .map(|stack| node(snapshot, *stack))
                .collect(),
            dependencies: Vec::new(),
            duplicates: Vec::new(),
            overlaps: Vec::new(),
            duplicate_lines: Vec::new(),
            cycles: Vec::new(),
            coverage: CoverageReport::new(&Advisor::new(snapshot)),
            unowned_readers: OnceLock::new(),
        };
        graph.add_dependencies(reads);
        graph.add_duplicates(groups);
        graph.add_overlaps(overlaps);
        graph.add_harms();
        for cycle in dependency_cycles(snapshot) {
            graph.mark_cycle(&cycle);
        }
        Ok(graph)
    }

    /// Writes the graph in the given format, without the IDs that a state marks as sensitive.
    /// `links` is the URL template that the HTML page uses to link to source files.
    ///
    /// # Errors
    ///
    /// Fails if `out` does.
    pub fn write(&self, format: GraphFormat, links: &str, out: &mut dyn Write) -> io::Result<()> {
        let redaction = self.snapshot.stacks.redaction();
        let text = match format {
            GraphFormat::Dot => dot::render(self),
            GraphFormat::Mermaid => mermaid::render(self),
            GraphFormat::Json => return write_json(json::document_json(self), redaction, out),
            GraphFormat::Svg => svg::render(self),
            GraphFormat::Html => page::render(self, links),
        };
        out.write_all(redaction.apply(text).as_bytes())
    }

    /// Returns what [`Self::write`] writes.
    pub fn render(&self, format: GraphFormat, links: &str) -> String {
        let mut bytes = Vec::new();
        (self.write(format, links, &mut bytes)).expect("a vector accepts everything");
        String::from_utf8(bytes).expect("every format is text")
    }

    fn position(&self, stack: StackId) -> Option<usize> {
        self.stacks
            .binary_search_by_key(&neighbors::node_id(self.snapshot, stack), |node| node.stack)
            .ok()
    }

    fn add_dependencies(&mut self, edges: ReferencesByEdge) {
        for ((reader, owner), (mut reads, uses)) in edges {
            if let (Some(reader), Some(owner)) = (self.position(reader), self.position(owner)) {
                reads.sort_by_cached_key(|read| {
                    let addresses = [read.reader, read.owner]
                        .map(|it| report::name_in_stack(self.snapshot, it));
                    (addresses, read.reader, read.owner)
                });
                self.dependencies.push(GraphDependency {
                    reader,
                    owner,
                    cycle: None,
                    reads,
                    uses,
                });
            }
        }
    }

    fn add_duplicates(&mut self, groups: Vec<(&'a Duplicate, Vec<StackId>)>) {
        let mut lines: BTreeMap<[usize; 2], Vec<usize>> = BTreeMap::new();
        for (group, stacks) in groups {
            let mut stacks: Vec<_> = stacks.iter().filter_map(|it| self.position(*it)).collect();
            stacks.sort_unstable();
            stacks.dedup();
            if stacks.len() < 2 || stacks.iter().all(|at| self.is_elsewhere(*at)) {
                continue;
            }
            for pair in joined_pairs(&stacks) {
                lines.entry(pair).or_default().push(self.duplicates.len());
            }
            self.duplicates.push(group);
        }
        let lines = lines.into_iter().map(|(stacks, duplicates)| DuplicateLine {
            stacks,
            duplicates,
            overlaps: Vec::new(),
        });
        self.duplicate_lines = lines.collect();
    }

    fn add_harms(&mut self) {
        let findings = CheckRunner::for_caused_harm(self.snapshot);
        let shown = report::harmful_findings(findings.by_file().all())
            .into_iter()
            .filter(|finding| {
                let mut parties = finding.conflict.iter().flat_map(|it| it.parties());
                parties.any(|party| self.position(party.stack).is_some())
            });
        self.harms = shown.cloned().collect();
    }

    /// Returns the breaking changes caused by the stack at index `at` in [`Graph::stacks`].
    fn harms_by(&self, at: usize) -> impl Iterator<Item = &Finding> {
        let stack = Some(self.stacks[at].stack);
        self.harms.iter().filter(move |it| it.stack() == stack)
    }

    /// Returns a stack's caption: a summary of the breaking changes it causes, if any, followed by
    /// its number of known objects.
    fn caption(&self, at: usize) -> String {
        let claims = count_noun(self.stacks[at].claims, "known object");
        match report::summarize_harms(self.harms_by(at).filter_map(Finding::harm)) {
            Some(harm) => format!("next apply: {harm}; {claims}"),
            None => claims,
        }
    }

    fn mark_cycle(&mut self, cycle: &[StackId]) {
        let positions: Vec<_> = cycle.iter().filter_map(|it| self.position(*it)).collect();
        if positions.is_empty() {
            return;
        }
        let number = Some(self.cycles.len());
        let names = cycle.iter().map(|stack| stack.name());
        self.cycles.push(names.collect());
        for at in &positions {
            self.stacks[*at].cycle = number;
        }
        for dependency in (self.dependencies.iter_mut()).filter(|it| !it.reads.is_empty()) {
            if positions.contains(&dependency.reader) && positions.contains(&dependency.owner) {
                dependency.cycle = number;
            }
        }
    }

    /// Returns the stack at index `at` in [`Graph::stacks`], or `None` if it belongs to another
    /// repository.
    pub(crate) fn stack(&self, at: usize) -> Option<&'a Stack> {
        self.snapshot
            .stacks
            .try_plan(self.stacks[at].stack)
            .map(|it| &**it)
    }

    /// Returns the name of the stack at index `at` in [`Graph::stacks`].
    pub fn name(&self, at: usize) -> &'static str {
        self.stacks[at].stack.name()
    }
}

fn timing_name(timing: Timing) -> &'static str {
    match timing {
        Timing::Always => "now",
        Timing::UntilApply => "until-applied",
        Timing::AfterApply => "after-apply",
    }
}

fn stacks_of(read: &StackDependency) -> (StackId, StackId) {
    (read.reader.stack, read.owner.stack)
}

/// Finds the dependency cycles between stacks, either in the current state or after the next
/// applies.
fn dependency_cycles(snapshot: &Snapshot) -> Vec<Vec<StackId>> {
    // Search before and after the applies separately, because a dependency that is being removed
    // can't form a cycle with one that is being added.
    let mut in_cycles = Vec::new();
    for is_active in [Timing::is_recorded, Timing::is_planned] {
        let reads = snapshot
            .dependencies()
            .filter(|read| is_active(read.timing) && read.forces_order());
        let reads: Vec<_> = reads.map(stacks_of).collect();
        let cycles = checks::find_cycles(&reads);
        in_cycles.extend(reads.into_iter().filter(|(reader, owner)| {
            cycles
                .iter()
                .any(|cycle| cycle.contains(reader) && cycle.contains(owner))
        }));
    }
    checks::find_cycles(&in_cycles)
}

/// Returns the stacks that manage a duplicated object, sorted.
fn member_stacks(group: &Duplicate) -> Vec<StackId> {
    let mut stacks: Vec<_> = group.claimants().rows.iter().map(|row| row.stack).collect();
    stacks.sort_unstable();
    stacks.dedup();
    stacks
}

/// Returns the pairs to connect among the stacks that share a duplicate. See [`MAX_FULLY_JOINED`].
fn joined_pairs(stacks: &[usize]) -> Vec<[usize; 2]> {
    let first_count = if stacks.len() > MAX_FULLY_JOINED {
        1
    } else {
        stacks.len()
    };
    let mut pairs = Vec::new();
    for (at, first) in stacks[..first_count].iter().enumerate() {
        pairs.extend(stacks[at + 1..].iter().map(|second| [*first, *second]));
    }
    pairs
}

fn node(snapshot: &Snapshot, at: StackId) -> GraphNode {
    let stack = snapshot.stacks.get_lazy(at);
    GraphNode {
        stack: at,
        claims: stack.map_or(0, |stack| stack.outline.recorded_claims),
        cycle: None,
    }
}

/// Internal items exposed only for `tests/unit`.
#[doc(hidden)]
pub mod internals {
    pub use crate::layout::ranks::{Arc, Ranks};
    pub use crate::layout::{BOX_HEIGHT, Layout, Point, layered};
}
