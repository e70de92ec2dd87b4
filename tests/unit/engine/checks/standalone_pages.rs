//! Tests the pages of the manual that are bundled into the binary. There is one for each check, and
//! one for each *recipe*, which is a procedure that findings can refer to. `standalone_page`
//! renders a page for a terminal (`Medium::Report`) or for an editor (`Medium::Editor`).

use gantrycd_checks::steps::Recipe;
use gantrycd_checks::{ALL, Check, Medium, list_page_names, standalone_page};

#[test]
fn description_of_a_check_is_its_summary_and_the_why_it_matters_section_of_its_page() {
    let check = Check::by_code("bare-null").unwrap();
    let paragraphs = Vec::from_iter(check.description().split("\n\n"));
    assert_eq!(paragraphs.len(), 2, "{paragraphs:?}");
    assert_eq!(paragraphs[0], check.summary());
    // This is the "Why it matters" section of `docs/checks/bare-null.md`.
    assert!(paragraphs[1].starts_with("Terraform ignores a tag"));
}

#[test]
fn manual_pages_in_the_binary_cover_every_check_and_link_only_to_each_other() {
    let names = Vec::from_iter(list_page_names());
    for name in &names {
        // In a terminal, a page has neither Markdown links nor paths into the repository.
        let printed = standalone_page(name, Medium::Report).unwrap();
        assert!(
            !printed.contains("](") && !printed.contains("docs/"),
            "{printed}"
        );
        // In an editor, each link has the form `[text](NAME.md)`.
        let linked = standalone_page(name, Medium::Editor).unwrap();
        for link in linked.split("](").skip(1) {
            let (target, _) = link.split_once(".md)").unwrap();
            assert!(names.contains(&target), "{name} links to {target}");
        }
    }
    // Every check has a page.
    assert!(ALL.iter().all(|check| names.contains(&check.code)));
}

#[test]
fn every_procedure_that_help_text_refers_to_has_its_own_manual_page() {
    use Recipe::*;
    for recipe in [
        ChooseOwner,
        NoOwner,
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
    // Several recipes share the section "Special cases of a duplicate". Each one's page includes
    // its introduction, but not the other recipes.
    let page = standalone_page("between-workspaces", Medium::Report).unwrap();
    assert!(page.contains("First choose the owner") && !page.contains("Inside a shared module"));
}

#[test]
fn every_released_page_name_still_prints_its_section_of_the_guide() {
    for (name, phrase) in [
        ("end-a-duplicate", "## 1. Choose the owner"),
        ("keep-emulators-apart", "## 1. Give each emulator a realm"),
        ("move-a-resource", "## 2. Finish the move"),
        ("move-a-state", "tofu state push"),
        ("next-apply", "## Check a real plan"),
        ("replace-a-shared-object", "## 3. Delete the old object"),
        ("retire-an-output", "## 1. Provide both outputs"),
        ("special-duplicates", "## Between workspaces"),
        ("special-moves", "## Merge two stacks"),
        ("states", "## Require current state"),
    ] {
        let page = standalone_page(name, Medium::Report).unwrap();
        assert!(page.starts_with("# ") && page.contains(phrase), "{page}");
    }
}

#[test]
fn link_to_a_part_of_a_guide_leads_to_the_smallest_page_that_contains_it() {
    // This page links to "If the block uses count", a part of "One instance of a block".
    let page = standalone_page("keep-an-object-by-hand", Medium::Editor).unwrap();
    assert!(page.contains("](one-instance-of-a-block.md)"), "{page}");
}
