//! Reads `prior_state`: the state that a plan was made from.

use std::collections::BTreeSet;

use arcstr::ArcStr;
use gantrycd_identity::ModulePath;
use rayon::Scope;

use super::batches::{BatchQueue, EntryBatch};
use super::secrets;
use super::trim::trim_resource;
use crate::state::RecordedRow;
use crate::state::interner::Interner;
use crate::state::json::Field;
use crate::state::json_stream::{JsonStream, StreamError};
use crate::state::show_json::ShowResource;

pub(super) struct PriorStateReader {
    resources: BatchQueue<Result<ParsedRows, StreamError>>,
    /// The address of a module follows its resources, so the rows get it at the end.
    modules: Vec<ModulePath>,
    /// For each resource, its position in `modules`.
    module_of_resource: Vec<usize>,
    pub(super) outputs: Vec<ArcStr>,
}

#[derive(Default)]
struct ParsedRows {
    /// `None` for an ephemeral resource.
    rows: Vec<Option<RecordedRow>>,
    sensitive_names: Vec<String>,
}

impl PriorStateReader {
    pub(super) fn new() -> Self {
        Self {
            resources: BatchQueue::new(parse_batch),
            modules: Vec::new(),
            module_of_resource: Vec::new(),
            outputs: Vec::new(),
        }
    }

    pub(super) fn read(&mut self, json: &mut JsonStream, scope: &Scope) -> Result<(), StreamError> {
        json.for_each_key(|json, key| match key {
            b"values" => self.read(json, scope),
            b"root_module" => self.read_module(json, scope),
            b"outputs" => json.for_each_key(|json, name| {
                self.outputs.push(String::from_utf8_lossy(name).into());
                json.skip()
            }),
            _ => json.skip(),
        })
    }

    fn read_module(&mut self, json: &mut JsonStream, scope: &Scope) -> Result<(), StreamError> {
        let module = self.modules.len();
        self.modules.push(ModulePath::default());
        json.for_each_key(|json, key| match key {
            b"address" => {
                let path = ModulePath::parse(&json.parse::<String>()?);
                self.modules[module] = path.ok_or(StreamError::Unexpected(json.offset()))?;
                Ok(())
            }
            b"resources" => json.for_each_element(|json| {
                self.module_of_resource.push(module);
                self.resources
                    .push(scope, json.offset(), json.capture(JsonStream::skip)?);
                Ok(())
            }),
            b"child_modules" => json.for_each_element(|json| self.read_module(json, scope)),
            _ => json.skip(),
        })
    }

    pub(super) fn finish(
        self,
        sensitive_names: &mut BTreeSet<String>,
    ) -> Result<Vec<RecordedRow>, StreamError> {
        let mut rows = Vec::with_capacity(self.module_of_resource.len());
        let mut modules = self.module_of_resource.into_iter();
        for batch in self.resources.finish() {
            let batch = batch?;
            sensitive_names.extend(batch.sensitive_names);
            for (record, module) in batch.rows.into_iter().zip(&mut modules) {
                if let Some(mut record) = record {
                    record.row.address.module = self.modules[module].clone();
                    rows.push(record);
                }
            }
        }
        Ok(rows)
    }
}

fn parse_batch(batch: &EntryBatch) -> Result<ParsedRows, StreamError> {
    let mut parser = RowParser::default();
    parser.parsed.rows.reserve(batch.entries().len());
    for (offset, text) in batch.entries() {
        parser.add(text).ok_or(StreamError::Unexpected(offset))?;
    }
    Ok(parser.parsed)
}

#[derive(Default)]
struct RowParser {
    parsed: ParsedRows,
    interner: Interner,
    root_module: ModulePath,
    trimmed: Vec<u8>,
}

impl RowParser {
    /// `None` if the resource is malformed.
    fn add(&mut self, text: &[u8]) -> Option<()> {
        self.trimmed.clear();
        trim_resource(text, &mut self.trimmed)?;
        let resource: serde_json::Result<Field<ShowResource>> = match str::from_utf8(&self.trimmed)
        {
            // One check of the whole text is faster than one for each key.
            Ok(text) => serde_json::from_str(text),
            Err(_) => serde_json::from_slice(&self.trimmed),
        };
        let resource = resource.ok()?.get()?;
        let may_have_secret_name = resource.has_sensitive_attribute(secrets::may_be_name);
        let is_ephemeral = resource.is_ephemeral();
        let row = resource.into_row(&self.root_module, &mut self.interner);
        if row.is_none() && !is_ephemeral {
            return None;
        }
        if may_have_secret_name || is_ephemeral {
            let resource: serde_json::Value = serde_json::from_slice(text).ok()?;
            let [values, marks, identity] =
                ["values", "sensitive_values", "identity"].map(|key| &resource[key]);
            self.parsed.sensitive_names.extend(secrets::find_names(
                values,
                marks,
                identity,
                |_| false,
            ));
        }
        self.parsed.rows.push(row.map(RecordedRow::from));
        Some(())
    }
}
