//! Guesses which branch the user's work will be merged into, so that the editor has a base revision
//! to compare against when `since` isn't set.
//!
//! The candidates are the default branches, such as `origin/main`, the usual environment branches,
//! such as `origin/staging`, and sometimes the current branch's upstream. The one whose merge base
//! is closest to `HEAD` wins.

use std::cmp::Reverse;

use gantrycd_base::files;

use super::{Git, GitError};

/// The usual names of default branches. A remote's `HEAD` is resolved to the branch it points to.
const DEFAULT_BRANCHES: [&str; 3] = ["HEAD", "main", "master"];

/// The usual names of the other branches that teams deploy from.
const ENVIRONMENT_BRANCHES: [&str; 6] = [
    "develop",
    "dev",
    "development",
    "staging",
    "prod",
    "production",
];

/// The branches that the current branch may have been created from.
pub(super) struct Candidates(Vec<Candidate>);

struct Candidate {
    /// The full ref name, such as `refs/remotes/origin/main`.
    reference: String,
    preference: Preference,
}

/// Breaks ties between branches with equally close merge bases. Earlier variants win.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Preference {
    /// An environment branch that the current branch tracks or shares its name with.
    OwnEnvironment,
    /// A default branch, or an upstream that isn't an environment branch. The newest of these wins,
    /// because a fork's `main` tends to lag behind.
    Default,
    /// Any other environment branch. These rank last because `develop` usually contains `main`, so
    /// a branch created from `main` is equally close to both.
    OtherEnvironment,
}

/// A Git ref, parsed from one line of `git for-each-ref` output.
struct Reference<'a> {
    name: &'a str,
    /// The ref that a symbolic ref points to. Empty for other refs.
    target: &'a str,
    upstream: &'a str,
    is_checked_out: bool,
}

impl Candidates {
    /// Lists the candidate branches, using local branches if there are no remote ones. The list is
    /// empty if there are no remote branches and a default or environment branch is checked out.
    pub(super) fn list(git: &Git) -> Result<Self, GitError> {
        let format = "--format=%(refname) %(symref) %(upstream) %(HEAD)";
        let lines = git.read_text(&["for-each-ref", format, "refs/heads", "refs/remotes"])?;
        let all: Vec<_> = lines.lines().filter_map(Reference::parse).collect();
        let own = all.iter().find(|it| it.is_checked_out);
        let has_remote = all.iter().any(Reference::is_remote);
        let mut candidates = Vec::new();
        if !has_remote && own.is_some_and(Reference::is_shared) {
            return Ok(Self(candidates));
        }
        for reference in &all {
            let is_tracked = own.is_some_and(|it| it.upstream == reference.name);
            let is_candidate = if reference.is_shared() {
                reference.is_remote() == has_remote
            } else {
                // Skip an upstream that is just the pushed copy of the user's own work. Comparing
                // against it would make warnings disappear after a push.
                is_tracked
                    && own.is_some_and(|it| it.branch() != reference.branch())
                    && !reference.was_pushed(git)?
            };
            if is_candidate {
                let is_symbolic = !reference.target.is_empty();
                candidates.push(Candidate {
                    reference: if is_symbolic {
                        reference.target
                    } else {
                        reference.name
                    }
                    .to_owned(),
                    preference: if !ENVIRONMENT_BRANCHES.contains(&reference.branch()) {
                        Preference::Default
                    } else if is_tracked || own.is_some_and(|it| it.branch() == reference.branch())
                    {
                        Preference::OwnEnvironment
                    } else {
                        Preference::OtherEnvironment
                    },
                });
            }
        }
        if candidates.is_empty()
            && let Some(remote) = all.iter().find_map(Reference::remote)
        {
            return Err(GitError::NoDefaultBranch(remote.to_owned()));
        }
        candidates.sort_by(|a, b| (&a.reference, a.preference).cmp(&(&b.reference, b.preference)));
        candidates.dedup_by(|a, b| a.reference == b.reference);
        Ok(Self(candidates))
    }

    pub(super) fn references(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|it| it.reference.clone())
    }

    /// Returns the ref whose merge base is closest to `HEAD`. Ties are broken by [`Preference`],
    /// and then in favor of the branch with the most new commits, because a fork or a renamed
    /// branch lags behind.
    pub(super) fn find_nearest(&self, git: &Git) -> Result<Option<&str>, GitError> {
        if self.0.len() < 2 {
            return Ok(self.0.first().map(|it| &*it.reference));
        }
        let parents = git.parents();
        let mut ranked = Vec::new();
        for Candidate {
            reference,
            preference,
        } in &self.0
        {
            let ahead = git.count_commits(&[parents, &["--not", reference]].concat())?;
            let behind = git.count_commits(&[&[reference, "--not"], parents].concat())?;
            ranked.push((ahead, preference, Reverse(behind), &**reference));
        }
        Ok(ranked.into_iter().min().map(|(.., reference)| reference))
    }
}

impl<'a> Reference<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let mut fields = line.split(' ');
        Some(Self {
            name: fields.next()?,
            target: fields.next()?,
            upstream: fields.next()?,
            is_checked_out: fields.next()? == "*",
        })
    }

    fn remote(&self) -> Option<&'a str> {
        Some(self.name.strip_prefix("refs/remotes/")?.split_once('/')?.0)
    }

    fn is_remote(&self) -> bool {
        self.remote().is_some()
    }

    /// Returns the branch name without the remote, such as `main`.
    fn branch(&self) -> &'a str {
        let name = shorten(self.name);
        self.remote()
            .map_or(name, |remote| &name[remote.len() + 1..])
    }

    /// Whether this is a default or environment branch, judging by its name.
    fn is_shared(&self) -> bool {
        DEFAULT_BRANCHES.contains(&self.branch()) || ENVIRONMENT_BRANCHES.contains(&self.branch())
    }

    /// Whether the reflog shows a push to this ref from this clone.
    fn was_pushed(&self, git: &Git) -> Result<bool, GitError> {
        let logs = git.locate_files([format!("logs/{}", self.name)])?;
        let mut texts = logs.iter().filter_map(|path| files::read_text(path).ok());
        Ok(texts.any(|log| log.contains("\tupdate by push")))
    }
}

/// Shortens a ref name to its usual form, such as `refs/remotes/origin/main` to `origin/main`.
pub(super) fn shorten(reference: &str) -> &str {
    reference.splitn(3, '/').last().unwrap_or(reference)
}
