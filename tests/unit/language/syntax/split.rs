//! Tests for the parser's first pass, which splits a file into *chunks*: top-level blocks,
//! attributes and the space between them. The chunks must cover the file, agree with the `hcl-rs`
//! crate, keep an error from spreading to other blocks, and tell which block each comment belongs
//! to. The tests also cover error messages, finding the block at an offset, and speed.
//!
//! The *corpus* is the HCL files in `tests/data/hcl`, or in the directory named by
//! `GANTRYCD_HCL_CORPUS`. `GANTRYCD_HCL_TRIALS` sets how many corrupted inputs are tried.

use std::collections::BTreeMap;
use std::path::PathBuf;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{ChunkKind, CommentPosition, HclFile, SyntaxError};
use gantrycd_support::paths;
use gantrycd_support::process::thread_clock;
use gantrycd_support::random::Random;
use gantrycd_support::tools::full_or;
use hcl::edit::Span as _;
use hcl::edit::structure::{BlockLabel, Structure};
use indoc::indoc;

/// Returns the path and content of every HCL file in the corpus.
fn corpus() -> Vec<(PathBuf, Source)> {
    let own = paths::repository().join("tests/data/hcl");
    let root = match std::env::var_os("GANTRYCD_HCL_CORPUS") {
        Some(root) => PathBuf::from(root),
        None => {
            println!(
                "GANTRYCD_HCL_CORPUS is not set: only the files under tests/data/hcl are used"
            );
            own
        }
    };
    let mut files = Vec::new();
    for entry in ignore::WalkBuilder::new(&root)
        .standard_filters(false)
        .sort_by_file_path(Ord::cmp)
        .build()
        .flatten()
    {
        let is_hcl = entry
            .path()
            .extension()
            .is_some_and(|it| it == "tf" || it == "tofu" || it == "tfvars" || it == "hcl");
        if is_hcl
            && let Ok(bytes) = std::fs::read(entry.path())
            && let Ok(source) = Source::from_bytes(&bytes)
        {
            files.push((entry.into_path(), source));
        }
    }
    assert!(!files.is_empty(), "no files under {}", root.display());
    files
}

/// Checks that the chunks cover the whole file without gaps or overlaps. `what` names the file in
/// failure messages.
fn assert_covers(file: &HclFile, what: &dyn std::fmt::Display) {
    let mut end = 0;
    for chunk in file.chunks() {
        assert_eq!(chunk.span.start, end, "{what}: a gap or an overlap");
        assert!(!chunk.span.is_empty(), "{what}: an empty chunk at {end}");
        let text = file.source().text();
        assert!(
            text.is_char_boundary(chunk.span.end as usize),
            "{what}: a chunk ends within a character"
        );
        end = chunk.span.end;
    }
    assert_eq!(
        end as usize,
        file.source().text().len(),
        "{what}: the end is missing"
    );
    let chunks = file.chunks();
    let is_space = |at: usize| matches!(chunks[at].kind, ChunkKind::Space);
    for at in 1..chunks.len() {
        assert!(
            !(is_space(at - 1) && is_space(at)),
            "{what}: two adjacent `Space` chunks"
        );
    }
}

#[test]
fn splitting_a_file_into_blocks_covers_every_byte_exactly_once() {
    for (path, source) in corpus() {
        let file = HclFile::from_source(source);
        assert_covers(&file, &path.display());
        let comments = file.comments();
        // Comments are listed in order, and don't overlap.
        for pair in comments.windows(2) {
            assert!(pair[0].span.end <= pair[1].span.start, "{}", path.display());
        }
    }
}

