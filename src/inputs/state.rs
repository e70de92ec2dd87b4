//! Reads states in all formats. The content decides the format, not the name of the file.
//!
//! Knows nothing about HCL, the workspace, or the meaning of attributes. States contain secrets: only
//! the values of a [`RecordedRow`] are kept, sensitive ones are hidden before they leave this
//! module, and error messages never quote a file.
//!
//! serde_json checks each state and plan completely. Skipping unused attributes by their brackets
//! is faster, but a damaged file could then look valid.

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
pub(crate) mod recognise;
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
pub(crate) use recognise::may_be_show_output;
pub use rows::{LostRows, RecordedRows};
pub use saved_plan::read_whole_plan;

use gantrycd_base::cache::Digest;
use gantrycd_base::{files, text};
use gantrycd_identity::StateRow;
use inventory::Inventory;
use json::{Field, FromJson, json_object};
use outputs::ListedOutputs;
use rows::ReadRows;

/// The state of one stack.
#[derive(Clone, Debug)]
pub struct State {
    /// The format of the file.
    pub format: StateFormat,
    /// Grows with every change of the state. `show -json` does not print it.
    pub serial: Option<u64>,
    /// Stays the same for the life of a state, and is unique to it. `show -json` does not print it.
    pub lineage: Option<Box<str>>,
    /// The name of the stack. Only inventories have it.
    pub name: Option<Box<str>>,
    /// When the state was fetched. Only inventories have it.
    pub cached_at: Option<SystemTime>,
    /// When this serial of the state was fetched for the first time. Only inventories can have it.
    pub first_cached_at: Option<SystemTime>,
    /// Whether `refresh` has found another state in the backend, or none, and kept this inventory.
    pub is_outdated: bool,
    /// Where the backend stored the state. Only inventories can have it.
    pub address: Option<StoredAddress>,
    /// Whether the file only records that the backend had no state. Only inventories do.
    pub is_absent: bool,
    /// In the order of the file.
    pub rows: RecordedRows,
    /// The number of entries that are missing in `rows`, because they could not be read.
    pub malformed_rows: usize,
    /// Whether the id of a row may contain a sensitive name.
    pub has_sensitive_names: bool,
    /// The facts that the writer of an inventory did not know.
    pub missing_facts: Box<[InventoryFact]>,
    /// Whether the source keeps no digests of arguments: the organization index, or an inventory
    /// without that fact. The rows cannot show this, because many types have no compared argument.
    pub lacks_digests: bool,
    /// The sorted names of the root module's outputs. `None` if the file does not list them.
    pub outputs: Option<Box<[ArcStr]>>,
    /// The shapes of those outputs that are not sensitive.
    pub output_shapes: OutputShapes,
    /// The parameters whose value is the id or the name of another row, by their own id.
    pub passed_values: OutputShapes,
    /// Stands for the path of its file, and for the content of an inventory or else the stamp. A stamp
    /// counts only with a cache, and if it is old enough to trust.
    pub(crate) digest: Option<Digest>,
    /// The digest of an inventory's first line. Set if the file is undamaged, and only that line
    /// was parsed.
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

    /// Whether both differ at most in their freshness. It compares no rows: without a digest, a state
    /// that is read again is another version.
    pub(crate) fn is_same_version(&self, other: &Self) -> bool {
        std::ptr::eq(self, other) || self.digest.is_some() && self.digest == other.digest
    }

    /// The record that a backend has no state.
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

    /// Whether an older release stored this inventory, so that fetching it again adds facts.
    pub fn is_from_older_release(&self) -> bool {
        self.cached_at.is_some() && !self.missing_facts.is_empty()
    }

    /// Whether an older release stored the rows without a fact.
    pub fn lacks(&self, fact: InventoryFact) -> bool {
        self.cached_at.is_some() && !self.rows.is_empty() && self.missing_facts.contains(&fact)
    }

    /// Whether an older release left out facts that a current state must have.
    pub fn lacks_required_facts(&self) -> bool {
        self.cached_at.is_some() && self.missing_facts.iter().any(|fact| fact.is_required())
    }
}

/// The address of a state in its backend, as an inventory records it. It has no credentials.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StoredAddress {
    /// For users, such as `s3:states/web`.
    pub text: Box<str>,
    /// Equal for equal addresses. Unlike the text, it also identifies the server.
    pub digest: Box<str>,
}

/// The supported formats.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum StateFormat {
    /// A state file of OpenTofu, or of Terraform since 0.12.
    StateV4,
    /// `show -json` of a state.
    ShowState,
    /// `show -json` of a plan: the state that the plan was made from.
    ShowPlan,
    /// A file that `gantrycd-ls refresh` writes for each stack.
    Inventory,
}

