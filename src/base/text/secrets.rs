//! Heuristics for recognizing secrets, so that we avoid storing or displaying them.
//!
//! Terraform only hides values that are marked as sensitive, and many secrets aren't. We therefore
//! also judge a value by its name, such as `db_password`, and by its contents, such as a private
//! key or a URL with a password.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use super::split_words;

/// A regex alternation of the words that, as part of a name, indicate a secret value.
pub const SECRET_WORDS: &str = "secret|token|passw|passphrase|pwd|credential|\
                     (?:api|access|private|account|encryption)[_-]?key|conn_str";

/// Whether `name` contains one of the [`SECRET_WORDS`], or ends in `auth` or `sas`, ignoring case.
pub fn is_secret_name(name: &str) -> bool {
    static NAMES: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(&format!(r"(?i){SECRET_WORDS}|auth$|sas$")).expect("the pattern is valid")
    });
    NAMES.is_match(name)
}

/// The attribute pairs used by objects that hold a name and a value, such as
/// `{ name = "TOKEN", value = "…" }` in a container's environment.
pub const NAMED_VALUES: [(&str, &str); 5] = [
    ("name", "value"),
    ("key", "value"),
    ("Name", "Value"),
    ("Key", "Value"),
    ("ParameterKey", "ParameterValue"),
];

/// Whether a value stored under `name` should be hidden as a likely secret.
pub fn holds_secret(name: &str) -> bool {
    has_secret_word(name) || may_be_credential(name)
}

/// Whether the last segment of a dotted name suggests a credential, either as an abbreviation such
/// as `DBPASS` or as a key such as `JWT_KEY`. Secret keys go by too many names to list, so we list
/// the harmless kinds instead.
fn may_be_credential(name: &str) -> bool {
    const PUBLIC_KEYS: &str = "az bucket by cache condition crypto env file group hash index kms \
        label lookup managed map object parameter partition project pub public range region \
        route s3 shard sort state subnet tag tfstate topology vpc zone";
    let words = split_words(name.rsplit('.').next().unwrap_or(name));
    let words: Vec<_> = words.iter().map(|word| word.as_str()).collect();
    let is_public = |word: &&str| PUBLIC_KEYS.split(' ').any(|public| public == *word);
    let is_password = |word: &&str| {
        word.ends_with("pass") && !matches!(*word, "bypass" | "compass")
            || matches!(*word, "pw" | "psk")
    };
    match words[..] {
        [] | ["key"] | [.., "arn" | "id" | "name" | "path" | "role" | "type"] => false,
        [.., "authorization" | "jwt" | "salt"] => true,
        [.., kind, "key"] => !is_public(&kind) && !words.contains(&"kms"),
        _ => words.iter().any(is_password),
    }
}

/// Whether `text` is a command-line option, such as `--password`, whose next argument is a secret.
pub fn is_secret_option(text: &str) -> bool {
    text.starts_with('-') && !text.contains(['=', ' ']) && holds_secret(text)
}

/// Like [`is_secret_name`], but excludes names that merely describe a secret, such as `secret_arn`,
/// and includes those whose last word is `pass` or `pw`.
pub fn has_secret_word(name: &str) -> bool {
    let last_word = split_words(name).pop().unwrap_or_default();
    let descriptions = [
        "arn",
        "name",
        "path",
        "prefix",
        "description",
        "type",
        "policy",
        "policies",
        "ttl",
        "length",
    ];
    matches!(&*last_word, "pass" | "pw")
        || name.ends_with("Pass")
        || is_secret_name(name)
            && ![&*last_word, last_word.trim_end_matches('s')]
                .iter()
                .any(|it| descriptions.contains(it))
}

/// Whether `value` is a flag such as `true`, `off` or `null`, which isn't a secret no matter what
/// it is called.
pub fn is_switch(value: &str) -> bool {
    const SWITCHES: [&str; 9] = [
        "true", "false", "null", "yes", "no", "on", "off", "enabled", "disabled",
    ];
    SWITCHES.iter().any(|it| it.eq_ignore_ascii_case(value))
}

