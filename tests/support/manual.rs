//! Extracts the code blocks from a page of the manual, so that tests can run them.

/// A fenced code block in a Markdown page.
pub struct CodeBlock<'a> {
    /// The text between the previous block and this one.
    pub introduction: &'a str,
    pub language: &'a str,
    pub code: &'a str,
}

/// Lists a page's code blocks. Only a fence at the start of a line opens or closes a block, so an
/// example can contain indented fences of its own.
pub fn code_blocks(page: &str) -> impl Iterator<Item = CodeBlock<'_>> {
    // The parts alternate between prose and code, and each ends with the next fence.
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
