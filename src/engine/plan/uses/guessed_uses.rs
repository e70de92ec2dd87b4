//! Finds references to other stacks' objects that only hold under an assumption (a [`Guess`]), for
//! blocks whose state isn't available.
//!
//! ```hcl
//! # iam
//! resource "aws_iam_role" "worker" { name = "worker-${var.env}" }
//!
//! # app
//! resource "aws_iam_instance_profile" "worker" { role = "worker-${var.env}" }
//! ```
//!
//! An ID or name in an argument is called a *mention*. Here, `app` only mentions the role if the
//! unknown `var.env` has the same value in both stacks, so the dependency is rated as possible
//! rather than proven. From safest to riskiest, the guesses are:
//!
//! - `Workspace`: the stack is applied in the Terraform workspace that its name suggests.
//! - `EqualInputs`: unknown variables with the same name are equal in both stacks, which also use
//!   the same account.
//! - `OneTag`: an object that has one of the tags a data source asks for also has the others.
//!
//! The second half of this file handles data sources that look up an object by tags, such as
//! `data "aws_vpc"` with `tags = { Name = "main" }`. One of the tags is treated as the object's
//! name, so that the lookup can be matched like any other mention.

use gantrycd_identity::mention::{Guess, PlainName, TargetTypes, replace_accounts};
use gantrycd_identity::search::{FILTER_BLOCK, NAME_TAG, SearchType, TAG_FILTER, TextHash};
use gantrycd_identity::{Address, IdHash, Mention, MentionKind};
use gantrycd_language::eval::{Hole, PartialText, Value};

use super::found_ids::fill_holes;
use crate::evaluation::{BlockInstance, Evaluation, Evaluations, Guesses};

use super::using_blocks::UsingBlock;

/// Finds the mentions in an argument that depend on a guess, each with the safest guess that
/// produces it.
///
/// `is_unknown` says whether any part of the argument is unknown, and `proven` lists the IDs that
/// were found without guessing. `evaluate` computes the argument under a guess, and `find` extracts
/// the mentions from the result.
pub(super) fn find_guessed_mentions(
    guesses: &Guesses,
    is_unknown: bool,
    proven: &[IdHash],
    evaluate: impl Fn(&Evaluation) -> Value,
    find: impl Fn(&Value) -> Vec<Mention>,
) -> Vec<(Mention, Guess)> {
    let mut guessed: Vec<(Mention, Guess)> = Vec::new();
    // A fully known argument that mentions nothing leaves nothing to guess.
    if !is_unknown && proven.is_empty() {
        return guessed;
    }
    for (guess, evaluation) in guesses.iter() {
        let mut value = evaluate(evaluation);
        if guess == Guess::EqualInputs && has_unknown_text_with_inputs(&value) {
            value = value.map_all(&mut keep_inputs);
        }
        let mut mentions = find(&value);
        let has_account = |text: &&str| replace_accounts(text).is_some();
        if guess == Guess::EqualInputs && value.list_texts().iter().any(has_account) {
            // The stack that owns the object may not know its own account, so also try
            // without one.
            mentions.extend(find(&value.map_all(&mut to_any_account)));
        }
        for mention in mentions {
            if !proven.contains(&mention.id) && guessed.iter().all(|it| it.0.id != mention.id) {
                guessed.push((mention, guess));
            }
        }
    }
    guessed
}

fn has_unknown_text_with_inputs(value: &Value) -> bool {
    let has_inputs = |text: &PartialText| text.holes().any(Hole::is_input);
    !value.is_wholly_known()
        && (value.known_parts().is_some_and(has_inputs)
            || value.children().any(has_unknown_text_with_inputs))
}

/// Turns a partly known string, such as a JSON document, into one in which only the inputs remain
/// holes.
fn keep_inputs(value: Value) -> Value {
    match value.known_parts() {
        Some(text) if text.holes().any(Hole::is_input) && value.to_partial_text() == *text => {
            Value::text(&fill_holes(text, |it| it.is_input()))
        }
        _ => value,
    }
}

fn to_any_account(value: Value) -> Value {
    match value.as_text().and_then(replace_accounts) {
        Some(text) => Value::text(&text).with_marks(value.marks),
        None => value,
    }
}

/// Picks the tag that best identifies the object that a new data source looks up: `Name` if
/// present, otherwise the first tag. Also returns the guess that the match depends on, if any.
pub(super) fn find_wanted_tag(
    evaluations: &Evaluations,
    guesses: &Guesses,
    block: &UsingBlock,
    address: &Address,
) -> Option<(Mention, Option<Guess>)> {
    let search = SearchType::find(&address.resource_type)?;
    let find = |evaluation: &Evaluation| {
        let tags = list_wanted_tags(
            evaluation,
            &evaluation.instance_at(address, block.block)?,
            search,
        );
        tags.into_iter().min_by_key(|tag| tag.key != NAME_TAG)
    };
    let is_known = |tag: &Option<WantedTag>| tag.as_ref().is_some_and(|it| it.value.is_some());
    // Try without guessing first. `prove` only uses variable defaults if they are needed and can be
    // trusted.
    let mut tag = evaluations.prove(is_known, find);
    let mut guess = None;
    for (next, evaluation) in guesses.iter() {
        if !is_known(&tag) {
            (tag, guess) = (find(evaluation), Some(next));
        }
    }
    let tag = tag?;
    let mention = Mention {
        // Hash the tag's key and value into a synthetic name, which can be looked up like any other
        // object name.
        id: PlainName::for_tag(TextHash::for_tag(&tag.key), tag.value?).id,
        attribute: tag.argument.into(),
        kind: MentionKind::Use,
        target_types: Some(TargetTypes::to_types(&[search.finds])),
    };
    // Only a `Name` tag in a lookup for a single object is taken to identify that object. Any other
    // match is just a guess.
    if tag.key != NAME_TAG || search.is_list {
        guess = Some(Guess::OneTag);
    }
    Some((mention, guess))
}

#[derive(PartialEq)]
struct WantedTag {
    argument: &'static str,
    key: String,
    /// A hash of the tag's value, or `None` if the value is unknown.
    value: Option<TextHash>,
}

/// Lists the tags that a data source asks for, both in its tags argument and in `filter` blocks
/// named `tag:KEY`. Only a filter's first value is used.
fn list_wanted_tags(
    evaluation: &Evaluation,
    data: &BlockInstance,
    search: &SearchType,
) -> Vec<WantedTag> {
    let hash = |value: &Value| value.to_visible_text().map(|text| TextHash::new(&text));
    // By default, the data source uses the same argument as the provider's resources, such as
    // `tags`.
    let argument = search.tags_argument.unwrap_or(data.block.tag_scheme().own);
    let mut wanted = Vec::new();
    for tag in evaluation.argument(data, argument).entries() {
        wanted.push(WantedTag {
            argument,
            key: tag.key.to_string(),
            value: hash(&tag.value),
        });
    }
    for filter in evaluation.argument_or_blocks(data, FILTER_BLOCK).elements() {
        let name = filter.entry_value("name").and_then(Value::as_text);
        if let Some(key) = name.and_then(|name| name.strip_prefix(TAG_FILTER)) {
            let first = filter
                .entry_value("values")
                .and_then(|it| it.elements().first());
            wanted.push(WantedTag {
                argument: FILTER_BLOCK,
                key: key.to_owned(),
                value: first.and_then(hash),
            });
        }
    }
    wanted
}
