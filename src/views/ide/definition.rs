//! Go to definition: from a data source, an id or a name to the resource of another stack that owns the
//! object, and from a path in a Terragrunt file to its target.

use std::collections::BTreeSet;
use std::path::Path;

use crate::base::text::Span;
use crate::engine::analysis::Snapshot;
use crate::engine::claims::{RowRef, StackDependency};
use crate::identity::{IdOrigin, Identity, Mode};
use crate::inputs::config::{BlockHeader, ConfigFile};
use crate::inputs::project::{StackId, StateAddress};

use super::links::link_at;
use super::pasted_ids::pasted_definition;
use super::remote_output::output_definition;
use super::target::{NavigationTarget, targets};
use super::unit_paths::path_definition;

/// The definition of an object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Definition {
    /// The text that names the object, in bytes of the file.
    pub span: Span,
    /// The resources that own it, sorted.
    pub targets: Vec<NavigationTarget>,
}

/// The owner of the object that is named at byte `offset` of a file: by the header of a data source,
/// by one of its arguments, or by a pasted id or name. For an output of a remote state, its `output` block.
pub(crate) fn definition(snapshot: &Snapshot, path: &Path, offset: u32) -> Option<Definition> {
    let file = snapshot.file(path)?;
    if let Some(repository) = snapshot.github().of_file(path) {
        return super::github::definition(repository, path, offset);
    }
    data_source_owners(snapshot, file, offset)
        .or_else(|| output_definition(snapshot, file, offset))
        .or_else(|| {
            let (span, owners) = declared_owners_at(snapshot, file, offset)?;
            let targets = targets(snapshot, owners);
            Some(Definition { span, targets })
        })
        .or_else(|| path_definition(snapshot, file, offset))
        .or_else(|| {
            let link = link_at(snapshot, file, offset)?;
            Some(Definition {
                span: link.span,
                targets: vec![link.target],
            })
        })
        .or_else(|| pasted_definition(snapshot, file, offset))
}

