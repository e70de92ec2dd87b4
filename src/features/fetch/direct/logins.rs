//! An in-memory cache for the cloud access keys and tokens used to read state.
//!
//! The editor polls backends for newer state in the background. Keeping credentials until they
//! expire saves each poll from having to authenticate again.

use std::any::Any;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use jiff::Timestamp;
use parking_lot::Mutex;
use serde_json::Value as Json;

/// Credentials that expire within this time aren't reused, because they must stay valid until a
/// poll's requests reach the server.
const MARGIN: Duration = Duration::from_secs(15);

/// The lifetime assumed for a token whose response has no expiry time we can read. Older versions
/// of the Azure CLI only print a local time, but their tokens last at least five minutes.
const ASSUMED_LIFETIME: Duration = Duration::from_mins(5);

/// Credentials and their expiry time. Doesn't implement `Debug`, to keep them out of logs.
pub(super) struct Login<T> {
    pub(super) value: T,
    /// When the credentials expire, or `None` if they never do. This uses the wall clock, which
    /// keeps running while the machine sleeps.
    pub(super) expires_at: Option<SystemTime>,
}

impl<T> Login<T> {
    pub(super) fn lasting(value: T) -> Self {
        Self {
            value,
            expires_at: None,
        }
    }

    /// Creates a login, reading its expiry time from `answer`, the JSON response that contained the
    /// token.
    pub(super) fn from_answer(value: T, answer: &Json) -> Self {
        let now = SystemTime::now();
        let expires_at = read_expiry(answer, now).or(Some(now + ASSUMED_LIFETIME));
        Self { value, expires_at }
    }
}

/// Reads the expiry time from a token response: OAuth's `expires_in`, the Azure CLI's `expires_on`,
/// or `expireTime` from Google Cloud impersonation.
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
    text.parse::<Timestamp>().ok()?.try_into().ok()
}

type AnyLogin = Login<Box<dyn Any + Send>>;

/// The process's cached credentials, keyed by all the inputs used to obtain them. Clones share the
/// cache, which is never written to disk.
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

    /// Evicts the entries that hold a rejected token, either as a plain string or inside an Azure
    /// CLI response.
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
