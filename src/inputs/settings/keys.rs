//! The table of all settings. Reading, checking, completion, hover and `docs/reference/settings.md`
//! use it. The keys of `.github/settings.hcl` are described in the same way, in `github::file::keys`.

use std::ops::RangeInclusive;

use gantrycd_base::text::join_with;
use gantrycd_identity::CLOUDS;

use SettingsSource::{Editor, File, Github};
use SettingsValue::{
    BackendConfig, Block, Bool, Environment, EnvironmentNames, Globs, Number, Objects, Path,
    Section, StackFiles, Text, Texts, TextsOrNulls, Variables, Word,
};

/// One setting, or a block of settings.
pub struct SettingsKey {
    /// Its name; [`CHECK_CODE`] stands for the code of each check.
    pub name: &'static str,
    /// What it does, in Markdown.
    pub about: &'static str,
    /// Its type.
    pub value: SettingsValue,
    /// The only source that can have this setting. `None` if both can.
    pub(crate) only_in: Option<SettingsSource>,
    /// Whether the block that holds it is useless without it.
    pub is_required: bool,
}

/// Where settings come from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SettingsSource {
    /// `gantrycd.hcl`.
    File,
    /// The settings of an editor, as JSON.
    Editor,
    /// `.github/settings.hcl` or `.github/settings.yml`, which have their own table.
    Github,
}

impl std::fmt::Display for SettingsSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            File => "gantrycd.hcl",
            Editor => "an editor's settings",
            Github => "the settings for GitHub",
        })
    }
}

