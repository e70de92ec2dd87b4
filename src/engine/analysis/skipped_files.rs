//! Finds the files that every stack skips. OpenTofu skips `main.tf` beside `main.tofu`, and
//! Terraform skips all `.tofu` files.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use crate::inputs::config::Module;

use super::Snapshot;

/// Whether stacks use the module of a file, but none of them reads the file.
pub(crate) fn is_skipped(snapshot: &Snapshot, path: &Path) -> bool {
    snapshot.skipped_files.contains(path)
}

pub(super) fn find_skipped_files<'a>(
    snapshot: &Snapshot,
    modules: impl Iterator<Item = &'a Arc<Module>>,
) -> BTreeSet<Arc<Path>> {
    let mut skipped = BTreeSet::new();
    for module in modules {
        let Some(for_terraform) = &module.without_tofu_files else {
            continue;
        };
        let nodes = snapshot.nodes_of_directory(&module.directory);
        // Either tool may call a module that no stack here uses.
        if nodes.is_empty() {
            continue;
        }
        let files = module.files.iter().chain(&for_terraform.files);
        skipped.extend(files.map(|file| file.path.clone()));
        for file in nodes
            .iter()
            .flat_map(|it| &snapshot.module_node(*it).module.files)
        {
            skipped.remove(&file.path);
        }
    }
    skipped
}

#[cfg(test)]
mod tests {
    use crate::engine::analysis::Analyzer;
    use crate::engine::checks::Findings;
    use crate::fixture::Fixture;
    use crate::inputs::settings::Settings;

    #[test]
    fn only_the_files_that_the_tool_reads_have_findings() {
        let hcl = "resource \"aws_vpc\" \"v\" {\n  tags = { \"gantrycd:resource-identity-realm\" = \"a/b\" }\n}\nlocals { a = }\n";
        let json = r#"{"resource": {"aws_vpc": {"v": {"tags": {"gantrycd:resource-identity-realm": "a/b"}}}}}"#;
        for (text, [tf, tofu]) in [
            (hcl, ["main.tf", "main.tofu"]),
            (json, ["main.tf.json", "main.tofu.json"]),
        ] {
            let fixture = Fixture::new(&format!(
                "#- {tf}\n{text}\n#- terraform.tfstate\naws_vpc.v\n"
            ));
            let (mut workspace, mut analyzer, editor) = (
                fixture.workspace(),
                Analyzer::default(),
                Settings::default(),
            );
            let mut findings = Findings::new(&analyzer.update(&mut workspace).0, &editor);
            for (new_file, content, expected) in [
                (tofu, text, [false, true]),
                (".terraform-version", "1.11.0", [true, false]),
                (".opentofu-version", "1.11.0", [false, true]),
            ] {
                std::fs::write(fixture.path(new_file), content).unwrap();
                workspace.reload();
                let (snapshot, diff) = analyzer.update(&mut workspace);
                findings.update_single_stack(&snapshot, &diff, &editor);
                for findings in [&findings, &Findings::new(&snapshot, &editor)] {
                    let found =
                        [tf, tofu].map(|it| findings.by_file().in_file(&fixture.path(it)).count());
                    assert_eq!(found.map(|it| it > 0), expected, "{tf} {new_file}");
                }
            }
        }
    }
}
