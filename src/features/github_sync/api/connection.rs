//! Works out which repository the `github` commands act on, which API server hosts it, and which
//! token to send there.
//!
//! The repository comes from `--repo`, `GITHUB_REPOSITORY` or the Git remote `origin`, in that
//! order. The API URL comes from `GITHUB_API_URL` or the remote's host, and the token from an
//! environment variable or `gh auth token`.

use std::path::Path;

use gantrycd_base::files::RemoteUrl;
use gantrycd_base::https::is_confidential;
use gantrycd_base::https::proxy::{UnsupportedProxy, bypasses_proxy, find_proxy};
use gantrycd_base::programs::program_output;
use gantrycd_inputs::git::Git;
use ureq::Proxy;
use ureq::http::Uri;

/// The repository, API URL and token used for all requests. It deliberately doesn't implement
/// `Debug`, so that the token can't be printed by accident.
pub struct GithubConnection {
    /// The repository as `OWNER/NAME`.
    pub(crate) repository: String,
    /// Whether `repository` is the one that is checked out locally, according to the `origin`
    /// remote or, failing that, `GITHUB_REPOSITORY`.
    pub is_checked_out: bool,
    pub(super) api: Uri,
    pub(super) proxy: Option<Proxy>,
    pub(super) token: String,
    /// The environment variable or command that supplied the token, for error messages.
    pub(super) token_source: &'static str,
}

/// Why a [`GithubConnection`] couldn't be set up.
#[derive(Debug, thiserror::Error)]
pub enum ConnectionError {
    #[error(
        "couldn't determine the repository from the Git remote `origin`. Pass `--repo OWNER/NAME`."
    )]
    NoRepository,
    #[error("the repository name is not valid. Pass `--repo OWNER/NAME`.")]
    InvalidRepository,
    #[error("the GitHub API URL is not valid. Check GITHUB_API_URL.")]
    InvalidApi,
    #[error("GITHUB_API_URL would send the token without encryption. Use `https://`.")]
    Unencrypted,
    #[error("{0}. Change it, or add GitHub's host to NO_PROXY.")]
    Proxy(#[from] UnsupportedProxy),
    #[error("no token was found for {host}. Set {variable}, or run `gh auth login`.{hint}")]
    NoToken {
        host: String,
        variable: &'static str,
        hint: &'static str,
    },
}

/// The outside inputs that determine a connection, abstracted so that tests can replace them.
struct ConnectionSources<'a> {
    /// The URL of the Git remote `origin`.
    origin: Option<&'a str>,
    /// Reads an environment variable.
    variable: &'a dyn Fn(&str) -> Option<String>,
    /// Runs a program with the given arguments and returns its output.
    run: &'a dyn Fn(&str, &[&str]) -> Option<String>,
}

impl GithubConnection {
    /// Determines the connection for the Git repository in `directory`. `repository` is the value
    /// of `--repo`.
    pub fn find(directory: &Path, repository: Option<&str>) -> Result<Self, ConnectionError> {
        let non_empty = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
        let run = |program: &str, arguments: &[&str]| program_output(directory, program, arguments);
        let variable = &|name: &str| non_empty(&std::env::var(name).ok()?);
        ConnectionSources {
            origin: Git::new(directory).resolved_origin().as_deref(),
            variable,
            run: &run,
        }
        .connect(repository)
    }

    /// Whether the API belongs to a GitHub Enterprise Server, judging by its path.
    pub(super) fn is_enterprise_server(&self) -> bool {
        self.api.path().starts_with("/api/v3")
    }
}

