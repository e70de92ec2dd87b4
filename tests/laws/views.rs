//! Derives more realistic variants of a *case* (a test workspace with an unapplied edit). The
//! *complete* case has all the information, whereas users often lack some state, account IDs or
//! modules, so each [`View`] withholds something. Tests such as those in `view_laws.rs` check that
//! the edit is still judged sensibly in every view.
//!
//! An [`Edit`] has the edited files on disk, and their contents in the base revision in
//! `base_files`.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::FileVersion;
use indoc::formatdoc;
use regex::{Captures, Regex};

use crate::case::{Case, append, list_files};
use crate::edit::{Edit, ReviewedEdit, declare_without_scope, is_code, is_state};
use crate::unknown_values::{with_unassigned_var_file, with_unknown_condition};
use crate::verdict::Verdict;

/// The directory in which the `BesideCopy` views put their copy of the stacks.
pub const COPY_DIRECTORY: &str = "other-account";

/// Captures the account ID in an AWS provider's `allowed_account_ids`.
pub static ACCOUNT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"allowed_account_ids\s*=\s*\["(\d+)"\]"#).unwrap());

/// A variant of a case. In these names, the *owner* is an edited stack, and a *consumer* is any
/// other stack.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum View {
    /// The edited stacks have no state.
    WithoutOwner,
    /// Only the edited stacks have state.
    WithoutConsumer,
    /// No stack has state.
    WithoutStates,
    /// No stack has state, and `gantrycd.hcl` lacks the `stack` blocks that [`Edit::new`] adds to
    /// mark each stack as deployed.
    WithoutSettings,
    /// Providers set a `profile` instead of an account ID, and only the edited stacks have state.
    Profiles,
    /// Providers use profiles, and the edited stacks have no state.
    ProfilesWithoutOwner,
    /// Providers use profiles, and no stack has state.
    ProfilesWithoutStates,
    /// Providers use profiles, and there is an unedited copy of all stacks, with a different
    /// profile and no state.
    BesideCopy,
    /// Like `BesideCopy`, but the original stacks have no state either.
    BesideCopyWithoutStates,
    /// The files are the same, but are all in the base revision, so the user has edited nothing.
    /// The state then looks as if a colleague had applied a change that this checkout lacks.
    AppliedByColleague,
    /// The first edited file is unreadable, as if encrypted by git-crypt.
    UnreadableFile,
    /// The edit also switches each local module to a remote source, which hasn't been downloaded.
    MissingModule,
    /// The edit has been applied, but the state was fetched before that. The files are the same as
    /// in the complete case, but tests judge the advice as if the edited code were deployed.
    AppliedButNotFetched,
    /// A deployed stack in another account also calls each edited directory, with two instances.
    SecondCaller,
    /// The edited values come from a `-var-file` that no setting mentions.
    UnassignedVarFile,
    /// The edit only changes a condition on a variable whose value is unknown.
    UnknownCondition,
}

impl View {
    /// The views whose results can be compared directly with those of the complete case. The others
    /// are in [`Self::WITH_MORE_DEPLOYED`] and [`Self::WITH_UNKNOWN_VALUES`].
    pub const COMPARABLE: [Self; 12] = [
        Self::WithoutOwner,
        Self::WithoutConsumer,
        Self::WithoutStates,
        Self::WithoutSettings,
        Self::Profiles,
        Self::ProfilesWithoutOwner,
        Self::ProfilesWithoutStates,
        Self::BesideCopy,
        Self::BesideCopyWithoutStates,
        Self::AppliedByColleague,
        Self::UnreadableFile,
        Self::MissingModule,
    ];

    /// The views that lack some states, with known accounts and then with unknown ones. The first
    /// view of each group has no state at all.
    pub const WITH_FEWER_STATES: [[Self; 3]; 2] = [
        [
            Self::WithoutStates,
            Self::WithoutOwner,
            Self::WithoutConsumer,
        ],
        [
            Self::ProfilesWithoutStates,
            Self::ProfilesWithoutOwner,
            Self::Profiles,
        ],
    ];

    /// The views in which more is deployed than the case says. Their findings can't be compared
    /// with those of the complete case, but their advice must still be safe.
    pub const WITH_MORE_DEPLOYED: [Self; 2] = [Self::AppliedButNotFetched, Self::SecondCaller];

    /// The views that rewrite the edit itself, so that their quick fixes can't be applied to the
    /// files of the complete case.
    pub const WITH_UNKNOWN_VALUES: [Self; 2] = [Self::UnassignedVarFile, Self::UnknownCondition];

