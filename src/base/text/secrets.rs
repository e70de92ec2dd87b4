//! Recognises secrets by their names, and in texts.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use super::split_words;

/// Parts of names whose values are secrets.
pub const SECRET_WORDS: &str = "secret|token|passw|passphrase|pwd|credential|\
                     (?:api|access|private|account|encryption)[_-]?key|conn_str";

/// Whether the value of a name is a secret.
pub fn is_secret_name(name: &str) -> bool {
    static NAMES: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(&format!(r"(?i){SECRET_WORDS}|auth$|sas$")).expect("the pattern is valid")
    });
    NAMES.is_match(name)
}

/// The keys of objects that pair a name with a value, as in the environment of a container.
pub const NAMED_VALUES: [(&str, &str); 5] = [
    ("name", "value"),
    ("key", "value"),
    ("Name", "Value"),
    ("Key", "Value"),
    ("ParameterKey", "ParameterValue"),
];

/// Whether a value below a name must be hidden.
pub fn holds_secret(name: &str) -> bool {
    has_secret_word(name) || may_be_credential(name)
}

/// Whether the last part of a name is a short form such as `DBPASS`, or has a key such as `JWT_KEY`.
/// Secret keys have countless names, so the list has the other kinds.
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

/// Whether a text is an option of a command, such as `--password`, after which a secret follows.
pub fn is_secret_option(text: &str) -> bool {
    text.starts_with('-') && !text.contains(['=', ' ']) && holds_secret(text)
}

/// Like [`is_secret_name`], but not for a name that only describes a secret, such as `secret_arn`.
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

/// Whether a value only turns something on or off, so that it is no secret under any name.
pub fn is_switch(value: &str) -> bool {
    const SWITCHES: [&str; 9] = [
        "true", "false", "null", "yes", "no", "on", "off", "enabled", "disabled",
    ];
    SWITCHES.iter().any(|it| it.eq_ignore_ascii_case(value))
}

/// Whether a text has a private key, a URL with a password, or a setting with a secret's name.
pub fn contains_secret(text: &str) -> bool {
    /// If a pattern has a group, that name decides.
    static PATTERNS: LazyLock<[Regex; 5]> = LazyLock::new(|| {
        [
            r"PRIVATE KEY(?: BLOCK)?-----|://[^/:@ \n]*:[^/@ \n]+@|Bearer [!-~]",
            // The address of a MySQL server in Go.
            r":[^@ \n]+@(?:tcp\(|unix\(|/)",
            // The option of a command.
            r"--([A-Za-z0-9_-]+) ",
            // `a=b`, `a: b` and `"a":"b"`, but not the `a:b` of an ARN.
            r#"([A-Za-z0-9_.-]+)(?:["']? *=|["'] *:|:[ \t\r\n])"#,
            // The environment of a container, in JSON or YAML.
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

/// Whether the whole value of a setting is a switch. `setting` has its name and the separator. In doubt
/// it is not, because a password can start like one: `no,1`.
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
    // YAML continues a text in the lines that are indented more than its key.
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
