//! The schema for `gantrycd.hcl` and the editor settings: each key's name, type and documentation.
//!
//! Reading, validation, completion, hover and `docs/reference/settings.md` are all driven by
//! `TABLE`, so they can't disagree about which settings exist. `github::file::keys` uses the same
//! types to describe `.github/settings.hcl`.

use std::ops::RangeInclusive;

use gantrycd_base::text::join_with;
use gantrycd_identity::CLOUDS;

use SettingsSource::{Editor, File, Github};
use SettingsValue::{
    BackendConfig, Block, Bool, Environment, EnvironmentNames, Globs, Number, Objects, Path,
    Section, StackFiles, Text, Texts, TextsOrNulls, Variables, Word,
};

/// The definition of a setting, or of a block of settings.
pub struct SettingsKey {
    /// The key's name. [`CHECK_CODE`] is a wildcard for the code of any check.
    pub name: &'static str,
    /// User-facing documentation, in Markdown.
    pub about: &'static str,
    /// The type of value that the key accepts.
    pub value: SettingsValue,
    /// Restricts the key to one source. `None` allows it in both `gantrycd.hcl` and the editor.
    pub(crate) only_in: Option<SettingsSource>,
    /// Whether the enclosing block or object must set this key.
    pub is_required: bool,
}

/// Where settings come from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SettingsSource {
    /// `gantrycd.hcl`.
    File,
    /// The editor's settings, which arrive as JSON.
    Editor,
    /// `.github/settings.hcl` or `.github/settings.yml`, which use a separate table of keys.
    Github,
}

impl std::fmt::Display for SettingsSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            File => "gantrycd.hcl",
            Editor => "your editor's settings",
            Github => "the GitHub settings file",
        })
    }
}

