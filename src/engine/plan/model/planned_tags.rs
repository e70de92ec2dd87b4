//! Predicts which gantrycd tags a resource will have in the state after the next apply. One tag
//! overrides the resource's ID, and the other sets its *realm*, which tells apart objects with
//! equal IDs. The tags in the state don't always match the configuration.
//!
//! ```hcl
//! resource "aws_vpc" "main" {
//!   tags = { "gantrycd:resource-identity" = "net/new" } # "net/main" in the state
//!   lifecycle { ignore_changes = [tags] }
//! }
//! ```
//!
//! Despite the edit, this VPC keeps the ID `net/main`. We model the three steps that determine the
//! tags:
//!
//! - First, the refresh reports each of the object's tags in `tags`, unless it equals a default
//!   tag.
//! - The configured tags then replace those, except where `ignore_changes` applies.
//! - Finally, the provider adds the default tags and hides any that match `ignore_tags`.

use arcstr::ArcStr;
use gantrycd_identity::{RowAttributes, RowTags, StateRow, opts_out};
use gantrycd_inputs::config::{IgnoredPart, MergedBlock};

use super::configs::ResourceConfig;
use super::reason::PlanReason;
use super::tags::{SectionTags, Tag};

/// The values of one tag in `tags` and `tags_all`.
#[derive(Clone, PartialEq, Default)]
struct TagValues {
    own: Option<ArcStr>,
    all: Option<ArcStr>,
}

/// The predicted `tags` and `tags_all`, or the reason they are unknown.
pub(crate) type PlannedTags = Result<(RowTags, RowTags), PlanReason>;

/// An object that the apply updates in place.
pub(crate) struct UpdatedObject<'a> {
    pub recorded: &'a RowAttributes,
    pub block: &'a MergedBlock,
    /// Returns whether any of the object's tags may be empty, including tags unrelated to gantrycd.
    pub may_have_empty_tag: &'a dyn Fn() -> bool,
}

/// Selects either the identity tag or the realm tag, so that both can share the same logic.
struct TagSelector {
    key: &'static str,
    configured: fn(&SectionTags) -> &Tag,
    recorded: fn(&RowTags) -> Option<ArcStr>,
}

impl ResourceConfig {
    /// Predicts the gantrycd tags after the next apply. `updated` is `None` for a newly created
    /// object.
    pub(crate) fn planned_tags(&self, updated: Option<&UpdatedObject>) -> PlannedTags {
        let identity = TagSelector {
            key: self.scheme.identity_key,
            configured: |tags| &tags.identity,
            recorded: |tags| tags.identity.clone(),
        };
        let realm = TagSelector {
            key: self.scheme.realm_key,
            configured: |tags| &tags.realm,
            recorded: |tags| tags.realm.clone(),
        };
        let identity = self.planned_tag(&identity, updated)?;
        let realm = match self.planned_tag(&realm, updated) {
            // The realm is irrelevant if the identity tag opts the resource out.
            Err(_) if identity.all.as_deref().is_some_and(opts_out) => TagValues::default(),
            realm => realm?,
        };
        let tags = |identity, realm| RowTags { identity, realm };
        Ok((tags(identity.own, realm.own), tags(identity.all, realm.all)))
    }

    /// Predicts a new object's gantrycd tags on the assumption that unknown tags set none, as is
    /// nearly always the case. Returns `None` if no such assumption is needed or possible.
    pub(crate) fn assumed_tags(&self) -> Option<(RowTags, RowTags)> {
        if self.planned_tags(None) != Err(PlanReason::UnknownTags) {
            return None;
        }
        let defaults = self.provider.default_tags.without_unknown()?;
        self.own_tags.without_unknown()?.planned_over(&defaults)
    }

