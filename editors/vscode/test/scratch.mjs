// Checks that two folders declaring the same bucket produce a finding, a hover and a working quick fix, even without
// Git, a backend or state. Then checks the hovers for blocks without a complete ID.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';

import { appears, PACKAGE, runScenario, screenshot, showHover, waitUntil, withEditor, WORKSPACE } from './code.mjs';

const NEW_BLOCKS = `variable "prefix" {}

resource "aws_s3_bucket_policy" "photos" {
  bucket = "acme-photos"
  tags   = { Env = "dev" }
}

resource "aws_iam_role" "ci" {
  name = "\${var.prefix}-ci"
}
`;

await runScenario(async () => {
  assert.deepEqual(fs.readdirSync(WORKSPACE), ['a', 'b']);
  const file = path.join(WORKSPACE, 'a/main.tf');
  await withEditor({ install: PACKAGE, query: [['openFile', file]] }, async page => {
    await page.setViewportSize({ width: 1100, height: 440 });
    const underlined = page.locator('.monaco-editor .squiggly-info').first();
    await underlined.waitFor({ state: 'attached' });
    const hover = await showHover(page, underlined, 'Predicted identity: arn:aws:s3:::acme-photos');
    assert.match(await hover.innerText(), /This bucket is also declared in stack `b`/);
    await appears(hover.getByText('Quick Fix...'));
    await screenshot(page, 'duplicate');
    await page.keyboard.press('Escape');

    await page.locator('.editor-group-container .monaco-editor').first().click({ position: { x: 600, y: 300 } });
    const action = page.locator('.action-widget .monaco-list-row', { hasText: 'Ignore aws_s3_bucket.photos' });
    await waitUntil('the fix', async () => {
      await page.keyboard.press('Control+Home');
      await page.keyboard.press('Control+.');
      return appears(action.first());
    });
    await page.keyboard.press('Enter');
    await underlined.waitFor({ state: 'detached' });
    await page.keyboard.press('Control+s');
    const comment = '# gantrycd:resource-identity: ignore=true\nresource';
    await waitUntil('the file is saved', () => fs.readFileSync(file, 'utf8').startsWith(comment));

    const line = text => page.locator('.editor-group-container .view-line', { hasText: text }).first();
    // VS Code can miss a write that arrives while it is finishing its own save.
    await waitUntil('the file is reloaded', () => {
      fs.writeFileSync(file, NEW_BLOCKS);
      return appears(line('aws_iam_role'));
    });
    await showHover(page, line('aws_iam_role'), 'Incomplete ID arn:aws:iam::<account>:role/<var.prefix>-ci');
    await screenshot(page, 'incomplete-id');
    await showHover(page, line('aws_s3_bucket_policy'), 'No identity. Key: bucket');
    await screenshot(page, 'no-id');
  });
});
