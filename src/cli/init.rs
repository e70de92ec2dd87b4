//! The `init` command, which creates or extends `gantrycd.hcl` with settings inferred from the
//! repository.
//!
//! The `.tf` files alone often don't say which directories are stacks, or which `-var-file` and
//! `-backend-config` files they are run with. `Proposal` infers those settings. This module
//! analyzes the workspace with them before writing the file, and prints the questions that only the
//! user can answer.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io;
use std::path::PathBuf;
use std::process::ExitCode;

use gantrycd_analysis::{Snapshot, analyze};
use gantrycd_base::text::{Source, count_noun, escape_control_characters, join_first};
use gantrycd_checks::has_settings_errors;
use gantrycd_inputs::project::WORKSPACE_FILE;
use gantrycd_language::syntax::realign;
use gantrycd_views::setup::{Advisor, CoverageReport, Proposal, SettingsEdit};

/// The maximum number of names to show in a list. `status` lists every stack.
const MAX_NAMES: usize = 4;

/// Arguments of `init`.
#[derive(clap::Args)]
pub(super) struct InitArgs {
    /// Directory to start from. The workspace root is the closest directory at or above it with a
    /// gantrycd.hcl, or else the Git root
    #[arg(default_value = ".")]
    path: PathBuf,
    /// Print the proposed settings without writing gantrycd.hcl
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, thiserror::Error)]
enum InitError {
    #[error(
        "{WORKSPACE_FILE} couldn't be fully read, so it wasn't changed. Run `gantrycd-ls check` \
         to see why"
    )]
    Unreadable,
    #[error(
        "a repository below this directory has its own {WORKSPACE_FILE}. Run `gantrycd-ls init` in \
         each repository"
    )]
    NestedSettings,
    #[error(
        "adding these settings would break {WORKSPACE_FILE}, so it wasn't changed. Add them \
         manually:\n{0}"
    )]
    Misfit(String),
    #[error("cannot write {WORKSPACE_FILE}: {0}")]
    Write(#[from] io::Error),
}

pub(super) fn run(arguments: &InitArgs) -> Result<ExitCode, String> {
    let before = super::load_workspace(&arguments.path)?.snapshot;
    require_readable_settings(&before).map_err(|it| it.to_string())?;
    if has_settings_errors(&before) {
        super::print_message(format!(
            "warning: {WORKSPACE_FILE} has errors, so some settings are ignored. Run \
             `gantrycd-ls check` to see the errors"
        ));
    }
    let mut proposal = find_proposal(&before).map_err(|it| it.to_string())?;
    let (edit, after) = propose(&mut proposal, &before).map_err(|it| it.to_string())?;
    proposal.ask_for_values(&after);
    let result = if edit.blocks.is_empty() && proposal.questions.is_empty() {
        format!("Nothing to add to {WORKSPACE_FILE}.\n")
    } else if edit.blocks.is_empty() {
        format!("No other settings could be inferred, so {WORKSPACE_FILE} wasn't written.\n")
    } else {
        let blocks = count_noun(edit.blocks.len(), "block");
        write(&before, &edit, arguments.dry_run).map_err(|it| it.to_string())?;
        let verb = if arguments.dry_run {
            "Would write"
        } else {
            "Wrote"
        };
        format!(
            "{verb} {blocks} to {WORKSPACE_FILE}. Check the settings against the flags you pass \
             to Terraform.\n"
        )
    };
    let out = describe_proposal(&proposal, &edit) + &result + &describe_stacks(&after);
    super::print(&out)?;
    Ok(ExitCode::SUCCESS)
}

/// Fails if `init` can't safely edit the settings. Editing a file with a syntax error or invalid
/// bytes could lose part of it, and nested repositories with their own settings have to be
/// initialized separately.
fn require_readable_settings(snapshot: &Snapshot) -> Result<(), InitError> {
    if !snapshot.has_common_settings(&snapshot.root) && snapshot.workspace_file().is_none() {
        return Err(InitError::NestedSettings);
    }
    let is_readable = match snapshot.workspace_file() {
        Some(file) => file.is_complete() && file.source().invalid_offsets().is_empty(),
        None => snapshot
            .root
            .join(WORKSPACE_FILE)
            .symlink_metadata()
            .is_err(),
    };
    is_readable.ok_or(InitError::Unreadable)
}

