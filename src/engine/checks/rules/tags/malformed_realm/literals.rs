//! Finds malformed realms by looking at a single file. A realm is a tag value that distinguishes
//! objects with the same ID, and only certain characters are allowed in it.
//!
//! This catches tags that no stack evaluates: those in an unused module, on a resource with
//! `count = 0`, in a file meant for `-var-file`, or passed to a module that isn't installed.
//!
//! ```hcl
//! module "queue" {
//!   source = "acme/queue/aws" # not installed
//!   tags   = { "gantrycd:resource-identity-realm" = "team/bob" }
//! }
//! ```
//!
//! No known resource receives these tags, but the source alone shows that the realm contains an
//! invalid `/`.

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::{FileBoundary, Overlay, file_name};
use gantrycd_identity::{TagScheme, opts_out};
use gantrycd_inputs::config::{BlockHeader, ConfigFile, is_override, normalize_provider_source};
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::{is_loaded_automatically, is_variables_file};
use gantrycd_language::eval::{Value, ValueData, constant};
use gantrycd_language::syntax::{Body, Expression};
use gantrycd_plan::Stack;
use memchr::memmem;

use super::branches::{check_branch, list_branches};
use super::{MalformedRealm, RealmUse, finding};
use crate::model::{Finding, StackFindings};

/// Checks the realms in a file's likely tag maps: `merge` calls, and arguments or keys whose names
/// end in `tags` or `labels`.
pub(super) fn check_file(snapshot: &Snapshot, file: &ConfigFile) -> Vec<Finding> {
    let mut findings = Vec::new();
    // A finding quotes the realm, so a symlink must not lead us out of the repository.
    let boundary = || FileBoundary::new(&snapshot.root, find_repository_root(&snapshot.root));
    if !file.mentions_gantrycd() || !boundary().contains(&file.path, &Overlay::default()) {
        return findings;
    }
    let mut schemes: Vec<_> = snapshot.registry.tag_schemes().collect();
    schemes.sort_by_key(|it| it.realm_key);
    schemes.dedup_by_key(|it| it.realm_key);
    for scheme in schemes {
        if has_unevaluated_variables(snapshot, file) {
            check_body(file, scheme, &file.top_level(), &mut findings);
        }
        // Blocks in a Terragrunt file only matter if their values reach a unit.
        if snapshot.is_terragrunt_file(&file.path) {
            continue;
        }
        let keys = memmem::find_iter(file.source().text().as_bytes(), scheme.realm_key);
        let mut blocks: Vec<_> = keys.filter_map(|at| file.block_at(at as u32)).collect();
        blocks.dedup_by_key(|block| block.id);
        for block in blocks.iter().filter(|it| may_set_tags(snapshot, it)) {
            let body = file.parse_body_uncached(block.id);
            check_body(file, scheme, &body, &mut findings);
        }
    }
    findings
}

/// Whether a file's top-level arguments set variables that may go unevaluated. This applies to a
/// variable file that no stack is known to load, and to a Terragrunt unit that can't be fully
/// evaluated.
fn has_unevaluated_variables(snapshot: &Snapshot, file: &ConfigFile) -> bool {
    let path = &*file.path;
    let name = file_name(&file.path);
    if is_variables_file(name) {
        // Skip files that a stack is known to load. The stack evaluates those itself, in order of
        // precedence.
        let is_automatic =
            is_loaded_automatically(path) && !snapshot.nodes_of_file(file).is_empty();
        return !is_automatic && snapshot.stacks_given_file(path).next().is_none();
    }
    snapshot
        .units_reading(path)
        .any(|(_, unit)| *unit.location.path == *path && unit.gap.is_some())
}

/// Cancels the single-file findings in modules that contain override files, where one file alone
/// doesn't show which code takes effect.
pub(super) fn skip_modules_with_overrides(
    snapshot: &Snapshot,
    stack: &Stack,
    findings: &mut StackFindings,
) {
    for node in stack.tree.iter().flat_map(|tree| tree.nodes()) {
        let files = &node.module.files;
        // Override files are sorted last.
        if files
            .last()
            .is_some_and(|file| is_override(file_name(&file.path)))
        {
            for finding in files.iter().flat_map(|it| check_file(snapshot, it)) {
                findings.mark_harmless(finding.location);
            }
        }
    }
}

