//! Scripts a user's working day, which the Neovim and VS Code tests both replay: editing, fetching
//! state, applying in a terminal, pulling, switching branches and renewing expired credentials. It
//! uses OpenTofu and the real AWS provider against a local AWS emulator, which also hosts the S3
//! backend. Start reading at [`WorkingDay::play`].

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::programs::Tool;
use gantrycd_support::tools::wait_until;
use indoc::{formatdoc, indoc};
use parking_lot::Mutex;

use crate::tools::provider::cloud::{self, Cloud};

/// What a user can see and do in an editor.
pub(super) trait Screen {
    fn open(&mut self, file: &str);
    fn delete_first_lines(&mut self, count: usize);
    fn undo(&mut self);
    /// Accepts an action offered by a message. VS Code clicks `button`, and Neovim runs `command`.
    fn choose(&mut self, button: &str, command: &str);
    /// Clicks the status bar item in VS Code, or runs `command` in Neovim.
    fn click_status(&mut self, command: &str);
    /// Waits until the hover for the first block contains `text`.
    fn read_hover(&mut self, text: &str);
    /// Applies the first block's quick fix whose title starts with `title`.
    fn take_fix(&mut self, title: &str);
    /// Waits until `text` appears anywhere on the screen.
    fn wait_for(&mut self, text: &str);
    fn wait_until_gone(&mut self, text: &str);
    /// Restarts the language server.
    fn restart(&mut self);
}

/// Two clones of a repository with two applied stacks. `live/alerts` manages the topic `events`,
/// which `live/billing` reads. Both stacks manage the topic `oncall`, so it's a duplicate.
pub(super) struct WorkingDay {
    /// The user's fresh clone, which starts without any cached state.
    pub(super) own: Example,
    /// The clone in which a colleague applies and pushes changes.
    colleague: Example,
    /// Contains an untrusted repository, `other`, for which the user declines to fetch state.
    downloads: Example,
    /// The remote of both clones.
    _origin: Example,
    /// Holds the AWS credentials, and the answers that the user gives to fetch prompts.
    home: Example,
    /// The AWS emulator.
    cloud: Cloud,
    proxy: AwsProxy,
}

// Fragments of the messages to look for on the screen.
const FETCH_PROMPT: &str = "2 stacks have no cached state.";
const DUPLICATE: &str = "also managed by ";
/// The end of the warning about destroying a topic that `live/billing` reads. The start is left out
/// because the stack's name gains a repository prefix once a second repository is open.
const BREAKS_BILLING: &str = "live/billing` reads";

/// The file that the editor opens at startup. It declares the topic `events`.
pub(super) const FIRST_FILE: &str = "live/alerts/events.tf";

