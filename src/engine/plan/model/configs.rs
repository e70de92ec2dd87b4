//! The evaluated tags of resources and provider blocks.
//!
//! A gantrycd tag in the `tags` of a resource wins over one in `default_tags` of its provider.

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
    /// Its row, if it has one.
    pub row: Option<RowId>,
    /// The spelling of its tags.
    pub scheme: &'static TagScheme,
    /// The resource's own tags.
    pub own_tags: Arc<SectionTags>,
    /// The gantrycd tags in `tag` blocks, which have no effect.
    pub block_tags: Box<[(&'static str, Tag)]>,
    pub provider: Arc<ServingProvider>,
}

impl ResourceConfig {
    /// The identity tag that counts: its own before the default one.
    pub fn identity_tag(&self) -> &Tag {
        if self.own_tags.identity.is_absent() {
            &self.provider.default_tags.identity
        } else {
            &self.own_tags.identity
        }
    }

    /// The gantrycd tags in its `tags` argument and in its tag blocks, with their keys.
    pub fn written_tags(&self) -> impl Iterator<Item = (&'static str, &Tag)> {
        let in_blocks = self.block_tags.iter().map(|(key, tag)| (*key, tag));
        self.own_tags
            .with_keys(self.scheme)
            .into_iter()
            .chain(in_blocks)
    }

    /// The realm tag that counts: its own before the default one.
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
    /// The spelling of its tags.
    pub scheme: &'static TagScheme,
    pub default_tags: Arc<SectionTags>,
    pub ignored_tags: Arc<IgnoredTags>,
    /// Its first endpoint that is an emulator.
    pub emulator: Option<(Arc<str>, Location)>,
    /// The full source of the provider, if it is known.
    pub source: Option<Arc<str>>,
}

/// The provider configuration that serves a resource.
#[derive(Debug)]
pub struct ServingProvider {
    pub default_tags: Arc<SectionTags>,
    /// `None` for the default configuration without a block.
    pub block: Option<BlockRef>,
    /// Its `ignore_tags`.
    pub ignored_tags: Arc<IgnoredTags>,
    /// The full source of the provider, if it is known.
    pub source: Option<Arc<str>>,
}
