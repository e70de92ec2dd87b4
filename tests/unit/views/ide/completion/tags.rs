use gantrycd_support::fixture::completions;

const REALM: &str = "gantrycd:resource-identity-realm";
const ID: &str = "gantrycd:resource-identity";

/// Stacks of three realms, of which two use one.
const REALMS: &str = r#"
#- r1/terraform.tfstate
aws_s3_bucket.b arn=arn:aws:s3:::b1 realm=live
#- r2/terraform.tfstate
aws_s3_bucket.b arn=arn:aws:s3:::b2 realm=live
#- r3/terraform.tfstate
aws_s3_bucket.b arn=arn:aws:s3:::b3 realm=dev
"#;

fn completions_of(text: &str) -> Vec<(String, String)> {
    let file = if text.contains("#- ") {
        ""
    } else {
        "#- a/main.tf\n"
    };
    completions(&format!("{REALMS}{file}{text}"))
}

/// The names that are offered at the cursor.
#[track_caller]
fn names(text: &str) -> Vec<String> {
    completions_of(text)
        .into_iter()
        .map(|(name, _)| name)
        .collect()
}

/// The line at the cursor after the user accepts the completion `name`.
#[track_caller]
fn chosen(text: &str, name: &str) -> String {
    let offered = completions_of(text);
    let mut chosen = offered.iter().filter(|completion| completion.0 == name);
    let (_, line) = chosen
        .next()
        .unwrap_or_else(|| panic!("{text}: {offered:#?}"));
    assert!(chosen.next().is_none(), "twice");
    line.clone()
}

/// A queue with these tags.
fn queue(tags: &str) -> String {
    format!("resource \"aws_sqs_queue\" \"q\" {{\n  tags = {tags}\n}}\n")
}

#[test]
fn the_two_keys_in_tags() {
    for tags in [
        "{ $0 }",
        "{$0}",
        "{\n    $0\n  }",
        "{ gan$0 }",
        "{ \"gan$0\" }",
        "{ \"$0\" = \"x\" }",
        "{\n    Name = \"x\"\n    gan$0\n  }",
        "{ Name = \"x\", gan$0 }",
        "{ gan$0, Name = \"x\" }",
        "{ gan$0 Name = \"x\" }",
        "{ gan$0 : \"x\" }",
        "merge(local.common, { gan$0 })",
        "merge({ gan$0 }, var.more)",
        "true ? { gan$0 } : {}",
        "tomap({ gan$0 })",
        "({ gan$0 })",
    ] {
        let text = queue(tags)
            + "locals {\n  common = {}\n}\nvariable \"more\" {\n  type = map(string)\n}\n";
        assert_eq!(names(&text), [REALM, ID], "{text}");
    }
    // a tag that the map already has is not offered again
    for key in [REALM, ID] {
        let other = if key == ID { REALM } else { ID };
        let text = queue(&format!("{{\n    \"{key}\" = \"x\"\n    $0\n  }}"));
        assert_eq!(names(&text), [other]);
        let text = queue(&format!("{{\n    $0\n    \"{key}\" : \"x\"\n  }}"));
        assert_eq!(names(&text), [other]);
    }
    assert_eq!(
        names(&queue(&format!("{{ \"{REALM}$0\" = \"x\" }}"))),
        [REALM]
    );
}

#[test]
fn an_existing_part_of_a_key_is_kept() {
    let line = |tags: &str| chosen(&queue(tags), REALM);
    let key = "\"gantrycd:resource-identity-realm\"";
    assert_eq!(line("{ gan$0 }"), format!("  tags = {{ {key} =  }}"));
    assert_eq!(line("{ $0 }"), format!("  tags = {{ {key} =  }}"));
    assert_eq!(
        line("{ gan$0 = \"x\" }"),
        format!("  tags = {{ {key} = \"x\" }}")
    );
    assert_eq!(
        line("{ gan$0: \"x\" }"),
        format!("  tags = {{ {key}: \"x\" }}")
    );
    assert_eq!(line("{ \"gan$0\" }"), format!("  tags = {{ {key} }}"));
    assert_eq!(
        line("{ \"gan$0try\" = 1 }"),
        format!("  tags = {{ {key} = 1 }}")
    );
    assert_eq!(line("{ \"gan$0 }"), format!("  tags = {{ {key} =  }}"));
    assert_eq!(line("{\n    \"gan$0\n  }"), format!("    {key} = "));
    assert_eq!(
        line("{\n    é = 1, \"gan$0\n  }"),
        format!("    é = 1, {key} = ")
    );
}

