//! Extracts the code blocks from a page of the manual, so that tests can run them.

pub struct CodeBlock<'a> {
    /// The text between the previous block and this one.
    pub introduction: &'a str,
    pub language: &'a str,
    pub code: &'a str,
}

/// The blocks whose fences start a line. Other fences are part of an example.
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
