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

/// `None` unless the result is a link to a web page.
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_hosts_need_no_template() {
        for (repository, expected) in [
            ("github.com/a/b", Some("blob/c0/x/a%20b.tf#L7")),
            ("gitlab.com/a/b", Some("-/blob/c0/x/a%20b.tf#L7")),
            ("bitbucket.org/a/b", Some("src/c0/x/a%20b.tf#lines-7")),
            ("git.example/a/b", None),
        ] {
            let link = default_template(repository).and_then(|it| fill(&it, "c0", "x/a b.tf", 7));
            assert_eq!(
                link,
                expected.map(|it| format!("https://{repository}/{it}"))
            );
        }
    }

    #[test]
    fn only_web_links_are_made() {
        for template in [
            "javascript:alert(1)",
            "file:///{relative}",
            "{relative}",
            "https://a.example/) [x](command:y",
            "https://a.example/\"onclick=",
            "https://a.example/{unknown}",
        ] {
            assert_eq!(fill(template, "c0", "https://a", 1), None, "{template}");
        }
    }
}
