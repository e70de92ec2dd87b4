//! Builds the entries of the editor's tree view that show links between stacks.
//!
//! A link means that a resource in one stack (the user) contains the ID or name of an object that
//! another stack (the owner) manages, such as a hard-coded VPC ID. The tree shows one line per
//! linked stack, which expands to the individual links.

use gantrycd_analysis::{Snapshot, configured_uses};
use gantrycd_base::text::count_noun;
use gantrycd_claims::{Link, links_from, links_to_stack};
use gantrycd_inputs::project::StackId;

use super::{TreeLine, TreeLineKind, TreeNode};
use crate::report::timing_prefix;
use crate::report::uses::{describe_link, describe_use, end_name, locate_end};

/// Returns one line for each stack whose objects `user` uses.
pub(super) fn lines_of_owners(snapshot: &Snapshot, user: StackId) -> Vec<TreeLine> {
    let links = links_from(&snapshot.claims, &[user], configured_uses(snapshot));
    group_by_stack(links, TreeLineKind::ReadsFrom, |link| link.owner.stack())
}

/// Returns one line for each stack that uses `owner`'s objects.
pub(super) fn lines_of_users(snapshot: &Snapshot, owner: StackId) -> Vec<TreeLine> {
    let links = links_to_stack(&snapshot.claims, owner, configured_uses(snapshot));
    group_by_stack(links, TreeLineKind::ReadBy, |link| link.user.stack())
}

fn group_by_stack(
    mut links: Vec<Link>,
    kind: TreeLineKind,
    other: fn(&Link) -> StackId,
) -> Vec<TreeLine> {
    links.sort_by_key(other);
    let lines = links.chunk_by(|a, b| other(a) == other(b)).map(|links| {
        let node = TreeNode::Links {
            user: links[0].user.stack().name().to_owned(),
            owner: links[0].owner.stack().name().to_owned(),
        };
        let is_possible = links.iter().all(|link| link.confidence.is_possible());
        TreeLine {
            description: count_noun(
                links.len(),
                if is_possible { "possible use" } else { "use" },
            ),
            ..TreeLine::new(kind, other(&links[0]).name(), Some(node))
        }
    });
    lines.collect()
}

/// Returns one line for each link from `user` to an object in `owner`.
pub(super) fn lines_between(snapshot: &Snapshot, user: StackId, owner: StackId) -> Vec<TreeLine> {
    let mut links = links_from(&snapshot.claims, &[user], configured_uses(snapshot));
    links.retain(|link| link.owner.stack() == owner);
    let lines = links.iter().map(|link| TreeLine {
        description: timing_prefix(link.timing).to_owned() + &describe_use(link, snapshot),
        tooltip: describe_link(link, snapshot),
        location: locate_end(&link.user, snapshot),
        ..TreeLine::new(
            TreeLineKind::Resource,
            &end_name(&link.user, snapshot),
            None,
        )
    });
    lines.collect()
}
