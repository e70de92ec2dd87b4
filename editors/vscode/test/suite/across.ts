// Tests navigation between stacks through definitions, references, code lenses and workspace symbols.

import * as assert from 'node:assert/strict';
import * as path from 'node:path';

import * as vscode from 'vscode';

import { collectMessages, open, ROOT, extension, type Test, waitUntil, uri } from '../tools';

/** Formats a location as `FILE:LINE:CHARACTER`, with a path relative to the root and one-based positions. */
function formatLocation(uri: vscode.Uri, { start }: vscode.Range): string {
  return `${path.relative(ROOT, uri.fsPath)}:${start.line + 1}:${start.character + 1}`;
}

const formatLocations = (locations: (vscode.Location | vscode.LocationLink)[]) =>
  locations.map(it =>
    'targetUri' in it
      ? formatLocation(it.targetUri, it.targetSelectionRange ?? it.targetRange)
      : formatLocation(it.uri, it.range),
  );

export const across: Test[] = [
  [
    'Go to Definition jumps from a data source to the managing resource, and Find References leads back',
    async () => {
      await waitUntil('the status', () => /8 stacks/.test(extension().status.text));
      await open('live/web/data.tf', 2, 8);
      const definitions = await vscode.commands.executeCommand<vscode.Location[]>(
        'vscode.executeDefinitionProvider',
        uri('live/web/data.tf'),
        new vscode.Position(1, 8),
      );
      assert.deepEqual(formatLocations(definitions), ['live/account/dns.tf:7:1']);
      await open('live/account/dns.tf', 7, 12);
      const references = await vscode.commands.executeCommand<vscode.Location[]>(
        'vscode.executeReferenceProvider',
        uri('live/account/dns.tf'),
        new vscode.Position(6, 12),
      );
      assert.ok(formatLocations(references).includes('live/web/data.tf:2:1'), String(formatLocations(references)));
    },
  ],
  [
    'Go to Definition jumps from a remote state reference to the output block',
    async () => {
      await open('live/web/remote.tf', 1, 63);
      await vscode.commands.executeCommand('editor.action.revealDefinition');
      await waitUntil('the output block', () => {
        const editor = vscode.window.activeTextEditor;
        return !!editor && formatLocation(editor.document.uri, editor.selection) === 'live/account/remote.tf:2:1';
      });
    },
  ],
  [
    'a resource used by other stacks has a code lens with a working command',
    async () => {
      const lenses = await vscode.commands.executeCommand<vscode.CodeLens[]>(
        'vscode.executeCodeLensProvider',
        uri('live/account/dns.tf'),
        20,
      );
      const lens = lenses.find(it => it.range.start.line === 6 && it.command?.title.startsWith('read and used by'));
      assert.equal(lens?.command?.command, 'gantrycd.showReferences');
      await vscode.commands.executeCommand(lens.command.command, ...(lens.command.arguments ?? []));
    },
  ],
  [
    'searching workspace symbols for an ARN finds the resource that manages it',
    async () => {
      const found = await vscode.commands.executeCommand<vscode.SymbolInformation[]>(
        'vscode.executeWorkspaceSymbolProvider',
        'arn:aws:sqs:eu-west-1:111122223333:orders-dead',
      );
      const owners = found.map(it => formatLocation(it.location.uri, it.location.range));
      assert.ok(owners.some(it => it.startsWith('live/orders/queues.tf:')), String(owners));
    },
  ],
  [
    'the refresh command reports its result',
    async () => {
      const messages = await collectMessages('showInformationMessage', async messages => {
        await vscode.commands.executeCommand('gantrycd.refreshState');
        await waitUntil('the result', () => messages.length > 0);
      });
      // The example uses local state, so there is nothing to fetch.
      assert.deepEqual(messages, ['gantrycd: no stacks to refresh']);
    },
  ],
];
