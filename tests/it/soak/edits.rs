//! Implements the soak test's steps that edit open documents. Each step returns a description of
//! what it did for the failure log, or `None` if there was nothing to do.
//!
//! The soak test runs a long random session, and checks that the language server still agrees with
//! a freshly started one. `random.below(n)` picks a number in `0..n`, and all positions are byte
//! offsets.

use indoc::indoc;

use crate::soak::script::Script;

/// Text to insert at the start of a line: ignore comments, tags, blocks and broken syntax.
pub const SNIPPETS: [&str; 18] = [
    // A valid and an invalid ignore comment.
    "# gantrycd:resource-identity: ignore=true\n",
    "# gantrycd:resource-identity: ignore=yes\n",
    // Identity and realm tags, including a malformed realm and a misspelled key.
    "    \"gantrycd:resource-identity\" = \"null\"\n",
    "    \"gantrycd:resource-identity\" = null\n",
    "    \"gantrycd:resource-identity\" = \"mine\"\n",
    "    \"gantrycd:resource-identity-realm\" = \"eu west\"\n",
    "    \"gantrycd:resource-identity-realm\" = \"eu-west\"\n",
    "    \"gantrycd:resource-identiti\" = \"é😀\"\n",
    // Whole blocks.
    indoc! {r#"
        resource "aws_sqs_queue" "new" {
          name = "new"
        }
    "#},
    indoc! {"
        moved {
          from = aws_iam_role.exported
          to   = aws_iam_role.moved
        }
    "},
    indoc! {"
        removed {
          from = aws_iam_role.exported
        }
    "},
    indoc! {r#"
        import {
          to = aws_iam_role.exported
          id = "exported"
        }
    "#},
    indoc! {r#"
        variable "realm" {
          default = "a b"
        }
    "#},
    indoc! {r#"
        backend "local" {
          path = "other.tfstate"
        }
    "#},
    // A Windows line ending, and fragments that break the syntax.
    "\r\n",
    "}\n",
    "<<EOT\n",
    "/* ",
];

impl Script {
    /// Types a few random characters, one keystroke at a time.
    pub(super) fn type_characters(&mut self) -> Option<String> {
        let file = self.pick_document()?;
        let text = self.editor.text(&file).to_owned();
        let mut at = self.random_offset(&text);
        let letters = [
            "a", "7", "\"", "{", "}", " ", "\n", "#", "$", "é", "😀", ".", "=",
        ];
        let mut typed = String::new();
        for _ in 0..=self.random.below(8) {
            let letter = letters[self.random.below(letters.len())];
            self.editor.replace_bytes(&file, at..at, letter);
            at += letter.len();
            typed += letter;
        }
        // Usually delete them again, as a user would after a typo.
        if self.random.below(3) > 0 {
            self.editor.replace_bytes(&file, at - typed.len()..at, "");
            typed += " and removed it";
        }
        Some(format!("typed {typed:?} at {at} of {file}"))
    }

    /// Inserts one of the [`SNIPPETS`].
    pub(super) fn insert_snippet(&mut self) -> Option<String> {
        let file = self.pick_document()?;
        let text = self.editor.text(&file).to_owned();
        let at = self.random_line_start(&text);
        let snippet = SNIPPETS[self.random.below(SNIPPETS.len())];
        self.editor.replace_bytes(&file, at..at, snippet);
        Some(format!("inserted {snippet:?} at {at} of {file}"))
    }

    /// Inserts a block copied from a random file.
    pub(super) fn paste_block(&mut self) -> Option<String> {
        let file = self.pick_document()?;
        let from = self.pick(&self.disk.files(".tf"))?;
        let source = self.disk.text(&from);
        let blocks: Vec<_> = source.split("\n\n").map(str::to_owned).collect();
        let block = self.pick(&blocks)? + "\n\n";
        let text = self.editor.text(&file).to_owned();
        let at = match self.random.below(3) {
            0 => self.random_line_start(&text),
            _ => text.len(),
        };
        self.editor.replace_bytes(&file, at..at, &block);
        Some(format!("pasted {block:?} from {from} at {at} of {file}"))
    }

    /// Deletes a random range of up to about 400 bytes.
    pub(super) fn delete_range(&mut self) -> Option<String> {
        let file = self.pick_document()?;
        let text = self.editor.text(&file).to_owned();
        let (start, end) = match self.random.below(2) {
            0 => (self.random_line_start(&text), self.random_line_start(&text)),
            _ => (self.random_offset(&text), self.random_offset(&text)),
        };
        let (start, end) = (start.min(end), start.max(end));
        let end = text.len().min(start + (end - start).min(400));
        // The limit may have cut a character in half, so extend the range to its end.
        let end = (end..=text.len()).find(|it| text.is_char_boundary(*it))?;
        self.editor.replace_bytes(&file, start..end, "");
        Some(format!("deleted {start}..{end} of {file}"))
    }

    /// Restores the original text of a file.
    pub(super) fn revert_document(&mut self) -> Option<String> {
        let file = self.pick_document()?;
        let original = self.disk.original.get(&file)?;
        let original = String::from_utf8(original.clone()).unwrap();
        self.editor.set_text(&file, &original);
        Some(format!("reverted {file}"))
    }
}