impl StateFormat {
    /// Its name in JSON output.
    pub fn as_str(self) -> &'static str {
        match self {
            StateFormat::StateV4 => "state-v4",
            StateFormat::ShowState => "show-state",
            StateFormat::ShowPlan => "show-plan",
            StateFormat::Inventory => "inventory",
        }
    }
}

/// A row as a file records it.
#[derive(Clone, Debug)]
pub struct RecordedRow {
    /// The row. In an inventory, it may have no attributes.
    pub row: StateRow,
    /// The verdict of an inventory. If the inventory has the row's attributes, only the verdict of an
    /// ignore comment is kept, because attributes do not show it.
    pub inventory_verdict: Option<Box<RowVerdict>>,
}

impl RecordedRow {
    /// The verdict of an inventory without attributes. It counts whatever the configuration says.
    pub fn inventory_verdict(&self) -> Option<&RowVerdict> {
        let verdict = self.inventory_verdict.as_deref();
        verdict.filter(|verdict| !verdict.is_by_comment)
    }

    /// Whether an ignore comment opted the row out when the inventory was made. It counts only if the
    /// stack has no configuration here.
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

/// Reads a file of any format and encoding. Skips whole lines around its JSON, and counts malformed
/// entries.
///
/// # Errors
/// If the file is not a state, or its JSON has a syntax error.
pub fn read(bytes: &[u8]) -> Result<State, ReadError> {
    let json = text::to_utf8(bytes);
    read_utf8(&json).or_else(|error| match surrogates::replace_lone_ones(&json) {
        Some(json) => read_utf8(&json),
        None => Err(error),
    })
}

fn read_utf8(mut json: &[u8]) -> Result<State, ReadError> {
    let skipped_lines = find_json(&mut json)?;
    // A valid header has shown the format and its version already.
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
        // One check of the whole text is faster than one for each key.
        Ok(text) => parse_object(Deserializer::from_str(text), skipped_lines),
        Err(_) => parse_object(Deserializer::from_slice(json), skipped_lines),
    }
}

/// Reads the output of a command, without keeping it in memory. Inventories are not supported, because
/// they are read twice.
///
/// # Errors
/// As [`read`].
pub fn read_stream(stream: impl Read) -> Result<State, ReadError> {
    let mut stream = files::decode_stream(stream)?;
    let skipped_lines = find_json(&mut stream)?;
    let (keys, _): (TopLevelKeys, _) =
        parse_object(Deserializer::from_reader(&mut stream), skipped_lines)?;
    files::check_lines_after(stream)?;
    Ok(keys.into_state()?.ok_or(FileFault::NotAState)?)
}

/// Moves to the start of the JSON, and returns the number of lines before it. Recognises some other
/// files by their first bytes.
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

/// Parses one object. Also returns its length.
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
    /// The keys that tell the formats apart, and those with rows.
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
        /// Any other key. A file with such a key and without `values` is not a state.
        other: Option<IgnoredAny> = _,
    }
}

impl TopLevelKeys {
    /// Converts the parsed document to a state. Returns `None` for an inventory, whose rows have
    /// other keys.
    fn into_state(mut self) -> Result<Option<State>, FileFault> {
        let format = self.format()?;
        let outputs = match (format, &mut self.values) {
            (StateFormat::StateV4, _) => self.outputs.or_default(),
            (StateFormat::ShowState, Field::Value(values)) => values.take_outputs(),
            (StateFormat::ShowState, _) => Some(ListedOutputs::default()),
            // The `prior_state` of a plan already has the outputs of the new configuration.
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
            // State format 1 has all resources in modules. An inventory has no modules.
            Field::Value(1) if self.modules.is_some() => return Err(FileFault::OldFormat(1)),
            Field::Value(inventory::VERSION) => return Ok(StateFormat::Inventory),
            Field::Value(inventory::NO_STATE_VERSION) if self.no_state.value() == Some(&true) => {
                return Ok(StateFormat::Inventory);
            }
            // Formats 2 and 3 also have all resources in modules.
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
        // such as the output of `providers schema`, `validate` or `modules`
        let has_other_keys = self.other.is_some()
            || !matches!(self.version, Field::Absent)
            || !matches!(self.resources, Field::Absent)
            || self.modules.is_some();
        match &self.values {
            Field::Value(values) if values.has_root_module() => Ok(StateFormat::ShowState),
            Field::Absent if is_plan => Ok(StateFormat::ShowPlan),
            _ if has_other_keys => Err(FileFault::NotAState),
            // for an empty state, only the version is printed
            _ => Ok(StateFormat::ShowState),
        }
    }
}
