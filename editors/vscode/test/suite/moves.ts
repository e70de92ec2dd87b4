// Tests the findings and quick fix for a resource that is cut from one stack and pasted into another.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { applyAction, eventually, open, type Test, uri, waitUntil } from '../tools';

const OLD = 'split/old/main.tf';
const NEW = 'split/new/main.tf';

function find(file: string, code = 'unfinished-move'): vscode.Diagnostic | undefined {
  return vscode.languages.getDiagnostics(uri(file)).find(it => typeof it.code === 'object' && it.code.value === code);
}

async function cutAndPaste(type: string): Promise<void> {
  const source = await open(OLD);
  const line = source.document.lineAt(
    source.document.positionAt(source.document.getText().indexOf(`resource "${type}"`)),
  );
  assert.ok(await source.edit(text => text.delete(line.rangeIncludingLineBreak)));
  const target = await open(NEW);
  assert.ok(await target.edit(text => text.insert(new vscode.Position(4, 0), `${line.text}\n`)));
  await waitUntil('a finding in each stack', () => [OLD, NEW].every(file => find(file)));
}

async function findFix(file: string): Promise<vscode.CodeAction | undefined> {
  const command = 'vscode.executeCodeActionProvider';
  const fixes = await vscode.commands.executeCommand<vscode.CodeAction[]>(
    command,
    uri(file),
    find(file)?.range,
    'quickfix',
    20,
  );
  return fixes.find(it => it.title.startsWith('Finish the move'));
}

export const moves: Test[] = [
  [
    'one quick fix finishes moving a table by editing both stacks',
    async () => {
      await cutAndPaste('aws_dynamodb_table');
      await eventually(async () => assert.ok(await findFix(NEW)));
      const found = find(OLD);
      assert.ok(found);
      await applyAction(uri(OLD), found.range, 'quickfix', 'Finish the move');
      assert.match(
        (await open(OLD)).document.getText(),
        /from = aws_dynamodb_table.carts\s+lifecycle {\s+destroy = false/,
      );
      assert.match((await open(NEW)).document.getText(), /to = aws_dynamodb_table.carts\s+id = "carts"/);
      await waitUntil(
        'only the order is left',
        () => !find(OLD) && !find(NEW) && find(OLD, 'apply-order') !== undefined,
      );
    },
  ],
  [
    'moving an access key offers no fix, and the diagnostic explains why',
    async () => {
      await cutAndPaste('aws_iam_access_key');
      for (const file of [OLD, NEW]) {
        await eventually(() => assert.match(find(file)?.message ?? '', /aws_iam_access_key.deploy.*secret/));
        assert.equal(await findFix(file), undefined);
      }
    },
  ],
];
