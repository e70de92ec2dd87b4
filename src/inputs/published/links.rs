//! Builds web links to source lines in other repositories, so that a finding can point at a
//! resource from the organization index.
//!
//! A link is made from a URL template with `{commit}`, `{relative}` and `{line}` placeholders.
//! Publishers can supply their own template, so the result is validated before it is shown.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

const ENCODED_IN_PATH: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'/')
    .remove(b'.')
    .remove(b'-')
    .remove(b'_');

/// Returns the link template for a repository such as `github.com/acme/payments`, if it is hosted
/// on GitHub, GitLab or Bitbucket.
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

/// Fills in a link template's placeholders. Returns `None` unless the result passes
/// [`is_web_link`].
pub fn fill(template: &str, commit: &str, path: &str, line: u32) -> Option<String> {
    let encode = |text| utf8_percent_encode(text, ENCODED_IN_PATH).to_string();
    let link = template
        .replace("{commit}", &encode(commit))
        .replace("{relative}", &encode(path))
        .replace("{line}", &line.to_string());
    is_web_link(&link).then_some(link)
}

/// Whether `text` is an `https:` or `http:` URL that is safe to show unescaped in Markdown, HTML or
/// a terminal.
pub fn is_web_link(text: &str) -> bool {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-._~:/?#@!$&*+,;=%".contains(it);
    (text.starts_with("https://") || text.starts_with("http://")) && text.chars().all(is_allowed)
}
