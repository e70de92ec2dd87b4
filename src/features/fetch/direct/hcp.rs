//! Reads state for a `cloud` block or `remote` backend from HCP Terraform, or from another service
//! that implements its API, without running Terraform or OpenTofu.
//!
//! We locate the API through service discovery, look up the workspace, and ask for its current
//! state version. The state itself is only downloaded if that version differs from the cached one.

use gantrycd_base::cache::Digest;
use gantrycd_inputs::project::DEFAULT_WORKSPACE;
use serde::Deserialize;
use serde_json::Value as Json;
use ureq::http::Uri;

use crate::pull::FailureKind;

use super::arguments::{BackendArguments, missing_argument, variable};
use super::cli_config::CliConfig;
use super::client::{ServiceClient, ServiceRequest, escape, parse_url, query};
use super::download::StateDownload;
use super::response::ServiceResponse;
use super::{DirectError, DirectResult, MAX_PAGES};

pub(super) const ARGUMENTS: &[&str] = &["hostname", "organization", "token", "workspaces"];

const DEFAULT_HOST: &str = "app.terraform.io";

/// The API's service IDs in a host's discovery document. Some services only advertise the second.
const SERVICE_NAMES: [&str; 2] = ["tfe.v2", "tfe.v2.1"];

const MAX_REDIRECTS: usize = 5;

pub(super) struct HcpOrganization<'a> {
    api: HcpApi<'a>,
    name: String,
    selection: WorkspaceSelection,
}

/// How the `workspaces` block selects workspaces.
enum WorkspaceSelection {
    Name(String),
    /// All workspaces with this name prefix. Terraform refers to each by its name without the
    /// prefix.
    Prefix(String),
    Tags {
        /// The query parameters that select the tagged workspaces.
        filter: Vec<(String, String)>,
        project: Option<String>,
    },
}

/// A workspace, project or state version, as returned by the API.
#[derive(Deserialize)]
struct HcpObject {
    id: String,
    #[serde(default)]
    attributes: Json,
    #[serde(default)]
    relationships: Json,
}

#[derive(Deserialize)]
struct HcpDocument<T> {
    data: T,
    #[serde(default)]
    meta: Json,
}

impl<'a> HcpOrganization<'a> {
    /// Connects to the organization named in a `cloud` block or `remote` backend. `workspace` is
    /// the user's selection, which applies if a `cloud` block doesn't specify any workspaces.
    pub(super) async fn connect(
        client: &'a ServiceClient,
        arguments: &BackendArguments,
        workspace: &str,
    ) -> DirectResult<Self> {
        // Only the `cloud` block falls back to environment variables.
        let variables = |name| {
            (arguments.kind() == "cloud")
                .then_some(name)
                .into_iter()
                .collect::<Vec<_>>()
        };
        let name = arguments.required("organization", &variables("TF_CLOUD_ORGANIZATION"))?;
        let host = arguments.text("hostname", &variables("TF_CLOUD_HOSTNAME"))?;
        let selection = WorkspaceSelection::read(arguments, workspace)?;
        let host = host.as_deref().unwrap_or(DEFAULT_HOST);
        Ok(Self {
            api: HcpApi::connect(client, arguments, host).await?,
            name,
            selection,
        })
    }

    pub(super) async fn list_workspaces(&self) -> DirectResult<Vec<String>> {
        let (filter, prefix) = match &self.selection {
            WorkspaceSelection::Name(name) => return Ok(vec![name.clone()]),
            WorkspaceSelection::Prefix(prefix) => {
                (vec![("search[name]".to_owned(), prefix.clone())], &**prefix)
            }
            WorkspaceSelection::Tags { filter, project } => {
                let mut filter = filter.clone();
                if let Some(project) = project {
                    let id = self.find_project(project).await?;
                    filter.push(("filter[project][id]".to_owned(), id));
                }
                (filter, "")
            }
        };
        let workspaces = self.list("workspaces", &filter).await?;
        let names = workspaces.iter().filter_map(|workspace| {
            let name = workspace.attributes["name"].as_str()?;
            Some(name.strip_prefix(prefix)?.to_owned())
        });
        Ok(names.collect())
    }

    pub(super) fn location(&self) -> Digest {
        Digest::new((&self.api.url, &self.name))
    }

