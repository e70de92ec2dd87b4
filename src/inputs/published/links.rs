//! Builds the link to a line in a repository.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

const ENCODED_IN_PATH: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'/')
    .remove(b'.')
    .remove(b'-')
    .remove(b'_');

/// The template for a repository on a well-known host.
pub fn default_template(repository: &str) -> Option<String> {
    let (files, line) = match repository.split_once('/')?.0 {
        "github.com" => ("blob", "L"),
        "gitlab.com" => ("-/blob", "L"),
        "bitbucket.org" => ("src", "lines-"),
        _ => return None,
    };
    let repository = utf8_percent_encode(repository, ENCODED_IN_PATH);
    Some(format!(
        "https://{repository}/{files}/{{commit}}/{{relative}}#{line}{{line}}"
    ))
}

/// Fills the placeholders of a link template. Returns `None` unless the result is a link to a web
/// page.
pub fn fill(template: &str, commit: &str, path: &str, line: u32) -> Option<String> {
    let encode = |text| utf8_percent_encode(text, ENCODED_IN_PATH).to_string();
    let link = template
        .replace("{commit}", &encode(commit))
        .replace("{relative}", &encode(path))
        .replace("{line}", &line.to_string());
    is_web_link(&link).then_some(link)
}

/// Whether a text is an `https:` or `http:` URL that needs no escapes in Markdown, HTML or a terminal.
pub fn is_web_link(text: &str) -> bool {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-._~:/?#@!$&*+,;=%".contains(it);
    (text.starts_with("https://") || text.starts_with("http://")) && text.chars().all(is_allowed)
}
