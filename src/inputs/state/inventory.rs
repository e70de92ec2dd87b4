//! Parses an *inventory*: the JSON list of one stack's resources that `gantrycd-ls refresh` caches
//! instead of the real state. Other tools can write one too.
//!
//! `refresh` stores the attributes that determine each resource's identity, so the identity is
//! recomputed just as it is for real state. For an entry without attributes, we trust the identity
//! that the inventory records (its `RowVerdict`). An entry that contradicts itself, or has values
//! that this release doesn't recognize, is counted as malformed.
//!
//! An identity is an ID plus an optional *realm*, a tag value that tells apart objects with equal
//! IDs.

use std::time::{Duration, UNIX_EPOCH};

use arcstr::ArcStr;
use compact_str::CompactString;
use gantrycd_identity::mention::{NameForm, OwnName, TargetTypes};
use gantrycd_identity::replacement::ReplacementTable;
use gantrycd_identity::search::Property;
use gantrycd_identity::{
    Address, IdHash, IdOrigin, Identity, Mention, MentionKind, Mode, NoIdentity, Realm, StateRow,
    TagScheme,
};
use serde::Deserialize as _;
use serde::de::IgnoredAny;

use super::argument_paths::ArgumentPaths;
use super::attributes::{CandidateAttributes, ScalarMap, TerraformIdentity};
use super::interner::Interner;
use super::inventory_facts::{InventoryFact, find_missing_values};
use super::json::{Field, FromJson, json_object};
use super::kept_attributes::KeptAttributes;
use super::outputs::{ListedOutputs, OutputShapes};
use super::rows::ReadRows;
use super::v4::deposed_key;
use super::{FileFault, RecordedRow, State, StateFormat, StoredAddress};

/// The inventory format version. Adding an [`InventoryFact`] doesn't change it.
pub(super) const VERSION: u64 = 1;

/// The format version for an inventory with `no_state`. It differs so that older releases reject
/// the file instead of reading it as the empty state of a destroyed stack.
pub(super) const NO_STATE_VERSION: u64 = 2;

/// The identity that an inventory records for a resource instance.
#[derive(Clone, Debug)]
pub struct RowVerdict {
    /// The instance's identity, or the reason it has none.
    pub identity: Result<Identity, NoIdentity>,
    /// For a data source, the identity of the object that it reads.
    pub looks_up: Option<Identity>,
    /// Whether this only records an opt-out by an ignore comment, for an entry that does have
    /// attributes.
    pub is_by_comment: bool,
}

impl RowVerdict {
    pub(super) fn by_comment() -> Self {
        Self {
            identity: Err(NoIdentity::OptedOutByComment),
            looks_up: None,
            is_by_comment: true,
        }
    }
}

json_object! {
    pub(super) struct Inventory {
        name: Field<Box<str>> = "name",
        cached_at: Field<u64> = "cached_at",
        first_cached_at: Field<u64> = "first_cached_at",
        is_outdated: Field<bool> = "outdated",
        checksum: Option<IgnoredAny> = "checksum",
        backend: Field<InventoryBackend> = "backend",
        is_absent: Field<bool> = "no_state",
        state: Field<InventorySource> = "state",
        resources: Field<Vec<Field<Box<InventoryRow>>>> = "resources",
        outputs: Field<ListedOutputs> = "outputs",
        output_shapes: serde_json::Value = "output_shapes",
        passed_values: serde_json::Value = "passed_values",
        kept_attributes: serde_json::Value = "kept_attributes",
        argument_tables: Field<u64> = "argument_tables",
        argument_paths: serde_json::Value = "argument_paths",
        facts: Field<Vec<Field<ArcStr>>> = "facts",
        /// The number of resource instances that the writer couldn't read in the original state.
        malformed_rows: Field<u64> = "malformed_resources",
    }
}

json_object! {
    /// The state that the inventory was made from.
    struct InventorySource {
        serial: Field<u64> = "serial",
        lineage: Field<Box<str>> = "lineage",
    }
}

json_object! {
    struct InventoryBackend {
        address: Field<Box<str>> = "address",
        digest: Field<Box<str>> = "digest",
    }
}

