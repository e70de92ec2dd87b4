//! Merges the settings proposed by `gantrycd-ls init` into the text of `gantrycd.hcl`, preserving
//! everything the file already contains.
//!
//! For most keys, a stack only uses its best-matching `stack` block, so a new block would hide the
//! existing one. New keys therefore go into the existing block or, if that also covers stacks that
//! don't need them, into a copy of it. Directories that need the same settings share a block with a
//! glob label such as `live/*`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashSet};

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::Overlay;
use gantrycd_base::text::{Span, count_noun, with_unix_line_ends};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{PatternMatcher, is_module_file};
use gantrycd_language::syntax::string_literal;

use super::file_pattern::is_literal;
use super::labels::LabelIndex;
use super::{NewSettings, Proposal, StackSelector};

const FIRST_LINE: &str = "# gantrycd-ls settings. Paths are relative to a stack's directory; `*` \
    stands for its environment.\n";

/// The updated text of `gantrycd.hcl`, with a summary of what changed.
pub struct SettingsEdit {
    pub text: String,
    /// The new and changed blocks for display, each preceded by a comment that says how many
    /// directories or stacks it covers.
    pub blocks: Vec<String>,
}

/// The key for grouping directories: those with an equal `BlockContent` can share a block.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct BlockContent<'a> {
    suffix: &'a str,
    /// The label of the block that currently applies to the stacks.
    old_label: Option<&'a str>,
    settings: &'a NewSettings,
}

type BlockGroup<'a> = (BlockContent<'a>, BTreeSet<&'a str>);

impl Proposal {
    /// Withdraws a directory's proposed settings if its new block would override an existing one
    /// such as `live/*@prod`, and asks the user to add them manually.
    pub(super) fn withdraw_overriding_settings(&mut self, snapshot: &Snapshot) {
        let blocks = &snapshot.settings().stack;
        let hides_block = |selector: &&StackSelector| {
            let mut labels = blocks
                .for_directory(&selector.directory)
                .map(|it| &it.label);
            // Terraform workspaces aren't at risk, because for them a label with `@` takes
            // precedence.
            self.settings[*selector].workspaces.is_empty()
                && selector.suffix.is_empty()
                && labels.any(|it| it.contains('@') && !is_literal(it))
        };
        for selector in self
            .settings
            .keys()
            .filter(hides_block)
            .cloned()
            .collect::<Vec<_>>()
        {
            let lines = self
                .settings
                .remove(&selector)
                .unwrap_or_default()
                .lines(&BTreeSet::new());
            let question = format!(
                "A new `stack` block would override an existing one whose label is a glob \
                 containing `@`. Add these settings yourself: {}",
                Vec::from_iter(lines.iter().map(|it| it.trim()))
                    .join(", ")
                    .replace("{,", "{")
            );
            self.ask(question, &selector.directory);
        }
    }

    /// Builds the edit that adds the proposed settings. Its `blocks` are empty if there is nothing
    /// to add.
    pub fn edit(&self, snapshot: &Snapshot) -> SettingsEdit {
        let editor = BlockEditor {
            snapshot,
            file: snapshot.workspace_file().map(|it| &**it),
            changed: self
                .settings
                .keys()
                .map(|it| it.directory.as_str())
                .collect(),
        };
        let (extended, mut added): (Vec<_>, Vec<_>) = self
            .group(snapshot)
            .into_iter()
            .partition(|it| editor.fits_old_block(it));
        // The last matching glob wins, so put the large groups first and the exceptions after them.
        added.sort_by_key(|(content, directories)| {
            (!content.suffix.is_empty(), Reverse(directories.len()))
        });

        let source = editor.file.map(ConfigFile::source);
        let mut edit = SettingsEdit {
            text: source.map_or(FIRST_LINE, |it| it.text()).to_owned(),
            blocks: Vec::new(),
        };
        let line_ending = source.map_or("\n", |it| it.line_ending());
        let mut replacements = Vec::new();
        for (content, directories) in &extended {
            if let Some((old, label)) = editor.old_block(content).zip(content.old_label) {
                let body = editor.body(content);
                edit.note_block(label, &body, directories.len());
                replacements.push((old.body, body.replace('\n', line_ending)));
            }
        }
        let mut new_blocks = Vec::new();
        for (label, body, count) in editor.new_blocks(&added) {
            let block = edit.note_block(&label, &body, count);
            let has_scopes = snapshot.settings().stack.has_scopes_for(&label);
            match editor.find_block(&label) {
                // A block that only sets `scopes` already has this label, so merge the two.
                Some(old) if has_scopes => {
                    let scopes = with_unix_line_ends(old.text.trim());
                    let body = format!("{}\n  {scopes}\n}}", body.trim_end_matches('}'));
                    replacements.push((old.body, body.replace('\n', line_ending)));
                }
                _ => new_blocks.push(block),
            }
        }
        replacements.sort_by_key(|(span, _)| Reverse(span.start));
        for (span, body) in replacements {
            edit.text.replace_range(span.range(), &body);
        }
        for block in new_blocks {
            let gap = if edit.text.ends_with('\n') {
                "\n"
            } else {
                "\n\n"
            };
            edit.text += &format!("{gap}{block}").replace('\n', line_ending);
        }
        edit
    }

