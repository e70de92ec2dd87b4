//! Reads a stack's state from a state file, the output of `show -json`, or an *inventory* (the
//! subset of state that `gantrycd-ls refresh` caches). The format is detected from the content
//! rather than the file name. This module knows nothing about HCL, the workspace or what attributes
//! mean.
//!
//! State contains secrets, so each [row](gantrycd_identity::StateRow) keeps only the values in
//! [`RecordedRow`]. Sensitive values are redacted before they leave this module, and error messages
//! never quote the file.
//!
//! serde_json validates each state and plan in full. Skipping unused attributes by matching
//! brackets would be faster, but could make a corrupt file look valid.

mod argument_paths;
mod attributes;
pub mod binary;
mod error;
mod interner;
mod inventory;
mod inventory_facts;
mod inventory_header;
mod inventory_row;
mod inventory_writer;
mod json;
mod kept_attributes;
mod key_attributes;
mod known_names;
mod mentions;
mod objects;
mod outputs;
mod packed_rows;
mod properties;
pub(crate) mod recognize;
mod rows;
pub mod saved_plan;
mod secret_copies;
mod sensitive;
mod show_json;
mod surrogates;
mod v4;
mod value_tap;

use std::io::{BufRead, Read};
use std::time::SystemTime;

use arcstr::ArcStr;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::Deserializer;

pub use error::{FileFault, ReadError};
pub use inventory::RowVerdict;
pub use inventory_facts::InventoryFact;
pub(crate) use inventory_header::Freshness;
pub use inventory_header::{InventoryHeader, SourceVersion};
pub use inventory_writer::{
    InventoryWriter, identity_json, merge_objects, no_identity_json, resource_json, resource_order,
};

pub use objects::ObjectSet;
pub use outputs::{NAMING_ATTRIBUTES, OutputShape, OutputShapes, SequenceKind};
pub(crate) use outputs::{PlannedShape, RowReference};
pub(crate) use packed_rows::StateReader;
pub(crate) use recognize::may_be_state;
pub use rows::{LostRows, RecordedRows};
pub use saved_plan::read_whole_plan;

use gantrycd_base::cache::Digest;
use gantrycd_base::{files, text};
use gantrycd_identity::StateRow;
use inventory::Inventory;
use json::{Field, FromJson, json_object};
use outputs::ListedOutputs;
use rows::ReadRows;

/// The parts of one stack's state that the analysis needs.
#[derive(Clone, Debug)]
pub struct State {
    /// The format that the state was read from.
    pub format: StateFormat,
    /// Terraform's serial, which increases with every change to the state. Absent from
    /// `show -json`.
    pub serial: Option<u64>,
    /// Terraform's lineage, a unique ID that lasts for the lifetime of the state. Absent from
    /// `show -json`.
    pub lineage: Option<Box<str>>,
    /// The stack's name. Only set for inventories.
    pub name: Option<Box<str>>,
    /// When the state was fetched. Only set for inventories.
    pub cached_at: Option<SystemTime>,
    /// When this serial was first fetched. Only set for inventories, and not for all of them.
    pub first_cached_at: Option<SystemTime>,
    /// Whether `refresh` found different state in the backend, or none at all, but kept this
    /// inventory.
    pub is_outdated: bool,
    /// The state's address in its backend, if known. Only set for inventories.
    pub address: Option<StoredAddress>,
    /// Whether this is an inventory that merely records that the backend had no state.
    pub is_absent: bool,
    /// The resource instances, in file order.
    pub rows: RecordedRows,
    /// The number of entries that were left out of `rows` because they couldn't be read.
    pub malformed_rows: usize,
    /// Whether any resource instance's ID may contain a sensitive name.
    pub has_sensitive_names: bool,
    /// For an inventory, the kinds of information that its writer didn't store.
    pub missing_facts: Box<[InventoryFact]>,
    /// Whether the source doesn't store argument digests, as with the organization index or an
    /// older inventory. This can't be inferred from `rows`, because many types have no compared
    /// arguments.
    pub lacks_digests: bool,
    /// The names of the root module's outputs, sorted. `None` if the file doesn't list them.
    pub outputs: Option<Box<[ArcStr]>>,
    /// The shapes of the outputs. Sensitive outputs are left out, except for references to a
    /// cluster's or server's address.
    pub output_shapes: OutputShapes,
    /// The parameters (such as SSM parameters) whose value is the ID or name of another resource
    /// instance, keyed by the parameter's own ID.
    pub passed_values: OutputShapes,
    /// Identifies this version of the file. It covers the path, plus the content for an inventory
    /// or the file stamp otherwise. A stamp is only used if there is a cache and the stamp is old
    /// enough to trust.
    pub(crate) digest: Option<Digest>,
    /// The digest of an inventory's first line. Set if the file is intact and only that line was
    /// parsed.
    pub header_digest: Option<Digest>,
}