/// The type of a setting.
pub enum SettingsValue {
    /// A block with the given keys. A labeled block can be repeated with different labels.
    Block(Option<SettingsLabel>, &'static [SettingsKey]),
    /// One of the given words as a quoted string or, if there are keys, an object with those keys.
    /// A word that the first key also accepts is shorthand for setting that key, so `"off"` means
    /// `{ severity = "off" }`.
    Word(&'static [SettingsWord], &'static [SettingsKey]),
    /// A list of globs that match paths inside the workspace root.
    Globs,
    /// A single glob, which may point outside the workspace root.
    Path,
    /// A list of relative paths whose only allowed wildcard is `*`.
    StackFiles,
    /// A whole number in the given range.
    Number(RangeInclusive<u64>),
    /// A map of values for input variables.
    Variables,
    /// A map of environment variables.
    Environment,
    /// A map from user-chosen names to strings or `null`.
    TextsOrNulls,
    /// A map of backend arguments, whose values may contain placeholders.
    BackendConfig,
    /// A list of environment names, each of which becomes the `NAME` in `DIRECTORY@NAME`.
    EnvironmentNames,
    /// A boolean. The field is its default value.
    Bool(bool),
    /// A string. Numbers and booleans are accepted too, and keep their spelling.
    Text,
    /// A list of strings.
    Texts,
    /// A list of objects with the given keys.
    Objects(&'static [SettingsKey]),
    /// A block with the given keys, or a bare list as shorthand for its `items` key.
    Section(&'static [SettingsKey]),
}

/// What a block's label refers to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SettingsLabel {
    /// The name of a stack in the workspace.
    Stack,
    /// An arbitrary name chosen by the user.
    Name,
}

/// One of the fixed strings that a setting accepts.
#[derive(Debug)]
pub struct SettingsWord {
    /// The word, without quotes.
    pub name: &'static str,
    /// User-facing documentation, in Markdown.
    pub about: &'static str,
}

/// A placeholder key name that expands to one key for each check's code.
pub const CHECK_CODE: &str = "CODE";

pub const PARALLELISM: usize = 4;
pub const TIMEOUT_SECONDS: u64 = 120;
pub(super) const CODE_LENS: bool = true;
pub(super) const INLAY_HINTS: bool = false;

const SEVERITIES: &[SettingsWord] = &[
    word("off", "Turns the check off."),
    word(
        "hint",
        "Shown as a faint hint in editors, and as a note on the command line.",
    ),
    word(
        "information",
        "Shown as information in editors, and as a note on the command line.",
    ),
    word(
        "warning",
        "Shown as a warning, which fails `gantrycd-ls check`.",
    ),
    word(
        "error",
        "Shown as an error, which fails `gantrycd-ls check`.",
    ),
];

const TOOLS: &[SettingsWord] = &[word("tofu", "OpenTofu."), word("terraform", "Terraform.")];

const SWITCH: &[SettingsWord] = &[
    word(
        "on",
        "Compute identities for this provider's resources. This is the default.",
    ),
    word(
        "off",
        "Don't compute identities for this provider's resources, as if it were unsupported.",
    ),
];

/// The keys of the `identity` block, one for each cloud provider.
static PROVIDER_KEYS: [SettingsKey; CLOUDS.len()] = {
    const ABOUT: &str = "Whether to compute identities for this provider's resources.";
    let mut keys = [const { key("", ABOUT, Word(SWITCH, &[])) }; CLOUDS.len()];
    let mut index = 0;
    while index < keys.len() {
        keys[index].name = CLOUDS[index].name;
        index += 1;
    }
    keys
};

#[rustfmt::skip]
static TABLE: &[SettingsKey] = &[
    key("checks", "Changes the severity of individual checks, or excludes files from them.",
        Block(None, &[
        key(CHECK_CODE, "The severity of the check with this code. Use an object to exclude files \
            as well.",
            Word(SEVERITIES, &[
                key("severity", "The severity of this check's findings. A finding that the next \
                    apply resolves is reported as `information` at most.", Word(SEVERITIES, &[])),
                key("exclude", "Files in which to hide this check's findings, as globs relative to \
                    the workspace root. Their stacks are still compared when looking for \
                    duplicates. `*` matches within one directory, and `**` matches any number of \
                    directories.", Globs),
            ])),
    ])),
    key("exclude", "Directories to skip, as globs relative to the workspace root. Any stacks, \
        modules and state in them are ignored.", Globs).only_in(File),
    key("states", "Controls how `gantrycd-ls refresh` fetches state, how old cached state may be, \
        and where to find state from outside this workspace.", Block(None, &[
        key("tool", "Whether to fetch state with OpenTofu or Terraform. By default, this is \
            decided by the nearest `.opentofu-version` or `.terraform-version` file, then by the \
            registry in the lock file, then by whichever comes first on the `PATH`.",
            Word(TOOLS, &[])),
        key("parallelism", "How many processes can fetch state at once. The default is 4. Direct \
            downloads from a bucket use four times as many connections, up to 64.",
            Number(1..=u64::MAX)),
        key("timeout_seconds", "The time limit for fetching each stack's state, in seconds. The \
            default is 120.",
            Number(1..=u64::MAX)),
        key("all_workspaces", "Fetch all of a directory's Terraform workspaces when the command \
            doesn't name one. Otherwise, only `default` and the workspaces that are declared or \
            already have cached state are fetched.", Bool(false)),
        key("max_age_days", "The number of days after which cached state is stale. Findings that \
            rely on stale state mention its age, and `--require-states` rejects it. By default, \
            there is no limit.",
            Number(0..=u64::MAX)),
        key("refresh_on_save", "When you save a file, fetch state for the stacks that use it. \
            Unless you set this or `refresh_interval_minutes`, the server never runs Terraform, \
            OpenTofu or Terragrunt on its own. A repository can't turn on either setting.",
            Bool(false)).only_in(Editor),
        key("refresh_interval_minutes", "How often to fetch state for all stacks with a remote \
            backend, in minutes. The default, 0, turns this off.",
            Number(0..=u64::MAX)).only_in(Editor),
        key("external", "Includes cached state from outside this workspace, under a name you \
            choose. Its stacks appear in duplicates and dependencies as `NAME:STACK`.",
            Block(Some(SettingsLabel::Name), &[
                key("path", "A glob that matches the state files, relative to the workspace root.",
                    Path).required(),
            ])).only_in(File),
    ])),
    key("identity", "Turns identities on or off for each provider. `google` also covers \
        `google-beta`. If your gantrycd installation only supports ARNs, turn off `google` and \
        `azurerm`.",
        Block(None, &PROVIDER_KEYS)).only_in(File),
    key("variables", "Values for input variables that are set outside the repository, for example \
        by your pipeline. They must be constants, and are treated like a `.tfvars` file that is \
        loaded last.", Variables),
    key("environment", "The values that `get_env` returns in Terragrunt files. `refresh` also sets \
        these environment variables when it runs `terragrunt`. All others are treated as unknown.",
        Environment).only_in(File),
    key("scopes", "The account, project, subscription, cluster or server that each provider \
        configuration deploys to, as in `{ aws = \"111122223333\", \"aws.dns\" = \"shared\" }`. \
        Use the real ID, a public URL, or a label, which only applies within this repository. \
        `null` skips the comparisons that need this scope. For AWS, Google Cloud and Azure, a \
        scope found in the provider block or the state takes precedence.",
        TextsOrNulls).only_in(File),
    key("provider_files", "JSON files that define rules for additional providers, relative to the \
        workspace root, as in `[\"rules/*.json\"]`. Each path can contain one `*`.",
        StackFiles).only_in(File),
    key("harmless_hooks", "The names of Terragrunt hooks that are safe to ignore, because they \
        don't change Terraform's configuration, variable files, state or workspace.",
        Texts).only_in(File),
    key("stack", "Settings for one stack, or for all stacks that match a glob. A stack's name is \
        its directory relative to the workspace root, plus `@NAME` for a backend file or a \
        Terraform workspace other than `default`. Only one block applies to each stack: the one \
        with its exact name, or else the last matching glob. The exceptions are `scopes` and \
        `backend_config`, which are merged across all matching blocks. A block that only sets \
        `scopes` doesn't shadow others.",
        Block(Some(SettingsLabel::Stack), &[
            key("tool", "Whether to fetch this stack's state with OpenTofu or Terraform.",
                Word(TOOLS, &[])),
            key("backend_files", "The files you pass to `init` with `-backend-config`, relative to \
                the stack's directory. Each name that `*` matches becomes a stack called \
                `DIRECTORY@NAME`. Later files take precedence. The default is `[\"*.tfbackend\"]`.",
                StackFiles),
            key("backend_config", "The arguments you pass to `init` with \
                `-backend-config=NAME=VALUE`, except secrets. They override backend files. Values \
                can contain the placeholders `{environment}` and `{directory}`, or path segments \
                such as `{directory:2}`, `{directory:-1}` and `{directory:2..}`. Arguments are \
                merged across all matching blocks, and `null` removes one.", BackendConfig),
            key("backend_environments", "The values of `{environment}` in `backend_config`. Each \
                becomes a stack called `DIRECTORY@NAME`.", EnvironmentNames),
            key("workspaces", "The directory's Terraform workspaces. Each becomes a stack called \
                `DIRECTORY@NAME`, and uses this block unless a block with `@` in its name matches \
                it. Once you set this, the `default` workspace is only a stack if you list it or \
                its state isn't empty.", EnvironmentNames),
            key("var_files", "The files you pass with `-var-file`, relative to the stack's \
                directory. `*` stands for the `NAME` in `DIRECTORY@NAME`. Later files take \
                precedence.",
                StackFiles),
            key("variables", "Values for this stack's input variables. They override the top-level \
                `variables`, key by key.", Variables),
            key("environment", "The values that `get_env` returns in this Terragrunt unit. They \
                override the top-level `environment`, key by key.", Environment),
            key("scopes", "The accounts, projects or other scopes that this stack deploys to. They \
                override the top-level `scopes`, key by key. A block with the exact name takes \
                precedence over a glob, and a later glob over an earlier one.",
                TextsOrNulls),
        ])).only_in(File),
    key("index", "Settings for the organization index, a database for comparing stacks across \
        repositories.",
        Block(None, &[
        key("server", "The database URL, such as `postgres://reader@db.acme.example/gantrycd`. It \
            overrides the `GANTRYCD_LS_INDEX` environment variable. An empty string turns the \
            index off.", Text).only_in(Editor),
        key("repository", "This repository's name in the index. By default it comes from the Git \
            remote `origin`, as in `github.com/acme/payments`.", Text).only_in(File),
        key("contact", "Who other teams should contact about this repository.", Text).only_in(File),
        key("hidden", "Hide this repository's names and paths from people who read the index.",
            Bool(false)).only_in(File),
        key("links", "A URL template for linking to a line in this repository, with the \
            placeholders `{commit}`, `{relative}` and `{line}`. Not needed on github.com, \
            gitlab.com or bitbucket.org.",
            Text).only_in(File),
        key("exclude", "Stacks that shouldn't be published, as globs relative to the workspace \
            root.",
            Globs).only_in(File),
    ])),
    key("since", "The Git revision that the editor compares your files against, like `check \
        --since`. The default is the nearest shared branch, such as `origin/main`. Use `off` to \
        turn the comparison off.", Text).only_in(Editor),
    key("codeLens", "Settings for code lenses, which appear above a block.", Block(None, &[
        key("enable", "Show code lenses above each block, listing the other stacks that read or \
            manage its resources and the stacks that manage what it reads.", Bool(CODE_LENS)),
    ])).only_in(Editor),
    key("inlayHints", "Settings for inlay hints, which appear within a line.", Block(None, &[
        key("enable", "Show each resource's identity after its block header.",
            Bool(INLAY_HINTS)),
    ])).only_in(Editor),
];

/// Defines an optional setting.
pub(crate) const fn key(
    name: &'static str,
    about: &'static str,
    value: SettingsValue,
) -> SettingsKey {
    SettingsKey {
        name,
        about,
        value,
        only_in: None,
        is_required: false,
    }
}

/// Defines a word that a setting accepts.
pub(crate) const fn word(name: &'static str, about: &'static str) -> SettingsWord {
    SettingsWord { name, about }
}

impl SettingsKey {
    const fn only_in(self, source: SettingsSource) -> Self {
        Self {
            only_in: Some(source),
            ..self
        }
    }

    /// Marks the key as required in its enclosing block or object.
    pub(crate) const fn required(self) -> Self {
        Self {
            is_required: true,
            ..self
        }
    }
}

/// The keys that are valid at one nesting level of the settings, for one source.
#[derive(Clone, Copy)]
pub struct SettingsKeys {
    keys: &'static [SettingsKey],
    source: SettingsSource,
    check_codes: &'static [&'static str],
}

impl SettingsKeys {
    /// Returns the top-level keys. `check_codes` lists the codes of all checks, which are the valid
    /// keys in the `checks` block.
    pub fn new(source: SettingsSource, check_codes: &'static [&'static str]) -> Self {
        Self {
            keys: TABLE,
            source,
            check_codes,
        }
    }

