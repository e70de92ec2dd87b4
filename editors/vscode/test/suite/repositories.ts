// Tests a window with two repositories open, plus two extra checkouts of one of them.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { eventually, open, type Test, uri } from '../tools';

function listWarnings(): string[] {
  return vscode.languages.getDiagnostics().flatMap(([file, all]) =>
    all
      .filter(it => it.severity <= vscode.DiagnosticSeverity.Warning)
      .map(it => `${file.path}:${it.range.start.line + 1} ${it.message.split('\n')[0]}`),
  );
}

export const repositories: Test[] = [
  [
    'an unsaved edit warns about breaking another repository, ignoring extra checkouts',
    async () => {
      const file = 'platform/events/main.tf';
      const editor = await open(file);
      await editor.edit(edit => edit.insert(new vscode.Position(1, 10), 'new-'));
      const harm = `${uri(file).path}:2 The next apply destroys a topic that stack \`shop/orders\` reads`;
      await eventually(() => assert.deepEqual(listWarnings(), [harm]));
      await editor.edit(edit => edit.delete(new vscode.Range(1, 10, 1, 14)));
      await eventually(() => assert.deepEqual(listWarnings(), []));
    },
  ],
];