/// Returns a file with a `resource` or `data` block for an SNS topic. Deleting its first four lines
/// removes that block.
fn topic(keyword: &str, name: &str) -> String {
    formatdoc! {r#"
        {keyword} "aws_sns_topic" "{name}" {{
          name = "{name}"
        }}

        # The end.
    "#}
}

fn backend_and_provider(bucket: &str, stack: &str) -> String {
    formatdoc! {r#"
        terraform {{
          backend "s3" {{
            bucket         = "{bucket}"
            key            = "{stack}"
            region         = "eu-west-1"
            use_path_style = true
          }}
        }}
        provider "aws" {{
          region = "eu-west-1"
        }}
    "#}
}

/// Commits all files, and pushes the current branch.
fn push(clone: &Example) {
    git::commit_all(clone.root());
    git::run(clone.root(), "push origin HEAD");
}

/// Creates the untrusted repository `other`. Fetching its state would leave traces: requests for
/// the bucket `stranger`, and the file `ran`, which the fake `bin/terragrunt` creates.
fn download_other_repository() -> Example {
    let downloads = Example::empty();
    git::run(downloads.root(), "init other");
    for stack in ["a", "b"] {
        downloads.write(
            &format!("other/{stack}/stranger.tf"),
            backend_and_provider("stranger", stack),
        );
    }
    downloads.write("other/unit/terragrunt.hcl", "");
    downloads.write(
        "other/unit/main.tf",
        indoc! {r#"
            terraform {
              backend "http" {}
            }
        "#},
    );
    downloads.write(
        "bin/terragrunt",
        format!("#!/bin/sh\ntouch '{}'\n", downloads.path("ran").display()),
    );
    std::fs::set_permissions(
        downloads.path("bin/terragrunt"),
        std::fs::Permissions::from_mode(0o755),
    )
    .unwrap();
    downloads
}

impl WorkingDay {
    pub(super) fn new() -> Self {
        Tool::OpenTofu.require();
        cloud::require();
        let cloud = Cloud::start(Tool::OpenTofu);
        // Create the S3 bucket for the state.
        let bucket = ureq::put(format!("{}/states", cloud.address()));
        bucket.config().proxy(None).build().send_empty().unwrap();
        let [origin, colleague, own, home] = [(); 4].map(|()| Example::empty());
        git::run(origin.root(), "init --bare --initial-branch=main");
        let clone = format!("clone {} .", origin.root().display());
        git::run(colleague.root(), &clone);
        git::run(colleague.root(), "checkout -B main");
        colleague.write(".gitignore", ".terraform*\n");
        for (stack, keyword) in [("live/alerts", "resource"), ("live/billing", "data")] {
            colleague.write(
                &format!("{stack}/setup.tf"),
                backend_and_provider("states", stack),
            );
            colleague.write(&format!("{stack}/events.tf"), topic(keyword, "events"));
            cloud.run(&colleague.path(stack), &["init"]);
        }
        colleague.write("live/alerts/oncall.tf", topic("resource", "oncall"));
        colleague.write("live/billing/paging.tf", topic("resource", "oncall"));
        home.write(
            "keys",
            "[dev]\naws_access_key_id = test\naws_secret_access_key = test\n",
        );
        let proxy = AwsProxy::start(cloud.address());
        let day = Self {
            own,
            colleague,
            downloads: download_other_repository(),
            _origin: origin,
            home,
            cloud,
            proxy,
        };
        day.let_colleague_apply();
        git::run(day.own.root(), &clone);
        day
    }

    /// Applies both stacks in the colleague's clone, and pushes their configuration.
    fn let_colleague_apply(&self) {
        for stack in ["live/alerts", "live/billing"] {
            self.cloud.apply(&self.colleague.path(stack));
        }
        push(&self.colleague);
    }

    /// Returns the environment variables that the editor should pass to the server.
    pub(super) fn variables(&self) -> serde_json::Value {
        let directories = [
            self.downloads.path("bin").into_os_string(),
            Tool::OpenTofu.search_path().into(),
            super::path_with_server(),
        ];
        let path = directories.map(|it| it.into_string().unwrap()).join(":");
        serde_json::json!({
            "PATH": path,
            "AWS_PROFILE": "dev",
            "AWS_SHARED_CREDENTIALS_FILE": self.home.path("keys"),
            "AWS_ENDPOINT_URL": self.proxy.address,
            "AWS_EC2_METADATA_DISABLED": "true",
            "XDG_STATE_HOME": self.home.root(),
        })
    }

    /// Performs every step of the day in an editor, and checks what the screen shows.
    pub(super) fn play(&self, screen: &mut impl Screen) {
        // Deleting the topic `events` is reported before any state is fetched, without contacting
        // AWS.
        screen.wait_for(FETCH_PROMPT);
        screen.delete_first_lines(4);
        screen.wait_for(BREAKS_BILLING);
        screen.undo();
        screen.wait_until_gone(BREAKS_BILLING);
        assert_eq!(*self.proxy.requests.lock(), [""; 0], "AWS was contacted");

        // The user declines to fetch state for the untrusted repository.
        screen.open(self.downloads.path("other/a/stranger.tf").to_str().unwrap());
        screen.wait_for("In other, 3 stacks have no cached state.");
        screen.choose("Not for this repository", ":GantrycdFetch never");
        screen.wait_for("fetching is turned off for other");

        // Fetching state for the user's own repository reveals the duplicate. The ignore comment
        // suppresses it until that fix is undone.
        screen.open(FIRST_FILE);
        screen.choose("Fetch and keep current", ":GantrycdFetch keep");
        screen.wait_for("2 of 2 stacks refreshed");
        screen.open("live/alerts/oncall.tf");
        screen.wait_for(DUPLICATE);
        screen.read_hover("arn:aws:sns:eu-west-1:123456789012:oncall");
        screen.take_fix("Ignore aws_sns_topic.oncall");
        screen.wait_until_gone(DUPLICATE);
        screen.undo();
        screen.wait_for(DUPLICATE);

        self.resolve_duplicate_in_a_terminal(screen);
        self.pull_an_applied_change(screen);
        self.check_out_branch_with_unknown_backend(screen);

        // The credentials expire, so the next automatic fetch fails. A retry shows the reason, and
        // another one succeeds once they have been renewed.
        self.proxy.has_expired.store(true, Ordering::SeqCst);
        screen.wait_for("fetch failed");
        screen.click_status(":GantrycdRetry");
        screen.wait_for("Your AWS credentials have expired.");
        self.proxy.has_expired.store(false, Ordering::SeqCst);
        screen.choose("Retry", ":GantrycdRetry");
        screen.wait_until_gone("fetch failed");

        // Delete the cached state. After a restart, it is fetched without asking again, including
        // the topic `sales` that the colleague added.
        std::fs::remove_dir_all(self.own.path(".gantrycd/state/live")).unwrap();
        screen.restart();
        self.wait_for_cached_state("billing", "sales");
        screen.wait_until_gone(FETCH_PROMPT);

        // All day, nothing was fetched from the untrusted bucket, and Terragrunt never ran.
        let requests = self.proxy.requests.lock();
        assert!(
            !requests.iter().any(|it| it.contains("stranger")),
            "{requests:?}"
        );
        assert!(!self.downloads.path("ran").exists());
        // The user's refusal to fetch state for `other` was saved.
        let files = self
            .home
            .path("gantrycd-ls/repositories")
            .read_dir()
            .unwrap();
        let answers = String::from_iter(
            files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap()),
        );
        assert!(answers.contains(r#"/other","answer":"never""#), "{answers}");
    }

    /// Applies a `removed` block outside the editor, which must notice the new state by itself.
    fn resolve_duplicate_in_a_terminal(&self, screen: &mut impl Screen) {
        let billing = self.own.path("live/billing");
        self.cloud.run(&billing, &["init"]);
        let removed = indoc! {"
            removed {
              from = aws_sns_topic.oncall
              lifecycle {
                destroy = false
              }
            }
        "};
        self.own.write("live/billing/paging.tf", removed);
        self.cloud.apply(&billing);
        // Delete the `removed` block again. If the editor kept using the old state, it would now
        // warn that the topic is destroyed.
        self.own.remove("live/billing/paging.tf");
        let cached = || self.own.read(".gantrycd/state/live/billing.json");
        wait_until("the apply shows up", || !cached().contains("oncall"));
        screen.wait_until_gone(DUPLICATE);
        screen.wait_until_gone("The next apply");
        screen.wait_until_gone("Applying stack");
        push(&self.own);
    }

    /// Pulls a topic and its consumer, which the colleague has applied. The server must fetch their
    /// new state by itself, and warn when the user deletes the topic.
    fn pull_an_applied_change(&self, screen: &mut impl Screen) {
        git::run(self.colleague.root(), "pull --ff-only origin main");
        self.colleague
            .write("live/alerts/sales.tf", topic("resource", "sales"));
        self.colleague
            .write("live/billing/report.tf", topic("data", "sales"));
        self.let_colleague_apply();
        git::run(self.own.root(), "pull --ff-only");
        self.wait_for_cached_state("alerts", "sales");
        self.wait_for_cached_state("billing", "sales");
        screen.open("live/alerts/sales.tf");
        // The code lens names the consumer, prefixed with its repository now that two are open.
        let repository = self.own.root().file_name().unwrap().display();
        screen.wait_for(&format!("by {repository}/live/billing"));
        screen.delete_first_lines(4);
        screen.wait_for(BREAKS_BILLING);
        screen.undo();
        screen.wait_until_gone(BREAKS_BILLING);
    }

    /// Checks out a branch that adds a stack in another bucket, whose state must not be fetched
    /// automatically.
    fn check_out_branch_with_unknown_backend(&self, screen: &mut impl Screen) {
        git::run(self.colleague.root(), "checkout -b stranger");
        self.colleague
            .write("live/new/setup.tf", backend_and_provider("stranger", "new"));
        push(&self.colleague);
        git::run(self.own.root(), "fetch");
        git::run(self.own.root(), "checkout stranger");
        // The status counts the stacks whose state isn't fetched automatically.
        screen.wait_for("1 not kept current");
        git::run(self.own.root(), "checkout main");
        screen.wait_until_gone("not kept current");
    }

    /// Waits until the cached state of `live/{stack}` contains `text`.
    fn wait_for_cached_state(&self, stack: &str, text: &str) {
        let path = self.own.path(&format!(".gantrycd/state/live/{stack}.json"));
        let has_text = || std::fs::read_to_string(&path).is_ok_and(|it| it.contains(text));
        wait_until(&format!("the state of {stack} has {text}"), has_text);
    }
}

/// An HTTP proxy between the language server and the AWS emulator. It records each request line,
/// and rejects the credentials while `has_expired` is set.
struct AwsProxy {
    address: String,
    requests: Arc<Mutex<Vec<String>>>,
    has_expired: Arc<AtomicBool>,
}

impl AwsProxy {
    fn start(service: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let proxy = Self {
            address: format!("http://{}", listener.local_addr().unwrap()),
            requests: Arc::default(),
            has_expired: Arc::default(),
        };
        let (requests, has_expired) = (proxy.requests.clone(), proxy.has_expired.clone());
        let service = service.trim_start_matches("http://").to_owned();
        let forward = move |mut stream: TcpStream| -> io::Result<()> {
            let (mut reader, mut head) = (BufReader::new(stream.try_clone()?), String::new());
            // Read the request line and headers, up to the blank line.
            while reader.read_line(&mut head)? > "\r\n".len() {}
            requests
                .lock()
                .extend(head.lines().next().map(String::from));
            if has_expired.load(Ordering::SeqCst) {
                let error = "<Error><Code>ExpiredToken</Code><Message>The provided token has \
                             expired.</Message></Error>";
                // OpenTofu first sends a POST to STS, which wraps its errors differently from S3.
                let body = if head.starts_with("POST") {
                    format!("<ErrorResponse>{error}</ErrorResponse>")
                } else {
                    error.to_owned()
                };
                return write!(
                    stream,
                    "HTTP/1.1 400 X\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}",
                    body.len()
                );
            }
            // Allow only one request per connection, so that every request is recorded.
            let mut service = TcpStream::connect(&service)?;
            service.write_all(
                head.replacen("\r\n", "\r\nConnection: close\r\n", 1)
                    .as_bytes(),
            )?;
            let mut input = service.try_clone()?;
            thread::spawn(move || io::copy(&mut reader, &mut input));
            io::copy(&mut service, &mut stream)?;
            stream.shutdown(std::net::Shutdown::Both)
        };
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let forward = forward.clone();
                thread::spawn(move || forward(stream));
            }
        });
        proxy
    }
}