#[test]
fn random_text_does_not_panic() {
    let tokens = [
        "\"",
        "\"",
        "${",
        "%{",
        "{",
        "}",
        "(",
        ")",
        "[",
        "]",
        "\n",
        "\n",
        "\n",
        "\r\n",
        "\r",
        "#",
        "//",
        "/*",
        "*/",
        "<<EOF\n",
        "<<-EOF\n",
        "EOF\n",
        "\nEOF\n",
        "EOF",
        "<",
        "=",
        " = ",
        " ",
        "  ",
        "a",
        "resource",
        "resource \"a\" \"b\" {\n",
        "\nmodule \"m\" {\n",
        "\nlocals {\n",
        "x = 1\n",
        "\\",
        "\\\"",
        "$",
        "$$",
        "$${",
        "%",
        "é",
        "😀",
        "\u{1a}",
        "\0",
        ",",
        ".",
        "-",
        "~",
    ];
    let mut random = Random(1);
    // `full_or` picks the larger count when the slow tests are enabled.
    for round in 0..full_or(20_000, 2_000) {
        let length = random.below(60);
        let text: String = (0..length).map(|_| random.pick(&tokens)).collect();
        let file = HclFile::from_source(Source::new(&text));
        assert_covers(&file, &format_args!("round {round}: {text:?}"));
        let comments = file.comments();
        assert!(comments.len() <= text.len());
        for (id, _) in file.blocks() {
            file.parse_body(id);
        }
        for offset in 0..=text.len() as u32 + 1 {
            file.block_at(offset);
        }
    }
}

/// A block's keyword, labels and span.
type Outline = (String, Vec<String>, std::ops::Range<usize>);

/// Returns the top-level blocks that hcl-rs finds, or `None` if it rejects the file.
fn blocks_from_hcl_rs(text: &str) -> Option<Vec<Outline>> {
    let body = hcl::edit::parser::parse_body(text).ok()?;
    let blocks = body.iter().filter_map(|it| match it {
        Structure::Block(block) => Some(block),
        Structure::Attribute(_) => None,
    });
    // Returns a label as it is written, without decoding its escapes.
    let written = |label: &BlockLabel| {
        let span = match label {
            BlockLabel::Ident(it) => it.span(),
            BlockLabel::String(it) => it.span(),
        };
        span.map(|it| text[it].trim_matches('"').to_owned())
            .unwrap_or_else(|| label.as_str().to_owned())
    };
    Some(
        blocks
            .map(|it| {
                let labels = it.labels.iter().map(written).collect();
                let span = it.span().expect("a parsed block has a span");
                (it.ident.to_string(), labels, span)
            })
            .collect(),
    )
}

#[test]
fn top_level_blocks_match_those_that_hcl_rs_finds() {
    let (mut files, mut blocks) = (0, 0);
    for (path, source) in corpus() {
        let Some(expected) = blocks_from_hcl_rs(source.text()) else {
            continue;
        };
        let file = HclFile::from_source(source);
        let slice = |span: Span| file.source().slice(span).to_owned();
        let found: Vec<Outline> = file
            .blocks()
            .map(|(id, it)| {
                let labels = it.labels.iter().map(|it| slice(it.text)).collect();
                (slice(it.keyword), labels, file.block_span(id).range())
            })
            .collect();
        assert_eq!(found, expected, "{}", path.display());
        files += 1;
        blocks += found.len();
        // Each span must hold exactly one block, which hcl-rs can parse on its own.
        for (id, block) in file.blocks() {
            if block.error.is_some() {
                println!("{}: {:?}", path.display(), block.error);
                continue;
            }
            let span = file.block_span(id);
            let body = hcl::edit::parser::parse_body(file.source().slice(span))
                .expect("it was parsed with the whole file");
            let parsed = body.into_blocks().next().and_then(|block| block.span());
            assert_eq!(parsed, Some(0..span.len()));
        }
    }
    println!("{blocks} blocks in {files} files that hcl-rs accepts");
}

/// A way to corrupt a file at some position.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Damage {
    DeleteCharacter,
    Insert(&'static str),
    Truncate,
}

/// Returns the span, body span and header of each block that was split off without an error.
fn intact_blocks(file: &HclFile) -> Vec<(Span, Span, String)> {
    file.blocks()
        .filter(|(_, it)| it.error.is_none())
        .filter_map(|(id, it)| Some((file.block_span(id), it.body?, it)))
        .map(|(span, body, it)| {
            let slice = |span: Span| file.source().slice(span);
            let labels: Vec<_> = it.labels.iter().map(|it| slice(it.text)).collect();
            (span, body, format!("{} {labels:?}", slice(it.keyword)))
        })
        .collect()
}

