//! Guesses the `scopes` setting for `gantrycd-ls init`. A scope is the account, project or
//! subscription that a provider configuration deploys to, and new resources can't be compared by
//! name without it. Such resources form a [gap](gantrycd_analysis::Gap) in the coverage, and are
//! reported as not checked.
//!
//! From strongest to weakest, a guess is based on:
//!
//! - the AWS role that a GitHub workflow assumes to apply the stack
//! - the state of other stacks with the same *login*, meaning the provider arguments that select
//!   credentials
//! - the name of the provider's profile, which is used as a label instead of an ID

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use gantrycd_analysis::{Gap, Snapshot};
use gantrycd_base::cache::Digest;
use gantrycd_base::text::{count_noun, join_with, quote, without_hash_comments};
use gantrycd_checks::scope_fix::{NewScopes, add_scopes, scope_block};
use gantrycd_claims::Environment;
use gantrycd_identity::Arn;
use gantrycd_inputs::project::normalize;
use gantrycd_plan::{GapReason, LazyStack, ProviderLogin, ScopeKey};

use super::file_pattern::words;
use super::labels::LabelIndex;
use super::{Advisor, Proposal, SettingsEdit};

/// The input of `aws-actions/configure-aws-credentials` that names the role, and the provider it
/// authenticates.
const ROLE_INPUT: (&str, &str) = ("role-to-assume:", "aws");

/// The maximum number of stacks whose credentials are examined for a coverage summary. This
/// requires parsing their configuration, which a cached `check` otherwise avoids. If no guess is
/// found within the limit, the summary shows a block to paste instead of recommending `init`.
const MAX_LOGINS: usize = 64;

/// A proposed `scopes` entry, with a description of the evidence for it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ScopeGuess<'a> {
    key: &'a ScopeKey,
    value: &'a str,
    evidence: &'static str,
}

/// A provider name, and a digest of the arguments that select its credentials.
type LoginKey<'a> = (&'a str, Digest);

pub(super) struct ScopeEvidence<'a> {
    snapshot: &'a Snapshot,
    /// For each directory, the AWS account of the role that workflows apply it with. `None` if the
    /// role is computed or the accounts differ.
    roles: BTreeMap<PathBuf, Option<&'a str>>,
    /// The known scopes of stacks that have state, grouped by credentials. Each is paired with its
    /// stack.
    shown: BTreeMap<LoginKey<'a>, Vec<(&'a str, &'a LazyStack)>>,
}

impl Proposal {
    /// Returns the edit that adds the guessed scopes to `gantrycd.hcl`, if any, and records a
    /// question for those that can't be guessed.
    ///
    /// `snapshot` must already include the other proposed settings, because they determine which
    /// stacks exist.
    pub fn add_scopes(&mut self, snapshot: &Snapshot) -> Option<SettingsEdit> {
        let evidence = ScopeEvidence::new(snapshot, usize::MAX);
        let mut guesses: BTreeMap<ScopeGuess, BTreeSet<&str>> = BTreeMap::new();
        let mut open_keys = BTreeSet::new();
        let mut open_stacks = BTreeSet::new();
        for stack in snapshot.stacks.iter_lazy() {
            let keys = stack
                .force()
                .new_names
                .iter()
                .flat_map(|name| &name.missing_scope);
            let keys = keys.chain(&stack.force().key_gaps.missing_scopes);
            for key in keys
                .chain(find_keys_in_gaps(stack))
                .collect::<BTreeSet<_>>()
            {
                match evidence.guess(stack, key) {
                    Some(guess) => _ = guesses.entry(guess).or_default().insert(&stack.name),
                    None => {
                        open_keys.insert(key);
                        open_stacks.insert(&stack.name);
                    }
                }
            }
        }
        let question = describe_question(&open_keys);
        for stack in open_stacks {
            self.ask(&question, stack);
        }
        write_guesses(snapshot, &guesses)
    }
}

