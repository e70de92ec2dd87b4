//! Determines which outputs may be declared in the uncertain parts of a Terragrunt unit's root
//! module.
//!
//! To report that a consumer reads a nonexistent output, we need to know all the outputs that could
//! exist. That is often possible even when the apply can't be predicted, because most uncertainty
//! only hides resources or providers. For example, with `source = local.dev ? "./a" : "./b"` we can
//! read the outputs of both modules.

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_language::eval::TextPiece;
use serde::{Deserialize, Serialize};

use crate::config::{ConfigFile, is_configuration};
use crate::packages::UnitSource;

use super::context::UnitContext;
use super::sections::Located;

/// The maximum number of alternatives that we explore for a conditional `source` before treating it
/// as unknown.
const MAX_SOURCES: usize = 16;

/// The outputs that a unit may declare in addition to those in its known root module.
#[derive(Clone, Default, Debug)]
pub struct ExtraOutputs {
    /// The outputs declared in at least one branch of an unknown condition.
    pub names: BTreeSet<Box<str>>,
    pub unread: Option<UnreadOutputs>,
    /// Whether an unknown part may declare any output.
    pub is_unknown: bool,
}

/// A part of a unit that we couldn't read, and that may declare any output.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum UnreadOutputs {
    /// The hook with this label may write files.
    Hook(Box<str>),
    /// Only some branches of `source` could be read. Holds the conditions for those branches, as in
    /// ``if `local.dev` ``.
    Source(Box<str>),
}

/// One possible value of a conditional `source`, with the condition results that select it.
struct SourceBranch {
    pieces: Vec<TextPiece>,
    conditions: Vec<(String, bool)>,
}

impl ExtraOutputs {
    /// Adds possible outputs by name. `None` means that any output may exist.
    pub(super) fn add(&mut self, names: Option<BTreeSet<Box<str>>>) {
        self.is_unknown |= names.is_none();
        self.names.extend(names.into_iter().flatten());
    }

    /// Adds the outputs of each local module that an unknown `source` may evaluate to.
    pub(super) fn add_sources(&mut self, context: &UnitContext, source: &Located) {
        let branches = SourceBranch::list(context, source).unwrap_or_default();
        let mut read = Vec::new();
        for branch in &branches {
            if let Some(directory) = branch.local_directory(context) {
                self.add(list_module_outputs(context, &directory));
                read.push(branch.describe());
            }
        }
        self.is_unknown |= read.is_empty();
        if read.len() < branches.len() {
            self.unread = Some(UnreadOutputs::Source(read.join(", or ").into()));
        }
    }
}

impl SourceBranch {
    fn list(context: &UnitContext, source: &Located) -> Option<Vec<Self>> {
        let mut found = Vec::new();
        let mut open = Vec::new();
        open.push(Self {
            pieces: TextPiece::split(&source.value, &source.location),
            conditions: Vec::new(),
        });
        while let Some(branch) = open.pop() {
            let mut positions = 0..branch.pieces.len();
            let Some((condition, texts)) =
                positions.find_map(|position| TextPiece::expand(&branch.pieces, position))
            else {
                found.push(branch);
                continue;
            };
            let condition = context.text_at(condition)?;
            for (pieces, result) in texts.into_iter().zip([true, false]) {
                let mut conditions = branch.conditions.clone();
                if !conditions.iter().any(|(text, _)| *text == condition) {
                    conditions.push((condition.clone(), result));
                }
                if conditions.contains(&(condition.clone(), result)) {
                    open.push(Self { pieces, conditions });
                }
            }
            if found.len() + open.len() > MAX_SOURCES {
                return None;
            }
        }
        Some(found)
    }

    fn local_directory(&self, context: &UnitContext) -> Option<Box<Path>> {
        let texts = self.pieces.iter().map(TextPiece::known_text);
        let text: String = texts.collect::<Option<_>>()?;
        let UnitSource::Local(path) = UnitSource::parse(&text, context.directory) else {
            return None;
        };
        let entry = context.entry(&path)?;
        (entry.exists() && !entry.is_file()).then(|| path.into())
    }

    fn describe(&self) -> String {
        let conditions = self.conditions.iter().map(|(text, result)| {
            let word = if *result { "if" } else { "unless" };
            format!("{word} `{text}`")
        });
        conditions.into_iter().collect::<Vec<_>>().join(" and ")
    }
}

fn list_module_outputs(context: &UnitContext, directory: &Path) -> Option<BTreeSet<Box<str>>> {
    let mut names = BTreeSet::new();
    for file in context.list(&*context.entry(directory)?, is_configuration) {
        names.extend(list_outputs(&*file.content?)?);
    }
    Some(names)
}

/// Lists the names of the outputs that a file declares. Returns `None` if a syntax error may hide
/// an output.
pub(super) fn list_outputs(file: &ConfigFile) -> Option<BTreeSet<Box<str>>> {
    let outputs = file.blocks().filter(|block| block.keyword == "output");
    let names = outputs.map(|block| block.label().map(Box::from));
    file.is_complete().then(|| names.collect())?
}
