// New versions of a module, without a login. No file is saved.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { codeActions, diagnostics, eventually, open, type Test, uri } from '../tools';

const CALL = 'orders/main.tf';

/** Waits for the severity, the code and the line of each diagnostic. */
async function expectLines(expected: string[]): Promise<void> {
  await eventually(() => assert.deepEqual(diagnostics(CALL).map(line => line.replace(/:.*/, '')), expected));
}

/** Replaces the last digit of the `ref`, and waits for the note. */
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
    'the action of the note shows the harm of a version',
    async () => {
      const [action] = await codeActions(uri(CALL), await typeVersion('3'), 'quickfix');
      assert.ok(action?.command);
      assert.equal(action.title, 'Download the modules');
      await vscode.commands.executeCommand(action.command.command, ...(action.command.arguments ?? []));
      await expectLines(['Warning breaks-reader 2']);
    },
  ],
  [
    'a harmless version stays quiet',
    async () => {
      await typeVersion('2');
      await vscode.commands.executeCommand('gantrycd.downloadModules');
      await expectLines([]);
    },
  ],
];