/// Returns the `scopes` keys whose missing values cause coverage gaps in `stack`.
fn find_keys_in_gaps(stack: &LazyStack) -> impl Iterator<Item = &ScopeKey> {
    let gaps = [GapReason::UnknownScope, GapReason::UnknownEndpoint]
        .iter()
        .filter_map(|reason| stack.outline.coverage.gaps.get(reason));
    gaps.flat_map(|gap| &gap.causes).filter_map(|cause| {
        let mut keys = stack.logins().iter().map(|login| &login.key);
        keys.find(|key| *key.as_str() == **cause)
    })
}

impl Advisor<'_> {
    /// Whether `init` is certain to add a scope that closes part of `gap`.
    pub(super) fn would_propose_scope(&self, gap: &Gap) -> bool {
        let Some(evidence) = &self.scope_evidence else {
            return false;
        };
        let evidence = evidence.get_or_init(|| ScopeEvidence::new(self.snapshot, MAX_LOGINS));
        let stacks = gap.stacks.iter().take(MAX_LOGINS);
        stacks
            .map(|id| self.snapshot.stacks.lazy(*id))
            .any(|stack| {
                let keys = find_keys_in_gaps(stack);
                keys.filter(|key| gap.extent.causes.contains(key.as_str()))
                    .any(|key| evidence.guess(stack, key).is_some())
            })
    }
}

fn describe_question(keys: &BTreeSet<&ScopeKey>) -> String {
    format!(
        "The scope (account, project, subscription or server) of {} couldn't be inferred, so new \
         resources aren't compared by name. Set `scopes` to an ID or a label, using one `stack` \
         block for all the stacks that share a scope",
        join_with("and", keys.iter().map(|key| quote(key.as_str())))
    )
}

fn write_guesses(
    snapshot: &Snapshot,
    guesses: &BTreeMap<ScopeGuess, BTreeSet<&str>>,
) -> Option<SettingsEdit> {
    if guesses.is_empty() {
        return None;
    }
    let index = LabelIndex::new(snapshot.stacks.iter_lazy().map(|stack| &*stack.name));
    let mut labeled = Vec::new();
    for (guess, stacks) in guesses {
        let labels = index.cover(stacks, |_| false, |_| false);
        labeled.extend(
            labels
                .into_iter()
                .map(|(label, count)| (label, count, guess)),
        );
    }
    let mut scopes = NewScopes::new();
    let mut blocks = Vec::new();
    for (label, count, guess) in &labeled {
        let entries = BTreeMap::from([(guess.key, guess.value)]);
        let stacks = count_noun(*count, "stack");
        let block = scope_block(label, &entries);
        blocks.push(format!(
            "# {stacks}, inferred from {}\n{block}",
            guess.evidence
        ));
        scopes.entry(label).or_default().extend(entries);
    }
    let mut edits = add_scopes(snapshot, &snapshot.root, &scopes)?;
    edits.sort_by_key(|edit| Reverse(edit.location.span));
    let old = snapshot.workspace_file().map(|file| file.source().text());
    let mut text = old.unwrap_or_default().to_owned();
    for edit in edits {
        text.replace_range(edit.location.span.range(), &edit.new_text);
    }
    Some(SettingsEdit { text, blocks })
}

impl<'a> ScopeEvidence<'a> {
    /// Collects the scopes revealed by state and by workflow roles. If more than `max_states`
    /// stacks have state, all of them are ignored, because a sample could miss a stack that
    /// disagrees.
    fn new(snapshot: &'a Snapshot, max_states: usize) -> Self {
        let mut shown: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let applied: Vec<_> = snapshot
            .stacks
            .iter_lazy()
            .filter(|it| it.has_used_state())
            .collect();
        if applied.len() <= max_states {
            for &stack in applied.iter() {
                for login in stack.logins() {
                    let scopes = shown.entry((login.key.provider(), login.digest));
                    let id = stack.login_scope(&login.key);
                    scopes.or_default().extend(id.map(|id| (&**id, &**stack)));
                }
            }
        }
        Self {
            snapshot,
            roles: find_roles(snapshot),
            shown,
        }
    }

