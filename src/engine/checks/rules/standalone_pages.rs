//! Adapts pages of the manual for use outside it, as in `gantrycd-ls explain data-loss`.
//!
//! These are the checks' help pages and the guides that they refer to. Each section of a guide is
//! also a page of its own, named after its heading. Links are rewritten, because the user doesn't
//! have the manual's files.

use std::collections::{BTreeMap, HashMap};
use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::{ALL, Check};
use crate::model::Medium;

macro_rules! guides {
    ($($name:literal),*) => {
        &[$(($name, include_str!(concat!("../../../../docs/guide/", $name, ".md")))),*]
    };
}

const GUIDES: &[(&str, &str)] = guides![
    "end-a-duplicate",
    "keep-emulators-apart",
    "move-a-resource",
    "next-apply",
    "replace-a-shared-object",
    "retire-an-output",
    "special-duplicates",
    "special-moves",
    "states"
];

/// The sections that a finding's help or another recipe refers to, by guide.
const SECTIONS: &[(&str, &[&str])] = &[
    ("end-a-duplicate", &["If no stack keeps it"]),
    (
        "next-apply",
        &["Keep an object by hand", "If the edit may be applied"],
    ),
    (
        "special-duplicates",
        &[
            "Before the first apply",
            "One instance of a block",
            "Inside a shared module",
            "Between workspaces",
        ],
    ),
    (
        "special-moves",
        &["If the fix refuses", "Move to another repository"],
    ),
    ("states", &["Move a state"]),
];

/// The Markdown source of every page, by the name that `explain` accepts.
static SOURCES: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
    let checks = ALL.iter().map(|check| (check.code, check.page));
    let pages = checks.chain(GUIDES.iter().copied());
    let mut sources: BTreeMap<_, _> = pages
        .map(|(name, text)| (name.to_owned(), text.to_owned()))
        .collect();
    for (guide, headings) in SECTIONS {
        for heading in *headings {
            let section = extract_section(&sources[*guide], heading);
            sources.insert(heading.to_lowercase().replace(' ', "-"), section);
        }
    }
    // Choosing the owner is the first of several steps, so it needs the rest of its guide.
    sources.insert(
        "choose-the-owner".to_owned(),
        sources["end-a-duplicate"].clone(),
    );
    sources
});

/// Returns a section of a guide as a page. The guide's introduction is kept if it names something
/// to do first.
fn extract_section(guide: &str, heading: &str) -> String {
    let mut sections = guide.split("\n## ");
    let introduction = sections.next().unwrap_or_default().split_inclusive("\n\n");
    let first_steps: String = introduction.filter(|it| it.starts_with("First ")).collect();
    let body = sections.find_map(|it| it.strip_prefix(heading)?.strip_prefix("\n\n"));
    let page = format!("# {heading}\n\n{first_steps}\n{}", body.unwrap_or_default());
    page.replace("\n\n\n", "\n\n")
}

pub fn list_page_names() -> impl Iterator<Item = &'static str> {
    SOURCES.keys().map(String::as_str)
}

/// Returns the page for a check or recipe as Markdown. In an editor, it links to other pages as
/// sibling files named `NAME.md`.
pub fn standalone_page(name: &str, medium: Medium) -> Option<String> {
    static LINK: LazyLock<Regex> = LazyLock::new(|| {
        let target = r"(?:[\w./-]*/)?(?<page>[\w-]+)\.md";
        Regex::new(&format!(
            r"\[(?<text>[^\[\]]+)\]\((?:{target})?(?:#(?<anchor>[\w-]+))?\)"
        ))
        .expect("the pattern is valid")
    });
    let rewrite = |link: &Captures| {
        let text = &link["text"];
        let [anchor, page] = ["anchor", "page"].map(|it| link.name(it).map(|it| it.as_str()));
        let target = anchor
            .into_iter()
            .chain(page)
            .find(|it| SOURCES.contains_key(*it));
        match (target, medium) {
            (Some(target), Medium::Editor) => format!("[{text}]({target}.md)"),
            (Some(target), Medium::Report) => format!("{text} (`gantrycd-ls explain {target}`)"),
            (None, _) if page.is_some() => format!("{text} (in the manual)"),
            (None, _) => text.to_owned(),
        }
    };
    Some(LINK.replace_all(SOURCES.get(name)?, rewrite).into_owned())
}

static DESCRIPTIONS: LazyLock<HashMap<&str, String>> = LazyLock::new(|| {
    let descriptions = ALL.iter().map(|check| {
        let page = check.standalone_page();
        let reasons = page
            .split("\n\n")
            .skip_while(|it| *it != "## Why it matters");
        let mut parts = vec![check.summary()];
        parts.extend(reasons.skip(1).take_while(|it| *it != "## Example"));
        (check.code, parts.join("\n\n"))
    });
    descriptions.collect()
});

impl Check {
    /// Returns the opening of the help page as Markdown: what the check finds, and why it matters.
    pub fn description(&self) -> &'static str {
        DESCRIPTIONS[self.code].as_str()
    }

    /// Returns the help page for display in a terminal or report.
    pub fn standalone_page(&self) -> String {
        standalone_page(self.code, Medium::Report).unwrap_or_default()
    }
}
