//! Evaluates attributes that a provider normally computes during the plan or apply, where the
//! configuration and state are enough to determine them. Examples are the current account and
//! region, `tags_all`, and another stack's outputs.
//!
//! ```hcl
//! provider "aws" { region = "eu-west-1" }
//! data "aws_region" "current" {}
//! resource "aws_s3_bucket" "logs" { bucket = "logs-${data.aws_region.current.region}" }
//! ```
//!
//! The data source just reports the region from the provider block, so the bucket is named
//! `logs-eu-west-1`.

use gantrycd_identity::{DefaultTagsSyntax, Mode, PlacementPart, ResourceType, TagScheme};
use gantrycd_language::eval::{Type, Value, ValueData};

use super::output_sources::OutputSource;
use super::tag_support::takes_tags;
use super::{BlockInstance, Evaluation, ResolvedProviderBlock};

/// The attributes of a data source type that [`Evaluation::computed_attribute`] can evaluate.
pub(super) fn computed_attributes(data_type: &str) -> &'static [&'static str] {
    if let Some(source) = OutputSource::from_type(data_type) {
        return source.attributes();
    }
    let source = ResourceType::find(data_type).placement.as_ref();
    source.map_or(&[], |it| &it.attributes)
}

impl Evaluation<'_> {
    /// Evaluates an attribute that the block doesn't set, if we can tell what the provider computes
    /// for it.
    pub(crate) fn computed_attribute(&self, resource: &BlockInstance, name: &str) -> Option<Value> {
        if self.followed_addresses.is_some()
            && let Some(address) = self.address_attribute(resource, name)
        {
            return Some(address);
        }
        let recorded = self.recorded_attribute(resource, name);
        if let Some(value) = recorded.or_else(|| self.referenced_attribute(resource, name)) {
            return Some(value);
        }
        let (mode, resource_type, _) = resource.block.base().resource()?;
        if mode == Mode::Managed {
            let scheme = TagScheme::for_type(resource_type);
            let may_be_ignored = |map| resource.block.may_ignore_part_of(map);
            let is_known = scheme.all == Some(name)
                && !may_be_ignored(scheme.own)
                && !may_be_ignored(scheme.sent);
            return is_known.then(|| self.merge_tags(resource, resource_type))?;
        }
        if let Some(outputs) = self.remote_outputs(resource, name) {
            return Some(outputs);
        }
        let known = ResourceType::find(resource_type);
        if known.passed_values.contains(&name) {
            return self.parameter_value(resource);
        }
        let source = known.placement.as_ref()?;
        if !source.attributes.contains(&name)
            || source
                .selectors
                .iter()
                .any(|it| !self.argument(resource, it).is_null())
        {
            return None;
        }
        let provider = self.placed_provider(resource)?;
        let value = match source.part {
            PlacementPart::Account => self.placement(&provider, source.part),
            // The names of many existing objects contain parts such as the region, so use the
            // cheaper lookup to avoid slowing down every edit.
            _ => self.stack_wide_placement(&provider, source.part),
        };
        let value = value.or_else(|| self.guess_placement(source.part))?;
        let prefix = if name == "id" { &source.id_prefix } else { "" };
        Some(Value::text(&format!("{prefix}{value}")))
    }

    /// Evaluates the default tags that a provider block sets.
    pub(crate) fn default_tags(&self, provider: &BlockInstance, scheme: &TagScheme) -> Value {
        match scheme.defaults {
            DefaultTagsSyntax::Block => {
                self.nested_argument(provider, scheme.defaults_name(), scheme.own)
            }
            DefaultTagsSyntax::Argument(name) => self.argument(provider, name),
            DefaultTagsSyntax::None => Value::null(Type::Unknown),
        }
    }

    /// Merges the provider's default tags with the resource's own tags, which take precedence.
    /// Returns `None` if the provider may ignore any tags, or if some are unknown or sensitive.
    pub(crate) fn merge_tags(
        &self,
        resource: &BlockInstance,
        resource_type: &str,
    ) -> Option<Value> {
        let scheme = TagScheme::for_type(resource_type);
        let provider = self.placed_provider(resource)?;
        if !scheme.is_merge_known || !takes_tags(self.stack, resource_type, &provider.source)? {
            return None;
        }
        let inherit = || self.inherited_tags(resource, scheme).filter(are_known_tags);
        let inherited = self.compute_once(
            &self.placements.inherited_tags,
            provider.key.clone(),
            inherit,
        )?;
        let own = Some(self.argument(resource, scheme.own)).filter(are_known_tags)?;
        let entries = inherited.entries().iter().chain(own.entries());
        let entries = entries.filter(|entry| !entry.value.is_null());
        Some(Value::partial(entries.cloned().collect(), false))
    }

    /// Evaluates the default tags of a resource's provider. Returns `None` if the provider block is
    /// unknown or may set `ignore_tags`.
    fn inherited_tags(&self, resource: &BlockInstance, scheme: &TagScheme) -> Option<Value> {
        let wanted = self.provider_of(resource);
        match self.resolve_provider_block(resource.module_instance, wanted.as_ref()) {
            ResolvedProviderBlock::Known(block) => {
                let is_unset = |name| self.nested_argument(&block, "ignore_tags", name).is_null();
                let ignores_no_tags = is_unset("keys") && is_unset("key_prefixes");
                ignores_no_tags.then(|| self.default_tags(&block, scheme))
            }
            ResolvedProviderBlock::Implicit => Some(Value::null(Type::Unknown)),
            ResolvedProviderBlock::Unknown => None,
        }
    }
}

/// Whether a value is null, or a map in which every tag is known and not sensitive.
fn are_known_tags(tags: &Value) -> bool {
    matches!(
        tags.data,
        ValueData::Object(_) | ValueData::Map(..) | ValueData::Null(_)
    ) && (tags.children()).all(|tag| tag.is_null() || tag.as_text().is_some())
        && !tags.all_marks().is_sensitive()
}
