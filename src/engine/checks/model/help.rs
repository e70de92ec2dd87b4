//! The `help:` line of a finding, which tells the user what to do.
//!
//! Bad advice about Terraform state can destroy real objects, so cross-stack checks must choose
//! from a fixed set of [steps](super::steps). Free-form text is reserved for checks whose advice is
//! harmless.

use serde::{Deserialize, Serialize};

use super::steps::Step;
use super::{Finding, Medium, Phrase};

/// Tells the user what to do about a finding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Help {
    content: Content,
    /// Whether fetching can't help, for example because all of the stacks have local state.
    pub(crate) omits_fetch: bool,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
enum Content {
    Step(Box<Step>),
    /// A step that is only safe for the edit's author. Used when there is no base revision to show
    /// that the edit is the user's own.
    StepForAuthor(Box<Step>),
    FreeForm(Phrase),
}

impl Help {
    fn new(content: Content) -> Self {
        Self {
            content,
            omits_fetch: false,
        }
    }

    /// Says that the step is only safe for the edit's author.
    pub(crate) fn limit_to_author(&mut self) {
        if let Content::Step(step) = &self.content {
            self.content = Content::StepForAuthor(step.clone());
        }
    }

    pub(super) fn set_step(&mut self, step: Step) {
        self.content = Content::Step(step.into());
    }

    pub fn step(&self) -> Option<&Step> {
        match &self.content {
            Content::Step(step) | Content::StepForAuthor(step) => Some(step),
            Content::FreeForm(_) => None,
        }
    }

    pub(crate) fn step_mut(&mut self) -> Option<&mut Step> {
        match &mut self.content {
            Content::Step(step) | Content::StepForAuthor(step) => Some(step),
            Content::FreeForm(_) => None,
        }
    }

    pub fn describe(&self, medium: Medium) -> String {
        self.to_phrase().describe(medium)
    }

    pub fn to_phrase(&self) -> Phrase {
        let phrase = match &self.content {
            Content::Step(step) => step.describe(),
            Content::StepForAuthor(step) => Phrase::from(
                "don't apply unless you made this edit, because another branch may have been \
                 applied. If you did: ",
            )
            .then(step.describe()),
            Content::FreeForm(text) => text.clone(),
        };
        if self.omits_fetch {
            phrase.without_fetch()
        } else {
            phrase
        }
    }
}

impl From<Step> for Help {
    fn from(step: Step) -> Self {
        Self::new(Content::Step(step.into()))
    }
}

impl Finding {
    pub(crate) fn with_step(mut self, step: impl Into<Step>) -> Self {
        self.text.set_step(step);
        self
    }

    /// Adds free-form help. `clippy.toml` restricts this to the rules about tags, comments and
    /// input files, whose advice can't destroy anything.
    pub(crate) fn with_help(mut self, help: impl Into<Phrase>) -> Self {
        self.text.help = Some(Help::new(Content::FreeForm(help.into())));
        self
    }
}
