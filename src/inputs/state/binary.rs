//! A compact binary encoding of a parsed [`State`], which saves memory and lets later runs skip
//! parsing the JSON. It holds nothing beyond the values in `State`, so it contains no secrets.
//!
//! A header is followed by the [rows](gantrycd_identity::StateRow) in small chunks that can be
//! decoded independently. Each chunk has a checksum, but verifying the header is up to the caller.
//! The encoding isn't stable, so only the build that wrote it can read it.

use std::ops::Range;
use std::sync::Arc;
use std::time::SystemTime;

use arcstr::ArcStr;
use gantrycd_identity::mention::{NameForm, OwnName, TargetTypes};
use gantrycd_identity::replacement::RecordedArguments;
use gantrycd_identity::search::Property;
use gantrycd_identity::{
    Address, IdHash, InstanceKey, Mention, MentionKind, MissingValues, Mode, ModulePath,
    RowAttributes, RowTags, StateRow,
};
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::interner::Interner;
use super::{
    InventoryFact, OutputShapes, RecordedRow, RowVerdict, State, StateFormat, StoredAddress,
};

/// The number of rows in a chunk, which is the smallest unit that can be decoded.
pub const ROWS_PER_CHUNK: usize = 8;

/// The fields of a [`State`] other than its rows. In the encoding, it is followed by [`RowChunks`]
/// and then the rows.
#[derive(Serialize, Deserialize)]
struct BinaryHeader {
    format: StateFormat,
    serial: Option<u64>,
    lineage: Option<Box<str>>,
    name: Option<Box<str>>,
    cached_at: Option<SystemTime>,
    first_cached_at: Option<SystemTime>,
    is_outdated: bool,
    address: Option<StoredAddress>,
    is_absent: bool,
    malformed_rows: usize,
    has_sensitive_names: bool,
    missing_facts: Box<[InventoryFact]>,
    lacks_digests: bool,
    outputs: Option<Box<[ArcStr]>>,
    output_shapes: OutputShapes,
    passed_values: OutputShapes,
}

/// An index of where each chunk of rows is in the encoded bytes.
#[derive(Serialize, Deserialize)]
pub(super) struct RowChunks {
    row_count: usize,
    /// Each chunk's end offset, relative to `start`, and its checksum.
    chunks: Box<[(u32, u32)]>,
    /// The byte offset of the first row in the encoding.
    #[serde(skip)]
    start: usize,
}

#[derive(Serialize, Deserialize)]
struct BinaryRow<'a> {
    /// Both `module` and `provider` are `None` when unchanged from the previous row in the chunk.
    module: Option<ModulePath>,
    provider: Option<&'a str>,
    provider_block: Option<&'a str>,
    mode: Mode,
    resource_type: &'a str,
    name: &'a str,
    key: Option<InstanceKey>,
    deposed: Option<&'a str>,
    is_tainted: bool,
    skip_destroy: bool,
    arn: Option<&'a str>,
    #[serde(borrow)]
    others: BinaryTexts<'a>,
    #[serde(borrow)]
    import_values: BinaryTexts<'a>,
    #[serde(borrow)]
    terraform_identity: Option<BinaryTexts<'a>>,
    #[serde(borrow)]
    tags: Option<BinaryTags<'a>>,
    #[serde(borrow)]
    tags_all: Option<BinaryTags<'a>>,
    is_complete: bool,
    survives_destroy: bool,
    holds_no_data: bool,
    has_sensitive_name: bool,
    #[serde(borrow)]
    mentions: SmallVec<BinaryMention<'a>, 4>,
    #[serde(borrow)]
    names: SmallVec<BinaryName<'a>, 2>,
    further_ids: Box<[IdHash]>,
    properties: Option<Arc<[Property]>>,
    arguments: Option<RecordedArguments>,
    missing: MissingValues,
    is_ignored_by_comment: bool,
}

type BinaryMention<'a> = (IdHash, &'a str, MentionKind, Option<TargetTypes>);
type BinaryName<'a> = (IdHash, &'a str, NameForm, Option<IdHash>);
type BinaryTexts<'a> = SmallVec<(&'a str, &'a str), 4>;

/// The values of the identity tag and the realm tag.
type BinaryTags<'a> = [Option<&'a str>; 2];

