//! Matches a deleted output with the stacks that read it through a partly known state address.
//!
//! ```hcl
//! # net: the pipeline passes the bucket, and the change deletes the output `vpc_id`.
//! terraform {
//!   backend "gcs" { prefix = "live/net" }
//! }
//!
//! # app: reads `outputs.vpc_id`.
//! data "terraform_remote_state" "net" {
//!   backend = "gcs"
//!   config  = { bucket = var.bucket, prefix = "live/net" }
//! }
//! ```
//!
//! The candidates for such a read are the stacks whose address fits and that had the output in the
//! base revision.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::files::file_name;
use gantrycd_claims::{
    Access, AffectedConsumer, Ambiguity, Confidence, Environment, HarmUncertainty, Preference,
    WeakUse, find_owners,
};
use gantrycd_identity::mention::PlainName;
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::{GuessedRead, LazyStack};

use super::may_name_output;
use crate::revision::OlderSnapshot;
use crate::revision::affected::to_affected_consumer;
use crate::snapshot::Snapshot;

/// Words that appear in the state keys of unrelated stacks.
const GENERIC_WORDS: [&str; 7] = [
    "default",
    "env",
    "state",
    "terraform",
    "tf",
    "tfstate",
    "tofu",
];

/// A stack that a partly known address may refer to, with the addresses that it may write to. For a
/// deleted stack, this is its old version.
type Writer<'a> = (&'a LazyStack, Vec<StateAddress>);

/// For each stack, lists the consumers that may read one of its `deleted` outputs, each with the
/// output's name.
pub(super) fn list_possible_readers<'a>(
    older: &OlderSnapshot,
    reviewed: &'a Snapshot,
    deleted: &BTreeMap<StackId, BTreeSet<&str>>,
) -> BTreeMap<StackId, Vec<(&'a str, AffectedConsumer)>> {
    let names: BTreeSet<_> = deleted.values().flatten().copied().collect();
    let revision = &older.revision;
    let writers = LazyCell::new(|| {
        let kept = older
            .current
            .stacks
            .iter_lazy()
            .filter(|it| !revision.deleted.contains_key(&it.id));
        let stacks = kept.chain(revision.deleted.values());
        Vec::from_iter(stacks.map(|it| (&**it, it.list_state_globs())))
    });
    let mut found = BTreeMap::<_, Vec<_>>::new();
    let stacks = reviewed.stacks.iter_lazy();
    for reader in stacks.filter(|it| !names.is_empty() && may_name_output(it, &names)) {
        for read in reader.guessed_reads() {
            let name = read.name.as_str();
            if names.contains(name)
                && reviewed.claims.states.owners(&read.state).is_empty()
                && revision.former_owner(&read.state).is_none()
            {
                let loses = |stack| deleted.get(&stack).is_some_and(|it| it.contains(name));
                for (owner, confidence) in
                    rate_read(&older.current, (reader, read), &writers, loses)
                {
                    let consumer = to_consumer(reviewed, reader.id, read, confidence);
                    found.entry(owner).or_default().push((name, consumer));
                }
            }
        }
    }
    found
}

/// Lists the stacks that `read` most likely refers to and that lose its output, and rates the
/// evidence for each. A stack is left out if the two keys have nothing specific in common.
fn rate_read(
    snapshot: &Snapshot,
    (reader, read): (&LazyStack, &GuessedRead),
    writers: &[Writer],
    loses: impl Fn(StackId) -> bool,
) -> Vec<(StackId, Confidence)> {
    let may_have_output = |id| {
        loses(id)
            || snapshot.claims.has_stack(id)
                && !snapshot.claims.facts(id).outputs.will_lack(&read.name)
    };
    let fitting = writers.iter().filter_map(|(stack, addresses)| {
        let address = addresses.iter().find(|it| it.may_equal(&read.state))?;
        (stack.id != reader.id && may_have_output(stack.id)).then_some((stack, address))
    });
    let fitting: Vec<_> = fitting.collect();
    let candidates = fitting.iter().map(|(it, _)| (it.id, Access::SameScope));
    let Some(owners) = find_owners(reader.id, candidates) else {
        return Vec::new();
    };
    // A stack whose address doesn't fit only competes if the link would cross environments.
    let is_own_copy = |(stack, _): &Writer| {
        stack
            .module()
            .is_some_and(|it| it.outputs.contains(&read.name))
            && stack.id != reader.id
            && matches!(owners.compare(stack.id), Some(Preference::OwnEnvironment))
    };
    let is_broken = reader.completeness.is_deployed()
        && owners.stacks.iter().all(|it| loses(*it))
        && !(owners.are_in_other_environment() && writers.iter().any(is_own_copy));
    let losing = fitting
        .iter()
        .filter(|(it, _)| owners.contains(it.id) && loses(it.id));
    let rated = losing.filter_map(|(stack, address)| {
        let is_distinctive = names_stack(&read.state, address, stack);
        let confidence =
            Confidence::uncertain(Ambiguity::UnknownState, is_distinctive && is_broken);
        (is_distinctive || has_same_key(&read.state, address)).then_some((stack.id, confidence))
    });
    rated.collect()
}

fn has_same_key(read: &StateAddress, written: &StateAddress) -> bool {
    read.key() == written.key() && read.key().is_some_and(|key| !key.contains('*'))
}

/// Whether the known part of a consumer's key singles out the stack that writes to `written`. If
/// the stack's own key is unknown, the consumer's has to contain the name of its directory.
fn names_stack(read: &StateAddress, written: &StateAddress, stack: &LazyStack) -> bool {
    let wanted = list_words(read.key().unwrap_or_default());
    let own = match written.key() {
        Some(key) if !list_words(key).is_empty() => return !wanted.is_empty(),
        _ => list_words(file_name(&stack.directory)),
    };
    !own.is_empty() && own.is_subset(&wanted)
}

fn list_words(key: &str) -> BTreeSet<&str> {
    let words = key.split(|it: char| !it.is_alphanumeric());
    let is_generic = |word| GENERIC_WORDS.contains(&word) || Environment::of(word).is_known();
    words
        .filter(|word| PlainName::find(word).is_some() && !is_generic(word))
        .collect()
}

fn to_consumer(
    snapshot: &Snapshot,
    reader: StackId,
    read: &GuessedRead,
    confidence: Confidence,
) -> AffectedConsumer {
    let uncertainty = match confidence {
        Confidence::Possible(reason) => Some(HarmUncertainty::Weak(WeakUse::Possible(reason))),
        _ if !read.may_fail => Some(HarmUncertainty::Weak(WeakUse::Fallback)),
        _ => snapshot.claims.facts(reader).reader_uncertainty(None),
    };
    let location = snapshot.written_location(read.location.clone());
    AffectedConsumer {
        confidence,
        uncertainty,
        ..to_affected_consumer(reader, read.name.clone(), Some(location))
    }
}
