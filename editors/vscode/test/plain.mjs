// Checks activation when no Terraform extension is installed. In a folder without stacks, opening a text file must not
// start the server, but opening a new .tf file must.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';

import { PACKAGE, runCommand, runScenario, SCRATCH, withEditor } from './code.mjs';

await runScenario(async () => {
  const workspace = path.join(SCRATCH, 'folder');
  const notes = path.join(workspace, 'notes.txt');
  fs.mkdirSync(workspace);
  fs.writeFileSync(notes, 'no stacks yet\n');
  await withEditor({ install: PACKAGE, workspace, query: [['openFile', notes]] }, async page => {
    const status = page.locator('.statusbar-item[id="gantrycd.gantrycd.gantrycd.status"]');
    await page.locator('.view-line', { hasText: 'stacks' }).click();
    await runCommand(page, 'Developer: Show Running Extensions');
    await page.locator('.runtime-extensions-editor .extension', { hasText: 'gantrycd' }).waitFor();
    assert.equal(await status.count(), 0);
    await page.keyboard.press('Escape');

    fs.writeFileSync(path.join(workspace, 'main.tf'), 'provider "aws" {}\n');
    // Refresh explicitly, because VS Code never notices the new file if its watcher started after the write.
    await runCommand(page, 'Refresh Explorer');
    await page.locator('.explorer-item', { hasText: 'main.tf' }).click();
    await status.waitFor();
  });
});