/// Corrupts a valid file at a random position many times. In at least 99.9% of the trials, all
/// other blocks must still be found in the right place.
#[test]
fn corrupting_one_block_almost_never_affects_other_blocks() {
    let insertions = [
        "\"", "{", "}", "[", "]", "(", ")", "\n", "<", "/", "*", "#", "$", "%", "\\", "=", "x",
        "E", "-", " ", "${", "/*", "*/", "<<EOF\n", " {\n",
    ];
    let trials: usize = std::env::var("GANTRYCD_HCL_TRIALS")
        .ok()
        .and_then(|it| it.parse().ok())
        .unwrap_or(6_000);
    // Use the valid files of moderate size that have several blocks.
    let files: Vec<_> = corpus()
        .into_iter()
        .filter(|(_, source)| (1..100_000).contains(&source.text().len()))
        .map(|(path, source)| (path, HclFile::from_source(source)))
        .filter(|(_, file)| {
            file.chunks().iter().all(|it| match &it.kind {
                ChunkKind::Unreadable(_) => false,
                ChunkKind::Block(block) => block.error.is_none(),
                _ => true,
            })
        })
        .filter(|(_, file)| file.blocks().count() > 1)
        .map(|(path, file)| {
            let blocks = intact_blocks(&file);
            (path, file, blocks)
        })
        .collect();
    // Weight the files by size, so that every byte of the corpus is equally likely to be hit.
    let mut ends = Vec::new();
    for (_, file, _) in &files {
        ends.push(ends.last().unwrap_or(&0) + file.source().text().len());
    }
    let mut random = Random(7);
    // For each kind of damage, the number of trials and how many of them lost another block.
    let mut tally: BTreeMap<Damage, (usize, usize)> = BTreeMap::new();
    let mut shown = 0;
    for _ in 0..trials {
        let place = random.below(*ends.last().expect("there are files"));
        let index = ends.partition_point(|end| *end <= place);
        let (path, file, before) = &files[index];
        let text = file.source().text();
        let mut at = random.below(text.len());
        while !text.is_char_boundary(at) {
            at -= 1;
        }
        let damage = match random.below(10) {
            0..4 => Damage::DeleteCharacter,
            4..8 => Damage::Insert(insertions[random.below(insertions.len())]),
            _ => Damage::Truncate,
        };
        let next = at + text[at..].chars().next().map_or(0, char::len_utf8);
        // From offset `intact_from` on, the original text is unchanged, but has moved by `moved_by`
        // bytes.
        let (damaged, mut intact_from, moved_by) = match damage {
            Damage::DeleteCharacter => (
                format!("{}{}", &text[..at], &text[next..]),
                next,
                at as i64 - next as i64,
            ),
            Damage::Insert(c) => (
                format!("{}{c}{}", &text[..at], &text[at..]),
                at,
                c.len() as i64,
            ),
            Damage::Truncate => (text[..at].to_owned(), text.len() + 1, 0),
        };
        // If the damage opens a comment or keeps one open, the comment runs to the next `*/`, as it
        // does in Terraform, and hides any blocks on the way.
        let opens_comment = matches!(damage, Damage::Insert("/*"));
        let pairs_around = [at.saturating_sub(1), at].map(|it| text.get(it..it + 2));
        let breaks_comment_end =
            matches!(damage, Damage::DeleteCharacter) && pairs_around.contains(&Some("*/"));
        if let Some(end) = text[next.min(text.len())..]
            .find("*/")
            .filter(|_| opens_comment || breaks_comment_end)
        {
            intact_from = next + end + 2;
        }
        let mut damaged_block = None;
        let after = intact_blocks(&HclFile::from_source(Source::new(&damaged)));
        let mut lost = Vec::new();
        // Every block before the damage must stay where it was, and every block after it must move
        // with the text.
        for (span, body, outline) in before {
            let shift = if span.end as usize <= at {
                0
            } else if span.start as usize >= intact_from
                && !(span.start as usize == at && matches!(damage, Damage::Insert(_)))
            {
                moved_by
            } else {
                // This block contains the damage, or the inserted text runs into it.
                damaged_block = Some(*span);
                continue;
            };
            let moved = |span: Span| {
                Span::new(
                    (i64::from(span.start) + shift) as usize,
                    (i64::from(span.end) + shift) as usize,
                )
            };
            let expected = (moved(*span), moved(*body), outline.clone());
            if after.binary_search(&expected).is_err() {
                lost.push((*span, outline.clone()));
            }
        }
        let (tried, failed) = tally.entry(damage).or_default();
        *tried += 1;
        // Damage between blocks is allowed to affect one block on the same line.
        if damaged_block.is_none() && lost.len() == 1 {
            let (span, _) = lost[0];
            let (start, end) = (span.start as usize, span.end as usize);
            let is_one_line = |between: &str| !between.contains('\n');
            let is_just_before = at <= start && is_one_line(&text[next.min(start)..start]);
            let is_just_after = at >= end && is_one_line(&text[end..at]);
            if is_just_before || is_just_after {
                lost.clear();
            }
        }
        if !lost.is_empty() {
            *failed += 1;
            shown += 1;
            // Print the first failures, with `⟨⟩` at the damaged position.
            if shown <= 40 {
                let mut from = at.saturating_sub(120);
                while !text.is_char_boundary(from) {
                    from -= 1
                }
                let mut to = (at + 80).min(text.len());
                while !text.is_char_boundary(to) {
                    to += 1
                }
                println!(
                    "--- {damage:?} at {at} in {}: {} lost, first {:?}\n{}⟨⟩{}",
                    path.display(),
                    lost.len(),
                    lost[0],
                    &text[from..at],
                    &text[at..to],
                );
            }
        }
    }
    let (mut all, mut failed) = (0, 0);
    for (damage, (trials, lost)) in &tally {
        println!("{damage:?}: {lost} of {trials}");
        all += trials;
        failed += lost;
    }
    println!(
        "{failed} of {all} corrupted inputs lost another block ({} files)",
        files.len()
    );
    assert!(failed * 1000 <= all, "less than 99.9 % survive");
}