/// Encodes a state. Returns `None` for an inventory that lists identities without attributes, which
/// this encoding can't represent.
pub fn encode(state: &State) -> Option<Vec<u8>> {
    let rows = state.rows.unpack_all();
    if rows
        .iter()
        .any(|record| record.inventory_verdict().is_some())
    {
        return None;
    }
    let header = BinaryHeader {
        format: state.format,
        serial: state.serial,
        lineage: state.lineage.clone(),
        name: state.name.clone(),
        cached_at: state.cached_at,
        first_cached_at: state.first_cached_at,
        is_outdated: state.is_outdated,
        address: state.address.clone(),
        is_absent: state.is_absent,
        malformed_rows: state.malformed_rows,
        has_sensitive_names: state.has_sensitive_names,
        missing_facts: state.missing_facts.clone(),
        lacks_digests: state.lacks_digests,
        outputs: state.outputs.clone(),
        output_shapes: state.output_shapes.clone(),
        passed_values: state.passed_values.clone(),
    };
    let mut bytes = Vec::new();
    let mut chunks = Vec::new();
    for chunk in rows.chunks(ROWS_PER_CHUNK) {
        let start = bytes.len();
        let mut previous = None;
        for record in chunk {
            let row = &record.row;
            let row = encode_row(row, record.is_ignored_by_comment(), previous.replace(row));
            postcard::to_extend(&row, &mut bytes).ok()?;
        }
        let end = bytes.len().try_into().ok()?;
        chunks.push((end, crc32fast::hash(&bytes[start..])));
    }
    let chunks = RowChunks {
        row_count: rows.len(),
        chunks: chunks.into(),
        start: 0,
    };
    Some([postcard::to_vec(&(header, chunks)).ok()?, bytes].concat())
}

fn encode_row<'a>(
    row: &'a StateRow,
    is_ignored_by_comment: bool,
    previous: Option<&StateRow>,
) -> BinaryRow<'a> {
    let address = &row.address;
    let attributes = &row.attributes;
    let has_new_module = previous.is_none_or(|it| it.address.module != address.module);
    let has_new_provider = previous.is_none_or(|it| it.provider != row.provider);
    BinaryRow {
        module: has_new_module.then(|| address.module.clone()),
        provider: has_new_provider.then_some(&row.provider),
        provider_block: row.provider_block.as_deref(),
        mode: address.mode,
        resource_type: &address.resource_type,
        name: &address.name,
        key: address.key.clone(),
        deposed: row.deposed.as_deref(),
        is_tainted: row.is_tainted,
        skip_destroy: row.skip_destroy,
        arn: attributes.arn.as_deref(),
        others: attributes.others.iter().collect(),
        import_values: attributes.import_values.iter().collect(),
        terraform_identity: attributes
            .terraform_identity
            .as_ref()
            .map(|identity| identity.iter().collect()),
        tags: attributes.tags.as_deref().map(encode_tags),
        tags_all: attributes.tags_all.as_deref().map(encode_tags),
        is_complete: attributes.is_complete,
        survives_destroy: attributes.survives_destroy,
        holds_no_data: attributes.holds_no_data,
        has_sensitive_name: attributes.has_sensitive_name,
        mentions: (attributes.mentions.iter())
            .map(|it| (it.id, &*it.attribute, it.kind, it.target_types))
            .collect(),
        names: (attributes.names.iter())
            .map(|it| (it.id, &*it.path, it.form, it.parent))
            .collect(),
        further_ids: attributes.further_ids.clone(),
        properties: attributes.properties.clone(),
        arguments: attributes.arguments.clone(),
        missing: attributes.missing,
        is_ignored_by_comment,
    }
}

fn encode_tags(tags: &RowTags) -> BinaryTags<'_> {
    [tags.identity.as_deref(), tags.realm.as_deref()]
}

/// Decodes a state and all of its rows. Returns `None` if the bytes are corrupt.
pub fn decode(bytes: &[u8]) -> Option<State> {
    let (state, chunks) = decode_header(bytes)?;
    let rows = chunks.decode_all(bytes.get(chunks.byte_range())?)?;
    Some(State {
        rows: rows.into(),
        ..state
    })
}

/// Decodes a state without its rows, along with the index needed to decode them later.
pub(super) fn decode_header(bytes: &[u8]) -> Option<(State, RowChunks)> {
    let ((header, mut chunks), rows): ((BinaryHeader, RowChunks), _) =
        postcard::take_from_bytes(bytes).ok()?;
    chunks.start = bytes.len() - rows.len();
    let is_whole = chunks.chunks.len() == chunks.row_count.div_ceil(ROWS_PER_CHUNK);
    is_whole.then(|| (header.into_state(), chunks))
}

impl RowChunks {
    pub(super) fn row_count(&self) -> usize {
        self.row_count
    }

    /// Returns the byte range of all rows within the encoding.
    pub(super) fn byte_range(&self) -> Range<usize> {
        self.start..self.start + self.offset(self.chunks.len())
    }

