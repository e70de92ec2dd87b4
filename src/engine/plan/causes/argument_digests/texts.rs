//! Compares a partly unknown string with its version in another revision.
//!
//! ```hcl
//! name = format("%s-logs", random_id.suffix.hex)  # was "${random_id.suffix.hex}-logs"
//! ```
//!
//! Both versions evaluate to the same text and hole. A hole is named after its code, though, which can
//! stay the same while something behind it is edited. The digests of what fills the holes reveal that.

use std::collections::BTreeSet;
use std::iter::successors;

use gantrycd_base::versions::Versions;
use gantrycd_identity::Mode;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_inputs::config::Argument;
use gantrycd_language::eval::{Hole, HoleKind, PartialText, builds_text};
use gantrycd_language::syntax::{Expression, ExpressionKind};

use super::{Context, Digester};
use crate::evaluation::{BlockInstance, EvaluationScope, Repetition, is_repeated, split_reference};

/// How many definitions to follow for one argument, which also ends a cycle among them.
const MAX_DEFINITIONS: usize = 32;

/// A string argument in one revision.
#[derive(PartialEq)]
pub(crate) struct WrittenText {
    text: PartialText,
    /// The digests of the unknown values that the string is put together from.
    sources: BTreeSet<u64>,
}

impl WrittenText {
    /// Returns `None` if the argument is omitted, or empty, in which case the provider picks a value too.
    pub(crate) fn new(digester: &Digester, block: &BlockInstance, path: &str) -> Option<Self> {
        let value = digester.evaluation.argument_at(block, path);
        if value.is_null() || value.is_collection() || value.as_text() == Some("") {
            return None;
        }
        let (file, expression) = match path.split_once('.') {
            None => block
                .block
                .attribute(path)
                .map(|it| (it.file, it.value.clone()))?,
            Some((keyword, name)) => match &block.block.blocks(keyword)[..] {
                [(file, nested)] => (*file, nested.body.attribute(name)?.clone()),
                _ => return None,
            },
        };
        let mut search = SourceSearch {
            digester,
            block,
            found: BTreeSet::new(),
            definitions_left: MAX_DEFINITIONS,
        };
        search.add(&digester.evaluation.scope(block, file), &expression);
        Some(Self {
            text: value.to_partial_text(),
            sources: search.found,
        })
    }

    /// Appends the suffix that a provider generates.
    pub(crate) fn with_suffix(mut self) -> Self {
        self.text.push(&HoleKind::Other.hole("suffix"));
        self
    }

    /// Returns both strings, keeping only the names of the holes whose values can't have been edited.
    pub(crate) fn align(texts: Versions<Self>, digester: &Digester) -> Versions<PartialText> {
        let (old, new) = (&texts.old.sources, &texts.new.sources);
        let are_kept = old.is_subset(new) || new.is_subset(old);
        let has_same_inputs = digester
            .input_edits
            .is_none_or(|it| it.variables.is_empty());
        texts.map(|it| {
            it.text.map_holes(|hole| {
                let is_kept = are_kept || hole.is_input() && has_same_inputs;
                if is_kept { hole } else { Hole::ANONYMOUS }.as_str()
            })
        })
    }
}

struct SourceSearch<'s, 'a> {
    digester: &'s Digester<'a>,
    block: &'s BlockInstance<'s>,
    found: BTreeSet<u64>,
    definitions_left: usize,
}

impl SourceSearch<'_, '_> {
    fn add(&mut self, scope: &EvaluationScope, expression: &Expression) {
        let evaluation = &self.digester.evaluation;
        let value = evaluation.evaluate_in(scope, expression);
        if value.is_wholly_known() && !value.all_marks().is_sensitive() {
            return;
        }
        // Whatever else these do to their operands shows in the text.
        let is_built = match &expression.kind {
            ExpressionKind::Template(_)
            | ExpressionKind::Tuple(_)
            | ExpressionKind::Parenthesis(_) => true,
            ExpressionKind::Call(call) => builds_text(&call.name.text),
            _ => false,
        };
        if is_built {
            return (expression.children().into_iter()).for_each(|it| self.add(scope, it));
        }
        if let Some((instance, symbol)) = evaluation.find_symbol(scope.instance, expression)
            && let Some(definition) = evaluation.find_definition(instance, &symbol)
            && self.definitions_left > 0
        {
            self.definitions_left -= 1;
            return self.add(&definition.scope(), &definition.argument.value);
        }
        if let Some(name) = find_name_argument(scope, expression)
            && self.definitions_left > 0
        {
            self.definitions_left -= 1;
            let scope = EvaluationScope {
                repetition: &Repetition::Single,
                file: name.file,
                loop_variables: &[],
                ..*scope
            };
            if !evaluation.evaluate_in(&scope, &name.value).is_known() {
                return self.add(&scope, &name.value);
            }
        }
        // An expression that isn't in the block's own module was passed by the call of its module.
        let mut callers = successors(Some(self.block.clone()), |it| {
            evaluation.calling_block(it.module_instance)
        });
        let caller = callers.find(|it| it.module_instance == scope.instance);
        let context = Context {
            scope: *scope,
            block: caller.map(|it| it.block),
        };
        self.found
            .insert(self.digester.digest_expression(context, expression, &[]));
    }
}

/// Returns the argument behind a reference such as `aws_iam_role.ci.name`, whose text the reference keeps.
fn find_name_argument<'a>(
    scope: &EvaluationScope<'a>,
    reference: &Expression,
) -> Option<Argument<'a>> {
    let [resource_type, name, argument] = split_reference(reference)[..] else {
        return None;
    };
    let evaluation = scope.evaluation;
    let module = evaluation
        .stack
        .node_module(evaluation.module_node(scope.instance));
    let block = module.resource(Mode::Managed, resource_type, name)?;
    block
        .attribute(argument)
        .filter(|_| !is_repeated(block) && is_name_argument(resource_type, argument))
}

/// Whether two versions of a block have the same value for an argument, even if one of them builds it
/// differently, such as with `format`.
pub(crate) fn has_same_value(versions: Versions<(&Digester, &BlockInstance)>, path: &str) -> bool {
    let digests = versions.map(|(digester, block)| digester.digest_argument(block, path));
    let is_respelled = || {
        let texts = versions.map(|(digester, block)| WrittenText::new(digester, block, path));
        texts.old == texts.new && texts.old.is_some_and(|it| !it.sources.is_empty())
    };
    digests.old == digests.new || digests.old.is_some() && digests.new.is_some() && is_respelled()
}
