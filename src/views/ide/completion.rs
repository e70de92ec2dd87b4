//! Completion: settings in `gantrycd.hcl`, gantrycd tags, comments and outputs elsewhere.

mod allow_comment;
mod heredoc;
mod ignore_comment;
mod outputs;
mod tags;

use std::path::Path;

use crate::base::text::Span;
use crate::engine::analysis::Snapshot;
use crate::inputs::project::is_editable;

use super::settings;

/// A completion item.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Completion {
    /// The text in the list, also used as filter.
    pub name: String,
    /// Its kind, which decides the icon.
    pub kind: CompletionKind,
    /// A few words behind the name.
    pub detail: Option<String>,
    /// Its documentation, in Markdown.
    pub documentation: String,
    /// The text that it replaces, on one line, in bytes of the file.
    pub span: Span,
    /// The new text.
    pub new_text: String,
    /// The new text with cursor stops (`$1`), for editors that support snippets.
    pub snippet: Option<String>,
}

/// The kind of a [`Completion`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CompletionKind {
    /// A block.
    Block,
    /// A setting or a tag.
    Key,
    /// The value of a setting or a tag.
    Value,
    /// The name of a stack.
    Stack,
    /// A comment.
    Comment,
}

/// The completions at byte `offset` of a file, the best first.
pub fn completion(snapshot: &Snapshot, path: &Path, offset: u32) -> Vec<Completion> {
    if let Some(file) = snapshot.workspace_file()
        && *file.path == *path
    {
        return settings::complete(snapshot, file, offset);
    }
    let Some(file) = snapshot
        .file(snapshot.used_path(path))
        .filter(|_| is_editable(path))
    else {
        return Vec::new();
    };
    if let Some(repository) = snapshot.github().of_file(path) {
        return super::github::complete(repository, file, offset);
    }
    let mut completions = tags::complete(snapshot, file, offset);
    completions.extend(ignore_comment::complete(snapshot, file, offset));
    completions.extend(allow_comment::complete(file, offset));
    completions.extend(outputs::complete(snapshot, file, offset));
    completions
}

#[cfg(all(test, unix))]
mod tests {
    use crate::fixture::Fixture;

    #[test]
    fn tags_are_completed_in_a_file_that_a_stack_links_to() {
        let fixture = Fixture::new(
            "#- a/main.tf\nresource \"aws_vpc\" \"v\" {\n  tags = local.tags\n}\n\
             #- shared/tags.tf\nlocals {\n  tags = { gan$0 }\n}\n",
        );
        let (shared, offset) = fixture.cursor();
        let count = || super::completion(&fixture.snapshot(), &shared, offset).len();
        assert_eq!(count(), 0);
        std::os::unix::fs::symlink(&shared, fixture.path("a/tags.tf")).unwrap();
        assert_eq!(count(), 2);
    }
}
