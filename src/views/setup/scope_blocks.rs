//! Suggests `stack` blocks for stacks whose scope (account, project or subscription) can't be
//! inferred, since their new resources can't be compared by name without it. Those resources form a
//! [gap](gantrycd_analysis::Gap).
//!
//! Stacks that have the same state bucket and environment probably share an account, so each such
//! group is given one placeholder, such as `ID_OF_STATES_PROD`. Only the user can confirm that, so
//! the blocks are printed for pasting or offered as a quick fix. Before printing a group's blocks,
//! we plan one of its stacks with them to check that they help.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{Gap, Snapshot};
use gantrycd_base::text::{Source, quote, quote_briefly};
use gantrycd_checks::Fix;
use gantrycd_checks::scope_fix::{add_scopes, format_key};
use gantrycd_identity::ProviderRules;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{StackId, WORKSPACE_FILE};
use gantrycd_inputs::settings::{Settings, compile_glob};
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::{GapExtent, GapReason, LazyStack, ScopeKey};

use super::labels::LabelIndex;
use super::scopes::environment_words;

/// The maximum number of groups in one recommendation. The rest are proposed on later runs.
const MAX_GROUPS: usize = 6;

const STORE_ARGUMENTS: [&str; 3] = ["bucket", "storage_account_name", "organization"];

/// The key for grouping stacks that probably share their scopes: the environment words in their
/// names (such as `prod`), their `@NAME` suffix and their state storage.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Environment<'a> {
    words: BTreeSet<&'a str>,
    suffix: Option<&'a str>,
    /// The bucket, storage account or organization that stores the stacks' state.
    store: Option<&'a str>,
}

/// Proposes blocks for the groups of stacks with the most resources in `gap`, and estimates how
/// many resources they add to the comparison. Returns `None` if no block shrinks the gap.
pub(super) fn propose_scope_blocks(snapshot: &Snapshot, gap: &Gap) -> Option<(Vec<String>, usize)> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for stack in gap.stacks.iter().map(|id| &**snapshot.stacks.lazy(*id)) {
        groups
            .entry(Environment::new(stack))
            .or_default()
            .push(stack);
    }
    let mut groups: Vec<_> = groups.into_iter().collect();
    groups.sort_by_key(|(_, stacks)| Reverse(count_resources(stacks)));
    let mut texts = Vec::new();
    let mut gain = 0;
    for (environment, stacks) in groups.iter().take(MAX_GROUPS) {
        let blocks = write_blocks(snapshot, environment, stacks);
        // Planning every stack again would take too long, so try the largest one and extrapolate.
        let old = stacks.iter().max_by_key(|it| count_resources(&[it]))?;
        let new = &snapshot.plan_with_scopes(old, &add_blocks(snapshot, &blocks));
        let open = count_resources(&[old]);
        let left = new.coverage.gaps.get(&GapReason::UnknownScope);
        if left.map_or(0, |gap| gap.resources) < open {
            let old = old.outline.coverage.compared;
            let new = new.coverage.compared;
            gain += count_resources(stacks) * new.saturating_sub(old) / open;
            texts.extend(blocks);
        }
    }
    (!texts.is_empty()).then_some((texts, gain))
}

/// Returns a quick fix for each of a stack's unknown scopes. The fix assigns one placeholder to all
/// stacks in the same group that select their credentials in the same way.
pub(crate) fn list_group_fixes(snapshot: &Snapshot, id: StackId) -> Vec<Fix> {
    let own = snapshot.stacks.lazy(id);
    let environment = Environment::new(own);
    let keys = find_extent(own)
        .into_iter()
        .flat_map(|extent| &extent.causes);
    let fixes = keys.filter_map(|key| {
        let key = ScopeKey::new(key, None);
        let repository = snapshot.of_repository(&own.root);
        let stacks = snapshot.stacks.iter_lazy().filter(|it| {
            it.root == own.root
                && Environment::new(it) == environment
                && find_extent(it).is_some()
                && it.scopes.get(key.as_str()).is_none()
                && gantrycd_analysis::has_same_login(own, &key, it, Some(&key))
        });
        let ids = stacks.filter_map(|it| repository.stack_id(&snapshot.name_in_repository(it)));
        let stacks: Vec<_> = ids.map(|id| &**repository.stacks.lazy(id)).collect();
        // The finding already offers a fix for a pair of stacks.
        if stacks.len() < 3 {
            return None;
        }
        let labels = find_labels(&repository, environment.suffix, &stacks);
        let value = environment.write_placeholder(snapshot, key.as_str());
        let scopes = labels
            .iter()
            .map(|label| (&**label, [(&key, &*value)].into()));
        let noun = ProviderRules::for_type(key.provider())
            .behavior
            .scope_noun();
        let names = quote_briefly(labels.len(), &labels);
        let title = format!(
            "Declare that {} stacks ({names}) use the same {} {noun}",
            stacks.len(),
            quote(key.as_str())
        );
        Some(Fix::new(
            title,
            add_scopes(snapshot, &own.root, &scopes.collect())?,
        ))
    });
    fixes.collect()
}

