// Tests the identity diagnostics, the hover and the ignore fix against state from real applies, without saving any
// file.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { applyAction, diagnostics, eventually, open, type Test, uri } from '../tools';

const OWN = 'applied/a/own.tf';
const DUPLICATE = 'Error duplicate-identity';

/** Waits until a file's diagnostics have the expected severities and codes, ignoring their positions. */
async function expectCodes(file: string, expected: string[]): Promise<void> {
  await eventually(() => assert.deepEqual(diagnostics(file).map(line => line.replace(/ \S+$/, '')), expected));
}

/**
 * Types a new line word by word and expects a diagnostic, then deletes the line and expects the diagnostic to clear.
 */
async function tryLine(line: number, text: string, expected: string): Promise<void> {
  const editor = await open(OWN);
  assert.ok(await editor.edit(edit => edit.insert(new vscode.Position(line, 0), '\n')));
  for (const word of text.split(' ')) {
    assert.ok(await editor.edit(edit => edit.insert(editor.document.lineAt(line).range.end, `${word} `)));
  }
  await expectCodes(OWN, [expected]);
  assert.ok(await editor.edit(edit => edit.delete(new vscode.Range(line, 0, line + 1, 0))));
  await expectCodes(OWN, []);
}

export const applied: Test[] = [
  [
    'a duplicate inside a module is reported at each module call',
    async () => {
      await expectCodes('applied/a/call.tf', [DUPLICATE]);
      await expectCodes('applied/b/call.tf', [DUPLICATE]);
    },
  ],
  [
    'hovering over a resource shows its identity',
    async () => {
      const { document, selection } = await open(OWN);
      await eventually(async () => {
        const [hover] = await vscode.commands.executeCommand<vscode.Hover[]>(
          'vscode.executeHoverProvider',
          document.uri,
          selection.active,
        );
        assert.ok(hover);
        assert.match((hover.contents[0] as vscode.MarkdownString).value, /arn:aws:sns:eu-west-1:123456789012:billing/);
      });
    },
  ],
  [
    'a malformed realm, a tag on an untaggable type and a duplicate appear while typing',
    async () => {
      await tryLine(2, 'tags = { "gantrycd:resource-identity-realm" = "a/b" }', 'Error malformed-realm');
      await tryLine(5, 'tags = { "gantrycd:resource-identity-realm" = "a" }', 'Warning untaggable-type');
      await tryLine(3, 'resource "aws_sns_topic" "new" { name = "shipping" }', DUPLICATE);
    },
  ],
  [
    'the ignore fix clears the duplicate in both open files',
    async () => {
      const [left, right] = ['applied/a/main.tf', 'applied/b/main.tf'];
      const { document, selection } = await open(left);
      await vscode.window.showTextDocument(uri(right), { viewColumn: vscode.ViewColumn.Beside });
      await expectCodes(left, [DUPLICATE]);
      await expectCodes(right, [DUPLICATE]);
      await applyAction(document.uri, selection, 'quickfix', 'Ignore');
      await expectCodes(left, []);
      await expectCodes(right, []);
    },
  ],
];
