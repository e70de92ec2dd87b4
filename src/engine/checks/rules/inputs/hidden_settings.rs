//! The part of the `workspace-file` check that finds values in `gantrycd.hcl` which never reach a
//! stack, because another `stack` block takes precedence.
//!
//! ```hcl
//! # gantrycd.hcl, in a repository with only the stacks live/a and live/b
//! stack "live/*" { variables = { region = "eu-west-1" } }
//! stack "live/{a,b}" { variables = { size = 3 } }
//! ```
//!
//! Values from different blocks aren't merged. The second block wins for both stacks, so neither
//! receives `region`.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::settings::{Settings, StackSettings};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::string_literal;

use super::workspace_file::CHECK;
use crate::model::{Finding, Severity};

pub(crate) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let mut findings = Vec::new();
    for top in snapshot.top_directories() {
        if snapshot.settings_at(top).stack.iter().next().is_some() {
            let repository = snapshot.of_repository(&top.into());
            // A block that names a stack exactly can't be overridden, so skip those.
            let weak = repository
                .settings()
                .stack
                .iter()
                .filter(|block| repository.stack_id(&block.label).is_none());
            findings.extend(weak.filter_map(|block| check_block(&repository, block)));
        }
    }
    findings
}

fn check_block(snapshot: &Snapshot, block: &StackSettings) -> Option<Finding> {
    let settings = snapshot.settings();
    let mut first_loss = None;
    for stack in snapshot.stacks.iter_lazy() {
        let is_environment =
            block.matches(stack.base_name()) && stack.origin.uses_directory_block(&settings.stack);
        if !is_environment && !block.matches(&stack.name) {
            continue;
        }
        let counting = stack.origin.find_block(&settings.stack)?;
        // The block wins for at least this stack, so any overrides for other stacks are deliberate
        // exceptions.
        if counting.label == block.label {
            return None;
        }
        first_loss = first_loss
            .or(find_lost_key(settings, block, counting).map(|key| (key, stack, counting)));
    }
    let (key, stack, counting) = first_loss?;
    let location = locate_key(snapshot.workspace_file()?, &block.label, key)?;
    let counting = format!("`stack {}`", string_literal(&counting.label));
    let finding = CHECK
        .finding(
            location,
            format!("This `{key}` setting doesn't apply to any stack"),
        )
        .with_label(format!(
            "the block {counting} takes precedence for {}",
            stack.id
        ))
        .with_help(format!("move the values into {counting}"));
    Some(finding.with_severity(Severity::Warning))
}

/// Returns the first setting in `hidden` with values that are lost because `counting`, the block
/// that takes precedence, doesn't define them.
fn find_lost_key(
    settings: &Settings,
    hidden: &StackSettings,
    counting: &StackSettings,
) -> Option<&'static str> {
    let lost = settings.file_variables.names_for_label(&hidden.label);
    let kept = settings.file_variables.names_for_label(&counting.label);
    let mut environment = hidden.environment.keys();
    if hidden.var_files.is_some() && counting.var_files.is_none() {
        Some("var_files")
    } else if !lost.is_subset(&kept) {
        Some("variables")
    } else if environment.any(|name| !counting.environment.contains_key(name)) {
        Some("environment")
    } else {
        None
    }
}

pub(super) fn locate_key(file: &ConfigFile, label: &str, key: &str) -> Option<Location> {
    let blocks = file
        .blocks()
        .filter(|it| it.keyword == "stack" && it.label() == Some(label));
    let mut spans = blocks.filter_map(|it| Some(file.body(it.id).attribute(key)?.span));
    Some(Location::new(&file.path, spans.next()?))
}
