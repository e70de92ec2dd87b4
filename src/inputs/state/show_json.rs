//! Reads the state in the output of `terraform show -json` or `tofu show -json`, which may describe
//! either a state or a saved plan.
//!
//! Unlike a raw state file, this format nests resources in a tree of modules. We flatten the tree
//! into rows (one per resource instance), keeping just the attributes that checks need and
//! redacting sensitive values. Malformed entries are counted and skipped.

use arcstr::ArcStr;
use compact_str::CompactString;
use gantrycd_identity::{Address, InstanceKey, ModulePath, StateRow};

use super::FileFault;
use super::attributes::{StateAttributes, TerraformIdentity};
use super::interner::Interner;
use super::json::{Field, json_object};
use super::outputs::ListedOutputs;
use super::rows::ReadRows;
use super::sensitive::SensitivityMarks;
use super::v4::{EntryMode, deposed_key, required_text};

json_object! {
    /// The `values` object of a state, with its module tree and outputs.
    pub(super) struct ShowValues {
        root_module: Field<ShowModule> = "root_module",
        outputs: Field<ListedOutputs> = "outputs",
    }
}

json_object! {
    /// A plan's `prior_state`: the state that the plan was computed from.
    pub(super) struct PriorState {
        values: Field<ShowValues> = "values",
    }
}

json_object! {
    struct ShowModule {
        /// The full module address, including any parent modules.
        address: Field<ArcStr> = "address",
        resources: Field<Vec<Field<ShowResource>>> = "resources",
        /// The nesting depth is bounded by the recursion limit of `serde_json`.
        child_modules: Field<Vec<Field<ShowModule>>> = "child_modules",
    }
}

json_object! {
    // We ignore `address`, because Terraform 0.12 omits the module path and instance key from it.
    pub(super) struct ShowResource {
        mode: Field<EntryMode> = "mode",
        resource_type: Field<CompactString> = "type",
        name: Field<CompactString> = "name",
        key: Field<InstanceKey> = "index",
        provider: Field<ArcStr> = "provider_name",
        deposed: Field<ArcStr> = "deposed_key",
        is_tainted: Field<bool> = "tainted",
        attributes: Field<StateAttributes> = "values",
        identity: Field<TerraformIdentity> = "identity",
        sensitive: Field<SensitivityMarks> = "sensitive_values",
    }
}

impl PriorState {
    pub(crate) fn into_rows(self) -> Result<ReadRows, FileFault> {
        self.values
            .or_default()
            .ok_or(FileFault::Malformed)?
            .into_rows()
    }
}

impl ShowValues {
    pub(crate) fn has_root_module(&self) -> bool {
        !matches!(self.root_module, Field::Absent)
    }

    /// Takes the outputs, or returns `None` if they are malformed.
    pub(crate) fn take_outputs(&mut self) -> Option<ListedOutputs> {
        std::mem::take(&mut self.outputs).or_default()
    }

    pub(crate) fn into_rows(self) -> Result<ReadRows, FileFault> {
        let mut interner = Interner::default();
        let mut rows = ReadRows::default();
        let mut modules = vec![self.root_module.or_default().ok_or(FileFault::Malformed)?];
        while let Some(module) = modules.pop() {
            let children = module
                .child_modules
                .or_default()
                .ok_or(FileFault::Malformed)?;
            for child in children.into_iter().rev() {
                match child.get() {
                    Some(child) => modules.push(child),
                    None => rows.malformed += 1,
                }
            }
            let resources = module.resources.or_default().ok_or(FileFault::Malformed)?;
            let address = module.address.or_default();
            let path = address.and_then(|address| interner.intern_module(&address));
            for resource in resources {
                if resource.value().is_some_and(ShowResource::is_ephemeral) {
                    continue;
                }
                let parts = resource.get().zip(path.as_ref());
                rows.push(
                    parts.and_then(|(resource, path)| resource.into_row(path, &mut interner)),
                );
            }
        }
        interner.secrets.hide_in(&mut rows.rows);
        Ok(rows)
    }
}

impl ShowResource {
    pub(crate) fn is_ephemeral(&self) -> bool {
        EntryMode::is_ephemeral(&self.mode)
    }

    /// Whether an attribute whose name satisfies `is_wanted` is marked as sensitive in its
    /// entirety.
    pub(crate) fn has_sensitive_attribute(&self, is_wanted: fn(&str) -> bool) -> bool {
        self.sensitive
            .value()
            .is_some_and(|marks| marks.marks_any(is_wanted))
    }

    pub(crate) fn into_row(self, module: &ModulePath, interner: &mut Interner) -> Option<StateRow> {
        let address = Address {
            module: module.clone(),
            mode: self.mode.get()?.0?,
            resource_type: interner.intern_text(&required_text(self.resource_type)?),
            name: interner.intern_text(&required_text(self.name)?),
            key: self.key.optional()?,
        };
        let candidates = self.attributes.get().unwrap_or_default();
        let mut attributes = candidates.select(&address, self.identity, interner);
        let marked = self.sensitive.hide_in(&address, &mut attributes);
        candidates.hide_names(&address, &marked, &mut attributes, &mut interner.secrets);

        Some(StateRow {
            address,
            provider: interner.intern_text(&self.provider.get().unwrap_or_default()),
            deposed: deposed_key(self.deposed)?,
            is_tainted: self.is_tainted.get().unwrap_or_default(),
            // `show -json` doesn't include this flag.
            skip_destroy: false,
            provider_block: None,
            attributes,
        })
    }
}
