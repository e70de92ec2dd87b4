//! Adapts pages of the manual for use outside it, as in `gantrycd-ls explain data-loss`.
//!
//! These are the checks' help pages, and the sections of the guide that they refer to. Links are
//! rewritten, because the user doesn't have the manual's files.

use std::collections::{BTreeMap, HashMap};
use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::{ALL, Check};
use crate::model::Medium;

/// A page of the guide, with the sections of it that `explain` prints.
struct Guide {
    /// The file's name, without `.md`.
    file: &'static str,
    text: &'static str,
    /// The name that `explain` accepts, and the section's heading. These names have been released,
    /// so they stay when a heading changes. A link leads to the last section that contains its
    /// target.
    sections: &'static [(&'static str, &'static str)],
}

const GUIDES: &[Guide] = &[
    Guide {
        file: "duplicates",
        text: include_str!("../../../../docs/guide/duplicates.md"),
        sections: &[
            // Choosing the owner is the first of several steps, so it needs the others too.
            ("choose-the-owner", "## Resolve a duplicate"),
            ("end-a-duplicate", "## Resolve a duplicate"),
            ("if-no-stack-keeps-it", "### If no stack keeps it"),
            ("special-duplicates", "## Special cases of a duplicate"),
            ("before-the-first-apply", "### Before the first apply"),
            ("one-instance-of-a-block", "### One instance of a block"),
            ("inside-a-shared-module", "### Inside a shared module"),
            ("between-workspaces", "### Between workspaces"),
            ("keep-emulators-apart", "## Keep emulators apart"),
        ],
    },
    Guide {
        file: "changes",
        text: include_str!("../../../../docs/guide/changes.md"),
        sections: &[
            ("next-apply", "## What the next apply does"),
            ("keep-an-object-by-hand", "### Keep an object by hand"),
            (
                "if-the-edit-may-be-applied",
                "### If the edit may be applied",
            ),
            ("move-a-resource", "## Move a resource to another stack"),
            ("special-moves", "## Special cases of a move"),
            ("if-the-fix-refuses", "### If the fix refuses"),
            (
                "move-to-another-repository",
                "### Move to another repository",
            ),
            (
                "replace-a-shared-object",
                "## Replace an object that others use",
            ),
            ("retire-an-output", "## Retire an output"),
        ],
    },
    Guide {
        file: "states",
        text: include_str!("../../../../docs/guide/states.md"),
        sections: &[
            ("states", "# Remote state"),
            ("move-a-state", "## Move a state"),
        ],
    },
];

/// A page that `explain` prints.
struct Source {
    /// The file of the manual that it comes from, without `.md`.
    file: &'static str,
    markdown: String,
    /// The anchors of its headings in that file.
    anchors: Vec<String>,
}

/// Every page, by the name that `explain` accepts.
static SOURCES: LazyLock<BTreeMap<&str, Source>> = LazyLock::new(|| {
    let checks = ALL.iter().map(|check| {
        let source = Source {
            file: check.code,
            markdown: check.page.to_owned(),
            anchors: Vec::new(),
        };
        (check.code, source)
    });
    let sections = GUIDES.iter().flat_map(|guide| {
        let sections = guide.sections.iter();
        sections.map(move |(name, heading)| (*name, extract_section(guide, heading)))
    });
    checks.chain(sections).collect()
});

/// Pairs each line of a page with its heading level, which is `None` for prose and code.
fn lines_with_levels(page: &str) -> impl Iterator<Item = (&str, Option<usize>)> {
    page.lines().scan(false, |is_code, line| {
        *is_code ^= line.starts_with("```");
        let level = line.len() - line.trim_start_matches('#').len();
        Some((line, (level > 0 && !*is_code).then_some(level)))
    })
}

/// Returns a section of a guide as a page. If the section that encloses it names something to do
/// first, that paragraph is kept.
fn extract_section(guide: &Guide, heading: &str) -> Source {
    let top = heading.len() - heading.trim_start_matches('#').len();
    let mut lines = lines_with_levels(guide.text);
    let (mut first_steps, mut is_introduction) = (String::new(), false);
    for (line, level) in lines.by_ref().take_while(|(line, _)| *line != heading) {
        if let Some(level) = level {
            is_introduction = level < top;
            if is_introduction {
                first_steps.clear();
            }
        } else if is_introduction && line.starts_with("First ") {
            first_steps += &format!("\n{line}\n");
        }
    }
    let mut markdown = format!("{}\n{first_steps}", &heading[top - 1..]);
    let mut anchors = vec![to_anchor(heading)];
    for (line, level) in lines.take_while(|(_, level)| level.is_none_or(|it| it > top)) {
        markdown += level.map_or(line, |_| &line[top - 1..]);
        markdown.push('\n');
        anchors.extend(level.map(|_| to_anchor(line)));
    }
    Source {
        file: guide.file,
        markdown: format!("{}\n", markdown.trim_end()),
        anchors,
    }
}

/// Returns the anchor that GitHub gives a heading.
fn to_anchor(heading: &str) -> String {
    let title = heading.trim_start_matches(['#', ' ']).to_lowercase();
    let is_dropped = |it: char| !it.is_alphanumeric() && !"-_ ".contains(it);
    title.replace(is_dropped, "").replace(' ', "-")
}

/// Returns the name of the page that contains a link's target.
fn find_target(file: &str, anchor: Option<&str>) -> Option<&'static str> {
    let sections = GUIDES.iter().filter(|guide| guide.file == file);
    let mut names = sections.flat_map(|guide| guide.sections).map(|it| it.0);
    let has_anchor = |name: &&str| {
        let mut anchors = SOURCES[name].anchors.iter();
        anchors.any(|it| Some(it.as_str()) == anchor)
    };
    let section = names.rfind(has_anchor);
    section.or_else(|| Some(*SOURCES.get_key_value(file)?.0))
}

pub fn list_page_names() -> impl Iterator<Item = &'static str> {
    SOURCES.keys().copied()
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
    let source = SOURCES.get(name)?;
    let rewrite = |link: &Captures| {
        let text = &link["text"];
        let [anchor, page] = ["anchor", "page"].map(|it| link.name(it).map(|it| it.as_str()));
        if page.is_none() && source.anchors.iter().any(|it| Some(it.as_str()) == anchor) {
            return text.to_owned();
        }
        let target = find_target(page.unwrap_or(source.file), anchor);
        match (target, medium) {
            (Some(target), Medium::Editor) => format!("[{text}]({target}.md)"),
            (Some(target), Medium::Report) => format!("{text} (`gantrycd-ls explain {target}`)"),
            (None, _) => format!("{text} (in the manual)"),
        }
    };
    Some(LINK.replace_all(&source.markdown, rewrite).into_owned())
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
