//! Tests how we learn about `terraform import` from a provider's repository. Its Go source and
//! acceptance tests show which arguments an import sets, and its changelog shows since when a type
//! can be imported.
//!
//! The fixtures imitate the AWS and Azure providers, with made-up types for a shop that has a
//! nested `till` block. In Go, `d.Set` writes an argument to the state, `d.Get` looks it up in the
//! prior state, and `answer` stands for the cloud's response.

use std::collections::BTreeSet;

use serde_json::json;

use super::go::{self, Files, GoPackage};
use super::reading::{self, ImportCode, Reading};
use super::{acceptance, checkout, is_recent};

/// A resource that populates its arguments with `d.Set`, each in a different way.
const SDK_RESOURCE: &str = r#"package shop
// @SDKResource("aws_shop")
func resourceShop() *schema.Resource {
	return &schema.Resource{
		ReadWithoutTimeout: readShop,
		Importer: validate(func(id string) error {
			return nil
		}, importShop),
		Schema: schemas("name", "size", "origin", "token", "purge", "plan", "till", "pin", "code"),
	}
}

func createShop(d *schema.ResourceData) {
	d.Set("origin", answer.Origin)
}

func importShop(d *schema.ResourceData) {
	parse("shops/(?P<name>[^/]+)")
	d.Set("purge", true)
}

func readShop(d *schema.ResourceData) {
	d.Set("size", answer.Size)
	// d.Set("origin", answer.Origin)
	d.Set("token", d.Get("token").(string))
	if plan, ok := d.GetOk("plan"); ok {
		d.Set("plan", plan)
	}
	d.Set("till", flattenTill(answer.Till, d))
}

func flattenTill(till Till, d *schema.ResourceData) any {
	return map[string]any{
		"count": till.Count,
		"pin":   flattenPin(d),
	}
}

func flattenPin(d *schema.ResourceData) any {
	return d.Get("till.0.pin")
}
"#;

/// An Azure resource in the "typed" style, which fills in a struct instead of calling `d.Set`. The
/// `tfschema` tags name each field's argument.
const TYPED_RESOURCE: &str = r#"package shop
type Model struct {
	Size    int    `tfschema:"size"`
	Origin  string `tfschema:"origin"`
	Partner string `tfschema:"partner"`
}

func (r Shop) ResourceType() string {
	return "azurerm_shop"
}

func (r Shop) IDValidationFunc() Validator {
	return nil
}

func (r Shop) Create() sdk.ResourceFunc {
	model.Origin = answer.Origin
}

func (r Shop) Read() sdk.ResourceFunc {
	model := Model{
		Partner: state.Partner,
	}
	model.Size = answer.Size
}
"#;

/// A provider's acceptance tests. An *import step* imports what the preceding `Config` step
/// created, and *verifies* that the arguments are the same, except for those it lists as *skipped*.
///
/// There are three kinds of import step here: a literal, a helper function and Azure's
/// `data.ImportStep`. No import follows the step of `TestShop` that sets `origin`.
const ACCEPTANCE_TESTS: &str = r#"package shop
func TestShop(t *testing.T) {
	resourceName := "aws_shop.test"
	steps := []Step{
		{
			Config: withTill(),
		},
		{
			ResourceName:            resourceName,
			ImportStateVerify:       true,
			ImportStateVerifyIgnore: []string{"till.0.pin"},
		},
		{
			Config: withOrigin(),
		},
		{
			Config: withTill(),
		},
		shopImportStep(resourceName, "size"),
	}
}

func shopImportStep(name string, more string) Step {
	return Step{
		ResourceName:            name,
		ImportStateVerifyIgnore: []string{"till", more},
	}
}

func TestStall(t *testing.T) {
	data := acceptance.BuildTestData(t, "azurerm_stall", "test")
	steps := []Step{
		{
			Config: withOrigin(),
		},
		data.ImportStep(
			"password", // not "size"
		),
	}
}

func withTill() string {
	return `
resource "aws_shop" "test" {
  purge = false
  till {
    pin   = "1"
    count = 2
  }
  size = 3
}

resource "aws_shop" "other" {
  plan = "large"
}`
}

func withOrigin() string {
	return `
resource "aws_shop" "test" {
  origin = "backup"
}

resource "azurerm_stall" "test" {
  password = "secret"
  size     = 1
}`
}
"#;

/// Returns the contents of a Go package with a single file.
fn files(name: &str, text: &str) -> Files {
    Files::from([(name.to_owned(), text.to_owned())])
}