    /// Writes a fresh copy of the case's edit in this view. Returns `None` if the view doesn't
    /// apply, for example `MissingModule` to a case without modules.
    pub fn write(self, case: &Case, complete: &ReviewedEdit) -> Option<Edit> {
        match self {
            Self::WithoutOwner => without_states_of(Edit::new(case)?, complete, Side::Edited),
            Self::WithoutConsumer => without_states_of(Edit::new(case)?, complete, Side::Unedited),
            Self::WithoutStates => Some(Edit::new(case)?.without_states()),
            Self::WithoutSettings => Edit::without_setup(case),
            Self::Profiles => without_states_of(with_profiles(case)?, complete, Side::Unedited),
            Self::ProfilesWithoutOwner => {
                without_states_of(with_profiles(case)?, complete, Side::Edited)
            }
            Self::ProfilesWithoutStates => Some(with_profiles(case)?.without_states()),
            Self::BesideCopy => beside_copy(with_profiles(case)?, &complete.snapshot),
            Self::BesideCopyWithoutStates => {
                beside_copy(with_profiles(case)?.without_states(), &complete.snapshot)
            }
            Self::AppliedByColleague => {
                let mut edit = Edit::new(case)?;
                edit.base_files.clear();
                Some(edit)
            }
            Self::UnreadableFile => with_unreadable_file(Edit::new(case)?),
            Self::MissingModule => with_missing_modules(Edit::new(case)?),
            Self::AppliedButNotFetched => Edit::new(case),
            Self::UnassignedVarFile => {
                with_unassigned_var_file(Edit::new(case)?, &complete.snapshot)
            }
            Self::UnknownCondition => with_unknown_condition(Edit::new(case)?, &complete.snapshot),
            Self::SecondCaller => with_second_caller(Edit::new(case)?),
        }
    }

    /// Whether the view hides some of the configuration from the analysis.
    pub fn has_unread_code(self) -> bool {
        matches!(self, Self::UnreadableFile | Self::MissingModule)
    }
}

#[derive(PartialEq)]
enum Side {
    Edited,
    Unedited,
}

/// Deletes the state files of either the edited or the unedited stacks. Returns `None` if they have
/// none.
fn without_states_of(edit: Edit, complete: &ReviewedEdit, side: Side) -> Option<Edit> {
    let revision = complete.check_since.snapshot.revision.as_ref()?;
    let states: BTreeSet<_> = complete
        .snapshot
        .stacks
        .iter_lazy()
        .filter(|stack| revision.edits(stack.id) == (side == Side::Edited))
        .filter_map(|stack| Some(complete.snapshot.relative(&stack.local_state()?.path)))
        .collect();
    for state in &states {
        fs::remove_file(edit.fixture.path(state)).unwrap();
    }
    (!states.is_empty()).then_some(edit)
}

