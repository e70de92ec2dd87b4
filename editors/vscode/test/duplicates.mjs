// Checks that a duplicate's hover shows the identity and the Quick Fix link without scrolling, even
// though another extension adds to it, and that its help page opens as rendered Markdown.

import assert from 'node:assert/strict';
import path from 'node:path';
import process from 'node:process';

import {
  appears,
  EXTENSION,
  PACKAGE,
  runScenario,
  screenshot,
  showHover,
  waitForRendered,
  waitUntil,
  withEditor,
  WORKSPACE,
} from './code.mjs';

/** The extension that stands in for terraform-ls, unless the environment names a real one. */
const BESIDE = process.env.GANTRYCD_BESIDE ?? path.join(EXTENSION, 'test/beside');

async function open(page, file) {
  await waitUntil(`${file} is open`, async () => {
    await page.keyboard.press('Control+p');
    await page.keyboard.type(file);
    await appears(page.locator('.quick-input-list .monaco-list-row.focused', { hasText: path.dirname(file) }));
    await page.keyboard.press('Enter');
    return appears(page.locator('.breadcrumbs-control', { hasText: file.split('/')[0] }));
  });
}

async function assertFullyVisible(page, name, severity = 'error') {
  const line = page.locator('.view-line', { hasText: 'aws_s3_bucket' }).first();
  await page.locator(`.monaco-editor .squiggly-${severity}`).first().waitFor({ state: 'attached' });
  // Point at the resource type, where terraform-ls has a hover too. A hint only covers two characters.
  const offset = severity === 'hint' ? -14 : 100;
  const target = { boundingBox: () => line.boundingBox().then(box => box && { ...box, x: box.x + offset }) };
  const hover = await waitUntil('both extensions answer', async () => {
    const shown = await showHover(page, target, `arn:aws:s3:::acme-${name}`);
    const hasFix = await shown
      .getByText('Quick Fix...')
      .waitFor({ state: 'attached', timeout: 3_000 })
      .then(() => true, () => false);
    if (hasFix && (await shown.innerText()).includes('Resource Type')) {
      return shown;
    }
    // A hover that opened before every answer arrived isn't updated.
    await page.keyboard.press('Escape');
    return false;
  });
  const link = hover.getByText('Quick Fix...');
  await screenshot(page, `duplicate-${name}`);
  const [frame, box] = [await hover.boundingBox(), await link.boundingBox()];
  assert.ok(box.y + box.height <= frame.y + frame.height, `the link is cut off: ${await hover.innerText()}`);
}

await runScenario(async () => {
  const file = path.join(WORKSPACE, 'applied/api/main.tf');
  await withEditor({ install: PACKAGE, beside: BESIDE, query: [['openFile', file]] }, async page => {
    await assertFullyVisible(page, 'applied');
    for (const [name, directory, severity] of [
      ['exports', 'library/exports'],
      ['remote', 'remote/api'],
      ['archive', 'library/archive', 'hint'],
      ['shared', 'shared/api'],
    ]) {
      await page.keyboard.press('Escape');
      await open(page, `${directory}/main.tf`);
      await assertFullyVisible(page, name, severity);
    }
    await page.locator('.monaco-hover:visible a', { hasText: 'duplicate-identity' }).first().click();
    await waitForRendered(page, 'duplicate-identity');
  });
});