#[test]
fn keys_are_offered_wherever_they_reach_tags() {
    let uses = queue("merge(local.common, { Name = \"q\" })");
    for text in [
        format!("locals {{\n  common = {{ gan$0 }}\n}}\n{uses}"),
        format!("locals {{\n  common = merge(local.more, {{}})\n  more = {{\n    gan$0\n  }}\n}}\n\
                 {uses}"),
        format!("locals {{\n  all = {{ sqs = {{ gan$0 }} }}\n  common = local.all.sqs\n}}\n{uses}"),
        format!("variable \"t\" {{\n  default = {{ gan$0 }}\n}}\nlocals {{\n  common = var.t\n}}\n\
                 {uses}"),
        format!("locals {{\n  common = {{ for k, v in {{ gan$0 }} : k => v }}\n}}\n{uses}"),
        // each instance has its own tags
        "locals {\n  queues = {\n    a = { tags = { gan$0 } }\n  }\n}\nresource \"aws_sqs_queue\" \
         \"q\" {\n  for_each = local.queues\n  tags = each.value.tags\n}\n"
            .to_owned(),
        "provider \"aws\" {\n  default_tags {\n    tags = { gan$0 }\n  }\n}\n".to_owned(),
        "provider \"aws\" {\n  default_tags {\n    tags = local.t\n  }\n}\nlocals {\n  t = { gan$0 \
         }\n}\n"
            .to_owned(),
        // tags that pass through a module's variable, a module's output or a variable file
        "module \"m\" {\n  source = \"../m\"\n  tags = { gan$0 }\n}\n#- m/main.tf\nvariable \
         \"tags\" {}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = var.tags\n}\n"
            .to_owned(),
        "module \"m\" {\n  source = \"../m\"\n}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = \
         module.m.tags\n}\n#- m/main.tf\noutput \"tags\" {\n  value = { gan$0 }\n}\n"
            .to_owned(),
        "variable \"tags\" {}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = var.tags\n}\n\
         #- a/terraform.tfvars\ntags = { gan$0 }\n"
            .to_owned(),
        "variable \"tags\" {}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = var.tags\n}\n\
         #- a/x.auto.tfvars\ntags = {\n  \"gan$0"
            .to_owned(),
    ] {
        let text = format!("#- a/main.tf\n{text}");
        assert_eq!(names(&text), [REALM, ID], "{text}");
    }
}

#[test]
fn no_keys_where_they_reach_no_tags() {
    for text in [
        "$0",
        "gan$0",
        "locals {\n  gan$0\n}\n",
        // no resource uses these tags
        "locals {\n  common = { gan$0 }\n}\n",
        "locals {\n  common = { other = { gan$0 } }\n}\nresource \"aws_sqs_queue\" \"q\" {\n  tags \
         = local.common\n}\n",
        "locals {\n  common = { gan$0 }\n}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = { Name = \
         local.common.Name }\n}\n",
        // untaggable, not supported, no tags
        "resource \"aws_kms_alias\" \"k\" {\n  tags = { gan$0 }\n}\n",
        "resource \"aws_autoscaling_group\" \"g\" {\n  tags = { gan$0 }\n}\n",
        "resource \"aws_inspector_resource_group\" \"g\" {\n  tags = { gan$0 }\n}\n",
        "resource \"aws_unheard_of\" \"g\" {\n  tags = { gan$0 }\n}\n",
        "resource \"oracle_storage_bucket\" \"g\" {\n  labels = { gan$0 }\n}\n",
        "resource \"azuread_storage_account\" \"g\" {\n  tags = { gan$0 }\n}\n",
        "terraform {\n  required_providers {\n    aws = { source = \"acme/aws\" }\n  }\n}\n\
         resource \"aws_sqs_queue\" \"q\" {\n  tags = { gan$0 }\n}\n",
        "provider \"oracle\" {\n  default_tags {\n    tags = { gan$0 }\n  }\n}\n",
        "data \"aws_vpc\" \"v\" {\n  tags = { gan$0 }\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  redrive = { gan$0 }\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = gan$0\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = [gan$0]\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags {\n    gan$0\n  }\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = { Name = gan$0 }\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = { Name = \"gan$0\" }\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = { Na$0 }\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = { (gan$0) = 1 }\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = { $0\"x\" = 1 }\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = { for k, v in { gan$0 } : k => v if k == \
         \"x\" }\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = { # gantrycd:$0\n  }\n}\n",
        // it is unknown which of the two maps sets the tag
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = merge({ gan$0 }, data.x.y.tags)\n}\n",
        // the variable's type has no such attribute, so Terraform drops the tag
        "variable \"t\" {\n  type = object({ Name = string })\n  default = { gan$0 }\n}\nresource \
         \"aws_sqs_queue\" \"q\" {\n  tags = var.t\n}\n",
        // a variable file that Terraform does not load automatically, and a downloaded module
        "#- a/main.tf\nvariable \"tags\" {}\nresource \"aws_sqs_queue\" \"q\" {\n  tags = \
         var.tags\n}\n#- a/x.tfvars\ntags = { gan$0 }\n",
        "#- a/main.tf\nmodule \"m\" {\n  source = \"acme/m/aws\"\n}\n#- \
         a/.terraform/modules/modules.json\n{\"Modules\": [{\"Key\": \"m\", \"Source\": \
         \"registry.terraform.io/acme/m/aws\", \"Dir\": \".terraform/modules/m\"}]}\n#- \
         a/.terraform/modules/m/main.tf\nresource \"aws_sqs_queue\" \"q\" {\n  tags = { gan$0 }\n\
         }\n",
    ] {
        assert_eq!(names(text), [""; 0], "{text}");
    }
}

