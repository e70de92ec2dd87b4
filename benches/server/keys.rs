//! Measures edits and requests one by one: the next one waits for the answer.

use std::thread::sleep;
use std::time::{Duration, Instant};

use gantrycd_support::editor::Editor;

use crate::MAX_WAIT;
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
    pub fn begin(editor: &mut Editor, file: &str, at: usize, text: &str) -> Self {
        let (before, after) = text.split_once('|').expect("there is a cursor");
        let version = editor.replace(file, at..at, &[before, after].concat());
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
    pub fn keys(&mut self, editor: &mut Editor) -> Times {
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
            let until = Instant::now() + Duration::from_millis(pause as u64);
            listen_until(editor, until);
        }
        times
    }

    /// Times from a key press to the answer to a hover request that follows it.
    pub fn hovers(&mut self, editor: &mut Editor) -> Times {
        let mut times = Times::default();
        let begin = Instant::now();
        while times.len() < enough_samples() / 3 && begin.elapsed() < BUDGET / 3 {
            self.key(editor);
            let id = editor.send_request_at("textDocument/hover", &self.file, self.cursor);
            editor.answer(id, MAX_WAIT);
            times.add(editor.edited.elapsed());
            listen_until(editor, Instant::now() + Duration::from_millis(5));
        }
        times
    }

    /// Times from adding or removing a line at the top of the file to the new diagnostics.
    pub fn lines(&mut self, editor: &mut Editor) -> Times {
        let mut times = Times::default();
        let begin = Instant::now();
        while times.len() < 2 || times.len() < enough_samples() / 3 && begin.elapsed() < BUDGET / 3
        {
            for (bytes, text) in [(0..0, "\n"), (0..1, "")] {
                let version = editor.replace(&self.file, bytes, text);
                wait_for(editor, &self.file, version);
                times.add(editor.received - editor.edited);
                listen_until(editor, Instant::now() + Duration::from_millis(5));
            }
        }
        times
    }

    /// Times from saving the file to the answer to a hover request that follows it.
    pub fn saves(&mut self, editor: &mut Editor) -> Times {
        let mut times = Times::default();
        let begin = Instant::now();
        while times.len() < enough_samples() / 3 && begin.elapsed() < BUDGET / 3 {
            self.key(editor);
            editor.read_until_silent(Duration::from_millis(100));
            let saved = Instant::now();
            editor.save(&self.file);
            let id = editor.send_request_at("textDocument/hover", &self.file, self.cursor);
            editor.answer(id, MAX_WAIT);
            times.add(saved.elapsed());
        }
        times
    }

    /// The time from one key press to the diagnostics of the new text.
    pub fn time_key(&mut self, editor: &mut Editor) -> Duration {
        let version = self.key(editor);
        wait_for(editor, &self.file, version);
        editor.received - editor.edited
    }

    /// Types a letter, or removes the typed word. Returns the new version.
    fn key(&mut self, editor: &mut Editor) -> i64 {
        if self.letters == self.keys.word {
            let word = self.cursor - self.letters..self.cursor;
            self.cursor -= self.letters;
            self.end -= self.letters;
            self.letters = 0;
            return editor.replace(&self.file, word, "");
        }
        let at = self.cursor;
        self.cursor += 1;
        self.end += 1;
        self.letters += 1;
        editor.replace(&self.file, at..at, self.keys.letter)
    }

    /// Removes the typed text.
    pub fn undo(self, editor: &mut Editor) {
        editor.replace(&self.file, self.start..self.end, "");
        // The diagnostics may stay the same, so only an answer shows the end of the analysis.
        let id = editor.send_request_at("textDocument/hover", &self.file, 0);
        editor.answer(id, MAX_WAIT);
    }
}

/// Times from an edit that resolves a duplicate to the diagnostics of the other stack, and from the
/// edit that restores it. Each pair of edits is about another object.
pub fn across(editor: &mut Editor, objects: &[Vec<FileLine>]) -> [Times; 2] {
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
        editor.open_from_disk(&here.path);
        let lines = editor.text(&here.path).split_inclusive('\n');
        let at: usize = lines.take(here.line).map(str::len).sum();
        let edits = [(at..at, IGNORED), (at..at + IGNORED.len(), "")];
        for ((bytes, text), times) in edits.into_iter().zip(&mut times) {
            editor.replace(&here.path, bytes, text);
            let has_diagnostics =
                editor.read_until(MAX_WAIT, |it| is_duplicate(it, there) == text.is_empty());
            assert!(has_diagnostics, "no diagnostics of {there:?}");
            times.add(editor.received - editor.edited);
            // waits until the server has handled the edit completely
            editor.read_until_silent(Duration::from_millis(200));
        }
        editor.close(&here.path);
    }
    times
}

fn is_duplicate(editor: &Editor, location: &FileLine) -> bool {
    let list = editor
        .diagnostics(&location.path)
        .map_or(&[][..], |it| &it.list);
    list.iter().any(|it| {
        let line = &it["range"]["start"]["line"];
        it["code"] == "duplicate-identity" && *line == location.line
    })
}

/// Times of a request at random positions of a file.
pub fn requests(editor: &mut Editor, method: &str, file: &str) -> Times {
    let mut random = Random::new(1);
    repeated(editor, &mut |editor| {
        let text = editor.text(file);
        let mut at = random.below(text.len());
        while !text.is_char_boundary(at) {
            at -= 1;
        }
        let id = editor.send_request_at(method, file, at);
        editor.answer(id, MAX_WAIT);
    })
}

/// Times of a repeated request.
pub fn repeated(editor: &mut Editor, ask: &mut dyn FnMut(&mut Editor)) -> Times {
    let mut times = Times::default();
    // waits until the server has handled earlier edits
    editor.read_until_silent(Duration::from_secs(1));
    let begin = Instant::now();
    while times.len() < enough_samples() && begin.elapsed() < BUDGET {
        let asked = Instant::now();
        ask(editor);
        times.add(asked.elapsed());
        sleep(Duration::from_millis(2));
    }
    times
}

fn wait_for(editor: &mut Editor, file: &str, version: i64) {
    let has_diagnostics = editor.read_until(MAX_WAIT, |it| {
        it.diagnostics(file)
            .is_some_and(|it| it.version >= Some(version))
    });
    assert!(
        has_diagnostics,
        "no diagnostics of {file} at version {version}"
    );
}

fn listen_until(editor: &mut Editor, end: Instant) {
    let left = || end.saturating_duration_since(Instant::now());
    while !left().is_zero() {
        editor.read_message(left());
    }
}
