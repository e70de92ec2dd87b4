//! Indexes the `allow` comments that name a loss, and decides which losses they accept.
//!
//! ```hcl
//! # gantrycd-ls: allow data-loss live/prod/aws_db_instance.orders storage_encrypted -- restored
//! ```
//!
//! This accepts the database's replacement because of that argument, wherever the comment is in its
//! repository. It accepts neither the same edit in `live/dev` nor a replacement for another reason.

mod name_pattern;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_inputs::config::{AllowComment, ConfigFile};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use rustc_hash::FxHashMap;

use super::added_comments::is_comment_added;
use crate::model::NamedLoss;
use crate::snapshot::Snapshot;
pub(crate) use name_pattern::{NamePattern, matches_word};

/// The codes with which a comment acknowledges that an object's contents are lost.
pub(crate) const CONTENT_CODES: [&str; 2] = ["data-loss", "unfinished-move"];

/// An `allow` comment, along with its parsed names.
pub struct Acceptance {
    pub(crate) file: Arc<ConfigFile>,
    position: usize,
    pub(crate) names: Vec<NamePattern>,
    pub(crate) stack_names: StackNames,
}

/// Spells stack names as the comments in one repository do, so that they mean the same in CI and in
/// an editor window with several repositories.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct StackNames {
    /// The repository's path from the workspace root, or `.` if they are the same.
    prefix: Box<str>,
}

impl StackNames {
    pub(crate) fn for_file(snapshot: &Snapshot, path: &Path) -> Self {
        let prefix = snapshot.relative(snapshot.top_directory_of(path));
        Self { prefix }
    }

    /// Returns a stack's name, in quotes if it wouldn't otherwise be read as one word.
    pub(crate) fn spell(&self, stack: StackId) -> String {
        let name = match stack.name().strip_prefix(&*self.prefix) {
            Some(rest) if rest.is_empty() || rest.starts_with('@') => format!(".{rest}"),
            Some(rest) if let Some(inner) = rest.strip_prefix('/') => inner.to_owned(),
            _ => stack.name().to_owned(),
        };
        let is_plain = |it: char| it.is_alphanumeric() || "._-/@:+=~".contains(it);
        if name.chars().all(is_plain) && !name.starts_with("--") {
            name
        } else {
            format!("{name:?}")
        }
    }
}

impl Acceptance {
    pub(crate) fn comment(&self) -> &AllowComment {
        &self.file.allow_comments()[self.position]
    }

    pub fn location(&self) -> Location {
        Location::new(&self.file.path, self.comment().span)
    }

    pub fn reason(&self) -> &str {
        self.file.source().slice(self.comment().reason)
    }

    pub(crate) fn list_words<'a>(&'a self, spans: &'a [Span]) -> impl Iterator<Item = &'a str> {
        spans.iter().map(|it| self.file.source().slice(*it))
    }

    /// Whether `name`, which is one of this comment's, refers to `loss` with one of its causes.
    pub(crate) fn refers_to(&self, name: &NamePattern, loss: &NamedLoss) -> bool {
        // A plan blames `name_prefix` where we compare the name that is generated from it.
        let is_cause = |word: &str| {
            let mut causes = loss.causes.iter().map(|it| it.trim_suffix("_prefix"));
            loss.is_cause_assumed || causes.any(|it| matches_word(word.trim_suffix("_prefix"), it))
        };
        name.matches_address(&loss.address)
            && name.matches_stack(&self.stack_names.spell(loss.stack))
            && self.list_words(&self.comment().causes).any(is_cause)
    }

    fn accepts(&self, loss: &NamedLoss) -> bool {
        let mut codes = self.list_words(&self.comment().codes);
        self.names.iter().any(|name| self.refers_to(name, loss))
            && (!loss.has_content || codes.any(|it| CONTENT_CODES.contains(&it)))
    }

    fn names_consumer(&self, stack: StackId) -> bool {
        let name = self.stack_names.spell(stack);
        (self.list_words(&self.comment().consumers)).any(|it| matches_word(it, &name))
    }

    pub(crate) fn is_added(&self, snapshot: &Snapshot) -> bool {
        is_comment_added(snapshot, &self.file, self.comment())
    }
}

/// All the workspace's `allow` comments, indexed by the stacks that they name.
pub(crate) struct Acceptances {
    /// The comments, in the order of their locations.
    pub(crate) all: Vec<Acceptance>,
    /// Positions in `all`, by a stack's name as it is written. `*` stands for every pattern.
    by_stack: FxHashMap<Box<str>, Vec<usize>>,
    spellings: BTreeSet<StackNames>,
}

impl Acceptances {
    pub(crate) fn of(snapshot: &Snapshot) -> &Self {
        snapshot.query_cache.get_or_compute(|| Self::new(snapshot))
    }

    fn new(snapshot: &Snapshot) -> Self {
        let mut all = Vec::new();
        for file in snapshot.editable_files() {
            for (position, comment) in file.allow_comments().iter().enumerate() {
                let names = comment.names.iter().map(|it| file.source().slice(*it));
                all.push(Acceptance {
                    file: file.clone(),
                    position,
                    names: names.map(NamePattern::new).collect(),
                    stack_names: StackNames::for_file(snapshot, &file.path),
                });
            }
        }
        all.sort_by_key(Acceptance::location);
        let mut by_stack = FxHashMap::<_, Vec<_>>::default();
        for (position, comment) in all.iter().enumerate() {
            for NamePattern { stack, .. } in &comment.names {
                let key = if stack.contains('*') { "*" } else { stack };
                by_stack.entry(key.into()).or_default().push(position);
            }
        }
        Self {
            spellings: all.iter().map(|it| it.stack_names.clone()).collect(),
            all,
            by_stack,
        }
    }

    /// Lists the comments that may name something in `stack`, in the order of their locations.
    pub(crate) fn for_stack(&self, stack: StackId) -> impl Iterator<Item = &Acceptance> {
        let names = self.spellings.iter().map(|it| it.spell(stack));
        let lists = (names.chain(["*".to_owned()])).filter_map(|it| self.by_stack.get(&*it));
        let positions: BTreeSet<_> = lists.flatten().collect();
        positions.into_iter().map(|it| &self.all[*it])
    }
}

/// Returns a comment that accepts `loss`, or else what remains to be accepted: the whole loss, or
/// its effect on the consumers that no comment names.
///
/// If the loss `is_new`, the base revision's comments were written for another one, and don't count.
pub fn find_acceptance<'a>(
    snapshot: &'a Snapshot,
    loss: &NamedLoss,
    is_new: bool,
) -> Result<&'a Acceptance, NamedLoss> {
    let all = Acceptances::of(snapshot).for_stack(loss.stack);
    let found: Vec<_> = all
        .filter(|it| it.accepts(loss) && (!is_new || it.is_added(snapshot)))
        .collect();
    let mut rest = loss.clone();
    (rest.consumers).retain(|stack| !found.iter().any(|it| it.names_consumer(*stack)));
    match found.first() {
        Some(first) if rest.consumers.is_empty() => Ok(first),
        _ => Err(rest),
    }
}

/// Whether the reviewers of a change should hear of an accepted loss that predates it: because the
/// change adds the comment, or edits the stack, which is then going to be applied.
pub fn is_reviewed(snapshot: &Snapshot, loss: &NamedLoss) -> bool {
    find_acceptance(snapshot, loss, true).is_ok()
        || snapshot.revision.iter().any(|it| it.edits(loss.stack))
}
