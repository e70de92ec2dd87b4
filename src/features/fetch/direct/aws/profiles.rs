//! Reads the AWS profiles in the user's `~/.aws/config` and `~/.aws/credentials`, for reading state
//! from an `s3` backend directly.
//!
//! We have to end up with the same settings as Terraform or OpenTofu, so anything that parsers
//! might disagree on, such as a quoted value or a duplicate profile, is left to them. So are
//! alternative files that only the repository's backend configuration points to.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files;
use ini::{Ini, ParseOption};

use crate::direct::arguments::{BackendArguments, unsupported_argument, variable};
use crate::direct::{DirectError, DirectResult, ServiceClient};
use crate::pull::FailureKind;

pub(super) const CONFIG_VARIABLE: &str = "AWS_CONFIG_FILE";

const CREDENTIALS_VARIABLE: &str = "AWS_SHARED_CREDENTIALS_FILE";

const DEFAULT_PROFILE: &str = "default";

/// The settings of one profile. This type doesn't implement `Debug`, because it contains
/// credentials.
#[derive(Default)]
pub(super) struct AwsProfile(BTreeMap<String, String>);

impl AwsProfile {
    pub(super) fn get(&self, name: &str) -> Option<String> {
        self.0.get(name).filter(|value| !value.is_empty()).cloned()
    }

    /// Fails if the profile sets any of the unsupported settings in `names` to something other than
    /// `false`.
    pub(super) fn refuse(&self, names: &[&str]) -> DirectResult<()> {
        let is_set = |name: &&&str| self.get(name).is_some_and(|value| value != "false");
        let name = names.iter().find(is_set);
        name.map_or(Ok(()), |name| Err(unsupported_argument(name)))
    }
}

pub(super) struct AwsProfiles {
    pub(super) config_path: PathBuf,
    config: Ini,
    credentials: Ini,
}

impl AwsProfiles {
    /// Reads both files, caching the result for all stacks.
    ///
    /// Fails if the backend names different files than the user's own, because a profile can run a
    /// program or redirect requests to another server.
    pub(super) async fn read(
        client: &ServiceClient,
        arguments: &BackendArguments,
    ) -> DirectResult<Arc<Self>> {
        let config_path = find_file(CONFIG_VARIABLE, "config")?;
        let credentials_path = find_file(CREDENTIALS_VARIABLE, "credentials")?;
        for (name, own, variable) in [
            ("shared_config_files", &config_path, CONFIG_VARIABLE),
            (
                "shared_credentials_files",
                &credentials_path,
                CREDENTIALS_VARIABLE,
            ),
            (
                "shared_credentials_file",
                &credentials_path,
                CREDENTIALS_VARIABLE,
            ),
        ] {
            if arguments
                .texts(name)?
                .iter()
                .any(|path| arguments.path(path) != *own)
            {
                return Err(DirectError::untrusted(
                    FailureKind::Failed,
                    &format!("the path in `{name}`"),
                    "runs any `credential_process` in that file",
                    variable,
                ));
            }
        }
        let read = async {
            Ok(Arc::new(Self {
                config: read_file(&config_path)?,
                credentials: read_file(&credentials_path)?,
                config_path,
            }))
        };
        client.cached("AWS profiles".to_owned(), read).await
    }

    /// Returns the name of the profile that Terraform or OpenTofu would select.
    pub(super) fn select(arguments: &BackendArguments) -> DirectResult<String> {
        let name = arguments.text("profile", &["AWS_PROFILE", "AWS_DEFAULT_PROFILE"])?;
        Ok(name.unwrap_or_else(|| DEFAULT_PROFILE.to_owned()))
    }

    /// Merges a profile's settings from the config and credentials files. A missing profile is an
    /// error, except for `default`.
    pub(super) fn find(&self, name: &str) -> DirectResult<AwsProfile> {
        let refuse = |problem| {
            Err(DirectError::unsupported(format!(
                "AWS profile `{name}` {problem}"
            )))
        };
        let plain = self.config.section_all(Some(name));
        let mut sections = Vec::new();
        if name == DEFAULT_PROFILE {
            sections.extend(plain);
        }
        sections.extend(self.config.section_all(Some(format!("profile {name}"))));
        if sections.len() > 1 || self.credentials.section_all(Some(name)).count() > 1 {
            return refuse("is defined twice");
        }
        sections.extend(self.credentials.section(Some(name)));
        if sections.is_empty() && name != DEFAULT_PROFILE {
            return refuse("was not found");
        }
        let mut profile = AwsProfile::default();
        for (key, value) in sections.iter().flat_map(|section| section.iter()) {
            // `s3` contains nested settings that only the AWS CLI reads.
            if key != "s3" && !is_plain(value) {
                return refuse("contains quotes, indented lines or a comment after a value");
            }
            profile.0.insert(key.to_lowercase(), value.to_owned());
        }
        Ok(profile)
    }
}

/// Whether a value is simple enough that all parsers of these files read it the same way.
fn is_plain(value: &str) -> bool {
    let is_quoted = value.starts_with(['"', '\'']) && value.ends_with(['"', '\'']);
    !is_quoted
        && !["\n", "\t", " #", " ;"]
            .iter()
            .any(|part| value.contains(part))
}

fn find_file(name: &str, default: &str) -> DirectResult<PathBuf> {
    let path = variable(&[name]).map(PathBuf::from);
    let path = path.or_else(|| Some(std::env::home_dir()?.join(".aws").join(default)));
    // A relative path would be resolved inside the repository.
    path.filter(|path| path.is_absolute())
        .ok_or_else(|| DirectError::unsupported(format!("{name} isn't an absolute path")))
}

fn read_file(path: &Path) -> DirectResult<Ini> {
    let options = ParseOption {
        enabled_quote: false,
        enabled_escape: false,
        enabled_indented_mutiline_value: true,
        ..ParseOption::default()
    };
    let parsed = match files::read_text(path) {
        Ok(text) => Ini::load_from_str_opt(&text, options).ok(),
        Err(error) => {
            (error.kind() == ErrorKind::NotFound || path == Path::new("/dev/null")).then(Ini::new)
        }
    };
    parsed.ok_or_else(|| DirectError::unsupported(format!("{} cannot be read", path.display())))
}
