//! Tests whether the next apply keeps, replaces, destroys or forgets an existing object. To
//! *forget* is to remove it from the state without destroying it. The two *tools*, OpenTofu and
//! Terraform, sometimes differ.
//!
//! In a fixture, `#- path` starts a file, and each line of a state is a resource address followed
//! by its attributes (`arn=…` or `.NAME=…`). `tainted` and `deposed=` mark the instance
//! accordingly. A bare `skip_destroy` is how OpenTofu records `destroy = false` in the state,
//! whereas `.skip_destroy=` is an ordinary attribute that some providers define.

use gantrycd_plan::Action;
use gantrycd_plan::Action::{Destroy, Forget, Keep, Replace, Unknown};
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const TOFU: &str = "#- .opentofu-version\n1.12.6\n";
const TERRAFORM: &str = "#- .terraform-version\n1.11.4\n";
const MIRROR: &str = "mirror.example/hashicorp/aws";
const QUEUE: &str = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";

/// Returns the predicted action for the first resource in `state` as `[under OpenTofu, under
/// Terraform, if the tool is unknown]`. The configuration can call `./m`, a module with one queue.
fn actions_by_tool(configuration: &str, state: &str) -> [Action; 3] {
    // The state would reveal the tool if its provider came from a public registry.
    let mirrored = state.lines().map(|it| format!("{it} provider={MIRROR}\n"));
    let mirrored = String::from_iter(mirrored);
    [(TOFU, state), (TERRAFORM, state), ("", &mirrored)].map(|(tool, state)| {
        let stack = formatdoc! {"
            #- main.tf
            {configuration}
            #- terraform.tfstate
            {state}
        "};
        let module = "#- m/main.tf\nresource \"aws_sqs_queue\" \"q\" {}\n";
        let snapshot = Fixture::new(&[tool, &stack, module].concat()).snapshot();
        snapshot.stacks.plan_at(0).rows[0].change.action
    })
}

/// Returns the block for [`QUEUE`] with this body.
fn queue(content: &str) -> String {
    formatdoc! {r#"
        resource "aws_sqs_queue" "q" {{
          {content}
        }}"#}
}

/// Returns a `removed` block for [`QUEUE`] that contains `lifecycle`.
fn removed(lifecycle: &str) -> String {
    formatdoc! {"
        removed {{
          from = aws_sqs_queue.q
          {lifecycle}
        }}"}
}

/// A configuration that doesn't declare the queue.
const NO_BLOCK: &str = "locals {}";
const PREVENT_DESTROY: &str = "lifecycle {\n    prevent_destroy = true\n  }";
const DESTROY_FALSE: &str = "lifecycle {\n    destroy = false\n  }";
const DESTROY_TRUE: &str = "lifecycle {\n    destroy = true\n  }";

#[test]
fn tainted_resource_is_replaced_unless_its_lifecycle_protects_it() {
    let tainted = format!("{QUEUE} tainted");
    for (configuration, state, expected) in [
        (queue(""), QUEUE, Keep),
        (queue(""), &tainted, Replace),
        // The plan fails, so the object stays.
        (queue(PREVENT_DESTROY), &tainted, Keep),
        (queue(DESTROY_FALSE), &tainted, Forget),
        // The block no longer has `destroy = false`.
        (queue(""), &format!("{tainted} skip_destroy"), Replace),
    ] {
        assert_eq!(
            actions_by_tool(&configuration, state),
            [expected; 3],
            "{configuration}\n{state}"
        );
    }
}

#[test]
fn instance_dropped_from_the_configuration_is_destroyed_unless_protected() {
    let keyed = r#"aws_sqs_queue.q["b"] arn=arn:aws:sqs:eu-west-1:111122223333:q"#;
    let in_module = format!("module.m.{QUEUE}");
    for (configuration, state, expected) in [
        (NO_BLOCK.to_owned(), QUEUE, Destroy),
        (NO_BLOCK.to_owned(), &in_module, Destroy),
        (
            indoc! {r#"
                module "m" {
                  source = "./m"
                  count = 0
                }"#}
            .to_owned(),
            &in_module,
            Destroy,
        ),
        (queue("count = 0"), QUEUE, Destroy),
        (queue(r#"for_each = toset(["a"])"#), keyed, Destroy),
        (queue("for_each = var.unknown"), keyed, Unknown),
        (
            queue(&format!("count = 0\n  {PREVENT_DESTROY}")),
            QUEUE,
            Keep,
        ),
        (
            queue(&format!("count = 0\n  {DESTROY_FALSE}")),
            QUEUE,
            Forget,
        ),
        // A syntax error may hide the block.
        (r#"resource "aws_sqs_queue" {"#.to_owned(), QUEUE, Unknown),
    ] {
        assert_eq!(
            actions_by_tool(&configuration, state),
            [expected; 3],
            "{configuration}\n{state}"
        );
    }
}

/// Terraform follows whichever block keeps the object.
#[test]
fn opentofu_follows_the_last_of_two_conflicting_removed_blocks() {
    // One block destroys all of `module.m`, and the other forgets `module.m.aws_sqs_queue.q`.
    let module = removed(DESTROY_TRUE).replace("aws_sqs_queue.q", "module.m");
    let resource = removed(DESTROY_FALSE).replace("aws_", "module.m.aws_");
    let state = format!("module.m.{QUEUE}");
    assert_eq!(
        actions_by_tool(&format!("{module}\n{resource}"), &state),
        [Forget; 3]
    );
    assert_eq!(
        actions_by_tool(&format!("{resource}\n{module}"), &state),
        [Destroy, Forget, Forget]
    );
}

#[test]
fn no_replacement_is_predicted_if_another_tfvars_file_may_override_the_name() {
    let stack = queue("name = var.name")
        + indoc! {r#"

            variable "name" {}
            #- a/terraform.tfvars
            name = "new""#};
    // The queue is called `q` in the state, so `new` would replace it. However, `prod.tfvars` could
    // be passed to any stack with `-var-file`. Each case is the content of that file, and the
    // action.
    for (more, expected) in [
        ("other = 1", Replace),
        ("name = 1", Keep),
        // `gantrycd.hcl` removes the doubt, by setting the variable or listing the stack's files.
        (
            indoc! {r#"
                name = 1
                #- gantrycd.hcl
                variables = { name = "new" }"#},
            Replace,
        ),
        (
            indoc! {r#"
                name = 1
                #- gantrycd.hcl
                stack "a" { var_files = [] }"#},
            Replace,
        ),
    ] {
        let files = formatdoc! {"
            #- a/main.tf
            {stack}
            #- a/terraform.tfstate
            {QUEUE}
            #- prod.tfvars
            {more}
        "};
        assert_eq!(
            Fixture::new(&files).snapshot().stacks.plan_at(0).rows[0]
                .change
                .action,
            expected,
            "{more}"
        );
    }
}

#[test]
fn removal_is_uncertain_if_count_reads_a_bool_tag_that_may_be_stored_as_a_string() {
    // The provider may store the bool `true` as `"true"`, whereas a string stays as it is.
    for (tag, expected) in [("true", Unknown), ("\"no\"", Destroy)] {
        let vpc = format!("\nresource \"aws_vpc\" \"v\" {{ tags = {{ on = {tag} }} }}");
        let configuration = queue(r#"count = aws_vpc.v.tags.on == "true" ? 1 : 0"#) + &vpc;
        assert_eq!(actions_by_tool(&configuration, QUEUE), [expected; 3]);
    }
}

#[test]
fn arn_in_an_unexpected_format_is_not_evidence_of_a_rename() {
    let trail = indoc! {r#"
        resource "aws_cloudtrail" "t" {
          name = "new"
        }"#};
    // A trail's ARN should end in `trail/NAME`, so no name can be read from the second one.
    for (name, expected) in [("trail/old", Replace), ("cloudtrail/new", Keep)] {
        let state =
            format!("aws_cloudtrail.t arn=arn:aws:cloudtrail:eu-west-1:111122223333:{name}");
        assert_eq!(actions_by_tool(trail, &state), [expected; 3]);
    }
}

#[test]
fn object_is_forgotten_if_an_attribute_such_as_skip_destroy_disables_its_deletion() {
    // The queue's block has been deleted, so only the attribute in the state can protect it.
    for (argument, expected) in [
        ("skip_destroy=true", Forget),
        ("skip_destroy=false", Destroy),
        ("deletion_policy=ABANDON", Forget),
        ("deletion_policy=DELETE", Destroy),
        ("disable_on_destroy=false", Forget),
        ("disable_on_destroy=true", Destroy),
    ] {
        assert_eq!(
            actions_by_tool("", &format!("{QUEUE} .{argument}")),
            [expected; 3],
            "{argument}"
        );
    }
}

#[test]
fn removal_is_uncertain_if_an_encrypted_file_could_declare_the_resource() {
    // `secret.tf` starts like a file that git-crypt has encrypted.
    for configuration in [queue("count = 0"), String::new()] {
        let configuration = configuration + "\n#- secret.tf\n\0GITCRYPT\0";
        assert_eq!(actions_by_tool(&configuration, QUEUE), [Unknown; 3]);
    }
}

#[test]
#[cfg(unix)]
fn removal_is_uncertain_if_a_broken_symlink_could_declare_the_resource() {
    // `.#main.tf` is an Emacs lock file, which Terraform ignores.
    for (link, expected) in [("shared.tf", Unknown), (".#main.tf", Destroy)] {
        let fixture = Fixture::new(&formatdoc! {"
            #- main.tf
            #- terraform.tfstate
            {QUEUE}
        "});
        std::os::unix::fs::symlink("submodule/shared.tf", fixture.path(link)).unwrap();
        assert_eq!(
            fixture.snapshot().stacks.plan_at(0).rows[0].change.action,
            expected
        );
    }
}

#[test]
fn adding_count_to_a_module_keeps_its_objects_in_opentofu_only_if_it_has_direct_resources() {
    let calls = indoc! {r#"
        module "outer" {
          source = "./outer"
          count = 1
        }
        #- outer/main.tf
        module "m" {
          source = "../m"
        }"#};
    // The call gained `count`, but the state has no index yet. Unless the module is implicitly
    // moved to `[0]`, the queue in its child module is destroyed.
    let inner = format!("module.outer.module.m.{QUEUE}");
    assert_eq!(actions_by_tool(calls, &inner), [Destroy; 3]);
    let with_own_resource = format!("{inner}\nmodule.outer.data.aws_region.r");
    assert_eq!(
        actions_by_tool(calls, &with_own_resource),
        [Keep, Destroy, Unknown]
    );
}

#[test]
fn deposed_objects_are_destroyed_even_with_prevent_destroy() {
    let deposed = format!("{QUEUE} deposed=abcd1234");
    for (configuration, expected) in [
        (queue(""), Destroy),
        (queue(PREVENT_DESTROY), Destroy),
        (queue(DESTROY_FALSE), Forget),
        (removed(DESTROY_FALSE), Forget),
        (NO_BLOCK.to_owned(), Destroy),
    ] {
        assert_eq!(
            actions_by_tool(&configuration, &deposed),
            [expected; 3],
            "{configuration}"
        );
    }
}

#[test]
fn registry_in_the_state_shows_the_tool_if_no_file_does() {
    for (registry, expected) in [("opentofu.org", Forget), ("terraform.io", Destroy)] {
        let fixture = Fixture::new(&formatdoc! {"
            #- main.tf
            {}
            #- terraform.tfstate
            {QUEUE} provider=registry.{registry}/hashicorp/aws
        ", removed("")});
        let action = fixture.snapshot().stacks.plan_at(0).rows[0].change.action;
        assert_eq!(action, expected);
    }
}

#[test]
fn opentofu_and_terraform_differ_on_bare_removed_blocks_and_skip_destroy() {
    let protected = format!("{QUEUE} skip_destroy");
    for (configuration, state, expected) in [
        (removed(""), QUEUE, [Forget, Destroy, Unknown]),
        (removed(DESTROY_FALSE), QUEUE, [Forget; 3]),
        (removed(DESTROY_TRUE), QUEUE, [Destroy; 3]),
        // A `removed` block overrides `skip_destroy`. Without one, only OpenTofu honors it.
        (removed(DESTROY_TRUE), &protected, [Destroy; 3]),
        (NO_BLOCK.to_owned(), &protected, [Forget, Destroy, Unknown]),
        (queue("count = 0"), &protected, [Forget, Destroy, Unknown]),
    ] {
        assert_eq!(
            actions_by_tool(&configuration, state),
            expected,
            "{configuration}\n{state}"
        );
    }
}

/// The action reveals the tool: given a `removed` block without `lifecycle`, OpenTofu forgets the
/// object and Terraform destroys it.
#[test]
fn opentofu_or_terraform_is_detected_from_settings_and_the_lock_file() {
    let stack = formatdoc! {"
        #- main.tf
        {}
        #- terraform.tfstate
        {QUEUE}
    ", removed("")};
    for (file, expected) in [
        (
            indoc! {r#"
                #- gantrycd.hcl
                states {
                  tool = "tofu"
                }
            "#},
            Forget,
        ),
        (
            indoc! {r#"
                #- gantrycd.hcl
                stack "." {
                  tool = "terraform"
                }
            "#},
            Destroy,
        ),
        (
            indoc! {r#"
                #- .terraform.lock.hcl
                provider "registry.opentofu.org/hashicorp/aws" {
                }
            "#},
            Forget,
        ),
    ] {
        let snapshot = Fixture::new(&[file, &stack].concat()).snapshot();
        assert_eq!(
            snapshot.stacks.plan_at(0).rows[0].change.action,
            expected,
            "{file}"
        );
    }
}

#[test]
fn only_opentofu_honors_lifecycle_destroy_false_in_an_override_file() {
    let configuration = indoc! {r#"
        resource "aws_sqs_queue" "q" {
          count = 0
        }
        #- override.tf
        resource "aws_sqs_queue" "q" {
          lifecycle { destroy = false }
        }"#};
    // The state has the instance `aws_sqs_queue.q[0]`.
    let state = QUEUE.replacen(".q ", ".q[0] ", 1);
    assert_eq!(
        actions_by_tool(configuration, &state),
        [Forget, Destroy, Unknown]
    );
}
