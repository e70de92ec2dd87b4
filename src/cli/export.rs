//! The `export` command, which lists what the stacks' state contains, as text or as JSON for other
//! tools.
//!
//! The output has three parts: each resource instance with its identity (the cloud ID and realm of
//! its object), the objects that are managed more than once, and the dependencies between stacks.

use std::fmt::Write;
use std::process::ExitCode;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::escape_control_characters;
use gantrycd_claims::{Duplicate, RowRef, StackDependency};
use gantrycd_inputs::state::{merge_objects, resource_json, resource_order};
use gantrycd_plan::Stack;
use gantrycd_views::report::json::{
    Document, FORMAT_VERSION, Field, dependency_object_json, location_json, row_name_json,
    state_json, write_json,
};
use gantrycd_views::report::{Markup, ResourceReport, describe_dependency, row_name};
use serde_json::{Value, json};

use super::{OutputFormat, WorkspaceArgs};

pub(super) fn run(args: &WorkspaceArgs) -> Result<ExitCode, String> {
    let read = super::load_workspace(&args.path)?;
    super::warn_unreadable_states(&read.snapshot);
    let snapshot = &read.snapshot;
    let redaction = snapshot.stacks.redaction();
    match args.format {
        OutputFormat::Json => {
            super::print_with(|out| write_json(export_json(snapshot), redaction, out))?;
        }
        OutputFormat::Text => super::print(&redaction.apply(render_text(snapshot)))?,
    }
    Ok(ExitCode::SUCCESS)
}

fn export_json(snapshot: &Snapshot) -> Document<'_> {
    let stacks = snapshot.stacks.plan_all();
    let stacks = stacks.map(|stack| stack_json(snapshot, &stack.temporary()));
    let duplicates = recorded_duplicates(snapshot).map(|(group, rows)| {
        let claims = rows.iter();
        json!({
            "cloud_identity_id": *group.key.id,
            "cloud_identity_realm": group.key.realm.as_ref().map(|it| it.as_str()),
            "type": *group.key.resource_type,
            "across_stacks": rows.iter().any(|it| !snapshot.is_same_state(it.stack, rows[0].stack)),
            "claims": claims.map(|it| row_name_json(snapshot, *it)).collect::<Vec<_>>(),
        })
    });
    let dependencies = exported_dependencies(snapshot);
    let dependencies = dependencies.map(|dependency| {
        let fields = json!({
            "reader": row_name_json(snapshot, dependency.reader),
            "owner": row_name_json(snapshot, dependency.owner),
        });
        merge_objects([fields, dependency_object_json(snapshot, dependency)])
    });
    Document::from([
        ("version", Field::Built(FORMAT_VERSION.into())),
        ("stacks", Field::list(stacks)),
        ("duplicates", Field::list(duplicates)),
        ("dependencies", Field::list(dependencies)),
    ])
}

fn stack_json(snapshot: &Snapshot, stack: &Stack) -> Value {
    let mut records: Vec<_> = stack
        .records()
        .map(|it| &it.row)
        .zip(stack.rows.unpack_all())
        .collect();
    records.sort_by_cached_key(|(record, _)| resource_order(record));
    let resources = records.into_iter().filter_map(|(record, row)| {
        let block = row.resource_id.map(|id| stack.resource(id).base());
        let source = block.map(|block| location_json(snapshot, &block.header_location()));
        let claim = row.claim.as_ref()?.as_ref();
        Some(resource_json(record, claim, row.lookup.as_deref(), source))
    });
    json!({
        "name": stack.name,
        "directory": snapshot.relative(&stack.directory),
        "workspace": stack.workspace,
        "state": stack.state.as_ref().map(|it| state_json(snapshot, it)),
        "resources": resources.collect::<Vec<_>>(),
    })
}

/// Returns each object that several resource instances manage according to the state, along with
/// those instances.
fn recorded_duplicates(snapshot: &Snapshot) -> impl Iterator<Item = (&Duplicate, Vec<RowRef>)> {
    snapshot.duplicates().filter_map(|group| {
        let rows = group.recorded.rows.iter().copied();
        let rows: Vec<_> = rows.filter(|row| !is_ignored(snapshot, *row)).collect();
        (rows.len() > 1).then_some((group, rows))
    })
}

/// Whether a resource instance has an ignore comment that the checks override because the next
/// apply removes its object. gantrycd still ignores such an instance, so the export does too.
fn is_ignored(snapshot: &Snapshot, row: RowRef) -> bool {
    snapshot.row(row).extras.is_ignored_removal
}

/// Returns the dependencies to export: those on objects if the state confirms them, and all
/// configured dependencies on another stack's state.
fn exported_dependencies(snapshot: &Snapshot) -> impl Iterator<Item = &StackDependency> {
    let dependencies = snapshot.dependencies();
    dependencies.filter(|dependency| {
        let owner = dependency.owner.row();
        owner.is_none_or(|owner| {
            dependency.timing.is_recorded()
                && !dependency.is_in_list
                && !is_ignored(snapshot, owner)
        })
    })
}

/// Renders each stack with one line per resource instance, followed by the duplicates and
/// dependencies.
fn render_text(snapshot: &Snapshot) -> String {
    let mut out = String::new();
    let mut write_line = |text: String| _ = writeln!(out, "{}", escape_control_characters(&text));
    for stack in snapshot.stacks.plan_all() {
        write_line(stack.name.to_string());
        for (row, _) in stack.records_enumerated() {
            let row = RowRef {
                stack: stack.id,
                row,
            };
            let status = ResourceReport::new(snapshot, row).recorded;
            let identity = status.describe(Markup::Plain);
            write_line(format!("  {}  {identity}", snapshot.address(row)));
        }
    }
    for (group, rows) in recorded_duplicates(snapshot) {
        let claimants: Vec<_> = rows.iter().map(|it| row_name(snapshot, *it)).collect();
        write_line(format!(
            "duplicate {}: {}",
            group.key.id,
            claimants.join(", ")
        ));
    }
    for dependency in exported_dependencies(snapshot) {
        write_line(describe_dependency(snapshot, dependency));
    }
    out
}