impl ConnectionSources<'_> {
    fn connect(&self, repository: Option<&str>) -> Result<GithubConnection, ConnectionError> {
        let (origin_host, origin_repository) = self.origin.and_then(parse_remote).unzip();
        let from_variable = (self.variable)("GITHUB_REPOSITORY");
        let checked_out = origin_repository.clone().or(from_variable.clone());
        let repository = repository
            .map(str::to_owned)
            .or(from_variable)
            .or(origin_repository)
            .ok_or(ConnectionError::NoRepository)?;
        if !is_repository_name(&repository) {
            return Err(ConnectionError::InvalidRepository);
        }
        let chosen_api = (self.variable)("GITHUB_API_URL");
        let api = parse_api_address(&match (&chosen_api, origin_host) {
            (Some(address), _) => address.clone(),
            (None, None) => "https://api.github.com".to_owned(),
            (None, Some(host)) => match self.resolve_alias(host) {
                host if is_github_cloud(&host) => format!("https://api.{host}"),
                host => format!("https://{host}/api/v3"),
            },
        })?;
        let (token, token_source) = self.find_token(&api, chosen_api.is_some())?;
        Ok(GithubConnection {
            is_checked_out: checked_out.is_some_and(|name| name.eq_ignore_ascii_case(&repository)),
            proxy: if bypasses_proxy(&api) {
                None
            } else {
                find_proxy()?
            },
            repository,
            api,
            token,
            token_source,
        })
    }

    /// Resolves a host alias from the user's SSH configuration to the real host name. `ssh -G` just
    /// prints the configuration and doesn't connect.
    fn resolve_alias(&self, host: RemoteHost) -> String {
        if !host.is_ssh || is_github_cloud(&host.name) {
            return host.name;
        }
        let settings = (self.run)("ssh", &["-G", &host.written]).unwrap_or_default();
        let server = settings.lines().find_map(|it| it.strip_prefix("hostname "));
        // A fully qualified host may use a different address for SSH than for its API, so keep its
        // name unless it resolves to GitHub's cloud.
        let server = server.and_then(parse_host);
        let server = server.filter(|it| is_github_cloud(it) || !host.name.contains('.'));
        server.unwrap_or(host.name)
    }

    /// Finds the token for `api`, and returns it along with its source.
    ///
    /// A Git remote can point to any host, so `GH_TOKEN` and `GITHUB_TOKEN` are only sent outside
    /// GitHub's cloud if the user selected the host with `GITHUB_API_URL` (`is_chosen`).
    fn find_token(
        &self,
        api: &Uri,
        is_chosen: bool,
    ) -> Result<(String, &'static str), ConnectionError> {
        let host = api.authority().map_or("", |it| it.as_str());
        let cloud_host = host.strip_prefix("api.").filter(|it| is_github_cloud(it));
        let names = if is_chosen || cloud_host.is_some() {
            ["GH_TOKEN", "GITHUB_TOKEN"]
        } else {
            ["GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN"]
        };
        let host = cloud_host.unwrap_or(host);
        let from_variable = |name| Some(((self.variable)(name)?, name));
        let from_gh = || {
            let token = (self.run)("gh", &["auth", "token", "--hostname", host])?;
            Some((token, "gh auth token"))
        };
        let token = names.into_iter().find_map(from_variable).or_else(from_gh);
        let hint = if is_chosen || cloud_host.is_some() {
            ""
        } else {
            " If this host is not a GitHub Enterprise Server, set GITHUB_API_URL to \
             https://api.github.com."
        };
        token.ok_or_else(|| ConnectionError::NoToken {
            host: host.to_owned(),
            variable: names[0],
            hint,
        })
    }
}

fn is_github_cloud(host: &str) -> bool {
    host == "github.com" || host.ends_with(".ghe.com")
}

fn is_repository_name(text: &str) -> bool {
    let is_valid = |part: &str| {
        let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
        !matches!(part, "" | "." | "..") && part.chars().all(is_allowed)
    };
    text.split_once('/')
        .is_some_and(|(owner, name)| is_valid(owner) && is_valid(name))
}

/// The host part of a Git remote URL.
struct RemoteHost {
    /// The lowercase host name. It includes the port only for HTTPS remotes.
    name: String,
    /// The host as written, because SSH aliases are case-sensitive.
    written: String,
    is_ssh: bool,
}

/// Extracts the host and `OWNER/NAME` from a Git remote URL, dropping any credentials.
fn parse_remote(remote: &str) -> Option<(RemoteHost, String)> {
    let url = RemoteUrl::parse(remote)?;
    // An SSH port says nothing about the API's port.
    let host = if url.scheme == "https" {
        url.host_and_port
    } else {
        url.host()
    };
    let host = RemoteHost {
        name: parse_host(host)?,
        written: host.to_owned(),
        is_ssh: url.scheme.contains("ssh"),
    };
    is_repository_name(url.path).then(|| (host, url.path.to_owned()))
}

/// Validates and normalizes `NAME` or `NAME:PORT`. Rejects strings that `ssh` would read as an
/// option, and malformed ones that merely end like a GitHub host, such as `x.test:1.ghe.com`.
fn parse_host(text: &str) -> Option<String> {
    let name = match text.rsplit_once(':') {
        Some((name, port)) if port.parse::<u16>().is_ok() => name,
        _ => text,
    };
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
    let is_name = name.starts_with(|first: char| first != '-') && name.chars().all(is_allowed);
    let is_address = name.starts_with('[') && name.ends_with(']');
    (is_name || is_address).then(|| match &*text.to_ascii_lowercase() {
        "ssh.github.com" | "www.github.com" => "github.com".to_owned(),
        host => host.to_owned(),
    })
}

