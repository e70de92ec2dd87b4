//! Finds the *mentions* of a resource instance in the state: hashes of the IDs and names in its
//! attributes that may refer to other objects, such as a `subnet_id`. They reveal that one stack
//! depends on an object managed by another.
//!
//! Candidates are collected while the JSON is streamed. Once the resource type is known,
//! `CandidateMentions::select` separates the real mentions from the resource's own IDs and names,
//! and records both.

use compact_str::CompactString;
use gantrycd_identity::mention::{
    FoundId, IdFinder, RecordedTexts, ReferringType, can_mention, find_own_ids, has_objects,
    is_found_object, is_hint,
};
use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::search::SearchType;
use gantrycd_identity::{Address, IdHash, Mention, MentionKind, Mode, ResourceType, RowAttributes};
use serde::de::MapAccess;
use smallvec::SmallVec;

use super::interner::Interner;

/// The IDs and names found in a resource's attributes, collected before its type is known.
#[derive(Default)]
pub(super) struct CandidateMentions {
    ids: Vec<FoundId>,
    /// The top-level attributes that contributed to `ids`, each with the index just past its last
    /// entry.
    attributes: SmallVec<(CompactString, usize), 16>,
}

impl CandidateMentions {
    /// Scans the next value in `object` for IDs and names, and returns whether it is null.
    #[inline]
    pub(super) fn read_value<'de, A: MapAccess<'de>>(
        &mut self,
        attribute: &str,
        object: &mut A,
    ) -> Result<bool, A::Error> {
        let start = self.ids.len();
        let is_null = object.next_value_seed(IdFinder::new(&mut self.ids))?;
        self.name_new_ids(attribute, start);
        Ok(is_null)
    }

    /// Scans a value in `attributes_flat`, where the key is a path such as `rule.0.target`.
    pub(super) fn read_flat_value<'de, A: MapAccess<'de>>(
        &mut self,
        path: &str,
        object: &mut A,
    ) -> Result<(), A::Error> {
        let start = self.ids.len();
        object.next_value_seed(IdFinder::new(&mut self.ids))?;
        let mut steps = path.split('.');
        let attribute = steps.next().unwrap_or_default();
        for key in steps.rev().filter(|step| step.parse::<u64>().is_err()) {
            IdFinder::new(&mut self.ids).finish_member(key, start);
        }
        self.name_new_ids(attribute, start);
        Ok(())
    }

    pub(super) fn add(&mut self, attribute: &str, ids: &mut Vec<FoundId>) {
        let start = self.ids.len();
        self.ids.append(ids);
        self.name_new_ids(attribute, start);
    }

    #[inline]
    fn name_new_ids(&mut self, attribute: &str, start: usize) {
        if self.ids.len() > start {
            self.attributes.push((attribute.into(), self.ids.len()));
        }
    }

    /// Iterates over the IDs and names, each paired with its top-level attribute.
    fn list(&self) -> impl Iterator<Item = (&str, &FoundId)> {
        let mut start = 0;
        self.attributes.iter().flat_map(move |(attribute, end)| {
            let ids = &self.ids[std::mem::replace(&mut start, *end)..*end];
            ids.iter().map(move |found| (attribute.as_str(), found))
        })
    }

    /// Returns the hashes of all names in the attributes that `is_wanted` accepts, including names
    /// that won't be stored.
    pub(super) fn names_in(
        &self,
        is_wanted: impl Fn(&str) -> bool,
    ) -> impl Iterator<Item = IdHash> {
        let names = self
            .list()
            .filter(move |it| !it.1.is_id() && is_wanted(it.0));
        names.map(|(_, found)| found.id)
    }

    /// Fills in the mentions, own names and additional IDs of the resource at `address`. `texts`
    /// holds the name and value of each string attribute that hasn't been scanned yet.
    pub(super) fn select(
        &self,
        address: &Address,
        texts: &[(&str, &str)],
        attributes: &mut RowAttributes,
        interner: &mut Interner,
    ) {
        let resource_type = &*address.resource_type;
        if !has_objects(resource_type)
            && !self
                .attributes
                .iter()
                .any(|it| is_hint(resource_type, &it.0))
        {
            return;
        }
        let mut further = Self::default();
        // A managed resource's `arn` is normally its own ID, and scanning it is slow.
        let is_searched =
            |name| name != "arn" || address.mode == Mode::Data || can_mention(resource_type, name);
        for (attribute, text) in texts.iter().filter(|(name, _)| is_searched(*name)) {
            further.add(attribute, &mut IdFinder::search_text(text));
        }
        let found: SmallVec<_, 32> = self.list().chain(further.list()).collect();
        let rules = ReferringType::new(address.mode, resource_type);
        let Mentions { all, mut stored } = list_mentions(address, &rules, &found, interner);
        if address.mode == Mode::Managed {
            let find_text = |name| Some(texts.iter().find(|it| it.0 == name)?.1);
            let recorded = RecordedTexts {
                rules: &rules,
                found: &found,
                ids: ["id", "arn"].map(find_text),
            };
            attributes.names = recorded.list_names(&all, |path| interner.intern_text(path));
            add_further_ids(address, attributes, recorded.list_further_ids(&all));
            drop_own_ids(address, attributes, &mut stored);
        }
        stored.sort_unstable();
        stored.dedup();
        attributes.mentions = stored[..].into();
    }
}

