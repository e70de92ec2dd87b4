use gantrycd_inputs::published::links::{default_template, fill};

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
