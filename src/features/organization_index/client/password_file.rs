//! Reads PostgreSQL's password file (`~/.pgpass`), so that the password for the organization index
//! can be stored in the same place as for `psql`.
//!
//! Each line has the form `host:port:database:user:password`, where `*` matches anything. The first
//! matching line wins.

use std::path::PathBuf;

/// Looks up the password for `login`, which holds the host, port, database and user. As in `psql`,
/// the file is ignored on Unix if other users have access to it.
pub(super) fn find_password(login: [&str; 4]) -> Option<String> {
    let path = psql_file("PGPASSFILE", ".pgpass", "pgpass.conf")?;
    #[cfg(unix)]
    if std::os::unix::fs::MetadataExt::mode(&path.metadata().ok()?) & 0o077 != 0 {
        return None;
    }
    find_in_text(&gantrycd_base::files::read_text(&path).ok()?, login)
}

/// Locates one of `psql`'s files. Returns the path in the environment variable `variable` if it is
/// set, and otherwise `in_home` under the home directory or, on Windows, `on_windows` under
/// `%APPDATA%/postgresql`.
pub(super) fn psql_file(variable: &str, in_home: &str, on_windows: &str) -> Option<PathBuf> {
    if let Some(path) = std::env::var_os(variable).filter(|path| !path.is_empty()) {
        Some(path.into())
    } else if cfg!(windows) {
        let data = PathBuf::from(std::env::var_os("APPDATA")?);
        Some(data.join("postgresql").join(on_windows))
    } else {
        Some(etcetera::home_dir().ok()?.join(in_home))
    }
}

fn find_in_text(text: &str, login: [&str; 4]) -> Option<String> {
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    lines.map(split_fields).find_map(|fields| {
        let matches = fields
            .iter()
            .zip(login)
            .all(|(field, wanted)| field == "*" || field == wanted);
        if matches {
            fields.into_iter().nth(login.len())
        } else {
            None
        }
    })
}

/// Splits a line at each `:`. A backslash escapes the next character.
fn split_fields(line: &str) -> Vec<String> {
    let mut fields = Vec::new();
    let mut field = String::new();
    let mut characters = line.chars();
    while let Some(character) = characters.next() {
        match character {
            ':' => fields.push(std::mem::take(&mut field)),
            '\\' => field.extend(characters.next()),
            _ => field.push(character),
        }
    }
    fields.push(field);
    fields
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_matching_line_counts() {
        let text = "# db:*:*:*:comment\r\ndb:5432\r\ndb:5432:other:*:one\r\n\
                    db:*:index:reader:t\\:w\\\\o\r\n*:*:*:*:three\r\n";
        let find = |user| find_in_text(text, ["db", "5432", "index", user]);
        assert_eq!(find("reader").as_deref(), Some("t:w\\o"));
        assert_eq!(find("auditor").as_deref(), Some("three"));
    }
}
