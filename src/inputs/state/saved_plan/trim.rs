//! Removes the parts of a resource that the state reader would drop. Most of a resource is such a
//! part, and `serde_json` needs several times longer to pass it.

use std::sync::LazyLock;

use memchr::memmem::Finder;

use crate::state::brackets::split_members;
use crate::state::known_names::KnownNames;

static MARK: LazyLock<Finder> = LazyLock::new(|| Finder::new("true"));

/// Writes a resource of `show -json` without unused members. A key with an escape always stays.
pub(super) fn trim_resource(resource: &[u8], output: &mut Vec<u8>) -> Option<()> {
    rewrite_object(resource, output, |key, value, output| {
        match key {
            b"address" | b"depends_on" | b"schema_version" | b"identity_schema_version" => {}
            b"sensitive_values" if MARK.find(value).is_none() => {}
            b"values" => write_trimmed(key, value, output)?,
            _ => write_member(key, value, output),
        }
        Some(())
    })
}

/// Writes the attributes of a resource with only the names that rules read, and the values that may
/// have an id.
fn write_trimmed(key: &[u8], value: &[u8], output: &mut Vec<u8>) -> Option<()> {
    if !value.starts_with(b"{") {
        write_member(key, value, output);
        return Some(());
    }
    write_member(key, b"", output);
    let names = KnownNames::current();
    // One null shows that the provider wrote all attributes.
    let mut needs_null = true;
    rewrite_object(value, output, |name, value, output| {
        let is_needed = names.find(name).is_some() || name.contains(&b'\\') || may_have_name(value);
        if is_needed || value == b"null" && std::mem::take(&mut needs_null) {
            write_member(name, value, output);
        }
        Some(())
    })
}

fn rewrite_object(
    object: &[u8],
    output: &mut Vec<u8>,
    mut write: impl FnMut(&[u8], &[u8], &mut Vec<u8>) -> Option<()>,
) -> Option<()> {
    output.push(b'{');
    split_members(object, |key, value| write(key, value, output))?;
    output.push(b'}');
    Some(())
}

fn write_member(key: &[u8], value: &[u8], output: &mut Vec<u8>) {
    if output.last() != Some(&b'{') {
        output.push(b',');
    }
    output.push(b'"');
    output.extend_from_slice(key);
    output.extend_from_slice(b"\":");
    output.extend_from_slice(value);
}

/// Most attributes are null, a switch, a small number or empty.
fn may_have_name(json: &[u8]) -> bool {
    json.len() > "false".len() || json.len() > 2 && json.starts_with(b"\"")
}
