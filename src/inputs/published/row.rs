//! The rows that a reader gets. Any publisher can write their texts, so none of them is trusted.

use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use arcstr::ArcStr;
use gantrycd_base::text::{HIDDEN_STACK, describe_stack, is_control_character, quote};
use gantrycd_identity::mention::OwnName;
use gantrycd_identity::{Mention, MentionKind};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{IndexKey, IndexUsage, RowDetails, links};

/// A text from the index is cut after this many characters.
const MAX_CHARACTERS: usize = 300;

/// One use of a key by a published stack. The optional fields are `None` in a hidden repository.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct IndexRow {
    pub key: IndexKey,
    pub stack: Arc<IndexStack>,
    pub details: RowDetails,
    /// As it was published. To print it, use [`Self::shown_address`].
    pub address: Option<Box<str>>,
    pub object: Option<PublishedObject>,
    /// Whether the publisher has hidden the id. Only the rows that stand in for a state show it.
    pub has_sensitive_name: bool,
    /// Relative to the root of the repository.
    pub path: Option<Box<str>>,
    pub line: Option<u32>,
}

/// The type and the identity behind the key of an object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct PublishedObject {
    pub id: Box<str>,
    pub realm: Option<Box<str>>,
    pub resource_type: Box<str>,
}

/// Stands for the attribute of a user in a hidden repository.
const HIDDEN_ATTRIBUTE: &str = "(hidden)";

impl PublishedObject {
    /// Whether [`IndexKey::to_hidden_id`] has made its id.
    pub fn is_hidden(&self) -> bool {
        IndexKey::from_hidden_id(&self.id).is_some()
    }
}

/// A published stack. Of a hidden repository, it has only the keys, the date and the contact.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct IndexStack {
    pub stack_key: IndexKey,
    pub state_key: IndexKey,
    /// The key of its backend address. `None` if that is unknown, and in version 1 of the index.
    pub backend_key: Option<IndexKey>,
    /// When the publisher read the state from its backend.
    pub published_at: SystemTime,
    pub contact: Option<Box<str>>,
    pub repository: Option<Box<str>>,
    pub name: Option<Box<str>>,
    pub instance: Option<Box<str>>,
    pub commit: Option<Box<str>>,
    pub links: Option<Box<str>>,
}

impl IndexStack {
    pub fn is_hidden(&self) -> bool {
        self.repository.is_none()
    }

    /// The keys that distinguish this stack from all other published stacks.
    pub fn keys(&self) -> [IndexKey; 2] {
        [self.stack_key, self.state_key]
    }

    /// Whether its state was published without a lineage. A hidden stack does not show this.
    pub fn lacks_lineage(&self) -> bool {
        let (Some(repository), Some(name)) = (&self.repository, &self.name) else {
            return false;
        };
        let instance = self.instance.as_deref().unwrap_or_default();
        self.state_key == IndexKey::for_instance(repository, name, instance)
    }

    /// Computes a key that is equal only for stacks that certainly have one state. A copy of a
    /// state keeps the lineage.
    pub fn located_state_key(&self) -> IndexKey {
        let location = self.backend_key.unwrap_or(self.stack_key);
        IndexKey::new([&*self.state_key.to_string(), &location.to_string()])
    }

    /// The stack within a sentence.
    pub fn describe(&self) -> String {
        describe_stack(&self.full_name())
    }

    /// `live/orders in github.com/acme/payments`.
    pub fn full_name(&self) -> String {
        let (Some(name), Some(repository)) = (&self.name, &self.repository) else {
            return HIDDEN_STACK.to_owned();
        };
        match self.instance.as_deref() {
            None | Some("") => format!("{name} in {repository}"),
            Some(instance) => format!("{name} ({instance}) in {repository}"),
        }
    }

    /// Whom to ask about the stack. `None` if it is visible and has no contact.
    pub fn person_to_ask(&self) -> Option<&str> {
        let fallback = self.is_hidden().then_some("the index administrator");
        self.contact.as_deref().or(fallback)
    }
}

