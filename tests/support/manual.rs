//! Extracts the code blocks from a page of the manual, so that tests can run them.

/// A fenced code block in a Markdown page.
pub struct CodeBlock<'a> {
    /// The text between the previous block and this one.
    pub introduction: &'a str,
    pub language: &'a str,
    pub code: &'a str,
}

/// Lists a page's code blocks. A fence only counts at the start of a line, because any other is
/// part of an example.
pub fn code_blocks(page: &str) -> impl Iterator<Item = CodeBlock<'_>> {
    let mut parts = page.split_inclusive("\n```");
    std::iter::from_fn(move || {
        let introduction = parts.next()?.strip_suffix("```")?;
        let (language, code) = parts.next()?.strip_suffix("```")?.split_once('\n')?;
        Some(CodeBlock {
            introduction,
            language,
            code,
        })
    })
}
