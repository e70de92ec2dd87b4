//! The table of the types whose id contains arguments.
//!
//! `names.json` describes hashicorp/aws 6. In the form of an ARN, `{…}` is a [`Placeholder`].

use std::sync::LazyLock;

use rustc_hash::FxHashMap;
use serde::Deserialize;

use crate::identity::{ArgumentLookup, Arn, NamedTexts, OnConflict, RecordedNames, SENSITIVE};

use super::placeholder::Placeholder;

static NAMES: LazyLock<FxHashMap<&str, TypeNames>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("names.json")).expect("the table ships with the build")
});

/// These services store names in lower case.
const CASELESS_SERVICES: [&str; 5] = ["elasticache", "glue", "memorydb", "rds", "redshift"];

/// How AWS names the objects of one resource type.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct TypeNames {
    pub arn: Option<ArnTemplate>,
    /// The arguments that the Terraform identity repeats.
    keys: Vec<Placeholder>,
    /// `None` if it is not known.
    pub on_conflict: Option<OnConflict>,
    /// If this argument is true, the provider adopts an object that exists.
    pub adopts_with: Option<&'static str>,
    /// The arguments whose change renames the object. A change of the others replaces it.
    pub renames: Vec<&'static str>,
    /// For these arguments, the provider plans an update that cannot change the ARN.
    pub uncompared: Vec<&'static str>,
    pub noun: Option<&'static str>,
}

/// The fields of an ARN, with placeholders.
#[derive(Deserialize)]
#[serde(from = "&'static str")]
pub(super) struct ArnTemplate {
    pub service: &'static str,
    pub has_region: bool,
    pub has_account: bool,
    /// The last field, which names the object. Each placeholder has the fixed text before it.
    name: Vec<(&'static str, Placeholder)>,
}

impl TypeNames {
    pub(super) fn find(resource_type: &str) -> Option<&'static Self> {
        NAMES.get(resource_type)
    }

    /// The arguments in the id.
    pub(super) fn arguments(&self) -> impl Iterator<Item = &'static str> {
        let in_arn = self.arn.iter().flat_map(|it| &it.name);
        let placeholders = in_arn.map(|(_, placeholder)| placeholder).chain(&self.keys);
        placeholders.filter_map(|it| it.argument)
    }

    pub(super) fn names_in_identity<'a>(
        &'static self,
        identity: &'a NamedTexts,
    ) -> RecordedNames<'a> {
        let names = self.keys.iter().filter_map(|key| {
            let text = identity
                .get(key.argument?)
                .filter(|it| !it.is_empty() && *it != SENSITIVE)?;
            key.recorded_as(text)
        });
        names.collect()
    }
}

impl From<&'static str> for ArnTemplate {
    fn from(form: &'static str) -> Self {
        let arn = Arn::split(form).expect("a form has six fields");
        let name = arn.resource.split_terminator('}').map(|part| {
            let (prefix, text) = part
                .split_once('{')
                .expect("a form ends with a placeholder");
            let mut placeholder = Placeholder::from(text);
            placeholder.ignores_case |= CASELESS_SERVICES.contains(&arn.service);
            (prefix, placeholder)
        });
        Self {
            service: arn.service,
            has_region: !arn.region.is_empty(),
            has_account: !arn.account.is_empty(),
            name: name.collect(),
        }
    }
}

impl ArnTemplate {
    pub(super) fn has_generated_part(&self) -> bool {
        self.name.iter().any(|(_, it)| it.argument.is_none())
    }

    /// The last field of the ARN. `None` if it is unknown.
    pub(super) fn name(&self, arguments: ArgumentLookup) -> Option<String> {
        let mut name = String::new();
        for (prefix, placeholder) in &self.name {
            name += prefix;
            name += &placeholder.fill(&arguments(placeholder.argument?))?;
        }
        Some(name)
    }

    /// The values of the arguments in an ARN. `None` if the ARN has another form, as those of old
    /// objects and emulators do.
    pub(super) fn names_in<'a>(&'static self, arn: &Arn<'a>) -> Option<RecordedNames<'a>> {
        if arn.service != self.service || arn.region.is_empty() == self.has_region {
            return None;
        }
        let mut names = RecordedNames::new();
        let mut rest = arn.resource.strip_prefix(self.name.first()?.0)?;
        for (index, (_, placeholder)) in self.name.iter().enumerate() {
            let text;
            (text, rest) = split_name(rest, &self.name[index + 1..])?;
            // Providers before 3.0 added `:*` to the ARN of a log group.
            names.extend(
                placeholder
                    .recorded_as(text)
                    .filter(|_| !text.ends_with(":*")),
            );
        }
        Some(names)
    }
}

/// Splits a text into its first name and the text of the `following` placeholders. `None` if the
/// end of the name is not certain.
fn split_name<'a>(text: &'a str, following: &[(&str, Placeholder)]) -> Option<(&'a str, &'a str)> {
    match following {
        [] => Some((text, "")),
        // A path ends with its own separator.
        [("", _), ..] => Some(text.split_at(text.rfind('/').map_or(0, |at| at + 1))),
        [(separator, last)] if last.argument.is_none() => text
            .rsplit_once(separator)
            .filter(|(_, rest)| last.length.is_none_or(|it| it == rest.len())),
        [(separator, last)] if !last.is_path() => text
            .split_once(separator)
            .filter(|(_, rest)| !rest.contains(separator)),
        [(separator, _), ..] => text.split_once(separator),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::eval::{Type, Value};

    #[test]
    fn names_follow_from_arguments() {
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
            let name = TypeNames::find(resource_type)
                .unwrap()
                .arn
                .as_ref()
                .unwrap()
                .name(&argument);
            assert_eq!(name.as_deref(), expected, "{resource_type} {arguments}");
        }
    }
}
