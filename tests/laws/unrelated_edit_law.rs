//! Tests the `unrelated-edit` invariant: an unrelated change affects neither an edit's findings nor
//! the list of edits that weren't checked. For example, also editing an `archive_file` must not
//! change what `check --since` says about a deleted queue.
//!
//! The invariant runs on each *case* (a test workspace with an unapplied edit, in
//! `tests/data/cases`), and returns that case's violations, or `None` if it doesn't apply. It tries
//! three unrelated changes: a harmless edit, an `ignore_changes` entry for an unused attribute, and
//! an empty state for a new stack.
//!
//! Each change must leave the *review*, the result of `check --since`, as it was. That is tested in
//! the *complete* case, which has all of its state, and in its *views*, the variants that withhold
//! some information.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::time::SystemTime;

use gantrycd_analysis::{ChangeReach, Snapshot};
use gantrycd_base::files::FileVersion;
use gantrycd_base::text::Source;
use gantrycd_checks::Review;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::state::{self, InventoryWriter, State};
use gantrycd_language::syntax::{Body, ExpressionKind};
use gantrycd_plan::LazyStack;
use gantrycd_support::review::list_new;
use indoc::formatdoc;

use crate::case::list_files;
use crate::case_run::CaseRun;
use crate::edit::{Edit, is_state};
use crate::law::{Violations, combine_attempts};
use crate::listed_law::list_unchecked;
use crate::verdict::compare;
use crate::views::View;

/// The file that [`add_harmless_edits`] writes in each root module.
const HARMLESS_FILE: &str = "unrelated.tf";

/// Adds something unrelated to an edit.
type Addition = fn(&mut Edit);

/// Each addition, with its name for failure messages.
const ADDITIONS: [(&str, Addition); 2] = [
    ("a harmless edit", add_harmless_edits),
    ("an `ignore_changes` entry", ignore_unused_attributes),
];

pub fn unrelated_change_does_not_affect_the_report(case: &CaseRun) -> Violations {
    let complete = case.complete_review()?;
    let mut attempts = vec![compare_with_additions(
        &complete.check_since,
        &complete.edit,
        || Edit::new(case),
    )];
    for (view, partial) in case.view_reviews() {
        let mut differences = compare_with_additions(&partial.check_since, &partial.edit, || {
            view.write(case, complete)
        });
        // One difference is expected when a stack has an unreadable file. Its outputs are then
        // unknown, and a downstream stack may pass them to a module that hasn't been downloaded.
        // Once the harmless edit touches that downstream stack, the module is rightly listed.
        if matches!(view, View::UnreadableFile) {
            differences.retain(|it| !it.contains("Not checked (module not downloaded)"));
        }
        attempts.push(label(view, differences));
    }
    // `view_reviews` omits the views in which the edit depends on an unknown value.
    for view in View::WITH_UNKNOWN_VALUES {
        let write_edit = || view.write(case, complete);
        attempts.extend(write_edit().map(|edit| {
            let differences = compare_with_additions(&edit.check_since(), &edit, write_edit);
            label(&view, differences)
        }));
    }
    attempts.extend(compare_empty_with_absent_state(|| Edit::new(case)));
    attempts.extend(compare_empty_with_absent_state(|| {
        View::WithoutStates.write(case, complete)
    }));
    combine_attempts(attempts)
}

/// Prefixes each difference with the view that it occurred in.
fn label(view: &View, differences: Vec<String>) -> Vec<String> {
    let lines = differences.iter();
    lines.map(|line| format!("{view:?}: {line}")).collect()
}

/// Describes the new findings with their help, and the edits that weren't checked.
fn describe_review(review: &Review, edit: &Edit) -> BTreeSet<String> {
    let mut change = ChangeReach::find(&review.snapshot).unwrap();
    // Leave the harmless edit itself out of the unchecked edits. It rightly appears among them if
    // it is in a Terragrunt unit that can't be read.
    (change.unchecked).retain(|it| !it.subject.ends_with(HARMLESS_FILE));
    let findings = list_new(review).into_iter().map(|finding| {
        let (severity, stack) = (finding.severity.as_str(), finding.stack_name());
        let (title, help) = (&finding.text.title, &finding.text.help);
        format!("{severity} {} {stack:?}: {title} {help:?}", finding.code)
    });
    // Each copy of the edit is in a different temporary directory, so strip that from paths.
    let root = edit.fixture.path("").display().to_string();
    findings
        .chain(list_unchecked(edit, review, &change))
        .map(|line| line.replace(&root, ""))
        .collect()
}