impl State {
    pub(crate) fn new(format: StateFormat, mut rows: Vec<RecordedRow>) -> Self {
        Self {
            format,
            passed_values: OutputShapes::take_passed_values(&mut rows),
            serial: None,
            lineage: None,
            name: None,
            cached_at: None,
            first_cached_at: None,
            is_outdated: false,
            address: None,
            is_absent: false,
            has_sensitive_names: rows.iter().any(|it| it.row.attributes.has_sensitive_name),
            rows: rows.into(),
            malformed_rows: 0,
            missing_facts: Box::default(),
            lacks_digests: false,
            outputs: None,
            output_shapes: OutputShapes::default(),
            digest: None,
            header_digest: None,
        }
    }

    /// Whether both are the same version of the state, ignoring fetch dates and `is_outdated`. Rows
    /// aren't compared, so a state without a digest is a new version each time it is read.
    pub(crate) fn is_same_version(&self, other: &Self) -> bool {
        std::ptr::eq(self, other) || self.digest.is_some() && self.digest == other.digest
    }

    /// Creates the marker for a backend that has no state.
    pub fn absent() -> Self {
        Self {
            is_absent: true,
            ..Self::new(StateFormat::Inventory, Vec::new())
        }
    }

    fn from_read_rows(format: StateFormat, read: ReadRows) -> Self {
        Self {
            malformed_rows: read.malformed,
            ..Self::new(format, read.rows)
        }
    }

    /// Whether this inventory was cached by an older release, so that fetching it again would add
    /// information.
    pub fn is_from_older_release(&self) -> bool {
        self.cached_at.is_some() && !self.missing_facts.is_empty()
    }

    /// Whether an older release cached the resource instances without `fact`.
    pub fn lacks(&self, fact: InventoryFact) -> bool {
        self.cached_at.is_some() && !self.rows.is_empty() && self.missing_facts.contains(&fact)
    }

    /// Whether an older release cached this inventory without information that `--require-states`
    /// demands.
    pub fn lacks_required_facts(&self) -> bool {
        self.cached_at.is_some() && self.missing_facts.iter().any(|fact| fact.is_required())
    }
}

/// A state's address in its backend, as recorded in an inventory. It contains no credentials.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StoredAddress {
    /// The address as shown to users, such as `s3:states/web`.
    pub text: Box<str>,
    /// A digest for comparing addresses. Unlike `text`, it also identifies the server.
    pub digest: Box<str>,
}

/// The file formats that state can be read from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum StateFormat {
    /// A state file written by OpenTofu, or by Terraform 0.12 or later.
    StateV4,
    /// The output of `show -json` for a state.
    ShowState,
    /// The output of `show -json` for a plan, which includes the state that the plan was made from.
    ShowPlan,
    /// Cached state, as written for each stack by `gantrycd-ls refresh`.
    Inventory,
}

impl StateFormat {
    /// Returns the format's name in JSON output.
    pub fn as_str(self) -> &'static str {
        match self {
            StateFormat::StateV4 => "state-v4",
            StateFormat::ShowState => "show-state",
            StateFormat::ShowPlan => "show-plan",
            StateFormat::Inventory => "inventory",
        }
    }
}

/// A resource instance as read from a state file or inventory.
#[derive(Clone, Debug)]
pub struct RecordedRow {
    /// The resource instance. If it comes from an inventory, it may have no attributes.
    pub row: StateRow,
    /// The identity that an inventory recorded for the instance. If the inventory includes
    /// attributes, the identity is recomputed from them, and this only records an opt-out by an
    /// ignore comment, which attributes can't show.
    pub inventory_verdict: Option<Box<RowVerdict>>,
}

impl RecordedRow {
    /// Returns the identity recorded by an inventory entry without attributes. It applies
    /// regardless of the configuration.
    pub fn inventory_verdict(&self) -> Option<&RowVerdict> {
        let verdict = self.inventory_verdict.as_deref();
        verdict.filter(|verdict| !verdict.is_by_comment)
    }

