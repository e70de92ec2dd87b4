//! A module call was deleted or has a new `source` or `version`, but the module hasn't been
//! downloaded.
//!
//! Either edit can destroy data, or an object that another stack depends on. The editor and
//! `check --since` need the module's old and new versions to detect that. Deleting a module that
//! looks like a database, bucket or queue is reported as [`data-loss`](data-loss.md) instead.
//!
//! # Example
//!
//! Your branch changes the version from 1.0.0 to 2.0.0.
//!
//! ```hcl
//! #- live/orders/main.tf
//! provider "aws" {}
//! module "topic" {
//!   source  = "acme/topic/aws"
//!   version = "2.0.0"
//! }
//! ```
//!
//! # Fixed
//!
//! Use the "Download the modules" quick fix, or run
//! `gantrycd-ls refresh --modules --since origin/main`.
//! [Downloading](../guide/states.md#remote-modules) doesn't need cloud credentials. If it fails
//! because the version doesn't exist, correct the version:
//!
//! ```hcl
//! #- live/orders/main.tf
//! provider "aws" {}
//! module "topic" {
//!   source  = "acme/topic/aws"
//!   version = "1.0.0"
//! }
//! ```

use std::collections::BTreeMap;

use gantrycd_analysis::{
    OlderSnapshot, Snapshot, code_losses, has_current_state, list_edits, locate_deletion,
    locate_edit,
};
use gantrycd_base::cache::Digest;
use gantrycd_base::text::quote;
use gantrycd_identity::{Address, ModulePath};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{StackInput, is_editable};
use gantrycd_inputs::terragrunt::Unit;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::may_be_kept;
use gantrycd_plan::{GapReason, LazyStack};

use crate::model::causes::DeletedBlock;
use crate::model::steps::{Investigate, Step};
use crate::model::{Check, CheckScope, Command, Finding, Severity, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: "unchecked-module",
    page: include_str!("../../../../../docs/checks/unchecked-module.md"),
    severity: Severity::Information,
    // This check needs both revisions, so the review calls `find_unchecked_modules` directly.
    scope: CheckScope::Workspace(|_| Vec::new()),
    fixes: no_fixes,
};

impl Finding {
    /// Whether the finding asks for a module to be downloaded.
    pub fn is_unchecked_module(&self) -> bool {
        self.code == CHECK.code
            || matches!(
                self.text.step(),
                Some(Step::Investigate(Investigate::ModuleContents(_)))
            )
    }
}

struct Call<'a> {
    caller: Caller<'a>,
    source: &'a str,
    version: Option<&'a str>,
    needs_download: bool,
}

