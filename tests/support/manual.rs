//! Extracts sections and code blocks from a page of the manual, so that tests can run them.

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

/// Returns the text below a heading such as `## Add state`, up to the next one of the same or a
/// higher level.
pub fn section<'a>(page: &'a str, heading: &str) -> &'a str {
    let (_, rest) = page.split_once(&format!("\n{heading}\n")).expect(heading);
    let level = heading.split(' ').next().unwrap().len();
    // A single `#` would also match the comments in code blocks.
    let ends = (2..=level).filter_map(|it| rest.find(&format!("\n{} ", "#".repeat(it))));
    &rest[..ends.min().unwrap_or(rest.len())]
}