    pub(super) fn byte_range_of(&self, chunk: usize) -> Range<usize> {
        self.start + self.offset(chunk)..self.start + self.offset(chunk + 1)
    }

    /// Returns a chunk's start offset, relative to the first row.
    fn offset(&self, chunk: usize) -> usize {
        self.chunks[..chunk]
            .last()
            .map_or(0, |(end, _)| *end as usize)
    }

    /// Decodes all rows from the bytes in [`Self::byte_range`]. Returns `None` if they are corrupt.
    pub(super) fn decode_all(&self, bytes: &[u8]) -> Option<Vec<RecordedRow>> {
        let mut interner = Interner::for_state();
        let mut rows = Vec::with_capacity(self.row_count);
        for chunk in 0..self.chunks.len() {
            let bytes = bytes.get(self.offset(chunk)..self.offset(chunk + 1))?;
            self.decode(chunk, bytes, &mut interner, &mut rows)?;
        }
        Some(rows)
    }

    /// Decodes one chunk and appends its rows to `rows`. Returns `None` if the bytes are corrupt.
    pub(super) fn decode(
        &self,
        chunk: usize,
        mut bytes: &[u8],
        interner: &mut Interner,
        rows: &mut Vec<RecordedRow>,
    ) -> Option<()> {
        if crc32fast::hash(bytes) != self.chunks[chunk].1 {
            return None;
        }
        while !bytes.is_empty() {
            let row;
            (row, bytes) = postcard::take_from_bytes(bytes).ok()?;
            let previous = rows.last().map(|it| &it.row);
            rows.push(decode_row(row, previous, interner)?);
        }
        Some(())
    }
}

impl BinaryHeader {
    fn into_state(self) -> State {
        State {
            format: self.format,
            serial: self.serial,
            lineage: self.lineage,
            name: self.name,
            cached_at: self.cached_at,
            first_cached_at: self.first_cached_at,
            is_outdated: self.is_outdated,
            address: self.address,
            is_absent: self.is_absent,
            rows: Vec::new().into(),
            malformed_rows: self.malformed_rows,
            has_sensitive_names: self.has_sensitive_names,
            missing_facts: self.missing_facts,
            lacks_digests: self.lacks_digests,
            outputs: self.outputs,
            output_shapes: self.output_shapes,
            passed_values: self.passed_values,
            digest: None,
            header_digest: None,
        }
    }
}

fn decode_row(
    row: BinaryRow,
    previous: Option<&StateRow>,
    interner: &mut Interner,
) -> Option<RecordedRow> {
    let [tags, tags_all] = [row.tags, row.tags_all].map(|tags| Some(interner.intern_tags(tags?)));
    let mentions = row
        .mentions
        .iter()
        .map(|&(id, attribute, kind, target_types)| Mention {
            id,
            attribute: interner.intern_text(attribute),
            kind,
            target_types,
        });
    let mentions = mentions.collect();
    let names = row.names.iter().map(|&(id, path, form, parent)| OwnName {
        id,
        path: interner.intern_text(path),
        form,
        parent,
    });
    let attributes = RowAttributes {
        mentions,
        names: names.collect(),
        arn: row.arn.map(ArcStr::from),
        others: interner.intern_texts(&row.others),
        import_values: interner.intern_texts(&row.import_values),
        terraform_identity: (row.terraform_identity.as_ref())
            .map(|texts| interner.intern_texts(texts)),
        tags,
        tags_all,
        is_complete: row.is_complete,
        survives_destroy: row.survives_destroy,
        holds_no_data: row.holds_no_data,
        has_sensitive_name: row.has_sensitive_name,

        further_ids: row.further_ids,
        properties: row.properties,
        arguments: row.arguments,
        address_hashes: Box::default(),
        passed_value: None,
        missing: row.missing,
    };

    let verdict = row.is_ignored_by_comment.then(RowVerdict::by_comment);
    let row = StateRow {
        address: Address {
            module: match row.module {
                Some(module) if previous.is_none_or(|it| it.address.module != module) => module,
                _ => previous?.address.module.clone(),
            },
            mode: row.mode,
            resource_type: interner.intern_text(row.resource_type),
            name: interner.intern_text(row.name),
            key: row.key,
        },
        provider: match row.provider {
            Some(provider) => interner.intern_text(provider),
            None => previous?.provider.clone(),
        },
        provider_block: row.provider_block.map(|it| interner.intern_text(it)),
        deposed: row.deposed.map(ArcStr::from),
        is_tainted: row.is_tainted,
        skip_destroy: row.skip_destroy,
        attributes,
    };
    Some(RecordedRow {
        row,
        inventory_verdict: verdict.map(Box::new),
    })
}
