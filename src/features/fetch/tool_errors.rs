//! Turns the standard error of a failed `tofu`, `terraform` or `terragrunt` command into a failure
//! kind and a one-line message that is safe to show.
//!
//! These errors can quote backend arguments, URLs or even state. We therefore mask anything that
//! could be a secret, even if that sometimes hides harmless words.

use std::sync::LazyLock;

use gantrycd_base::text::secrets::{SECRET_WORDS, is_secret_name};
use gantrycd_base::text::shorten;
use regex::{Captures, Regex};

use super::pull::FailureKind;

const MASK: &str = "***";

/// Messages are truncated to this length.
const MAX_MESSAGE_CHARS: usize = 400;

/// Lowercase phrases that identify each kind of failure. The first matching kind wins.
const KIND_PHRASES: &[(FailureKind, &[&str])] = &[
    (
        FailureKind::NotInitialized,
        &[
            "initialization required",
            "terraform init",
            "tofu init",
            "required plugins are not installed",
            "module not installed",
            "inconsistent dependency lock file",
            "missing required provider",
        ],
    ),
    (
        FailureKind::NoCredentials,
        &[
            "no valid credential",
            "nocredentialproviders",
            "could not find default credentials",
            "failed to refresh cached credentials",
            "no ec2 imds role found",
            "expiredtoken",
            "token has expired",
            "token is expired",
            "sso session",
            "invalidclienttokenid",
            "unrecognizedclientexception",
            "invalid auth",
            "requires auth",
            "unauthorized",
            "authentication failed",
            "required token could not be found",
            "terraform login",
            "tofu login",
            "az login",
            "gcloud auth",
            "no password supplied",
        ],
    ),
];

pub(super) fn failure_kind(stderr: &str) -> FailureKind {
    let stderr = stderr.to_lowercase();
    let contains_any = |phrases: &[&str]| phrases.iter().any(|phrase| stderr.contains(phrase));
    let kind = KIND_PHRASES
        .iter()
        .find(|(_, phrases)| contains_any(phrases));
    kind.map_or(FailureKind::Failed, |(kind, _)| *kind)
}

/// Prefixes of the paragraphs that Terragrunt appends to a failed program's own message.
const TERRAGRUNT_TRAILERS: [&str; 2] = ["* Failed to execute", "exit status "];

/// Condenses the first error in `stderr` and its explanation into one line, with secrets masked.
/// The values in `secrets` are masked wherever they appear.
pub(super) fn summarize(stderr: &str, secrets: &[String]) -> String {
    let paragraphs = paragraphs(stderr);
    let is_error = |paragraph: &String| paragraph.starts_with("Error");
    let shown = match paragraphs.iter().position(is_error) {
        Some(first) => match paragraphs.get(first + 1).filter(|next| !is_error(next)) {
            Some(explanation) => format!("{} {explanation}", paragraphs[first]),
            None => paragraphs[first].clone(),
        },
        None => {
            // Skip JSON, which could be state.
            let mut prose = paragraphs.iter().filter(|it| !it.starts_with(['{', '[']));
            let is_trailer = |text: &str| TERRAGRUNT_TRAILERS.iter().any(|it| text.starts_with(it));
            let last = prose.clone().next_back();
            let message = prose.rfind(|paragraph| !is_trailer(paragraph));
            message.or(last).cloned().unwrap_or_default()
        }
    };
    truncate(&mask_secrets(&shown, secrets))
}

/// Splits output into single-line paragraphs, removing box-drawing characters, colors and warnings.
/// Quoted source lines are removed too, because they may come from a backend file.
fn paragraphs(stderr: &str) -> Vec<String> {
    static COLOR: LazyLock<Regex> = LazyLock::new(|| regex(r"\x1b\[[0-9;?]*[A-Za-z]"));
    static SOURCE_LINES: LazyLock<Regex> =
        LazyLock::new(|| regex(r"(?m)(^[│ ]+\d+: .*\n)+([│ ]*\r?\n)?"));
    let plain_text = COLOR.replace_all(stderr, "");
    let plain_text = SOURCE_LINES.replace_all(&plain_text, "");
    let mut paragraphs = vec![String::new()];
    let mut is_warning = false;
    for line in plain_text.lines() {
        let line = line.trim();
        let is_in_frame = line.starts_with('│');
        let text = line.trim_matches(|c: char| c.is_whitespace() || "╷│╵".contains(c));
        is_warning = (is_warning && is_in_frame) || text.starts_with("Warning:");
        let is_about_warnings = text.starts_with("There are some problems with the CLI config");
        if text.starts_with("Error") {
            paragraphs.push(String::new());
        }
        match paragraphs.last_mut() {
            Some(last) if !text.is_empty() && !is_warning && !is_about_warnings => {
                if !last.is_empty() {
                    last.push(' ');
                }
                last.extend(text.chars().filter(|c| !c.is_control()));
            }
            Some(last) if !last.is_empty() => paragraphs.push(String::new()),
            _ => {}
        }
    }
    paragraphs.retain(|paragraph| !paragraph.is_empty());
    paragraphs
}

