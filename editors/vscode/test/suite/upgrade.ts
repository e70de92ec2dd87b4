// Tests upgrading a remote module to a new version, without cloud credentials and without saving any file.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { codeActions, diagnostics, eventually, open, type Test, uri } from '../tools';

const CALL = 'orders/main.tf';

/** Waits until the diagnostics of the module call's file have the expected severities, codes and lines. */
async function expectLines(expected: string[]): Promise<void> {
  await eventually(() => assert.deepEqual(diagnostics(CALL).map(line => line.replace(/:.*/, '')), expected));
}

/** Replaces the last digit of the module's `ref`, and waits for the `unchecked-module` note. */
async function typeVersion(digit: string): Promise<vscode.Range> {
  const editor = await open(CALL);
  const { end } = editor.document.lineAt(1).range;
  const range = new vscode.Range(end.translate(0, -2), end.translate(0, -1));
  assert.ok(await editor.edit(edit => edit.replace(range, digit)));
  await expectLines(['Information unchecked-module 2']);
  return range;
}

export const upgrade: Test[] = [
  [
    'downloading a new module version through the quick fix reveals its breaking change',
    async () => {
      const [action] = await codeActions(uri(CALL), await typeVersion('3'), 'quickfix');
      assert.ok(action?.command);
      assert.equal(action.title, 'Download the modules');
      await vscode.commands.executeCommand(action.command.command, ...(action.command.arguments ?? []));
      await expectLines(['Warning breaks-reader 2']);
    },
  ],
  [
    'downloading a harmless module version leaves no diagnostics',
    async () => {
      await typeVersion('2');
      await vscode.commands.executeCommand('gantrycd.downloadModules');
      await expectLines([]);
    },
  ],
];
