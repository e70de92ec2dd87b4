//! Tests that the editor shows a file's findings and fixes even if stacks only include it through a
//! symlink. In the fixture, `#- path` starts a file.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::{CheckRunner, EditorProblems, Problem};
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use gantrycd_views::ide;
use indoc::indoc;

#[test]
fn symlink_target_shows_the_findings_and_fixes_of_stacks_that_link_to_it() {
    let fixture = Fixture::new(indoc! {r#"
        #- shared/provider.tf
        #- a/main.tf
        terraform {
          backend "local" {}
        }
        resource "a" "b" {}
    "#});
    let (shared, link) = (fixture.path("shared/provider.tf"), fixture.path("a/p.tf"));
    std::os::unix::fs::symlink(&shared, &link).unwrap();
    // This has a `bare-null` finding, since Terraform drops a tag whose value is `null`.
    let with_null_tag = indoc! {r#"
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity" = null }
          }
        }
    "#};
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Settings::default();
    let mut runner = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    // Reruns the checks, and asserts that the shared file's findings have changed. Returns the code
    // of each one, and the file that its fix edits.
    let mut update = |workspace: &mut Workspace| {
        let (snapshot, diff) = analyzer.update(workspace);
        runner.update_single_stack(&snapshot, &diff, &settings);
        assert!(runner.take_changed().contains(&*shared));
        let editor = EditorProblems::new(&snapshot, runner.by_file().clone());
        let file = &editor.in_file(&shared)[0];
        let describe = |problem: &Problem| {
            let actions = ide::actions(&snapshot, file, problem.location.span, &[]);
            (
                problem.main().code,
                actions[0].fix.edits[0].location.path.to_path_buf(),
            )
        };
        file.problems.iter().map(describe).collect::<Vec<_>>()
    };

    // An unsaved edit adds the finding, and its fix edits the symlink's target.
    workspace.open_document(&shared, Source::new(with_null_tag));
    let unsaved = update(&mut workspace);
    assert_eq!(unsaved, [("bare-null", shared.clone())]);

    // Discarding the edit removes the finding, and saving it brings the finding back.
    workspace.close_document(&shared);
    assert_eq!(update(&mut workspace), []);
    std::fs::write(&shared, with_null_tag).unwrap();
    workspace.reload_paths(&[shared.clone()].into());
    assert_eq!(update(&mut workspace), unsaved);

    // Without the symlink, no stack includes the file.
    std::fs::remove_file(link).unwrap();
    workspace.reload();
    assert_eq!(update(&mut workspace), []);
}
