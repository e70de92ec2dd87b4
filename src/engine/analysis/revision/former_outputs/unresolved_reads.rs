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
use crate::sole_owner::{
    find_sole_owner, has_nearer_candidate, is_environment_word, may_have_own_copy,
};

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
                && let Some(confidence) = rate_read(older, (reader, read), (owner, address))
            {
                let consumer = to_consumer(reviewed, reader.id, read, confidence);
                readers.push((read.name.as_str(), consumer));
            }
        }
    }
    readers
}

/// Rates the evidence that `read` refers to the compatible state at `address`. Returns `None` if
/// the two keys have nothing specific in common, or if another stack is a likelier owner.
fn rate_read(
    older: &OlderSnapshot,
    (reader, read): (&LazyStack, &GuessedRead),
    (owner, address): (&LazyStack, &StateAddress),
) -> Option<Confidence> {
    let is_distinctive = names_stack(&read.state, address, owner);
    if !is_distinctive && !has_same_key(&read.state, address) {
        return None;
    }
    let candidates = list_candidates(older, reader.id, read);
    if has_nearer_candidate(reader.id, owner.id, candidates.iter().copied()) {
        return None;
    }
    let has_output = |stack: &LazyStack| {
        stack.id != reader.id
            && stack
                .module()
                .is_some_and(|it| it.outputs.contains(&read.name))
    };
    let is_assumed = is_distinctive
        && reader.completeness.is_deployed()
        && find_sole_owner(reader.id, &candidates) == Some(owner.id)
        && !may_have_own_copy(&older.current.stacks, reader.id, owner.id, has_output);
    Some(if is_assumed {
        Confidence::Assumed(Ambiguity::UnknownState)
    } else {
        Confidence::Possible(Ambiguity::UnknownState)
    })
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
    let is_generic = |word| GENERIC_WORDS.contains(&word) || is_environment_word(word);
    words
        .filter(|word| PlainName::find(word).is_some() && !is_generic(word))
        .collect()
}

/// Lists the stacks that can have provided the output in the base revision, and the new stacks that
/// it may have moved to.
fn list_candidates(older: &OlderSnapshot, reader: StackId, read: &GuessedRead) -> Vec<StackId> {
    let may_write = |stack: &LazyStack| {
        let addresses = stack.list_state_globs();
        addresses.iter().any(|it| it.may_equal(&read.state))
    };
    let may_have_output = |stack: StackId| {
        let facts = match older.find_versions(stack) {
            Some(versions) => older.snapshot.claims.facts(versions.old.id),
            None => older.current.claims.facts(stack),
        };
        !facts.outputs.will_lack(&read.name)
    };
    let stacks = older.current.stacks.iter_lazy();
    stacks
        .filter(|it| it.id != reader && may_write(it) && may_have_output(it.id))
        .map(|it| it.id)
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