json_object! {
    struct InventoryRow {
        address: Field<ArcStr> = "address",
        mode: Field<Mode> = "mode",
        resource_type: Field<ArcStr> = "type",
        provider: Field<ArcStr> = "provider",
        provider_block: Field<ArcStr> = "provider_block",
        id: Field<ArcStr> = "cloud_identity_id",
        realm: Field<ArcStr> = "cloud_identity_realm",
        no_identity: Field<InventoryReason> = "no_identity",
        looks_up: Field<LookupKey> = "looks_up",
        deposed: Field<ArcStr> = "deposed",
        is_tainted: Field<bool> = "tainted",
        skip_destroy: Field<bool> = "skip_destroy",
        attributes: Field<Box<CandidateAttributes>> = "attributes",
        identity: Field<TerraformIdentity> = "identity",
        import_values: Field<ScalarMap> = "import_values",
        /// Whether the provider wrote all attributes, which can't be inferred from the stored
        /// subset.
        is_complete: Field<bool> = "complete",
        survives_destroy: Field<bool> = "survives_destroy",
        holds_no_data: Field<bool> = "holds_no_data",
        has_sensitive_name: Field<bool> = "sensitive_name",
        mentions: Field<Vec<Field<InventoryMention>>> = "mentions",
        mentioned_names: Field<Vec<Field<InventoryMention>>> = "mentioned_names",
        own_names: Field<Vec<Field<InventoryName>>> = "own_names",
        further_ids: Field<Vec<Field<IdHash>>> = "further_ids",
        properties: Field<Vec<Field<Property>>> = "properties",
        arguments: Field<CompactString> = "arguments",
    }
}

json_object! {
    struct InventoryMention {
        id: Field<IdHash> = "hash",
        attribute: Field<CompactString> = "attribute",
        is_permission: Field<bool> = "permission",
        is_binding: Field<bool> = "binding",
        target_types: Field<CompactString> = "points_to",
    }
}

json_object! {
    struct InventoryName {
        id: Field<IdHash> = "hash",
        path: Field<CompactString> = "attribute",
        form: Field<CompactString> = "form",
        parent: Field<IdHash> = "parent",
    }
}

impl InventoryName {
    fn into_name(self, interner: &mut Interner) -> Option<OwnName> {
        Some(OwnName {
            id: self.id.get()?,
            path: interner.intern_text(&self.path.get()?),
            form: NameForm::parse(&self.form.get()?)?,
            parent: self.parent.optional()?,
        })
    }
}

impl InventoryMention {
    fn into_mention(self, interner: &mut Interner) -> Option<Mention> {
        Some(Mention {
            target_types: match self.target_types.optional()? {
                Some(text) => Some(TargetTypes::parse(&text)?),
                None => None,
            },
            id: self.id.get()?,
            attribute: interner.intern_text(self.attribute.value()?),
            kind: MentionKind::new(
                self.is_permission.or_default()?,
                self.is_binding.or_default()?,
            ),
        })
    }
}

impl FromJson for IdHash {
    fn from_text(text: &str) -> Option<Self> {
        Self::parse(text)
    }
}

/// Sorts and deduplicates a list's entries. Returns `None` if any of them is malformed.
fn sort_entries<T: Ord>(entries: impl Iterator<Item = Option<T>>) -> Option<Box<[T]>> {
    let mut sorted: Vec<T> = entries.collect::<Option<_>>()?;
    sorted.sort_unstable();
    sorted.dedup();
    Some(sorted.into())
}

json_object! {
    struct InventoryReason {
        reason: Field<ArcStr> = "reason",
        detail: Field<ArcStr> = "detail",
    }
}

json_object! {
    struct LookupKey {
        id: Field<ArcStr> = "cloud_identity_id",
        realm: Field<ArcStr> = "cloud_identity_realm",
    }
}

impl Inventory {
    pub(super) fn has_checksum(&self) -> bool {
        self.checksum.is_some()
    }