    pub(super) async fn download(
        &self,
        workspace: &str,
        known: Option<&str>,
    ) -> DirectResult<StateDownload> {
        let name = match &self.selection {
            WorkspaceSelection::Name(name) => name.clone(),
            _ if workspace == DEFAULT_WORKSPACE => {
                return Err(DirectError::unsupported(
                    "its backend doesn't specify a workspace",
                ));
            }
            WorkspaceSelection::Prefix(prefix) => format!("{prefix}{workspace}"),
            WorkspaceSelection::Tags { .. } => workspace.to_owned(),
        };
        let workspace = self.find_workspace(&name).await?;
        let path = format!("workspaces/{}/current-state-version", escape(&workspace.id));
        let response = self.api.get(&path).await?;
        if response.is_not_found() {
            // The API also returns 404 if the token isn't allowed to read the state.
            let has_state = !workspace.relationships["current-state-version"]["data"].is_null();
            let may_read = workspace.attributes["permissions"]["can-read-state-versions"] != false;
            if has_state || !may_read {
                let message = format!(
                    "your token doesn't have permission to read the state of workspace `{name}`"
                );
                return Err(DirectError::failed(FailureKind::NoCredentials, message));
            }
            return Ok(StateDownload::Missing);
        }
        let malformed = response.malformed();
        let version: HcpDocument<HcpObject> = response.json().await?;
        let id = format!("{}/{}", workspace.id, version.data.id);
        if known == Some(&id) {
            return Ok(StateDownload::Unchanged);
        }
        let url = version.data.attributes["hosted-state-download-url"].as_str();
        let response = self.api.get(url.ok_or(malformed)?).await?;
        Ok(StateDownload::Started(
            response.require_success().await?.into(),
            Some(id),
        ))
    }

    async fn find_workspace(&self, name: &str) -> DirectResult<HcpObject> {
        let organization = &self.name;
        let path = format!(
            "organizations/{}/workspaces/{}",
            escape(organization),
            escape(name)
        );
        let response = self.api.get(&path).await?;
        if response.is_not_found() {
            let message = format!(
                "organization `{organization}` has no workspace `{name}`, or your token can't \
                 access it"
            );
            // A workspace that was just listed can't be assumed deleted. Avoid `NoWorkspace`, which
            // could discard its cached state.
            let kind = match self.selection {
                WorkspaceSelection::Name(_) => FailureKind::NoWorkspace,
                _ => FailureKind::Failed,
            };
            return Err(DirectError::failed(kind, message));
        }
        Ok(response.json::<HcpDocument<_>>().await?.data)
    }

    async fn find_project(&self, name: &str) -> DirectResult<String> {
        let filter = [("filter[names]".to_owned(), name.to_owned())];
        let project = self
            .list("projects", &filter)
            .await?
            .into_iter()
            .find(|project| project.attributes["name"] == name);
        project.map(|project| project.id).ok_or_else(|| {
            let message = format!(
                "organization `{}` has no project `{name}`, or your token can't access it",
                self.name
            );
            DirectError::failed(FailureKind::Failed, message)
        })
    }

    async fn list(&self, kind: &str, filter: &[(String, String)]) -> DirectResult<Vec<HcpObject>> {
        let mut objects = Vec::new();
        for number in 1..=MAX_PAGES {
            let number = number.to_string();
            let mut fields = vec![("page[size]", "100"), ("page[number]", &number)];
            fields.extend(filter.iter().map(|(name, value)| (&**name, &**value)));
            let path = format!(
                "organizations/{}/{kind}?{}",
                escape(&self.name),
                query(&fields)
            );
            let page: HcpDocument<Vec<HcpObject>> = self.api.get(&path).await?.json().await?;
            objects.extend(page.data);
            if page.meta["pagination"]["next-page"].as_u64().unwrap_or(0) == 0 {
                return Ok(objects);
            }
        }
        Err(DirectError::endless_list())
    }
}

impl WorkspaceSelection {
    fn read(arguments: &BackendArguments, selected: &str) -> DirectResult<Self> {
        let block = arguments.value("workspaces")?.unwrap_or(&Json::Null);
        let text = |value: &Json| {
            value
                .as_str()
                .filter(|it| !it.is_empty())
                .map(str::to_owned)
        };
        if let Some(name) = text(&block["name"]) {
            return Ok(Self::Name(name));
        }
        if let Some(prefix) = text(&block["prefix"]) {
            return Ok(Self::Prefix(prefix));
        }
        let mut filter = Vec::new();
        // In the backend configuration that `init` records, `tags` is wrapped as
        // `{ "value": …, "type": … }`.
        let tags = &block["tags"];
        let tags = if tags["type"].is_array() {
            &tags["value"]
        } else {
            tags
        };
        let keys: Vec<String> = match tags {
            Json::Array(tags) => tags.iter().filter_map(text).collect(),
            Json::Object(tags) => {
                for (at, (key, value)) in tags.iter().enumerate() {
                    let value = text(value).unwrap_or_default();
                    filter.push((format!("filter[tagged][{at}][key]"), key.clone()));
                    filter.push((format!("filter[tagged][{at}][value]"), value));
                }
                tags.keys().cloned().collect()
            }
            _ => Vec::new(),
        };
        if !keys.is_empty() {
            filter.push(("search[tags]".to_owned(), keys.join(",")));
            let project = text(&block["project"]).or_else(|| variable(&["TF_CLOUD_PROJECT"]));
            Ok(Self::Tags { filter, project })
        } else if arguments.kind() == "cloud" && selected != DEFAULT_WORKSPACE {
            Ok(Self::Name(selected.to_owned()))
        } else {
            Err(missing_argument("workspaces"))
        }
    }
}

