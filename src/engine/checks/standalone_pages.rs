//! The help pages of the checks, for use outside of the manual.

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

impl Check {
    /// The help page for a terminal, an editor or a report. A relative link leads nowhere there, so
    /// the text names the page of the manual instead.
    pub(crate) fn standalone_page(&self) -> &'static str {
        PAGES[self.code].as_str()
    }
}

#[cfg(test)]
mod tests {
    use super::ALL;

    #[test]
    fn each_link_becomes_the_name_of_its_page() {
        for check in ALL {
            let page = check.standalone_page();
            assert!(!page.contains("]("), "{page}");
            assert_eq!(
                page.matches("(manual: `docs/").count(),
                check.page.matches("](").count(),
                "{page}"
            );
        }
    }
}
