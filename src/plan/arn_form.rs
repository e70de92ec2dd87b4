//! The ARN that AWS gives to a new object, for the types whose ARN follows from their arguments.
//!
//! `aws-arn-forms.json` has the forms of hashicorp/aws 6.61.0. In a form, `{name}` is an argument,
//! `{path=/}` has a default, and `{name|lower}` has a filter: see [`Placeholder::fill`].

use std::sync::LazyLock;

use rustc_hash::FxHashMap;
use serde::Deserialize;

use crate::eval::Value;
use crate::identity::Arn;

static FORMS: LazyLock<FxHashMap<&str, ArnForm>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("aws-arn-forms.json"))
        .expect("the table ships with the build")
});

/// How AWS names the objects of one resource type.
#[derive(Deserialize)]
pub(super) struct ArnForm {
    pub arn: ArnTemplate,
    /// `None` if it is not known.
    pub on_conflict: Option<OnConflict>,
    /// Whether a new name renames the object. Otherwise it replaces the object.
    #[serde(default)]
    pub renames: bool,
    /// The noun for the object in messages, if that is not the last word of the type.
    noun: Option<&'static str>,
}

/// The result of an apply that creates an object that already exists.
#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OnConflict {
    /// AWS refuses.
    Fails,
    /// The apply succeeds, and both stacks manage the object.
    Adopts,
    /// The apply adopts the object if its settings are equal, and may fail otherwise.
    AdoptsIfEqual,
}

/// The fields of an ARN, with placeholders.
#[derive(Deserialize)]
#[serde(from = "&'static str")]
pub(super) struct ArnTemplate {
    pub service: &'static str,
    pub has_region: bool,
    pub has_account: bool,
    /// The last field, which names the object.
    name: Vec<Placeholder>,
}

struct Placeholder {
    /// The fixed text before the value.
    prefix: &'static str,
    argument: &'static str,
    default: Option<&'static str>,
    filter: Option<&'static str>,
}

impl ArnForm {
    pub(super) fn find(resource_type: &str) -> Option<&'static Self> {
        FORMS.get(resource_type)
    }
}

/// The noun for an object of a type in messages: "bucket" for `aws_s3_bucket`.
pub fn object_noun(resource_type: &str) -> &str {
    let noun = ArnForm::find(resource_type).and_then(|form| form.noun);
    noun.or(resource_type.rsplit('_').next())
        .unwrap_or_default()
}

impl From<&'static str> for ArnTemplate {
    fn from(form: &'static str) -> Self {
        let mut fields = form.splitn(6, ':');
        let [_, _, service, region, account, name] =
            std::array::from_fn(|_| fields.next().unwrap_or_default());
        Self {
            service,
            has_region: !region.is_empty(),
            has_account: !account.is_empty(),
            name: name.split_terminator('}').map(Placeholder::parse).collect(),
        }
    }
}

impl ArnTemplate {
    /// The last field of the ARN. `None` if it is unknown.
    pub(super) fn name(&self, argument: impl Fn(&str) -> Value) -> Option<String> {
        let mut name = String::new();
        for placeholder in &self.name {
            name += placeholder.prefix;
            name += &placeholder.fill(&argument(placeholder.argument))?;
        }
        is_clean(&name).then_some(name)
    }

    pub(super) fn has_argument(&self, name: &str) -> bool {
        self.name
            .iter()
            .any(|placeholder| placeholder.argument == name)
    }

    /// Whether a recorded ARN has this form. Old objects and emulators have others.
    pub(super) fn matches(&self, arn: &Arn) -> bool {
        let mut prefixes = self.name.iter().map(|placeholder| placeholder.prefix);
        let rest = arn
            .resource
            .strip_prefix(prefixes.next().unwrap_or_default());
        let rest = rest.and_then(|rest| {
            prefixes.try_fold(rest, |rest, prefix| Some(rest.split_once(prefix)?.1))
        });
        arn.service == self.service && rest.is_some() && is_clean(arn.resource)
    }
}

/// The provider rewrites the key of an S3 object unless it is a clean path.
fn is_clean(name: &str) -> bool {
    !name.contains("//") && !name.contains("/./")
}

impl Placeholder {
    /// Reads `prefix{argument=default|filter`.
    fn parse(text: &'static str) -> Self {
        let split = |text: &'static str, mark: char| match text.split_once(mark) {
            Some((before, after)) => (before, Some(after)),
            None => (text, None),
        };
        let (prefix, text) = text
            .split_once('{')
            .expect("a form ends with a placeholder");
        let (text, filter) = split(text, '|');
        let (argument, default) = split(text, '=');
        Self {
            prefix,
            argument,
            default,
            filter,
        }
    }

    /// The text for the value of the argument. `None` if it is unknown.
    fn fill(&self, value: &Value) -> Option<String> {
        let text = value.to_visible_text();
        let text = if value.is_null() {
            self.default
        } else {
            text.as_deref()
        };
        let mut text = text.filter(|it| !it.is_empty())?;
        if text.starts_with("arn:") {
            self.filter.filter(|it| matches!(*it, "from-arn" | "bus"))?;
            (_, text) = Arn::parse(text).ok()?.resource.split_once([':', '/'])?;
        }
        Some(match self.filter {
            Some("slash") if !text.starts_with('/') => format!("/{text}"),
            Some("lower") => text.to_lowercase(),
            Some("no-scheme") => text.trim_start_matches("https://").to_owned(),
            Some("bus") if text == "default" => String::new(),
            Some("bus") => format!("{text}/"),
            _ => text.to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::eval::Type;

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
            let name = ArnForm::find(resource_type).unwrap().arn.name(argument);
            assert_eq!(name.as_deref(), expected, "{resource_type} {arguments}");
        }
    }
}