enum Caller<'a> {
    Block(&'a MergedBlock),
    Unit(&'a Unit),
}

/// Reports module calls that are deleted or get another `source` or `version`, if a module hasn't been
/// downloaded. Each edited line gets one finding, no matter how many stacks use it.
pub(crate) fn find_unchecked_modules(older: &OlderSnapshot, snapshot: &Snapshot) -> Vec<Finding> {
    let mut findings = BTreeMap::new();
    for &older_id in &older.diff.stacks {
        // Added and deleted stacks have no pair of calls to compare.
        if let Some(old_stack) = older.snapshot.stacks.get_lazy(older_id)
            && let Some(id) = older.revision.successor(older_id)
            && let Some(new_stack) = snapshot.stacks.get_lazy(id)
            && let Some(base) = snapshot.base_of(id)
        {
            let old_calls = list_calls(old_stack);
            let new_calls = list_calls(new_stack);
            for (path, old) in &old_calls {
                let finding = match new_calls.get(path) {
                    Some(new) => check_call(snapshot, base, old, new),
                    None if old.needs_download => check_deletion(snapshot, base, new_stack, path),
                    None => None,
                };
                if let Some(finding) = finding {
                    let key = (finding.location.clone(), finding.address.clone());
                    let parties = &mut findings.entry(key).or_insert(finding).parties;
                    parties.push(id.into());
                    parties.dedup();
                }
            }
        }
    }
    findings.into_values().collect()
}

fn check_call(snapshot: &Snapshot, base: &str, old: &Call, new: &Call) -> Option<Finding> {
    // A missing module that the change doesn't touch is already listed as not checked.
    if old.source == new.source && old.version == new.version {
        return None;
    }
    let label = match (old.needs_download, new.needs_download) {
        (true, true) => format!("neither this version nor the one in {base} has been downloaded"),
        (true, false) => format!("the version in {base} hasn't been downloaded"),
        (false, true) => "this version hasn't been downloaded".to_owned(),
        (false, false) => return None,
    };
    let location = match new.caller {
        Caller::Block(block) => {
            let is_version = old.source == new.source && new.version.is_some();
            let argument = block.attribute(if is_version { "version" } else { "source" })?;
            Location::new(&argument.file.path, argument.value.span)
        }
        Caller::Unit(unit) => locate_unit_source(snapshot, unit, old.source, new.source),
    };
    let mut finding = CHECK
        .finding(location, "This module change isn't checked")
        .with_label(label)
        .with_help(Command::download(["--since", base]));
    // One download resolves all of them, so a report shows them as one problem.
    finding.problem_id = Some(Digest::new((CHECK.code, base)));
    Some(finding)
}

/// Reports a deleted call to a module that we couldn't read, unless the state shows what it
/// contains, a `moved` or `removed` block may keep its objects, or `data-loss` reports it.
fn check_deletion(
    snapshot: &Snapshot,
    base: &str,
    stack: &LazyStack,
    calls: &[Box<str>],
) -> Option<Finding> {
    let module: ModulePath = calls.iter().map(|name| ((&**name).into(), None)).collect();
    // Any address inside a module call shows whether a block covers the whole call.
    let inside = Address::parse(&format!("{module}.any.any"))?;
    let deleted = DeletedBlock::find(stack, &inside).filter(|it| &*it.header[0] == "module")?;
    let mut losses = code_losses(snapshot).get(&stack.id).into_iter().flatten();
    if stack.plan.is_some()
        || losses.any(|it| it.includes(&inside))
        || has_current_state(snapshot, stack)
        || !stack.completeness.predicts_identities()
        || may_be_kept(&stack.evaluation_context(), &inside)
    {
        return None;
    }
    let line = locate_deletion(snapshot, &deleted.directory, &deleted.header)?;
    let location = Some(line).filter(|it| snapshot.file(&it.path).is_some());
    let mut finding = CHECK
        .finding(
            location.or_else(|| Some(snapshot.written_location(stack.location()?)))?,
            "This module's deletion isn't checked, so data may be lost",
        )
        .with_label(format!("{} hasn't been downloaded", quote(&module)))
        .with_help(Command::download(["--since", base]));
    finding.address = Some(module.to_string());
    finding.problem_id = Some(Digest::new((CHECK.code, base, "deleted")));
    Some(finding)
}

/// Finds the edited line responsible for a Terragrunt unit's new source, falling back to the unit's
/// own location. The version may come from a local value, or from a file that many units share.
fn locate_unit_source(snapshot: &Snapshot, unit: &Unit, old: &str, new: &str) -> Location {
    const SEPARATORS: [char; 4] = ['/', '?', '&', '='];
    if locate_edit(snapshot, &unit.location).is_some() {
        return unit.location.clone();
    }
    let new_words: Vec<_> = new
        .split(SEPARATORS)
        .filter(|word| !word.is_empty() && !old.split(SEPARATORS).any(|known| known == *word))
        .collect();
    for edit in list_edits(snapshot, |path| {
        unit.read_files().any(|file| **file == *path)
    }) {
        if let Some(source) = snapshot.source(&edit.path)
            && let Some(line) = source.text().get(edit.span.range())
            && new_words.iter().any(|word| line.contains(word))
        {
            return edit;
        }
    }
    unit.location.clone()
}

/// Collects the module calls in a stack's editable files, keyed by their call path from the root
/// module. A Terragrunt unit's `source` is included under the empty path.
fn list_calls(stack: &StackInput) -> BTreeMap<Vec<Box<str>>, Call<'_>> {
    let mut calls = BTreeMap::new();
    if let Some(unit) = &stack.unit
        && let Some(source) = &unit.source
    {
        let call = Call {
            caller: Caller::Unit(unit),
            source,
            version: None,
            needs_download: unit.gap.map(GapReason::from) == Some(GapReason::ModuleNotInstalled),
        };
        calls.insert(Vec::new(), call);
    }
    let Some(tree) = &stack.tree else {
        return calls;
    };
    for (id, node) in tree.current_nodes() {
        for (name, block) in node.module.calls.iter() {
            if let Some(source) = node.module.call_source(name)
                && is_editable(&block.base().file.path)
            {
                let child = tree.child(id, name);
                let is_read = child.is_some_and(|child| !tree.nodes()[child].is_outdated);
                let call = Call {
                    caller: Caller::Block(block),
                    source,
                    version: node.module.call_version(name).map(|it| it.as_str()),
                    needs_download: !is_read && tree.is_remote_call(id, name),
                };
                let mut path = tree.call_path(id);
                path.push(name.into());
                calls.insert(path, call);
            }
        }
    }
    calls
}