    pub(crate) fn into_state(self) -> Result<State, FileFault> {
        let kept = KeptAttributes::deserialize(&self.kept_attributes).unwrap_or_default();
        let paths = ArgumentPaths::deserialize(&self.argument_paths).unwrap_or_default();
        let is_incomplete = |fact| match fact {
            InventoryFact::ProviderKeys => !kept.is_complete(),
            InventoryFact::Arguments => {
                self.argument_tables.value() != Some(&ReplacementTable::checksum_of_all().into())
            }
            _ => false,
        };
        let missing_facts: Box<[_]> = InventoryFact::ALL
            .into_iter()
            .filter(|fact| !self.has_fact(*fact) || is_incomplete(*fact))
            .collect();
        let lacks_digests = !self.has_fact(InventoryFact::Arguments);
        let mut interner = Interner::default();
        let mut rows = ReadRows::default();
        for resource in self.resources.get().ok_or(FileFault::NotAState)? {
            let mut record = resource
                .get()
                .and_then(|it| it.into_row(&paths, &mut interner));
            if let Some(RecordedRow { row, .. }) = &mut record {
                let missing = find_missing_values(row, &missing_facts);
                row.attributes.missing = missing;
                if missing_facts.contains(&InventoryFact::ProviderKeys) {
                    kept.hide_missing(row);
                }
                // A writer that didn't store this type's ID didn't store its tags or labels either.
                row.attributes.is_complete &= !missing.id;
            }
            rows.push(record);
        }
        let earlier = self.malformed_rows.get().unwrap_or_default();
        rows.malformed = rows.malformed.saturating_add(earlier as usize);
        let source = self.state.get().unwrap_or_default();
        let to_time = |field: Field<u64>| UNIX_EPOCH.checked_add(Duration::from_secs(field.get()?));
        let backend = self.backend.get().unwrap_or_default();
        let address = backend.address.get().zip(backend.digest.get());
        Ok(State {
            address: address.map(|(text, digest)| StoredAddress { text, digest }),
            serial: source.serial.get(),
            lineage: source.lineage.get(),
            name: self.name.get(),
            cached_at: to_time(self.cached_at),
            first_cached_at: to_time(self.first_cached_at),
            is_outdated: self.is_outdated.get() == Some(true),
            is_absent: rows.rows.is_empty() && self.is_absent.get() == Some(true),
            outputs: self.outputs.get().map(ListedOutputs::into_names),
            output_shapes: OutputShapes::from_json(
                &self.output_shapes,
                rows.rows.iter().map(|it| &it.row),
            ),
            passed_values: OutputShapes::from_json(
                &self.passed_values,
                rows.rows.iter().map(|it| &it.row),
            ),
            missing_facts,
            lacks_digests,
            ..State::from_read_rows(StateFormat::Inventory, rows)
        })
    }

    fn has_fact(&self, fact: InventoryFact) -> bool {
        if let Some(names) = self.facts.value() {
            return names
                .iter()
                .filter_map(Field::value)
                .any(|name| name == fact.as_str());
        }
        let resources = self.resources.value().into_iter().flatten();
        let mut resources = resources.filter_map(Field::value);
        match fact {
            // Version 0.1 didn't write `facts`. Its first build lacks these two, and can be
            // recognized because it wrote `complete` but not `tainted`. In a handwritten inventory,
            // a missing flag simply means false.
            InventoryFact::Ids | InventoryFact::Lifecycle => !resources
                .any(|row| row.is_complete.value().is_some() && row.is_tainted.value().is_none()),
            InventoryFact::Outputs => self.outputs.value().is_some(),
            _ => false,
        }
    }
}

