//! A help or a note that names steps of this tool.
//!
//! A terminal starts such a step with a command, such as `gantrycd-ls refresh`, and an editor with
//! an action, such as "Fetch the states". So the step stays a value until the text is shown.

use std::fmt;

use gantrycd_inputs::project::StackId;
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::Doubt;
use serde::{Deserialize, Serialize};

/// The title of the editor's action that runs `refresh`.
pub const FETCH_ACTION: &str = "Fetch the states";

/// The title of the editor's action that runs `refresh --modules`.
pub const DOWNLOAD_ACTION: &str = "Download the modules";

/// Where people read a text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Medium {
    Editor,
    Report,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Step {
    /// Has the arguments of `refresh`. They must lack `--force`, because the action never forces.
    Fetch(String),
    /// Has the further arguments of `refresh --modules`.
    Download(String),
    /// Without the revision, the command lacks the older text, and may not see the move.
    FinishMove { since: Option<String> },
    /// Has the code of a help page.
    Manual(String),
}

impl Step {
    pub(crate) fn fetch(arguments: impl Into<String>) -> Self {
        Self::Fetch(arguments.into())
    }

    pub(crate) fn download(arguments: impl Into<String>) -> Self {
        Self::Download(arguments.into())
    }

    pub(crate) fn manual(code: &str) -> Self {
        Self::Manual(code.to_owned())
    }

    /// Words the step as a clause that starts with its verb.
    fn describe(&self, medium: Medium) -> String {
        const TAKE_FIX: &str = "take the quick fix \"Finish the move\"";
        match (self, medium) {
            (Self::Fetch(_), Medium::Editor) => format!("run \"{FETCH_ACTION}\""),
            (Self::Fetch(arguments), Medium::Report) => {
                let command = format!("gantrycd-ls refresh {arguments}");
                format!("run `{}`", command.trim_end())
            }
            (Self::Download(_), Medium::Editor) => format!("run \"{DOWNLOAD_ACTION}\""),
            (Self::Download(arguments), Medium::Report) => {
                Self::fetch(format!("--modules {arguments}")).describe(medium)
            }
            (Self::Manual(code), Medium::Editor) => format!("see the help page of `{code}`"),
            (Self::Manual(code), Medium::Report) => format!("see `gantrycd-ls explain {code}`"),
            (Self::FinishMove { .. }, Medium::Editor) => TAKE_FIX.to_owned(),
            (Self::FinishMove { since }, Medium::Report) => match since {
                Some(revision) => format!("run `gantrycd-ls finish-move --since {revision}`"),
                None => format!("{TAKE_FIX}, or run `gantrycd-ls finish-move`"),
            },
        }
    }
}

/// Words and steps. `Display` writes them for a report.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Phrase(Vec<Part>);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Part {
    Words(String),
    Step(Step),
}

impl Phrase {
    pub(crate) fn then(mut self, next: impl Into<Self>) -> Self {
        self.0.extend(next.into().0);
        self
    }

    pub fn has_fetch(&self) -> bool {
        self.0
            .iter()
            .any(|part| matches!(part, Part::Step(Step::Fetch(_))))
    }

    pub fn describe(&self, medium: Medium) -> String {
        let mut text = String::new();
        for part in &self.0 {
            match part {
                Part::Words(words) => text += words,
                Part::Step(step) => {
                    let mut clause = step.describe(medium);
                    if text.ends_with(". ") {
                        clause[..1].make_ascii_uppercase();
                    }
                    text += &clause;
                }
            }
        }
        text
    }
}

impl<Words: Into<String>> From<Words> for Phrase {
    fn from(words: Words) -> Self {
        Self(vec![Part::Words(words.into())])
    }
}

impl From<Step> for Phrase {
    fn from(step: Step) -> Self {
        Self(vec![Part::Step(step)])
    }
}

impl fmt::Display for Phrase {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str(&self.describe(Medium::Report))
    }
}

/// The step that resolves a doubt about a stack. `None` if the doubt implies it, or if no step
/// helps.
pub(crate) fn advise_on_doubt(doubt: &Doubt, stack: StackId) -> Option<Phrase> {
    Some(match doubt {
        Doubt::ModuleNotInstalled(_)
        | Doubt::OutdatedModule(_)
        | Doubt::UnreadUnit(UnitGap::NotDownloaded | UnitGap::OutdatedDownload) => {
            Step::download(stack.name()).into()
        }
        Doubt::UnknownVariable(_) => format!("set it for {stack} in gantrycd.hcl").into(),
        Doubt::UnrecordedName => Step::fetch(stack.name()).into(),
        _ => return None,
    })
}