/// Analyzes `type_name` in a package whose only file contains `text`.
fn import_code(type_name: &str, text: &str) -> Option<ImportCode> {
    let files = files("shop.go", text);
    let package = GoPackage::new(&files);
    ImportCode::find(&package, reading::find_types(&package)[type_name])
}

#[test]
fn go_source_analysis_tells_whether_an_import_reads_each_argument_from_the_cloud() {
    let code = import_code("aws_shop", SDK_RESOURCE).unwrap();
    // `size` and `count` are assigned, which shows that the analysis found the code for the top
    // level and for `till`. Only then can it conclude that another argument there is never set.
    let siblings = ["size", "count"];
    for (path, expected) in [
        // Captured from the import ID.
        ("name", Reading::Read),
        // Set from the cloud's response.
        ("size", Reading::Read),
        // Only set in `createShop` and in a comment.
        ("origin", Reading::Never),
        // Set from the prior state, which is empty during an import.
        ("token", Reading::Copied),
        // Always set to `true` by the importer.
        ("purge", Reading::Constant(json!(true))),
        // Set, but also looked up in the prior state.
        ("plan", Reading::Mixed),
        // Doesn't appear in the source.
        ("newer_argument", Reading::Unclear),
        // Set by `flattenTill`, which takes `pin` from the prior state and omits `code`.
        ("till.count", Reading::Read),
        ("till.pin", Reading::Copied),
        ("till.code", Reading::Never),
    ] {
        assert_eq!(code.reading(path, &siblings), expected, "{path}");
    }
    // Nothing in the block `foreign` is assigned, so another package might populate it.
    assert_eq!(code.reading("foreign.code", &["code"]), Reading::Unclear);
}

#[test]
fn resource_type_without_an_importer_is_not_analyzed() {
    // Rename the `Importer` field, which leaves the resource without an importer.
    let text = SDK_RESOURCE.replace("Importer:", "Exists:");
    assert!(import_code("aws_shop", &text).is_none());
}

#[test]
fn go_source_analysis_finds_arguments_that_an_azure_import_sets_through_struct_fields() {
    let code = import_code("azurerm_shop", TYPED_RESOURCE).unwrap();
    // `Read` sets `size` from the response and `partner` from the prior state. Only `Create` sets
    // `origin`.
    let siblings = ["size"];
    let readings = ["size", "origin", "partner"].map(|path| code.reading(path, &siblings));
    assert_eq!(readings, [Reading::Read, Reading::Never, Reading::Copied]);
}

#[test]
fn provider_acceptance_tests_are_parsed_for_the_arguments_they_skip_or_compare_after_import() {
    let files = files("shop_test.go", ACCEPTANCE_TESTS);
    let types = acceptance::read(&GoPackage::new(&files));
    let paths = |list: &str| BTreeSet::from_iter(list.split(' ').map(str::to_owned));
    // The literal step skips `till.pin` and compares the rest of `withTill`, except for `purge`,
    // since `false` is as good as unset. The helper's step skips `till` and `size`. A path is in
    // both sets if one step skips it and another compares it.
    assert_eq!(types["aws_shop"].skipped, paths("size till till.pin"));
    assert_eq!(types["aws_shop"].verified, paths("size till till.count"));
    // The `"size"` in the Go comment is not taken for a skipped path.
    assert_eq!(types["azurerm_stall"].skipped, paths("password"));
    assert_eq!(types["azurerm_stall"].verified, paths("size"));
}

#[test]
fn attribute_name_constants_are_inlined_as_string_literals() {
    let constants = go::name_constants("\tAttrKMSKeyID    = \"kms_key_id\"\n");
    let code = go::inline_names("d.Set(names.AttrKMSKeyID, key)", &constants);
    assert_eq!(code, "d.Set(\"kms_key_id\", key)");
}

#[test]
fn version_that_added_import_support_is_read_from_the_changelog() {
    // The note on `aws_stall` is about one argument, not about importing the type.
    let changelog = "\
## 5.10.0 (May 1, 2023)
* resource/aws_shop: Add import support ([#2](link))
* resource/aws_stall: Support import of `name_prefix` ([#3](link))
## 4.0.0 (May 1, 2022)
* resource/aws_till: Support import ([#1](link))
";
    let versions = checkout::first_imports(changelog);
    assert_eq!(
        json!(versions),
        json!({ "aws_shop": "5.10.0", "aws_till": "4.0.0" })
    );
    // gantrycd-ls has no data on AWS providers before 4.0.0, so only later versions are listed.
    assert!(is_recent("aws", "5.10.0") && !is_recent("aws", "4.0.0"));
}
