//! Lists the code, the phrase and the remedy of each reason why something couldn't be checked.
//!
//! Reports, hovers and JSON all take their wording from this table, so that a lack of findings is
//! explained in the same way everywhere.

use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::GapReason;

use super::remedy::{CHECK_PLAN, CORRECT_FILES, DELETE_COPY, INIT_SUBMODULES, RefreshScope};

/// How one [`GapReason`] is presented to the user.
pub struct GapRow {
    /// The reason's name in JSON output. These names are a stable interface and must not change.
    pub code: &'static str,
    /// A few words that fit in parentheses, as in "deletes `module.cdn` (no state)".
    pub(crate) phrase: String,
    pub(crate) remedy: RemedyRule,
}

/// How to close a gap. The last four depend on the stacks involved, so `setup::gap_remedies`
/// works them out.
pub(crate) enum RemedyRule {
    /// Nothing that the user can do would help.
    None,
    /// An imperative clause.
    Fixed(&'static str),
    Refresh(RefreshScope),
    ObtainState,
    LocateModule,
    /// Declare the `scopes`, or follow this clause if that setting can't supply them.
    DeclareScope(&'static str),
    ProvideValues,
}

pub(crate) const SET_SCOPE: &str =
    "set `allowed_account_ids`, `project` or `subscription_id` in the provider block";
const SET_ENDPOINT: &str = "set the server's address in a provider block in the root module";
const SET_REGION: &str = "set the `region` that you deploy to in the provider block";
const SET_ZONE: &str = "set the `zone` that you deploy to in the provider block";
const SET_VALUE: &str =
    "set the value in the configuration or a variable file, or check a plan with `--plan`";
const REVEAL_NAME: &str =
    "if the name isn't a secret, wrap it in `nonsensitive()` and apply that stack";
const FETCH_OLDER_STATE: &str =
    "check out the older revision and fetch the deleted stack's state with `refresh`";
const UPGRADE_STATE: &str = "if the state is from Terraform 0.12, apply the stack with Terraform \
    0.13 and fetch its state again. If it's handwritten, set each resource's `provider` the way \
    Terraform does";
const GET_MODULES: &str = "run `terraform get` or `tofu get` in each stack's directory, and run it \
    again if it can't find the module's path";
const ADD_STACKS: &str = "run `gantrycd-ls init` to add them as stacks, or list them in `exclude`";
const NAME_STACK: &str = "if you apply one of these directories, add `stack \"DIRECTORY\" {}` to \
    gantrycd.hcl. If it's a module, list it in `exclude`";
const DECRYPT: &str = "run `git-crypt unlock`";
const DISABLE_SPARSE: &str = "run `git sparse-checkout disable`";
const LIST_HOOKS: &str = "if a hook doesn't write any files, list its name under `harmless_hooks` \
    in gantrycd.hcl, or check a plan with `--plan`";
const SET_DOWNLOAD_DIRECTORY: &str =
    "set `TG_DOWNLOAD_DIR` to a directory in the repository, or check a plan with `--plan`";
const CORRECT_UNIT: &str = "fix the error that `terragrunt render` reports in each unit";

impl GapRow {
    pub fn of(reason: GapReason) -> Self {
        use GapReason::*;
        use RefreshScope::{Changed, Modules};
        use RemedyRule::*;

        #[rustfmt::skip]
        let (code, phrase, remedy) = match reason {
            NoState => ("no-state", "no state", ObtainState),
            OldState => ("old-state", "outdated state", ObtainState),
            UnknownUses => ("unknown-uses", "state cached by an older version", Refresh(Changed)),
            UnknownReplacements =>
                ("unknown-replacements", "state cached by an older version", Refresh(Changed)),
            DeletedStack => ("deleted-stack", "no state", Fixed(FETCH_OLDER_STATE)),
            NoConfiguration => ("no-configuration", "missing configuration", Fixed(DELETE_COPY)),
            ModuleNotInstalled =>
                ("module-not-installed", "module not downloaded", Refresh(Modules)),
            ModuleInDownload => ("module-not-found", "module not downloaded", Fixed(GET_MODULES)),
            ModuleNotFound => ("module-not-found", "module not found", LocateModule),
            UnreadableFile | UnreadableValues =>
                ("unreadable-file", "invalid or unreadable file", Fixed(CORRECT_FILES)),
            EncryptedFile => ("encrypted-file", "encrypted file", Fixed(DECRYPT)),
            UnitFiles(gap) => return Self::of_unit(gap),
            UnreadUnits => ("unread-units", "Terragrunt stack file not fully read", None),
            UnnamedStack => ("possible-stack", "not a known stack", Fixed(ADD_STACKS)),
            StackOrModule => ("possible-stack", "not a known stack", Fixed(NAME_STACK)),
            EmptySubmodule => ("empty-submodule", "empty submodule", Fixed(INIT_SUBMODULES)),
            SparseCheckout => ("sparse-checkout", "sparse checkout", Fixed(DISABLE_SPARSE)),
            UnreadFormat => ("unread-format", "unsupported file format", None),
            UnknownScope | UnknownScopeWithoutKey => (
                "unknown-scope", "unknown account, project or subscription", DeclareScope(SET_SCOPE)
            ),
            UnknownEndpoint =>
                ("unknown-scope", "unknown cluster or server", DeclareScope(SET_ENDPOINT)),
            UnknownRegion => ("unknown-scope", "unknown region", Fixed(SET_REGION)),
            UnknownZone => ("unknown-scope", "unknown zone", Fixed(SET_ZONE)),
            UnknownValue => ("unknown-value", "unknown value", ProvideValues),
            UnconfirmedDefault =>
                ("unknown-value", "variable default that may be overridden", ProvideValues),
            MayReplace =>
                ("may-replace", "replacement can't be ruled out", Fixed(CHECK_PLAN)),
            UnconfirmedImport =>
                ("unconfirmed-import", "import may leave an argument unset", Fixed(CHECK_PLAN)),
            UnknownRead => ("unknown-read", "unknown use of a changing output", Fixed(SET_VALUE)),
            UnknownId =>
                ("unknown-id", "unknown value may name a removed object", Fixed(SET_VALUE)),
            HiddenParent =>
                ("unknown-id", "sensitive value may name a removed object", Fixed(REVEAL_NAME)),
            InvalidTag => ("invalid-tag", "invalid gantrycd tag", None),
            UnsupportedProvider => ("unsupported-provider", "unsupported provider", None),
            LegacyProvider =>
                ("unsupported-provider", "no provider address in the state", Fixed(UPGRADE_STATE)),
            NoRule => ("no-rule", "no rule for the resource type", None),
            Limit => ("analysis-limit", "analysis limit reached", None),
        };
        let phrase = phrase.to_owned();
        Self {
            code,
            phrase,
            remedy,
        }
    }

    fn of_unit(gap: UnitGap) -> Self {
        use RemedyRule::*;
        use UnitGap::*;

        let remedy = match gap {
            NotDownloaded | OutdatedDownload => Refresh(RefreshScope::Modules),
            UnknownSource | UnknownInclude | UnknownGeneratedFile => ProvideValues,
            MissingSource => LocateModule,
            UnreadableFile => Fixed(CORRECT_FILES),
            ChangedFiles => Fixed(LIST_HOOKS),
            UnknownDownloadDirectory => Fixed(SET_DOWNLOAD_DIRECTORY),
            NestedInclude | RepeatedGenerateLabel | ExistingFile | MergedTypes => {
                Fixed(CORRECT_UNIT)
            }
            UnknownSyntax | UnreadTemplate | ChangedState | Limit(_) => Fixed(CHECK_PLAN),
        };
        Self {
            code: "unknown-unit-files",
            phrase: format!("Terragrunt unit where {gap}"),
            remedy,
        }
    }
}
