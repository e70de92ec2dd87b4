// Tests the errors for edits that would destroy or take over another stack's object when applied.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { applyAction, expectDiagnostics, open, type Test, uri } from '../tools';

const LEGACY = 'live/legacy/main.tf';

export const accidents: Test[] = [
  [
    'deleting a resource that another stack also manages is an error with a fix',
    async () => {
      const editor = await open(LEGACY);
      assert.ok(await editor.edit(text => text.delete(new vscode.Range(3, 0, 19, 0))));
      await expectDiagnostics(LEGACY, ['Error duplicate-identity 4:1-4:1']);
      const { document } = editor;
      const [found] = vscode.languages.getDiagnostics(document.uri);
      assert.ok(found);
      assert.match(
        found.message,
        /^The next apply destroys a bucket managed by stack `live\/account` \(\S+ was deleted\)\n/,
      );
      await applyAction(document.uri, found.range, 'quickfix', 'Keep the object');
      assert.match(document.getText(), /from = aws_s3_bucket.customer_uploads\s+lifecycle {\s+destroy = false/);
      await expectDiagnostics(LEGACY, ['Information duplicate-identity 4:1-4:8']);
    },
  ],
  [
    'reusing the name of an existing bucket is an error that names the stack managing it',
    async () => {
      const file = 'live/web/data.tf';
      const editor = await open(file);
      const bucket = 'resource "aws_s3_bucket" "new" {\n  bucket = "example-shop-uploads-eu-west-1"\n}\n';
      assert.ok(await editor.edit(text => text.insert(new vscode.Position(0, 0), bucket)));
      await expectDiagnostics(file, ['Error duplicate-identity 1:1-1:31']);
      const [found] = vscode.languages.getDiagnostics(uri(file));
      assert.match(found?.message ?? '', /The next apply fails: stack `live\/account` already manages this bucket/);
    },
  ],
];