    fn group<'a>(
        &'a self,
        snapshot: &'a Snapshot,
    ) -> BTreeMap<BlockContent<'a>, BTreeSet<&'a str>> {
        let mut groups: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for (selector, settings) in &self.settings {
            let blocks = &snapshot.settings().stack;
            let label = selector.label();
            // A `DIRECTORY@NAME` environment falls back to its directory's block.
            let old = if settings.backend_config.is_empty() {
                blocks.find(&[&label])
            } else {
                blocks.find(&[&label, &selector.directory])
            };
            let content = BlockContent {
                suffix: &selector.suffix,
                old_label: old.map(|it| it.label.as_str()),
                settings,
            };
            groups
                .entry(content)
                .or_default()
                .insert(selector.directory.as_str());
        }
        groups
    }
}

impl SettingsEdit {
    /// Adds a block to the summary in `blocks`, and returns the block's text.
    fn note_block(&mut self, label: &str, body: &str, directories: usize) -> String {
        let block = format!("stack {} {body}\n", string_literal(label));
        self.blocks.push(format!(
            "# {}\n{block}",
            count_noun(directories, "directory")
        ));
        block
    }
}

struct BlockEditor<'a> {
    snapshot: &'a Snapshot,
    file: Option<&'a ConfigFile>,
    /// The directories for which new settings are proposed.
    changed: HashSet<&'a str>,
}

/// A `stack` block that already exists in `gantrycd.hcl`.
struct OldBlock<'a> {
    /// The span of the block's body, including the braces.
    body: Span,
    /// The text between the braces.
    text: &'a str,
    keys: BTreeSet<Box<str>>,
}

impl BlockEditor<'_> {
    /// Whether a group's keys can be added to the existing block in place. This requires that the
    /// block's label names one of the group's directories exactly, or that all stacks using the
    /// block are in the group.
    fn fits_old_block(&self, (content, directories): &BlockGroup) -> bool {
        let Some(label) = content.old_label else {
            return false;
        };
        let blocks = &self.snapshot.settings().stack;
        let is_user = |name: &&str| blocks.find(&[name]).is_some_and(|it| it.label == label);
        let mut users = self
            .snapshot
            .stacks
            .plan_all()
            .map(|it| it.base_name())
            .filter(is_user);
        directories
            .iter()
            .any(|it| label.strip_prefix(it) == Some(content.suffix))
            || content.suffix.is_empty() && users.all(|it| directories.contains(it))
    }

    fn old_block(&self, content: &BlockContent) -> Option<OldBlock<'_>> {
        self.find_block(content.old_label?)
    }

    fn find_block(&self, label: &str) -> Option<OldBlock<'_>> {
        let file = self.file?;
        let block = file
            .blocks()
            .filter(|it| it.keyword == "stack" && it.label() == Some(label))
            .last()?;
        let after_label = block.header.range().end;
        let end = block.span.range().end;
        let text = file.source().text();
        let start = after_label + text[after_label..end].find('{')?;
        Some(OldBlock {
            body: Span::new(start, end),
            text: text[start + 1..end].strip_suffix('}')?,
            keys: file
                .body(block.id)
                .attributes
                .iter()
                .map(|it| it.name.text.as_str().into())
                .collect(),
        })
    }

    /// Renders a block body, including its braces: the existing block's content, if any, followed
    /// by the new keys.
    fn body(&self, content: &BlockContent) -> String {
        let old = self.old_block(content);
        let (text, keys) = old.map_or_default(|it| (with_unix_line_ends(it.text), it.keys));
        let mut body = match text.trim() {
            "" => String::new(),
            _ if text.contains('\n') => text.trim_end().to_owned(),
            line => format!("\n  {line}"),
        };
        for line in content.settings.lines(&keys) {
            body += &format!("\n  {line}");
        }
        if !body.is_empty() {
            body.push('\n');
        }
        format!("{{{body}}}")
    }

    /// Builds the blocks to append for `groups`, each as its label, its body and the number of
    /// directories it covers.
    fn new_blocks(&self, groups: &[BlockGroup]) -> Vec<(String, String, usize)> {
        let unused = self.unused_modules();
        let with_stacks: BTreeSet<_> = self
            .snapshot
            .stacks
            .plan_all()
            .map(|it| it.base_name())
            .collect();
        let index = LabelIndex::new(with_stacks.into_iter().chain(unused.iter().map(|it| &**it)));
        let incomplete = self.incomplete_directories();
        let mut taken: HashSet<_> = self
            .snapshot
            .settings()
            .stack
            .iter()
            .map(|it| it.label.clone())
            .collect();
        let without_suffix = groups
            .iter()
            .filter(|(content, _)| content.suffix.is_empty());
        let mut later: HashSet<_> = without_suffix
            .flat_map(|(_, it)| it.iter().copied())
            .collect();
        let mut blocks = Vec::new();
        for (content, wanted) in groups {
            later.retain(|it| !wanted.contains(it));
            let is_harmless = |directory: &str| {
                // A glob may also match a directory that a later block overrides, unless it sets
                // keys that are merged across blocks.
                later.contains(directory) && !content.settings.has_merged_keys()
                    || incomplete.contains(directory) && self.has_no_effect(content, directory)
                    || content.settings.completes_backend() && unused.contains(directory)
            };
            let label = |directories: &str| format!("{directories}{}", content.suffix);
            let is_taken = |glob: &str| {
                let blocks = &self.snapshot.settings().stack;
                taken.contains(&label(glob)) || blocks.has_scopes_for(&label(glob))
            };
            // A directory's exact label takes precedence over a glob such as `live/*@dev`, so its
            // environments need exact labels too.
            let (exact, joined): (BTreeSet<_>, BTreeSet<_>) = wanted.iter().partition(|it| {
                !content.suffix.is_empty() && is_literal(content.suffix) && taken.contains(**it)
            });
            let mut labels = index.cover(&joined, is_harmless, is_taken);
            labels.extend(exact.into_iter().map(|it| (it.to_owned(), 1)));
            for (glob, count) in labels {
                taken.insert(label(&glob));
                blocks.push((label(&glob), self.body(content), count));
            }
        }
        blocks
    }

    /// Returns the directories with an incomplete backend that have neither a `stack` block nor
    /// proposed settings.
    fn incomplete_directories(&self) -> HashSet<&str> {
        let stacks = self.snapshot.stacks.plan_all();
        let incomplete =
            stacks.filter(|it| !it.has_backend_options() && it.address_gap().is_some());
        let blocks = &self.snapshot.settings().stack;
        let names = incomplete.map(|it| it.base_name());
        names
            .filter(|it| !self.changed.contains(it) && blocks.for_directory(it).next().is_none())
            .collect()
    }

    /// Whether a new block would have no effect on `directory`, because it only contains
    /// `backend_files` patterns that match nothing there.
    fn has_no_effect(&self, content: &BlockContent, directory: &str) -> bool {
        let root = &self.snapshot.root;
        let settings = content.settings;
        let matcher = PatternMatcher::new(root, Overlay::default());
        let is_unused = |pattern: &String| {
            !is_literal(pattern)
                && matcher
                    .find(&root.join(directory), pattern)
                    .next()
                    .is_none()
        };
        content.old_label.is_none()
            && settings.tool.is_none()
            && !settings.has_merged_keys()
            && settings.var_files.is_empty()
            && settings.backend_files.iter().all(is_unused)
    }

    /// Returns the module directories that no stack uses. A block whose label matches one would
    /// turn it into a stack, unless the block completes a backend.
    fn unused_modules(&self) -> BTreeSet<Box<str>> {
        let snapshot = self.snapshot;
        let paths = snapshot
            .editable_files()
            .map(|it| &it.path)
            .filter(|it| is_module_file(it));
        let unused = paths
            .filter_map(|it| it.parent())
            .filter(|it| snapshot.nodes_of_directory(it).is_empty());
        unused.map(|it| snapshot.relative(it)).collect()
    }
}