    /// Whether an ignore comment opted the instance out when the inventory was written. This only
    /// applies if the stack has no configuration in this workspace.
    pub fn is_ignored_by_comment(&self) -> bool {
        let verdict = self.inventory_verdict.as_ref();
        verdict.is_some_and(|verdict| verdict.is_by_comment)
    }
}

impl From<StateRow> for RecordedRow {
    fn from(row: StateRow) -> Self {
        RecordedRow {
            row,
            inventory_verdict: None,
        }
    }
}

/// Reads state in any supported format and encoding. Whole lines before and after the JSON are
/// skipped, and malformed resources are counted instead of causing an error.
///
/// # Errors
/// Fails if the input isn't usable state, or its JSON has a syntax error.
pub fn read(bytes: &[u8]) -> Result<State, ReadError> {
    let json = text::to_utf8(bytes);
    read_utf8(&json).or_else(
        |error| match surrogates::replace_unpaired_surrogates(&json) {
            Some(json) => read_utf8(&json),
            None => Err(error),
        },
    )
}

fn read_utf8(mut json: &[u8]) -> Result<State, ReadError> {
    let skipped_lines = find_json(&mut json)?;
    // A valid inventory header already establishes the format and its version.
    let has_header = InventoryHeader::read(json).is_some();
    if !has_header {
        let (keys, length): (TopLevelKeys, _) = parse_bytes(json, skipped_lines)?;
        files::check_lines_after(&json[length..])?;
        if let Some(state) = keys.into_state()? {
            return Ok(state);
        }
    }
    let (inventory, length): (Inventory, _) = parse_bytes(json, skipped_lines)?;
    if !has_header
        && inventory.has_checksum()
        && !inventory_header::is_only_reformatted(&json[..length])
    {
        return Err(FileFault::WrongChecksum.into());
    }
    Ok(inventory.into_state()?)
}

fn parse_bytes<T: FromJson>(json: &[u8], skipped_lines: usize) -> Result<(T, usize), ReadError> {
    match str::from_utf8(json) {
        // Validating UTF-8 once for the whole input is faster than doing so for each key.
        Ok(text) => parse_object(Deserializer::from_str(text), skipped_lines),
        Err(_) => parse_object(Deserializer::from_slice(json), skipped_lines),
    }
}

/// Reads state from a stream, such as a command's output, without buffering all of it. Inventories
/// aren't supported because they have to be parsed twice.
///
/// # Errors
/// Fails in the same cases as [`read`].
pub fn read_stream(stream: impl Read) -> Result<State, ReadError> {
    let mut stream = files::decode_stream(stream)?;
    let skipped_lines = find_json(&mut stream)?;
    let (keys, _): (TopLevelKeys, _) =
        parse_object(Deserializer::from_reader(&mut stream), skipped_lines)?;
    files::check_lines_after(stream)?;
    Ok(keys.into_state()?.ok_or(FileFault::NotAState)?)
}

/// Advances to the start of the JSON, and returns the number of lines skipped. Files encrypted by
/// git-crypt and Git LFS pointers are detected from their first bytes and rejected.
fn find_json(input: &mut impl BufRead) -> Result<usize, ReadError> {
    let head = input.fill_buf()?;
    if files::is_encrypted(head) {
        return Err(FileFault::GitCrypt.into());
    }
    if head.starts_with(b"version https://git-lfs.github.com/spec/") {
        return Err(FileFault::LfsPointer.into());
    }
    Ok(files::skip_lines_before(input)?)
}

/// Parses one JSON object, and returns it with the number of bytes consumed.
fn parse_object<'de, T: FromJson>(
    json: Deserializer<impl serde_json::de::Read<'de>>,
    skipped_lines: usize,
) -> Result<(T, usize), ReadError> {
    let mut values = json.into_iter::<Field<T>>();
    let value = values.next().ok_or(ReadError::Empty)?;
    let value = value.map_err(|error| ReadError::from_json(error, skipped_lines))?;
    Ok((
        value.get().ok_or(FileFault::NotAState)?,
        values.byte_offset(),
    ))
}

json_object! {
    /// The top-level keys that identify a file's format or contain its resources and outputs.
    struct TopLevelKeys {
        version: Field<u64> = "version",
        serial: Field<u64> = "serial",
        lineage: Field<Box<str>> = "lineage",
        resources: Field<v4::V4Resources> = "resources",
        outputs: Field<ListedOutputs> = "outputs",
        no_state: Field<bool> = "no_state",
        modules: Option<IgnoredAny> = "modules",
        encryption_version: Option<IgnoredAny> = "encryption_version",
        encrypted_data: Option<IgnoredAny> = "encrypted_data",
        format_version: Field<ArcStr> = "format_version",
        values: Field<show_json::ShowValues> = "values",
        prior_state: Field<show_json::PriorState> = "prior_state",
        planned_values: Option<IgnoredAny> = "planned_values",
        resource_changes: Option<IgnoredAny> = "resource_changes",
        _unused: Option<IgnoredAny> = "terraform_version" | "checks",
        /// Set if there is any other key, which suggests that the file is some other kind of JSON.
        other: Option<IgnoredAny> = _,
    }
}

