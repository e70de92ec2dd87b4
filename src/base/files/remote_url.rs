//! Splits the URL of a git remote.

/// The URL of a remote, without its login.
pub struct RemoteUrl<'a> {
    /// `ssh` for the form `user@host:path`.
    pub scheme: &'a str,
    pub host_and_port: &'a str,
    /// Without `.git`, and without slashes at its ends.
    pub path: &'a str,
}

impl<'a> RemoteUrl<'a> {
    /// Splits a URL into its scheme, host and path. The caller decides which hosts and paths are
    /// valid.
    pub fn parse(url: &'a str) -> Option<Self> {
        let (scheme, (authority, path)) = match url.split_once("://") {
            Some((scheme, rest)) => (scheme, rest.split_once('/')?),
            None => ("ssh", url.split_once(':')?),
        };
        let path = path.split(['?', '#']).next()?.trim_matches('/');
        Some(Self {
            scheme,
            host_and_port: authority.rsplit('@').next()?,
            path: path.strip_suffix(".git").unwrap_or(path),
        })
    }

    pub fn host(&self) -> &'a str {
        let text = self.host_and_port;
        text.split_once(':').map_or(text, |(host, _)| host)
    }
}
