//! Restores `terraform fmt` alignment after an automated edit such as a quick fix, so that the edit
//! doesn't leave a formatted file unformatted.
//!
//! On consecutive lines, the formatter aligns the `=` signs in one column and trailing comments in
//! another. Adding or removing an argument can therefore change the spacing of its neighbors. A
//! [`Gap`] is the whitespace before one such `=` or comment. See
//! <https://github.com/hashicorp/hcl/blob/v2.23.0/hclwrite/format.go#L200>.

use std::collections::HashSet;

use gantrycd_base::text::Span;
use unicode_segmentation::UnicodeSegmentation;

use super::lexer::Lexer;
use super::string_text::heredoc_start;

/// The spaces before a `=` or a trailing comment, along with the number of spaces that the
/// formatter would put there.
pub struct Gap {
    pub span: Span,
    pub spaces: usize,
}

/// Finds the gaps in `new` that became misaligned when `old` was edited, in source order. Columns
/// that were already misaligned in `old` keep their author's layout.
pub fn find_misaligned_gaps(old: &str, new: &str) -> Vec<Gap> {
    let old_columns = find_misaligned_columns(old);
    let kept: HashSet<_> = old_columns.iter().flatten().map(|cell| cell.line).collect();
    let mut gaps = Vec::new();
    for column in find_misaligned_columns(new) {
        let is_kept = |cell: &Cell| cell.gap.span.is_empty() || kept.contains(cell.line);
        if !column.iter().any(is_kept) {
            gaps.extend(column.into_iter().map(|cell| cell.gap));
        }
    }
    gaps.retain(|gap| gap.span.len() != gap.spaces);
    gaps.sort_by_key(|gap| gap.span);
    gaps
}

/// Returns `new` with the gaps found by [`find_misaligned_gaps`] corrected.
pub fn realign(old: &str, new: &str) -> String {
    let mut text = new.to_owned();
    for gap in find_misaligned_gaps(old, new).iter().rev() {
        text.replace_range(gap.span.range(), &" ".repeat(gap.spaces));
    }
    text
}

/// A logical line of code. A heredoc is part of the line on which it starts.
#[derive(Default)]
struct Line {
    start: usize,
    end: usize,
    /// The offset of the first `=`, or `None` if the brackets after it aren't balanced on this
    /// line.
    equals: Option<usize>,
    /// The offset of a line comment that follows code.
    comment: Option<usize>,
}

/// One line's part of an aligned column.
struct Cell<'a> {
    line: &'a str,
    gap: Gap,
}

fn find_misaligned_columns(text: &str) -> Vec<Vec<Cell<'_>>> {
    let lines = split_lines(text);
    // Aligning a `=` shifts the comment on the same line.
    let mut shifts = vec![0; lines.len()];
    let mut columns = list_columns(text, &lines, |line| line.equals, &mut shifts);
    columns.extend(list_columns(text, &lines, |line| line.comment, &mut shifts));
    columns.retain(|cells| cells.iter().any(|it| it.gap.span.len() != it.gap.spaces));
    columns
}

/// Groups consecutive lines into columns, and computes the gaps that align each column.
///
/// `mark` returns the offset of the `=` or comment to align. `shifts` tracks how many spaces
/// earlier columns have added to each line.
fn list_columns<'a>(
    text: &'a str,
    lines: &[Line],
    mark: fn(&Line) -> Option<usize>,
    shifts: &mut [isize],
) -> Vec<Vec<Cell<'a>>> {
    let mut marked = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        if let Some(offset) = mark(line) {
            let before = text[line.start..offset].trim_end_matches(' ');
            let width = before.graphemes(true).count();
            let span = Span::new(line.start + before.len(), offset);
            marked.push((index, span, width.saturating_add_signed(shifts[index])));
        }
    }
    let mut columns = Vec::new();
    for run in marked.chunk_by(|(above, ..), (below, ..)| above + 1 == *below) {
        let widest = run.iter().map(|(.., width)| *width).max().unwrap_or(0);
        let cells = run.iter().map(|&(index, span, width)| {
            let spaces = widest - width + 1;
            shifts[index] += spaces as isize - span.len() as isize;
            Cell {
                line: &text[lines[index].start..lines[index].end],
                gap: Gap { span, spaces },
            }
        });
        columns.push(cells.collect());
    }
    columns
}

