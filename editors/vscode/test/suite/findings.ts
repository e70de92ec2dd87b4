// Tests diagnostics, hovers, quick fixes and settings in the example workspace.

import * as assert from 'node:assert/strict';
import * as path from 'node:path';

import * as vscode from 'vscode';

import {
  applyAction,
  codeActions,
  collectMessages,
  diagnostics,
  eventually,
  expectDiagnostics,
  extension,
  open,
  read,
  ROOT,
  type Test,
  uri,
  waitUntil,
  write,
} from '../tools';

const WORKERS = 'emulators/alice/workers.tf';
const COMMENT = '# gantrycd:resource-identity: ignore=true\n';

export const findings: Test[] = [
  [
    'the server starts and reports diagnostics',
    async () => {
      await expectDiagnostics('live/legacy/main.tf', ['Error duplicate-identity 4:1-4:44']);
      await expectDiagnostics('emulators/bob/providers.tf', ['Error malformed-realm 22:45-22:59']);
      assert.deepEqual(diagnostics('live/web/data.tf'), []);
      const [found] = vscode.languages.getDiagnostics(uri('live/legacy/main.tf'));
      assert.equal(found?.source, 'gantrycd');
      const related = found?.relatedInformation?.map(it => path.relative(ROOT, it.location.uri.fsPath));
      assert.deepEqual(related, ['live/account/storage.tf']);
    },
  ],
  [
    'hover works even when no extension defines the Terraform language',
    async () => {
      const { document } = await open('live/legacy/main.tf');
      assert.equal(document.languageId, 'plaintext');
      const hovers = await vscode.commands.executeCommand<vscode.Hover[]>(
        'vscode.executeHoverProvider',
        document.uri,
        new vscode.Position(3, 12),
      );
      const text = hovers.flatMap(it => it.contents.map(it => (it as vscode.MarkdownString).value)).join('\n');
      assert.match(text, /^Identity `arn:aws:s3:::example-shop-uploads-eu-west-1`/);
      assert.match(
        text,
        /Also managed by \[`aws_s3_bucket.uploads` in stack `live\/account`\]\(file:.*storage.tf#L2\)/,
      );
    },
  ],
  [
    'a quick fix clears its diagnostic and can be undone',
    async () => {
      const { document } = await open(WORKERS);
      await expectDiagnostics(WORKERS, ['Information declaration-does-not-reach 7:1-7:43']);
      const [found] = vscode.languages.getDiagnostics(document.uri);
      assert.ok(found);
      const before = document.getText();
      await applyAction(document.uri, found.range, 'quickfix', 'Ignore aws_autoscaling_group.workers with a comment');
      assert.ok(await document.save());
      const after = before.replace('resource "aws_autoscaling_group"', `${COMMENT}resource "aws_autoscaling_group"`);
      assert.equal(read(WORKERS), after);
      await expectDiagnostics(WORKERS, []);
      await vscode.commands.executeCommand('undo');
      await waitUntil('the old text', () => document.getText() === before);
      await document.save();
      assert.equal(read(WORKERS), before);
      await waitUntil('the diagnostic is back', () => diagnostics(WORKERS).length === 1);
    },
  ],
  [
    'Fix All applies every safe fix in a file',
    async () => {
      const block = (name: string, value: string) =>
        `resource "aws_sqs_queue" "${name}" {\n  tags = { "gantrycd:resource-identity-relam" = "${value}" }\n}\n`;
      write('live/legacy/queues.tf', block('a', 'x') + block('b', 'y'));
      const { document } = await open('live/legacy/queues.tf');
      await waitUntil('two diagnostics', () => diagnostics('live/legacy/queues.tf').length === 2);
      const whole = new vscode.Range(0, 0, document.lineCount, 0);
      await applyAction(document.uri, whole, 'source.fixAll.gantrycd');
      await document.save();
      const fixed = (block('a', 'x') + block('b', 'y')).replaceAll('relam', 'realm');
      assert.equal(read('live/legacy/queues.tf'), fixed);
      await waitUntil('no diagnostics', () => diagnostics('live/legacy/queues.tf').length === 0);
      await vscode.commands.executeCommand('workbench.action.closeActiveEditor');
      await vscode.workspace.fs.delete(uri('live/legacy/queues.tf'));
    },
  ],
  [
    'the ignore command covers every resource in a file that default_tags do not reach',
    async () => {
      for (const [file, before] of [
        [WORKERS, ['Information declaration-does-not-reach 7:1-7:43']],
        ['emulators/alice/main.tf', ['Error duplicate-identity 6:1-6:31']],
      ] as const) {
        const { document } = await open(file);
        await expectDiagnostics(file, [...before]);
        const [first] = vscode.languages.getDiagnostics(document.uri);
        assert.ok(first);
        await codeActions(document.uri, first.range, 'quickfix');
        // Retry, because the command gives up if a change from an earlier test reaches the server while it runs.
        await eventually(async () => {
          await vscode.commands.executeCommand('gantrycd.ignoreUnreached');
          assert.ok(document.getText().includes(COMMENT), document.getText());
        });
        await waitUntil(
          'the resource is ignored',
          () => !diagnostics(file).some(it => /does-not-reach|duplicate/.test(it)),
        );
        await vscode.commands.executeCommand('workbench.action.files.revert');
      }
    },
  ],
  [
    'editor settings reach the server, and client-only settings cause no warning',
    async () => {
      const messages = await collectMessages('showWarningMessage', async () => {
        const settings = vscode.workspace.getConfiguration('gantrycd');
        await settings.update('checks', { 'duplicate-identity': 'warning' }, vscode.ConfigurationTarget.Global);
        await waitUntil('a warning', () => diagnostics('live/legacy/main.tf')[0]?.startsWith('Warning ') ?? false);
        await waitUntil('the number of warnings', () => {
          const tooltip = (extension().status.tooltip as vscode.MarkdownString).value;
          return tooltip.includes('1 error, 4 warnings');
        });
        await settings.update('checks', undefined, vscode.ConfigurationTarget.Global);
        await waitUntil('an error', () => diagnostics('live/legacy/main.tf')[0]?.startsWith('Error ') ?? false);
      });
      assert.deepEqual(messages, []);
    },
  ],
];
