//! Embeds untrusted text, such as resource names and tag values, in Markdown.
//!
//! Text from a repository must not turn into a link, an image or a new paragraph when rendered.
//! Anything that might be markup is therefore wrapped in inline code. Backslash escapes would work
//! too, but Neovim displays the backslashes.

use std::fmt::Display;
use std::sync::LazyLock;

use gantrycd_base::text::{describe_root_stack, escape_control_characters};
use regex::{Captures, Regex};

/// Formats a name as inline code, even if it contains backticks or control characters.
pub fn code(name: impl Display) -> String {
    let name = escape_control_characters(&name.to_string());
    let backtick_runs = name.split(|letter| letter != '`');
    let fence = "`".repeat(backtick_runs.map(str::len).max().unwrap_or(0) + 1);
    if name.is_empty() {
        "`\"\"`".to_owned()
    } else if fence.len() > 1 || name.starts_with(' ') {
        // Pad the name to separate it from the fence. Markdown strips one space from each side.
        format!("{fence} {name} {fence}")
    } else {
        format!("`{name}`")
    }
}

/// Formats a stack's name for use in a sentence. The root stack is described in words instead of as
/// `.`.
pub(crate) fn stack_name(name: &str) -> String {
    describe_root_stack(name).map_or_else(|| code(name), |words| prose(&words))
}

/// Formats a stack's name after a noun such as `stack`. The noun is omitted for the root stack,
/// whose description already includes one.
pub(crate) fn stack_with_noun(noun: &str, name: &str) -> String {
    describe_root_stack(name)
        .map_or_else(|| format!("{noun} {}", code(name)), |words| prose(&words))
}

/// Converts a sentence that may contain names, such as a finding's title, to safe Markdown.
/// Existing inline code is kept, and any word that could be markup becomes inline code.
pub fn prose(sentence: &str) -> String {
    protect_words(sentence, str::to_owned)
}

/// Like [`prose`], but also formats paths and addresses as inline code.
pub fn prose_with_names(sentence: &str) -> String {
    static NAME: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\w[\w.:/-]*[/_][\w.:/-]*\w").unwrap());
    protect_words(sentence, |word| NAME.replace_all(word, "`$0`").into_owned())
}

/// Strips bold markers and link targets from Markdown that we generated. Inline code keeps its
/// backticks.
pub fn to_plain_text(markdown: &str) -> String {
    static MARKUP: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"(?<code>`+[^`]*`+)|\*\*|\[(?<label>(?:`[^`]*`|[^\]`])*)\]\([^)]*\)").unwrap()
    });
    MARKUP.replace_all(markdown, "$code$label").into_owned()
}

/// Wraps each word that Markdown could interpret as markup in inline code. The remaining words are
/// formatted with `write_plain`.
fn protect_words(sentence: &str, write_plain: impl Fn(&str) -> String) -> String {
    static WORD: LazyLock<Regex> = LazyLock::new(|| {
        let word = r"(?:(?<open>\(?)`(?<code>[^`]+)`(?<close>\)?)|(?<word>[^ ]+?))";
        Regex::new(&format!("{word}(?<end>[,.:;]?(?: |$))")).unwrap()
    });
    let sentence = escape_control_characters(sentence.trim_start_matches(' '));
    let protect = |found: &Captures| {
        let is_first = found.get(0).is_some_and(|it| it.start() == 0);
        let word = match found.name("word").map(|it| it.as_str()) {
            Some(word) if is_first && may_start_list(word, &found["end"]) => code(word),
            Some(word) if is_plain(word) => write_plain(word),
            Some(word) => code(word),
            None => [&found["open"], &code(&found["code"]), &found["close"]].concat(),
        };
        word + &found["end"]
    };
    WORD.replace_all(&sentence, protect).into_owned()
}

/// Whether the first word of a line might start a numbered list, as `1.` or `1)` would. `end` is
/// the punctuation and space that follow the word.
fn may_start_list(word: &str, end: &str) -> bool {
    let is_count = word.bytes().all(|it| it.is_ascii_digit()) && end == " ";
    word.starts_with(|it: char| it.is_ascii_digit()) && !is_count
}

/// Whether a word is free of markup and of URLs that an editor would turn into links.
fn is_plain(word: &str) -> bool {
    static PLAIN: LazyLock<Regex> = LazyLock::new(|| {
        let letters = r"[\p{L}\p{N}]+(?:_[\p{L}\p{N}]+)*";
        Regex::new(&format!(
            r#"^[("'./]*(?:{letters}|[)"'./→×])(?:[-=,.:;?!()"'/]+(?:{letters})?)*$"#
        ))
        .unwrap()
    });
    PLAIN.is_match(word) && !word.contains("://") && !word.to_lowercase().contains("www.")
}

/// Builds a Markdown link. `label` must already have been made safe by a function in this module.
pub fn link(label: &str, uri: &str) -> String {
    let uri = uri.replace('(', "%28").replace(')', "%29");
    // VS Code may end the label in the middle of inline code that is fenced by several backticks,
    // so keep such a label outside the link.
    if label.contains("``") {
        format!("{label} ([open]({uri}))")
    } else {
        format!("[{label}]({uri})")
    }
}
