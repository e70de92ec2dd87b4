//! Renders the stack graph as JSON, for other programs and for our own HTML page. The format is
//! stable, so existing fields must keep their names and meaning.
//!
//! The document lists the stacks, the dependencies from a consumer (`reader`) to an upstream stack
//! (`owner`), the objects that several stacks manage (`duplicates`), other conflicts between
//! resources (`overlaps`), and the breaking changes that the next applies would cause (`harms`).

use gantrycd_checks::Finding;
use gantrycd_claims::{Duplicate, Link, LinkEnd, RowOrStack, is_broken};
use gantrycd_inputs::state::merge_objects;
use gantrycd_views::report::MissingOwner;
use gantrycd_views::report::json::{
    Document, FORMAT_VERSION, Field, dependency_object_json, location_json, timed_state_json,
};
use gantrycd_views::report::uses::{link_object_json, locate_end};
use serde_json::{Value, json};

use super::neighbors::node_id;
use super::overlaps::overlap_json;
use super::unowned_readers::UnownedReader;
use super::{DuplicateLine, Graph, GraphDependency, timing_name};

/// Builds the JSON that the HTML page and the JSON format have in common. Each adds its own
/// `dependencies`. A `cycle` field is an index into `cycles`, and a line's `duplicates` and
/// `overlaps` are indices into the top-level arrays of the same name.
pub(super) fn graph_json<'a>(graph: &'a Graph) -> Document<'a> {
    let stacks = (0..graph.stacks.len()).map(move |at| stack_json(graph, at));
    let duplicates = graph.duplicates.iter().map(|it| duplicate_json(graph, it));
    let overlaps = graph.overlaps.iter().map(|it| overlap_json(graph, it));
    let (lines, overlap_lines): (Vec<_>, Vec<_>) = graph
        .duplicate_lines
        .iter()
        .partition(|line| !line.duplicates.is_empty());
    let line_json = |line: &DuplicateLine| {
        let stacks = line.stacks.map(|stack| graph.name(stack));
        json!({ "stacks": stacks, "duplicates": line.duplicates, "overlaps": line.overlaps })
    };
    let harms = graph.harms.iter().map(|it| harm_json(graph, it));
    let list_lines = |lines: Vec<_>| Field::Built(lines.into_iter().map(line_json).collect());
    Document::from([
        ("version", Field::Built(FORMAT_VERSION.into())),
        ("harms", Field::list(harms)),
        ("stacks", Field::list(stacks)),
        ("duplicates", Field::list(duplicates)),
        ("duplicate_lines", list_lines(lines)),
        ("overlaps", Field::list(overlaps)),
        ("overlap_lines", list_lines(overlap_lines)),
        ("cycles", Field::Built(json!(graph.cycles))),
        ("left_out", Field::Built(graph.left_out.into())),
    ])
}

/// Builds the complete JSON document, which extends [`graph_json`] with the dependencies and the
/// parts that the HTML page doesn't show.
pub(super) fn document_json<'a>(graph: &'a Graph) -> Document<'a> {
    let readers = graph.unowned_readers().iter();
    let readers = readers.map(|it| reader_json(graph, it));
    let dependencies = list_dependencies(graph, usize::MAX).map(|(_, json)| json);
    let mut fields = graph_json(graph);
    fields.extend([
        ("dependencies", Field::list(dependencies)),
        ("readers_without_owner", Field::list(readers)),
        ("coverage", Field::Built(json!(graph.coverage))),
    ]);
    fields
}

fn harm_json(graph: &Graph, finding: &Finding) -> Value {
    let consumers = finding.conflict.iter().flat_map(|it| it.consumer_stacks());
    json!({
        "harm": finding.harm(),
        "title": finding.text.title,
        "stack": finding.stack_name(),
        "address": finding.address,
        "source": location_json(graph.snapshot, &finding.location),
        "victims": Vec::from_iter(consumers.map(|it| node_id(graph.snapshot, it).name())),
    })
}

fn reader_json(graph: &Graph, reader: &UnownedReader) -> Value {
    json!({
        "stack": reader.stack.name(),
        "source": location_json(graph.snapshot, &reader.location),
        "reasons": Vec::from_iter(reader.reasons.iter().map(MissingOwner::to_json)),
    })
}

