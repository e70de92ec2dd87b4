//! Reads the `resources` list of a raw state file in format version 4, which is written by
//! Terraform 0.12 and later and by every version of OpenTofu.
//!
//! Each entry describes a `resource` or `data` block and its instances. Every instance becomes a
//! row (a `StateRow`), which keeps just the attributes that checks need, with sensitive values
//! redacted. Malformed entries are counted and skipped.

use std::mem;

use arcstr::ArcStr;
use compact_str::CompactString;
use gantrycd_identity::overlap::PROVIDER_ATTRIBUTE;
use gantrycd_identity::{Address, InstanceKey, Mode, ProviderRules, StateRow};
use serde::de::SeqAccess;
use serde_json::Number;

use super::attributes::{FlatAttributes, StateAttributes, TerraformIdentity};
use super::interner::Interner;
use super::json::{Field, FromJson, json_object};
use super::rows::ReadRows;
use super::sensitive::SensitivePaths;

/// The resource instances in a state's `resources` list. Each entry is converted as soon as it is
/// parsed, because it takes far more memory than the resulting rows.
#[derive(Default)]
pub(super) struct V4Resources(pub ReadRows);

impl FromJson for V4Resources {
    fn from_list<'de, A: SeqAccess<'de>>(mut list: A) -> Result<Option<Self>, A::Error> {
        let mut interner = Interner::for_state();
        let mut rows = ReadRows::default();
        while let Some(resource) = list.next_element::<Field<V4Resource>>()? {
            let resource = resource.get().unwrap_or_default();
            resource.add_rows(&mut interner, &mut rows);
        }
        interner.secrets.hide_in(&mut rows.rows);
        Ok(Some(V4Resources(rows)))
    }
}

json_object! {
    /// An entry in `resources`: one `resource` or `data` block and its instances.
    struct V4Resource {
        module: Field<CompactString> = "module",
        mode: Field<EntryMode> = "mode",
        resource_type: Field<CompactString> = "type",
        name: Field<CompactString> = "name",
        provider: Field<ArcStr> = "provider",
        instances: Field<Vec<Field<V4Instance>>> = "instances",
    }
}

json_object! {
    struct V4Instance {
        key: Field<InstanceKey> = "index_key",
        deposed: Field<ArcStr> = "deposed",
        status: Field<ArcStr> = "status",
        skip_destroy: Field<bool> = "skip_destroy",
        provider: Field<ArcStr> = "provider",
        attributes: Field<StateAttributes> = "attributes",
        identity: Field<TerraformIdentity> = "identity",
        flat_attributes: Field<Box<FlatAttributes>> = "attributes_flat",
        sensitive: Field<SensitivePaths> = "sensitive_attributes",
    }
}

impl V4Resource {
    /// Adds a row for each of the block's instances. Ephemeral resources are skipped.
    fn add_rows(mut self, interner: &mut Interner, rows: &mut ReadRows) {
        if EntryMode::is_ephemeral(&self.mode) {
            return;
        }
        let Some(instances) = mem::take(&mut self.instances).get() else {
            rows.malformed += 1;
            return;
        };
        let provider = mem::take(&mut self.provider).get().unwrap_or_default();
        let block = self.into_address(interner);
        for instance in instances {
            let parts = instance.get().zip(block.as_ref());
            rows.push(
                parts.and_then(|(instance, block)| instance.into_row(block, &provider, interner)),
            );
        }
    }

    fn into_address(self, interner: &mut Interner) -> Option<Address> {
        Some(Address {
            module: interner.intern_module(&self.module.or_default()?)?,
            mode: self.mode.get()?.0?,
            resource_type: interner.intern_text(&required_text(self.resource_type)?),
            name: interner.intern_text(&required_text(self.name)?),
            key: None,
        })
    }
}