/// Lists how [`ADDITIONS`] change the `review` of `edit`. `write_edit` creates a fresh copy of the
/// edit.
///
/// All additions are made at once, which is faster. They are only tried one by one if the result
/// changes, to tell which is responsible.
fn compare_with_additions(
    review: &Review,
    edit: &Edit,
    write_edit: impl Fn() -> Option<Edit>,
) -> Vec<String> {
    let expected = describe_review(review, edit);
    let compare_with = |additions: &[(&str, Addition)]| {
        let mut edit = write_edit().unwrap();
        additions.iter().for_each(|(_, add)| add(&mut edit));
        compare(&expected, &describe_review(&edit.check_since(), &edit))
    };
    let together = compare_with(&ADDITIONS);
    if together.is_empty() {
        return together;
    }
    let mut alone = Vec::new();
    for (name, add) in ADDITIONS {
        let lines = compare_with(&[(name, add)]).into_iter();
        alone.extend(lines.map(|line| format!("{name} {line}")));
    }
    if alone.is_empty() { together } else { alone }
}

/// Edits an `archive_file` in each root module that exists in both revisions. That resource manages
/// no cloud object. Its type sorts before those of all cloud providers, so it would come first in
/// any list of edits.
fn add_harmless_edits(edit: &mut Edit) {
    let block = |path: &str| {
        formatdoc! {r#"
            resource "archive_file" "unrelated" {{
              output_path = "{path}"
            }}
        "#}
    };
    let snapshot = edit.fixture.snapshot();
    let modules = snapshot.stacks.iter_lazy().filter_map(|it| it.module());
    for module in modules {
        let mut files = module.files.iter();
        // `Missing` marks a file that the edit adds.
        if files.any(|file| edit.base_files.get(&*file.path) != Some(&FileVersion::Missing)) {
            let path = module.directory.join(HARMLESS_FILE);
            edit.set_versions(&path, &block("old.zip"), &block("new.zip"));
        }
    }
}

/// Makes every resource ignore changes to attributes that it doesn't set, such as
/// `tags["Unrelated"]`. Both revisions are rewritten.
fn ignore_unused_attributes(edit: &mut Edit) {
    edit.rewrite_code(|path, text| {
        let file = ConfigFile::parse(path.into(), Source::new(text));
        let mut text = text.to_owned();
        if path.extension() != Some("tf".as_ref()) || !file.syntax_errors().is_empty() {
            return text;
        }
        let resources = file.blocks().filter(|it| it.keyword == "resource");
        // Edit from the end of the file, so that the offsets of earlier blocks stay valid.
        for block in Vec::from_iter(resources).iter().rev() {
            let range = block.span.range();
            let edited =
                add_ignore_entries(&text[range.clone()], range.start, &file.body(block.id));
            text.replace_range(range, &edited);
        }
        text
    });
}

/// Adds the entries from [`unused_attribute_entries`] to a resource's `ignore_changes`, creating
/// the argument or the `lifecycle` block if necessary. The block's `text` starts at byte `start` of
/// its file.
fn add_ignore_entries(text: &str, start: usize, body: &Body) -> String {
    let (entries, mut text) = (unused_attribute_entries(body), text.to_owned());
    if entries.is_empty() {
        return text;
    }
    let lifecycle = body.blocks("lifecycle").next();
    let ignored = lifecycle.and_then(|it| it.body.attribute("ignore_changes"));
    let lifecycle_arguments = lifecycle.map_or(&[][..], |it| &it.body.attributes);
    match (
        ignored,
        lifecycle_arguments.first().zip(lifecycle_arguments.last()),
    ) {
        // There is already a list to extend.
        (Some(list), _) if matches!(list.kind, ExpressionKind::Tuple(_)) => {
            // Insert just after the opening `[`.
            text.insert_str(list.span.range().start + 1 - start, &entries);
        }
        // There is a `lifecycle` block with other arguments. The added newlines keep it valid even
        // if it was on one line.
        (None, Some((first, last))) => {
            text.insert(last.value.span.range().end - start, '\n');
            let line = format!("\nignore_changes = [{entries}]\n");
            text.insert_str(first.name.span.range().start - start, &line);
        }
        // There is no `lifecycle` block yet.
        (None, None) if lifecycle.is_none() => {
            let is_one_line = !text.contains('\n');
            let block = format!("\nlifecycle {{ ignore_changes = [{entries}] }}\n");
            text.insert_str(text.rfind('}').unwrap(), &block);
            if is_one_line {
                text = text.replacen('{', "{\n", 1);
            }
        }
        // Leave `ignore_changes = all` and `lifecycle` blocks without arguments alone.
        _ => {}
    }
    text
}

/// Returns `ignore_changes` entries such as `tags["Unrelated"], ` for a resource's nested blocks
/// and maps.
fn unused_attribute_entries(body: &Body) -> String {
    let is_meta = |name: &str| ["connection", "lifecycle", "provisioner"].contains(&name);
    let blocks = body.blocks.iter().map(|it| it.effective_keyword());
    let blocks = blocks.filter(|name| !is_meta(name));
    let maps = body.attributes.iter().filter(|it| {
        matches!(&*it.name.text, "tags" | "labels")
            || it.name.text != "for_each" && matches!(it.value.kind, ExpressionKind::Object(_))
    });
    let entries: BTreeSet<_> = blocks
        .map(|name| format!("{name}[0].unrelated, "))
        .chain(maps.map(|it| format!(r#"{}["Unrelated"], "#, it.name.text)))
        .collect();
    entries.into_iter().collect()
}

/// Lists how the review differs between two situations that mean the same: a new stack has no
/// state, or it has the empty state that `terraform init` writes to some backends.
///
/// The edited stacks that have never been applied serve as the new stacks. Returns `None` if there
/// are none.
fn compare_empty_with_absent_state(write_edit: impl Fn() -> Option<Edit>) -> Option<Vec<String>> {
    const EMPTY: &str = r#"{"version": 4, "serial": 1, "lineage": "new", "resources": []}"#;
    let review_with = |state: &State| {
        let mut edit = write_edit()?;
        let snapshot = edit.fixture.snapshot();
        let added = list_unapplied_stacks(&edit, &snapshot);
        // Make each stack new: the edit adds all its files, and `state` is its only state.
        for stack in &added {
            for path in list_files(&stack.directory) {
                if is_state(&path) {
                    fs::remove_file(path).unwrap();
                } else {
                    edit.base_files.insert(path, FileVersion::Missing);
                }
            }
            cache_state(&snapshot.root, stack, state, SystemTime::now());
        }
        (!added.is_empty()).then(|| describe_review(&edit.check_since(), &edit))
    };
    let absent = review_with(&State::absent())?;
    let empty = review_with(&state::read(EMPTY.as_bytes()).ok()?)?;
    let lines = compare(&absent, &empty).into_iter();
    Some(lines.map(|line| format!("an empty state {line}")).collect())
}

/// Lists the edited stacks that have a subdirectory to themselves, and whose state is missing or
/// empty.
fn list_unapplied_stacks<'a>(edit: &Edit, snapshot: &'a Snapshot) -> Vec<&'a LazyStack> {
    let stacks = snapshot.stacks.iter_lazy().filter(|stack| {
        let mut edited = edit.base_files.keys();
        *stack.directory != *snapshot.root
            && stack.module().is_some()
            && !stack.has_siblings()
            && stack.local_state().is_none_or(|it| !it.file.has_content())
            && edited.any(|path| path.parent() == Some(&stack.directory))
    });
    stacks.map(|it| &**it).collect()
}

/// Saves `state` as the stack's cached state under `.gantrycd/state`.
pub fn cache_state(root: &Path, stack: &LazyStack, state: &State, cached_at: SystemTime) {
    let inventory = InventoryWriter {
        name: &stack.name,
        directory: stack.base_name(),
        workspace: &stack.workspace,
        address: stack.stored_address(&stack.workspace),
        cached_at,
        source_version: None,
        state,
        verdicts: &[],
    };
    let path = root.join(format!(".gantrycd/state/{}.json", stack.name));
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, inventory.write().unwrap()).unwrap();
}
