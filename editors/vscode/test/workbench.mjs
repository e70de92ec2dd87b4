// Installs the packaged extension and tours its main features with the keyboard and mouse, optionally taking
// screenshots along the way.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';

import {
  appears,
  openStacks,
  PACKAGE,
  runCommand,
  runScenario,
  screenshot,
  showHover,
  waitUntil,
  withEditor,
  WORKSPACE,
} from './code.mjs';

const file = name => path.join(WORKSPACE, name);

await runScenario(async () => {
  await withEditor({
    install: PACKAGE,
    query: [['openFile', file('emulators/bob/providers.tf')]],
    settings: { 'editor.fontFamily': 'DejaVu Sans Mono', 'editor.wordWrap': 'off', 'window.title': 'example' },
  }, async page => {
    const statusBar = page.locator('.statusbar-item', { hasText: /8 stacks\s+2 duplicates/ });
    await statusBar.waitFor();
    await openStacks(page);

    // A malformed realm is underlined, and its hover explains the problem.
    const lines = page.locator('.editor-group-container .monaco-editor .view-lines');
    await lines.filter({ hasText: 'localstack/bob' }).first().waitFor();
    const underlined = page.locator('.monaco-editor .squiggly-error').first();
    await underlined.waitFor({ state: 'attached' });
    const hover = await showHover(page, underlined, 'gantrycd');
    const text = (await hover.innerText()).replace(/\s+/g, ' ');
    assert.ok(text.includes('The realm "localstack/bob"') && text.includes('malformed-realm'), text);
    await screenshot(page, 'hover');
    await page.keyboard.press('Escape');

    // The Stacks view lists duplicates and dependencies, and clicking a resource opens its source.
    await page.mouse.move(700, 600);
    const tree = page.locator('.pane-body .monaco-list-rows');
    const row = text => tree.locator('.monaco-list-row', { hasText: text });
    await row('aws_s3_bucket').first().waitFor();
    await row('live/web').waitFor();
    // Retry each click, because one can get lost on a busy machine.
    for (const [parent, child] of [
      ['aws_s3_bucket', 'aws_s3_bucket.customer_uploads'],
      ['live/web', 'Reads from'],
      ['Reads from', /live\/account.*3 data sources/],
      [/live\/account.*3 data sources/, 'data.aws_iam_role.deploy'],
    ]) {
      await waitUntil(`the children of ${parent}`, async () => {
        if (await row(parent).first().getAttribute('aria-expanded') !== 'true') {
          await row(parent).first().click();
        }
        return appears(row(child).first());
      });
    }
    await row('aws_s3_bucket.customer_uploads').first().click();
    await lines.filter({ hasText: 'customer_uploads' }).first().waitFor();
    await page.locator('.statusbar-item', { hasText: 'Ln 4, Col 1' }).waitFor();
    const badge = page.locator('.activitybar .action-item', { has: page.locator('[aria-label^="gantrycd"]') });
    await badge.locator('.badge-content', { hasText: /^2$/ }).waitFor();

    // A duplicate's hover is short enough to show the Quick Fix link without scrolling.
    await waitUntil('"Quick Fix" is in sight', async () => {
      const duplicate = await showHover(page, page.locator('.monaco-editor .squiggly-error').last(), 'Also managed by');
      const link = duplicate.getByText('Quick Fix...');
      if (!(await appears(link))) {
        return false;
      }
      const [box, fix] = [await duplicate.boundingBox(), await link.boundingBox()];
      return box !== null && fix !== null && fix.y + fix.height <= box.y + box.height;
    });
    await screenshot(page, 'stacks');
    await page.keyboard.press('Escape');

    // Clicking the status bar item opens the Problems panel.
    await statusBar.click();
    const problems = page.locator('.markers-panel .monaco-list-row');
    await problems.filter({ hasText: 'duplicate-identity' }).first().waitFor();
    await page
      .locator('.panel .action-item', { hasText: 'Problems' })
      .locator('.badge-content', { hasText: '6' })
      .waitFor();
    await screenshot(page, 'problems');
    await showHover(page, statusBar, 'oldest state');
    await screenshot(page, 'status');
    await page.keyboard.press('Escape');

    // A quick fix can be applied from the keyboard.
    await page.locator('.editor-group-container .monaco-editor').first().click();
    const action = page.locator('.action-widget .monaco-list-row', {
      hasText: 'Ignore aws_s3_bucket.customer_uploads',
    });
    await waitUntil('the fix', async () => {
      await page.keyboard.press('Control+Home');
      for (let line = 1; line < 4; line += 1) {
        await page.keyboard.press('ArrowDown');
      }
      await page.keyboard.press('Control+.');
      return appears(action.first());
    });
    await screenshot(page, 'fix');
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await page.locator('.statusbar-item', { hasText: /8 stacks\s+1 duplicate/ }).waitFor();
    await page.keyboard.press('Control+s');
    const comment = '# gantrycd:resource-identity: ignore=true\nresource "aws_s3_bucket" "customer_uploads"';
    await waitUntil('the file is saved', () => fs.readFileSync(file('live/legacy/main.tf'), 'utf8').includes(comment));

    // "Explain Resource at Cursor" mentions the ignore comment that the fix added.
    await runCommand(page, 'gantrycd: Explain Resource at Cursor');
    await lines.filter({ hasText: 'none: an ignore comment opts this resource out' }).first().waitFor();
    await screenshot(page, 'explain');

    // "Get Started" opens the walkthrough.
    await runCommand(page, 'View: Close All Editors');
    await runCommand(page, 'View: Hide Panel');
    await runCommand(page, 'gantrycd: Get Started');
    await page.locator('.getting-started-step', { hasText: 'Open your stacks' }).waitFor();
    await screenshot(page, 'walkthrough');
  });
});
