//! Finds "did you mean" suggestions for misspelled names, such as `lonely-realm` for
//! `lonley-realm`. If two candidates are equally close, neither is suggested.

/// The closest match for a misspelled word.
pub struct NearestWord<'a> {
    /// The suggested spelling.
    pub word: &'a str,
    /// Whether this was the only similar candidate.
    pub is_only: bool,
}

/// Finds the word in `known` that is closest to `written`. Returns `None` if nothing is similar or
/// there is a tie.
///
/// Words are similar if they are within two edits of each other, or one edit if `written` is
/// shorter than six characters. Case and the difference between `_` and `-` are ignored. Failing
/// that, words that start or end with `written` are accepted, provided that it is at least three
/// bytes long.
pub fn nearest<'a>(
    written: &str,
    known: impl IntoIterator<Item = &'a str>,
) -> Option<NearestWord<'a>> {
    let normalize = |word: &str| word.to_lowercase().replace('_', "-");
    let written = normalize(written);
    let max_errors = (written.chars().count() / 3).clamp(1, 2);
    let known: Vec<_> = known
        .into_iter()
        .map(|word| (word, normalize(word)))
        .collect();
    let distances = known
        .iter()
        .map(|(word, normal)| (strsim::damerau_levenshtein(&written, normal), *word));
    let mut similar: Vec<_> = distances
        .filter(|(distance, _)| *distance <= max_errors)
        .collect();
    if similar.is_empty() && written.len() >= 3 {
        let extends = |normal: &str| normal.starts_with(&written) || normal.ends_with(&written);
        let longer = known.iter().filter(|(_, normal)| extends(normal));
        similar.extend(longer.map(|(word, _)| (0, *word)));
    }
    similar.sort();
    let ((distance, word), others) = similar.split_first()?;
    let is_ambiguous = others.first().is_some_and(|(other, _)| other == distance);
    (!is_ambiguous).then_some(NearestWord {
        word,
        is_only: others.is_empty(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn meant(written: &str, known: &[&'static str]) -> Option<(&'static str, bool)> {
        let near = nearest(written, known.iter().copied())?;
        Some((near.word, near.is_only))
    }

    #[test]
    fn typing_errors_case_and_dashes() {
        const CODES: &[&str] = &["lonely-realm", "malformed-realm", "syntax"];
        assert_eq!(meant("lonley-realm", CODES), Some(("lonely-realm", true)));
        assert_eq!(meant("Lonely_Realm", CODES), Some(("lonely-realm", true)));
        assert_eq!(meant("sintax", CODES), Some(("syntax", true)));
        assert_eq!(meant("realm", CODES), None, "two end with it");
        assert_eq!(meant("semantics", CODES), None);
        assert_eq!(meant("", CODES), None);
    }

    #[test]
    fn the_start_or_the_end_of_a_word() {
        const SEVERITIES: &[&str] = &["off", "hint", "information", "warning", "error"];
        assert_eq!(meant("warn", SEVERITIES), Some(("warning", true)));
        assert_eq!(meant("info", SEVERITIES), Some(("information", true)));
        assert_eq!(meant("of", SEVERITIES), Some(("off", true)));
        assert_eq!(meant("on", SEVERITIES), None);
        assert_eq!(
            meant("account", &["live/account", "live/web"]),
            Some(("live/account", true))
        );
    }

    #[test]
    fn the_most_similar_of_several_words() {
        const STACKS: &[&str] = &["live/web-1", "live/web-2", "live/other"];
        assert_eq!(meant("live/web-3", STACKS), None);
        assert_eq!(meant("live/wob-2", STACKS), Some(("live/web-2", false)));
    }
}
