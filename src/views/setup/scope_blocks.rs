//! Writes `stack` blocks with placeholders for the scopes that no file shows, and tries them.
//!
//! The stacks of one environment get one placeholder. It is a valid label, so the blocks are safe
//! even if the user pastes them as they are.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{Gap, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_checks::scope_fix::format_key;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{StackId, WORKSPACE_FILE};
use gantrycd_inputs::settings::{Settings, compile_glob};
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::{GapExtent, GapReason, LazyStack, ScopeKey};

use super::labels::LabelIndex;
use super::scopes::environment_words;

/// One step has at most this many blocks. The next run proposes further ones.
const MAX_BLOCKS: usize = 6;

/// Stacks that probably share their scopes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Environment<'a> {
    words: BTreeSet<&'a str>,
    suffix: Option<&'a str>,
    /// A stack that has the same names as another one of its environment stands alone.
    single_stack: Option<&'a str>,
}

struct ScopeBlock<'a> {
    text: String,
    /// The stack with the most resources in the gap. The block is tried on it.
    largest: &'a LazyStack,
    resources: usize,
}

/// The blocks for the largest parts of a gap, and the resources that they add to the compared ones.
/// `None` if no block makes the gap smaller.
pub(super) fn propose_scope_blocks(snapshot: &Snapshot, gap: &Gap) -> Option<(Vec<String>, usize)> {
    let mut groups = Vec::from_iter(group_by_environment(snapshot, gap));
    groups.sort_by_key(|(_, stacks)| Reverse(count_resources(stacks)));
    let groups = groups.iter().take(MAX_BLOCKS);
    let mut blocks = Vec::from_iter(
        groups.flat_map(|(environment, stacks)| write_blocks(snapshot, environment, stacks)),
    );
    blocks.sort_by_key(|block| Reverse(block.resources));
    blocks.truncate(MAX_BLOCKS);

    let settings = add_blocks(snapshot, &blocks);
    let (mut texts, mut gain) = (Vec::new(), 0);
    for block in blocks {
        // All stacks would take too long.
        let (old, new) = (
            block.largest,
            &snapshot.plan_with_scopes(block.largest, &settings),
        );
        let open = count_resources(&[old]);
        let left = new.coverage.gaps.get(&GapReason::UnknownScope);
        if left.map_or(0, |gap| gap.resources) < open {
            let [old, new] = [&old.outline, new].map(|it| it.coverage.compared);
            gain += block.resources * new.saturating_sub(old) / open;
            texts.push(block.text);
        }
    }
    (!texts.is_empty()).then_some((texts, gain))
}

fn group_by_environment<'a>(
    snapshot: &'a Snapshot,
    gap: &Gap,
) -> BTreeMap<Environment<'a>, Vec<&'a LazyStack>> {
    let stacks = gap.stacks.iter().map(|id| &**snapshot.stacks.lazy(*id));
    let environments = BTreeMap::from_iter(stacks.map(|it| (it.id, Environment::new(it))));
    let collisions = (snapshot.claims).possible_collisions(|(own, _), (other, _)| {
        environments.get(&own) == environments.get(&other)
    });
    let colliding = BTreeSet::from_iter(collisions.iter().flat_map(|it| [it.stack, it.other]));
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for (id, mut environment) in environments {
        if colliding.contains(&id) {
            environment.single_stack = Some(id.name());
        }
        groups
            .entry(environment)
            .or_default()
            .push(&**snapshot.stacks.lazy(id));
    }
    groups
}

fn write_blocks<'a>(
    snapshot: &Snapshot,
    environment: &Environment,
    stacks: &[&'a LazyStack],
) -> Vec<ScopeBlock<'a>> {
    let mut blocks = Vec::new();
    for label in find_labels(snapshot, environment.suffix, stacks) {
        let glob = compile_glob(&label).ok();
        let is_selected =
            |name: &str| name == label || glob.as_ref().is_some_and(|it| it.is_match(name));
        let selected = stacks.iter().filter(|stack| is_selected(&stack.name));
        let selected = Vec::from_iter(selected.copied());
        let Some(&largest) = selected
            .iter()
            .max_by_key(|stack| count_resources(&[stack]))
        else {
            continue;
        };
        let keys = selected.iter().filter_map(|stack| find_extent(stack));
        let keys = BTreeSet::from_iter(keys.flat_map(|extent| &extent.causes));
        let entries = keys.into_iter().map(|key| {
            let placeholder = environment.write_placeholder(key);
            format!(
                "{} = \"{placeholder}\"",
                format_key(&ScopeKey::new(key, None))
            )
        });
        let (label, entries) = (string_literal(&label), Vec::from_iter(entries).join(", "));
        blocks.push(ScopeBlock {
            text: format!("stack {label} {{ scopes = {{ {entries} }} }}"),
            largest,
            resources: count_resources(&selected),
        });
    }
    blocks
}

/// Labels that select these stacks and no others, and that have no `scopes` yet.
fn find_labels(snapshot: &Snapshot, suffix: Option<&str>, stacks: &[&LazyStack]) -> Vec<String> {
    let ending = suffix.map_or(String::new(), |suffix| format!("@{suffix}"));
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
            // One label cannot have `scopes` twice, so this one gets another spelling.
            labels.push(format!("{{{label}}}"));
        } else {
            labels.push(label);
        }
    }
    labels
}

/// The settings after the user has pasted the blocks.
fn add_blocks(snapshot: &Snapshot, blocks: &[ScopeBlock]) -> Settings {
    let old = snapshot
        .workspace_file()
        .map_or("", |file| file.source().text());
    let new = String::from_iter(blocks.iter().map(|block| format!("\n{}\n", block.text)));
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
            single_stack: None,
        }
    }

    /// Such as `ID_OF_PROD`. An alias often has another account, so it gets another placeholder.
    fn write_placeholder(&self, key: &str) -> String {
        let mut parts = Vec::from_iter(self.single_stack);
        if parts.is_empty() {
            parts.extend(self.words.iter().filter(|word| self.suffix != Some(word)));
            parts.extend(self.suffix);
        }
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
