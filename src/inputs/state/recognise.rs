//! Tells the output of `show -json` from other JSON files, without parsing much of them.

use std::io::{BufRead as _, Read};

use gantrycd_base::files;
use memchr::memmem;
use serde::de::{Error as _, IgnoredAny, MapAccess};

use super::json::{Field, FromJson, Key};

/// Later versions of the tools may add keys. A file with more unknown keys than this is another
/// kind of file.
const MAX_UNKNOWN_KEYS: usize = 4;

/// Whether a file may be the output of `show -json`, or its beginning. The keys can have any order.
/// Only [`read`](super::read) decides whether it is.
pub fn may_be_show_output(file: impl Read) -> bool {
    let Ok(mut input) = files::decode_stream(file) else {
        return false;
    };
    // Terragrunt can put a prefix before each line of the tool.
    let has_prefix = input
        .fill_buf()
        .is_ok_and(|head| memmem::find(head, b": {\"format_version\":\"").is_some());
    if files::skip_lines_before(&mut input).is_err() {
        return has_prefix;
    }
    // Only an error stops `serde_json` early. A `Field` accepts each type, so an error about the data
    // stands for a recognised key.
    serde_json::from_reader::<_, Field<TopLevel>>(input).is_err_and(|error| error.is_data())
}

/// Fails at the first key that only `show -json` prints.
struct TopLevel;

impl FromJson for TopLevel {
    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut unknown_keys = 0;
        while let Some(Key(key)) = object.next_key()? {
            match &*key {
                "format_version" | "applyable" | "planned_values" | "prior_state"
                | "resource_changes" | "resource_drift" | "output_changes" => {
                    return Err(A::Error::custom(key));
                }
                "values" | "configuration" => {
                    object.next_value::<Field<Section>>()?;
                    continue;
                }
                "terraform_version"
                | "variables"
                | "checks"
                | "complete"
                | "errored"
                | "timestamp"
                | "relevant_attributes" => {}
                _ if unknown_keys == MAX_UNKNOWN_KEYS => break,
                _ => unknown_keys += 1,
            }
            object.next_value::<IgnoredAny>()?;
        }
        Ok(Some(Self))
    }
}

/// Like [`TopLevel`], for the keys of `values` and `configuration`.
struct Section;

impl FromJson for Section {
    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        while let Some(Key(key)) = object.next_key()? {
            if matches!(&*key, "root_module" | "provider_config") {
                return Err(A::Error::custom(key));
            }
            object.next_value::<IgnoredAny>()?;
        }
        Ok(Some(Self))
    }
}
