//! Splits an address without escapes, spaces and non-ASCII names. That is several times faster than
//! the parser for HCL, which reads all other addresses.

use smallvec::SmallVec;

use super::InstanceKey;

/// The names between the dots, each with its key.
type PlainSteps<'a> = SmallVec<[(&'a str, Option<InstanceKey>); 4]>;

pub(super) fn split_steps(mut text: &str) -> Option<PlainSteps<'_>> {
    let mut steps = SmallVec::new();
    loop {
        let (name, rest) = split_name(text)?;
        let (key, rest) = split_key(rest)?;
        steps.push((name, key));
        if rest.is_empty() {
            return Some(steps);
        }
        text = rest.strip_prefix('.')?;
    }
}

fn split_name(text: &str) -> Option<(&str, &str)> {
    let is_in_name = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-');
    let (name, rest) = text.split_at(text.bytes().take_while(is_in_name).count());
    let is_name = name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_');
    (is_name && !matches!(name, "true" | "false" | "null")).then_some((name, rest))
}

fn split_key(text: &str) -> Option<(Option<InstanceKey>, &str)> {
    if let Some(quoted) = text.strip_prefix("[\"") {
        let is_plain = |byte: &u8| !matches!(byte, b'"' | b'\\' | b'$' | b'%' | ..b' ');
        let (name, rest) = quoted.split_at(quoted.bytes().take_while(is_plain).count());
        Some((
            Some(InstanceKey::Name(name.into())),
            rest.strip_prefix("\"]")?,
        ))
    } else if let Some(inner) = text.strip_prefix('[') {
        let (digits, rest) = inner.split_at(inner.bytes().take_while(u8::is_ascii_digit).count());
        Some((
            Some(InstanceKey::Index(digits.parse().ok()?)),
            rest.strip_prefix(']')?,
        ))
    } else {
        Some((None, text))
    }
}

#[cfg(test)]
mod tests {
    use crate::address::AddressParts;

    #[test]
    fn it_agrees_with_the_parser_for_hcl() {
        let starts = ["", "module.m", "module.m[0].", "data.", "a.b", "module."];
        let pieces = [
            "",
            "a-1",
            "null",
            "é",
            "0",
            ".",
            " ",
            "-",
            "[07]",
            "[-1]",
            "[]",
            "[\"\"]",
            "[\"é.]\"]",
            "[\"$${\"]",
            "[\"\\\"\"]",
            "[\"${x}\"]",
        ];
        let mut texts = Vec::from(starts.map(String::from));
        for _ in 0..3 {
            texts = (texts.iter())
                .flat_map(|text| pieces.map(|piece| format!("{text}{piece}")))
                .collect();
        }
        assert!(texts.iter().filter_map(|it| super::split_steps(it)).count() > 100);
        for text in texts {
            assert_eq!(
                AddressParts::parse(&text),
                AddressParts::parse_as_hcl(&text),
                "{text}"
            );
        }
    }
}