impl InventoryRow {
    fn into_row(self, paths: &ArgumentPaths, interner: &mut Interner) -> Option<RecordedRow> {
        let parsed = Address::parse(&self.address.get()?)?;
        let address = Address {
            module: interner.intern_module(&parsed.module.to_string())?,
            resource_type: interner.intern_text(&parsed.resource_type),
            ..parsed
        };
        let mode = self.mode.optional()?.unwrap_or(address.mode);
        let resource_type = self.resource_type.optional()?;
        if mode != address.mode || resource_type.is_some_and(|name| name != address.resource_type) {
            return None;
        }
        let attributes = self.attributes.optional()?;
        let has_attributes = attributes.is_some();
        let mut attributes =
            attributes
                .unwrap_or_default()
                .select(&address, self.identity, interner);
        if has_attributes {
            attributes.is_complete = self.is_complete.or_default()?;
            attributes.survives_destroy = self.survives_destroy.or_default()?;
            attributes.holds_no_data = self.holds_no_data.or_default()?;
            attributes.has_sensitive_name = self.has_sensitive_name.or_default()?;
        }
        // Use the stored import values, because `select` treats any attribute that the writer
        // omitted as unset.
        let import_values = self.import_values.or_default()?;
        attributes.import_values = interner.intern_texts(&import_values.iter().collect::<Vec<_>>());
        let mentions = self
            .mentions
            .or_default()?
            .into_iter()
            .chain(self.mentioned_names.or_default()?);
        attributes.mentions = sort_entries(mentions.map(|it| it.get()?.into_mention(interner)))?;
        let names = self.own_names.or_default()?.into_iter();
        attributes.names = sort_entries(names.map(|it| it.get()?.into_name(interner)))?;
        let stored = self.further_ids.or_default()?.into_iter().map(Field::get);
        let shown = attributes.further_ids.iter().copied().map(Some);
        attributes.further_ids = sort_entries(stored.chain(shown))?;
        // Use the stored properties too, because most tags are missing from the stored attributes.
        attributes.properties = match self.properties.optional()? {
            Some(stored) => Some(sort_entries(stored.into_iter().map(Field::get))?.into()),
            None => None,
        };
        let digests = self.arguments.optional()?;
        attributes.arguments = digests.and_then(|text| paths.parse_row(&address, &text));

        let row = StateRow {
            address,
            provider: interner.intern_text(&self.provider.or_default()?),
            provider_block: (self.provider_block.optional()?).map(|it| interner.intern_text(&it)),
            deposed: deposed_key(self.deposed)?,
            is_tainted: self.is_tainted.or_default()?,
            skip_destroy: self.skip_destroy.or_default()?,
            attributes,
        };
        let reason = self.no_identity.optional()?;
        if has_attributes {
            let reason = reason.and_then(|reason| reason.reason.get());
            let is_by_comment =
                reason.is_some_and(|name| *name == *NoIdentity::OptedOutByComment.name());
            let verdict = is_by_comment.then(RowVerdict::by_comment);
            return Some(RecordedRow {
                row,
                inventory_verdict: verdict.map(Box::new),
            });
        }
        let claim = parse_identity(self.id, self.realm)?;
        let reason = match reason {
            Some(InventoryReason { reason, detail }) => Some(NoIdentity::from_name(
                &reason.get()?,
                detail.optional()?.as_deref(),
                TagScheme::for_type(&row.address.resource_type),
            )?),
            None => None,
        };
        let looks_up = match self.looks_up.optional()? {
            Some(key) => Some(parse_identity(key.id, key.realm)??),
            None => None,
        };
        let identity = match (mode, claim, reason, &looks_up) {
            (Mode::Managed, Some(claim), None, None) => Ok(claim),
            (Mode::Data, None, Some(NoIdentity::DataSource), Some(_)) => {
                Err(NoIdentity::DataSource)
            }
            (_, None, Some(reason), None) => Err(reason),
            _ => return None,
        };
        Some(RecordedRow {
            row,
            inventory_verdict: Some(Box::new(RowVerdict {
                identity,
                looks_up,
                is_by_comment: false,
            })),
        })
    }
}

/// Parses an ID and its optional realm. Returns `Some(None)` if both are absent, and `None` if they
/// are invalid, such as a realm without an ID.
fn parse_identity(id: Field<ArcStr>, realm: Field<ArcStr>) -> Option<Option<Identity>> {
    let realm = match realm.optional()? {
        Some(text) => Some(Realm::parse(&text).ok()?),
        None => None,
    };
    match id.optional()? {
        Some(id) if !id.is_empty() => Some(Some(Identity {
            id,
            realm,
            origin: IdOrigin::Inventory,
        })),
        None if realm.is_none() => Some(None),
        _ => None,
    }
}
