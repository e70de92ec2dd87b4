// Checks that after the "Finish the move" quick fix, a single save writes both stacks to disk, whether or not VS Code
// saves refactorings automatically.

import fs from 'node:fs';
import path from 'node:path';

import { PACKAGE, runScenario, waitUntil, withEditor, WORKSPACE } from './code.mjs';

const [OLD, NEW] = ['old', 'new'].map(stack => path.join(WORKSPACE, `split/${stack}/main.tf`));
const TABLE = 'resource "aws_dynamodb_table" "carts" { name = "carts" }\n';

function read(file) {
  return fs.readFileSync(file, 'utf8');
}

async function applyFixAndSave(page) {
  const fix = page.locator('.action-widget .monaco-list-row', { hasText: 'Finish the move' });
  await waitUntil('the fix in the menu', async () => {
    await page.keyboard.press('Escape');
    await page.locator('.editor-group-container .view-line', { hasText: 'allowed_account_ids' }).first().click();
    await page.keyboard.press('Control+Home');
    await page.keyboard.press('Control+.');
    return fix.waitFor({ timeout: 3000 }).then(() => true, () => false);
  });
  await page.keyboard.press('Enter');
  await page.locator('.editor-group-container .view-line', { hasText: 'import' }).waitFor();
  await page.keyboard.press('Control+s');
  await waitUntil('the import on disk', () => read(NEW).includes('import {'));
}

await runScenario(async () => {
  const [cut, pasted] = [read(OLD).replace(TABLE, ''), TABLE + read(NEW)];
  for (const autoSave of [true, false]) {
    fs.writeFileSync(OLD, cut);
    fs.writeFileSync(NEW, pasted);
    const settings = { 'files.refactoring.autoSave': autoSave };
    await withEditor({ install: PACKAGE, query: [['openFile', NEW]], settings }, async page => {
      await applyFixAndSave(page);
      await waitUntil('the `removed` block on disk', () => read(OLD).includes('destroy = false'));
    });
  }
});
