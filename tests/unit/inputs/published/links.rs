//! Tests for building a web link to a line in another repository. `fill(template, commit, path,
//! line)` replaces the placeholders `{commit}`, `{relative}` (the file's path) and `{line}` in a
//! URL template.

use gantrycd_inputs::published::links::{default_template, fill};

#[test]
fn github_gitlab_and_bitbucket_have_default_link_templates() {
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
fn source_link_templates_that_are_not_plain_web_urls_are_rejected() {
    for template in [
        // Schemes other than HTTP and HTTPS.
        "javascript:alert(1)",
        "file:///{relative}",
        // A file path that looks like a URL can't supply the scheme.
        "{relative}",
        // Characters that would break out of a Markdown link or an HTML attribute.
        "https://a.example/) [x](command:y",
        "https://a.example/\"onclick=",
        // A placeholder that doesn't exist.
        "https://a.example/{unknown}",
    ] {
        assert_eq!(fill(template, "c0", "https://a", 1), None, "{template}");
    }
}
