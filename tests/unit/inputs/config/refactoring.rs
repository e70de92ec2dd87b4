//! Tests for interpreting the addresses in `moved`, `removed` and `import` blocks. The addresses
//! use `x` and `y` as resource types, and `block_module` is the module instance that contains the
//! block (empty for the root module).

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Source;
use gantrycd_identity::{Address, ModulePath};
use gantrycd_inputs::config::{BlockRef, ConfigFile, MoveEndpoint, MovedBlock};
use indoc::formatdoc;

/// Parses `text` as a file called `name`, and returns its first block.
fn block(name: &str, text: &str) -> BlockRef {
    let file = Arc::new(ConfigFile::parse(Path::new(name).into(), Source::new(text)));
    let first = file.block_ids().next().unwrap();
    BlockRef::new(&file, first)
}

fn moved(from: &str, to: &str) -> MovedBlock {
    let text = formatdoc! {"
        moved {{
          from = {from}
          to = {to}
        }}
    "};
    MovedBlock::from_block(&block("main.tf", &text)).unwrap_or_else(|| panic!("{text}"))
}

/// Parses the address in a `from` or `to` argument.
fn endpoint(text: &str) -> Option<MoveEndpoint> {
    let block = block(
        "main.tf",
        &formatdoc! {"
            removed {{
              from = {text}
            }}
        "},
    );
    MoveEndpoint::from_expression(block.body().attribute("from")?)
}

/// Parses the address of a module instance, such as `module.m[0]`.
fn module_path(text: &str) -> ModulePath {
    match text {
        "" => ModulePath::default(),
        text => Address::parse(&format!("{text}.x.y")).unwrap().module,
    }
}

/// Returns where a `moved` block in `block_module` moves `address`, or `None` if it doesn't apply.
fn address_after_move(block_module: &str, from: &str, to: &str, address: &str) -> Option<String> {
    let address = Address::parse(address).unwrap_or_else(|| panic!("{address}"));
    let to = moved(from, to).apply(&module_path(block_module), &address)?;
    Some(to.to_string())
}

/// Each case is the block's module, its `from` and `to`, and an address before and after the move.
/// `tests/real/tools/terraform/moved.rs` compares these moves with Terraform.
#[test]
fn moved_block_rewrites_matching_addresses() {
    let moves = [
        // When a whole resource moves, every instance keeps its key.
        ("", "x.a", "x.b", "x.a", "x.b"),
        ("", "x.a", "x.b", "x.a[1]", "x.b[1]"),
        ("", "x.a", "x.b", r#"x.a["k"]"#, r#"x.b["k"]"#),
        ("", "x.a", "y.b", "x.a[1]", "y.b[1]"),
        // If either side has a key, both sides refer to a single instance.
        ("", "x.a", "x.a[0]", "x.a", "x.a[0]"),
        ("", "x.a[0]", "x.a", "x.a[0]", "x.a"),
        ("", "x.a[0]", r#"x.a["k"]"#, "x.a[0]", r#"x.a["k"]"#),
        (
            "",
            r#"x.a["k"]"#,
            r#"x.b["l"]"#,
            r#"x.a["k"]"#,
            r#"x.b["l"]"#,
        ),
        // Resources can move into, out of and between modules.
        ("", "x.a", "module.m.x.a", "x.a[1]", "module.m.x.a[1]"),
        ("", "x.a", "module.m[1].x.b", "x.a", "module.m[1].x.b"),
        ("", "module.m.x.a", "x.b", "module.m.x.a", "x.b"),
        (
            "",
            r#"module.m["k"].x.a"#,
            r#"x.b["k"]"#,
            r#"module.m["k"].x.a"#,
            r#"x.b["k"]"#,
        ),
        (
            "",
            "module.m.x.a",
            "module.n.module.o.x.a",
            "module.m.x.a",
            "module.n.module.o.x.a",
        ),
        // A module moves with all of its resources.
        (
            "",
            "module.m",
            "module.n",
            "module.m.x.a[0]",
            "module.n.x.a[0]",
        ),
        (
            "",
            "module.m",
            "module.n",
            "module.m[1].x.a",
            "module.n[1].x.a",
        ),
        (
            "",
            "module.m",
            "module.n",
            "module.m.module.o[2].x.a",
            "module.n.module.o[2].x.a",
        ),
        (
            "",
            "module.m",
            "module.m[0]",
            "module.m.x.a",
            "module.m[0].x.a",
        ),
        (
            "",
            "module.m[1]",
            "module.m",
            "module.m[1].x.a",
            "module.m.x.a",
        ),
        (
            "",
            "module.m[1]",
            r#"module.m["k"]"#,
            "module.m[1].x.a",
            r#"module.m["k"].x.a"#,
        ),
        (
            "",
            "module.m",
            "module.n.module.o",
            "module.m[1].x.a",
            "module.n.module.o[1].x.a",
        ),
        (
            "",
            "module.m.module.o",
            "module.o",
            "module.m.module.o.x.a",
            "module.o.x.a",
        ),
        // A block in a child module is relative to each instance of that module.
        ("module.i", "x.a", "x.b", "module.i.x.a", "module.i.x.b"),
        (
            "module.i[1]",
            "x.a",
            "x.b",
            "module.i[1].x.a",
            "module.i[1].x.b",
        ),
        (
            "module.i[1]",
            "module.m",
            "module.n[0]",
            "module.i[1].module.m.x.a",
            "module.i[1].module.n[0].x.a",
        ),
    ];
    for (block_module, from, to, address, expected) in moves {
        let moved = address_after_move(block_module, from, to, address);
        assert_eq!(
            moved.as_deref(),
            Some(expected),
            "{from} to {to}: {address}"
        );
    }
}

/// Each case is the block's module, its `from` and `to`, and an address that stays the same.
#[test]
fn moved_block_ignores_addresses_that_do_not_match_its_from_argument() {
    let stays = [
        // The name, type, mode or module differs.
        ("", "x.a", "x.b", "x.c"),
        ("", "x.a", "x.b", "y.a"),
        ("", "x.a", "x.b", "data.x.a"),
        ("", "x.a", "x.b", "module.m.x.a"),
        ("module.i", "x.a", "x.b", "x.a"),
        ("module.i[0]", "x.a", "x.b", "module.i[1].x.a"),
        // If one side has a key, the other side only matches the instance without a key.
        ("", "x.a", "x.a[0]", "x.a[1]"),
        ("", "x.a", r#"x.b["k"]"#, "x.a[0]"),
        ("", "x.a[0]", "x.b", "x.a"),
        ("", "module.m", r#"module.m["k"]"#, "module.m[0].x.a"),
        // Only the last step of an address can stand for all instances. An earlier `module.m`
        // doesn't match `module.m[0]`.
        ("", "module.m.x.a", "module.n.x.a", "module.m[0].x.a"),
        ("", "module.m.x.a", "x.a", "module.m[0].x.a"),
        (
            "",
            "module.m.module.o",
            "module.n.module.o",
            "module.m[0].module.o.x.a",
        ),
        ("", "module.m", "module.n", "module.mm.x.a"),
        ("", "module.m", "module.n", "x.m"),
        // Terraform rejects a move from a module to a resource.
        ("", "module.m", "x.a", "module.m.x.a"),
    ];
    for (block_module, from, to, address) in stays {
        assert_eq!(
            address_after_move(block_module, from, to, address),
            None,
            "{from} to {to}: {address}"
        );
    }
}

/// Each case is a `removed` block's `from`, the module that contains the block, and an address.
#[test]
fn removed_block_covers_all_instances_of_its_resource_or_module_and_nothing_else() {
    let covers = |from: &str, block_module: &str, address: &str| {
        endpoint(from).unwrap().covers(
            &module_path(block_module),
            &Address::parse(address).unwrap(),
        )
    };
    // The block removes these addresses.
    for (from, block_module, address) in [
        ("x.a", "", "x.a"),
        ("x.a", "", "x.a[1]"),
        ("x.a", "", r#"x.a["k"]"#),
        ("module.m", "", "module.m.x.a"),
        ("module.m", "", "module.m[0].module.o.x.a[1]"),
        ("module.m.x.a", "", "module.m[0].x.a"),
        ("x.a", "module.i[1]", "module.i[1].x.a"),
        ("data.x.a", "", "data.x.a"),
    ] {
        assert!(covers(from, block_module, address), "{from} {address}");
    }
    // It leaves these alone, because their name, type, mode, module or key differs.
    for (from, block_module, address) in [
        ("x.a", "", "x.b"),
        ("x.a", "", "y.a"),
        ("x.a", "", "data.x.a"),
        ("x.a", "", "module.m.x.a"),
        ("module.m", "", "module.n.x.a"),
        ("module.m", "", "x.m"),
        ("module.m.x.a", "", "module.m.module.o.x.a"),
        ("x.a", "module.i", "x.a"),
        ("x.a", "module.i[1]", "module.i[0].x.a"),
        ("x.a[0]", "", "x.a[1]"),
    ] {
        assert!(!covers(from, block_module, address), "{from} {address}");
    }
}

/// Each case is the block's `to`, its module, and the absolute address that it imports to.
#[test]
fn import_target_must_be_a_literal_resource_instance_address() {
    let import_target = |text: &str, block_module: &str| {
        let address = endpoint(text)?.instance_address(&module_path(block_module))?;
        Some(address.to_string())
    };
    for (text, block_module, expected) in [
        ("x.a", "", Some("x.a")),
        ("x.a[0]", "", Some("x.a[0]")),
        (r#"x.a["a.b[0]"]"#, "", Some(r#"x.a["a.b[0]"]"#)),
        (
            r#"module.m["k"].module.o[0].x.a"#,
            "",
            Some(r#"module.m["k"].module.o[0].x.a"#),
        ),
        ("x.a", "module.i[1]", Some("module.i[1].x.a")),
        // A module can't be imported.
        ("module.m", "", None),
        // The key isn't a literal.
        ("x.a[each.key]", "", None),
        ("x.a[var.n]", "", None),
        (r#"x.a["k-${var.n}"]"#, "", None),
        // The expression isn't a valid address.
        ("x", "", None),
        ("x.a.b", "", None),
        ("x[0].a", "", None),
        ("module", "", None),
        ("module.m[0][1]", "", None),
        ("x.a[-1]", "", None),
        ("x.a[1.5]", "", None),
        (r#""x.a""#, "", None),
        ("f(x)", "", None),
    ] {
        assert_eq!(
            import_target(text, block_module).as_deref(),
            expected,
            "{text}"
        );
    }
}

/// Each case is an `import` block's `to`, an address, and whether the block may import to it.
#[test]
fn import_target_with_a_computed_key_may_match_any_instance() {
    let expression = |text: &str| {
        let block = block(
            "main.tf",
            &formatdoc! {"
                import {{
                  to = {text}
                }}
            "},
        );
        block.body().attribute("to").unwrap().clone()
    };
    for (text, address, expected) in [
        ("x.a[each.key]", r#"x.a["k"]"#, true),
        ("x.a[each.key]", "x.a[0]", true),
        ("x.a[each.key]", "x.b[0]", false),
        ("x.a[1]", "x.a[0]", false),
        ("module.m[each.key].x.a[1]", r#"module.m["k"].x.a[1]"#, true),
        (
            "module.m[each.key].x.a[1]",
            r#"module.m["k"].x.a[0]"#,
            false,
        ),
    ] {
        let endpoint = MoveEndpoint::from_expression_any_key(&expression(text)).unwrap();
        let address = Address::parse(address).unwrap();
        let covers = endpoint.covers(&ModulePath::default(), &address);
        assert_eq!(covers, expected, "{text} {address}");
    }
    // An address can't have two keys in a row.
    for text in ["x.a[each.key][0]", "x.a[0][each.key]"] {
        assert_eq!(
            MoveEndpoint::from_expression_any_key(&expression(text)),
            None,
            "{text}"
        );
    }
}

#[test]
fn moved_block_in_json_syntax_reads_addresses_from_strings() {
    let text = r#"{ "moved": [{ "from": "x.a[0]", "to": "module.m[\"k\"].x.a" }] }"#;
    let moved = MovedBlock::from_block(&block("main.tf.json", text)).unwrap();
    let address = Address::parse("x.a[0]").unwrap();
    let to = moved.apply(&ModulePath::default(), &address).unwrap();
    assert_eq!(to.to_string(), r#"module.m["k"].x.a"#);
}

#[test]
fn chained_and_nested_moves_are_ordered_as_in_terraform() {
    // Whether move `a` is applied after move `b`. Each is a pair of `from` and `to`. `scope` takes
    // the path of the module that contains the block, here the root.
    let runs_after = |a: (&str, &str), b: (&str, &str)| {
        moved(a.0, a.1)
            .scope(&[])
            .runs_after(&moved(b.0, b.1).scope(&[]))
    };
    // A move runs after the one that moves something to its source.
    assert!(runs_after(("x.b", "x.c"), ("x.a", "x.b")));
    assert!(!runs_after(("x.a", "x.b"), ("x.b", "x.c")));
    assert!(runs_after(("x.b[0]", "x.c"), ("x.a", "x.b[0]")));
    assert!(!runs_after(("x.b[0]", "x.c"), ("x.a", "x.b[1]")));
    assert!(runs_after(
        ("module.n.x.a", "x.a"),
        ("module.m", "module.n")
    ));
    // A resource leaves a module before the module is renamed.
    assert!(runs_after(
        ("module.m", "module.n"),
        ("module.m.x.a", "x.a")
    ));
    // A block inside a module runs after that module has moved to its new name.
    let move_inside = |module: &str| moved("x.a", "x.b").scope(&[module.into()]);
    let module_rename = moved("module.i", "module.j").scope(&[]);
    assert!(move_inside("j").runs_after(&module_rename));
    assert!(!module_rename.runs_after(&move_inside("j")));
    assert!(!move_inside("k").runs_after(&module_rename));
}
