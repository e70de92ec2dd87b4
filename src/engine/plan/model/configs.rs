//! The evaluated tags of resources and provider blocks.
//!
//! Two gantrycd tags can override a resource's identity: the identity tag sets its ID, and the
//! realm tag sets the namespace for that ID. Either may appear in the resource's own `tags` or in
//! its provider's `default_tags`, and the resource's own tag takes precedence.

use std::sync::Arc;

use gantrycd_identity::TagScheme;
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::{NodeId, ResourceId, RowId};
use gantrycd_language::eval::Location;

use super::ignored_tags::IgnoredTags;
use super::tags::{SectionTags, Tag};

/// The evaluated tags of one resource instance.
#[derive(Clone, Debug)]
pub struct ResourceConfig {
    pub resource_id: ResourceId,
    /// The instance's row in the planned stack, if it has one.
    pub row: Option<RowId>,
    /// The names that the provider uses for tag attributes and gantrycd tag keys.
    pub scheme: &'static TagScheme,
    /// The tags set on the resource itself, excluding provider defaults.
    pub own_tags: Arc<SectionTags>,
    /// The gantrycd tags written in `tag` blocks, where they have no effect.
    pub block_tags: Box<[(&'static str, Tag)]>,
    pub provider: Arc<ServingProvider>,
}

impl ResourceConfig {
    /// The effective identity tag: the resource's own, or else the provider's default.
    pub fn identity_tag(&self) -> &Tag {
        if self.own_tags.identity.is_absent() {
            &self.provider.default_tags.identity
        } else {
            &self.own_tags.identity
        }
    }

    /// Iterates over the gantrycd tags in the resource's `tags` argument and `tag` blocks, along
    /// with their keys.
    pub fn written_tags(&self) -> impl Iterator<Item = (&'static str, &Tag)> {
        let in_blocks = self.block_tags.iter().map(|(key, tag)| (*key, tag));
        self.own_tags
            .with_keys(self.scheme)
            .into_iter()
            .chain(in_blocks)
    }

    /// The effective realm tag: the resource's own, or else the provider's default.
    pub fn realm_tag(&self) -> &Tag {
        if self.own_tags.realm.is_absent() {
            &self.provider.default_tags.realm
        } else {
            &self.own_tags.realm
        }
    }
}

/// The evaluated tags of one provider block.
#[derive(Clone, Debug)]
pub struct ProviderConfig {
    pub module_node: NodeId,
    pub block: BlockRef,
    /// The names that the provider uses for tag attributes and gantrycd tag keys.
    pub scheme: &'static TagScheme,
    pub default_tags: Arc<SectionTags>,
    pub ignored_tags: Arc<IgnoredTags>,
    /// The first of the block's endpoints that points to an emulator, and its location.
    pub emulator: Option<(Arc<str>, Location)>,
    /// The provider's fully qualified source address, if known.
    pub source: Option<Arc<str>>,
}

/// The tag settings of the provider configuration that a resource uses.
#[derive(Debug)]
pub struct ServingProvider {
    pub default_tags: Arc<SectionTags>,
    /// The provider block, or `None` for an implicit default configuration.
    pub block: Option<BlockRef>,
    /// The provider's `ignore_tags` settings.
    pub ignored_tags: Arc<IgnoredTags>,
    /// The provider's fully qualified source address, if known.
    pub source: Option<Arc<str>>,
}
