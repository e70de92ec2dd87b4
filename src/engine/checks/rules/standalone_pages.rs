//! Adapts each check's Markdown help page for use outside the manual, such as in
//! `gantrycd-ls explain data-loss`. Relative links don't work there, so they are replaced by the
//! path of the page they point to.

use std::collections::HashMap;
use std::sync::LazyLock;

use regex::Regex;

use super::{ALL, Check};

static PAGES: LazyLock<HashMap<&str, String>> = LazyLock::new(|| {
    let link = Regex::new(r"\[([^\[\]]+)\]\(\.\./([^)]+)\)").expect("the pattern is valid");
    let pages = ALL.iter().map(|check| {
        let page = link.replace_all(check.page, "${1} (manual: `docs/${2}`)");
        (check.code, page.into_owned())
    });
    pages.collect()
});

static DESCRIPTIONS: LazyLock<HashMap<&str, String>> = LazyLock::new(|| {
    let descriptions = ALL.iter().map(|check| {
        let paragraphs = check.standalone_page().split("\n\n");
        let reasons = paragraphs.skip_while(|it| *it != "## Why it matters");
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

    /// Returns the help page for display in a terminal, editor or report. Relative links wouldn't
    /// work there, so the text names the page of the manual instead.
    pub fn standalone_page(&self) -> &'static str {
        PAGES[self.code].as_str()
    }
}
