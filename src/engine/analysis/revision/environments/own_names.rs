//! Narrows a family to the environments that a stack is named after. `app@dev` and `live/dev` are
//! only ever applied as `dev`, even if their code also has an entry for `prod`.

use gantrycd_claims::Environment as UsualName;
use gantrycd_inputs::project::file_names::SEPARATORS;
use gantrycd_inputs::project::{NodeId, StackInput};

use crate::snapshot::Snapshot;

/// The parts of a stack's name that may say which environment it is.
pub(super) struct OwnNames<'a> {
    own: Vec<&'a str>,
    /// The names after the `@` of the other stacks in the same directory.
    of_siblings: Vec<&'a str>,
}

impl<'a> OwnNames<'a> {
    /// Without `with_directory`, only the name after the `@` counts.
    pub(super) fn new(snapshot: &'a Snapshot, stack: &'a StackInput, with_directory: bool) -> Self {
        let roots = snapshot.nodes_of_directory(&stack.directory).iter();
        let siblings = roots.filter(|it| it.node == NodeId::ROOT && it.stack != stack.id);
        let steps = stack.base_name().split('/').filter(|_| with_directory);
        Self {
            own: match stack.origin.suffix() {
                Some(suffix) => vec![suffix],
                None => steps.collect(),
            },
            of_siblings: siblings
                .filter_map(|it| snapshot.stacks.lazy(it.stack).origin.suffix())
                .collect(),
        }
    }

    pub(super) fn has(&self, environment: &str) -> bool {
        self.own.iter().any(|it| is_named(environment, it))
    }

    /// Keeps the environments that the stack is named after. If there are none, drops those that
    /// are evidently another stack's.
    pub(super) fn select<T>(
        &self,
        all: impl Iterator<Item = T>,
        name: impl Fn(&T) -> &str,
    ) -> Vec<T> {
        let (own, mut others): (Vec<_>, Vec<_>) = all.partition(|it| self.has(name(it)));
        if !own.is_empty() {
            return own;
        }
        let has_usual_name = self.own.iter().any(|it| find_usual_name(it).is_some());
        others.retain(|it| {
            !(has_usual_name && find_usual_name(name(it)).is_some())
                && !(self.of_siblings.iter()).any(|sibling| is_named(name(it), sibling))
        });
        others
    }
}

/// Whether an environment such as `eu/production` goes by `name`, or by a synonym such as `prod`.
pub(super) fn is_named(environment: &str, name: &str) -> bool {
    let usual = find_usual_name(name);
    (environment.split('/')).any(|it| it == name || usual.is_some() && find_usual_name(it) == usual)
}

/// Recognizes a name such as `prod`, but not `dev-portal` or `dev2`, which may mean something else.
fn find_usual_name(name: &str) -> Option<UsualName> {
    let is_word = !name.contains(|it: char| SEPARATORS.contains(&it) || it.is_ascii_digit());
    Some(UsualName::of(name)).filter(|it| is_word && it.is_known())
}