impl V4Instance {
    fn into_row(
        self,
        block: &Address,
        block_provider: &str,
        interner: &mut Interner,
    ) -> Option<StateRow> {
        let flat_attributes = self.flat_attributes.get().map(|it| (*it).into());
        let read: StateAttributes = self
            .attributes
            .get()
            .or(flat_attributes)
            .unwrap_or_default();
        let mut attributes = read.select(block, self.identity, interner);
        let marked = self.sensitive.hide_in(block, &mut attributes);
        read.hide_names(block, &marked, &mut attributes, &mut interner.secrets);
        let configuration = self.provider.value().map_or(block_provider, |it| it);
        let provider = provider_source(configuration);
        if ProviderRules::for_type(&block.resource_type)
            .endpoint()
            .is_some()
            && block.mode == Mode::Managed
        {
            attributes
                .others
                .insert(PROVIDER_ATTRIBUTE, &configuration_key(configuration));
        }
        let is_default = configuration.starts_with("provider[") && !configuration.contains("].");
        let has_block = !is_default && configuration.contains("provider[");
        Some(StateRow {
            address: Address {
                key: self.key.optional()?,
                ..block.clone()
            },
            provider: interner.intern_text(provider),
            provider_block: has_block.then(|| interner.intern_text(configuration)),
            deposed: deposed_key(self.deposed)?,
            is_tainted: self.status.get().as_deref() == Some("tainted"),
            skip_destroy: self.skip_destroy.get().unwrap_or_default(),
            attributes,
        })
    }
}

/// The `mode` of a resource in the state. Holds `None` for an ephemeral resource, which we skip
/// because it has no persistent object.
pub(super) struct EntryMode(pub Option<Mode>);

impl EntryMode {
    pub(super) fn is_ephemeral(field: &Field<Self>) -> bool {
        matches!(field, Field::Value(Self(None)))
    }
}

impl FromJson for EntryMode {
    fn from_text(text: &str) -> Option<Self> {
        let mode = Mode::from_text(text);
        (mode.is_some() || text == "ephemeral").then_some(Self(mode))
    }
}

impl FromJson for Mode {
    fn from_text(text: &str) -> Option<Self> {
        match text {
            "managed" => Some(Mode::Managed),
            "data" => Some(Mode::Data),
            _ => None,
        }
    }
}

impl FromJson for InstanceKey {
    fn from_text(text: &str) -> Option<Self> {
        Some(InstanceKey::Name(text.into()))
    }

    fn from_number(number: &Number) -> Option<Self> {
        i64::from_number(number).map(InstanceKey::Index)
    }
}

/// Returns the field's string, or `None` if it is missing, malformed or empty.
pub(super) fn required_text(field: Field<CompactString>) -> Option<CompactString> {
    field.get().filter(|text| !text.is_empty())
}

/// Reads the key of a deposed object. Returns `Some(None)` if the object isn't deposed, and `None`
/// if the field is malformed.
pub(super) fn deposed_key(field: Field<ArcStr>) -> Option<Option<ArcStr>> {
    Some(field.optional()?.filter(|key| !key.is_empty()))
}

/// Converts a provider configuration address to the value of [`PROVIDER_ATTRIBUTE`], such as `aws`
/// or `aws.east`. Returns `:` for any other kind of address, such as one in a child module.
fn configuration_key(provider: &str) -> String {
    let parts = provider
        .strip_prefix("provider[\"")
        .and_then(|it| it.split_once("\"]"));
    match parts.filter(|(_, alias)| !alias.contains('[')) {
        Some((source, alias)) => format!("{}{alias}", source.rsplit('/').next().unwrap_or(source)),
        None => ":".to_owned(),
    }
}

/// Extracts the quoted source from an address like
/// `module.m.provider["registry.terraform.io/hashicorp/aws"].alias`. Terraform 0.12 addresses such as `provider.aws`
/// contain no source and are returned unchanged.
fn provider_source(provider: &str) -> &str {
    let quoted = provider
        .split_once('"')
        .filter(|(before, _)| before.ends_with('['));
    match quoted.and_then(|(_, after)| after.split_once('"')) {
        Some((source, after)) if after.starts_with(']') => source,
        _ => provider,
    }
}
