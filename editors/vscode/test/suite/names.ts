// Tests hovers that show values, and renaming across stacks.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { collectMessages, open, type Test, uri, waitUntil } from '../tools';

const text = async (file: string) => (await vscode.workspace.openTextDocument(uri(file))).getText();

export const names: Test[] = [
  [
    'a hover shows the value of an argument',
    async () => {
      const { document, selection } = await open('live/account/dns.tf', 8, 5);
      await waitUntil('the value', async () => {
        const hovers = await vscode.commands.executeCommand<vscode.Hover[]>(
          'vscode.executeHoverProvider',
          document.uri,
          selection.active,
        );
        const texts = hovers.flatMap(it => it.contents.map(content => (content as vscode.MarkdownString).value));
        return texts.some(it => /`"\*\.[\w.-]+"` in `live\/account`, from \[/.test(it));
      });
    },
  ],
  [
    'Rename Symbol on an output also updates the stack that reads it',
    async () => {
      const { document, selection } = await open('live/account/remote.tf', 2, 10);
      const edit = await vscode.commands.executeCommand<vscode.WorkspaceEdit>(
        'vscode.executeDocumentRenameProvider',
        document.uri,
        selection.active,
        'renamed',
      );
      assert.ok(await vscode.workspace.applyEdit(edit));
      assert.match(document.getText(), /output "renamed"/);
      assert.match(await text('live/web/remote.tf'), /outputs\.renamed\b/);
    },
  ],
  [
    'the rename command rejects a name that is in use, and otherwise adds a moved block',
    async () => {
      const { document } = await open('live/orders/queues.tf', 1, 29);
      const refusals = await collectMessages('showErrorMessage', async () => {
        await vscode.commands.executeCommand('gantrycd.rename', 'dead');
      });
      assert.match(String(refusals), /Cannot rename `aws_sqs_queue.orders`: the new name is already in use/);
      await vscode.commands.executeCommand('gantrycd.rename', 'incoming');
      assert.match(document.getText(), /moved \{\s+from = aws_sqs_queue\.orders\s+to += aws_sqs_queue\.incoming\s+\}/);
      assert.match(await text('live/orders/outputs.tf'), /aws_sqs_queue\.incoming\./);
    },
  ],
];