/// Builds the proposal as if the directories that look like stacks had already been declared,
/// because those new stacks may need further settings such as variable files.
fn find_proposal(before: &Snapshot) -> Result<Proposal, InitError> {
    let mut stacks = Proposal::default();
    stacks.add_unnamed_stacks(before);
    let edit = stacks.edit(before);
    let mut proposal = if edit.blocks.is_empty() {
        Proposal::new(before)
    } else {
        Proposal::new(&analyze_edit(before, &edit)?)
    };
    proposal.add_unnamed_stacks(before);
    Ok(proposal)
}

/// Turns the proposal into an edit to `gantrycd.hcl`, and returns it with a snapshot that uses the
/// new settings. Scopes are proposed in a second step, based on the other settings.
fn propose(
    proposal: &mut Proposal,
    before: &Snapshot,
) -> Result<(SettingsEdit, Snapshot), InitError> {
    let mut edit = proposal.edit(before);
    let mut after = before.clone();
    if !edit.blocks.is_empty() {
        after = analyze_edit(before, &edit)?;
    }
    if let Some(scopes) = proposal.add_scopes(&after) {
        edit.text = scopes.text;
        edit.blocks.extend(scopes.blocks);
        after = analyze_edit(before, &edit)?;
    }
    let old = before.workspace_file().map_or("", |it| it.source().text());
    edit.text = realign(old, &edit.text);
    for block in &mut edit.blocks {
        *block = realign(old, block);
    }
    Ok((edit, after))
}

fn analyze_edit(before: &Snapshot, edit: &SettingsEdit) -> Result<Snapshot, InitError> {
    let path = before.root.join(WORKSPACE_FILE);
    let mut workspace = super::open_workspace(&before.root, &[]);
    workspace.open_document(&path, Source::new(&edit.text));
    let after = analyze(&mut workspace);
    require_readable_settings(&after).map_err(|_| InitError::Misfit(edit.blocks.concat()))?;
    Ok(after)
}

fn write(before: &Snapshot, edit: &SettingsEdit, is_dry_run: bool) -> Result<(), InitError> {
    let path = before.root.join(WORKSPACE_FILE);
    let bytes = match before.workspace_file() {
        Some(old) => old.source().file_encoding().encode(edit.text.as_bytes()),
        None => Some(edit.text.clone().into_bytes()),
    };
    if !is_dry_run {
        gantrycd_base::files::write(&path, &bytes.ok_or(InitError::Unreadable)?)?;
    }
    Ok(())
}

fn describe_proposal(proposal: &Proposal, edit: &SettingsEdit) -> String {
    let list = |names: &BTreeSet<String>| {
        escape_control_characters(&join_first(MAX_NAMES, names.len(), names))
    };
    let mut out = String::new();
    if !proposal.pipeline_files.is_empty() {
        _ = writeln!(out, "Read {}.\n", list(&proposal.pipeline_files));
    }
    for line in edit.blocks.iter().flat_map(|block| block.split('\n')) {
        _ = writeln!(out, "{}", escape_control_characters(line));
    }
    for (question, subjects) in &proposal.questions {
        let question = escape_control_characters(question);
        _ = writeln!(out, "Needs your input: {}\n  {question}.\n", list(subjects));
    }
    out
}

fn describe_stacks(snapshot: &Snapshot) -> String {
    let remote = snapshot
        .stacks
        .plan_all()
        .filter(|it| it.backend.as_ref().is_some_and(|it| !it.is_local()));
    let (known, unknown): (Vec<_>, Vec<_>) = remote.partition(|it| it.state_address.is_some());
    let mut out = format!(
        "{}: {} with a known remote state location, {} with an incomplete backend configuration.\n",
        count_noun(snapshot.stacks.len(), "stack"),
        known.len(),
        unknown.len()
    );
    let advisor = Advisor::new(snapshot);
    if let Some(step) = CoverageReport::new(&advisor).recommend(&advisor) {
        _ = write!(out, "{step}");
    }
    out
}