fn split_lines(text: &str) -> Vec<Line> {
    let mut lines = Vec::new();
    let mut start = 0;
    while start < text.len() {
        let line = read_line(text, start);
        start = line.end + 1;
        lines.push(line);
    }
    lines
}

fn read_line(text: &str, start: usize) -> Line {
    let bytes = text.as_bytes();
    let find = |from: usize, mark: &str| text[from..].find(mark).map(|length| from + length);
    let mut line = Line::default();
    let mut at = start;
    let mut open_brackets = 0;
    loop {
        match bytes[at..] {
            [] | [b'\n', ..] => break,
            [b'#', ..] | [b'/', b'/', ..] => {
                line.comment = (!text[start..at].trim().is_empty()).then_some(at);
                at = find(at, "\n").unwrap_or(text.len());
            }
            [b'/', b'*', ..] => at = find(at + 2, "*/").map_or(text.len(), |end| end + 2),
            [b'"', ..] => at = skip_text(bytes, at),
            [b'<', ..] if heredoc_start(bytes, at).is_some() => at = skip_text(bytes, at),
            [b'=' | b'!' | b'<' | b'>', b'=', ..] | [b'=', b'>', ..] => at += 2,
            [byte, ..] => {
                match byte {
                    b'=' if line.equals.is_none() => (line.equals, open_brackets) = (Some(at), 0),
                    b'(' | b'[' | b'{' => open_brackets += 1,
                    b')' | b']' | b'}' => open_brackets -= 1,
                    _ => {}
                }
                at += 1;
            }
        }
    }
    Line {
        start,
        end: at,
        equals: if open_brackets == 0 {
            line.equals
        } else {
            None
        },
        ..line
    }
}

/// Returns the end of the string or heredoc that begins at `start`.
fn skip_text(bytes: &[u8], start: usize) -> usize {
    let mut lexer = Lexer::new(bytes, start, ());
    lexer.run();
    lexer.pos.max(start + 1)
}

#[cfg(test)]
mod tests {
    use super::realign;

    #[test]
    fn an_edit_keeps_the_columns() {
        for (edited, expected) in [
            ("a = 1\nlong = 2\n", "a    = 1\nlong = 2\n"),
            ("a    = 1\n\nlong = 2\n", "a = 1\n\nlong = 2\n"),
            (
                "a = 1 # x\r\nété = 22 // y\r\n",
                "a   = 1  # x\r\nété = 22 // y\r\n",
            ),
            (
                "a = \"#${\"=\"}\" # x\nb = 1 # y",
                "a = \"#${\"=\"}\" # x\nb = 1         # y",
            ),
            (
                "a = <<E\nx = 1\nyy = 2\nE\nlong = 2\n",
                "a    = <<E\nx = 1\nyy = 2\nE\nlong = 2\n",
            ),
        ] {
            assert_eq!(realign("", edited), expected);
        }
    }

    #[test]
    fn other_lines_end_a_column() {
        for text in [
            "a = 1\nlong = {\n  b = 2\n}\n",
            "a = 1 # x\n# y\nlong = 2 # z\n",
            "a = [\n  b == c,\n  long >= d,\n]\n",
            "a = 1 /* x */\nb = 22 /* y */\n",
            "/*\na = 1\nlong = 2\n*/\n",
            "a = \"é\nb = <<E\n",
        ] {
            assert_eq!(realign("", text), text);
        }
    }

    #[test]
    fn a_layout_of_the_author_stays() {
        let edited = "a = 1\nlong = 3\n";
        assert_eq!(realign("a = 1\nlong = 2\n", edited), edited);
        assert_eq!(realign("a=1\n", "a=2\n"), "a=2\n");
    }
}