/// Describes each comment as `COMMENT → POSITION BLOCK`, naming the block by its last label. The
/// position is `above` the block, on its `header line`, directly in its `body`, or `within` any
/// other part of it. A comment that belongs to no block is `elsewhere`.
fn comment_positions(text: &str) -> Vec<String> {
    let file = HclFile::from_source(Source::new(text));
    let name = |id| {
        let labels = &file.block(id).labels;
        let last = labels.last().map_or(file.block(id).keyword, |it| it.text);
        file.source().slice(last).to_owned()
    };
    let comments = file.comments();
    let placed = comments.iter().map(|it| {
        let words = file.source().slice(it.span);
        match it.position {
            CommentPosition::Above(id) => format!("{words} → above {}", name(id)),
            CommentPosition::HeaderLine(id) => format!("{words} → header line of {}", name(id)),
            CommentPosition::Body(id) => format!("{words} → body of {}", name(id)),
            CommentPosition::Nested(id) => format!("{words} → within {}", name(id)),
            CommentPosition::Elsewhere => format!("{words} → elsewhere"),
        }
    });
    placed.collect()
}

#[test]
fn comments_are_attached_to_the_right_block_and_position() {
    for (text, expected) in [
        // Comments on their own lines, directly above the block.
        ("# x\nm \"a\" {}", &["# x → above a"][..]),
        ("// x\nm \"a\" {}", &["// x → above a"]),
        ("/* x */\nm \"a\" {}", &["/* x */ → above a"]),
        ("/* x\ny */\nm \"a\" {}", &["/* x\ny */ → above a"]),
        ("  # x\n  m \"a\" {}", &["# x → above a"]),
        ("# x\r\n\tm \"a\" {}", &["# x → above a"]),
        (
            "#tfsec:ignore:x\n# tflint-ignore: y\n# checkov:skip=z\nm \"a\" {}",
            &[
                "#tfsec:ignore:x → above a",
                "# tflint-ignore: y → above a",
                "# checkov:skip=z → above a",
            ],
        ),
        (
            "/* x */ # y\nm \"a\" {}",
            &["/* x */ → above a", "# y → above a"],
        ),
        // A blank line detaches a comment from the block, and so does other code.
        (
            "# x\n\n# y\nm \"a\" {}",
            &["# x → elsewhere", "# y → above a"],
        ),
        (
            "# x\r\n  \r\n# y\r\nm \"a\" {}",
            &["# x → elsewhere", "# y → above a"],
        ),
        ("# x\n\nm \"a\" {}", &["# x → elsewhere"]),
        (
            "# x\n/* y */ m \"a\" {}",
            &["# x → above a", "/* y */ → elsewhere"],
        ),
        ("x = 1 # x\nm \"a\" {}", &["# x → elsewhere"]),
        ("# x\ny = 1\n# z", &["# x → elsewhere", "# z → elsewhere"]),
        (
            "# x\n? # y\nm \"a\" {}",
            &["# x → elsewhere", "# y → elsewhere"],
        ),
        // A comment after a closing brace belongs to the block that it closes.
        (
            indoc! {r#"
                m "a" {
                } # x
                # y
                m "b" {}"#},
            &["# x → within a", "# y → above b"],
        ),
        (
            indoc! {r#"
                m "a" {
                } /* x
                */
                m "b" {}"#},
            &["/* x\n*/ → within a"],
        ),
        (
            "m \"a\" {} # x\nm \"b\" {} # y",
            &["# x → header line of a", "# y → header line of b"],
        ),
        // Comments on the header line.
        ("m \"a\" { # x\n}", &["# x → header line of a"]),
        ("m \"a\" { // x\r\n}", &["// x → header line of a"]),
        ("m \"a\" {/* x */\n}", &["/* x */ → header line of a"]),
        (
            "m \"a\" { /* x */ # y\n}",
            &["/* x */ → header line of a", "# y → header line of a"],
        ),
        (r#"m "a" { b = 1 } # x"#, &["# x → header line of a"]),
        (
            r#"m "a" {} /* x */ # y"#,
            &["/* x */ → header line of a", "# y → header line of a"],
        ),
        // Comments directly in the body.
        ("m \"a\" {\n  # x\n}", &["# x → body of a"]),
        ("m \"a\" {\n  b = 1 # x\n}", &["# x → body of a"]),
        ("m \"a\" {\n  /* x */ b = 1\n}", &["/* x */ → body of a"]),
        (r#"m "a" { /* x */ b = 1 }"#, &["/* x */ → body of a"]),
        (
            indoc! {r#"
                m "a" {
                  b = {
                  } # x
                }"#},
            &["# x → body of a"],
        ),
        (
            indoc! {r#"
                m "a" {
                  b = <<E
                # t
                E
                  # x
                }"#},
            &["# x → body of a"],
        ),
        (
            indoc! {r#"
                m "a" {
                # x

                # y
                }"#},
            &["# x → body of a", "# y → body of a"],
        ),
        // Comments in a nested block, a value or the header.
        (
            indoc! {r#"
                m "a" {
                  n {
                    # x
                  }
                }"#},
            &["# x → within a"],
        ),
        (
            indoc! {r#"
                m "a" {
                  n { # x
                  } # y
                }"#},
            &["# x → within a", "# y → within a"],
        ),
        ("m \"a\" {\n  n /* x */ {}\n}", &["/* x */ → within a"]),
        (
            indoc! {r#"
                m "a" {
                  b = [ # x
                    1, # y
                  ]
                }"#},
            &["# x → within a", "# y → within a"],
        ),
        (
            indoc! {r#"
                m "a" {
                  b = { # x
                  }
                }"#},
            &["# x → within a"],
        ),
        (
            indoc! {r#"
                m "a" {
                  b = f(1, # x
                  2)
                }"#},
            &["# x → within a"],
        ),
        (
            "m \"a\" {\n  b = \"${c /* x */}\"\n}",
            &["/* x */ → within a"],
        ),
        (
            indoc! {r#"
                m "a" {
                  b = <<E
                ${c # x
                }
                E
                }"#},
            &["# x → within a"],
        ),
        (
            r#"m /* x */ "a" /* y */ {}"#,
            &["/* x */ → within a", "/* y */ → within a"],
        ),
        // Comment markers in strings and heredocs, which aren't comments.
        (
            indoc! {r##"
                m "a" {
                  b = "# // /* x */"
                  c = "\" # x"
                }"##},
            &[],
        ),
        (
            indoc! {r#"
                m "a" {
                  b = <<-E
                  # x
                  // /* y */
                  E
                }"#},
            &[],
        ),
        ("m \"a\" {\n  b = \"${\"# x\"}\"\n}", &[]),
    ] {
        assert_eq!(comment_positions(text), expected, "{text}");
    }
}

/// `verdict.tsv` lists each sample file, and whether Terraform considers it valid. A valid sample
/// consists of one block or attribute.
#[test]
fn valid_sample_file_with_a_single_block_or_attribute_is_not_split_further() {
    let cases = paths::repository().join("tests/data/cases/hcl");
    let verdicts = std::fs::read_to_string(cases.join("verdict.tsv")).expect("the verdicts");
    for line in verdicts.lines().filter(|it| !it.starts_with('#')) {
        let (name, verdict) = line.split_once('\t').expect("a name and a verdict");
        let bytes = std::fs::read(cases.join(name)).expect("the case");
        let file = HclFile::from_source(Source::from_bytes(&bytes).expect("text"));
        assert_covers(&file, &name);
        let readable = file.chunks().iter().all(|it| match &it.kind {
            ChunkKind::Block(block) => block.error.is_none(),
            ChunkKind::Space | ChunkKind::Attribute { .. } => true,
            ChunkKind::Unreadable(_) => false,
        });
        let chunks = file.chunks();
        let items = chunks.iter().filter(|it| it.kind != ChunkKind::Space);
        if verdict == "valid" {
            assert!(readable, "{name}: {:?}", file.chunks());
            assert_eq!(items.count(), 1, "{name}: {:?}", file.chunks());
        }
    }
}

/// Returns the syntax errors found while splitting, each with the text that it underlines.
fn split_errors(text: &str) -> Vec<(SyntaxError, String)> {
    let file = HclFile::from_source(Source::new(text));
    let errors = file.chunks().into_iter().filter_map(|it| match it.kind {
        ChunkKind::Block(block) => block.error,
        ChunkKind::Unreadable(error) => Some(error),
        _ => None,
    });
    errors
        .map(|it| (it, file.source().slice(it.span()).to_owned()))
        .collect()
}

/// Each case is the start of a broken block, the error message and the underlined text. The valid
/// block that follows must be unaffected.
#[test]
fn syntax_errors_have_a_message_and_a_location() {
    let valid_block = indoc! {r#"
        resource "c" "d" {
          e = 1
        }"#};
    for (broken, message, underlined) in [
        (
            "resource \"a\" \"b\" {\n  x = \"y",
            "this quote is not closed on its line",
            "\"y",
        ),
        (
            "resource \"a\" \"b {\n  x = 1",
            "this quote is not closed on its line",
            "\"b {",
        ),
        (
            "resource \"a\" \"b\" {\n  x = [",
            "this bracket or brace is not closed",
            "[",
        ),
        (
            "resource \"a\" \"b\" {\n  x {",
            "this bracket or brace is not closed",
            "{",
        ),
        (
            "resource \"a\" \"b\" {\n  x = 1]",
            "this bracket or brace was never opened",
            "]",
        ),
        (
            "resource \"a\" \"b\" {\n  }\n  x = 1",
            "this bracket or brace was never opened",
            "}",
        ),
        (
            "resource \"a\" \"b\" {\n  x = <<E\n",
            "this heredoc has no end marker on a line of its own",
            "<<E",
        ),
        (
            "resource \"a\" \"b\" {\n  x = <<E\nE # no",
            "the end marker of a heredoc must be alone on its line",
            "E",
        ),
        (
            "resource \"a\" \"b\" {\n  /* x",
            "this comment is not closed",
            "/*",
        ),
        (
            "resource \"a\" \"b\"\n  x = 1",
            "expected `{` on the same line",
            r#"resource "a" "b""#,
        ),
        (
            r#"resource "a" "z" {} resource "a" "b" {"#,
            "this must be on a line of its own",
            r#"resource "a" "b""#,
        ),
        ("hello, world", "expected a block or an argument", "hello"),
    ] {
        let text = format!("{broken}\n}}\n{valid_block}\n");
        let found = split_errors(&text);
        let (first, place) = found.first().expect("a syntax error");
        assert_eq!(
            (first.to_string().as_str(), place.as_str()),
            (message, underlined),
            "{text}"
        );
        let file = HclFile::from_source(Source::new(&text));
        let (last, block) = file.blocks().last().expect("a block");
        assert_eq!(block.error, None, "{text}");
        assert_eq!(file.source().slice(file.block_span(last)), valid_block);
    }
}

#[test]
fn block_is_found_for_a_cursor_at_its_start_or_end() {
    let text = "a {} b {}\n\nc {}";
    let file = HclFile::from_source(Source::new(text));
    let keyword = |offset| {
        let id = file.block_at(offset)?;
        Some(file.source().slice(file.block(id).keyword))
    };
    let start = |block| text.find(block).unwrap() as u32;
    let end = |block| start(block) + str::len(block) as u32;
    for (offset, expected) in [
        (start("a {}"), Some("a")),
        (end("a {}"), Some("a")),
        (start("b {}"), Some("b")),
        (end("b {}"), Some("b")),
        (end("b {}") + 1, None),
        (start("c {}"), Some("c")),
        (end("c {}"), Some("c")),
        (end("c {}") + 1, None),
    ] {
        assert_eq!(keyword(offset), expected, "at {offset}");
    }
}

#[test]
fn the_range_of_an_attribute_excludes_the_following_text() {
    let text = indoc! {"
        a = [1] # x
        b = <<E
        1
        E
        c = f(
        1) /* y */ # z
        d = 1"};
    let file = HclFile::from_source(Source::new(text));
    let chunks = file.chunks();
    let items = chunks.iter().filter(|it| it.kind != ChunkKind::Space);
    let texts: Vec<_> = items
        .clone()
        .map(|it| file.source().slice(it.span))
        .collect();
    assert_eq!(texts, ["a = [1]", "b = <<E\n1\nE", "c = f(\n1)", "d = 1"]);
    let attributes = file.top_level().attributes;
    assert_eq!(attributes.len(), texts.len());
    for (chunk, attribute) in items.zip(attributes) {
        let (start, end) = (attribute.name.span.start, attribute.value.span.end);
        assert_eq!(Span { start, end }, chunk.span);
    }
}

#[test]
fn deep_and_large_files_are_split_quickly() {
    let size = 200_000;
    // Nesting beyond the parser's limit is a syntax error rather than a crash.
    for (what, open, close) in [
        ("lists", "[", "]"),
        ("objects", "{a=", "}"),
        ("calls", "f(", ")"),
        ("templates", "\"${", "}\""),
        ("blocks", "b {\n", "}\n"),
        ("operators", "1 + ", ""),
        ("negations", "!", ""),
        ("conditions", "a ? ", ""),
        ("loops", "[for x in ", ""),
    ] {
        let deep = format!(
            "x {{\n y = {}1{}\n}}\n",
            open.repeat(10_000),
            close.repeat(10_000)
        );
        let file = HclFile::from_source(Source::new(&deep));
        file.comments();
        assert_ne!(file.syntax_errors(), [], "{what}: the parser has a limit");
    }
    // Each fragment is repeated to fill a large file. Most leave something unclosed, which could
    // make error recovery rescan the rest of the file every time.
    for fragment in [
        "resource \"a\" \"b\" {\n",
        "resource \"a\" \"b\" { x = <<E\n",
        "resource \"a\" \"b\" {\n  x = [<<E\nE)\n",
        "resource \"a\" \"b\" {} /*\n",
        "/*\nlocals {\n",
        "x = [\n",
        "x = <<E\n",
        "x = \"${\n",
        "x = \"${<<E\n",
        "[",
        "x = (}\n",
        "}\n",
        " x = 1\n}\n",
        "a {}\n  }\n",
        "# x\n",
        "\"\n",
        "\"${",
        "locals {\n{{}\n",
        "a ",
        r#"a "b" "#,
        "a /*",
        "x = 1 # y\n",
        "locals {\n#\n/* */\n",
        "{\nlocals {\n",
        "x = [\nlocals {\n",
        " locals {\n",
        "x /* */",
        "/* */",
        "# x\n a {}\n",
        "\"\\",
        "x = <<E\n${\nE\n",
        "a {}\nb /*\n",
        " x = 1\n }\n",
        " ?\n}\n",
        "locals {\nx = <<E\n${\nlocals {\n",
    ] {
        let text = fragment.repeat(size / fragment.len());
        let start = thread_clock();
        let file = HclFile::from_source(Source::new(&text));
        assert_covers(&file, &fragment);
        file.comments();
        // A quadratic algorithm would take minutes.
        let took = thread_clock() - start;
        assert!(took.as_secs() < 5, "{fragment:?} took {took:?}");
    }
}
