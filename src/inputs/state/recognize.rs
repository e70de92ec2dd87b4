//! Cheaply distinguishes state and plans from other JSON files.
//!
//! State and plans can be saved under any file name, and a repository may contain large unrelated
//! JSON files. We therefore stop parsing at the first characteristic key, or after a few unknown
//! ones.

use std::io::{BufRead as _, Read};

use gantrycd_base::files;
use memchr::memmem;
use serde::de::{Error as _, IgnoredAny, MapAccess};

use super::json::{Field, FromJson, Key};

/// The number of unknown top-level keys to tolerate, since later versions of Terraform or OpenTofu
/// may add some. A file with more is something else.
const MAX_UNKNOWN_KEYS: usize = 4;

/// Whether a file starts like raw state, or like the output of `show -json` with its keys in any
/// order. This is a heuristic, and [`read`](super::read) has the final say.
pub fn may_be_state(file: impl Read) -> bool {
    let Ok(mut input) = files::decode_stream(file) else {
        return false;
    };
    // Terragrunt may add a prefix to each line that Terraform or OpenTofu prints.
    let has_prefix = input
        .fill_buf()
        .is_ok_and(|head| memmem::find(head, b": {\"format_version\":\"").is_some());
    if files::skip_lines_before(&mut input).is_err() {
        return has_prefix;
    }
    // An error is the only way to stop `serde_json` early. Since `Field` accepts any type, a data
    // error must mean that we recognized a key.
    serde_json::from_reader::<_, Field<TopLevel>>(input).is_err_and(|error| error.is_data())
}

/// Scans the top-level keys, and signals a match by failing at the first one that is characteristic
/// of state or a plan.
struct TopLevel;

impl FromJson for TopLevel {
    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut unknown_keys = 0;
        let mut has_raw_key = false;
        while let Some(Key(key)) = object.next_key()? {
            match &*key {
                "format_version" | "applyable" | "planned_values" | "prior_state"
                | "resource_changes" | "resource_drift" | "output_changes" => {
                    return Err(A::Error::custom(key));
                }
                // Either key alone is too common.
                "lineage" | "serial" if has_raw_key => return Err(A::Error::custom(key)),
                "lineage" | "serial" => has_raw_key = true,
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

/// Like [`TopLevel`], but for the keys inside `values` and `configuration`.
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
