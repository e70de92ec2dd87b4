//! Measures the latency of individual edits and requests, waiting for each response before sending
//! the next.

use std::thread::sleep;
use std::time::{Duration, Instant};

use gantrycd_support::test_editor::TestEditor;

use crate::MAX_WAIT;
use crate::editor::{read_until_silent, save, wait_for_analysis};
use crate::generate::{FileLine, Random};
use crate::options::measured_or;
use crate::table::Times;

/// Each measurement ends after this time, or after [`enough_samples`].
const BUDGET: Duration = Duration::from_secs(12);

fn enough_samples() -> usize {
    measured_or(300, 3)
}

/// A text that the benchmark types into a file.
pub struct Typed {
    file: String,
    /// The byte range of the inserted text.
    start: usize,
    end: usize,
    cursor: usize,
    letters: usize,
    keys: Keys,
}

/// The keys that are pressed again and again.
#[derive(Clone, Copy)]
pub struct Keys {
    letter: &'static str,
    /// The number of letters that are typed before they are removed.
    word: usize,
}

impl Keys {
    pub const IN_STRING: Self = Self {
        letter: "x",
        word: 20,
    };
    /// Each key mends or breaks the syntax.
    pub const BRACKET: Self = Self {
        letter: "]",
        word: 1,
    };
}

impl Typed {
    /// Inserts a text. `|` in it is the cursor.
    pub fn begin(editor: &mut TestEditor, file: &str, at: usize, text: &str) -> Self {
        let (before, after) = text.split_once('|').expect("there is a cursor");
        let version = editor.replace_bytes(file, at..at, &[before, after].concat());
        wait_for(editor, file, version);
        Self {
            file: file.to_owned(),
            start: at,
            end: at + before.len() + after.len(),
            cursor: at + before.len(),
            letters: 0,
            keys: Keys::IN_STRING,
        }
    }

    pub fn with_keys(self, keys: Keys) -> Self {
        Self { keys, ..self }
    }

    /// Times from a key press to the diagnostics of the new text.
    pub fn keys(&mut self, editor: &mut TestEditor) -> Times {
        let mut random = Random::new(1);
        let mut times = Times::default();
        let begin = Instant::now();
        while times.len() < enough_samples() && begin.elapsed() < BUDGET {
            times.add(self.time_key(editor));
            // people pause now and then, and the server uses the pause for cross-stack checks
            let pause = match random.below(10) {
                0 => random.below(300),
                _ => 5,
            };
            editor.read_until(Duration::from_millis(pause as u64), |_| false);
        }
        times
    }

    /// Times from a key press to the answer to a hover request that follows it.
    pub fn hovers(&mut self, editor: &mut TestEditor) -> Times {
        let mut times = Times::default();
        let begin = Instant::now();
        while times.len() < enough_samples() / 3 && begin.elapsed() < BUDGET / 3 {
            self.key(editor);
            let pressed = editor.connection.sent_at;
            let id = editor.send_request_at("textDocument/hover", &self.file, self.cursor);
            editor.answer(id).unwrap();
            times.add(pressed.elapsed());
            editor.read_until(Duration::from_millis(5), |_| false);
        }
        times
    }

    /// Times from adding or removing a line at the top of the file to the new diagnostics.
    pub fn lines(&mut self, editor: &mut TestEditor) -> Times {
        let mut times = Times::default();
        let begin = Instant::now();
        while times.len() < 2 || times.len() < enough_samples() / 3 && begin.elapsed() < BUDGET / 3
        {
            for (bytes, text) in [(0..0, "\n"), (0..1, "")] {
                let version = editor.replace_bytes(&self.file, bytes, text);
                let pressed = editor.connection.sent_at;
                wait_for(editor, &self.file, version);
                times.add(editor.connection.received_at - pressed);
                editor.read_until(Duration::from_millis(5), |_| false);
            }
        }
        times
    }

    /// Times from saving the file to the answer to a hover request that follows it.
    pub fn saves(&mut self, editor: &mut TestEditor) -> Times {
        let mut times = Times::default();
        let begin = Instant::now();
        while times.len() < enough_samples() / 3 && begin.elapsed() < BUDGET / 3 {
            self.key(editor);
            read_until_silent(editor, Duration::from_millis(100));
            let saved = Instant::now();
            save(editor, &self.file);
            let id = editor.send_request_at("textDocument/hover", &self.file, self.cursor);
            editor.answer(id).unwrap();
            times.add(saved.elapsed());
        }
        times
    }

