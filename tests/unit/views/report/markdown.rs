//! Tests that names and sentences from a workspace can be embedded in Markdown without being
//! interpreted as markup.
//!
//! `code` formats a name as inline code. `prose` leaves a sentence as it is, except that words
//! which could be markup become inline code, and `prose_with_names` also does that for paths and
//! addresses.

use gantrycd_base::text::escape_control_characters;
use gantrycd_views::report::markdown::{code, link, prose, prose_with_names};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

/// Renders Markdown to plain text. Panics on any markup other than paragraphs and inline code.
#[track_caller]
fn visible_text(markdown: &str) -> String {
    let options = Options::all() - Options::ENABLE_SMART_PUNCTUATION;
    let events = Parser::new_ext(markdown, options);
    let texts = events.map(|event| match event {
        Event::Text(text) | Event::Code(text) => text.into_string(),
        Event::Start(Tag::Paragraph) | Event::End(TagEnd::Paragraph) => String::new(),
        other => panic!("{other:?} in {markdown}"),
    });
    texts.collect()
}

#[test]
fn markup_characters_are_always_rendered_literally() {
    let parts = [
        "`", "``", "a", "1.", " ", "_", "*", "-", "(", ")", "[a](b)", "<b>", "&lt;", "\\", "\n",
        "#", "=", "$", ":",
    ];
    // Try every sequence of three parts.
    let pairs = parts.map(|a| parts.map(|b| [a, b].concat())).concat();
    let triples = pairs.iter().flat_map(|a| parts.map(|b| [a, b].concat()));
    for name in triples.filter(|name| !name.trim().is_empty()) {
        let escaped = escape_control_characters(&name);
        assert_eq!(visible_text(&code(&name)), escaped);
        // `prose` may treat backticks as inline code and drop spaces, so compare the rest.
        let significant = |text: &str| text.replace(['`', ' '], "");
        assert_eq!(
            significant(&visible_text(&prose(&name))),
            significant(&escaped)
        );
    }
}

#[test]
fn ordinary_prose_is_unchanged() {
    let sentence = r#"Apply destroys aws_vpc.a of live/a ("prod"): set `a = 1`, or (`b`) é-2."#;
    assert_eq!(prose(sentence), sentence);
}

#[test]
fn addresses_and_paths_in_prose_become_inline_code() {
    assert_eq!(
        prose_with_names("aws_vpc.a reads it (live/a → live/b)."),
        "`aws_vpc.a` reads it (`live/a` → `live/b`)."
    );
}

#[test]
fn words_that_markdown_could_turn_into_links_become_inline_code() {
    assert_eq!(
        prose("see https://a.example, WWW.a.example, a@b.example and a[0]."),
        "see `https://a.example`, `WWW.a.example`, `a@b.example` and `a[0]`."
    );
}

#[test]
fn name_that_contains_backticks_is_shown_beside_its_link_instead_of_as_the_link_text() {
    // An ordinary name is the label. Parentheses in the URL are escaped.
    assert_eq!(link(&code("a"), "file:///b(c)"), "[`a`](file:///b%28c%29)");
    // VS Code may end a label inside double backticks, so this name gets a separate link.
    assert_eq!(
        link(&code("`a`](b)"), "file:///c"),
        "`` `a`](b) `` ([open](file:///c))"
    );
}
