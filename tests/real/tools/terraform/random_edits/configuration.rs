//! Generates a small random AWS configuration and an edited version of it, for testing our
//! predictions against real applies. It has the resources `a` and `b`, and a module with a resource
//! `c`.
//!
//! In the HCL fragments, `'` stands for `"`. `IDENTITY` and `REALM` stand for the quoted keys of
//! the two tags that affect a resource's identity. A list repeats an entry to make it more likely.

use gantrycd_identity::{IDENTITY_TAG, REALM_TAG};
use gantrycd_support::random::Random;
use indoc::{formatdoc, indoc};

/// The five resource types and two data sources that the configurations use. IAM users can be
/// renamed in place, VPCs have random ARNs, and KMS aliases have no tags.
pub const TYPES: [&str; 7] = [
    "aws_sqs_queue",
    "aws_cloudwatch_log_group",
    "aws_iam_user",
    "aws_vpc",
    "aws_kms_alias",
    "aws_caller_identity",
    "aws_region",
];

/// How many of the leading entries in [`TYPES`] are resource types.
const RESOURCE_TYPE_COUNT: usize = 5;

/// Values for a resource's `tags`, including empty, invalid and computed ones.
const RESOURCE_TAGS: &[&str] = &[
    "null",
    "{ Name = 'n' }",
    "{ REALM = 'blue' }",
    "{ REALM = 'green', Name = 'n' }",
    "{ REALM = 'green', Name = '' }",
    "{ REALM = null }",
    "{ REALM = 'not a realm' }",
    "{ REALM = local.realm }",
    "{ IDENTITY = 'one' }",
    "{ IDENTITY = 'two', REALM = 'blue' }",
    "{ IDENTITY = 'null' }",
    "{ IDENTITY = '' }",
    "merge({ REALM = 'red' }, { IDENTITY = upper(local.realm) })",
];

/// Values for the provider's `default_tags`.
const DEFAULT_TAGS: &[&str] = &[
    "{}",
    "{ Team = 't' }",
    "{ REALM = 'blue' }",
    "{ REALM = 'green', Team = 't' }",
    "{ REALM = sensitive('red') }",
    "{ REALM = 'red', Team = '' }",
    "{ IDENTITY = 'null' }",
    "{ IDENTITY = '' }",
    "{ IDENTITY = 'all' }",
];

const IGNORE_CHANGES: &[&str] = &[
    "[]",
    "[]",
    "[]",
    "all",
    "[tags]",
    "[tags_all]",
    "[tags, tags_all]",
    "[tags[REALM]]",
    "[tags[IDENTITY]]",
    "[tags[REALM], tags_all[REALM]]",
    "[tags['Name']]",
];

/// Pairs of a `count` or `for_each` argument and the interpolation that keeps its instances' names
/// unique. An empty argument stands for a block with neither.
const REPETITIONS: &[(&str, &str)] = &[
    ("", ""),
    ("", ""),
    ("", ""),
    ("count = 0", ""),
    ("count = 1", ""),
    ("count = 2", "${count.index}"),
    ("for_each = toset(['x'])", "${each.key}"),
    ("for_each = { x = 1, y = 2 }", "${each.key}"),
];

/// Generates either version of a configuration. Both draw the same random numbers in the same
/// order, so they only differ where [`Self::edit`] makes a change.
struct Generator {
    random: Random,
    is_edited: bool,
    has_destroy_false: bool,
}

/// Returns a configuration's files, each introduced by a `#- path` line. With `has_destroy_false`,
/// some resources set `destroy = false`.
pub fn generate(seed: usize, is_edited: bool, has_destroy_false: bool) -> String {
    let mut generator = Generator {
        random: Random(seed as u64),
        is_edited,
        has_destroy_false,
    };
    let text = generator.stack().replace('\'', "\"");
    text.replace("REALM", &format!("{REALM_TAG:?}"))
        .replace("IDENTITY", &format!("{IDENTITY_TAG:?}"))
}

