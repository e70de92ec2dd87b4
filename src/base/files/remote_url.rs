//! Parses Git remote URLs, in both the `https://host/owner/name.git` form and the SCP-like
//! `git@host:owner/name.git` form, so that different spellings of one repository can be compared.

/// The parts of a Git remote URL, excluding any user name or password.
pub struct RemoteUrl<'a> {
    /// The URL scheme, or `ssh` for the SCP-like form `user@host:path`.
    pub scheme: &'a str,
    pub host_and_port: &'a str,
    /// The repository path, without surrounding slashes or a `.git` suffix.
    pub path: &'a str,
}

impl<'a> RemoteUrl<'a> {
    /// Splits a URL into its scheme, host and path. Validating the host and path is up to the
    /// caller.
    pub fn parse(url: &'a str) -> Option<Self> {
        let (scheme, (authority, path)) = match url.split_once("://") {
            Some((scheme, rest)) => (scheme, rest.split_once('/')?),
            None => ("ssh", url.split_once(':')?),
        };
        let path = path.split(['?', '#']).next()?.trim_matches('/');
        Some(Self {
            scheme,
            host_and_port: authority.rsplit('@').next()?,
            path: path.trim_suffix(".git"),
        })
    }

    pub fn host(&self) -> &'a str {
        let text = self.host_and_port;
        text.split_once(':').map_or(text, |(host, _)| host)
    }
}
