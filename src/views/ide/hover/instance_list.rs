//! Lists the instances of a block for the hover. The first is shown in full, and the others only by
//! what differs:
//!
//! ```text
//! - ["web"]: Identity arn:aws:sqs:eu-west-1:111122223333:web
//! - ["jobs"]: …:jobs
//! - and 10 more
//! ```
//!
//! It is a bulleted list, because Neovim can't render a table.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::capitalize;

use super::identity::Instance;
use super::{code, stack_phrase};
use crate::report::{UNKNOWN, shorten_id};

/// Lists the first `shown` of `instances`. `omitted` counts further ones that weren't described,
/// and is `None` if their number is unknown.
pub(super) fn list_instances(
    snapshot: &Snapshot,
    (instances, omitted): (&[Instance], Option<usize>),
    shown: usize,
) -> String {
    // Next to instances that say more, those that are entirely unknown are only counted.
    let mut listed = Vec::from_iter(instances.iter().filter(|it| !it.lines.is_empty()));
    let mut remaining = listed.len() + omitted.unwrap_or(0);
    if listed.iter().any(|it| it.lines != [UNKNOWN]) {
        listed.retain(|it| it.lines != [UNKNOWN]);
    }
    let redact = |it: &Instance| snapshot.stacks.redaction().apply(it.lines.join("  \n  "));
    let mut items = Vec::new();
    for instance in listed.iter().take(shown) {
        let text = redact(instance);
        let shortened = (!items.is_empty()).then(|| shorten(&text, &redact(listed[0])));
        let name = name_instance(snapshot, instance, instances);
        items.push(format!("- {name}: {}", shortened.flatten().unwrap_or(text)));
        remaining -= 1;
    }
    let bound = if omitted.is_some() { "" } else { "at least " };
    items.extend((remaining > 0).then(|| format!("- and {bound}{remaining} more")));
    items.join("\n")
}

/// Shortens the description of an instance, if it starts with the same words as `first` and then has
/// an ID.
fn shorten(text: &str, first: &str) -> Option<String> {
    let [(start, id, rest), (first_start, first_id, _)] = [split_at_id(text)?, split_at_id(first)?];
    (start == first_start && !rest.starts_with(", ")).then(|| code(shorten_id(id, first_id)) + rest)
}

fn split_at_id(text: &str) -> Option<(&str, &str, &str)> {
    let (start, rest) = text.split_once('`')?;
    let (id, rest) = rest.split_once('`')?;
    (!id.is_empty()).then_some((start, id, rest))
}

/// Names an instance by whatever tells it apart from `all` the others: its stack, its address or just
/// its key.
fn name_instance(snapshot: &Snapshot, instance: &Instance, all: &[Instance]) -> String {
    let stack = stack_phrase(instance.stack.name());
    let in_stack = all.iter().filter(|it| it.stack == instance.stack).count();
    let address = |it: &Instance| it.row.map(|row| snapshot.address(row));
    let name = match address(instance) {
        Some(own) => {
            let mut others = all.iter().filter_map(address);
            let is_one_block = others.all(|it| {
                (&it.module, &it.resource_type, &it.name)
                    == (&own.module, &own.resource_type, &own.name)
            });
            match &own.key {
                _ if all.len() == 1 || !is_one_block => code(own),
                Some(key) if in_stack > 1 => code(key),
                _ if in_stack > 1 => code(own),
                _ => return capitalize(&stack),
            }
        }
        None if in_stack > 1 => code(format!("module.{}", instance.calls.join(".module."))),
        None => return capitalize(&stack),
    };
    if in_stack == all.len() {
        name
    } else {
        format!("{name} in {stack}")
    }
}
