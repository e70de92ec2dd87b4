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

use std::collections::BTreeSet;

use gantrycd_base::files::file_name;
use gantrycd_claims::{AffectedConsumer, Ambiguity, Confidence, HarmUncertainty, WeakUse};
use gantrycd_identity::mention::PlainName;
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::{GuessedRead, LazyStack};

use super::may_name_output;
use crate::revision::OlderSnapshot;
use crate::revision::stack_edit::to_affected_consumer;
use crate::snapshot::Snapshot;
use crate::sole_owner::{find_sole_owner, list_closer_stacks};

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

/// Lists the consumers that read a `deleted` output from a state that may belong to `owner`, each
/// with the output's name.
pub(super) fn list_possible_readers<'a>(
    older: &OlderSnapshot,
    reviewed: &'a Snapshot,
    owner: StackId,
    deleted: &BTreeSet<&str>,
) -> Vec<(&'a str, AffectedConsumer)> {
    let owner = reviewed.stacks.lazy(owner);
    let addresses = owner.list_state_globs();
    let stacks = reviewed.stacks.iter_lazy();
    let mut readers = Vec::new();
    for reader in stacks.filter(|it| may_name_output(it, deleted)) {
        for read in reader.guessed_reads() {
            if deleted.contains(read.name.as_str())
                && reviewed.claims.states.owners(&read.state).is_empty()
                && let Some(address) = addresses.iter().find(|it| it.may_equal(&read.state))
            {
                let is_distinctive = names_stack(&read.state, address, owner);
                if !is_distinctive && !has_same_key(&read.state, address) {
                    continue;
                }
                let is_assumed = is_distinctive
                    && reader.completeness.is_deployed()
                    && find_owner(older, reader.id, read, owner.id) == Some(owner.id);
                let consumer = to_consumer(reviewed, reader.id, read, is_assumed);
                readers.push((read.name.as_str(), consumer));
            }
        }
    }
    readers
}

fn has_same_key(read: &StateAddress, written: &StateAddress) -> bool {
    read.key() == written.key() && read.key().is_some_and(|key| !key.contains('*'))
}

/// Whether the known part of a consumer's key singles out the stack that writes to `written`. If the
/// stack's own key is unknown, the consumer's has to contain the name of its directory.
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
    words
        .filter(|word| PlainName::find(word).is_some() && !GENERIC_WORDS.contains(word))
        .collect()
}

/// Returns the only stack that can have provided the output in the base revision, if there is just
/// one. `edited` is the stack that deletes it.
fn find_owner(
    older: &OlderSnapshot,
    reader: StackId,
    read: &GuessedRead,
    edited: StackId,
) -> Option<StackId> {
    let stacks = &older.current.stacks;
    let may_write = |stack: &&LazyStack| {
        let addresses = stack.list_state_globs();
        addresses.iter().any(|it| it.may_equal(&read.state))
    };
    let may_have_output = |stack: &&LazyStack| {
        let Some(versions) = older.find_versions(stack.id) else {
            // The output may have moved to a stack that the change adds.
            return !older
                .current
                .claims
                .facts(stack.id)
                .outputs
                .will_lack(&read.name);
        };
        let facts = older.snapshot.claims.facts(versions.old.id);
        !facts.outputs.will_lack(&read.name)
    };
    let fitting = stacks.iter_lazy().map(|it| &**it).filter(may_write);
    let closer = list_closer_stacks(stacks, reader, edited).filter(|it| {
        it.module()
            .is_some_and(|root| root.outputs.contains(&read.name))
    });
    let candidates = fitting.filter(may_have_output).chain(closer);
    let candidates: Vec<_> = candidates
        .map(|it| it.id)
        .filter(|it| *it != reader)
        .collect();
    find_sole_owner(reader, &candidates)
}

fn to_consumer(
    snapshot: &Snapshot,
    reader: StackId,
    read: &GuessedRead,
    is_assumed: bool,
) -> AffectedConsumer {
    let reason = Ambiguity::UnknownState;
    let (confidence, uncertainty) = if !is_assumed {
        let uncertainty = HarmUncertainty::Weak(WeakUse::Possible(reason));
        (Confidence::Possible(reason), Some(uncertainty))
    } else if read.may_fail {
        let empty_state = snapshot.claims.facts(reader).reader_uncertainty(None);
        (Confidence::Assumed(reason), empty_state)
    } else {
        let uncertainty = HarmUncertainty::Weak(WeakUse::Fallback);
        (Confidence::Assumed(reason), Some(uncertainty))
    };
    let location = snapshot.written_location(read.location.clone());
    AffectedConsumer {
        confidence,
        uncertainty,
        ..to_affected_consumer(reader, read.name.clone(), Some(location))
    }
}
