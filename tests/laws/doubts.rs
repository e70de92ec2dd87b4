//! Rewrites a test workspace so that something about a lost object is in doubt, as it is in most
//! real repositories. `loss_laws.rs` requires the check to fail all the same.
//!
//! An [`Edit`] has the edited files on disk, and their earlier contents in `base_files`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::SystemTime;

use gantrycd_base::files::FileVersion;
use gantrycd_base::text::Source;
use gantrycd_identity::Address;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::state::State;
use regex::Regex;

use crate::case::{Case, append, list_files};
use crate::edit::{Edit, is_code};
use crate::uncertain_links::{rewrite_blocks, with_unknown_names};
use crate::unrelated_edit_law::cache_state;
use crate::version_law::FUTURE_LOCK_FILE;

const PARTIAL_BACKEND: &str = "terraform {\n  backend \"s3\" {}\n}\n";

const SHARED_BACKEND: &str = r#"terraform {
  backend "s3" {
    bucket = "states"
    key    = "shared.tfstate"
    region = "eu-west-1"
  }
}
"#;

/// An object whose data the complete case loses.
pub struct Loss {
    pub stack: StackId,
    pub address: Address,
}

/// What a view doesn't know. Unless it is about state, no stack has any.
#[derive(Clone, Copy, Debug)]
pub enum Doubt {
    /// Every name contains a variable without a value.
    UnknownNames,
    /// The block's `count` depends on a variable without a value.
    UnknownCount,
    /// The block's `count` depends on a default, which the stack's pipeline may override.
    CountFromDefault,
    /// The providers are locked at a major version that doesn't exist yet.
    NewerProvider,
    /// The state was cached before the base revision arrived, and lacks the object.
    StaleState,
    DamagedState,
    /// The backend is completed by a pipeline, and the change also edits it.
    EditedPartialBackend,
    /// Another stack has the same backend block.
    SharedBackend,
    /// The block has `prevent_destroy`, so the plan fails until someone removes that.
    PreventDestroy,
    /// Only a lock file shows that the stack is deployed.
    OnlyLockFile,
}

impl Doubt {
    pub const ALL: [Self; 10] = [
        Self::UnknownNames,
        Self::UnknownCount,
        Self::CountFromDefault,
        Self::NewerProvider,
        Self::StaleState,
        Self::DamagedState,
        Self::EditedPartialBackend,
        Self::SharedBackend,
        Self::PreventDestroy,
        Self::OnlyLockFile,
    ];

