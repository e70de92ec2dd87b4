//! Lists the blocks that declare or mention an object name, regardless of their scope (account,
//! project or subscription).
//!
//! The `names` module picks the object that a name in an attribute most likely refers to. When a
//! change is compared with its base revision and the accounts are unknown, that isn't enough:
//! before assuming that two stacks share an account, we need to see all the alternatives.

use gantrycd_identity::mention::{PlainName, TypeWords};
use gantrycd_identity::{IdHash, find_ids};
use gantrycd_plan::Place;
use gantrycd_plan::uses::{LinkedBlock, ObjectName};

use crate::index::ClaimIndex;
use crate::model::{Ambiguity, Confidence, RowOrStack};
use crate::reads::readers::OwnerlessReader;
use crate::uses::configured::ConfiguredUses;
use crate::uses::mentions::rows_mentioning;
use crate::uses::names::{NameOwner, NameUse, can_mean, judge, list_candidates};

/// A block that declares or mentions a name.
pub struct NamingBlock<'a> {
    pub party: RowOrStack,
    /// The block in the configuration, or `None` if the name comes from the state.
    pub block: Option<&'a LinkedBlock>,
    pub place: Place,
}

/// Lists the blocks whose object has the same type, parent and name as `name`, in any account or
/// region.
pub fn list_blocks_declaring<'a>(
    claims: &'a ClaimIndex,
    name: &ObjectName,
    configured: &'a ConfiguredUses,
) -> impl Iterator<Item = NamingBlock<'a>> {
    let anywhere = ObjectName {
        place: Place::default(),
        ..*name
    };
    list_candidates(claims, name.id, configured)
        // An object in a module that couldn't be read may be of any type.
        .filter(move |it| anywhere.is_interchangeable_with(&it.name) || !it.name.words.is_known())
        .map(|it| NamingBlock {
            party: RowOrStack {
                stack: it.facts.id,
                row: it.row,
            },
            block: it.block.map(|block| &**block),
            place: it.name.place,
        })
}

/// Lists the blocks that mention `owner`'s name and could refer to it if they share its scope.
pub fn list_blocks_mentioning<'a>(
    claims: &'a ClaimIndex,
    mut owner: NameOwner,
    configured: &'a ConfiguredUses,
) -> Vec<NamingBlock<'a>> {
    use Ambiguity::{OnlyText, OtherParent, UnknownScope, UnknownValues};
    owner.name.place.scope = None;
    list_mentions(claims, owner.name.id, configured)
        .filter(|(used, _)| {
            matches!(
                judge(claims, used, &owner, configured),
                Some((
                    _,
                    Confidence::Possible(UnknownScope | UnknownValues | OtherParent | OnlyText)
                ))
            ) && can_mean(claims, used, &owner)
        })
        .map(|(_, block)| block)
        .collect()
}

/// Lists the blocks that contain a full ID, such as a hard-coded ARN.
pub fn list_blocks_with_id<'a>(
    claims: &'a ClaimIndex,
    id: &str,
    configured: &'a ConfiguredUses,
) -> Vec<NamingBlock<'a>> {
    let mut blocks = Vec::new();
    find_ids(id, &mut |id, _| {
        blocks.extend(list_mentions(claims, id, configured).map(|(_, block)| block))
    });
    blocks
}

fn list_mentions<'a>(
    claims: &'a ClaimIndex,
    id: IdHash,
    configured: &'a ConfiguredUses,
) -> impl Iterator<Item = (NameUse<'a>, NamingBlock<'a>)> {
    let recorded =
        rows_mentioning(claims, id).map(|(row, used)| (NameUse::in_row(row.stack, used), None));
    let written = configured
        .arguments_with(id)
        .filter(|(stack, _)| claims.has_stack(*stack))
        .map(|(stack, argument)| {
            (
                NameUse::in_argument(stack, argument),
                Some(&*argument.block),
            )
        });
    recorded.chain(written).map(|(used, block)| {
        (
            used,
            NamingBlock {
                party: used.user,
                block,
                place: used.place,
            },
        )
    })
}

/// Selects the data sources in state that look up `name`. Their state contains the ID of the result
/// instead of a mention of the name.
pub fn select_readers_of_name<'a>(
    readers: &[OwnerlessReader],
    name: &ObjectName,
) -> impl Iterator<Item = NamingBlock<'a>> {
    readers
        .iter()
        .filter(|(_, resource_type, wanted)| {
            PlainName::find(&wanted.text).is_some_and(|it| it.id == name.id)
                && TypeWords::new(resource_type) == name.words
        })
        .map(|(row, _, wanted)| NamingBlock {
            party: (*row).into(),
            block: None,
            place: wanted.place,
        })
}
