// Tests that the extension coexists with another one that handles the same files, such as the stand-in in
// `test/beside`.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { codeActions, diagnostics, open, type Test, waitUntil } from '../tools';

const FILE = 'live/legacy/main.tf';
const OURS = 'Error duplicate-identity 4:1-4:44';
const THEIRS = 'Warning undefined 1:1-1:9';

async function expectBoth(): Promise<void> {
  await waitUntil('the diagnostics of both extensions', () => String(diagnostics(FILE)) === String([OURS, THEIRS]));
}

export const beside: Test[] = [
  [
    'both extensions report problems, and an edit that fixes one problem keeps the other',
    async () => {
      const { document } = await open(FILE, 4, 12);
      assert.equal(document.languageId, 'terraform');
      await expectBoth();
      const edit = new vscode.WorkspaceEdit();
      edit.insert(document.uri, new vscode.Position(3, 0), '# gantrycd:resource-identity: ignore=true\n');
      await vscode.workspace.applyEdit(edit);
      await waitUntil('only the diagnostic of the other extension', () => String(diagnostics(FILE)) === THEIRS);
      await vscode.commands.executeCommand('undo');
      await expectBoth();
    },
  ],
  [
    'hovers, definitions and code lenses include the results of each extension exactly once',
    async () => {
      const { uri } = (await open(FILE, 4, 12)).document;
      const at = new vscode.Position(3, 12);
      const hovers = await vscode.commands.executeCommand<vscode.Hover[]>('vscode.executeHoverProvider', uri, at);
      const texts = hovers.flatMap(it => it.contents.map(text => (text as vscode.MarkdownString).value.slice(0, 19)));
      assert.deepEqual(texts.sort(), ['Identity `arn:aws:s', 'hover of the other\n']);
      const data = (await open('live/web/data.tf', 2, 8)).document.uri;
      const definitions = await vscode.commands.executeCommand<(vscode.Location | vscode.LocationLink)[]>(
        'vscode.executeDefinitionProvider',
        data,
        new vscode.Position(1, 8),
      );
      const files = definitions.map(it =>
        ('targetUri' in it ? it.targetUri : it.uri).path.split('/').slice(-2).join('/'),
      );
      assert.deepEqual(files.sort(), ['account/dns.tf', 'web/data.tf']);
      const account = (await open('live/account/dns.tf')).document.uri;
      const lenses = await vscode.commands.executeCommand<vscode.CodeLens[]>(
        'vscode.executeCodeLensProvider',
        account,
        20,
      );
      const titles = lenses.map(it => `${it.range.start.line} ${it.command?.title}`);
      assert.equal(new Set(titles).size, titles.length, String(titles));
      assert.ok(titles.includes('0 lens of the other'), String(titles));
      assert.ok(titles.some(it => /^6 read and used by/i.test(it)), String(titles));
    },
  ],
  [
    'both extensions offer fixes, and only the other one formats',
    async () => {
      const { document } = await open(FILE, 4, 12);
      await expectBoth();
      const fixes = await codeActions(document.uri, new vscode.Range(3, 0, 3, 44), 'quickfix');
      const titles = fixes.map(it => it.title);
      const ours = titles.filter(it => it === 'Ignore aws_s3_bucket.customer_uploads with a comment');
      assert.equal(ours.length, 1, String(titles));
      assert.equal(titles.filter(it => it === 'fix of the other').length, 1, String(titles));
      const edits = await vscode.commands.executeCommand<vscode.TextEdit[]>(
        'vscode.executeFormatDocumentProvider',
        document.uri,
        {},
      );
      assert.deepEqual(edits.map(it => it.newText), ['# formatted\n']);
    },
  ],
];
