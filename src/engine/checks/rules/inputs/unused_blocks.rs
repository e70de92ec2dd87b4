//! The part of the `workspace-file` check that finds `stack` blocks in `gantrycd.hcl` which have no
//! effect, or which match fewer stacks than they appear to.
//!
//! ```hcl
//! # gantrycd.hcl
//! stack "live/prod@default" {
//!   variables = { size = 3 }
//! }
//! ```
//!
//! The stack for Terraform's default workspace is just called `live/prod`, so this block matches
//! nothing and its variables would be silently ignored.

use std::cell::LazyCell;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::describe_stack;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackDefinition;
use gantrycd_inputs::settings::{Settings, StackSettings, compile_glob};
use gantrycd_language::eval::Location;

use super::hidden_settings::locate_key;
use super::workspace_file::{CHECK, settings_problems};
use crate::model::{Finding, Severity};

const WITHOUT_WORKSPACES: &str = "Terraform workspaces are ignored in a directory that has a \
    backend configuration per environment, or whose backend supports only one state";

pub(super) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let files = snapshot
        .settings_files()
        .with_nested()
        .flat_map(|it| &it.file);
    files.flat_map(|file| check_file(snapshot, file)).collect()
}

fn check_file(snapshot: &Snapshot, file: &ConfigFile) -> Vec<Finding> {
    let settings = snapshot.settings_at(&file.path);
    let problems = LazyCell::new(|| settings_problems(snapshot, file));
    let findings = settings.stack.iter_with_scopes().filter_map(|block| {
        if block.workspaces.is_none() && snapshot.stack_id(&block.label).is_some() {
            return None;
        }
        let mut written = file.blocks().filter(|it| it.keyword == "stack");
        let header = written.find(|it| it.label() == Some(&block.label))?.header;
        if let Some(finding) =
            check_depth(snapshot, settings, Location::new(&file.path, header), block)
        {
            return Some(finding);
        }
        let mut reached = snapshot
            .stacks
            .iter_lazy()
            .filter(|it| reaches(settings, block, it))
            .peekable();
        if reached.peek().is_some() {
            let has_list = block.workspaces.as_ref().is_some_and(|it| !it.is_empty());
            let is_ignored = has_list && !reached.any(|it| it.is_declared);
            return is_ignored.then(|| report_list(file, block))?;
        }
        // A label that matches no directory is already reported as an error.
        let has_error = problems
            .iter()
            .any(|it| header.range().contains(&it.span.range().start));
        (!has_error).then(|| report_block(Location::new(&file.path, header), block))
    });
    findings.collect()
}

/// Reports a label such as `live/**@prod` that fails to match a stack in a deeper directory. Next
/// to other characters, `**` behaves like `*`.
fn check_depth(
    snapshot: &Snapshot,
    settings: &Settings,
    header: Location,
    block: &StackSettings,
) -> Option<Finding> {
    let (directories, suffix) = block.label.split_once("**@")?;
    let label = format!("{directories}**/*@{suffix}");
    let deep = compile_glob(&label).ok()?;
    let mut names = snapshot
        .stacks
        .iter_lazy()
        .map(|it| settings.stack.local_name(&it.name));
    let missed = names.find(|name| deep.is_match(&**name) && !block.matches(name))?;
    let finding = CHECK
        .finding(
            header,
            format!("This block doesn't match {}", describe_stack(&missed)),
        )
        .with_label("directly before `@`, `**` only matches one directory level")
        .with_help(format!(
            "to match directories at any depth, write \"{label}\""
        ));
    Some(finding.with_severity(Severity::Information))
}

fn reaches(settings: &Settings, block: &StackSettings, stack: &StackDefinition) -> bool {
    let blocks = &settings.stack;
    // The backend and `tool` settings apply to all Terraform workspaces in a directory.
    let is_for_directory = block.completes_backend() || block.tool.is_some();
    block.matches(&blocks.local_name(&stack.name))
        || block.matches(&blocks.local_name(stack.base_name()))
            && (is_for_directory || stack.origin.uses_directory_block(blocks))
}

/// Reports a block that matches no stack. This is only informational, because the block may be
/// meant for a Terraform workspace whose state hasn't been fetched.
fn report_block(header: Location, block: &StackSettings) -> Finding {
    let is_glob = block.label.contains(['*', '?', '[', '{']);
    let help = if block.label.ends_with("@default") {
        "remove `@default`: the default workspace's stack is named after its directory alone"
            .to_owned()
    } else if is_glob || !block.label.contains('@') {
        "if it is meant for Terraform workspaces, list them in `workspaces` in their directory's \
         `stack` block"
            .to_owned()
    } else {
        format!("use a stack name from `gantrycd-ls status`. {WITHOUT_WORKSPACES}")
    };
    CHECK
        .finding(header, "This block matches no stack, so it has no effect")
        .with_help(help)
        .with_severity(Severity::Information)
}

fn report_list(file: &ConfigFile, block: &StackSettings) -> Option<Finding> {
    let location = locate_key(file, &block.label, "workspaces")?;
    let finding = CHECK
        .finding(location, "This `workspaces` setting doesn't add any stacks")
        .with_note(WITHOUT_WORKSPACES);
    Some(finding.with_severity(Severity::Warning))
}
