//! Go to definition: from `data.terraform_remote_state.NAME.outputs.OUTPUT` to the `output` block
//! of the other stack.

use std::collections::BTreeSet;

use crate::analysis::Snapshot;
use crate::config::ConfigFile;
use crate::identity::{InstanceKey, Mode};
use crate::plan::{REMOTE_STATE, RemoteState};
use crate::project::{ResourceId, StackId};
use crate::syntax::{Body, Expression, ExpressionKind};
use crate::text::Span;

use super::definition::Definition;
use super::target::NavigationTarget;

/// A reference to an output of a remote state.
struct OutputReference<'a> {
    data_source: &'a str,
    /// The key of the instance, if it is a literal.
    key: Option<&'a str>,
    output: &'a str,
    span: Span,
}

/// The `output` blocks of the reference at byte `offset`. There are several if the instances of the
/// data source, or the stacks that use the file, read different states.
pub(super) fn output_definition(
    snapshot: &Snapshot,
    file: &ConfigFile,
    offset: u32,
) -> Option<Definition> {
    let body = file.parse_body_uncached(file.block_at(offset)?.id);
    let reference = find_reference(argument_at(&body, offset)?, offset)?;
    let mut owners = BTreeSet::<StackId>::new();
    for node in snapshot.nodes_of_file(file) {
        let module = &snapshot.module_node(*node).module;
        let resource_id = ResourceId {
            module_node: node.node,
            resource: module.resource_index(Mode::Data, REMOTE_STATE, reference.data_source)?,
        };
        let stack = &snapshot.stacks[node.stack];
        let is_referenced = |read: &&RemoteState| {
            let key = read.row.and_then(|row| stack.address(row).key.as_ref());
            read.resource_id == resource_id && key.is_none_or(|it| reference.may_have_key(it))
        };
        for read in stack.remote_states.iter().filter(is_referenced) {
            owners.extend(snapshot.state_owners(&read.address));
        }
    }
    let targets = owners.into_iter().filter_map(|owner| {
        let output = snapshot.stacks[owner]
            .module()?
            .outputs
            .get(reference.output)?;
        Some(NavigationTarget::new(
            snapshot,
            output.base().header_location(),
        ))
    });
    let targets = Vec::from_iter(targets.collect::<BTreeSet<_>>());
    let span = reference.span;
    (!targets.is_empty()).then_some(Definition { span, targets })
}

impl OutputReference<'_> {
    fn may_have_key(&self, key: &InstanceKey) -> bool {
        self.key.is_none_or(|written| match key {
            InstanceKey::Index(index) => written.parse() == Ok(*index),
            InstanceKey::Name(name) => *written == **name,
        })
    }
}

/// The value of the argument at an offset, also in nested blocks.
fn argument_at(body: &Body, offset: u32) -> Option<&Expression> {
    let mut values = body.attributes.iter().map(|attribute| &*attribute.value);
    let nested = || {
        body.blocks
            .iter()
            .find_map(|block| argument_at(&block.body, offset))
    };
    values
        .find(|value| value.span.touches(offset))
        .or_else(nested)
}

/// The innermost reference to an output at an offset.
fn find_reference(expression: &Expression, offset: u32) -> Option<OutputReference<'_>> {
    let mut children = expression.children().into_iter();
    let child = children.find(|child| child.span.touches(offset));
    if let Some(inner) = child.and_then(|it| find_reference(it, offset)) {
        return Some(inner);
    }
    let steps = reference_steps(expression)?;
    let (data_source, key, output) =
        match *steps.strip_prefix(&[Some("data"), Some(REMOTE_STATE)])? {
            [name, Some("outputs"), output, ..] => (name?, None, output?),
            [name, key, Some("outputs"), output, ..] => (name?, key, output?),
            _ => return None,
        };
    Some(OutputReference {
        data_source,
        key,
        output,
        span: expression.span,
    })
}

