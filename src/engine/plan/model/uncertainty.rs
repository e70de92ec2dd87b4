//! The reasons why we can't tell from a stack's configuration whether it will keep, use or create
//! an object.
//!
//! For example, a data source with `count = var.enabled ? 1 : 0` may be gone after the next apply
//! if the variable is unknown. The resulting warning includes that reason.
//!
//! We assume that a consumer still exists until its configuration proves otherwise, whereas a new
//! object only makes up for a removed one if it is certain to be created.
//!
//! Two related types say why a resource is reported as not checked (`GapReason`), and why a
//! Terragrunt unit's files aren't fully known (`UnitGap`).

use std::path::Path;

use arcstr::ArcStr;
use gantrycd_base::files::path_text;
use gantrycd_base::text::quote;
use gantrycd_inputs::config::{MissingFiles, Module};
use gantrycd_inputs::project::{NodeId, StackInput};
use gantrycd_inputs::terragrunt::UnitGap;
use serde::{Deserialize, Serialize};

use super::gap::GapReason;

/// Why it is unknown whether a stack keeps, uses or creates an object after its next apply.
#[derive(
    Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, thiserror::Error,
)]
pub enum Uncertainty {
    #[error("`{0}` is not installed")]
    ModuleNotInstalled(ArcStr),
    #[error("the installed copy of `{0}` is outdated")]
    OutdatedModule(ArcStr),
    /// A local module is missing or excluded, or the module call's `source` is unknown.
    #[error("`{0}` couldn't be read")]
    UnreadModule(ArcStr),
    /// The module's `source` points into `.terraform/modules`, which only Terraform or OpenTofu
    /// populates.
    #[error("`{0}` is not installed")]
    ModuleInDownload(ArcStr),
    #[error("{0}")]
    UnreadUnit(UnitGap),
    #[error("`{0}` has a syntax error")]
    SyntaxError(ArcStr),
    #[error("one of its configuration files can't be read")]
    UnreadableFile,
    #[error("its configuration is not in this workspace")]
    NoConfiguration,
    /// A root variable has no value, or only a default that may be overridden.
    #[error("the value of `var.{0}` is unknown")]
    UnknownVariable(ArcStr),
    /// Holds the address of the resource, followed by the name of the argument. If there is no
    /// single argument to name, it holds a phrase such as "a key of `outputs`".
    #[error("the value of {} is unknown", describe_argument(.0))]
    UnknownArgument(ArcStr),
    #[error("the name that `{0}` uses is unknown")]
    UnknownName(ArcStr),
    #[error("its tags are unknown, and could set a realm")]
    UnknownTags,
    #[error("the instances of `{0}` are unknown")]
    UnknownInstances(ArcStr),
    #[error("the location of the state that `{0}` reads is not fully known")]
    UnknownState(ArcStr),
    #[error("whether the reference is evaluated depends on an unknown value")]
    UnknownCondition,
    /// A Terragrunt `dependency` block may be disabled. Holds its `enabled` expression.
    #[error("the dependency is only enabled if `{0}`")]
    UnknownEnabled(ArcStr),
    #[error("its state is empty")]
    EmptyState,
    #[error("its cached state doesn't include the name that the lookup found")]
    UnrecordedName,
    /// An argument of the uncertain resource may have changed. Holds the argument's name.
    #[error("`{0}` may differ from the value in the state")]
    UnconfirmedArgument(ArcStr),
    #[error("its provider uses a different region or account from the existing object")]
    OtherPlacement,
    /// The object may or may not be destroyed, for example because Terraform would destroy it while
    /// OpenTofu would forget it.
    #[error(
        "whether the object is kept depends on an unknown setting, or on whether you use Terraform \
         or OpenTofu"
    )]
    UnknownRemoval,
}

impl Uncertainty {
    /// Explains why the module of a call in `caller` wasn't read.
    pub fn for_unread_call(stack: &StackInput, caller: NodeId, call: &str) -> Self {
        let path = module_address(stack, caller, Some(call));
        match &stack.tree {
            Some(tree) if tree.is_remote_call(caller, call) => Self::ModuleNotInstalled(path),
            Some(tree) if tree.calls_into_download(caller, call) => Self::ModuleInDownload(path),
            _ => Self::UnreadModule(path),
        }
    }

    /// Returns the uncertainty about a module call, or `None` if the requested version of the
    /// module was read.
    pub(crate) fn for_call(stack: &StackInput, caller: NodeId, call: &str) -> Option<Self> {
        let tree = stack.tree.as_ref()?;
        match tree.child(caller, call) {
            Some(child) if !tree.nodes()[child].is_outdated => None,
            Some(child) if tree.is_remote_call(caller, call) => {
                Some(Self::for_outdated_module(stack, child))
            }
            _ => Some(Self::for_unread_call(stack, caller, call)),
        }
    }

    pub fn for_outdated_module(stack: &StackInput, node: NodeId) -> Self {
        Self::OutdatedModule(module_address(stack, node, None))
    }

    pub fn for_syntax_error(stack: &StackInput, file: &Path) -> Self {
        let file = file.trim_prefix(&stack.root);
        Self::SyntaxError(path_text(file).into())
    }

    /// Returns the uncertainty for a module that has a syntax error or may contain more blocks than
    /// we could read.
    pub fn for_incomplete_module(stack: &StackInput, module: &Module) -> Self {
        let gap = stack.unit.as_ref().and_then(|unit| unit.gap);
        let gap = if module.missing_files == Some(MissingFiles::Terragrunt) {
            gap
        } else {
            None
        };
        let mut files = module.files.iter();
        match (gap, files.find(|file| !file.syntax_errors().is_empty())) {
            (Some(gap), _) => Self::UnreadUnit(gap),
            (None, Some(file)) => Self::for_syntax_error(stack, &file.path),
            (None, None) => Self::UnreadableFile,
        }
    }

    /// Returns the reason under which a resource with this uncertainty is reported as not checked.
    pub fn gap(&self) -> GapReason {
        match self {
            Self::ModuleNotInstalled(_) | Self::OutdatedModule(_) => GapReason::ModuleNotInstalled,
            Self::UnreadModule(_) => GapReason::ModuleNotFound,
            Self::ModuleInDownload(_) => GapReason::ModuleInDownload,
            Self::UnreadUnit(gap) => (*gap).into(),
            Self::SyntaxError(_) | Self::UnreadableFile => GapReason::UnreadableFile,
            Self::NoConfiguration => GapReason::NoConfiguration,
            _ => GapReason::UnknownValue,
        }
    }
}

/// Quotes the address of an argument, but not a phrase. An address can only contain a space inside
/// an instance key.
fn describe_argument(argument: &str) -> String {
    let before_key = argument.split('[').next().unwrap_or_default();
    if before_key.contains(' ') {
        argument.to_owned()
    } else {
        quote(argument)
    }
}

/// Formats the address of a module node, or of a call inside it, such as `module.net.module.dns`.
pub(crate) fn module_address(stack: &StackInput, node: NodeId, call: Option<&str>) -> ArcStr {
    let calls = stack.tree.iter().flat_map(|tree| tree.call_path(node));
    let path: Vec<_> = calls.chain(call.map(Box::from)).collect();
    format!("module.{}", path.join(".module.")).into()
}