impl IndexRow {
    /// The key of its stack's backend address. In version 1 of the index, only one row shows it.
    pub fn backend_key(&self) -> Option<IndexKey> {
        let is_backend = matches!(self.details.usage, IndexUsage::WritesState { .. });
        self.stack.backend_key.or(is_backend.then_some(self.key))
    }

    pub fn shown_address(&self) -> Option<Box<str>> {
        self.resource_address().map(sanitize)
    }

    /// The address without the attribute of a mention.
    pub fn resource_address(&self) -> Option<&str> {
        let resource = self.split_mention().map(|(resource, _)| resource);
        resource.or(self.address.as_deref())
    }

    /// The attribute of a mention. `None` in a hidden repository.
    pub fn attribute(&self) -> Option<ArcStr> {
        Some(sanitize(self.split_mention()?.1).into())
    }

    /// The id or the name in an attribute.
    pub fn mention(&self) -> Option<Mention> {
        let (id, kind, target_types) = match self.details.usage {
            IndexUsage::MentionsId {
                id,
                is_permission,
                is_binding,
                ..
            } => (id, MentionKind::new(is_permission, is_binding), None),
            IndexUsage::MentionsName {
                id, target_types, ..
            } => (id, MentionKind::Use, Some(target_types)),
            _ => return None,
        };
        Some(Mention {
            id,
            attribute: self.attribute().unwrap_or(HIDDEN_ATTRIBUTE.into()),
            kind,
            target_types,
        })
    }

    pub fn own_name(&self) -> Option<OwnName> {
        let IndexUsage::OwnsName {
            id, form, parent, ..
        } = self.details.usage
        else {
            return None;
        };
        Some(OwnName {
            id,
            path: self
                .attribute()
                .unwrap_or_default()
                .replace('/', ".")
                .into(),
            form,
            parent: parent.map(|parent| parent.0),
        })
    }

    fn split_mention(&self) -> Option<(&str, &str)> {
        let is_mention = matches!(
            self.details.usage,
            IndexUsage::MentionsId { .. }
                | IndexUsage::MentionsName { .. }
                | IndexUsage::OwnsName { .. }
        );
        if !is_mention {
            return None;
        }
        self.address.as_ref()?.rsplit_once('.')
    }

    /// `` `aws_sqs_queue.this` in stack `live/orders in github.com/acme/payments` ``.
    pub fn describe(&self) -> String {
        let address = self.shown_address().map(quote);
        let stack = self.stack.describe();
        format!("{} in {stack}", address.as_deref().unwrap_or("a resource"))
    }

    /// `live/orders/queues.tf:41`.
    pub fn position(&self) -> Option<String> {
        Some(format!("{}:{}", self.path.as_ref()?, self.line?))
    }

    /// The link to its line in the published commit.
    pub fn url(&self) -> Option<String> {
        let stack = &self.stack;
        let template = match &stack.links {
            Some(template) => template.to_string(),
            None => links::default_template(stack.repository.as_ref()?)?,
        };
        let commit = stack.commit.as_ref()?;
        let path = self.path.as_ref()?;
        links::fill(&template, commit, path, self.line?)
    }

    /// Its form in all JSON output.
    pub fn to_json(&self) -> Value {
        let published_at = self.stack.published_at.duration_since(UNIX_EPOCH);
        json!({
            "repository": self.stack.repository,
            "stack": self.stack.name,
            "instance": self.stack.instance,
            "address": self.shown_address(),
            "path": self.path,
            "line": self.line,
            "url": self.url(),
            "contact": self.stack.contact,
            "published_at": published_at.unwrap_or_default().as_secs(),
        })
    }
}

/// Removes control characters, and cuts a long text.
pub fn sanitize(text: &str) -> Box<str> {
    let characters = text.chars().filter(|it| !is_control_character(*it));
    characters.take(MAX_CHARACTERS).collect()
}
