//! Produces the "did you mean" suggestion when an `explain` query matches nothing, by finding the
//! address or identity with the smallest edit distance.

use gantrycd_base::text::quote;
use gantrycd_identity::{Identity, Mode};
use gantrycd_plan::Stack;

/// Builds the error message for a query without matches, suggesting the most similar address or
/// identity if one is close enough.
pub(super) fn not_found_message<'a>(text: &str, stacks: impl Iterator<Item = &'a Stack>) -> String {
    let candidates = stacks.flat_map(|stack| list_subjects(stack, text.contains('/')));
    match find_nearest(text, candidates) {
        Some(nearest) => format!(
            "{} was not found; did you mean {}?",
            quote(text),
            quote(nearest)
        ),
        None => format!("{} was not found", quote(text)),
    }
}

/// Lists the addresses and identities in a stack that `explain` accepts.
fn list_subjects(stack: &Stack, with_stack: bool) -> Vec<String> {
    let rows = stack.temporary().rows;
    let rows = rows.unpack_all();
    let prefix = if with_stack {
        format!("{}/", stack.name)
    } else {
        String::new()
    };
    let addresses = rows.iter().map(|row| row.address.to_string());
    let addresses = addresses
        .chain(declared_addresses(stack))
        .map(|it| format!("{prefix}{it}"));
    let identities = rows.iter().filter_map(|row| {
        let recorded = row.recorded_claim().or(row.lookup.as_deref());
        recorded.or(row.predicted_claim()).map(Identity::to_string)
    });
    addresses.chain(identities).collect()
}

/// Lists the addresses of the resources and data sources in a stack's root module, without instance
/// keys.
fn declared_addresses(stack: &Stack) -> impl Iterator<Item = String> {
    let resources = stack.module().into_iter().flat_map(|it| it.resources());
    resources.filter_map(|resource| {
        let (mode, resource_type, name) = resource.base().resource()?;
        let data = match mode {
            Mode::Data => "data.",
            Mode::Managed => "",
        };
        Some(format!("{data}{resource_type}.{name}"))
    })
}

/// Returns the candidate closest to `text`, or `None` if every edit distance exceeds half the
/// length of `text`.
pub(super) fn find_nearest(text: &str, candidates: impl Iterator<Item = String>) -> Option<String> {
    let limit = text.len() / 2 + 1;
    let with_distance = |candidate: String| {
        let prefix = candidate.strip_suffix(text);
        let distance = if prefix.is_some_and(|it| it.ends_with('.')) {
            0 // The same resource, inside a module.
        } else if candidate.len().abs_diff(text.len()) >= limit {
            return None; // Skips most of the slow comparisons.
        } else {
            strsim::osa_distance(text, &candidate)
        };
        (distance < limit).then_some((candidate, distance))
    };
    let (nearest, _) = candidates.filter_map(with_distance).min_by_key(|it| it.1)?;
    Some(nearest)
}
