//! Finds the `terraform_remote_state` blocks that are all that keeps a cycle closed.

use crate::engine::analysis::Snapshot;
use crate::engine::claims::StackDependency;
use crate::inputs::config::Module;
use crate::language::syntax::{Body, Expression, ExpressionKind};

use super::{StackPair, stack_pair};

const DATA_TYPE: &str = "terraform_remote_state";

/// The addresses of the data sources by which a stack depends on another. `None` unless the user can
/// delete all of them without a further edit.
pub(super) fn find_unused_reads(snapshot: &Snapshot, pair: StackPair) -> Option<Vec<String>> {
    let reads = snapshot.dependencies_of(pair.0).iter();
    let reads = reads.filter(|it| stack_pair(it) == pair && it.timing.is_planned());
    let names = reads.map(|it| is_unused(snapshot, it)?.then(|| snapshot.reader_name(it)));
    names
        .collect::<Option<Vec<_>>>()
        .filter(|it| !it.is_empty())
}

/// `None` for other blocks, and if it is unknown.
fn is_unused(snapshot: &Snapshot, dependency: &StackDependency) -> Option<bool> {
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
    let module = &snapshot
        .module_node(*snapshot.nodes_of_file(file).first()?)
        .module;
    module.is_complete().then(|| !may_use(module, name.text))
}

fn may_use(module: &Module, name: &str) -> bool {
    let files = module.files.iter();
    let mut files = files.filter(|file| file.source().text().contains(DATA_TYPE));
    // In JSON, `depends_on` has texts.
    files.any(|file| {
        let mut bodies = file.block_ids().map(|id| file.parse_body_uncached(id));
        file.syntax().is_none() || bodies.any(|body| body_may_use(&body, name))
    })
}

fn body_may_use(body: &Body, name: &str) -> bool {
    !body.errors.is_empty()
        || body.attributes.iter().any(|it| refers_to(&it.value, name))
        || body.blocks.iter().any(|it| body_may_use(&it.body, name))
}

fn refers_to(expression: &Expression, name: &str) -> bool {
    if let ExpressionKind::Attribute(source, last) = &expression.kind
        && matches!(&source.kind, ExpressionKind::Attribute(_, kind) if kind.text == DATA_TYPE)
    {
        return last.text == name;
    }
    expression
        .children()
        .into_iter()
        .any(|it| refers_to(it, name))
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