fn stack_json(graph: &Graph, at: usize) -> Value {
    let snapshot = graph.snapshot;
    let node = &graph.stacks[at];
    let Some(stack) = graph.stack(at) else {
        return graph.neighbor_json(at);
    };
    let state = stack.state.as_ref();
    let unreadable = stack.unreadable.iter();
    let unreadable =
        unreadable.map(|it| json!({ "path": snapshot.relative(&it.path), "problem": it.problem }));
    json!({
        "name": stack.name,
        "directory": snapshot.relative(&stack.directory),
        "workspace": stack.workspace,
        "rows": stack.record_count(),
        "claims": node.claims,
        "state": state.map(|it| timed_state_json(snapshot, it)),
        "unreadable": unreadable.collect::<Vec<_>>(),
        "source": stack.location().map(|it| location_json(snapshot, &it)),
        "cycle": node.cycle,
    })
}

/// Describes each dependency with its first `limit` references, or with at least one of its reads.
pub(super) fn list_dependencies<'a>(
    graph: &'a Graph,
    limit: usize,
) -> impl Iterator<Item = (&'a GraphDependency, Value)> {
    let by_reader = graph.dependencies.chunk_by(|a, b| a.reader == b.reader);
    by_reader.flat_map(move |dependencies| {
        let reader = graph.stacks[dependencies[0].reader].stack;
        let uses = (limit > 0).then(|| graph.references.uses_by_owner(reader));
        let mut uses = uses.unwrap_or_default();
        dependencies.iter().map(move |it| {
            let uses = uses
                .remove(&graph.stacks[it.owner].stack)
                .unwrap_or_default();
            (it, dependency_json(graph, it, &uses, limit.max(1)))
        })
    })
}

fn dependency_json(
    graph: &Graph,
    dependency: &GraphDependency,
    uses: &[Link],
    limit: usize,
) -> Value {
    let claims = graph.references.claims;
    let objects = dependency.reads.iter().map(|read| {
        let fields = json!({
            "when": timing_name(read.timing.unless_harmful(is_broken(claims, read))),
            "reader": row_json(graph, read.reader),
            "owner": row_json(graph, read.owner),
        });
        merge_objects([fields, dependency_object_json(graph.snapshot, read)])
    });
    let uses = uses.iter().map(|used| {
        let fields = json!({
            "when": timing_name(used.timing),
            "reader": end_json(graph, &used.user),
            "owner": end_json(graph, &used.owner),
        });
        merge_objects([fields, link_object_json(used, graph.snapshot)])
    });
    let mut fields = json!({
        "reader": graph.name(dependency.reader),
        "owner": graph.name(dependency.owner),
        "cycle": dependency.cycle,
    });
    // Inside `json!`, these would be copied.
    fields["objects"] = objects.chain(uses).take(limit).collect();
    fields
}

fn end_json(graph: &Graph, end: &LinkEnd) -> Value {
    let Some(block) = &end.block else {
        return row_json(graph, end.party);
    };
    let source = locate_end(end, graph.snapshot).map(|it| location_json(graph.snapshot, &it));
    json!({ "address": block.address, "source": source })
}

/// Describes a resource instance or a whole stack by its address and the location of its block or
/// state. Adds a URL for a resource in another repository.
fn row_json(graph: &Graph, row: impl Into<RowOrStack>) -> Value {
    let snapshot = graph.snapshot;
    let row = row.into();
    let location = snapshot.target_location(row);
    let fields = json!({
        "address": row.row().and_then(|row| snapshot.address_text(row)),
        "source": location.map(|it| location_json(snapshot, &it)),
    });
    let published = row
        .stack
        .is_elsewhere()
        .then(|| snapshot.published_target(row));
    let published = published
        .flatten()
        .and_then(|row| snapshot.row_elsewhere(row));
    let url = published.map(|row| json!({ "url": row.url() }));
    merge_objects([fields, url.unwrap_or_default()])
}

pub(super) fn stack_and_row_json(graph: &Graph, row: impl Into<RowOrStack>) -> Value {
    let row = row.into();
    let stack = json!({ "stack": node_id(graph.snapshot, row.stack).name() });
    merge_objects([stack, row_json(graph, row)])
}

fn duplicate_json(graph: &Graph, group: &Duplicate) -> Value {
    let claims = group
        .claimants()
        .rows
        .iter()
        .map(|claim| stack_and_row_json(graph, *claim));
    json!({
        "cloud_identity_id": *group.key.id,
        "cloud_identity_realm": group.key.realm.as_ref().map(|realm| realm.as_str()),
        "type": *group.key.resource_type,
        "when": timing_name(group.shown_timing()),

        "claims": claims.collect::<Vec<_>>(),
    })
}