fn truncate(text: &str) -> String {
    shorten(text, MAX_MESSAGE_CHARS)
}

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is valid")
}

/// Matches a quoted value, which may contain escaped quotes, be nested in another quoted string, or
/// lack its closing quote.
const QUOTED: &str = r#"\\+".*?(?:\\+"|$)|"(?:[^"\\]|\\.)*(?:"|$)|'[^']*(?:'|$)"#;

fn mask_secrets(text: &str, secrets: &[String]) -> String {
    static PATTERNS: LazyLock<Vec<(Regex, &str)>> = LazyLock::new(|| {
        let all = [
            // A user name and password before a host. Match up to the last `@`, because errors
            // about invalid URLs quote unescaped passwords.
            (r#"(://)[^\s"'<>]*@"#, "${1}***@"),
            (r#"[^\s"'/:@]+:[^\s"'/][^\s"']*@"#, "***@"),
            // A URL's query string, which may contain a signature.
            (r"(https?://[^\s?]+\?)[^\s]+", "${1}***"),
            // The value assigned to a name such as `password`.
            (
                &format!(
                    concat!(
                        r"(?i)([a-z0-9_.-]*(?:{words}|auth|signature)[a-z0-9_-]*",
                        r#"\\*["']?\s*(?:=>|[=:])\s*)"#,
                        r"(?:(?:bearer|basic)\s+)?({quoted}|[^\s,;]+)"
                    ),
                    words = SECRET_WORDS,
                    quoted = QUOTED
                ),
                "${1}***",
            ),
            (r"(?i)\b(bearer|basic)\s+[a-z0-9._~+/=-]{8,}", "${1} ***"),
            // Tokens with a recognizable format.
            (r"\b(?:AKIA|ASIA|AIDA|AROA)[A-Z0-9]{12,}\b", "***"),
            (r"\beyJ[A-Za-z0-9_-]{8,}(?:\.[A-Za-z0-9_-]*)*", "***"),
            (
                r"\b(?:gh[pousr]_|github_pat_|glpat-|xox[a-z]-|sk-|hvs\.|s\.)[A-Za-z0-9_-]{12,}",
                "***",
            ),
            (r"-----BEGIN [A-Z ]*-----.*", "***"),
            // Quoted source lines, where a misspelled argument name could have a secret value.
            (r"(\bon \S+ line \d+[^:]*: \d+: [\w-]+ *=? *).*", "${1}***"),
        ];
        all.map(|(pattern, with)| (regex(pattern), with)).into()
    });
    // Long words that could be keys or hashes.
    static RANDOM: LazyLock<Regex> = LazyLock::new(|| regex(r"[A-Za-z0-9+/=_-]{20,}"));
    let mut text = text.to_owned();
    let mut secrets: Vec<_> = secrets.iter().collect();
    // Replace the longest first, because one secret may contain another.
    secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
    for secret in secrets {
        text = text.replace(secret, MASK);
    }
    for (pattern, with) in &*PATTERNS {
        let mask = |found: &Captures| {
            // In `ExpiredToken: The provided token has expired`, the name is followed by a
            // sentence, not a secret.
            let is_sentence = found.get(2).is_some_and(|value| value.as_str() == "The");
            let mut masked = String::new();
            found.expand(if is_sentence { "$0" } else { with }, &mut masked);
            masked
        };
        text = pattern.replace_all(&text, mask).into_owned();
    }
    let mask_random = |found: &Captures| {
        let word = &found[0];
        if looks_random(word) { MASK } else { word }.to_owned()
    };
    RANDOM.replace_all(&text, mask_random).into_owned()
}

/// Whether a word contains a long segment that mixes letters and digits the way a key does, unlike
/// typical paths and names.
fn looks_random(word: &str) -> bool {
    let is_random = |part: &str| {
        let count = |is_counted: fn(&u8) -> bool| part.bytes().filter(is_counted).count();
        let upper = count(u8::is_ascii_uppercase);
        let lower = count(u8::is_ascii_lowercase);
        let digits = count(u8::is_ascii_digit);
        let is_mixed = upper > 0 && lower > 0 && digits > 0;
        part.len() >= 16 && (is_mixed || (digits >= 2 && upper + lower >= 2))
    };
    word.split(['/', '-', '_', '=']).any(is_random)
}

/// Known secrets shorter than this aren't searched for, because they would match parts of ordinary
/// words.
pub(super) const MIN_SECRET_LENGTH: usize = 4;

/// Returns the values of environment variables whose names suggest a secret.
pub(super) fn environment_secrets() -> Vec<String> {
    std::env::vars_os()
        .map(|(name, value)| [name, value].map(|text| text.to_string_lossy().into_owned()))
        .filter(|[name, value]| is_secret_name(name) && value.len() >= MIN_SECRET_LENGTH)
        .map(|[_, value]| value)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_are_classified_by_phrase() {
        for (stderr, expected) in [
            (
                "Error: Backend initialization required, please run \"terraform init\"",
                FailureKind::NotInitialized,
            ),
            (
                "Error: error configuring S3 Backend: no valid credential sources for S3 Backend \
                 found.",
                FailureKind::NoCredentials,
            ),
            (
                "Error: HTTP remote state endpoint requires auth",
                FailureKind::NoCredentials,
            ),
            (
                "pq: password authentication failed for user \"x\"",
                FailureKind::NoCredentials,
            ),
            (
                "Error: Error acquiring the state lock\n\nConditionalCheckFailedException",
                FailureKind::Failed,
            ),
            ("Error: something else", FailureKind::Failed),
            ("", FailureKind::Failed),
        ] {
            assert_eq!(failure_kind(stderr), expected, "{stderr}");
        }
    }

    #[test]
    fn terragrunt_does_not_hide_the_message_of_the_tool() {
        let stderr = "workspaces not supported\nERRO[0000] error occurred:\n\n\
                      * Failed to execute \"tofu workspace list\" in .\n  \
                      workspaces not supported\n  \n  exit status 1\n\n";
        assert!(summarize(stderr, &[]).starts_with("workspaces not supported"));
        assert_eq!(summarize("exit status 1\n", &[]), "exit status 1");
    }

    #[test]
    fn the_error_is_shown_without_frames_and_warnings() {
        let stderr = "There are some problems with the CLI configuration:\n╷\n│ Warning: Unable to \
                    open CLI configuration file\n│ \n│ The CLI configuration file does not exist.\n\
                    ╵\n\n\x1b[31m╷\x1b[0m\n│ \x1b[1mError: Failed to get state\x1b[0m\n│ \n│ the \
                    server\n│ is away\n│ \n│ More of it.\n╵\n";
        assert_eq!(
            summarize(stderr, &[]),
            "Error: Failed to get state the server is away"
        );
        assert_eq!(
            summarize("\nworkspaces not supported\n", &[]),
            "workspaces not supported"
        );
        assert_eq!(
            summarize(
                "Error: Invalid\n\n  on x line 1:\n   1: abc=\n\nExpected more.\n",
                &[]
            ),
            "Error: Invalid on x line 1: Expected more."
        );
        assert_eq!(summarize("", &[]), "");
        assert_eq!(
            summarize("{\n  \"version\": 4,\n  \"x\": \"y\"\n}\n", &[]),
            ""
        );
        assert_eq!(summarize("it broke\n\n{\"version\":4}\n", &[]), "it broke");
        assert_eq!(
            summarize("noise\nError: it broke\n", &[]),
            "Error: it broke"
        );
        let long = summarize(&"word ".repeat(1000), &[]);
        assert_eq!(long.chars().count(), MAX_MESSAGE_CHARS + 1);
    }

    #[test]
    fn only_secrets_are_masked() {
        let known = ["hunter2".to_owned()];
        for (stderr, expected) in [
            ("the password is hunter2", "the password is ***"),
            ("password=abc rest", "password=*** rest"),
            ("\"secret_key\": \"a b c\", x", "\"secret_key\": ***, x"),
            ("Authorization: Bearer abcdefghij", "Authorization: ***"),
            ("postgres://me:pw@host/db", "postgres://***@host/db"),
            (
                "GET https://h/x?sig=abc&y=1 failed",
                "GET https://h/x?*** failed",
            ),
            ("key AKIAIOSFODNN7EXAMPLE is", "key *** is"),
            // Errors about an invalid URL quote it.
            (
                "parse \"postgres://me:a/b@c@host/db\": invalid port",
                "parse \"postgres://***@host/db\": invalid port",
            ),
            ("dial me:a@b@tcp(host:1)/db", "dial ***@tcp(host:1)/db"),
            (
                "on main.tf line 4: 4: passphrase = \"correct horse\"",
                "on main.tf line 4: 4: passphrase = ***",
            ),
            (
                "on main.tf line 4: 4: pasword = \"abc\"",
                "on main.tf line 4: 4: pasword = ***",
            ),
            (
                "ExpiredToken: The token has expired",
                "ExpiredToken: The token has expired",
            ),
            ("account_key = \"a \\\" b\" rest", "account_key = *** rest"),
            (
                "body \"{\\\"password\\\":\\\"a b\\\",\\\"x\\\":1}\"",
                "body \"{\\\"password\\\":***,\\\"x\\\":1}\"",
            ),
            ("password = \"a b that was cut", "password = ***"),
            (
                "github.com/x/y@v1.2.3: not found",
                "github.com/x/y@v1.2.3: not found",
            ),
            (
                "wJalrXUtnFEMIK7MDENGbPxRfiCYEXAMPLEKEY was refused",
                "*** was refused",
            ),
            ("jwt eyJhbGciOiJIUzI1NiJ9.e30.abc", "jwt ***"),
            (
                "dial tcp 127.0.0.1:5432: connect: connection refused",
                "dial tcp 127.0.0.1:5432: connect: connection refused",
            ),
            (
                "stacks/production-network/eu-west-1/terraform.tfstate not found",
                "stacks/production-network/eu-west-1/terraform.tfstate not found",
            ),
        ] {
            assert_eq!(mask_secrets(stderr, &known), expected);
        }
    }
}