    fn planned_tag(
        &self,
        tag: &TagSelector,
        updated: Option<&UpdatedObject>,
    ) -> Result<TagValues, PlanReason> {
        if self.provider.ignored_tags.matching_entry(tag.key).is_some() {
            return Ok(TagValues::default());
        }
        let values = match updated {
            Some(object) => self.updated_tag(tag, object),
            None => self.configured_tag(tag),
        };
        match values.ok_or(PlanReason::UnknownTags)? {
            values if values.all.is_none() || !self.provider.ignored_tags.may_ignore(tag.key) => {
                Ok(values)
            }
            _ => Err(PlanReason::IgnoresTags),
        }
    }

    fn configured_tag(&self, tag: &TagSelector) -> Option<TagValues> {
        self.over_default(tag, (tag.configured)(&self.own_tags).planned_value()?)
    }

    fn over_default(&self, tag: &TagSelector, own: Option<ArcStr>) -> Option<TagValues> {
        let all = match &own {
            Some(_) => own.clone(),
            None => (tag.configured)(&self.provider.default_tags).planned_value()?,
        };
        Some(TagValues { own, all })
    }

    /// Predicts a tag's values after the refresh, or returns `None` if they are unknown.
    fn refreshed_tag(&self, tag: &TagSelector, recorded: &RowAttributes) -> Option<TagValues> {
        let mut own = recorded.tags.as_deref().and_then(tag.recorded);
        let all = own
            .clone()
            .or(recorded.tags_all.as_deref().and_then(tag.recorded));
        if own != all && all != (tag.configured)(&self.provider.default_tags).planned_value()? {
            own.clone_from(&all);
        }
        Some(TagValues { own, all })
    }

    fn updated_tag(&self, tag: &TagSelector, object: &UpdatedObject) -> Option<TagValues> {
        let configured = self.configured_tag(tag);
        let refreshed = || self.refreshed_tag(tag, object.recorded);
        let keeps_own = is_ignored(object.block, self.scheme.own, tag.key);
        let keeps_all = is_ignored(object.block, self.scheme.sent, tag.key);
        let kept = match (keeps_own?, keeps_all?) {
            (false, false) => return configured,
            (true, false) => self.over_default(tag, refreshed()?.own)?,
            // If the object has an empty tag, a new default tag is applied anyway, so the result is
            // only known if the default makes no difference.
            (true, true) => refreshed().filter(|values| {
                self.over_default(tag, values.own.clone()).as_ref() == Some(values)
            })?,
            // The plan shows a new value in `tags`, but the apply may not write it, so the result
            // is only known if the value is unchanged.
            (false, true) => refreshed()
                .filter(|values| Some(&values.own) == configured.as_ref().map(|it| &it.own))?,
        };
        // If any tag changes while one is empty, the provider applies the configured tags. We don't
        // store the values of non-gantrycd tags, so we can't tell whether any change.
        (Some(&kept) == configured.as_ref() || !(object.may_have_empty_tag)()).then_some(kept)
    }
}

/// Whether `ignore_changes` covers `key` within `attribute`, or `None` if we can't tell.
fn is_ignored(block: &MergedBlock, attribute: &str, key: &str) -> Option<bool> {
    if block.ignore_changes_entry(attribute, key).is_some() {
        return Some(true);
    }
    let is_unknown =
        block.may_ignore_changes(&|name, part| name == attribute && part == IgnoredPart::Unknown);
    (!is_unknown).then_some(false)
}

/// Whether a resource's `ignore_changes` may cover a gantrycd tag, through either the whole tag map
/// or that tag's entry.
pub fn may_ignore_tag_changes(resource: &MergedBlock) -> bool {
    let scheme = resource.tag_scheme();
    resource.may_ignore_changes(&|name, part| {
        (name == scheme.own || name == scheme.sent)
            && match part {
                IgnoredPart::All | IgnoredPart::Unknown => true,
                IgnoredPart::Entry(key) => scheme.keys().contains(&key),
                IgnoredPart::Attribute(_) => false,
            }
    })
}

pub(crate) fn has_gantrycd_tag(row: &StateRow) -> bool {
    let attributes = &row.attributes;
    let mut tags = attributes.tags.iter().chain(&attributes.tags_all);
    tags.any(|tags| **tags != RowTags::default())
}
