//! Message text that refers to gantrycd-ls commands.
//!
//! The same advice reads differently depending on where it appears: in a terminal you run
//! `gantrycd-ls refresh`, while in an editor you choose "Fetch state". A [`Phrase`] therefore keeps
//! commands as values, and only turns them into words when it is displayed.

use std::fmt;

use gantrycd_base::text::shell_word;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::Uncertainty;
use serde::{Deserialize, Serialize};

use super::steps::{Recipe, release_in_others};

/// The title of the editor action that runs `refresh`.
pub const FETCH_ACTION: &str = "Fetch state";

/// The title of the editor action that runs `refresh --modules`.
pub const DOWNLOAD_ACTION: &str = "Download the modules";

/// Where a message is displayed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Medium {
    Editor,
    Report,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    /// `refresh` with these arguments. They must not include `--force`, which the equivalent editor
    /// action never uses.
    Fetch(String),
    /// `refresh --modules` with these additional arguments.
    Download(String),
    /// `finish-move`. Without a `since` revision, the command can't see the old configuration and
    /// may not detect the move.
    FinishMove {
        since: Option<String>,
    },
    /// Gives up a duplicate in the stacks that don't keep it. Only an editor has a fix for that.
    Release {
        has_import: bool,
    },
    /// Opens the help page for the check with this code.
    Manual(String),
    Recipe(Recipe),
}

impl Command {
    pub(crate) fn fetch<const N: usize>(arguments: [&str; N]) -> Self {
        Self::Fetch(arguments.map(shell_word).join(" "))
    }

    pub(crate) fn download<const N: usize>(arguments: [&str; N]) -> Self {
        Self::Download(arguments.map(shell_word).join(" "))
    }

    pub(crate) fn manual(code: &str) -> Self {
        Self::Manual(code.to_owned())
    }

    /// Formats the command as an imperative clause.
    fn describe(&self, medium: Medium) -> String {
        const TAKE_FIX: &str = "use the \"Finish the move\" quick fix";
        match (self, medium) {
            (Self::Fetch(_), Medium::Editor) => format!("use the \"{FETCH_ACTION}\" quick fix"),
            (Self::Fetch(arguments), Medium::Report) => {
                let command = format!("gantrycd-ls refresh {arguments}");
                format!("run `{}`", command.trim_end())
            }
            (Self::Download(_), Medium::Editor) => format!("run \"{DOWNLOAD_ACTION}\""),
            (Self::Download(arguments), Medium::Report) => {
                Self::Fetch(format!("--modules {arguments}")).describe(medium)
            }
            (Self::Manual(code), Medium::Editor) => format!("see the help page for `{code}`"),
            (Self::Manual(code), Medium::Report) => format!("see `gantrycd-ls explain {code}`"),
            (Self::Recipe(recipe), Medium::Editor) => {
                format!(
                    "see the recipe \"{}\" among the quick fixes",
                    recipe.title()
                )
            }
            (Self::Recipe(recipe), Medium::Report) => format!("see {recipe}"),
            (Self::Release { .. }, Medium::Editor) => {
                "In the others, use the quick fix. Deleting the block would destroy it".to_owned()
            }
            (Self::Release { has_import }, Medium::Report) => release_in_others(*has_import),
            (Self::FinishMove { .. }, Medium::Editor) => TAKE_FIX.to_owned(),
            (Self::FinishMove { since }, Medium::Report) => match since {
                Some(revision) => format!(
                    "run `gantrycd-ls finish-move --since {}`",
                    shell_word(revision)
                ),
                None => format!("{TAKE_FIX}, or run `gantrycd-ls finish-move`"),
            },
        }
    }
}

/// A sequence of text and commands. `Display` formats it for a report.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Phrase(Vec<Part>);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Part {
    Words(String),
    Command(Command),
    /// A fetch and the words around it, which are left out if there is nothing to fetch.
    OptionalFetch(String, Command, String),
}

impl Phrase {
    pub(crate) fn then(mut self, next: impl Into<Self>) -> Self {
        self.0.extend(next.into().0);
        self
    }

    /// Appends a clause about fetching state that the phrase also reads well without.
    pub(crate) fn then_fetch(mut self, before: &str, fetch: Command, after: &str) -> Self {
        (self.0).push(Part::OptionalFetch(before.into(), fetch, after.into()));
        self
    }

    /// Leaves out the clauses that [`Self::then_fetch`] added.
    pub(crate) fn without_fetch(mut self) -> Self {
        (self.0).retain(|part| !matches!(part, Part::OptionalFetch(..)));
        self
    }

    fn commands(&self) -> impl Iterator<Item = &Command> {
        self.0.iter().filter_map(|part| match part {
            Part::Words(_) => None,
            Part::Command(command) | Part::OptionalFetch(_, command, _) => Some(command),
        })
    }

    pub fn recipe(&self) -> Option<Recipe> {
        self.commands().find_map(|command| match command {
            Command::Recipe(recipe) => Some(*recipe),
            _ => None,
        })
    }

    pub(crate) fn has_download(&self) -> bool {
        self.commands().any(|it| matches!(it, Command::Download(_)))
    }

    pub fn has_fetch(&self) -> bool {
        self.commands().any(|it| matches!(it, Command::Fetch(_)))
    }

    pub fn describe(&self, medium: Medium) -> String {
        let mut text = String::new();
        for part in &self.0 {
            let (before, command, after) = match part {
                Part::Words(words) => (&**words, None, ""),
                Part::Command(command) => ("", Some(command), ""),
                Part::OptionalFetch(before, fetch, after) => (&**before, Some(fetch), &**after),
            };
            text += before;
            if let Some(mut clause) = command.map(|it| it.describe(medium)) {
                if text.ends_with(". ") {
                    clause[..1].make_ascii_uppercase();
                }
                text += &clause;
            }
            text += after;
        }
        text
    }
}

impl<Words: Into<String>> From<Words> for Phrase {
    fn from(words: Words) -> Self {
        Self(vec![Part::Words(words.into())])
    }
}

impl From<Command> for Phrase {
    fn from(command: Command) -> Self {
        Self(vec![Part::Command(command)])
    }
}

impl From<Recipe> for Phrase {
    fn from(recipe: Recipe) -> Self {
        Command::Recipe(recipe).into()
    }
}

impl fmt::Display for Phrase {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str(&self.describe(Medium::Report))
    }
}

/// Returns advice on resolving an uncertainty about `stack`. Returns `None` if nothing would help,
/// or if the uncertainty's description already implies what to do.
pub(crate) fn advise_on_uncertainty(uncertainty: &Uncertainty, stack: StackId) -> Option<Phrase> {
    Some(match uncertainty {
        Uncertainty::ModuleNotInstalled(_)
        | Uncertainty::OutdatedModule(_)
        | Uncertainty::UnreadUnit(UnitGap::NotDownloaded | UnitGap::OutdatedDownload) => {
            Command::download([stack.name()]).into()
        }
        Uncertainty::UnknownVariable(_) => format!("set it for {stack} in `gantrycd.hcl`").into(),
        Uncertainty::UnrecordedName => Command::fetch([stack.name()]).into(),
        _ => return None,
    })
}
