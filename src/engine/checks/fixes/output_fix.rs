//! Detects that a missing output was renamed, and builds the fix that updates the references to it
//! in downstream stacks. Also suggests the intended name when a reference is misspelled.
//!
//! ```hcl
//! # network: the user has renamed this output from "vpc".
//! output "vpc_id" { value = aws_vpc.main.id }
//!
//! # app: the fix changes `outputs.vpc` to `outputs.vpc_id`.
//! resource "aws_subnet" "a" { vpc_id = data.terraform_remote_state.network.outputs.vpc_id }
//! ```

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{describe_stacks, nearest::nearest};
use gantrycd_claims::{MissingOutput, output_readers};
use gantrycd_inputs::project::{NodeId, StackId, StateAddress};
use gantrycd_language::eval::Location;
use gantrycd_plan::Action;

use super::{Edit, Fix, conflict_fixes};
use crate::model::{Finding, FixData};

/// The most outputs that a stack can have and still get spelling suggestions, since each missing
/// name is compared with all of them.
const MAX_COMPARED_OUTPUTS: usize = 500;

/// Finds the line in an open file where the user deleted or renamed the output.
fn deletion_location(snapshot: &Snapshot, output: &MissingOutput) -> Option<Location> {
    let root = snapshot.stacks.try_plan(output.owner)?.module()?;
    snapshot.deleted_block_location(&root.directory, &["output", &output.name])
}

/// Locates the user's edit in an open file: the renamed output's header, or the line where the
/// output was deleted.
pub(crate) fn edit_location(snapshot: &Snapshot, output: &MissingOutput) -> Option<Location> {
    let line = deletion_location(snapshot, output)?;
    let renamed = find_new_name(snapshot, output).and_then(|name| {
        snapshot.block_at(&line).filter(|block| {
            block.block().label() == Some(name) && block.block().span.start >= line.span.start
        })
    });
    Some(renamed.map_or(line, |block| block.header_location()))
}

/// Finds the new name of a renamed output, based on the user's edit, an equal value or a related
/// name. An output's absence from the state isn't enough evidence, because it may be null or
/// unrelated.
pub(crate) fn find_new_name<'a>(snapshot: &'a Snapshot, output: &MissingOutput) -> Option<&'a str> {
    let owner = snapshot.stacks.try_plan(output.owner)?;
    let mut names: Vec<_> = owner
        .outputs
        .unrecorded
        .iter()
        .map(|name| name.as_str())
        .collect();
    if let Some(block) = deletion_location(snapshot, output).and_then(|it| snapshot.block_at(&it))
        && snapshot.is_relabeled(&block.file, &block.block(), ["output", &output.name])
        && let Some(name) = names.iter().find(|it| block.block().label() == Some(it))
        // Deleting a block also moves the next one into its position. An output that already has
        // consumers isn't new.
        && (output.is_recorded
            || !output_readers(&snapshot.claims, &output.state).contains_key(name))
    {
        return Some(name);
    }
    if !output.is_recorded {
        return None;
    }
    let has_value = |name: &str| owner.has_output_value(&output.name, name);
    let equal: Vec<_> = names
        .iter()
        .copied()
        .filter(|it| has_value(it) == Some(true))
        .collect();
    if let Some(first) = equal.first() {
        return find_related_name(&output.name, &equal).or(Some(first));
    }
    names.retain(|name| has_value(name).is_none());
    find_related_name(&output.name, &names)
}

fn find_related_name<'a>(old: &str, names: &[&'a str]) -> Option<&'a str> {
    let related = names
        .iter()
        .filter(|new| extends(old, new) || extends(new, old) || is_respelling(old, new));
    match related.into_iter().collect::<Vec<_>>()[..] {
        [only] => Some(only),
        _ => None,
    }
}

/// Whether two names differ only in separators, case or a single typo. Substituting one character
/// or changing a digit isn't considered a typo, because `zone_b` and `subnet2` are siblings of
/// `zone_a` and `subnet1`.
fn is_respelling(old: &str, new: &str) -> bool {
    let [old, new] = [old, new].map(|name| name.to_lowercase().replace(['_', '-'], ""));
    let has_same_digits = old
        .matches(char::is_numeric)
        .eq(new.matches(char::is_numeric));
    has_same_digits
        && strsim::damerau_levenshtein(&old, &new) <= 1
        && strsim::hamming(&old, &new) != Ok(1)
}

/// Whether `long` is just a more specific form of `short`, as `main_vpc` and `vpc_id` are of `vpc`.
/// Sharing a word isn't enough: `vpc_cidr` doesn't replace `vpc_id`.
fn extends(short: &str, long: &str) -> bool {
    let prefix = long.strip_suffix(short);
    let suffix = long.strip_prefix(short);
    prefix.is_some_and(|it| it.ends_with(['_', '-']))
        || matches!(suffix, Some("_id" | "_arn" | "_name"))
}

