//! Receives the editor's gantrycd settings, and passes them on to the analysis when they change.
//!
//! Settings can arrive in three ways: in `initialize`, in `workspace/didChangeConfiguration`, or in
//! response to our `workspace/configuration` request. Two entries are handled separately from the
//! rest: `trusted`, which says whether we may run programs in the workspace, and `index.server`, a
//! database URL that may contain a password.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use gantrycd_checks::read_editor_settings;
use gantrycd_inputs::settings::Settings;
use gantrycd_organization_index::client::{IndexServer, ServerUrlError};
use serde_json::Value;
use tower_lsp::ls_types::{ConfigurationItem, MessageType};

use crate::runtime::tasks;
use crate::session::Session;

/// The name of gantrycd's section in the editor's settings.
const SECTION: &str = "gantrycd";

/// The configured server for the organization index, or the reason its URL is invalid. `None` if no
/// server is configured.
pub(crate) type ServerChoice = Option<Result<IndexServer, ServerUrlError>>;

/// The settings that the client sent.
#[derive(Default)]
pub(crate) struct ReceivedSettings {
    /// The settings from `initialize`, which apply unless the client sends others.
    initial: Value,
    /// The settings currently in effect.
    current: Value,
    /// Incremented on every update and every request for settings, so that a response is ignored if
    /// it has been superseded.
    revision: u64,
    /// The result of reading `current`.
    read: Arc<Settings>,
}

/// Extracts gantrycd's settings from what the client sent: the `gantrycd` section if there is one,
/// or else the whole value if it looks like our settings.
fn own_settings(sent: &Value) -> Option<&Value> {
    match sent.get(SECTION) {
        Some(section) => Some(section).filter(|it| !it.is_null()),
        None => Some(sent).filter(|it| Settings::looks_like_our_settings(it)),
    }
}

impl Session {
    /// Removes `trusted` from `settings` and records its value. Editors send it along with the
    /// settings, but it isn't one itself.
    fn take_trust(&self, settings: &mut Value) {
        let trusted = settings
            .as_object_mut()
            .and_then(|members| members.remove("trusted"));
        if let Some(Value::Bool(trusted)) = trusted {
            self.is_trusted.store(trusted, Ordering::SeqCst);
        }
    }

    /// Removes `index.server` from `settings`, so that its password can't appear in a message, and
    /// selects that server. If the setting is absent, the server is taken from the environment.
    fn take_server(&self, settings: &mut Value) {
        let section = settings.get_mut("index").and_then(Value::as_object_mut);
        let chosen = match section.and_then(|section| section.remove("server")) {
            Some(Value::String(url)) => IndexServer::parse(&url),
            Some(Value::Null) | None => IndexServer::from_environment(),
            Some(_) => Err(ServerUrlError::Scheme),
        };
        let chosen = chosen.transpose();
        self.index_server
            .send_if_modified(|current| std::mem::replace(current, chosen.clone()) != chosen);
    }

    /// Stores the settings from `initialize`.
    pub(crate) fn set_initial_settings(&self, options: Option<&Value>) {
        let mut options = options.cloned().unwrap_or_default();
        self.take_trust(&mut options);
        let section = options.get(SECTION).unwrap_or(&options);
        self.received_settings.lock().initial = section.clone();
    }

    /// Applies the settings from `initialize`. If the client supports it, also registers for
    /// changes and requests the current settings.
    pub(crate) fn load_settings(self: &Arc<Self>) {
        self.update_settings(Value::Null, None);
        if self.capabilities().registers_settings {
            let method = "workspace/didChangeConfiguration";
            // A client that refuses the registration may still send settings.
            self.register("gantrycd-settings", method, None);
        }
        if self.capabilities().provides_settings {
            self.request_configuration();
        }
    }

    /// Handles `workspace/didChangeConfiguration`. If the notification doesn't contain our
    /// settings, requests them from the client, or falls back on those from `initialize` if it
    /// can't provide them.
    pub(crate) fn change_settings(self: &Arc<Self>, sent: &Value) {
        match own_settings(sent) {
            Some(settings) => self.update_settings(settings.clone(), None),
            None if self.capabilities().provides_settings => self.request_configuration(),
            None => self.update_settings(Value::Null, None),
        }
    }

    fn request_configuration(self: &Arc<Self>) {
        let revision = {
            let mut configuration = self.received_settings.lock();
            configuration.revision += 1;
            configuration.revision
        };
        self.awaits_settings.send_replace(true);
        let session = self.clone();
        // Use a separate task, because a handler must not wait for the client.
        tasks::spawn(async move {
            let item = ConfigurationItem {
                scope_uri: None,
                section: Some(SECTION.into()),
            };
            if let Ok(answer) = session.client.configuration(vec![item]).await {
                let settings = answer.into_iter().next().unwrap_or_default();
                session.update_settings(settings, Some(revision));
            }
            session.awaits_settings.send_replace(false);
        });
    }

    /// Returns the editor's settings, once the client has answered any request for them.
    pub(crate) async fn wait_for_settings(&self) -> Arc<Settings> {
        _ = self.awaits_settings.subscribe().wait_for(|it| !it).await;
        self.received_settings.lock().read.clone()
    }

    /// Applies `settings`, where null means the settings from `initialize`. For a response to
    /// `workspace/configuration`, `requested` is the revision at the time of the request, and a
    /// superseded response is ignored.
    fn update_settings(&self, mut settings: Value, requested: Option<u64>) {
        let mut received = self.received_settings.lock();
        if requested.is_some_and(|revision| revision != received.revision) {
            return;
        }
        received.revision += 1;
        if settings.is_null() {
            settings.clone_from(&received.initial);
        }
        let was_trusted = self.is_trusted();
        self.take_trust(&mut settings);
        self.take_server(&mut settings);
        if received.current == settings && self.is_trusted() == was_trusted {
            return;
        }
        let (editor_settings, mistakes) = match &settings {
            Value::Null => Default::default(),
            settings => read_editor_settings(settings),
        };
        received.current = settings;
        received.read = Arc::new(editor_settings);
        // Record the change while holding the lock, so that updates are applied in order.
        self.record_change(|changes| changes.editor_settings = Some(received.read.clone()));
        drop(received);
        if !mistakes.is_empty() {
            self.notify(
                MessageType::WARNING,
                format!("gantrycd settings: {}", mistakes.join(" ")),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn settings_in_our_section_or_without_one() {
        let checks = json!({ "checks": { "syntax": "off" } });
        let among_others = json!({ "gantrycd": checks, "other": { "checks": 1 } });
        assert_eq!(own_settings(&among_others), Some(&checks));
        assert_eq!(own_settings(&checks), Some(&checks));
        let misspelled = json!({ "cheks": {} });
        assert_eq!(own_settings(&misspelled), Some(&misspelled));
        let empty = json!({ "gantrycd": {} });
        assert_eq!(
            own_settings(&empty),
            Some(&json!({})),
            "an empty section counts"
        );
    }

    #[test]
    fn none_of_own_settings() {
        for sent in [
            json!(null),
            json!({}),
            json!({ "gantrycd": null }),
            json!({ "editor": { "tabSize": 2 } }),
            json!([]),
        ] {
            assert_eq!(own_settings(&sent), None, "{sent}");
        }
    }
}