    /// Wraps the top-level keys of the GitHub settings file.
    pub(crate) fn for_github(keys: &'static [SettingsKey]) -> Self {
        Self {
            keys,
            source: Github,
            check_codes: &[],
        }
    }

    /// Returns the keys nested inside `key`.
    pub fn within(self, key: &SettingsKey) -> Self {
        let keys = match key.value {
            Block(_, keys) | Word(_, keys) | Objects(keys) | Section(keys) => keys,
            _ => &[],
        };
        Self { keys, ..self }
    }

    /// Looks up a key by name. If no check codes were provided, the `checks` block accepts any
    /// name.
    pub fn find(self, name: &str) -> Option<&'static SettingsKey> {
        if self.check_codes.is_empty()
            && let Some(key) = self.keys.iter().find(|key| key.name == CHECK_CODE)
        {
            return Some(key);
        }
        let (_, key) = self.iter().find(|(known, _)| *known == name)?;
        Some(key)
    }

    /// Iterates over the valid names and their definitions in table order, expanding [`CHECK_CODE`]
    /// to each check's code.
    pub fn iter(self) -> impl Iterator<Item = (&'static str, &'static SettingsKey)> {
        let is_valid =
            move |key: &&SettingsKey| key.only_in.is_none_or(|source| source == self.source);
        self.keys.iter().filter(is_valid).flat_map(move |key| {
            let codes = self.check_codes.iter().filter(|_| key.name == CHECK_CODE);
            let name = Some(key.name).filter(|name| *name != CHECK_CODE);
            codes.copied().chain(name).map(move |name| (name, key))
        })
    }

    /// If the key `name` exists but is restricted to a different source, returns that source.
    pub(super) fn other_source(self, name: &str) -> Option<SettingsSource> {
        let key = self.keys.iter().find(|key| key.name == name)?;
        key.only_in.filter(|source| *source != self.source)
    }
}

