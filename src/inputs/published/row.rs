//! Represents the rows read from the organization index, the database where repositories publish
//! what their stacks manage and use, and formats them for output.
//!
//! Any publisher can write arbitrary strings to the index, so they are untrusted and must be
//! sanitized before display. A repository can also be *hidden*, in which case its rows omit names,
//! addresses and paths.

use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use arcstr::ArcStr;
use gantrycd_base::text::{HIDDEN_STACK, describe_stack, is_control_character, quote};
use gantrycd_identity::mention::OwnName;
use gantrycd_identity::{Mention, MentionKind};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{IndexKey, IndexUsage, RowDetails, links};

/// Strings from the index are truncated to this many characters.
const MAX_CHARACTERS: usize = 300;

/// One use of a key (an object or state, for example) by a published stack. The optional fields are
/// `None` for a hidden repository.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct IndexRow {
    pub key: IndexKey,
    pub stack: Arc<IndexStack>,
    pub details: RowDetails,
    /// The address exactly as it was published, without sanitizing. Use [`Self::shown_address`] to
    /// display it.
    pub address: Option<Box<str>>,
    pub object: Option<PublishedObject>,
    /// Whether the publisher hid the object's ID because it contains a sensitive name. Only set on
    /// rows that substitute for a stack's missing state.
    pub has_sensitive_name: bool,
    /// The source file, relative to the repository root.
    pub path: Option<Box<str>>,
    pub line: Option<u32>,
}

/// The resource type and identity from which an object's key was computed.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct PublishedObject {
    pub id: Box<str>,
    pub realm: Option<Box<str>>,
    pub resource_type: Box<str>,
}

/// The placeholder for an attribute's name when the consumer is in a hidden repository.
const HIDDEN_ATTRIBUTE: &str = "(hidden)";

impl PublishedObject {
    /// Whether the ID is a placeholder created by [`IndexKey::to_hidden_id`].
    pub fn is_hidden(&self) -> bool {
        IndexKey::from_hidden_id(&self.id).is_some()
    }
}

/// A stack in the organization index. For a hidden repository, only the keys, `published_at` and
/// `contact` are set.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct IndexStack {
    pub stack_key: IndexKey,
    pub state_key: IndexKey,
    /// The key of the stack's backend address. `None` if the address is unknown, or if the index
    /// uses format version 1.
    pub backend_key: Option<IndexKey>,
    /// When the publisher fetched the state from its backend.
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

    /// Returns the pair of keys that uniquely identifies this stack in the index.
    pub fn keys(&self) -> [IndexKey; 2] {
        [self.stack_key, self.state_key]
    }

    /// Whether the stack's state was published without a lineage. Returns `false` for a hidden
    /// stack, where we can't tell.
    pub fn lacks_lineage(&self) -> bool {
        let (Some(repository), Some(name)) = (&self.repository, &self.name) else {
            return false;
        };
        let instance = self.instance.as_deref().unwrap_or_default();
        self.state_key == IndexKey::for_instance(repository, name, instance)
    }

    /// Computes a key that is only equal for stacks that definitely share a state. It includes the
    /// state's location, because a copy of a state keeps the same lineage.
    pub fn located_state_key(&self) -> IndexKey {
        let location = self.backend_key.unwrap_or(self.stack_key);
        IndexKey::new([&*self.state_key.to_string(), &location.to_string()])
    }

    /// Formats the stack's name for use in a sentence.
    pub fn describe(&self) -> String {
        describe_stack(&self.full_name())
    }

    /// Returns a name like `live/orders in github.com/acme/payments`, or a placeholder for a hidden
    /// stack.
    pub fn full_name(&self) -> String {
        let (Some(name), Some(repository)) = (&self.name, &self.repository) else {
            return HIDDEN_STACK.to_owned();
        };
        match self.instance.as_deref() {
            None | Some("") => format!("{name} in {repository}"),
            Some(instance) => format!("{name} ({instance}) in {repository}"),
        }
    }

    /// Returns who to contact about the stack. For a hidden stack without a contact, this is the
    /// index administrator.
    pub fn person_to_ask(&self) -> Option<&str> {
        let fallback = self.is_hidden().then_some("the index administrator");
        self.contact.as_deref().or(fallback)
    }
}

impl IndexRow {
    /// Returns the key of the stack's backend address. In version 1 of the index, it is only
    /// available from the `WritesState` row.
    pub fn backend_key(&self) -> Option<IndexKey> {
        let is_backend = matches!(self.details.usage, IndexUsage::WritesState { .. });
        self.stack.backend_key.or(is_backend.then_some(self.key))
    }

    pub fn shown_address(&self) -> Option<Box<str>> {
        self.resource_address().map(sanitize)
    }

    /// Returns the resource's address, without the attribute that is appended for mentions and
    /// owned names.
    pub fn resource_address(&self) -> Option<&str> {
        let resource = self.split_mention().map(|(resource, _)| resource);
        resource.or(self.address.as_deref())
    }

    /// Returns the attribute that contains the mention or owned name. Returns `None` for other rows
    /// and for hidden repositories.
    pub fn attribute(&self) -> Option<ArcStr> {
        Some(sanitize(self.split_mention()?.1).into())
    }

    /// Returns the mention (another object's ID or name, found in an attribute) that this row
    /// records, if any.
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

    /// Describes the resource for a message, as in `` `aws_sqs_queue.this` in stack `live/orders in
    /// github.com/acme/payments` ``.
    pub fn describe(&self) -> String {
        let address = self.shown_address().map(quote);
        let stack = self.stack.describe();
        format!("{} in {stack}", address.as_deref().unwrap_or("a resource"))
    }

    /// Returns the file and line, as in `live/orders/queues.tf:41`.
    pub fn position(&self) -> Option<String> {
        Some(format!("{}:{}", self.path.as_ref()?, self.line?))
    }

    /// Builds a web link to the row's source line at the published commit.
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

    /// Returns the representation of the row used in all JSON output.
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

/// Makes an untrusted string safe to display by removing control characters and truncating it to
/// `MAX_CHARACTERS`.
pub fn sanitize(text: &str) -> Box<str> {
    let characters = text.chars().filter(|it| !is_control_character(*it));
    characters.take(MAX_CHARACTERS).collect()
}