/// Suggests the output that consumers of a missing output probably mean: its new name, or the
/// closest spelling.
pub(crate) fn suggest_name<'a>(snapshot: &'a Snapshot, output: &MissingOutput) -> Option<&'a str> {
    let owner = snapshot.stacks.try_plan(output.owner)?;
    find_new_name(snapshot, output).or_else(|| {
        if owner.outputs.planned().nth(MAX_COMPARED_OUTPUTS).is_some() {
            return None;
        }
        let name = nearest(&output.name, owner.outputs.planned())?.word;
        // If `subnet_a` is in the state, it was deleted and isn't a misspelling of `subnet_b`.
        let is_replacement = || owner.has_output_value(&output.name, name) == Some(true);
        (!output.is_recorded || is_replacement()).then_some(name)
    })
}

/// Returns the fixes for a finding about a broken downstream consumer.
pub(crate) fn reader_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    output_fix(snapshot, finding)
        .into_iter()
        .chain(conflict_fixes(snapshot, finding))
        .collect()
}

/// Builds the rename fix for a finding about a missing output, whether it is reported in the
/// upstream stack or a consumer.
fn output_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let output = finding.conflict.as_ref()?.missing_output();
    let output = output.filter(|output| output.shape_change.is_none())?;
    if finding.fix_data == FixData::WithoutSharedFix {
        return None;
    }
    rename_fix(snapshot, output)
}

/// Lists the states that lose an output because of the user's edit, each with the stack that owns
/// it. There can be several, because stacks can share the edited root module.
fn edited_states<'a>(
    snapshot: &'a Snapshot,
    output: &'a MissingOutput,
) -> BTreeSet<(StackId, &'a StateAddress)> {
    let file = deletion_location(snapshot, output).and_then(|line| snapshot.file(&line.path));
    let nodes = file
        .into_iter()
        .flat_map(|file| snapshot.nodes_of_file(file));
    let mut states = BTreeSet::from([(output.owner, &*output.state)]);
    for root in nodes.filter(|node| node.node == NodeId::ROOT) {
        let facts = snapshot.claims.facts(root.stack);
        if facts.outputs.seems_to_lack(&output.name) {
            states.extend(facts.state.addresses().map(|state| (root.stack, state)));
        }
    }
    states
}

/// Builds the fix that updates consumers to use a renamed output's new name.
fn rename_fix(snapshot: &Snapshot, output: &MissingOutput) -> Option<Fix> {
    let name = find_new_name(snapshot, output)?;
    let reads = edited_states(snapshot, output)
        .into_iter()
        .flat_map(|(owner, state)| {
            snapshot
                .claims
                .states
                .readers(state)
                .iter()
                .map(|reader| snapshot.stacks.plan(*reader))
                .filter(move |reader| reader.state_address.as_ref() != Some(state))
                .flat_map(move |reader| reader.reads_of_output(state, &output.name))
                .map(move |read| (owner, &read.location))
        });
    let (owners, locations): (BTreeSet<_>, BTreeSet<_>) = reads.unzip();
    // Several consumers may share one file through symlinks.
    let edited: BTreeSet<_> = locations
        .into_iter()
        .filter(|location| can_rename(snapshot, location, name))
        .map(|location| {
            Location::new(
                &snapshot.resolve_symlink(&location.path).into(),
                location.span,
            )
        })
        .collect();
    let old = &output.name;
    let owners = describe_stacks(owners.iter());
    let title = format!("Update references from `{old}` to `{name}` (apply {owners} first)");
    let edits: Vec<_> = edited
        .into_iter()
        .map(|location| Edit::new(location, name))
        .collect();
    (!edits.is_empty()).then(|| Fix::new(title, edits))
}

/// Whether the reference at `location` is a literal name, and every state read there will have an
/// output called `name`. A shared module can read a different state in each stack.
fn can_rename(snapshot: &Snapshot, location: &Location, name: &str) -> bool {
    let path = snapshot.resolve_symlink(&location.path);
    let links = snapshot
        .symlinks
        .iter()
        .filter(|(_, target)| ***target == *path);
    let names = links.map(|(link, _)| link.clone()).chain([Arc::from(path)]);
    let locations: Vec<_> = names
        .map(|name| Location::new(&name, location.span))
        .collect();
    let file = snapshot.file(&location.path);
    let stacks = file.map_or_default(|file| snapshot.stacks_of(file));
    let mut reads = stacks.into_iter().flat_map(|stack| {
        let stack = snapshot.stacks.plan(stack);
        locations
            .iter()
            .flat_map(move |location| stack.reads_at(location))
    });
    reads.all(|read| {
        let mut owners = snapshot.claims.states.owners(&read.state).iter();
        read.is_literal
            && owners.any(|owner| {
                let action = snapshot.claims.facts(*owner).outputs.actions.get(name);
                action.is_some_and(|action| *action != Action::Destroy)
            })
    })
}