/// Replaces each `allowed_account_ids = ["123"]` with `profile = "p123"`, so that only state
/// reveals the account. Returns `None` if the case doesn't use AWS, or sets `scopes` in
/// `gantrycd.hcl`, which would reveal it too.
///
/// The replacement is padded to the same length, so that a quick fix's offsets also apply to the
/// complete case.
fn with_profiles(case: &Case) -> Option<Edit> {
    if !case.files.contains(r#"provider "aws""#) || case.files.contains("scopes") {
        return None;
    }
    // Mark each stack as deployed in `gantrycd.hcl`, without revealing its account.
    let mut edit = Edit::write(case, |_, fixture, snapshot| {
        for id in snapshot.stacks.ids() {
            append(
                &fixture.path("gantrycd.hcl"),
                &declare_without_scope(id.name()),
            );
        }
    })?;
    let to_profile = |found: &Captures| {
        let profile = format!(r#"profile = "p{}""#, &found[1]);
        let width = found[0].len();
        format!("{profile:width$}")
    };
    edit.rewrite_code(|_, text| ACCOUNT.replace_all(text, to_profile).into_owned());
    Some(edit)
}

/// Copies the base revision of all stacks to [`COPY_DIRECTORY`], as if they were also deployed to
/// another account.
fn beside_copy(edit: Edit, complete: &Snapshot) -> Option<Edit> {
    let root = edit.fixture.path("");
    let paths: BTreeSet<_> = list_files(&root)
        .into_iter()
        .chain(edit.base_files.keys().cloned())
        .collect();
    for path in paths
        .iter()
        .filter(|path| !is_state(path) && !path.ends_with("gantrycd.hcl"))
    {
        let bytes = match edit.base_files.get(path) {
            Some(FileVersion::Content(bytes)) => bytes.to_vec(),
            // The edit adds this file, so it isn't in the base revision.
            Some(_) => continue,
            None => fs::read(path).unwrap(),
        };
        let copy = root
            .join(COPY_DIRECTORY)
            .join(path.strip_prefix(&root).unwrap());
        append(&copy, &to_other_account(&String::from_utf8_lossy(&bytes)));
    }
    // Mark the copies as deployed too.
    for id in complete.stacks.ids() {
        // Without a `provider` block, a copy would have the same credentials as its original.
        let copy = root.join(COPY_DIRECTORY).join(id.name());
        let has_provider =
            |path: &PathBuf| fs::read_to_string(path).is_ok_and(|it| it.contains("provider \""));
        if copy.join("main.tf").exists() && !list_files(&copy).iter().any(has_provider) {
            let provider = to_other_account("provider \"aws\" {}\n");
            append(&copy.join("provider.tf"), &provider);
        }
        append(
            &root.join("gantrycd.hcl"),
            &declare_without_scope(&format!("{COPY_DIRECTORY}/{}", id.name())),
        );
    }
    // Skip the view if the copy already conflicts with the original before the edit, for example
    // through a bucket name in a variable.
    let pairs = Verdict::new(&edit.analyze_base()).conflicting_pairs;
    // Each pair reads `conflict between A and B`, and exactly one of the two must be a copy.
    let is_copy_and_original = |pair: &String| pair.matches(COPY_DIRECTORY).count() == 1;
    (!pairs.iter().any(is_copy_and_original)).then_some(edit)
}

/// Rewrites a file to use a different profile, different bucket names and different account IDs.
pub fn to_other_account(text: &str) -> String {
    static REPLACEMENTS: LazyLock<[(Regex, &str); 4]> = LazyLock::new(|| {
        [
            // Remove the existing profiles.
            (r#"\bprofile\s*=\s*"[^"]*""#, ""),
            // Give every AWS provider the other account's profile.
            (
                r#"provider "aws" \{([^\n}]*)"#,
                "provider \"aws\" {\n  profile = \"other-account\"\n$1\n",
            ),
            // Prefix bucket names, which are unique across all accounts.
            (r#"\bbucket\s*=\s*"|:s3:::|s3://"#, "${0}other-"),
            // Change the first four digits of each 12-digit account ID.
            (r"\b\d{4}(\d{8})\b", "9090$1"),
        ]
        .map(|(pattern, replacement)| (Regex::new(pattern).unwrap(), replacement))
    });
    let mut text = text.to_owned();
    for (pattern, replacement) in &*REPLACEMENTS {
        text = pattern.replace_all(&text, *replacement).into_owned();
    }
    text
}

/// Overwrites the first edited configuration file with what git-crypt would leave there.
fn with_unreadable_file(edit: Edit) -> Option<Edit> {
    let path = edit
        .base_files
        .keys()
        .find(|path| is_code(path) && path.exists())?;
    fs::write(path, b"\0GITCRYPT\0\x9f\x01").unwrap();
    Some(edit)
}

/// Changes each local module source to a Git URL, as part of the edit. Returns `None` if there are
/// no local modules.
fn with_missing_modules(mut edit: Edit) -> Option<Edit> {
    static SOURCE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"(\bsource\s*=\s*")(\.\.?/)+"#).unwrap());
    let mut has_module = false;
    for path in list_files(&edit.fixture.path(""))
        .into_iter()
        .filter(|path| is_code(path))
    {
        let text = fs::read_to_string(&path).unwrap_or_default();
        if SOURCE.is_match(&text) {
            has_module = true;
            fs::write(
                &path,
                &*SOURCE.replace_all(&text, "${1}git::https://shop.example/"),
            )
            .unwrap();
            edit.base_files
                .entry(path)
                .or_insert(FileVersion::Content(text.as_bytes().into()));
        }
    }
    has_module.then_some(edit)
}

/// Adds a stack in another account that calls each edited directory as a module, with `count = 2`.
fn with_second_caller(edit: Edit) -> Option<Edit> {
    let root = edit.fixture.path("");
    let directories: BTreeSet<_> = edit
        .base_files
        .keys()
        .filter(|path| path.extension() == Some("tf".as_ref()) && path.exists())
        .filter_map(|path| path.parent()?.strip_prefix(&root).ok())
        .collect();
    for (number, directory) in directories.iter().enumerate() {
        let call = formatdoc! {r#"
            module "m{number}" {{
              source = "../{}"
              count = 2
            }}
        "#, directory.display()};
        append(&root.join("second-caller/main.tf"), &call);
    }
    append(
        &root.join("gantrycd.hcl"),
        "\nstack \"second-caller\" { scopes = { aws = \"909090909090\" } }\n",
    );
    let has_caller = !directories.is_empty();
    has_caller.then_some(edit)
}
