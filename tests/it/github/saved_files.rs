//! Tests for GitHub settings files that are saved with Windows encodings and line endings.
//!
//! A `Sandbox` is a checkout with a settings file, plus the fake GitHub that hosts its repository.
//! `sandbox.succeed` runs a `gantrycd-ls github` command that must exit with 0, which for `plan
//! --detailed-exitcode` means that the file matches GitHub.

use indoc::indoc;

use crate::github::*;

/// Encodes `text` as UTF-16LE with a byte order mark.
fn utf16(text: &str) -> Vec<u8> {
    let units = "\u{feff}".encode_utf16().chain(text.encode_utf16());
    units.flat_map(u16::to_le_bytes).collect()
}

#[test]
fn export_updates_a_utf16_file_without_changing_its_encoding() {
    for (path, command) in [(HCL, "export"), (YAML, "export --format yaml")] {
        let sandbox = Sandbox::new(path, "");
        sandbox.repository().variables = variables("A=1");
        // Save the export as Windows PowerShell's `>` would.
        let exported = sandbox.succeed(command).out.replace('\n', "\r\n");
        sandbox.checkout.write(path, utf16(&exported));
        sandbox.succeed("plan --prune --detailed-exitcode");
        // Updating the file changes only the value, and keeps the encoding and line endings.
        sandbox.repository().variables = variables("A=2");
        sandbox.succeed("export --write");
        let updated = std::fs::read(sandbox.checkout.path(path)).unwrap();
        assert_eq!(updated, utf16(&exported.replace('1', "2")));
    }
}

#[test]
fn latin1_settings_file_is_rejected() {
    let sandbox = Sandbox::new(HCL, "");
    let latin1 = b"variables = [{ name = \"A\", value = \"\xe9\" }]\n";
    sandbox.checkout.write(HCL, latin1);
    sandbox
        .run("apply --yes")
        .assert_fails(2, "save it as UTF-8");
}

#[test]
fn multi_line_values_do_not_depend_on_the_line_endings_of_the_checkout() {
    let hcl = indoc! {r#"
        variables = [
          {
            name  = "HEREDOC"
            value = <<-EOT
              a
              b
            EOT
          },
          {
            name = "ESCAPED"
            value = join("\r\n", [
              "a",
              "b",
            ])
          },
        ]
    "#};
    let yaml = indoc! {"
        variables:
          - name: BLOCK
            value: |
              a
              b
    "};
    for (path, text) in [(HCL, hcl), (YAML, yaml)] {
        let sandbox = Sandbox::new(path, text);
        sandbox.succeed("apply --yes");
        // Checking out the same file with CRLF line endings leaves nothing to apply.
        sandbox.checkout.write(path, text.replace('\n', "\r\n"));
        sandbox.succeed("plan --detailed-exitcode");
    }
}
