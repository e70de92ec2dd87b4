//! Quotes and escapes strings for insertion into HCL or YAML source, for example by a completion or
//! a quick fix. The resulting literal reads back as exactly the original string, even if it
//! contains quotes, line breaks or `${`.

use super::WordKind;

/// Formats `text` as a quoted HCL string, escaping `${` and `%{` so that they don't start a
/// template.
pub fn string_literal(text: &str) -> String {
    // We can't use hcl-rs for this: it leaves `$${` unescaped, which would read back as `${`.
    quote(text).replace("${", "$${").replace("%{", "%%{")
}

/// Formats `text` as a YAML string. Quotes are omitted for simple words that YAML can't mistake for
/// another type.
pub fn yaml_string(text: &str) -> String {
    const KEYWORDS: &[&str] = &["null", "true", "false", "yes", "no", "on", "off", "y", "n"];
    let is_simple = text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || "_-./".contains(letter))
        && !KEYWORDS.contains(&&*text.to_ascii_lowercase());
    if is_simple {
        text.to_owned()
    } else {
        quote(text)
    }
}

/// Wraps `text` in double quotes, using only the escapes that HCL and YAML have in common. Control
/// characters, Unicode line separators and bidirectional overrides are escaped too.
fn quote(text: &str) -> String {
    let mut quoted = String::from('"');
    for letter in text.chars() {
        match letter {
            '"' | '\\' | '\n' | '\r' | '\t' => quoted.extend(letter.escape_default()),
            '\0'..' '
            | '\u{7f}'..='\u{9f}'
            | '\u{2028}'..='\u{202e}'
            | '\u{2066}'..='\u{2069}'
            | '\u{feff}' => {
                quoted += &format!("\\u{:04x}", u32::from(letter));
            }
            _ => quoted.push(letter),
        }
    }
    quoted + "\""
}

impl WordKind {
    /// Returns the text that completion inserts to replace a word of this kind with the string
    /// `text`. Quotes that the user has already typed are left out.
    pub fn complete_string(self, text: &str) -> String {
        let literal = string_literal(text);
        match self {
            WordKind::Text(true) => literal[1..literal.len() - 1].to_owned(),
            WordKind::Text(false) => literal[1..].to_owned(),
            _ => literal,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn string_literals_round_trip() {
        for text in ["", "live/a", "a\"b\\c", "${x} %{ if y }", "é\n\t\u{1}"] {
            let literal = string_literal(text);
            let body = hcl::parse(&format!("x = {literal}\n")).unwrap();
            let value = hcl::from_body::<std::collections::BTreeMap<String, String>>(body);
            assert_eq!(value.unwrap()["x"], text, "{literal}");
        }
    }

    #[test]
    fn only_missing_quotes_are_added() {
        assert_eq!(WordKind::Text(true).complete_string("off"), "off");
        assert_eq!(WordKind::Text(false).complete_string("off"), "off\"");
        assert_eq!(WordKind::Name.complete_string("off"), "\"off\"");
    }
}
