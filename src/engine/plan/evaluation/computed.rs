//! Attributes that a provider computes, where configuration and state make them certain: its
//! placement, and the map of all tags.

use crate::engine::plan::tag_support::takes_tags;
use crate::identity::{DefaultTagsSyntax, Mode, PlacementPart, ResourceType, TagScheme};
use crate::language::eval::{Type, Value, ValueData};

use super::{BlockInstance, Evaluation, ServingBlock};

/// The attributes of a data source that [`Evaluation::computed_attribute`] knows.
pub(super) fn computed_attributes(data_type: &str) -> &'static [&'static str] {
    let source = ResourceType::find(data_type).placement.as_ref();
    source.map_or(&[], |it| &it.attributes)
}

impl Evaluation<'_> {
    /// An attribute that the block does not set, but that the provider certainly computes.
    pub(in crate::engine::plan) fn computed_attribute(
        &self,
        resource: &BlockInstance,
        name: &str,
    ) -> Option<Value> {
        if let Some(value) = self.referenced_attribute(resource, name) {
            return Some(value);
        }
        let (mode, resource_type, _) = resource.block.base().resource()?;
        if mode == Mode::Managed {
            let scheme = TagScheme::for_type(resource_type);
            let is_known = scheme.all == Some(name) && scheme.is_merge_known;
            return is_known.then(|| self.all_tags(resource, resource_type, scheme))?;
        }
        let source = ResourceType::find(resource_type).placement.as_ref()?;
        if !source.attributes.contains(&name)
            || source
                .selectors
                .iter()
                .any(|it| resource.block.attribute(it).is_some())
        {
            return None;
        }
        let provider = self.placed_provider(resource)?;
        let value = match source.part {
            PlacementPart::Account => self.placement(&provider, source.part),
            // Many names of existing objects contain these, and must not make every edit slow.
            _ => self.evident_placement(&provider, source.part),
        };
        Some(Value::text(&value?))
    }

    /// The default tags that a provider block sets.
    pub(in crate::engine::plan) fn default_tags(
        &self,
        provider: &BlockInstance,
        scheme: &TagScheme,
    ) -> Value {
        match scheme.defaults {
            DefaultTagsSyntax::Block => {
                self.nested_argument(provider, scheme.defaults_name(), scheme.own)
            }
            DefaultTagsSyntax::Argument(name) => self.argument(provider, name),
            DefaultTagsSyntax::None => Value::null(Type::Unknown),
        }
    }

    /// Merges the default tags with the resource's own tags, which win. `None` if tags may be
    /// ignored.
    fn all_tags(
        &self,
        resource: &BlockInstance,
        resource_type: &str,
        scheme: &TagScheme,
    ) -> Option<Value> {
        let source = &self.placed_provider(resource)?.source;
        let block = resource.block;
        if !takes_tags(self.stack, resource_type, source)?
            || block.may_ignore_changes(&|name, _| name == scheme.own || name == scheme.sent)
        {
            return None;
        }
        let wanted = self.provider_of(resource);
        let default = match self.serving_block(resource.module_instance, wanted.as_ref()) {
            ServingBlock::Known(provider) if !provider.block.has_blocks(&["ignore_tags"]) => {
                Some(self.default_tags(&provider, scheme))
            }
            ServingBlock::Implicit => None,
            _ => return None,
        };
        let mut entries = Vec::new();
        for tags in default
            .into_iter()
            .chain([self.argument(resource, scheme.own)])
        {
            let is_map = matches!(tags.data, ValueData::Object(_) | ValueData::Map(..));
            if !(is_map || tags.is_null())
                || !tags
                    .children()
                    .all(|tag| tag.is_null() || tag.as_text().is_some())
                || tags.all_marks().is_sensitive()
            {
                return None;
            }
            entries.extend(
                tags.entries()
                    .iter()
                    .filter(|it| !it.value.is_null())
                    .cloned(),
            );
        }
        Some(Value::partial(entries, false))
    }
}