#[test]
fn realms_in_use_and_how_many_use_them() {
    let realm = |value: &str| queue(&format!("{{ \"{REALM}\" = {value} }}"));
    for value in ["\"$0\"", "\"li$0\"", "\"$0", "\"de$0v\"", "$0"] {
        assert_eq!(names(&realm(value)), ["live", "dev"], "{value}");
    }
    assert_eq!(
        names(&queue(&format!("{{ \"{REALM}\": \"$0\" }}"))),
        ["live", "dev"]
    );
    assert_eq!(
        chosen(&realm("\"li$0\""), "live"),
        format!("  tags = {{ \"{REALM}\" = \"live\" }}")
    );
    assert_eq!(
        chosen(&realm("\"li$0x\""), "live"),
        format!("  tags = {{ \"{REALM}\" = \"live\" }}")
    );
    assert_eq!(
        chosen(&realm("\"li$0"), "live"),
        format!("  tags = {{ \"{REALM}\" = \"live\" }}")
    );
    assert_eq!(
        chosen(&realm("$0"), "live"),
        format!("  tags = {{ \"{REALM}\" = \"live\" }}")
    );
    // a word without quotes is the start of a reference
    assert_eq!(names(&realm("li$0")), [""; 0]);
    assert_eq!(names(&realm("local.li$0")), [""; 0]);
    assert_eq!(names(&realm("\"${li$0}\"")), [""; 0]);
    // no values for other tags, or for maps that do not reach any tags
    assert_eq!(names(&queue("{ \"Name\" = \"$0\" }")), [""; 0]);
    assert_eq!(
        names(&format!(
            "locals {{\n  x = {{ \"{REALM}\" = \"$0\" }}\n}}\n"
        )),
        [""; 0]
    );
    // a half-typed realm is not offered, unless another stack uses it
    let row = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";
    let applied = |value: &str| {
        let text = realm(value);
        format!("#- a/terraform.tfstate\n{row}\n#- a/main.tf\n{text}")
    };
    assert_eq!(names(&applied("\"deve$0\"")), ["live", "dev"]);
    assert_eq!(names(&applied("\"dev$0\"")), ["dev", "live"]);
}

#[test]
fn the_opt_out_and_what_it_means() {
    let id = |value: &str| format!("{{ \"{ID}\" = {value} }}");
    for value in ["\"$0\"", "\"nu$0", "$0", "nu$0"] {
        let tags = id(value);
        assert_eq!(names(&queue(&tags)), ["null"], "{value}");
        let line = chosen(&queue(&tags), "null");
        assert_eq!(
            line,
            format!("  tags = {{ \"{ID}\" = \"null\" }}"),
            "{value}"
        );
    }
    let default = |tags: &str| {
        format!("provider \"aws\" {{\n  default_tags {{\n    tags = {tags}\n  }}\n}}\n")
    };
    assert_eq!(names(&default(&id("\"$0\""))), ["null"]);
    assert_eq!(
        names(&default(&format!("{{ \"{REALM}\" = \"$0\" }}"))),
        ["live", "dev"]
    );
}

/// While the user types, quotes and brackets may not be closed yet.
#[test]
fn every_typed_prefix_is_completed() {
    let before = [
        "resource \"aws_sqs_queue\" \"q\" {\n  name = \"q\"\n  tags = { ",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = {\n    Name = \"x\"\n    ",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = merge(local.c, {\n    ",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = local.t\n}\nlocals {\n  t = {\n    ",
        "provider \"aws\" {\n  default_tags {\n    tags = { ",
    ];
    let behind = [
        "",
        "\n",
        "\n}\n",
        " }\n}\n",
        "\n  }\n}\n",
        "\n\nresource \"aws_s3_bucket\" \"other\" {\n  bucket = \"b\"\n}\n",
        "\n    Other = \"y\"\n  }\n}\n",
    ];
    for before in before {
        // every prefix, each with a different text behind it
        let mut behind = behind.iter().cycle();
        for quote in ["", "\""] {
            let longest = if quote.is_empty() { "gantrycd" } else { REALM };
            for length in 0..=longest.len() {
                let behind = behind.next().unwrap();
                let text = format!("{before}{quote}{}$0{behind}", &REALM[..length]);
                let names = names(&text);
                assert!(
                    names.iter().any(|label| label == REALM),
                    "{text}: {names:?}"
                );
                let count = if length > ID.len() { 1 } else { 2 };
                assert_eq!(names.len(), count, "{text}");
            }
        }
        for (value, behind) in ["", "l", "li", "liv"].iter().zip(behind) {
            let text = format!("{before}\"{REALM}\" = \"{value}$0{behind}");
            assert_eq!(names(&text), ["live", "dev"], "{text}");
        }
    }
}
