//! Tests how a check's manual page is adapted for display outside the manual.

use gantrycd_checks::steps::Recipe;
use gantrycd_checks::{ALL, Check, Medium, list_page_names, standalone_page};

#[test]
fn the_description_leaves_out_the_example_and_the_severity() {
    let check = Check::by_code("bare-null").unwrap();
    let paragraphs = Vec::from_iter(check.description().split("\n\n"));
    assert_eq!(paragraphs.len(), 2, "{paragraphs:?}");
    assert_eq!(paragraphs[0], check.summary());
    assert!(paragraphs[1].starts_with("Terraform ignores a tag"));
}

#[test]
fn no_page_refers_to_a_file_that_the_user_lacks() {
    let names = Vec::from_iter(list_page_names());
    for name in &names {
        let printed = standalone_page(name, Medium::Report).unwrap();
        assert!(
            !printed.contains("](") && !printed.contains("docs/"),
            "{printed}"
        );
        let linked = standalone_page(name, Medium::Editor).unwrap();
        for link in linked.split("](").skip(1) {
            let (target, _) = link.split_once(".md)").unwrap();
            assert!(names.contains(&target), "{name} links to {target}");
        }
    }
    assert!(ALL.iter().all(|check| names.contains(&check.code)));
}

#[test]
fn every_recipe_has_a_page_that_says_what_to_check() {
    use Recipe::*;
    for recipe in [
        ChooseOwner,
        OneInstance,
        SharedModule,
        Workspaces,
        NewInstance,
        ForgetByHand,
        AppliedEdit,
        MoveByHand,
        OtherRepository,
    ] {
        let page = standalone_page(recipe.name(), Medium::Report).unwrap();
        let (_, body) = page.split_once(&format!("{}\n\n", recipe.title())).unwrap();
        assert!(body.split_whitespace().count() > 20, "{page}");
    }
    let page = standalone_page("between-workspaces", Medium::Report).unwrap();
    assert!(page.contains("First choose the owner") && !page.contains("Inside a shared module"));
}
