//! Writes strings as HCL and YAML.

use super::WordKind;

/// Formats a text as an HCL string, with quotes and escapes.
pub fn string_literal(text: &str) -> String {
    // hcl-rs leaves a `$${` as it is, which would then mean `${`
    quote(text).replace("${", "$${").replace("%{", "%%{")
}

/// Formats a text as a YAML string. Only simple words have no quotes.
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

/// Adds double quotes, and the escapes that HCL and YAML share. Also escapes characters that break
/// lines or change the direction of the text.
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
    /// The text that completion inserts for a string: with the quotes that are still missing.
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