impl NewSettings {
    /// Whether any of the new keys is merged from all blocks that match a stack, instead of being
    /// read from the best match alone.
    fn has_merged_keys(&self) -> bool {
        !self.backend_config.is_empty()
            || !self.backend_environments.is_empty()
            || !self.workspaces.is_empty()
    }

    /// Renders the keys that aren't in `old_keys`, aligned the way `terraform fmt` would align
    /// them.
    fn lines(&self, old_keys: &BTreeSet<Box<str>>) -> Vec<String> {
        let list = |paths: &[String]| {
            let paths: Vec<_> = paths.iter().map(|it| string_literal(it)).collect();
            (!paths.is_empty()).then(|| format!("[{}]", paths.join(", ")))
        };
        let values = [
            ("tool", self.tool.map(string_literal)),
            ("backend_files", list(&self.backend_files)),
            ("backend_environments", list(&self.backend_environments)),
            ("workspaces", list(&self.workspaces)),
            (
                "var_files",
                list(&self.var_files).or(self.needs_no_file.then(|| "[]".to_owned())),
            ),
        ];
        let values = values
            .into_iter()
            .filter(|(key, _)| !old_keys.contains(*key));
        let values: Vec<_> = values
            .filter_map(|(key, value)| Some((key, value?)))
            .collect();
        let mut lines = align(&values);
        if !self.backend_config.is_empty() && !old_keys.contains("backend_config") {
            let arguments = self
                .backend_config
                .iter()
                .map(|(name, text)| (name.as_str(), string_literal(text)));
            lines.push("backend_config = {".to_owned());
            lines.extend(
                align(&arguments.into_iter().collect::<Vec<_>>())
                    .iter()
                    .map(|it| format!("  {it}")),
            );
            lines.push("}".to_owned());
        }
        lines
    }
}

fn align(values: &[(&str, String)]) -> Vec<String> {
    let width = values.iter().map(|(key, _)| key.len()).max().unwrap_or(0);
    let lines = values
        .iter()
        .map(|(key, value)| format!("{key:width$} = {value}"));
    lines.collect()
}
