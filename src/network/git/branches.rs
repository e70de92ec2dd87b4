//! Finds the branch into which the user's work will be merged.

use std::cmp::Reverse;

use gantrycd_base::files;

use super::{Git, GitError};

/// The usual default branches. `HEAD` stands for the branch that it names.
const DEFAULT_BRANCHES: [&str; 3] = ["HEAD", "main", "master"];

/// The further branches that a team deploys.
const ENVIRONMENT_BRANCHES: [&str; 6] = [
    "develop",
    "dev",
    "development",
    "staging",
    "prod",
    "production",
];

/// The branches that the user's one may have started from.
pub(super) struct Candidates(Vec<Candidate>);

struct Candidate {
    /// Such as `refs/remotes/origin/main`.
    reference: String,
    preference: Preference,
}

/// Decides between equally near branches. The best comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Preference {
    /// The user's branch tracks this branch of an environment, or has its name.
    OwnEnvironment,
    /// Of these, the newest wins, because the `main` of a fork stays behind.
    Default,
    /// `develop` contains `main`, so a branch of `main` is equally near to both.
    OtherEnvironment,
}

/// One line of `for-each-ref`.
struct Reference<'a> {
    name: &'a str,
    /// Empty unless it is symbolic.
    target: &'a str,
    upstream: &'a str,
    is_checked_out: bool,
}

impl Candidates {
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
                // A warning must survive the push of the user's own branch.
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

    /// The reference with the nearest merge base. Of several, it is the newest, because a fork or a renamed
    /// branch stays behind.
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

    /// Its name without the remote.
    fn branch(&self) -> &'a str {
        let name = shorten(self.name);
        self.remote()
            .map_or(name, |remote| &name[remote.len() + 1..])
    }

    fn is_shared(&self) -> bool {
        DEFAULT_BRANCHES.contains(&self.branch()) || ENVIRONMENT_BRANCHES.contains(&self.branch())
    }

    fn was_pushed(&self, git: &Git) -> Result<bool, GitError> {
        let logs = git.locate_files([format!("logs/{}", self.name)])?;
        let mut texts = logs.iter().filter_map(|path| files::read_text(path).ok());
        Ok(texts.any(|log| log.contains("\tupdate by push")))
    }
}

/// The name of a reference as users write it.
pub(super) fn shorten(reference: &str) -> &str {
    reference.splitn(3, '/').last().unwrap_or(reference)
}
