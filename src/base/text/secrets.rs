//! Recognises secrets by their names, and in texts.

use std::sync::LazyLock;

use regex::Regex;

/// Parts of names whose values are secrets.
pub(crate) const SECRET_WORDS: &str = "secret|token|passw|passphrase|pwd|credential|\
                     (?:api|access|private|account|encryption)[_-]?key|conn_str";

/// Whether the value of a name is a secret.
pub(crate) fn is_secret_name(name: &str) -> bool {
    static NAMES: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(&format!(r"(?i){SECRET_WORDS}|auth$|sas$")).expect("the pattern is valid")
    });
    NAMES.is_match(name)
}

/// The keys of objects that pair a name with a value, as in the environment of a container.
pub(crate) const NAMED_VALUES: [(&str, &str); 5] = [
    ("name", "value"),
    ("key", "value"),
    ("Name", "Value"),
    ("Key", "Value"),
    ("ParameterKey", "ParameterValue"),
];

/// Like [`is_secret_name`], but not for a name that only describes a secret, such as `secret_arn`.
pub(crate) fn holds_secret(name: &str) -> bool {
    let last_word = name.rsplit(['_', '-', '.']).next().unwrap_or(name);
    let last_word = last_word.to_ascii_lowercase();
    let descriptions = [
        "arn",
        "name",
        "path",
        "prefix",
        "description",
        "type",
        "policy",
        "ttl",
        "length",
    ];
    matches!(&*last_word, "pass" | "pw")
        || name.ends_with("Pass")
        || is_secret_name(name) && !descriptions.contains(&last_word.trim_end_matches('s'))
}

/// Whether a text has a private key, a URL with a password, or a setting with a secret's name.
pub(crate) fn contains_secret(text: &str) -> bool {
    /// If a pattern has a group, that name decides.
    static PATTERNS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
        [
            r"PRIVATE KEY(?: BLOCK)?-----|://[^/:@ \n]*:[^/@ \n]+@",
            // `a=b`, `a: b` and `"a":"b"`, but not the `a:b` of an ARN.
            r#"([A-Za-z0-9_.-]+)(?:["']? *=|["'] *:|:[ \t\r\n])"#,
            // The environment of a container, in JSON or YAML.
            r#"name["': ]+([A-Za-z0-9_.-]+)["', \t\r\n]+value["' ]*:"#,
        ]
        .map(|pattern| Regex::new(pattern).expect("the pattern is valid"))
    });
    let mut matches = PATTERNS.iter().flat_map(|it| it.captures_iter(text));
    matches.any(|found| found.get(1).is_none_or(|name| holds_secret(name.as_str())))
}
