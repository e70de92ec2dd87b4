//! Produces the "did you mean" suggestion when an `explain` query matches nothing, by finding the
//! address or identity with the smallest edit distance.

use gantrycd_base::text::quote;
use gantrycd_identity::{Address, Identity, Mode};
use gantrycd_plan::Stack;

/// Builds the error message for a query without matches, suggesting the most similar address or
/// identity if one is close enough.
pub(super) fn not_found_message<'a>(
    text: &str,
    stacks: impl Iterator<Item = &'a Stack> + Clone,
) -> String {
    let address = Address::parse(text);
    let with_stack = text.contains('/');
    let addresses = stacks.clone().flat_map(|stack| {
        let rows = stack.temporary().rows;
        let rows = rows
            .unpack_all()
            .iter()
            .map(|row| row.address.to_string())
            .collect::<Vec<_>>()
            .into_iter();
        let name = move |address| {
            if with_stack {
                format!("{}/{address}", stack.name)
            } else {
                address
            }
        };
        rows.chain(declared_addresses(stack)).map(name)
    });
    let resource_type = address.as_ref().map(|it| &*it.resource_type);
    let mut found = find_nearest(text, resource_type, addresses);
    if address.is_none() {
        let ids = stacks.flat_map(|stack| {
            stack
                .temporary()
                .rows
                .unpack_all()
                .iter()
                .filter_map(|row| {
                    let recorded = row.recorded_claim().or(row.lookup.as_deref());
                    recorded.or(row.predicted_claim()).map(Identity::to_string)
                })
                .collect::<Vec<_>>()
        });
        let found_id = find_nearest(text, None, ids);
        found = found.into_iter().chain(found_id).min_by_key(|it| it.1);
    }
    match found {
        Some((nearest, _)) => format!(
            "{} was not found; did you mean {}?",
            quote(text),
            quote(nearest)
        ),
        None => format!("{} was not found", quote(text)),
    }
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

/// Returns the candidate closest to `text` along with its edit distance, or `None` if every
/// distance exceeds half the length of `text`.
///
/// To favor candidates that contain `resource_type`, their distance is halved.
pub(super) fn find_nearest(
    text: &str,
    resource_type: Option<&str>,
    candidates: impl Iterator<Item = String>,
) -> Option<(String, usize)> {
    let limit = text.len() / 2 + 1;
    let with_distance = |candidate: String| {
        let has_type = resource_type.is_some_and(|it| candidate.contains(it));
        let weight = if has_type { 2 } else { 1 };
        let prefix = candidate.strip_suffix(text);
        let distance = if prefix.is_some_and(|it| it.ends_with('.')) {
            0 // The same resource, inside a module.
        } else if candidate.len().abs_diff(text.len()) / weight >= limit {
            return None; // Skips most of the slow comparisons.
        } else {
            strsim::osa_distance(text, &candidate) / weight
        };
        (distance < limit).then_some((candidate, distance))
    };
    candidates.filter_map(with_distance).min_by_key(|it| it.1)
}
