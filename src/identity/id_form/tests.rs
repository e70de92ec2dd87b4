use gantrycd_language::eval::{Type, Value, ValueEntry};

use super::IdForm;
use crate::replacement::ComparedArgument;
use crate::tables::types_with_generated_form;
use crate::template::{KeyInput, NormalForm, at_path, split_path};
use crate::{Arn, Mode, RecordedNames, ResourceType};

#[test]
fn a_generated_form_has_replacing_arguments_and_known_parents() {
    for name in types_with_generated_form() {
        let known = ResourceType::find(name);
        assert!(known.has_predictable_id(), "{name}");
        assert!(known.foreign_id.is_none() && !known.carries_id, "{name}");
        let replacing = ComparedArgument::list(Mode::Managed, name);
        let templates = known.id.iter().flat_map(IdForm::templates);
        for (path, forms) in templates.flat_map(|template| template.attributes()) {
            assert!(replacing.iter().any(|it| it.path == path), "{name}.{path}");
            if let [NormalForm::Id(parent)] = forms {
                let has_form = ResourceType::find(parent).has_predictable_id();
                assert!(has_form || *parent == "*", "{name}.{path}");
            }
        }
    }
}

#[test]
fn aws_names_follow_from_arguments() {
    for (resource_type, arguments, expected) in [
        ("aws_iam_role", "name=a", Some("role/a")),
        ("aws_iam_role", "name=a path=/b/", Some("role/b/a")),
        ("aws_iam_role", "name_prefix=a", None),
        ("aws_iam_role", "name=", None),
        ("aws_ssm_parameter", "name=a", Some("parameter/a")),
        ("aws_ssm_parameter", "name=/a/b", Some("parameter/a/b")),
        (
            "aws_elasticache_subnet_group",
            "name=A",
            Some("subnetgroup:a"),
        ),
        (
            "aws_iam_openid_connect_provider",
            "url=https://a.b",
            Some("oidc-provider/a.b"),
        ),
        ("aws_cloudwatch_event_rule", "name=a", Some("rule/a")),
        (
            "aws_cloudwatch_event_rule",
            "name=a event_bus_name=b",
            Some("rule/b/a"),
        ),
        (
            "aws_ecs_service",
            "name=a cluster=arn:aws:ecs:eu-west-1:111122223333:cluster/b",
            Some("service/b/a"),
        ),
        ("aws_s3_object", "bucket=arn:aws:s3:::a key=b", None),
        ("aws_s3_object", "bucket=a key=./b", None),
        ("aws_s3_object", "bucket=a key=/b", None),
    ] {
        let argument = |name: &str| {
            let mut arguments = arguments.split(' ');
            let text =
                arguments.find_map(|argument| argument.strip_prefix(name)?.strip_prefix('='));
            text.map_or(Value::null(Type::Text), Value::text)
        };
        let arn = ResourceType::find(resource_type).fill_id(&argument, &|_| Some("x".into()));
        let name = arn.as_deref().map(|arn| Arn::split(arn).unwrap().resource);
        assert_eq!(name, expected, "{resource_type} {arguments}");
    }
}

#[test]
fn a_form_reads_nested_blocks() {
    let form = IdForm::try_from("things/{metadata.namespace, =default}/{metadata.name}").unwrap();
    let form = Box::leak(Box::new(form));
    let blocks = |name| {
        Value::tuple(vec![Value::object(vec![ValueEntry::new(
            "name",
            Value::text(name),
        )])])
    };
    let id = form.fill(&|input| match input {
        KeyInput::Attribute(path) => at_path(&blocks("a"), split_path(path).1),
        _ => unreachable!(),
    });
    assert_eq!(id.unwrap(), "things/default/a");

    let mut names = RecordedNames::new();
    form.add_names("things/default/a", &mut names);
    assert!(names.iter().all(|name| name.argument == "metadata"));
    let differs = |new| names.iter().any(|name| name.differs_from(&blocks(new)));
    assert_eq!((differs("a"), differs("b")), (false, true));
}
