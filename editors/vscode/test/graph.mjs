// Checks that links in the stack graph open source files, and that the Content Security Policy blocks nothing that the
// page needs.

import assert from 'node:assert/strict';

import { PACKAGE, runCommand, runScenario, screenshot, withEditor } from './code.mjs';

await runScenario(async () => {
  await withEditor({ install: PACKAGE }, async page => {
    const violations = [];
    page.on('console', message => {
      if (message.text().includes('Content Security Policy')) {
        violations.push(message.text());
      }
    });
    await page.locator('.statusbar-item', { hasText: /8 stacks\s+2 duplicates/ }).waitFor();
    await runCommand(page, 'gantrycd: Show Stack Graph');
    const frame = page.frameLocator('iframe.webview').frameLocator('iframe#active-frame');
    const stack = frame.locator('#view [data-stack], #view .stack', { hasText: 'live/web' }).first();
    await stack.waitFor();
    await screenshot(page, 'graph');
    await stack.click();
    await frame.locator('#panel', { hasText: 'live/web' }).waitFor();
    await screenshot(page, 'graph-stack');
    await frame.locator('#panel a').first().click();
    await page.locator('.tabs-container .tab', { hasText: '.tf' }).first().waitFor();
    assert.deepEqual(violations, []);
  });
});
