//! Finds malformed realms in one file alone, for tags that no stack evaluates: those of an unused
//! module, of a resource with `count = 0`, or for a module that is not installed.

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::file_name;
use gantrycd_identity::{TagScheme, opts_out};
use gantrycd_inputs::config::{BlockHeader, ConfigFile, is_override, normalize_provider_source};
use gantrycd_language::eval::constant;
use gantrycd_language::syntax::{Body, Expression};
use gantrycd_plan::Stack;
use memchr::memmem;

use crate::{Finding, StackFindings};

use super::{MalformedRealm, RealmUse, finding};

/// Checks each call of `merge`, and each argument whose name ends in `tags` or `labels`.
pub(super) fn check_file(snapshot: &Snapshot, file: &ConfigFile) -> Vec<Finding> {
    let mut findings = Vec::new();
    if !file.mentions_gantrycd() {
        return findings;
    }
    let mut schemes: Vec<_> = snapshot.registry.tag_schemes().collect();
    schemes.sort_by_key(|it| it.realm_key);
    schemes.dedup_by_key(|it| it.realm_key);
    for scheme in schemes {
        let keys = memmem::find_iter(file.source().text().as_bytes(), scheme.realm_key);
        let mut blocks: Vec<_> = keys.filter_map(|at| file.block_at(at as u32)).collect();
        blocks.dedup_by_key(|block| block.id);
        for block in blocks.iter().filter(|it| may_set_tags(snapshot, it)) {
            let body = file.parse_body_uncached(block.id);
            check_body(snapshot, file, scheme, &body, &mut findings);
        }
    }
    findings
}

/// Marks the realms of modules with override files as harmless. There, one file alone does not
/// tell which code counts.
pub(super) fn mark_overridable(snapshot: &Snapshot, stack: &Stack, findings: &mut StackFindings) {
    for node in stack.tree.iter().flat_map(|tree| tree.nodes()) {
        let files = &node.module.files;
        // override files are last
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

/// The tags of a data source are only a filter, and the default of a variable can be replaced.
fn may_set_tags(snapshot: &Snapshot, block: &BlockHeader) -> bool {
    match (block.keyword, block.labels.first()) {
        ("resource" | "provider", Some(label)) => {
            let provider = label.text.split('_').next().map(normalize_provider_source);
            !block.is_opted_out && snapshot.supports(provider.as_deref())
        }
        (keyword, _) => matches!(keyword, "locals" | "module" | "output"),
    }
}

fn check_body(
    snapshot: &Snapshot,
    file: &ConfigFile,
    scheme: &TagScheme,
    body: &Body,
    findings: &mut Vec<Finding>,
) {
    for attribute in &body.attributes {
        let mut maps = Vec::new();
        if attribute.name.text.ends_with(scheme.own) {
            maps.push(&*attribute.value);
        }
        find_merges(&attribute.value, false, &mut maps);
        findings.extend(
            maps.into_iter()
                .filter_map(|it| check_map(snapshot, file, scheme, it)),
        );
    }
    for block in &body.blocks {
        check_body(snapshot, file, scheme, &block.body, findings);
    }
}

/// Finds the calls of `merge`, except those whose result is merged again.
fn find_merges<'a>(expression: &'a Expression, is_merged: bool, calls: &mut Vec<&'a Expression>) {
    let is_merge = expression.call_of("merge").is_some();
    if is_merge && !is_merged {
        calls.push(expression);
    }
    for child in expression.children() {
        find_merges(child, is_merge, calls);
    }
}

fn check_map(
    snapshot: &Snapshot,
    file: &ConfigFile,
    scheme: &TagScheme,
    map: &Expression,
) -> Option<Finding> {
    let map = constant(map, &file.path);
    let realm = map.entry_value(scheme.realm_key)?;
    let is_opted_out = map
        .entry_value(scheme.identity_key)
        .and_then(|it| it.as_text())
        .is_some_and(opts_out);
    if is_opted_out || map.is_sensitive() || realm.is_sensitive() {
        return None;
    }
    let origin = realm.origin.as_ref()?;
    let realm = MalformedRealm::find(snapshot, scheme, realm.as_text(), origin)?;
    finding(scheme, &realm, origin, RealmUse::Unknown)
}
