//! Finds the `terraform_remote_state` blocks that are all that keeps a cycle closed.

use rustc_hash::FxHashMap;

use crate::engine::analysis::Snapshot;
use crate::engine::claims::StackDependency;
use crate::inputs::config::{BlockRef, Module};
use crate::inputs::project::StackId;

const DATA_TYPE: &str = "terraform_remote_state";

/// For each stack that a reader depends on: the addresses of the data sources that cause this. `None`
/// unless the user can delete all of them without a further edit.
pub(super) type UnusedReads = FxHashMap<StackId, Option<Vec<String>>>;

pub(super) fn find_unused_reads(snapshot: &Snapshot, reader: StackId) -> UnusedReads {
    let mut reads = UnusedReads::default();
    let dependencies = snapshot.dependencies_of(reader).iter();
    for dependency in dependencies.filter(|it| it.timing.is_planned()) {
        let is_unused = find_block(snapshot, dependency).is_some_and(|(module, block)| {
            module.is_complete() && module.references_to(&block).is_some_and(|it| it.is_empty())
        });
        match reads
            .entry(dependency.owner.stack)
            .or_insert(Some(Vec::new()))
        {
            Some(addresses) if is_unused => addresses.push(snapshot.reader_name(dependency)),
            addresses => *addresses = None,
        }
    }
    reads
}

/// A `terraform_remote_state` block with its module. `None` for other blocks.
fn find_block<'a>(
    snapshot: &'a Snapshot,
    dependency: &StackDependency,
) -> Option<(&'a Module, BlockRef)> {
    let location = snapshot.location(dependency.reader.row()?)?;
    let file = snapshot.file(&location.path)?;
    let block = file.block_at(location.span.start)?;
    let ("data", [data_type, _]) = (block.keyword, &block.labels[..]) else {
        return None;
    };
    // Another module may use a linked file.
    if data_type.text != DATA_TYPE || snapshot.has_other_names(&file.path) {
        return None;
    }
    let node = snapshot.module_node(*snapshot.nodes_of_file(file).first()?);
    Some((&node.module, BlockRef::new(file, block.id)))
}

#[cfg(test)]
mod tests {
    use crate::fixture::Fixture;

    fn stack(name: &str, other: &str, rest: &str) -> String {
        format!(
            "#- {name}/main.tf\nterraform {{\nbackend \"local\" {{}}\n}}\noutput \"id\" {{ value = 1 }}\n\
             data \"terraform_remote_state\" \"{other}\" {{\nbackend = \"local\"\n\
             config = {{ path = \"../{other}/terraform.tfstate\" }}\n}}\n{rest}\n"
        )
    }

    #[test]
    fn each_finding_of_a_cycle_names_the_unused_block() {
        let first = stack(
            "a",
            "b",
            "output \"b\" { value = data.terraform_remote_state.b.outputs.id }",
        );
        let second = "data \"terraform_remote_state\" \"c\" {\nbackend = \"local\"\n\
                      config = { path = \"../a/terraform.tfstate\" }\n}\n\
                      output \"c\" { value = data.terraform_remote_state.c.outputs.id }";
        for (rest, is_unused) in [
            ("", true),
            ("# data.terraform_remote_state.a", true),
            ("locals { a = data.terraform_remote_state.a }", false),
            (
                "resource \"terraform_data\" \"x\" { depends_on = [data.terraform_remote_state.a] }",
                false,
            ),
            (second, false),
        ] {
            let snapshot = Fixture::new(&(first.clone() + &stack("b", "a", rest))).snapshot();
            let findings = crate::engine::checks::run(&snapshot, &Default::default());
            assert!(findings.len() >= 2, "{rest}");
            for finding in findings {
                let help = "delete data.terraform_remote_state.a in b, which nothing refers to";
                assert_eq!(finding.message().contains(help), is_unused, "{rest}");
            }
        }
    }
}
