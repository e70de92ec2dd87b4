//! Keeps the keys and tokens of logins in memory until they expire, so that a round need not log in.

use std::any::Any;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use chrono::DateTime;
use parking_lot::Mutex;
use serde_json::Value as Json;

/// A login must stay valid until the requests of a round have arrived.
const MARGIN: Duration = Duration::from_secs(15);

/// For a token whose answer has no known expiry. An old Azure CLI prints only a local time, and its
/// tokens are valid for five minutes or more.
const ASSUMED_LIFETIME: Duration = Duration::from_secs(5 * 60);

/// The result of a login. It has no `Debug`, because it contains credentials.
pub(super) struct Login<T> {
    pub(super) value: T,
    /// By the wall clock, which goes on while the machine sleeps. `None` if it never expires.
    pub(super) expires_at: Option<SystemTime>,
}

impl<T> Login<T> {
    pub(super) fn lasting(value: T) -> Self {
        Self {
            value,
            expires_at: None,
        }
    }

    /// Creates a login with the expiry in `answer`, which is the JSON that has the token.
    pub(super) fn from_answer(value: T, answer: &Json) -> Self {
        let now = SystemTime::now();
        let expires_at = read_expiry(answer, now).or(Some(now + ASSUMED_LIFETIME));
        Self { value, expires_at }
    }
}

/// Knows the fields of OAuth, of the Azure CLI, and of an impersonation in Google Cloud.
fn read_expiry(answer: &Json, now: SystemTime) -> Option<SystemTime> {
    if let Some(seconds) = answer["expires_in"].as_u64() {
        now.checked_add(Duration::from_secs(seconds))
    } else if let Some(seconds) = answer["expires_on"].as_u64() {
        UNIX_EPOCH.checked_add(Duration::from_secs(seconds))
    } else {
        parse_time(answer["expireTime"].as_str()?)
    }
}

pub(super) fn parse_time(text: &str) -> Option<SystemTime> {
    DateTime::parse_from_rfc3339(text).ok().map(Into::into)
}

type AnyLogin = Login<Box<dyn Any + Send>>;

/// The logins of one process, by all their inputs. Clones share them. They never reach the disk.
#[derive(Clone, Default)]
pub struct Logins(Arc<Mutex<HashMap<String, AnyLogin>>>);

impl Logins {
    pub(super) fn find<T: Clone + 'static>(&self, key: &str) -> Option<T> {
        let needed_until = SystemTime::now() + MARGIN;
        let mut logins = self.0.lock();
        logins.retain(|_, login| login.expires_at.is_none_or(|end| end > needed_until));
        logins.get(key)?.value.downcast_ref().cloned()
    }

    pub(super) fn insert<T: Clone + Send + 'static>(&self, key: String, login: &Login<T>) {
        let kept: AnyLogin = Login {
            value: Box::new(login.value.clone()),
            expires_at: login.expires_at,
        };
        self.0.lock().insert(key, kept);
    }

    /// Removes the logins that have given this token: as text, or in the answer of the Azure CLI.
    pub(super) fn remove_token(&self, refused: &str) {
        self.0.lock().retain(|_, login| {
            let token = match login.value.downcast_ref::<Json>() {
                Some(answer) => answer["accessToken"].as_str(),
                None => login.value.downcast_ref().map(String::as_str),
            };
            token.map(str::trim) != Some(refused)
        });
    }

    pub(super) fn remove(&self, key: &str) {
        self.0.lock().remove(key);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_token_is_kept_until_the_time_in_its_answer() {
        for (answer, is_kept) in [
            (json!({ "expires_in": 3599 }), true),
            (json!({ "expires_in": 1 }), false),
            (json!({ "expires_in": u64::MAX }), true),
            (json!({ "expires_on": 4_000_000_000_u64 }), true),
            (json!({ "expires_on": 1_000_000_000 }), false),
            (json!({ "expireTime": "2099-01-01T00:00:00Z" }), true),
            (json!({ "expireTime": "2001-01-01T00:00:00Z" }), false),
        ] {
            let logins = Logins::default();
            logins.insert("key".to_owned(), &Login::from_answer("token", &answer));
            assert_eq!(logins.find::<&str>("key").is_some(), is_kept, "{answer}");
        }
    }
}