fn parse_api_address(address: &str) -> Result<Uri, ConnectionError> {
    let api = match address.parse::<Uri>() {
        Ok(api) if !address.contains('@') => api,
        _ => return Err(ConnectionError::InvalidApi),
    };
    if !is_confidential(&api) {
        return Err(ConnectionError::Unencrypted);
    }
    Ok(api)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns `REPOSITORY API TOKEN`, or the error message. The fake `gh` returns the host name as
    /// its token, and `variables` also defines SSH aliases and `--repo`.
    fn connect(origin: &str, variables: &str) -> String {
        let variable = &|name: &str| {
            let mut pairs = variables.split(' ').filter_map(|pair| pair.split_once('='));
            Some(pairs.find(|pair| pair.0 == name)?.1.to_owned())
        };
        let run = &|program: &str, arguments: &[&str]| match program {
            "ssh" => Some(format!("user git\nhostname {}", variable(arguments[1])?)),
            _ => Some(arguments[3].to_owned()),
        };
        let sources = ConnectionSources {
            origin: Some(origin),
            variable,
            run,
        };
        match sources.connect(variable("--repo").as_deref()) {
            Ok(found) => format!("{} {} {}", found.repository, found.api, found.token),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    #[rustfmt::skip]
    fn the_first_source_counts_and_each_host_gets_its_own_token() {
        let github = "git@github.com:a/b.git";
        for (origin, variables, expected) in [
            (github, "GH_TOKEN=1 GITHUB_TOKEN=2", "a/b https://api.github.com/ 1"),
            (github, "GITHUB_TOKEN=2 GITHUB_REPOSITORY=c/d", "c/d https://api.github.com/ 2"),
            (github, "GH_ENTERPRISE_TOKEN=3", "a/b https://api.github.com/ github.com"),
            (github, "GITHUB_API_URL=http://[::1]:8 GH_TOKEN=1", "a/b http://[::1]:8/ 1"),
            ("", "--repo=e/f GITHUB_REPOSITORY=c/d GH_TOKEN=1", "e/f https://api.github.com/ 1"),
            ("https://me:secret@GitHub.com/a/b/", "GH_TOKEN=1", "a/b https://api.github.com/ 1"),
            ("ssh://git@ssh.github.com:443/a/b", "GH_TOKEN=1", "a/b https://api.github.com/ 1"),
            ("x@x.ghe.com:a/b", "GH_TOKEN=1", "a/b https://api.x.ghe.com/ 1"),
            ("git@x.test:a/b", "GH_TOKEN=1", "a/b https://x.test/api/v3 x.test"),
            ("https://x.test:8/a/b", "GITHUB_ENTERPRISE_TOKEN=4", "a/b https://x.test:8/api/v3 4"),
        ] {
            assert_eq!(connect(origin, variables), expected, "{origin} {variables}");
        }
    }

    #[test]
    #[rustfmt::skip]
    fn an_alias_of_ssh_stands_for_its_server() {
        let cloud = "a/b https://api.github.com/ 1";
        for (origin, alias, expected) in [
            ("git@Work:a/b", "Work=github.com", cloud),
            ("ssh://github.com-work/a/b", "github.com-work=ssh.github.com", cloud),
            ("work:a/b", "work=x.test", "a/b https://x.test/api/v3 x.test"),
            ("git@x.test:a/b", "x.test=10.0.0.1", "a/b https://x.test/api/v3 x.test"),
            ("git@github.com:a/b", "github.com=x.test", cloud),
            ("https://office/a/b", "office=github.com", "a/b https://office/api/v3 office"),
        ] {
            assert_eq!(connect(origin, &format!("GH_TOKEN=1 {alias}")), expected, "{origin}");
        }
    }

    #[test]
    fn a_remote_with_a_malformed_host_is_ignored() {
        for origin in ["git@-V:a/b", "https://x.test:1.ghe.com/a/b"] {
            assert!(connect(origin, "GH_TOKEN=1").contains("couldn't determine the repository"));
        }
    }

    #[test]
    fn unsafe_addresses_and_names_are_refused() {
        for (variables, error) in [
            ("", "couldn't determine the repository"),
            ("--repo=a/..", "repository name is not valid"),
            ("--repo=a/b/c", "repository name is not valid"),
            (
                "--repo=a/b GITHUB_API_URL=http://x.test",
                "without encryption",
            ),
            (
                "--repo=a/b GITHUB_API_URL=http://127.0.0.1.test",
                "without encryption",
            ),
            (
                "--repo=a/b GITHUB_API_URL=http://127.0.0.1@x.test",
                "API URL is not valid",
            ),
        ] {
            assert!(
                connect("../local", variables).contains(error),
                "{variables}"
            );
        }
    }
}