fn write_blocks(
    snapshot: &Snapshot,
    environment: &Environment,
    stacks: &[&LazyStack],
) -> Vec<String> {
    let mut blocks = Vec::new();
    for label in find_labels(snapshot, environment.suffix, stacks) {
        let glob = compile_glob(&label).ok();
        let is_selected =
            |name: &str| name == label || glob.as_ref().is_some_and(|it| it.is_match(name));
        let selected = stacks.iter().filter(|stack| is_selected(&stack.name));
        let keys = selected.filter_map(|stack| find_extent(stack));
        let keys: BTreeSet<_> = keys.flat_map(|extent| &extent.causes).collect();
        let entries = keys.into_iter().map(|key| {
            let placeholder = environment.write_placeholder(snapshot, key);
            format!(
                "{} = \"{placeholder}\"",
                format_key(&ScopeKey::new(key, None))
            )
        });
        let label = string_literal(&label);
        let entries = entries.into_iter().collect::<Vec<_>>().join(", ");
        blocks.push(format!("stack {label} {{ scopes = {{ {entries} }} }}"));
    }
    blocks
}

/// Finds block labels that match exactly the given stacks, avoiding labels that already have
/// `scopes`.
fn find_labels(snapshot: &Snapshot, suffix: Option<&str>, stacks: &[&LazyStack]) -> Vec<String> {
    let ending = suffix.map_or_default(|suffix| format!("@{suffix}"));
    let names = snapshot.stacks.ids().map(StackId::name);
    let index = LabelIndex::new(names.filter_map(|name| name.strip_suffix(&ending)));
    let wanted = stacks
        .iter()
        .filter_map(|stack| stack.id.name().strip_suffix(&ending));
    let blocks = &snapshot.settings().stack;
    let mut labels = Vec::new();
    for (directories, _) in index.cover(&wanted.collect(), |_| false, |_| false) {
        let label = directories + &ending;
        if blocks.has_scopes_for(&label) {
            // A label can't have `scopes` twice, so use an equivalent glob in braces.
            labels.push(format!("{{{label}}}"));
        } else {
            labels.push(label);
        }
    }
    labels
}

/// Returns the settings as they would be after appending `blocks` to `gantrycd.hcl`.
fn add_blocks(snapshot: &Snapshot, blocks: &[String]) -> Settings {
    let old = snapshot
        .workspace_file()
        .map_or("", |file| file.source().text());
    let new: String = blocks.iter().map(|block| format!("\n{block}\n")).collect();
    let path = snapshot.root.join(WORKSPACE_FILE).into();
    Settings::read_file(&ConfigFile::parse(
        path,
        Source::new(&(old.to_owned() + &new)),
    ))
}

fn find_extent(stack: &LazyStack) -> Option<&GapExtent> {
    stack.outline.coverage.gaps.get(&GapReason::UnknownScope)
}

fn count_resources(stacks: &[&LazyStack]) -> usize {
    let extents = stacks.iter().filter_map(|stack| find_extent(stack));
    extents.map(|extent| extent.resources).sum()
}

impl<'a> Environment<'a> {
    fn new(stack: &'a LazyStack) -> Self {
        Self {
            words: environment_words(&stack.name),
            suffix: stack.origin.suffix(),
            store: stack.backend.as_ref().and_then(|backend| {
                STORE_ARGUMENTS
                    .iter()
                    .find_map(|name| backend.arguments.get(*name)?.as_ref()?.as_str())
            }),
        }
    }

    /// Builds the placeholder for a scope, such as `ID_OF_STATES_PROD`. A provider alias often
    /// points to a different account, so it gets a separate placeholder. The state's bucket is only
    /// named if the stacks use several, because the result reads like the ID of that bucket.
    fn write_placeholder(&self, snapshot: &Snapshot, key: &str) -> String {
        let mut stores = snapshot
            .stacks
            .iter_lazy()
            .filter_map(|it| Environment::new(it).store);
        let store = self.store.filter(|own| stores.any(|it| it != *own));
        let mut parts: Vec<_> = store.into_iter().collect();
        parts.extend(self.words.iter().filter(|word| self.suffix != Some(word)));
        parts.extend(self.suffix);
        parts.extend(key.split_once('.').map(|(_, alias)| alias));
        if parts.is_empty() {
            return "ID".to_owned();
        }
        let name = parts
            .join("_")
            .replace(|it: char| !it.is_alphanumeric(), "_");
        format!("ID_OF_{}", name.to_uppercase())
    }
}