impl TopLevelKeys {
    /// Converts the parsed document to a state. Returns `None` for an inventory, which must be
    /// parsed again because its resources use different keys.
    fn into_state(mut self) -> Result<Option<State>, FileFault> {
        let format = self.format()?;
        let outputs = match (format, &mut self.values) {
            (StateFormat::StateV4, _) => self.outputs.or_default(),
            (StateFormat::ShowState, Field::Value(values)) => values.take_outputs(),
            (StateFormat::ShowState, _) => Some(ListedOutputs::default()),
            // The outputs in a plan's `prior_state` already reflect the new configuration.
            (StateFormat::ShowPlan | StateFormat::Inventory, _) => None,
        };
        let rows = match format {
            StateFormat::StateV4 => self.resources.or_default().map(|resources| Ok(resources.0)),
            StateFormat::ShowState => self.values.or_default().map(|values| values.into_rows()),
            StateFormat::ShowPlan => self.prior_state.or_default().map(|state| state.into_rows()),
            StateFormat::Inventory => return Ok(None),
        };
        let mut rows = rows.ok_or(FileFault::Malformed)??;
        let shapes = outputs.as_ref().map(|it| it.to_shapes(&rows.rows));
        outputs::forget_addresses(&mut rows.rows);
        let mut state = State::from_read_rows(format, rows);
        state.output_shapes = shapes.unwrap_or_default();
        state.outputs = outputs.map(ListedOutputs::into_names);
        if format == StateFormat::StateV4 {
            state.serial = self.serial.get();
            state.lineage = self.lineage.get();
        }
        Ok(Some(state))
    }

    fn format(&self) -> Result<StateFormat, FileFault> {
        if self.encryption_version.is_some() || self.encrypted_data.is_some() {
            return Err(FileFault::Encrypted);
        }
        match self.version {
            Field::Value(4) => return Ok(StateFormat::StateV4),
            // Terraform's state format 1 nests all resources under `modules`, a key that
            // inventories don't have.
            Field::Value(1) if self.modules.is_some() => return Err(FileFault::OldFormat(1)),
            Field::Value(inventory::VERSION) => return Ok(StateFormat::Inventory),
            Field::Value(inventory::NO_STATE_VERSION) if self.no_state.value() == Some(&true) => {
                return Ok(StateFormat::Inventory);
            }
            // State formats 2 and 3 also nest their resources under `modules`, so this is a newer
            // inventory.
            Field::Value(version @ 2..=3)
                if self.modules.is_none() && !matches!(self.resources, Field::Absent) =>
            {
                return Err(FileFault::NewInventory(version));
            }
            Field::Value(version @ 2..=3) => return Err(FileFault::OldFormat(version)),
            Field::Value(version @ 5..) => return Err(FileFault::NewFormat(version)),
            _ => {}
        }
        let Field::Value(format_version) = &self.format_version else {
            return Err(FileFault::NotAState);
        };
        let major = format_version.split('.').next().unwrap_or_default();
        match major.parse() {
            Ok(0..=1) => {}
            Ok(version) => return Err(FileFault::NewShowFormat(version)),
            Err(_) => return Err(FileFault::NotAState),
        }
        let is_plan = self.planned_values.is_some()
            || self.resource_changes.is_some()
            || !matches!(self.prior_state, Field::Absent);
        // Other commands print `format_version` too, such as `providers schema`, `validate` and
        // `modules`.
        let has_other_keys = self.other.is_some()
            || !matches!(self.version, Field::Absent)
            || !matches!(self.resources, Field::Absent)
            || self.modules.is_some();
        match &self.values {
            Field::Value(values) if values.has_root_module() => Ok(StateFormat::ShowState),
            Field::Absent if is_plan => Ok(StateFormat::ShowPlan),
            _ if has_other_keys => Err(FileFault::NotAState),
            // For an empty state, `show -json` prints nothing but the version.
            _ => Ok(StateFormat::ShowState),
        }
    }
}
