//! Finds the `terraform_remote_state` blocks that are all that keeps a cycle closed.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::engine::analysis::Snapshot;
use crate::engine::claims::StackDependency;
use crate::inputs::config::Module;
use crate::inputs::project::StackId;
use crate::language::syntax::{Body, Expression, ExpressionKind};

const DATA_TYPE: &str = "terraform_remote_state";

type Names = FxHashSet<Box<str>>;

/// For each stack that a reader depends on: the addresses of the data sources that cause this. `None`
/// unless the user can delete all of them without a further edit.
pub(super) type UnusedReads = FxHashMap<StackId, Option<Vec<String>>>;

pub(super) fn find_unused_reads(snapshot: &Snapshot, reader: StackId) -> UnusedReads {
    let (mut reads, mut used_names) = (UnusedReads::default(), FxHashMap::default());
    let dependencies = snapshot.dependencies_of(reader).iter();
    for dependency in dependencies.filter(|it| it.timing.is_planned()) {
        let is_unused = find_block(snapshot, dependency).is_some_and(|(module, name)| {
            let used = used_names
                .entry(&module.directory)
                .or_insert_with(|| list_used_names(module));
            used.as_ref().is_some_and(|used| !used.contains(name))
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

/// The module and the name of a `terraform_remote_state` block. `None` for other blocks.
fn find_block<'a>(
    snapshot: &'a Snapshot,
    dependency: &StackDependency,
) -> Option<(&'a Module, &'a str)> {
    let location = snapshot.location(dependency.reader.row()?)?;
    let file = snapshot.file(&location.path)?;
    let block = file.block_at(location.span.start)?;
    let ("data", [data_type, name]) = (block.keyword, &block.labels[..]) else {
        return None;
    };
    // Another module may use a linked file.
    if data_type.text != DATA_TYPE || snapshot.has_other_names(&file.path) {
        return None;
    }
    let node = snapshot.module_node(*snapshot.nodes_of_file(file).first()?);
    Some((&node.module, name.text))
}

/// The names of the blocks that a module refers to. `None` if they are unknown.
fn list_used_names(module: &Module) -> Option<Names> {
    let mut names = module.is_complete().then(Names::default)?;
    let files = module.files.iter();
    for file in files.filter(|file| file.source().text().contains(DATA_TYPE)) {
        // Give up on a JSON file, because its `depends_on` has strings instead of references.
        file.syntax()?;
        for id in file.block_ids() {
            add_names_in_body(&file.parse_body_uncached(id), &mut names)?;
        }
    }
    Some(names)
}

/// `None` after a syntax error.
fn add_names_in_body(body: &Body, names: &mut Names) -> Option<()> {
    body.attributes
        .iter()
        .for_each(|it| add_names(&it.value, names));
    body.blocks
        .iter()
        .try_for_each(|it| add_names_in_body(&it.body, names))?;
    body.errors.is_empty().then_some(())
}

fn add_names(expression: &Expression, names: &mut Names) {
    if let ExpressionKind::Attribute(source, last) = &expression.kind
        && matches!(&source.kind, ExpressionKind::Attribute(_, kind) if kind.text == DATA_TYPE)
    {
        names.insert((*last.text).into());
    }
    for child in expression.children() {
        add_names(child, names);
    }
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