    /// Writes a fresh copy of the case's edit with this doubt about `loss`, or returns `None` if
    /// the case can't be rewritten that way.
    pub fn write(self, case: &Case, loss: &Loss) -> Option<Edit> {
        let stateless = || Some(Edit::new(case)?.without_states());
        match self {
            Self::UnknownNames => with_unknown_names(stateless()?).filter(is_named_in_both),
            Self::UnknownCount => with_count(stateless()?, loss, ""),
            Self::CountFromDefault => {
                let edit = with_count(stateless()?, loss, r#"default = "prod""#)?;
                Some(with_backend(edit, loss, PARTIAL_BACKEND)?.0)
            }
            Self::NewerProvider => Some(with_lock_files(stateless()?)),
            Self::StaleState => with_stale_state(Edit::new(case)?, loss),
            Self::DamagedState => with_damaged_state(Edit::new(case)?, loss),
            Self::EditedPartialBackend => {
                let (mut edit, path) = with_backend(stateless()?, loss, PARTIAL_BACKEND)?;
                let edited = PARTIAL_BACKEND.replace("{}", "{ use_lockfile = true }");
                edit.set_versions(&path, PARTIAL_BACKEND, &edited);
                Some(edit)
            }
            Self::SharedBackend => {
                let (edit, _) = with_backend(stateless()?, loss, SHARED_BACKEND)?;
                append(&edit.fixture.path("same-backend/main.tf"), SHARED_BACKEND);
                Some(edit)
            }
            Self::PreventDestroy => {
                let mut edit = Edit::new(case)?;
                let argument = "lifecycle { prevent_destroy = true }";
                add_to_blocks(&mut edit, loss, argument, &["lifecycle"]);
                Some(edit)
            }
            Self::OnlyLockFile => Some(with_lock_files(Edit::without_setup(case)?)),
        }
    }
}

/// Whether each block has the unknown variable in both of its versions or in neither. Otherwise its
/// two names could be equal, so that the edit would no longer be a loss.
fn is_named_in_both(edit: &Edit) -> bool {
    let list_blocks = |path: &Path, text: &str| {
        let file = ConfigFile::parse(path.into(), Source::new(text));
        let blocks = file.blocks().map(|block| {
            let [header, code] = [block.header, block.span].map(|it| &text[it.range()]);
            (header.to_owned(), code.contains("var.name_suffix"))
        });
        blocks.collect::<BTreeMap<_, _>>()
    };
    edit.base_files.iter().all(|(path, version)| {
        let FileVersion::Content(old) = version else {
            return true;
        };
        let old = list_blocks(path, &String::from_utf8_lossy(old));
        let new = list_blocks(path, &fs::read_to_string(path).unwrap_or_default());
        (old.iter()).all(|(header, is_named)| new.get(header).is_none_or(|it| it == is_named))
    })
}

/// Adds `argument` to both versions of each block of the lost type, unless the block mentions one
/// of `conflicting`.
fn add_to_blocks(edit: &mut Edit, loss: &Loss, argument: &str, conflicting: &[&str]) {
    let header = format!("resource {:?}", &*loss.address.resource_type);
    edit.rewrite_code(|path, text| {
        rewrite_blocks(path, text, |_, block| {
            let (start, body) = block.split_once('{')?;
            let body = body.strip_suffix('}')?;
            (start.starts_with(&header) && !conflicting.iter().any(|it| body.contains(it)))
                .then(|| format!("{start}{{\n  {argument}\n{body}\n}}"))
        })
    });
}

/// Makes the blocks of the lost type depend on a new variable, whose block contains `default`.
fn with_count(mut edit: Edit, loss: &Loss, default: &str) -> Option<Edit> {
    let count = r#"count = var.pipeline_stage == "prod" ? 1 : 0"#;
    add_to_blocks(&mut edit, loss, count, &["count", "for_each", "enabled ="]);
    let variable = format!("variable \"pipeline_stage\" {{ {default} }}\n");
    for path in list_code_files(&edit) {
        fs::write(path.with_file_name("pipeline_stage.tf"), &variable).ok()?;
    }
    Some(edit)
}

/// Replaces the losing stack's backend in both revisions, and returns the path of its new file.
fn with_backend(mut edit: Edit, loss: &Loss, backend: &str) -> Option<(Edit, PathBuf)> {
    static BACKEND: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"backend "\w+" \{[^{}]*\}"#).unwrap());
    let directory = edit.fixture.path(loss.stack.name());
    if !directory.exists() || directory.join("terragrunt.hcl").exists() {
        return None;
    }
    edit.rewrite_code(|path, text| match path.parent() {
        Some(parent) if parent == directory => BACKEND.replace_all(text, "").into_owned(),
        _ => text.to_owned(),
    });
    let path = directory.join("other_backend.tf");
    append(&path, backend);
    Some((edit, path))
}

fn with_lock_files(edit: Edit) -> Edit {
    for path in list_code_files(&edit) {
        fs::write(
            path.with_file_name(".terraform.lock.hcl"),
            &*FUTURE_LOCK_FILE,
        )
        .unwrap();
    }
    edit
}

fn list_code_files(edit: &Edit) -> impl Iterator<Item = PathBuf> + use<> {
    let files = list_files(&edit.fixture.path("")).into_iter();
    files.filter(|path| is_code(path))
}

/// Replaces the losing stack's state with an old copy from before the object was created.
fn with_stale_state(edit: Edit, loss: &Loss) -> Option<Edit> {
    let snapshot = edit.fixture.snapshot();
    let stack = snapshot.stacks.get_lazy(loss.stack)?;
    let state = stack.state.as_ref()?;
    let mut rows = state.file.rows.unpack_all().to_vec();
    rows.retain(|it| it.row.address != loss.address);
    let mut older = State::clone(&state.file);
    older.rows = rows.into();
    // These refer to rows by their position.
    (older.output_shapes, older.passed_values) = Default::default();
    fs::remove_file(&state.path).ok()?;
    cache_state(&snapshot.root, stack, &older, SystemTime::UNIX_EPOCH);
    Some(edit)
}

fn with_damaged_state(edit: Edit, loss: &Loss) -> Option<Edit> {
    let snapshot = edit.fixture.snapshot();
    let path: &Path = &snapshot.stacks.get_lazy(loss.stack)?.state.as_ref()?.path;
    let bytes = fs::read(path).ok()?;
    fs::write(path, &bytes[..bytes.len() / 2]).ok()?;
    Some(edit)
}
