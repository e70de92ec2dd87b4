//! Splits short texts, such as the fields of an id.

use compact_str::CompactString;
use wide::u8x16;

/// Like [`str::split_once`] for an ASCII separator, and several times faster if it is near the start.
#[inline]
pub fn split_at_byte(text: &str, separator: u8) -> Option<(&str, &str)> {
    let end = find_byte(text.as_bytes(), separator)?;
    Some((&text[..end], &text[end + 1..]))
}

#[inline]
fn find_byte(bytes: &[u8], wanted: u8) -> Option<usize> {
    let (chunks, rest) = bytes.as_chunks();
    for (index, chunk) in chunks.iter().enumerate() {
        let found = u8x16::new(*chunk).cmp_eq(u8x16::splat(wanted)).move_mask();
        if found != 0 {
            return Some(index * chunk.len() + found.trailing_zeros() as usize);
        }
    }
    Some(bytes.len() - rest.len() + rest.iter().position(|byte| *byte == wanted)?)
}

/// Like [`str::find`], but faster for short texts, because it needs no preparation.
#[inline]
pub fn find_substring(text: &str, word: &str) -> Option<usize> {
    let (text, word) = (text.as_bytes(), word.as_bytes());
    let Some(&first) = word.first() else {
        return Some(0);
    };
    let mut start = find_byte(text, first)?;
    while !text[start..].starts_with(word) {
        start += 1 + find_byte(&text[start + 1..], first)?;
    }
    Some(start)
}

/// Splits `snake_case`, `kebab-case` and `CamelCase` into words in lower case.
pub fn split_words(key: &str) -> Vec<CompactString> {
    let (mut words, mut previous) = (Vec::<CompactString>::new(), '_');
    for letter in key.chars() {
        let starts_word = !previous.is_ascii_alphanumeric()
            || previous.is_ascii_lowercase() && letter.is_ascii_uppercase();
        previous = letter;
        if !letter.is_ascii_alphanumeric() {
            continue;
        }
        if starts_word {
            words.push(CompactString::default());
        }
        if let Some(word) = words.last_mut() {
            word.push(letter.to_ascii_lowercase());
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::split_at_byte;

    #[test]
    fn it_splits_like_the_standard_library() {
        for length in 0..40 {
            for rest in ["", ":", "é:é", ":more than:sixteen bytes"] {
                let text = "a".repeat(length) + rest;
                assert_eq!(split_at_byte(&text, b':'), text.split_once(':'));
            }
        }
    }

    #[test]
    fn a_word_is_found_where_the_standard_library_finds_it() {
        let text = "arn:aws:s3:::é/stream/stream/x:";
        for word in ["", ":::", "/stream/x", "é", "x:", ":y", "x::"] {
            assert_eq!(super::find_substring(text, word), text.find(word), "{word}");
        }
    }
}