/// The type of a setting.
pub enum SettingsValue {
    /// A block with these keys. With a label, there can be many of them.
    Block(Option<SettingsLabel>, &'static [SettingsKey]),
    /// One of these words in quotes. If there are keys, also an object. If the first key takes
    /// the word too, the word alone sets that key.
    Word(&'static [SettingsWord], &'static [SettingsKey]),
    /// A list of globs of paths below the workspace root.
    Globs,
    /// A glob of any paths.
    Path,
    /// A list of relative paths, in which `*` is a name.
    StackFiles,
    /// A whole number in this range.
    Number(RangeInclusive<u64>),
    /// An object of input variables.
    Variables,
    /// An object of environment variables.
    Environment,
    /// An object of names that the user chooses, with texts or `null`.
    TextsOrNulls,
    /// An object of the arguments of a backend, with placeholders in their texts.
    BackendConfig,
    /// A list of names for `DIRECTORY@NAME`.
    EnvironmentNames,
    /// `true` or `false`, with the default.
    Bool(bool),
    /// Text. Numbers and booleans count as written.
    Text,
    /// A list of texts.
    Texts,
    /// A list of objects with these keys.
    Objects(&'static [SettingsKey]),
    /// A block with these keys, or only the list for its key `items`.
    Section(&'static [SettingsKey]),
}

/// The label of a block.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SettingsLabel {
    /// The name of a stack in the workspace.
    Stack,
    /// A name that the user chooses.
    Name,
}

/// A word that a setting accepts.
#[derive(Debug)]
pub struct SettingsWord {
    /// The word without quotes.
    pub name: &'static str,
    /// What it does, in Markdown.
    pub about: &'static str,
}

/// The name of the key that stands for the code of each check.
pub const CHECK_CODE: &str = "CODE";

pub const PARALLELISM: usize = 4;
pub const TIMEOUT_SECONDS: u64 = 120;
pub(super) const CODE_LENS: bool = true;
pub(super) const INLAY_HINTS: bool = false;

const SEVERITIES: &[SettingsWord] = &[
    word("off", "The check does not run."),
    word(
        "hint",
        "A faint hint in editors, a note on the command line.",
    ),
    word(
        "information",
        "Information in editors, a note on the command line.",
    ),
    word("warning", "A warning. `gantrycd-ls check` fails."),
    word("error", "An error. `gantrycd-ls check` fails."),
];

const TOOLS: &[SettingsWord] = &[word("tofu", "OpenTofu."), word("terraform", "Terraform.")];

const SWITCH: &[SettingsWord] = &[
    word("on", "Its resources have identities. This is the default."),
    word(
        "off",
        "Its resources have no identities, like those of an unsupported provider.",
    ),
];

/// One key for each provider.
static PROVIDER_KEYS: [SettingsKey; CLOUDS.len()] = {
    const ABOUT: &str = "Whether the resources of this provider have identities.";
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
    key("checks", "Severity of each check, and files to exclude.", Block(None, &[
        key(CHECK_CODE, "The severity of the check with this code, or an object of settings.",
            Word(SEVERITIES, &[
                key("severity", "Severity of the check's findings. If the next apply resolves a \
                    finding, it is `information` at most.", Word(SEVERITIES, &[])),
                key("exclude", "Globs of files, relative to the workspace root. Findings of the \
                    check in these files are hidden. Their stacks still take part in duplicates. \
                    `*` stays in one directory, `**` matches any number of directories.", Globs),
            ])),
    ])),
    key("exclude", "Globs of folders that are not read, relative to the workspace root. Their \
        stacks, modules and states do not count.", Globs).only_in(File),
    key("states", "Stored states: how `gantrycd-ls refresh` fetches them, how old they may be, \
        and where states of other workspaces are.", Block(None, &[
        key("tool", "The tool that fetches states. Without it, the nearest `.opentofu-version` or \
            `.terraform-version` file decides, then the registry in the lock file, then the first \
            of the two tools on the `PATH`.", Word(TOOLS, &[])),
        key("parallelism", "How many programs fetch states at the same time. The default is 4. \
            Direct downloads from a bucket use four times as many connections, up to 64.",
            Number(1..=u64::MAX)),
        key("timeout_seconds", "Time limit for each stack, in seconds. The default is 120.",
            Number(1..=u64::MAX)),
        key("all_workspaces", "Whether all Terraform workspaces of a directory are fetched if the \
            command names none. Otherwise the default workspace and those that are declared or have a stored state are \
            fetched.", Bool(false)),
        key("max_age_days", "If a finding depends on a stored state that is older than this many \
            days, it says how old the state is. `--require-states` refuses such a state. \
            The default is no limit.",
            Number(0..=u64::MAX)),
        key("refresh_on_save", "Whether saving a file fetches the states of its stacks. The \
            server runs the repository's tools by itself only if this or the interval is set. A repository can set \
            neither.",
            Bool(false)).only_in(Editor),
        key("refresh_interval_minutes", "Interval in minutes at which the states of all stacks \
            with a remote backend are fetched. 0 turns this off, and is the default.",
            Number(0..=u64::MAX)).only_in(Editor),
        key("external", "Stored states of another workspace, under a name that you choose. They \
            take part in duplicates and dependencies as stacks `NAME:STACK`.",
            Block(Some(SettingsLabel::Name), &[
                key("path", "A glob of the state files, relative to the workspace root.",
                    Path).required(),
            ])).only_in(File),
    ])),
    key("identity", "The providers whose resources have identities. `google` also stands for \
        `google-beta`. If your gantrycd knows only ARNs, turn off `google` and `azurerm`.",
        Block(None, &PROVIDER_KEYS)).only_in(File),
    key("variables", "Values of input variables that come from outside the repository. They must \
        be constant. They count like a `.tfvars` file that is read last.", Variables),
    key("environment", "The values that `get_env` returns in Terragrunt files. `refresh` also sets \
        them for `terragrunt`. Other environment variables are unknown.", Environment).only_in(File),
    key("scopes", "The account, project, subscription, cluster or server of each provider \
        configuration, as in `{ aws = \"111122223333\", \"aws.dns\" = \"shared\" }`. A value is the \
        real id, a public URL, or a label that counts within this repository. `null` turns the \
        comparison off. For the three clouds, a provider block or a state that shows the scope wins.",
        TextsOrNulls).only_in(File),
    key("provider_files", "JSON files with the rules of further providers, relative to the workspace \
        root, as in `[\"rules/*.json\"]`. A path can have one `*`.", StackFiles).only_in(File),
    key("harmless_hooks", "The labels of the hooks in Terragrunt files that change nothing for \
        Terraform: no configuration, no variable file, no state and no workspace.", Texts).only_in(File),
    key("stack", "Settings of one stack. The label is the name of the stack: its directory \
        relative to the workspace root, with `@NAME` for a backend file or a Terraform workspace \
        other than `default`. A glob selects many stacks. Only one block counts for a stack: that \
        with its exact name, else the last glob that matches. `scopes` and `backend_config` of \
        all matching blocks count, and a block with only `scopes` hides no other block.",
        Block(Some(SettingsLabel::Stack), &[
            key("tool", "The tool that fetches the state of this stack.", Word(TOOLS, &[])),
            key("backend_files", "The files that you pass to `init` with `-backend-config`, \
                relative to the directory in the label. Each name that `*` matches is a stack \
                `DIRECTORY@NAME`. Later files win. The default is `[\"*.tfbackend\"]`.", StackFiles),
            key("backend_config", "The arguments that you pass to `init` with \
                `-backend-config=NAME=VALUE`, without secrets. They win over backend files. A text \
                can have `{directory}`, steps of it such as `{directory:2}`, `{directory:-1}` and \
                `{directory:2..}`, and `{environment}`. All blocks that match a stack count, \
                argument by argument. `null` removes an argument.", BackendConfig),
            key("backend_environments", "The names that `{environment}` in `backend_config` stands \
                for. Each is a stack `DIRECTORY@NAME`.", EnvironmentNames),
            key("workspaces", "The Terraform workspaces of the directory. Each is a stack \
                `DIRECTORY@NAME`, and uses this block unless a label with `@` matches it. The \
                workspace `default` is then a stack only if you list it, or if its state is not \
                empty.", EnvironmentNames),
            key("var_files", "The files that you pass with `-var-file`, relative to the directory \
                of the stack. `*` stands for the `NAME` of `DIRECTORY@NAME`. Later files win.",
                StackFiles),
            key("variables", "Values of input variables of this stack. They win over those of the \
                whole workspace, key by key.", Variables),
            key("environment", "The values that `get_env` returns in this Terragrunt unit. They win \
                over those of the whole workspace, key by key.", Environment),
            key("scopes", "The scopes of this stack. They win over those of the whole workspace, key \
                by key. An exact label wins over a glob, and a later glob over an earlier one.",
                TextsOrNulls),
        ])).only_in(File),
    key("index", "The organization index, which compares this repository with all others.",
        Block(None, &[
        key("server", "The URL of the database, such as `postgres://reader@db.acme.example/gantrycd`. \
            It wins over the environment variable `GANTRYCD_LS_INDEX`. An empty text turns the index \
            off.", Text).only_in(Editor),
        key("repository", "The name of this repository in the index. The default is the Git remote \
            `origin`, as in `github.com/acme/payments`.", Text).only_in(File),
        key("contact", "Whom other teams should ask about this repository.", Text).only_in(File),
        key("hidden", "Whether readers of the index see neither names nor paths of this repository.",
            Bool(false)).only_in(File),
        key("links", "The link to a line of this repository, with `{commit}`, `{relative}` and \
            `{line}`. Repositories on github.com, gitlab.com and bitbucket.org need none.",
            Text).only_in(File),
        key("exclude", "Globs of the stacks that are not published, relative to the workspace root.",
            Globs).only_in(File),
    ])),
    key("since", "The revision with which the editor compares your files, as `check --since` does. \
        The default is the nearest shared branch, such as `origin/main`. `off` turns the comparison \
        off.", Text).only_in(Editor),
    key("codeLens", "The lines above a block.", Block(None, &[
        key("enable", "Whether lines above a block show which stacks read its resources, which \
            other stacks manage them, and which stacks own what it reads.", Bool(CODE_LENS)),
    ])).only_in(Editor),
    key("inlayHints", "Hints within a line.", Block(None, &[
        key("enable", "Whether the identity is shown after the header of a block.",
            Bool(INLAY_HINTS)),
    ])).only_in(Editor),
];

/// An optional setting.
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

/// A word and its documentation.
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

    /// Marks the key as required in the block or object that holds it.
    pub(crate) const fn required(self) -> Self {
        Self {
            is_required: true,
            ..self
        }
    }
}

/// The keys that are valid in one section of the settings.
#[derive(Clone, Copy)]
pub struct SettingsKeys {
    keys: &'static [SettingsKey],
    source: SettingsSource,
    check_codes: &'static [&'static str],
}

