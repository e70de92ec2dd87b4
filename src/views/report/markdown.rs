//! Writes users' text into Markdown, where it must not become a link, an image or a new paragraph.
//!
//! Only inline code protects a text. Escapes would work too, but Neovim shows their backslashes.

use std::fmt::Display;
use std::sync::LazyLock;

use gantrycd_base::text::{describe_root_stack, escape_control_characters};
use regex::{Captures, Regex};

/// A name as inline code.
pub fn code(name: impl Display) -> String {
    let name = escape_control_characters(&name.to_string());
    let backtick_runs = name.split(|letter| letter != '`');
    let fence = "`".repeat(backtick_runs.map(str::len).max().unwrap_or(0) + 1);
    if name.is_empty() {
        "`\"\"`".to_owned()
    } else if fence.len() > 1 || name.starts_with(' ') {
        // Markdown removes one space on each side.
        format!("{fence} {name} {fence}")
    } else {
        format!("`{name}`")
    }
}

/// The name of a stack within a sentence.
pub(crate) fn stack_name(name: &str) -> String {
    describe_root_stack(name).map_or_else(|| code(name), |words| prose(&words))
}

/// Writes the name of a stack after a noun such as `stack`. The words for the root stack have their
/// own noun.
pub(crate) fn stack_with_noun(noun: &str, name: &str) -> String {
    describe_root_stack(name)
        .map_or_else(|| format!("{noun} {}", code(name)), |words| prose(&words))
}

/// A sentence that may contain names, such as the title of a finding. Its inline code stays, and
/// each word that could be markup becomes inline code.
pub fn prose(sentence: &str) -> String {
    protect_words(sentence, str::to_owned)
}

/// Like [`prose`], but paths and addresses become inline code too.
pub fn prose_with_names(sentence: &str) -> String {
    static NAME: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\w[\w.:/-]*[/_][\w.:/-]*\w").unwrap());
    protect_words(sentence, |word| NAME.replace_all(word, "`$0`").into_owned())
}

/// Our own Markdown without its emphasis and the targets of its links. Code keeps its backticks.
pub fn to_plain_text(markdown: &str) -> String {
    static MARKUP: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"(?<code>`+[^`]*`+)|\*\*|\[(?<label>(?:`[^`]*`|[^\]`])*)\]\([^)]*\)").unwrap()
    });
    MARKUP.replace_all(markdown, "$code$label").into_owned()
}

/// Turns each word that Markdown could take as markup into inline code. `write_plain` writes a word
/// that has no markup.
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

/// Whether Markdown may take the first word of a line as the number of a list item. A number starts
/// a list if a full stop or a bracket follows it.
fn may_start_list(word: &str, end: &str) -> bool {
    let is_count = word.bytes().all(|it| it.is_ascii_digit()) && end == " ";
    word.starts_with(|it: char| it.is_ascii_digit()) && !is_count
}

/// Whether a word has no markup, and no address that editors turn into a link.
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

/// A link. `label` is Markdown from this module.
pub fn link(label: &str, uri: &str) -> String {
    let uri = uri.replace('(', "%28").replace(')', "%29");
    // VS Code can end a label within code that has several backticks.
    if label.contains("``") {
        format!("{label} ([open]({uri}))")
    } else {
        format!("[{label}]({uri})")
    }
}
