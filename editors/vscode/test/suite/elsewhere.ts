// Tests the warnings for edits that would break a stack in another repository, known through the organization index.
// Stack `live/sales` has state, while `live/alerts` doesn't.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { codeActions, expectDiagnostics, open, read, type Test, waitUntil } from '../tools';

interface Expected {
  server: string;
  /** For each stack, the URL of the line in the other repository that reads its topic. */
  links: Record<string, string>;
}

async function deleteTopic(stack: string): Promise<void> {
  const expected = JSON.parse(read('.git/expected.json')) as Expected;
  const settings = vscode.workspace.getConfiguration('gantrycd');
  await settings.update('index.server', expected.server, vscode.ConfigurationTarget.Global);
  const [file, link] = [`live/${stack}/main.tf`, expected.links[stack] ?? ''];
  const editor = await open(file);
  const { document } = editor;
  await waitUntil('the link in the hover', async () => {
    const at = new vscode.Position(6, 1);
    const hovers = await vscode.commands.executeCommand<vscode.Hover[]>(
      'vscode.executeHoverProvider',
      document.uri,
      at,
    );
    return hovers.flatMap(it => it.contents).some(it => (it as vscode.MarkdownString).value.includes(`](${link})`));
  });

  assert.ok(await editor.edit(text => text.delete(new vscode.Range(6, 0, 9, 0))));
  await expectDiagnostics(file, ['Warning breaks-reader 7:1-7:1']);
  const [found] = vscode.languages.getDiagnostics(document.uri);
  assert.ok(found);
  assert.match(
    found.message,
    /^The next apply destroys a topic that stack `live\/orders in github.com\/acme\/orders` reads \(/,
  );
  const actions = await codeActions(document.uri, found.range, 'quickfix');
  const command = actions.find(it => it.title === 'Open the other stack in the browser')?.command;
  assert.deepEqual([command?.command, command?.arguments], ['gantrycd.openLink', [{ url: link }]]);
  assert.ok((await vscode.commands.getCommands()).includes('gantrycd.openLink'));
}

export const elsewhere: Test[] = [
  ['deleting a topic warns about the other repository that reads it', () => deleteTopic('sales')],
  ['deleting a topic warns about the other repository even without state', () => deleteTopic('alerts')],
];