/// The names and keys of a reference. A step is `None` if it is a splat or a computed key.
fn reference_steps(expression: &Expression) -> Option<Vec<Option<&str>>> {
    let (source, rest) = match &expression.kind {
        ExpressionKind::Variable(name) => return Some(vec![Some(name)]),
        ExpressionKind::Element => return Some(vec![None]),
        ExpressionKind::Attribute(source, name) => (&**source, vec![Some(&*name.text)]),
        ExpressionKind::Index(source, key) => match &key.kind {
            ExpressionKind::Number(number) => (&**source, vec![Some(&**number)]),
            _ => (&**source, vec![key.literal().map(|(text, _)| text)]),
        },
        ExpressionKind::Splat(splat) => (&splat.source, reference_steps(&splat.each)?),
        _ => return None,
    };
    Some([reference_steps(source)?, rest].concat())
}

#[cfg(test)]
mod tests {
    use crate::fixture::{Fixture, describe_targets, hover};
    use crate::ide;

    const WORKSPACE: &str = r#"
#- a/main.tf
terraform {
  backend "http" { address = "https://example.com/a" }
}
output "id" { value = 1 }
#- b/main.tf
terraform {
  backend "http" { address = "https://example.com/b" }
}
output "id" { value = 2 }
#- web/main.tf
terraform {
  backend "http" {}
}
data "terraform_remote_state" "one" {
  backend = "http"
  config  = { address = "https://example.com/a" }
}
data "terraform_remote_state" "each" {
  for_each = toset(["a", "b", "elsewhere"])
  backend  = "http"
  config   = { address = "https://example.com/${each.key}" }
}
data "terraform_remote_state" "optional" {
  count   = var.unknown
  backend = "http"
  config  = { address = "https://example.com/b" }
}
"#;

    fn definitions(text: &str) -> Vec<String> {
        let fixture = Fixture::new(text);
        let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
        let definition = ide::definition(&snapshot, &path, offset);
        definition.map_or_else(Vec::new, |it| describe_targets(&snapshot, &it.targets))
    }

    #[test]
    fn a_reference_leads_to_the_output_block() {
        let (a, b) = ("a/main.tf:4 output \"id\"", "b/main.tf:4 output \"id\"");
        for (reference, expected) in [
            ("one.outputs.i$0d", &[a][..]),
            ("o$0ne.outputs[\"id\"].name", &[a]),
            ("each[\"b\"].outputs.i$0d", &[b]),
            ("each[var.key].outputs.i$0d", &[a, b]),
            ("optional[0].outputs.i$0d", &[b]),
            ("optional[*].outputs.i$0d", &[b]),
            ("each[\"elsewhere\"].outputs.i$0d", &[]),
            ("one.outputs.miss$0ing", &[]),
            ("one.config.i$0d", &[]),
            ("missing.outputs.i$0d", &[]),
        ] {
            let block = format!(
                "resource \"aws_lb\" \"l\" {{\n  logs {{\n    name = \"x-${{data.terraform_remote_state.{reference}}}\"\n  }}\n}}\n"
            );
            assert_eq!(
                definitions(&[WORKSPACE, &block].concat()),
                expected,
                "{reference}"
            );
        }
    }

    #[test]
    fn the_header_shows_the_other_stack() {
        let text = WORKSPACE.replace("\"one\"", "$0\"one\"");
        assert_eq!(definitions(&text), ["a/main.tf:2 backend \"http\""]);
        assert_eq!(
            hover(&text).unwrap(),
            "Reads the state of [`a`](a/main.tf:2)"
        );
        let state = "#- web/terraform.tfstate\ndata.terraform_remote_state.each[\"a\"]\n";
        let fixture = Fixture::new(&(text + state));
        let (snapshot, path) = (fixture.snapshot(), fixture.path("web/main.tf"));
        let lenses = ide::lens_spans(&snapshot, &path).into_iter();
        let lenses = lenses.filter_map(|(span, it)| ide::lens(&snapshot, &path, span.start, it));
        assert_eq!(
            lenses.map(|lens| lens.title).collect::<Vec<_>>(),
            [
                "after the next apply: reads the state of a",
                "reads the state of a; after the next apply: reads the state of b"
            ]
        );
        let readers = ide::reader_stacks(&snapshot, snapshot.stacks[0].id);
        assert_eq!(
            (readers[0].stack, readers[0].data_sources.len()),
            (snapshot.stacks[2].id, 2)
        );
    }
}