/// A client for one host's API.
struct HcpApi<'a> {
    client: &'a ServiceClient,
    /// The API's base URL, ending with a slash.
    url: Uri,
    token: Option<String>,
}

impl<'a> HcpApi<'a> {
    async fn connect(
        client: &'a ServiceClient,
        arguments: &BackendArguments,
        host: &str,
    ) -> DirectResult<Self> {
        let host = host.trim_suffix(":443");
        let root = parse_url(&format!("https://{host}/"))?;
        if root.authority().is_none_or(|it| it != host) {
            return Err(DirectError::unsupported("`hostname` is not valid"));
        }
        let settings = CliConfig::read(arguments)?;
        let token = arguments.text("token", &[])?;
        let token = token.or_else(|| settings.token(host)).ok_or_else(|| {
            let advice = format!("run `terraform login {host}` or `tofu login {host}`");
            DirectError::no_login(format!("no token was found for {host}: {advice}"))
        })?;
        let url = match settings.services(host) {
            Some(services) => find_api(&root, services)?,
            None => Self::discover(client, root).await?,
        };
        let token = Some(token);
        Ok(Self { client, url, token })
    }

    /// Finds the API's base URL through Terraform's service discovery protocol.
    async fn discover(client: &ServiceClient, root: Uri) -> DirectResult<Uri> {
        let host = HcpApi {
            client,
            url: root.clone(),
            token: None,
        };
        let request = async { host.get(".well-known/terraform.json").await?.text().await };
        let services = client.cached(root.to_string(), request).await?;
        let url = find_api(&root, &serde_json::from_str(&services).unwrap_or_default())?;
        if !is_same_origin(&url, &root) {
            return Err(DirectError::unsupported("its API is on a different host"));
        }
        Ok(url)
    }

    /// Sends a `GET` for an API path, or for a URL that the API returned, following redirects. The
    /// token is only sent to the API's own origin, since URLs on other hosts are presigned.
    async fn get(&self, reference: &str) -> DirectResult<ServiceResponse> {
        let refused = |problem: &str| {
            let host = self.url.host().unwrap_or_default();
            DirectError::failed(FailureKind::Failed, format!("{host} {problem}"))
        };
        let mut url = resolve(&self.url, reference);
        for _ in 0..=MAX_REDIRECTS {
            let is_safe = |url: &Uri| url.scheme() == self.url.scheme();
            let current = url.ok().filter(is_safe);
            let current =
                current.ok_or_else(|| refused("pointed to a URL that doesn't use `https://`"))?;
            let mut request = ServiceRequest::get(current.to_string());
            if let Some(token) = &self.token
                && is_same_origin(&current, &self.url)
            {
                request = request.bearer(token);
            }
            let response = self.client.send(request).await?;
            match response.header("location") {
                Some(target) if response.status().is_redirection() => {
                    url = resolve(&current, target)
                }
                _ => return Ok(response),
            }
        }
        Err(refused("redirected the request too many times"))
    }
}

fn find_api(root: &Uri, services: &Json) -> DirectResult<Uri> {
    let api = SERVICE_NAMES
        .iter()
        .find_map(|name| services[name].as_str());
    let api =
        api.ok_or_else(|| DirectError::unsupported("its host doesn't advertise a state API"))?;
    resolve(root, &format!("{}/", api.trim_end_matches('/')))
}

/// Resolves a possibly relative URL against `base`.
fn resolve(base: &Uri, reference: &str) -> DirectResult<Uri> {
    let scheme = base.scheme_str().unwrap_or_default();
    let authority = base.authority().map_or("", |it| it.as_str());
    let (directory, _) = base.path().rsplit_once('/').unwrap_or_default();
    parse_url(&match reference.split('/').next().unwrap_or_default() {
        first if first.ends_with(':') => reference.to_owned(),
        _ if reference.starts_with("//") => format!("{scheme}:{reference}"),
        "" => format!("{scheme}://{authority}{reference}"),
        _ => format!("{scheme}://{authority}{directory}/{reference}"),
    })
}

fn is_same_origin(a: &Uri, b: &Uri) -> bool {
    let host = |url: &Uri| {
        let authority = url.authority()?.as_str();
        Some(authority.trim_end_matches(":443").to_ascii_lowercase())
    };
    a.scheme() == b.scheme() && host(a) == host(b)
}
