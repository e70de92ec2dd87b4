// Checks that a missing server is reported, and that "Try Again" starts it once it has been installed.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';

import { openStacks, PACKAGE, runScenario, SCRATCH, screenshot, SERVER, withEditor } from './code.mjs';

await runScenario(async () => {
  const missing = path.join(SCRATCH, 'gantrycd-ls');
  await withEditor({ install: PACKAGE, machine: { 'gantrycd.server.path': missing } }, async page => {
    const toast = page.locator('.notification-toast', { hasText: `points to ${missing}, which is not a file` });
    await toast.waitFor();
    const buttons = await toast.locator('.monaco-button').allInnerTexts();
    assert.deepEqual(buttons, ['Open Setting', 'How to Install', 'Try Again']);
    await page.locator('.statusbar-item.warning-kind', { hasText: 'gantrycd' }).waitFor();
    await openStacks(page);
    const welcome = page.locator('.welcome-view', { hasText: 'The gantrycd server is not running.' });
    await welcome.waitFor();
    await screenshot(page, 'missing');
    fs.copyFileSync(SERVER, missing);
    await toast.locator('.monaco-button', { hasText: 'Try Again' }).click();
    await page.locator('.statusbar-item', { hasText: /8 stacks\s+2 duplicates/ }).waitFor();
    await welcome.waitFor({ state: 'hidden' });
  });
});
