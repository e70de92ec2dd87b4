//! Go to definition from a hard-coded ID or name, such as `"sg-0123abcd"`, to the resource that
//! manages the object.
//!
//! The analysis already resolves the IDs and names in a resource's attributes to the objects they
//! refer to, and calls each match a `Link`. This module finds the links that correspond to the text
//! under the cursor, among the stacks that use the file.

use gantrycd_analysis::{Snapshot, configured_uses};
use gantrycd_base::text::Span;
use gantrycd_claims::{Link, links_by_ids};
use gantrycd_identity::Address;
use gantrycd_identity::mention::IdFinder;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::eval::{Location, Value};
use gantrycd_language::syntax::SyntaxPath;
use gantrycd_plan::argument_or_blocks_value;

use super::definition::Definition;
use super::file_syntax::read_body;
use super::target::sorted_targets;
use crate::report::uses::{end_name, locate_end};

/// Finds the resources that manage the object whose name or ID is at byte `offset`.
pub(super) fn pasted_definition(
    snapshot: &Snapshot,
    file: &ConfigFile,
    offset: u32,
) -> Option<Definition> {
    let body = read_body(file);
    let literal = body.path_at(offset).and_then(|path| {
        let (text, span) = path.expression.literal()?;
        span.touches(offset).then_some((text, span, path))
    });
    let by_literal = literal.and_then(|(text, span, path)| {
        let mut links = find_links(snapshot, file, text, true);
        let literal = Location::new(&file.path, span);
        links.retain(|link| is_source_of_link(snapshot, &literal, &path, link));
        to_definition(snapshot, span, &links)
    });
    by_literal.or_else(|| {
        let word = find_word(file.source().text(), offset as usize)?;
        let links = find_links(snapshot, file, file.source().slice(word), false);
        to_definition(snapshot, word, &links)
    })
}

/// Finds the links through which the stacks that use `file` refer to `text`. It is treated as a
/// plain name if `is_name` is set, and as an ID otherwise.
fn find_links(snapshot: &Snapshot, file: &ConfigFile, text: &str, is_name: bool) -> Vec<Link> {
    let mut found = IdFinder::search_text(text);
    // Ignore matches nested inside a document such as a policy. It may contain several IDs and
    // names, and the cursor is on only one of them.
    found.retain(|it| it.is_id() != is_name && it.key.is_empty());
    if found.is_empty() {
        return Vec::new();
    }
    let mut stacks: Vec<_> = snapshot
        .stacks_affected_by(&file.path)
        .into_iter()
        .collect();
    stacks.retain(|stack| snapshot.claims.has_stack(*stack));
    let is_wanted = |id| found.iter().any(|it| it.id == id);
    links_by_ids(
        &(snapshot.claims),
        &stacks,
        configured_uses(snapshot),
        is_wanted,
    )
}

/// Whether the name in the link's attribute comes from `literal`. Unlike an ID, a name such as
/// `main` can mean unrelated things within one stack.
fn is_source_of_link(
    snapshot: &Snapshot,
    literal: &Location,
    path: &SyntaxPath,
    link: &Link,
) -> bool {
    let argument = match path.blocks.get(1) {
        Some(nested) => nested.effective_keyword(),
        None => &path.attribute.name.text,
    };
    let is_in_user = locate_end(&link.user, snapshot).is_some_and(|user| {
        let block = path.blocks.first();
        user.path == literal.path && block.is_some_and(|it| it.header.touches(user.span.start))
    });
    if is_in_user && link.attribute == argument {
        return true;
    }
    let address = match link.user.row() {
        Some(row) => Some(snapshot.planned_address(row).clone()),
        None => Address::parse(&end_name(&link.user, snapshot)),
    };
    let stack = link.user.stack();
    let value = address
        .and_then(|it| argument_or_blocks_value(snapshot.stacks.plan(stack), &it, &link.attribute));
    value.is_some_and(|value| has_origin(&value, literal))
}

fn has_origin(value: &Value, literal: &Location) -> bool {
    value.as_text().is_some()
        && value.origin.as_ref().is_some_and(|it| {
            it.location.path == literal.path && it.location.span.contains(literal.span)
        })
        || value.children().any(|child| has_origin(child, literal))
}

/// Returns the span of the word at byte `offset`. This scans the raw text, because an ID can also
/// appear in a policy, a script or a comment.
fn find_word(text: &str, offset: usize) -> Option<Span> {
    let is_end = |letter: char| letter.is_whitespace() || "\"'`\\,;=()[]{}<>".contains(letter);
    let (before, behind) = text.split_at_checked(offset)?;
    let start = offset - before.rsplit(is_end).next()?.len();
    Some(Span::new(
        start,
        offset + behind.split(is_end).next()?.len(),
    ))
}

fn to_definition(snapshot: &Snapshot, span: Span, links: &[Link]) -> Option<Definition> {
    // Ignore merely possible owners if there is a definite one.
    let is_known = links.iter().any(|link| !link.confidence.is_possible());
    let best = links
        .iter()
        .filter(|it| !(is_known && it.confidence.is_possible()));
    let targets = sorted_targets(
        snapshot,
        best.filter_map(|it| locate_end(&it.owner, snapshot)),
    );
    (!targets.is_empty()).then_some(Definition { span, targets })
}
