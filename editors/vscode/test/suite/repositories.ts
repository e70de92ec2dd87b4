// Two repositories in one window, and two further checkouts of one of them.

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
    'an unsaved edit warns of harm to another repository, but not to a second checkout',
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