type MentionList = SmallVec<Mention, 8>;

#[derive(Default)]
struct Mentions {
    /// Every mention, including those that can't be stored. They show which parts of the resource's
    /// ID belong to other objects.
    all: MentionList,
    stored: MentionList,
}

impl Mentions {
    fn push(&mut self, mention: Mention, is_stored: bool) {
        if is_stored {
            self.stored.push(mention.clone());
        }
        self.all.push(mention);
    }
}

fn list_mentions(
    address: &Address,
    rules: &ReferringType,
    found: &[(&str, &FoundId)],
    interner: &mut Interner,
) -> Mentions {
    let resource_type = &*address.resource_type;
    let mut mentions = Mentions::default();
    let is_list = SearchType::find(resource_type).is_some_and(|search| search.is_list);
    for of_attribute in found.chunk_by(|a, b| a.0 == b.0) {
        let attribute = of_attribute[0].0;
        let is_result = address.mode == Mode::Data && is_found_object(attribute);
        if address.mode == Mode::Managed
            && !can_mention(resource_type, attribute)
            && !is_hint(resource_type, attribute)
        {
            continue;
        }
        for (_, found) in of_attribute {
            if let Some(path) = rules.find_nested_hint(attribute, found) {
                let hint = Mention {
                    id: found.id,
                    attribute: interner.intern_text(&path),
                    kind: MentionKind::Use,
                    target_types: None,
                };
                mentions.push(hint, true);
            }
            // A data source copies all attributes of the object it found, and those aren't its own
            // references. Only a top-level name could be one of its arguments.
            let is_copy = match address.mode {
                Mode::Managed => false,
                // A lookup that returns a list has the region as its `id`.
                Mode::Data if is_result => is_list && !found.is_id(),
                Mode::Data => found.is_id() || !found.key.is_empty() || !can_mention("", attribute),
            };
            if !is_copy && let Some((kind, target_types)) = rules.read_mention(attribute, found) {
                let mention = Mention {
                    id: found.id,
                    attribute: interner.intern_text(attribute),
                    kind,
                    target_types,
                };
                mentions.push(mention, rules.may_store(attribute, found));
            }
        }
    }
    mentions
}

fn add_further_ids(address: &Address, attributes: &mut RowAttributes, mut ids: Vec<IdHash>) {
    if ids.is_empty() {
        return;
    }
    let shown = find_own_ids(address, attributes);
    ids.retain(|id| !shown.contains(id));
    ids.extend(&attributes.further_ids);
    ids.sort_unstable();
    ids.dedup();
    attributes.further_ids = ids.into();
}

/// Drops the mentions that refer to the resource's own object, since many attributes repeat its ID
/// or name.
fn drop_own_ids(address: &Address, attributes: &RowAttributes, mentions: &mut MentionList) {
    if mentions.is_empty() {
        return;
    }
    let own = find_own_ids(address, attributes);
    let names = &ResourceType::find(&address.resource_type).names;
    mentions.retain(|it| {
        if it.is_bare_text() {
            return attributes.names.iter().all(|name| name.id != it.id);
        }
        // If the resource's own ID appears in an attribute like `subnet_id`, it has borrowed the
        // subnet's ID, so the mention is real.
        !own.contains(&it.id)
            || refers_to_other_object(address, &it.attribute) && !names.contains(&&*it.attribute)
    });
}

/// Whether an `*_id` attribute refers to a different object than the one its resource creates.
fn refers_to_other_object(address: &Address, attribute: &str) -> bool {
    let resource_type = &address.resource_type;
    attribute.ends_with("_id")
        && (!is_name_argument(resource_type, attribute)
            || ResourceType::find(resource_type).is_only_adopted())
}
