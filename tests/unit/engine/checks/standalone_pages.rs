//! Tests how a check's manual page is adapted for display outside the manual.

use gantrycd_checks::{ALL, Check};

#[test]
fn the_description_leaves_out_the_example_and_the_severity() {
    let check = Check::by_code("bare-null").unwrap();
    let paragraphs = Vec::from_iter(check.description().split("\n\n"));
    assert_eq!(paragraphs.len(), 2, "{paragraphs:?}");
    assert_eq!(paragraphs[0], check.summary());
    assert!(paragraphs[1].starts_with("Terraform ignores a tag"));
}

#[test]
fn each_link_becomes_the_name_of_its_page() {
    for check in ALL {
        let page = check.standalone_page();
        assert!(!page.contains("]("), "{page}");
        assert_eq!(
            page.matches("(manual: `docs/").count(),
            check.page.matches("](").count(),
            "{page}"
        );
    }
}