    fn guess(&self, stack: &'a LazyStack, key: &'a ScopeKey) -> Option<ScopeGuess<'a>> {
        // Setting a scope marks a stack as deployed, and a guess must not have that effect.
        if !stack.completeness.is_deployed() {
            return None;
        }
        let login = stack.logins().iter().find(|login| login.key == *key)?;
        let candidates = [
            (
                self.role_account(stack, login),
                "the role that a workflow assumes",
            ),
            (
                self.recorded_id(stack, login),
                "the state of stacks with the same credentials",
            ),
            (self.own_profile(stack, login), "the provider's profile"),
        ];
        candidates.into_iter().find_map(|(value, evidence)| {
            Some(ScopeGuess {
                key,
                value: value?,
                evidence,
            })
        })
    }

    /// Returns the provider's profile name, unless a script might point that profile at a different
    /// account for each environment. This is common for `default`, and for a profile shared by
    /// several stacks in one directory.
    fn own_profile<'l>(&self, stack: &LazyStack, login: &'l ProviderLogin) -> Option<&'l str> {
        let profile = login.profile.as_deref().filter(|it| *it != "default")?;
        let mut siblings = (self.snapshot.stacks.iter_lazy())
            .filter(|it| it.id != stack.id && it.directory == stack.directory);
        let is_shared = stack.has_siblings()
            && siblings.any(|it| {
                it.logins()
                    .iter()
                    .any(|other| other.profile == login.profile)
            });
        (!is_shared).then_some(profile)
    }

    /// Returns the account of the role that a workflow uses to apply `stack`. Stacks named
    /// `DIRECTORY@NAME` are skipped, because a workflow may use a different role for each
    /// environment of a directory.
    fn role_account(&self, stack: &LazyStack, login: &ProviderLogin) -> Option<&'a str> {
        let applies = login.is_inherited
            && login.key.provider() == ROLE_INPUT.1
            && stack.origin.suffix().is_none();
        if !applies {
            return None;
        }
        *self.roles.get(&*stack.directory)?
    }

    /// Returns the scope of the stacks that have state and the same credentials, if they all agree.
    /// Unless `own_profile` finds a profile, at least one of them must also be in the same
    /// environment as `stack`.
    fn recorded_id(&self, stack: &LazyStack, login: &ProviderLogin) -> Option<&'a str> {
        let shown = self.shown.get(&(login.key.provider(), login.digest))?;
        let (first, _) = shown.first()?;
        let is_alike = |other: &LazyStack| {
            stack.origin.suffix() == other.origin.suffix()
                && Environment::of(&stack.name) == Environment::of(&other.name)
        };
        let is_certain = shown.iter().all(|(id, _)| id == first)
            && (self.own_profile(stack, login).is_some()
                || shown.iter().any(|(_, other)| is_alike(other)));
        is_certain.then_some(*first)
    }
}

pub(super) fn environment_words(name: &str) -> BTreeSet<&str> {
    words(name)
        .filter(|word| Environment::of(word).is_known())
        .collect()
}

fn find_roles(snapshot: &Snapshot) -> BTreeMap<PathBuf, Option<&str>> {
    let mut roles = BTreeMap::new();
    for repository in snapshot.github().iter() {
        for workflow in repository.workflows.values() {
            let mut accounts = role_accounts(workflow.file.source().text());
            let Some(first) = accounts.next() else {
                continue;
            };
            let account = first.filter(|_| accounts.all(|other| other == first));
            let applies = workflow.applies.iter();
            for apply in applies.filter(|it| it.is_directory_known && !it.may_be_below) {
                let directory = normalize(&repository.root.join(&apply.directory));
                let common = roles.entry(directory).or_insert(account);
                common.take_if(|common| Some(*common) != account);
            }
        }
    }
    roles
}

/// Yields the account ID of each role that a workflow assumes, or `None` if the ID isn't a literal.
fn role_accounts(workflow: &str) -> impl Iterator<Item = Option<&str>> {
    let lines = workflow
        .lines()
        .filter(|line| without_hash_comments(line).contains(ROLE_INPUT.0));
    lines.map(|line| {
        let (_, value) = line.split_once(ROLE_INPUT.0)?;
        let account = Arn::split(value.trim_start_matches([' ', '"', '\'']))?.account;
        let is_literal = account.len() == 12 && account.bytes().all(|it| it.is_ascii_digit());
        is_literal.then_some(account)
    })
}