impl Generator {
    /// Picks a value that is the same in both versions.
    fn fixed<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.random.below(choices.len())]
    }

    /// Picks a value that may be different in the edited version.
    fn editable<T: Copy>(&mut self, choices: &[T]) -> T {
        let original = self.fixed(choices);
        self.edit(original, choices)
    }

    /// Returns `original`, except that one time in three the edited version gets one of `edits`.
    fn edit<T: Copy>(&mut self, original: T, edits: &[T]) -> T {
        let edited = self.fixed(edits);
        if self.random.below(3) == 0 && self.is_edited {
            edited
        } else {
            original
        }
    }

    /// Generates the root module and the module `m`. Only the resource `b` uses the aliased
    /// provider, if there is one.
    fn stack(&mut self) -> String {
        let providers = self.providers();
        let alias = if providers.contains("alias") {
            "provider = aws.other"
        } else {
            ""
        };
        let (repetition, key) = self.editable(REPETITIONS);
        let call = formatdoc! {"
            module 'm' {{
              source = './m'
              {repetition}
              key = '{key}'
            }}
        "};
        let removed = self.removed("module.m");
        // The edit usually keeps the call. Otherwise, it deletes it or leaves a `removed` block.
        let call = self.edit(&*call, &[&call, &call, &call, "", &removed]);
        let root = [
            self.locals(),
            self.resource("a", "", ""),
            self.resource("b", "", alias),
        ]
        .concat();
        let module = [self.locals(), self.resource("c", "${var.key}", "")].concat();
        formatdoc! {"
            #- main.tf
            {providers}{root}{call}#- m/main.tf
            variable 'key' {{}}
            {module}"}
    }

    /// Generates the default `provider` block, and sometimes one with the alias `other`.
    fn providers(&mut self) -> String {
        let tags = self.editable(DEFAULT_TAGS);
        // Write them as either a static or a dynamic block, in place of `TAGS`.
        let default_tags = self.fixed(&[
            indoc! {"
                default_tags {
                  tags = TAGS
                }"},
            indoc! {"
                dynamic 'default_tags' {
                  for_each = [1]
                  content {
                    tags = TAGS
                  }
                }"},
        ]);
        let default_tags = default_tags.replace("TAGS", tags);
        // The edit only ever adds to `ignore_tags`, because the state doesn't show the tags that a
        // removed entry was hiding.
        let ignored = self.edit(
            "",
            &[
                "",
                "keys = ['Name']",
                "keys = [REALM]",
                "key_prefixes = ['gantrycd:']",
            ],
        );
        let aliased = self.fixed(&[
            "",
            "",
            indoc! {"
                provider 'aws' {
                  alias = 'other'
                  region = 'us-east-2'
                }
            "},
            indoc! {"
                provider 'aws' {
                  alias = 'other'
                  region = 'us-east-2'
                  assume_role {
                    role_arn = 'arn:aws:iam::444455556666:role/r'
                  }
                }
            "},
        ]);
        formatdoc! {"
            provider 'aws' {{
              region = 'eu-west-1'
              {default_tags}
              ignore_tags {{
                {ignored}
              }}
            }}
            {aliased}"}
    }

    /// Generates `local.realm`, which the edit may change to another literal or to a value from a
    /// data source.
    fn locals(&mut self) -> String {
        // Each choice is a `data` block, if one is needed, and the local's value.
        let (data, realm) = self.edit(
            ("", "'blue'"),
            &[
                ("", "'green'"),
                ("data 'aws_region' 'r' {}", "data.aws_region.r.region"),
                (
                    "data 'aws_caller_identity' 'i' {}",
                    "data.aws_caller_identity.i.account_id",
                ),
            ],
        );
        formatdoc! {"
            {data}
            locals {{
              realm = {realm}
            }}
        "}
    }

    /// Generates a `removed` block, with or without `destroy`.
    fn removed(&mut self, address: &str) -> String {
        let lifecycle = self.fixed(&[
            "",
            indoc! {"
                lifecycle {
                  destroy = true
                }"},
            indoc! {"
                lifecycle {
                  destroy = false
                }"},
        ]);
        formatdoc! {"
            removed {{
              from = {address}
              {lifecycle}
            }}
        "}
    }

    /// Generates a resource block, which the edit may change, rename with or without a `moved`
    /// block, replace with a `removed` block, or delete.
    ///
    /// `module_key` is an interpolation that keeps names unique across module instances, and
    /// `provider` is a whole `provider = …` line. Either may be empty.
    fn resource(&mut self, label: &str, module_key: &str, provider: &str) -> String {
        let resource_type = self.fixed(&TYPES[..RESOURCE_TYPE_COUNT]);
        let (repetition, key) = self.editable(REPETITIONS);
        let name = self.editable(&["jobs", "jobs", "mail", "${local.realm}"]);
        let name = format!("{name}-{label}{module_key}{key}");
        let path = self.editable(&["null", "'/'", "'/team/'"]);
        let tags = self.editable(RESOURCE_TAGS);
        let ignored_tags = self.editable(IGNORE_CHANGES);
        let ignored_name = self.editable(&["[]", "[]", "[name]"]);
        // `ignored` is the value of `ignore_changes`.
        let (arguments, ignored) = match resource_type {
            "aws_vpc" => (format!("tags = {tags}"), ignored_tags),
            "aws_kms_alias" => (
                format!("name = 'alias/{name}'\ntarget_key_id = 'k'"),
                ignored_name,
            ),
            "aws_iam_user" => (
                formatdoc! {"
                    name = '{name}'
                    path = {path}
                    tags = {tags}"},
                ignored_tags,
            ),
            _ => (format!("name = '{name}'\ntags = {tags}"), ignored_tags),
        };
        let is_kept_on_destroy =
            self.editable(&[true, false, false, false]) && self.has_destroy_false;
        let destroy = if is_kept_on_destroy {
            "destroy = false"
        } else {
            ""
        };
        let block = |label: &str| {
            formatdoc! {"
                resource '{resource_type}' '{label}' {{
                  {repetition}
                  {provider}
                  {arguments}
                  lifecycle {{
                    ignore_changes = {ignored}
                    {destroy}
                  }}
                }}
            "}
        };
        let address = format!("{resource_type}.{label}");
        let (same, renamed) = (block(label), block(&format!("{label}2")));
        let moved = formatdoc! {"
            {renamed}moved {{
              from = {address}
              to = {address}2
            }}
        "};
        let removed = self.removed(&address);
        self.edit(&*same, &[&same, &renamed, &moved, &removed, ""])
            .to_owned()
    }
}