impl SettingsKeys {
    /// The keys at the top level. `check_codes` are the codes of all checks.
    pub fn new(source: SettingsSource, check_codes: &'static [&'static str]) -> Self {
        Self {
            keys: TABLE,
            source,
            check_codes,
        }
    }

    /// The keys at the top level of the settings for GitHub.
    pub(crate) fn for_github(keys: &'static [SettingsKey]) -> Self {
        Self {
            keys,
            source: Github,
            check_codes: &[],
        }
    }

    /// The keys within a key of this section.
    pub fn within(self, key: &SettingsKey) -> Self {
        let keys = match key.value {
            Block(_, keys) | Word(_, keys) | Objects(keys) | Section(keys) => keys,
            _ => &[],
        };
        Self { keys, ..self }
    }

    /// The key with this name. Without the codes of the checks, any name can be such a code.
    pub fn find(self, name: &str) -> Option<&'static SettingsKey> {
        if self.check_codes.is_empty()
            && let Some(key) = self.keys.iter().find(|key| key.name == CHECK_CODE)
        {
            return Some(key);
        }
        let (_, key) = self.iter().find(|(known, _)| *known == name)?;
        Some(key)
    }

    /// All names with their keys, in the order of the table.
    pub fn iter(self) -> impl Iterator<Item = (&'static str, &'static SettingsKey)> {
        let is_valid =
            move |key: &&SettingsKey| key.only_in.is_none_or(|source| source == self.source);
        self.keys.iter().filter(is_valid).flat_map(move |key| {
            let codes = self.check_codes.iter().filter(|_| key.name == CHECK_CODE);
            let name = Some(key.name).filter(|name| *name != CHECK_CODE);
            codes.copied().chain(name).map(move |name| (name, key))
        })
    }

    /// The source that has this key, if it is not the source of this section.
    pub(super) fn other_source(self, name: &str) -> Option<SettingsSource> {
        let key = self.keys.iter().find(|key| key.name == name)?;
        key.only_in.filter(|source| *source != self.source)
    }
}

impl SettingsValue {
    /// The words that the setting accepts.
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

/// Continues a sentence such as "`exclude` takes".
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
            Globs => f.write_str("a list of globs, as in `[\"sandbox/**\"]`"),
            StackFiles => f.write_str("a list of paths, as in `[\"environments/*.hcl\"]`"),
            Path => f.write_str("a glob in quotes"),
            Number(range) if *range.end() == u64::MAX => {
                write!(f, "a whole number from {} upward", range.start())
            }
            Number(range) => write!(
                f,
                "a whole number from {} to {}",
                range.start(),
                range.end()
            ),
            Variables => f.write_str("an object of names and constant values"),
            Environment => f.write_str("an object of names and texts"),
            TextsOrNulls => f.write_str("an object of names and texts or `null`"),
            BackendConfig => f.write_str("an object of arguments and texts or `null`"),
            EnvironmentNames => f.write_str("a list of names, as in `[\"dev\", \"prod\"]`"),
            Bool(_) => f.write_str("true or false"),
            Text => f.write_str("text"),
            Texts => f.write_str("a list of texts"),
            Objects(_) => f.write_str("a list of objects"),
            Section(_) => f.write_str("a list of objects, or a block with `items`"),
        }
    }
}