/// Whether `text` contains a private key, a bearer token, a URL with a password, or a setting whose
/// name suggests a secret.
pub fn contains_secret(text: &str) -> bool {
    /// Patterns without a capture group match a secret outright. The others capture a setting's
    /// name, which is then checked.
    static PATTERNS: LazyLock<[Regex; 5]> = LazyLock::new(|| {
        [
            r"PRIVATE KEY(?: BLOCK)?-----|://[^/:@ \n]*:[^/@ \n]+@|Bearer [!-~]",
            // A Go MySQL connection string, such as `user:password@tcp(host)/db`.
            r":[^@ \n]+@(?:tcp\(|unix\(|/)",
            // A command-line option.
            r"--([A-Za-z0-9_-]+) ",
            // `a=b`, `a: b` and `"a":"b"`, but not `a:b`, which also occurs in ARNs.
            r#"([A-Za-z0-9_.-]+)(?:["']? *=|["'] *:|:[ \t\r\n])"#,
            // A container environment variable, in JSON or YAML.
            r#"name["': ]+([A-Za-z0-9_.-]+)["', \t\r\n]+value["' ]*:"#,
        ]
        .map(|pattern| Regex::new(pattern).expect("the pattern is valid"))
    });
    let mut matches = PATTERNS.iter().flat_map(|it| it.captures_iter(text));
    matches.any(|found| match (found.get(0), found.get(1)) {
        (Some(setting), Some(name)) => {
            holds_secret(name.as_str()) && !is_set_to_switch(text, setting.range())
        }
        _ => true,
    })
}

/// Whether a setting's entire value is a flag such as `true` or `off`. `setting` is the range of
/// its name and separator. Ambiguous cases return `false`, because a password such as `no,1` can
/// start like a flag.
fn is_set_to_switch(text: &str, setting: Range<usize>) -> bool {
    static VALUE: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"\A[ \t]*(?:"([A-Za-z]+)"|'([A-Za-z]+)'|([A-Za-z]+))"#)
            .expect("the pattern is valid")
    });
    let Some(found) = VALUE.captures(&text[setting.end..]) else {
        return false;
    };
    let (value, [word]) = found.extract();
    if !is_switch(word) {
        return false;
    }
    let rest = &text[setting.end + value.len()..];
    let (line_end, below) = rest.split_once('\n').unwrap_or((rest, ""));
    let is_json = text[setting.clone()].ends_with("\":");
    if (is_json || value.ends_with(['"', '\''])) && line_end.trim_start().starts_with([',', '}']) {
        return true;
    }
    // A YAML scalar continues on following lines that are indented further than its key.
    let line = text[..setting.end].rsplit('\n').next().unwrap_or_default();
    let indent = |line: &str| line.len() - line.trim_start_matches([' ', '-']).len();
    let mut next_lines = below.lines().filter(|line| !line.trim().is_empty());
    let is_continued = next_lines
        .next()
        .is_some_and(|next| next.len() - next.trim_start().len() > indent(line));
    (line_end.trim().is_empty() || line_end.starts_with(" #")) && !is_continued
}

#[cfg(test)]
mod tests {
    use super::{contains_secret, holds_secret};

    #[test]
    fn a_key_is_a_secret_unless_its_kind_is_public() {
        for name in [
            "DBPASS",
            "DB_PASS_PROD",
            "var.jwt_key",
            "masterKey",
            "Authorization",
        ] {
            assert!(holds_secret(name), "{name}");
        }
        for name in [
            "each.key",
            "hash_key",
            "kms_master_key",
            "ssh_key_name",
            "bypass",
            "iam:PassRole",
        ] {
            assert!(!holds_secret(name), "{name}");
        }
    }

    #[test]
    fn a_switch_is_no_secret() {
        for text in [
            "spec:\n  automountServiceAccountToken: false\n  replicas: 2\n",
            "- useToken: Yes # for tests\r\n  host: db\r\n",
            r#"{"requireToken":true,"password":null}"#,
            "USE_PASSWORD='off'",
            "env:\n  - name: USE_TOKEN\n    value: \"true\"\n  - name: HOST\n",
            r#"[{"name":"USE_TOKEN","value":"true"}]"#,
        ] {
            assert!(!contains_secret(text), "{text}");
        }
    }

    #[test]
    fn the_address_of_a_mysql_server_can_have_a_password() {
        assert!(contains_secret("app:abc@tcp(db:3306)/orders"));
        assert!(!contains_secret("app@tcp(db:3306)/orders"));
    }

    #[test]
    fn a_secret_that_starts_like_a_switch_stays_one() {
        for text in [
            "password: nobody",
            "password: no,1",
            "password=true}",
            "password: no one",
            "password: no\n  one",
            "password: 'no''1'",
            "password=\"no\"1",
            "password: no#1",
            "password: 1234",
            "useToken: true\ntoken: abc",
            r#"{"useToken":true,"token":"true,1"}"#,
        ] {
            assert!(contains_secret(text), "{text}");
        }
    }
}
