//! Masks the user's text in recorded LSP messages, so that a recording can be shared in a bug
//! report.
//!
//! For example, `password = "hunter2"` becomes `xxxxxxxx = "xxxxxxx"`. Line breaks and character
//! lengths are preserved, so the positions in later messages stay valid when the recording is
//! replayed.

use serde_json::Value;

use crate::protocol::uri::URI_MEMBERS;

/// JSON members that are left unmasked, because their values come from the protocol or from
/// gantrycd-ls rather than from the user.
const UNREDACTED_MEMBERS: &[&str] = &[
    "jsonrpc",
    "method",
    "command",
    "format",
    "id",
    "capabilities",
    "clientInfo",
    "locale",
    "trace",
    "languageId",
    "kind",
    "only",
    "code",
    "source",
    "token",
    "severity",
];

const PATH_MEMBERS: &[&str] = &["rootPath"];

/// Directories whose subdirectories are named after users.
const HOME_DIRECTORIES: &[&str] = &["home", "Users", "users"];

/// Masks the strings in a message, except for protocol values. URIs and paths are kept, apart from
/// the user name in a home directory.
pub(crate) fn redact_message(message: &mut Value) {
    match message {
        Value::String(text) => *text = redact_text(text),
        Value::Array(items) => items.iter_mut().for_each(redact_message),
        Value::Object(members) => {
            for (name, value) in members {
                let name = &**name;
                let is_path = URI_MEMBERS.contains(&name) || PATH_MEMBERS.contains(&name);
                match value {
                    value if name == "variables" => redact_values(value),
                    _ if UNREDACTED_MEMBERS.contains(&name) => {}
                    Value::String(path) if is_path => *path = redact_path(path),
                    value => redact_message(value),
                }
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// Masks all strings and numbers in the `variables` setting. Member names are ignored here, because
/// a Terraform variable may well be named `token` or `uri`.
fn redact_values(value: &mut Value) {
    match value {
        Value::String(text) => *text = redact_text(text),
        Value::Number(number) => *number = 0.into(),
        Value::Array(items) => items.iter_mut().for_each(redact_values),
        Value::Object(members) => members.values_mut().for_each(redact_values),
        Value::Null | Value::Bool(_) => {}
    }
}

/// Masks ASCII letters and digits, and non-ASCII characters. Each line keeps its length in UTF-8,
/// UTF-16 and code points.
pub(crate) fn redact_text(text: &str) -> String {
    let mask = |c: char| match c.len_utf8() {
        1 if c.is_ascii_alphanumeric() => 'x',
        1 => c,
        2 => 'é',
        // Keep a byte order mark, because it isn't treated as part of the text.
        3 if c == '\u{feff}' => c,
        3 => '語',
        _ => '😀',
    };
    text.chars().map(mask).collect()
}

/// Replaces the user name in a path or URI, so that `/home/alice` becomes `/home/user`.
fn redact_path(path: &str) -> String {
    let mut is_user_name = false;
    let parts = path.split_inclusive(['/', '\\']).map(|part| {
        let name = part.trim_end_matches(['/', '\\']);
        let must_replace = is_user_name && !name.is_empty();
        is_user_name = HOME_DIRECTORIES.contains(&name);
        if must_replace {
            part.replacen(name, "user", 1)
        } else {
            part.to_owned()
        }
    });
    parts.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn keeps_positions() {
        let secret = "\u{feff}a = \"pässwörd 名 😀\" # 7\r\n\t}\n";
        let redacted = redact_text(secret);
        assert_eq!(redacted, "\u{feff}x = \"xéxxxéxx 語 😀\" # x\r\n\t}\n");
        assert_eq!(redacted.len(), secret.len());
    }

    #[test]
    fn keeps_only_protocol_values() {
        let mut opened = json!({
            "jsonrpc": "2.0",
            "method": "textDocument/didOpen",
            "params": { "textDocument": {
                "uri": "file:///home/alice/shop/main.tf",
                "languageId": "terraform",
                "version": 1,
                "text": "password = \"hunter2\"\n",
            } },
        });
        redact_message(&mut opened);
        let document = &opened["params"]["textDocument"];
        assert_eq!(opened["method"], "textDocument/didOpen");
        assert_eq!(document["uri"], "file:///home/user/shop/main.tf");
        assert_eq!(document["languageId"], "terraform");
        assert_eq!(document["version"], 1);
        assert_eq!(document["text"], "xxxxxxxx = \"xxxxxxx\"\n");
    }

    #[test]
    fn masks_variables_of_any_name() {
        let variables = json!({ "password": "a1", "token": "b", "db": [{ "uri": "c", "pin": 7 }] });
        let mut settings = json!({ "settings": { "variables": variables } });
        redact_message(&mut settings);
        let masked = json!({ "password": "xx", "token": "x", "db": [{ "uri": "x", "pin": 0 }] });
        assert_eq!(settings["settings"]["variables"], masked);
    }

    #[test]
    fn removes_user_names() {
        for (named, unnamed) in [
            ("file:///home/alice/a.tf", "file:///home/user/a.tf"),
            ("file:///Users/alice", "file:///Users/user"),
            ("file:///c%3A/Users/alice/a", "file:///c%3A/Users/user/a"),
            (r"C:\Users\alice\a", r"C:\Users\user\a"),
            ("file:///srv/a.tf", "file:///srv/a.tf"),
        ] {
            assert_eq!(redact_path(named), unnamed);
        }
    }
}