impl SettingsValue {
    /// Returns the fixed strings that the setting accepts, if any.
    pub fn words(&self) -> &'static [SettingsWord] {
        match self {
            Word(words, _) => words,
            _ => &[],
        }
    }

    pub(super) fn has_word(&self, name: &str) -> bool {
        self.words().iter().any(|word| word.name == name)
    }

    pub(super) fn takes_object(&self) -> bool {
        matches!(
            self,
            Block(..) | Word(_, [_, ..]) | Variables | Environment | TextsOrNulls | BackendConfig
        )
    }
}

/// Describes the type as a phrase that completes a message such as "expected …".
impl std::fmt::Display for SettingsValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Block(..) => f.write_str("an object"),
            Word(words, keys) => {
                let words = words.iter().map(|word| format!("\"{}\"", word.name));
                f.write_str(&join_with("or", words))?;
                if !keys.is_empty() {
                    let keys: Vec<_> = keys.iter().map(|key| format!("`{}`", key.name)).collect();
                    write!(f, ", or an object with {}", keys.join(" and "))?;
                }
                Ok(())
            }
            Globs => f.write_str("a list of globs, such as `[\"sandbox/**\"]`"),
            StackFiles => f.write_str("a list of paths, such as `[\"environments/*.hcl\"]`"),
            Path => f.write_str("a quoted glob"),
            Number(range) if *range.end() == u64::MAX => {
                write!(f, "a whole number of at least {}", range.start())
            }
            Number(range) => write!(
                f,
                "a whole number from {} to {}",
                range.start(),
                range.end()
            ),
            Variables => f.write_str("a map of constant values"),
            Environment => f.write_str("a map of strings"),
            TextsOrNulls => f.write_str("a map of strings or nulls"),
            BackendConfig => f.write_str("a map of backend arguments to strings or nulls"),
            EnvironmentNames => f.write_str("a list of names, such as `[\"dev\", \"prod\"]`"),
            Bool(_) => f.write_str("true or false"),
            Text => f.write_str("a string"),
            Texts => f.write_str("a list of strings"),
            Objects(_) => f.write_str("a list of objects"),
            Section(_) => f.write_str("a list of objects, or a block with `items`"),
        }
    }
}