/// The owners of what a data source reads, if the cursor is at its header or at a naming argument.
fn data_source_owners(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> Option<Definition> {
    let is_data = |block: &BlockHeader| matches!(block.resource(), Some((Mode::Data, ..)));
    let block = file.block_at(offset).filter(is_data)?;
    let dependencies = dependencies_of_block(snapshot, file, &block);
    let span = if block.header.touches(offset) {
        block.header
    } else {
        find_naming_argument(snapshot, file, &block, &dependencies, offset)?
    };
    let targets = targets(snapshot, dependencies.iter().map(|it| it.owner));
    (!targets.is_empty()).then_some(Definition { span, targets })
}

/// The header or the path of the `dependency` block at the cursor, or the entry of `dependencies`, and the
/// sorted units that it names.
pub(super) fn declared_owners_at(
    snapshot: &Snapshot,
    file: &ConfigFile,
    offset: u32,
) -> Option<(Span, Vec<StackId>)> {
    let (mut span, mut owners) = (None, BTreeSet::new());
    let units = snapshot.units_reading(&file.path);
    for dependency in units.flat_map(|(_, unit)| &unit.dependencies) {
        let mut locations = [&dependency.location, &dependency.path_location].into_iter();
        if let Some(location) = locations.find(|it| it.span.touches(offset) && it.path == file.path)
        {
            let state = StateAddress::Unit(dependency.directory.to_path_buf());
            owners.extend(snapshot.state_owners(&state).iter().copied());
            span = Some(location.span);
        }
    }
    let span = span.filter(|_| !owners.is_empty())?;
    Some((span, Vec::from_iter(owners)))
}

/// The resources of other stacks that own what the data sources of a block read.
pub(super) fn owners_of_block(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
) -> Vec<RowRef> {
    let dependencies = dependencies_of_block(snapshot, file, block).into_iter();
    dependencies.filter_map(|it| it.owner.row()).collect()
}

fn dependencies_of_block(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
) -> Vec<StackDependency> {
    let rows = snapshot.rows_of(file, block.id);
    snapshot.dependencies_of_rows(&rows).copied().collect()
}

/// The argument at the cursor, if it names the object that the data source reads: its name or its
/// literal value. Other language servers follow references in values.
fn find_naming_argument(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
    dependencies: &[StackDependency],
    offset: u32,
) -> Option<Span> {
    if dependencies.is_empty() {
        return None;
    }
    let body = file.parse_body_uncached(block.id);
    let (name, span) = body.attributes.iter().find_map(|attribute| {
        let literal = attribute.value.literal().map(|_| attribute.value.span);
        let mut spans = [attribute.name.span].into_iter().chain(literal);
        let span = spans.find(|it| it.touches(offset))?;
        Some((&attribute.name.text, span))
    })?;
    let names_object = |dependency: &StackDependency| {
        let identity = snapshot.object_of(dependency)?;
        if **name == *"arn" && identity.origin == IdOrigin::Discovered {
            return Some(true);
        }
        let address = snapshot.address(dependency.reader.row()?);
        let value = snapshot.argument_value(dependency.reader.stack, address, name)?;
        Some(identity_has_name(identity, value.as_text()?))
    };
    let mut names = dependencies.iter().filter_map(names_object);
    names.any(|it| it).then_some(span)
}

/// Whether a text is an id, or a whole segment in the resource part of an ARN.
fn identity_has_name(identity: &Identity, text: &str) -> bool {
    let id = &*identity.id;
    let resource = if id.starts_with("arn:") {
        id.splitn(6, ':').nth(5).unwrap_or_default()
    } else {
        id
    };
    let is_whole = |at: usize| {
        let before = &resource[..at];
        let behind = &resource[at + text.len()..];
        (before.is_empty() || before.ends_with([':', '/']))
            && (behind.is_empty() || behind.starts_with([':', '/']))
    };
    !text.is_empty() && (text == id || resource.match_indices(text).any(|(at, _)| is_whole(at)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Fixture, describe_targets};

    const WORKSPACE: &str = r#"
#- account/terraform.tfstate
aws_iam_role.deploy arn=arn:aws:iam::111122223333:role/ci/deploy
aws_sns_topic.alerts arn=arn:aws:sns:eu-west-1:111122223333:alerts id=the-alerts realm=live
module.far.aws_s3_bucket.b arn=arn:aws:s3:::far
aws_secretsmanager_secret_version.s arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:s-AbCdEf
aws_kms_key.out arn=arn:aws:kms:eu-west-1:111122223333:key/out id=null
#- account/main.tf
resource "aws_iam_role" "deploy" {
  name = "deploy"
}
resource "aws_sns_topic" "alerts" {
  name = "alerts"
}
module "far" {
  source = "far/away"
}
resource "aws_secretsmanager_secret_version" "s" {}
resource "aws_kms_key" "out" {
  tags = { "gantrycd:resource-identity" = "null" }
}
#- account/.terraform/modules/modules.json
{"Modules":[{"Key":"far","Source":"far/away","Dir":".terraform/modules/far"}]}
#- account/.terraform/modules/far/main.tf
resource "aws_s3_bucket" "b" {}
#- gone/only.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
#- web/terraform.tfstate
data.aws_iam_role.deploy arn=arn:aws:iam::111122223333:role/ci/deploy
data.aws_sns_topic.alerts arn=arn:aws:sns:eu-west-1:111122223333:alerts id=the-alerts realm=live
data.aws_sns_topic.no_realm arn=arn:aws:sns:eu-west-1:111122223333:alerts id=the-alerts
data.aws_s3_bucket.far arn=arn:aws:s3:::far
data.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
data.aws_iam_role.own arn=arn:aws:iam::111122223333:role/own
aws_iam_role.own arn=arn:aws:iam::111122223333:role/own
data.aws_secretsmanager_secret_version.s arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:s-AbCdEf
data.aws_kms_key.out arn=arn:aws:kms:eu-west-1:111122223333:key/out
data.aws_iam_role.ignored arn=arn:aws:iam::111122223333:role/ci/deploy
#- web/main.tf
variable "topic" {
  default = "the-alerts"
}
data "aws_iam_role" "deploy" {
  name        = "deploy"
  description = "depl"
  path        = "/ci/"
  arn         = var.anything
}
data "aws_sns_topic" "alerts" {
  name  = "alerts"
  topic = var.topic
  arn   = "arn:aws:sns:eu-west-1:111122223333:alerts"
}
data "aws_sns_topic" "no_realm" {}
data "aws_s3_bucket" "far" {}
data "aws_sqs_queue" "q" {}
data "aws_iam_role" "own" {}
resource "aws_iam_role" "own" {}
data "aws_secretsmanager_secret_version" "s" {}
data "aws_kms_key" "out" {}
# gantrycd:resource-identity: ignore=true
data "aws_iam_role" "ignored" {}
data "aws_iam_role" "new" {}
locals {
  name = "deploy"
}
"#;

    /// The text that names the object, and its definitions. The cursor is at the first occurrence
    /// of `at` in the workspace.
    #[track_caller]
    fn definition_at(at: &str) -> Option<(String, Vec<String>)> {
        let text = WORKSPACE.replacen(at, &format!("$0{at}"), 1);
        assert_ne!(text, WORKSPACE, "{at} is not there");
        definition_in(&text)
    }

    #[track_caller]
    fn definition_in(text: &str) -> Option<(String, Vec<String>)> {
        let fixture = Fixture::new(text);
        let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
        let definition = definition(&snapshot, &path, offset)?;
        assert!(definition.span.touches(offset));
        let source = snapshot.source(&path).unwrap();
        let named = source.slice(definition.span).to_owned();
        Some((named, describe_targets(&snapshot, &definition.targets)))
    }

    const ROLE: &str = "account/main.tf:1 resource \"aws_iam_role\" \"deploy\"";

    #[test]
    fn the_header_of_a_data_block_leads_to_the_owner() {
        let header = "data \"aws_iam_role\" \"deploy\"";
        let expected = Some((header.to_owned(), vec![ROLE.to_owned()]));
        assert_eq!(definition_at(header), expected);
        assert_eq!(
            definition_at("aws_iam_role\" \"deploy\" {\n  name        "),
            expected
        );
        assert_eq!(
            definition_at(" {\n  name        "),
            expected,
            "behind the last label"
        );
        assert_eq!(definition_at("{\n  name        "), None, "the brace");
    }

    #[test]
    fn an_argument_that_names_the_object_leads_to_the_owner() {
        let leads = |text: &str, named: &str| {
            let found = definition_at(text).unwrap_or_else(|| panic!("{text}"));
            assert_eq!(found, (named.to_owned(), vec![ROLE.to_owned()]), "{text}");
        };
        leads("name        = \"deploy\"", "name");
        leads("\"deploy\"\n  description", "\"deploy\"");
        leads("arn         =", "arn");
        for other in [
            "description",
            "\"depl\"",
            "path ",
            "\"/ci/\"",
            "var.anything",
        ] {
            assert_eq!(definition_at(other), None, "{other}");
        }
        // a literal name with the value of a declared id; other servers follow references
        let topic = vec!["account/main.tf:4 resource \"aws_sns_topic\" \"alerts\"".to_owned()];
        assert_eq!(
            definition_at("topic = var.topic"),
            Some(("topic".into(), topic))
        );
        assert_eq!(definition_at("var.topic"), None);
        assert_eq!(definition_at("name  = \"alerts\""), None);
        assert_eq!(definition_at("arn   ="), None);
    }

    #[test]
    fn a_resource_of_an_installed_module_is_shown_at_the_call() {
        let (_, targets) = definition_at("data \"aws_s3_bucket\"").unwrap();
        assert_eq!(targets, ["account/main.tf:7 module \"far\""]);
    }

    #[test]
    fn an_owner_without_configuration_is_shown_at_its_state() {
        let (_, targets) = definition_at("data \"aws_sqs_queue\"").unwrap();
        assert_eq!(targets, ["gone/only.tfstate"]);
    }

    #[test]
    fn no_definition_unless_it_is_certainly_the_same_object() {
        for (text, reason) in [
            ("data \"aws_sns_topic\" \"no_realm\"", "another realm"),
            ("data \"aws_iam_role\" \"own\"", "the same stack"),
            ("data \"aws_secretsmanager", "the arn is another object's"),
            ("data \"aws_kms_key\"", "the owner opted out"),
            ("data \"aws_iam_role\" \"ignored\"", "the reader did"),
            ("data \"aws_iam_role\" \"new\"", "not applied yet"),
            ("resource \"aws_iam_role\" \"own\"", "no data source"),
            ("name = \"deploy\"\n}\n", "no data source"),
            ("variable \"topic\"", "no data source"),
        ] {
            assert_eq!(definition_at(text), None, "{reason}");
        }
    }

    #[test]
    fn json_and_lines_of_windows_are_read_alike() {
        let json = "#- web/x.tf.json\n{\"data\": {\"aws_iam_role\": {\"$0deploy\": {}}}}\n";
        let rest = WORKSPACE.replace("\"deploy\" {\n  name        ", "\"e\" {\n  name        ");
        let found = definition_in(&format!("{rest}{json}"));
        assert_eq!(found, Some(("\"deploy\"".into(), vec![ROLE.into()])));

        let text = WORKSPACE.replacen("data \"aws_iam", "/* é */ data $0\"aws_iam", 1);
        let fixture = Fixture::windows(&text);
        let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
        let definition = definition(&snapshot, &path, offset).unwrap();
        assert_eq!(describe_targets(&snapshot, &definition.targets), [ROLE]);
        let source = snapshot.source(&path).unwrap();
        assert!(source.has_bom() && source.text().contains("\r\n"));
        assert_eq!(
            source.slice(definition.span),
            "data \"aws_iam_role\" \"deploy\""
        );
    }

    #[test]
    fn several_owners_are_several_targets() {
        let text = WORKSPACE.replace(
            "#- gone/",
            "#- other/main.tf\nresource \"aws_iam_role\" \"d\" {\n}\n\
             #- other/terraform.tfstate\n\
             aws_iam_role.d arn=arn:aws:iam::111122223333:role/ci/deploy\n#- gone/",
        );
        let text = text
            .replace("data \"aws_iam_role\" \"deploy\"", "$0$&")
            .replace("$0$&", "$0data \"aws_iam_role\" \"deploy\"");
        let (_, targets) = definition_in(&text).unwrap();
        let other = "other/main.tf:1 resource \"aws_iam_role\" \"d\"";
        assert_eq!(targets, [ROLE, other]);
    }

    #[test]
    fn in_a_module_of_several_stacks_each_has_its_owner() {
        let (_, targets) = definition_in(&format!(
            r#"{}
#- a/terraform.tfstate
module.m.data.aws_s3_bucket.b arn=arn:aws:s3:::x
#- b/terraform.tfstate
module.m.data.aws_s3_bucket.b arn=arn:aws:s3:::y
#- m/main.tf
data "aws_s3_bucket" $0"b" {{}}
#- own/main.tf
resource "aws_s3_bucket" "x" {{}}
resource "aws_s3_bucket" "y" {{}}
#- own/terraform.tfstate
aws_s3_bucket.x arn=arn:aws:s3:::x
aws_s3_bucket.y arn=arn:aws:s3:::y
"#,
            crate::fixture::TWO_STACKS
        ))
        .unwrap();
        let expected = [
            "own/main.tf:1 resource \"aws_s3_bucket\" \"x\"",
            "own/main.tf:2 resource \"aws_s3_bucket\" \"y\"",
        ];
        assert_eq!(targets, expected);
    }

    #[test]
    fn a_part_of_an_arn_names_it_between_separators() {
        let identity = |id: &str| Identity {
            id: id.into(),
            realm: None,
            origin: IdOrigin::Discovered,
        };
        let role = identity("arn:aws:iam::111122223333:role/ci/deploy");
        for (text, expected) in [
            ("arn:aws:iam::111122223333:role/ci/deploy", true),
            ("deploy", true),
            ("ci/deploy", true),
            ("role", true),
            ("deplo", false),
            ("eploy", false),
            ("111122223333", false),
            ("iam", false),
            ("", false),
        ] {
            assert_eq!(identity_has_name(&role, text), expected, "{text}");
        }
        assert!(identity_has_name(&identity("arn:aws:s3:::b"), "b"));
        assert!(!identity_has_name(&identity("arn:aws:s3:::a-b"), "b"));
        assert!(identity_has_name(&identity("mine"), "mine"));
        assert!(!identity_has_name(&identity("mine"), "min"));
    }
}