    /// The time from one key press to the diagnostics of the new text.
    pub fn time_key(&mut self, editor: &mut TestEditor) -> Duration {
        let version = self.key(editor);
        let pressed = editor.connection.sent_at;
        wait_for(editor, &self.file, version);
        editor.connection.received_at - pressed
    }

    /// Types a letter, or removes the typed word. Returns the new version.
    fn key(&mut self, editor: &mut TestEditor) -> i64 {
        if self.letters == self.keys.word {
            let word = self.cursor - self.letters..self.cursor;
            self.cursor -= self.letters;
            self.end -= self.letters;
            self.letters = 0;
            return editor.replace_bytes(&self.file, word, "");
        }
        let at = self.cursor;
        self.cursor += 1;
        self.end += 1;
        self.letters += 1;
        editor.replace_bytes(&self.file, at..at, self.keys.letter)
    }

    /// Removes the typed text.
    pub fn undo(self, editor: &mut TestEditor) {
        editor.replace_bytes(&self.file, self.start..self.end, "");
        // The diagnostics may stay the same, so only an answer shows the end of the analysis.
        wait_for_analysis(editor);
    }
}

/// Times from an edit that resolves a duplicate to the diagnostics of the other stack, and from the
/// edit that restores it. Each pair of edits is about another object.
pub fn across(editor: &mut TestEditor, objects: &[Vec<FileLine>]) -> [Times; 2] {
    const IGNORED: &str = "# gantrycd:resource-identity: ignore=true\n";
    let pairs = objects.iter().filter_map(|owners| match &owners[..] {
        [here, there] => Some((here, there)),
        _ => None,
    });
    let mut times = [Times::default(), Times::default()];
    let begin = Instant::now();
    for (here, there) in pairs
        .take(enough_samples())
        .take_while(|_| begin.elapsed() < 2 * BUDGET)
    {
        editor.open(&here.path);
        let lines = editor.text(&here.path).split_inclusive('\n');
        let at: usize = lines.take(here.line).map(str::len).sum();
        let edits = [(at..at, IGNORED), (at..at + IGNORED.len(), "")];
        for ((bytes, text), times) in edits.into_iter().zip(&mut times) {
            editor.replace_bytes(&here.path, bytes, text);
            let pressed = editor.connection.sent_at;
            let has_diagnostics =
                editor.read_until(MAX_WAIT, |it| is_duplicate(it, there) == text.is_empty());
            assert!(has_diagnostics, "no diagnostics of {there:?}");
            times.add(editor.connection.received_at - pressed);
            // waits until the server has handled the edit completely
            read_until_silent(editor, Duration::from_millis(200));
        }
        editor.close(&here.path);
    }
    times
}

fn is_duplicate(editor: &mut TestEditor, location: &FileLine) -> bool {
    let list = &editor.diagnostics(&location.path).list;
    list.iter().any(|it| {
        let line = &it["range"]["start"]["line"];
        it["code"] == "duplicate-identity" && *line == location.line
    })
}

/// Times of a request at random positions of a file.
pub fn requests(editor: &mut TestEditor, method: &str, file: &str) -> Times {
    let mut random = Random::new(1);
    repeated(editor, &mut |editor| {
        let text = editor.text(file);
        let mut at = random.below(text.len());
        while !text.is_char_boundary(at) {
            at -= 1;
        }
        let id = editor.send_request_at(method, file, at);
        editor.answer(id).unwrap();
    })
}

/// Times of a repeated request.
pub fn repeated(editor: &mut TestEditor, ask: &mut dyn FnMut(&mut TestEditor)) -> Times {
    let mut times = Times::default();
    wait_for_analysis(editor);
    // The checks between stacks follow.
    read_until_silent(editor, Duration::from_secs(1));
    let begin = Instant::now();
    while times.len() < enough_samples() && begin.elapsed() < BUDGET {
        let asked = Instant::now();
        ask(editor);
        times.add(asked.elapsed());
        sleep(Duration::from_millis(2));
    }
    times
}

fn wait_for(editor: &mut TestEditor, file: &str, version: i64) {
    let has_diagnostics = editor.read_until(MAX_WAIT, |editor| {
        editor.diagnostics(file).version >= Some(version)
    });
    assert!(
        has_diagnostics,
        "no diagnostics of {file} at version {version}"
    );
}
