//! The identity rules that providers share, and helpers for writing a provider's own rules.
//!
//! Most of these handle gantrycd's tags: opting out, rejecting an ID in the default tags,
//! validating the realm (an optional tag value that tells apart objects with equal IDs), and
//! declaring an ID. Providers put them at the start of their `RULES`, so that the user's tags take
//! precedence over the ID recorded in the state.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_language::eval::{HoleKind, has_hole_of};

use crate::{
    ConsultedSection, Declaration, IdOrigin, Identity, IdentityResult, IdentityRule, NoIdentity,
    RowAttributes, RowTags, RuleInput, SENSITIVE, Section, SectionValue,
};

pub(crate) const OPT_OUT_TAG: IdentityRule = IdentityRule {
    name: "opt-out-tag",
    question: |scheme| format!("Does its identity {} opt it out?", scheme.noun),
    consulted_sections: |input| input.consulted_tags(input.scheme.identity_key),
    apply: |input| {
        let opts_out = input.declaration().opts_out();
        opts_out.then_some(Err(NoIdentity::OptedOutByTag(input.scheme)))
    },
};

pub(crate) const DEFAULT_TAGS_ID: IdentityRule = IdentityRule {
    name: "default-tags-id",
    question: |scheme| format!("Is its ID declared only in `{}`?", scheme.defaults_name()),
    consulted_sections: |input| input.consulted_tags(input.scheme.identity_key),
    apply: |input| {
        let is_in_default_tags = input.declaration().has_id_in_default_tags();
        is_in_default_tags.then_some(Err(NoIdentity::IdentityInDefaultTags(input.scheme)))
    },
};

pub(crate) const REALM: IdentityRule = IdentityRule {
    name: "realm",
    question: |_| "Is its realm malformed?".into(),
    consulted_sections: |input| input.consulted_tags(input.scheme.realm_key),
    apply: |input| Some(Err(input.declaration().realm(input.scheme).err()?)),
};

pub(crate) const DECLARED_ID: IdentityRule = IdentityRule {
    name: "declared-id",
    question: |scheme| format!("Does its own {} declare an ID?", scheme.noun),
    consulted_sections: |input| input.consulted_tags(input.scheme.identity_key),
    apply: |input| {
        let id = input.declaration().id()?;
        Some(input.identity_with_realm(id.into(), IdOrigin::Declared))
    },
};

pub(crate) const FOREIGN_ID: IdentityRule = IdentityRule {
    name: "foreign-id",
    question: |_| "Can other resources share its ID?".into(),
    consulted_sections: |input| vec![input.consulted_type()],
    apply: |input| {
        Some(Err(NoIdentity::ForeignId(
            input.known_type.foreign_id?.into(),
        )))
    },
};

/// Rejects values that can't identify a single object in any cloud: sensitive values, and those
/// with wildcards, placeholders, control characters or surrounding whitespace.
pub(crate) fn check_literal(text: &str) -> Result<(), &'static str> {
    // Fast path for most IDs. Unlike `all`, `fold` doesn't short-circuit, so the compiler can
    // vectorize it.
    let is_usual =
        |byte: u8| byte.is_ascii_alphanumeric() | matches!(byte, b':' | b'/' | b'-' | b'_');
    if text.bytes().fold(true, |all, byte| all & is_usual(byte)) {
        return Ok(());
    }
    if text == SENSITIVE {
        return Err("its value is sensitive");
    }
    if text.trim() != text || text.contains(char::is_control) {
        return Err("it has leading or trailing whitespace, or contains a control character");
    }
    if text.contains(['*', '?', '{', '}', '<', '>'])
        || text.contains("...")
        || has_hole_of(HoleKind::Lookup, text)
    {
        return Err("it contains a wildcard or a placeholder");
    }
    Ok(())
}

impl RuleInput<'_> {
    pub(crate) fn resource_type(&self) -> &str {
        &self.row.address.resource_type
    }

    /// Returns an attribute's value, unless it is absent, null or empty.
    pub(crate) fn attribute(&self, name: &str) -> Option<&ArcStr> {
        self.row.attributes.text(name).filter(|it| !it.is_empty())
    }

    /// Builds an identity from an attribute. `parse` converts the value to an ID, or rejects it
    /// with a reason.
    pub(crate) fn identity_from_id(
        &self,
        attribute: &str,
        parse: impl Fn(&ArcStr) -> Result<ArcStr, &'static str>,
    ) -> IdentityResult {
        let value = self.attribute(attribute).ok_or(NoIdentity::NoId)?;
        let id = check_literal(value).and_then(|()| parse(value));
        self.discovered(id.map_err(|reason| NoIdentity::UnanchoredId(reason.into()))?)
    }

    /// Builds an identity from an ID that the provider recorded, adding the resource's declared
    /// realm.
    pub(crate) fn discovered(&self, id: ArcStr) -> IdentityResult {
        self.identity_with_realm(id, IdOrigin::Discovered)
    }

    pub(crate) fn consulted_type(&self) -> ConsultedSection {
        ConsultedSection::new("type", Some(self.resource_type()), "")
    }

    pub(crate) fn consulted_attribute(&self, name: &'static str) -> ConsultedSection {
        let value = self.attribute(name).map(ArcStr::as_str);
        ConsultedSection::new(name, value, "absent, null or empty")
    }

    fn identity_with_realm(&self, id: ArcStr, origin: IdOrigin) -> IdentityResult {
        let realm = self.declaration().realm(self.scheme)?;
        Ok(Identity { id, realm, origin })
    }

    fn has_unread_tags(&self) -> bool {
        self.scheme.own_needs_all && self.row.attributes.tags_all.is_none()
    }

    fn declaration(&self) -> Declaration<'_> {
        if self.has_unread_tags() {
            return Declaration::default();
        }
        let RowAttributes { tags, tags_all, .. } = &self.row.attributes;
        Declaration::overlay(tags.as_deref(), tags_all.as_deref())
    }

    /// Reports a tag's value in the resource's own tags and in its merged tags (such as
    /// `tags_all`), marking the one that takes effect.
    fn consulted_tags(&self, key: &'static str) -> Vec<ConsultedSection> {
        let RowAttributes { tags, tags_all, .. } = &self.row.attributes;
        if self.has_unread_tags() {
            let reason = &format!(
                "not used: the resource has no `{}`",
                self.scheme.all.unwrap_or(self.scheme.own)
            );
            return vec![ConsultedSection::new(self.scheme.own, None, reason)];
        }
        let noun = self.scheme.noun;
        let is_identity = key == self.scheme.identity_key;
        let Declaration { identity, realm } = self.declaration();
        let declared = if is_identity { identity } else { realm };
        let section = |section, tags: &Option<Arc<RowTags>>, source| {
            let (value, absent) = match tags {
                Some(tags) if is_identity => {
                    (tags.identity.as_deref(), format!("no identity {noun}"))
                }
                Some(tags) => (tags.realm.as_deref(), format!("no realm {noun}")),
                None => (None, "absent or null".to_owned()),
            };
            ConsultedSection {
                section,
                key: Some(key),
                value: SectionValue::new(value, &absent),
                is_decisive: declared.is_some_and(|(_, counted)| counted == source),
            }
        };
        let own = section(self.scheme.own, tags, Section::Own);
        let all = self
            .scheme
            .all
            .map(|name| section(name, tags_all, Section::Default));
        [own].into_iter().chain(all).collect()
    }
}
