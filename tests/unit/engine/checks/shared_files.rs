use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::Findings;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;

#[test]
fn a_shared_file_has_the_findings_and_fixes_of_its_links() {
    let fixture = Fixture::new("#- shared/provider.tf\n#- a/main.tf\nresource \"a\" \"b\" {}\n");
    let (shared, link) = (fixture.path("shared/provider.tf"), fixture.path("a/p.tf"));
    std::os::unix::fs::symlink(&shared, &link).unwrap();
    let text = "provider \"aws\" {\n  default_tags {\n    \
                tags = { \"gantrycd:resource-identity\" = null }\n  }\n}\n";
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Settings::default();
    let mut findings = Findings::new(&analyzer.update(&mut workspace).0, &settings);
    let mut update = |workspace: &mut Workspace| {
        let (snapshot, diff) = analyzer.update(workspace);
        findings.update_single_stack(&snapshot, &diff, &settings);
        (
            Vec::from_iter(findings.by_file().in_file(&shared).cloned()),
            snapshot,
        )
    };

    workspace.open_document(&shared, Source::new(text));
    let (unsaved, snapshot) = update(&mut workspace);
    assert_eq!(
        Vec::from_iter(unsaved.iter().map(|it| it.code)),
        ["bare-null"]
    );
    assert_eq!(
        *unsaved[0].fixes(&snapshot)[0].edits[0].location.path,
        *shared
    );

    workspace.close_document(&shared);
    assert_eq!(update(&mut workspace).0, []);
    std::fs::write(&shared, text).unwrap();
    workspace.reload_paths(&[shared.clone()].into());
    assert_eq!(update(&mut workspace).0, unsaved);
    std::fs::remove_file(link).unwrap();
    workspace.reload();
    assert_eq!(update(&mut workspace).0, []);
}