/// Whether the tags in a block may end up on a resource. Data sources are excluded because their
/// tags are only filters, and variables because their defaults can be overridden.
fn may_set_tags(snapshot: &Snapshot, block: &BlockHeader) -> bool {
    match (block.keyword, block.labels.first()) {
        ("resource" | "provider", Some(label)) => {
            let provider = label.text.split('_').next().map(normalize_provider_source);
            !block.is_opted_out && snapshot.supports(provider.as_deref())
        }
        (keyword, _) => matches!(keyword, "locals" | "module" | "output"),
    }
}

fn check_body(file: &ConfigFile, scheme: &TagScheme, body: &Body, findings: &mut Vec<Finding>) {
    for attribute in &body.attributes {
        let mut maps = Vec::new();
        find_tags(scheme, &attribute.name.text, &attribute.value, &mut maps);
        find_merges(&attribute.value, false, &mut maps);
        findings.extend(maps.into_iter().flat_map(|it| check_map(file, scheme, it)));
    }
    for block in &body.blocks {
        check_body(file, scheme, &block.body, findings);
    }
}

/// Collects the values whose names suggest a tag map, including those nested in objects and lists.
fn find_tags<'a>(
    scheme: &TagScheme,
    name: &str,
    value: &'a Expression,
    maps: &mut Vec<&'a Expression>,
) {
    if name.ends_with(scheme.own) {
        maps.push(value);
    }
    for entry in value.entries() {
        let key = entry.key.literal().map_or("", |(key, _)| key);
        find_tags(scheme, key, &entry.value, maps);
    }
    for element in value.elements() {
        find_tags(scheme, "", element, maps);
    }
}

/// Collects `merge` calls, except those that are direct arguments of another `merge`.
fn find_merges<'a>(expression: &'a Expression, is_merged: bool, calls: &mut Vec<&'a Expression>) {
    let is_merge = expression.call_of("merge").is_some();
    if is_merge && !is_merged {
        calls.push(expression);
    }
    for child in expression.children() {
        find_merges(child, is_merge, calls);
    }
}

fn check_map(file: &ConfigFile, scheme: &TagScheme, map: &Expression) -> Vec<Finding> {
    let mut findings = Vec::new();
    for branch in list_branches(map) {
        let value = constant(branch, &file.path);
        let identity = value
            .entry_value(scheme.identity_key)
            .and_then(|it| it.as_text());
        if identity.is_some_and(opts_out) || value.is_sensitive() {
            continue;
        }
        findings.extend(check_value(scheme, &value));
        // If a key occurs twice, the last entry wins.
        let realm = branch.entries().iter().rfind(|entry| {
            entry
                .key
                .literal()
                .is_some_and(|(key, _)| key == scheme.realm_key)
        });
        let texts = realm
            .into_iter()
            .flat_map(|entry| list_branches(&entry.value));
        findings.extend(texts.filter_map(|text| check_branch(file, scheme, text)));
        for part in branch
            .call_of("merge")
            .iter()
            .flat_map(|call| call.arguments.iter().rev())
        {
            findings.extend(check_map(file, scheme, part));
            // Later arguments of `merge` win. Unless one of this argument's branches is known to
            // lack a realm, the earlier arguments may never take effect.
            if !list_branches(part)
                .iter()
                .any(|map| lacks_realm(scheme, &constant(map, &file.path)))
            {
                break;
            }
        }
    }
    findings
}

fn lacks_realm(scheme: &TagScheme, map: &Value) -> bool {
    matches!(map.data, ValueData::Object(_) | ValueData::Map(..))
        && map.entry_value(scheme.realm_key).is_none()
}

fn check_value(scheme: &TagScheme, map: &Value) -> Option<Finding> {
    let realm = map
        .entry_value(scheme.realm_key)
        .filter(|realm| !realm.is_sensitive())?;
    let origin = realm.origin.as_ref()?;
    let realm = MalformedRealm::find(scheme, &realm.to_partial_text(), origin)?;
    finding(scheme, &realm, origin, RealmUse::Unknown)
}
