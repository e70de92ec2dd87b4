// Tests the diagnostics for Terragrunt units whose state has been fetched with `refresh`.

import * as vscode from 'vscode';

import { expectDiagnostics, extension, open, type Test, waitUntil } from '../tools';

const UNIT = 'live/app/terragrunt.hcl';
const MODULE = 'modules/network/main.tf';

export const terragrunt: Test[] = [
  [
    'an unsaved edit to a unit is checked',
    async () => {
      await waitUntil('the status', () => /2 stacks/.test(extension().status.text));
      const editor = await open(UNIT, 11, 45);
      await editor.edit(edit => edit.insert(editor.selection.active, 'x'));
      await expectDiagnostics(UNIT, ['Warning missing-output 11:39-11:46']);
      await editor.edit(edit => edit.delete(new vscode.Range(10, 44, 10, 45)));
      await expectDiagnostics(UNIT, []);
    },
  ],
  [
    'a deleted output breaks the unit that reads it',
    async () => {
      const editor = await open(MODULE, 2, 1);
      await editor.edit(edit => edit.delete(new vscode.Range(1, 0, 2, 0)));
      await expectDiagnostics(MODULE, ['Error breaks-reader 2:1-2:1']);
      await expectDiagnostics(UNIT, ['Warning missing-output 11:39-11:45']);
    },
  ],
];
