//! Determines the names that a generated stack uses, and the identity declarations on its
//! resources.

use serde_json::{Map, Value, json};

use super::STACKS_PER_MODULE;

pub const REALM: &str = "gantrycd:resource-identity-realm";
pub const IDENTITY: &str = "gantrycd:resource-identity";

/// The type, id and realm of a claim. Equal claims are about the same object.
pub type Claim = (&'static str, String, Option<String>);

const TEAMS: [&str; 7] = [
    "billing", "catalog", "checkout", "identity", "media", "search", "shipping",
];

/// The names that a stack and its resources use.
pub struct Stack {
    pub index: usize,
    pub team: &'static str,
    /// The path relative to the root.
    pub directory: String,
    /// The prefix of all names. It is the same in every developer's emulator.
    pub prefix: String,
    pub account: String,
    pub realm: Option<String>,
}

impl Stack {
    pub fn new(index: usize) -> Self {
        let team = TEAMS[index % TEAMS.len()];
        let (directory, prefix, account, realm) = if is_emulator(index) {
            let (developer, part) = (developer(index), ["api", "worker"][index % 2]);
            (
                format!("emulators/developer-{developer}/{part}"),
                part.to_owned(),
                "000000000000".to_owned(),
                Some(format!("localstack-{developer}")),
            )
        } else {
            (
                format!("live/{team}/service-{index:03}"),
                format!("{team}-{index:03}"),
                format!("11112222{:04}", 3333 + index % 4),
                None,
            )
        };
        Self {
            index,
            team,
            directory,
            prefix,
            account,
            realm,
        }
    }

    pub fn name(&self, number: usize) -> String {
        format!("{}-{number}", self.prefix)
    }

    /// The template with which the configuration writes a name.
    pub fn template(&self, name: &str) -> String {
        match name.strip_prefix(&self.prefix) {
            Some(rest) => format!("${{local.name}}{rest}"),
            None => name.to_owned(),
        }
    }

    /// The role that other stacks read.
    pub fn exported_role(&self) -> String {
        format!("{}-exported", self.prefix)
    }

    pub fn environment(&self) -> &'static str {
        match self.realm {
            Some(_) => "local",
            None => "live",
        }
    }

    pub fn default_tags(&self) -> Map<String, Value> {
        let mut tags = Map::new();
        tags.insert("Environment".into(), json!(self.environment()));
        tags.insert("Team".into(), json!(self.team));
        if let Some(realm) = &self.realm {
            tags.insert(REALM.into(), json!(realm));
        }
        tags
    }

    /// The directory of its local modules.
    pub fn modules(&self) -> String {
        format!("modules/v{}", self.index / STACKS_PER_MODULE)
    }
}

/// Whether a stack belongs to a developer's emulator.
pub fn is_emulator(index: usize) -> bool {
    index % 20 >= 18
}

pub fn developer(index: usize) -> usize {
    index / 20
}

/// The declaration of a resource, in its own tags or in a comment.
#[derive(Clone, Copy)]
pub enum Declares<'a> {
    Nothing,
    Id(&'a str),
    OptOut,
    /// An ignore comment.
    Ignored,
    /// A misspelled ignore comment.
    NearlyIgnored,
    /// A realm with a space.
    MalformedRealm,
    /// `null` without quotes, which Terraform ignores.
    BareNull,
    /// A key that gantrycd does not read.
    UnknownTag,
    /// An id, on a type without tags.
    Unreachable,
}

impl<'a> Declares<'a> {
    /// The key of the tag.
    fn key(self) -> Option<&'static str> {
        match self {
            Self::Id(_) | Self::OptOut | Self::BareNull | Self::Unreachable => Some(IDENTITY),
            Self::MalformedRealm => Some(REALM),
            Self::UnknownTag => Some("gantrycd:resource-identiti"),
            Self::Nothing | Self::Ignored | Self::NearlyIgnored => None,
        }
    }

    fn value(self) -> &'a str {
        match self {
            Self::Id(id) => id,
            Self::MalformedRealm => "eu west",
            Self::UnknownTag | Self::Unreachable => "mine",
            _ => "null",
        }
    }

    /// The tag in the configuration.
    pub fn written(self) -> Option<String> {
        let (key, value) = (self.key()?, self.value());
        Some(match self {
            Self::BareNull => format!("\"{key}\" = null"),
            _ => format!("\"{key}\" = \"{value}\""),
        })
    }

    /// The tag in the state.
    pub fn recorded(self) -> Option<(&'static str, &'a str)> {
        match self {
            Self::BareNull | Self::Unreachable => None,
            _ => Some((self.key()?, self.value())),
        }
    }

    pub fn comment(self) -> Option<&'static str> {
        match self {
            Self::Ignored => Some("# gantrycd:resource-identity: ignore=true\n"),
            Self::NearlyIgnored => Some("# gantrycd:resource-identity: ignore=yes\n"),
            _ => None,
        }
    }

    /// The id of a row with this `arn`.
    pub fn id(self, arn: Option<String>) -> Option<String> {
        match self {
            Self::Id(id) => Some(id.to_owned()),
            Self::OptOut | Self::Ignored | Self::MalformedRealm => None,
            _ => arn,
        }
    }

    /// The code of the expected finding, and a text in its line.
    pub fn finding(self, has_arn: bool) -> Option<(&'static str, &'static str)> {
        match self {
            Self::MalformedRealm => Some(("malformed-realm", REALM)),
            Self::BareNull => Some(("bare-null", IDENTITY)),
            Self::UnknownTag => Some(("unknown-gantrycd-tag", "gantrycd:resource-identiti\"")),
            Self::Unreachable => Some(("untaggable-type", "tags = {")),
            Self::NearlyIgnored => Some(("malformed-ignore", "ignore=yes")),
            Self::Ignored if !has_arn => Some(("unused-ignore", "ignore=true")),
            _ => None,
        }
    }
}
